using System.Collections.Immutable;
using ClusterActors.Rooms;

namespace Sketch;

public sealed record Game(ImmutableDictionary<string, int> Stars, string? Drawer = null, string Word = "");

/// <summary>One action of a player. The reply is the word, if the player has to learn it.</summary>
public sealed record Move(
    string User = "", string? Enter = null, bool Draw = false, string? Guess = null, short[]? Line = null, string? Color = null, bool Leave = false) : IRoomCall<string?>;

/// <summary>The rules of the game. One player draws a word, and the player who guesses it draws next, until a drawer fails.</summary>
[Room("sketch")]
public sealed class SketchRoom : Room<Game>, IHandle<Move, string?>
{
    private static readonly string[] Words = "apple balloon bicycle cactus castle dragon guitar island pirate robot snail volcano".Split(' ');

    // The drawing is not saved, so it costs no writes and is lost if the room moves.
    private readonly List<object> _strokes = [];
    private int _size;

    public ValueTask<string?> HandleAsync(Move call, CancellationToken cancel)
    {
        var (user, isDrawer) = (call.User, call.User == State.Drawer);
        switch (call)
        {
            case { Enter: not null }:
                return Show(user);
            case { Draw: true } when State.Drawer is null:
                return Begin(user, State.Stars);
            case { Guess: { Length: > 0 and <= 60 } guess } when State.Drawer is not null && !isDrawer:
                var isRight = guess.Trim().Equals(State.Word, StringComparison.OrdinalIgnoreCase);
                Publish(new { by = user, news = isRight ? $"guessed it: {State.Word}!" : guess, isRight });
                return isRight ? Begin(user, State.Stars.SetItem(user, State.Stars.GetValueOrDefault(user) + 1)) : default;
            case { Line.Length: <= 400, Color.Length: 7 } when isDrawer && (_size += 10 + call.Line.Length) < 100_000:
                _strokes.Add(new { call.Line, call.Color });
                Publish(new { strokes = _strokes[^1..] });
                return default;
            default:
                return call.Leave && isDrawer ? End("left.") : default;
        }
    }

    protected override Game Initial() => new([]);

    protected override async ValueTask OnAlarmAsync(string name, CancellationToken cancel) => await End("ran out of time.");

    private ValueTask<string?> Begin(string drawer, ImmutableDictionary<string, int> stars)
    {
        _strokes.Clear();
        _size = 0;
        Save(new Game(stars, drawer, Words[Random.Shared.Next(Words.Length)]));
        Alarms.Set("end", TimeSpan.FromMinutes(2));
        return Show(drawer);
    }

    private ValueTask<string?> End(string why)
    {
        Publish(new { by = State.Drawer, news = $"{why} The word was: {State.Word}", round = new { State.Stars } });
        Delete();
        return default;
    }

    private ValueTask<string?> Show(string user)
    {
        Publish(new { round = new { State.Drawer, letters = State.Word.Length, State.Stars }, strokes = _strokes });
        return new(user == State.Drawer ? State.Word : null);
    }
}
