using System.Collections.Immutable;
using ClusterActors.Rooms;

namespace Sketch;

public sealed record Game(ImmutableDictionary<string, int> Stars, string? Drawer = null, string Word = "");

// These three reply with the word if the player is the drawer.
public sealed record Enter(string User) : IRoomCall<string?>;
public sealed record Draw(string User) : IRoomCall<string?>;
public sealed record Guess(string User, string Text) : IRoomCall<string?>;
public sealed record Stroke(string User, short[] Line, string Color) : IRoomCall;
public sealed record Leave(string User) : IRoomCall;

/// <summary>The rules of the game. One player draws a word, and the player who guesses it draws next.</summary>
[Room("sketch")]
public sealed class SketchRoom : Room<Game>,
    IHandle<Enter, string?>, IHandle<Draw, string?>, IHandle<Guess, string?>, IHandle<Stroke>, IHandle<Leave>
{
    private static readonly string[] Words = "apple balloon bicycle cactus castle dragon guitar island pirate robot snail volcano".Split(' ');

    // The drawing is not saved, so it costs no writes and is lost if the room moves.
    private readonly List<Stroke> _strokes = [];

    public ValueTask<string?> HandleAsync(Enter call, CancellationToken cancel) => Show(call.User);

    public ValueTask<string?> HandleAsync(Draw call, CancellationToken cancel) => State.Drawer is null ? Begin(call.User, State.Stars) : default;

    public ValueTask<string?> HandleAsync(Guess call, CancellationToken cancel)
    {
        if (State.Drawer is null || State.Drawer == call.User)
            return default;
        var isRight = call.Text.Trim().Equals(State.Word, StringComparison.OrdinalIgnoreCase);
        Publish(new { by = call.User, news = isRight ? $"guessed it: {State.Word}!" : call.Text, isRight });
        return isRight ? Begin(call.User, State.Stars.SetItem(call.User, State.Stars.GetValueOrDefault(call.User) + 1)) : default;
    }

    public ValueTask HandleAsync(Stroke call, CancellationToken cancel)
    {
        if (call.User != State.Drawer || _strokes.Sum(stroke => 50 + stroke.Line.Length) > 150_000)
            return default;
        _strokes.Add(call);
        Publish(new { strokes = new[] { call } });
        return default;
    }

    public ValueTask HandleAsync(Leave call, CancellationToken cancel) => call.User == State.Drawer ? End("left.") : default;

    protected override Game Initial() => new([]);

    protected override ValueTask OnAlarmAsync(string name, CancellationToken cancel)
    {
        if (State.Drawer is not null)
            return End("ran out of time.");
        Delete();
        return default;
    }

    private ValueTask<string?> Begin(string drawer, ImmutableDictionary<string, int> stars)
    {
        _strokes.Clear();
        Save(new Game(stars, drawer, Words[Random.Shared.Next(Words.Length)]));
        Alarms.Set("end", TimeSpan.FromMinutes(2));
        return Show(drawer);
    }

    private ValueTask End(string why)
    {
        Publish(new { by = State.Drawer, news = $"{why} The word was: {State.Word}", round = new { State.Stars } });
        Save(new Game(State.Stars));
        Alarms.Set("end", TimeSpan.FromDays(1));
        return default;
    }

    private ValueTask<string?> Show(string user)
    {
        Publish(new { round = new { State.Drawer, letters = State.Word.Length, State.Stars }, strokes = _strokes });
        return new(user == State.Drawer ? State.Word : null);
    }
}
