using System.Collections.Immutable;
using ClusterActors.Rooms;

namespace Sketch;

public sealed record Game(ImmutableDictionary<string, int> Stars, string? Drawer = null, string Word = "");

/// <summary>One action of the caller. The reply is the word, if the player has to learn it.</summary>
public sealed record Move(
    string? Enter = null, bool Draw = false, string? Guess = null, short[]? Line = null, string? Color = null, bool Leave = false) : IRoomCall<string?>;

/// <summary>The rules of the game. One player draws a word, and the player who guesses it draws next, until a drawer fails.</summary>
[Room("sketch")]
public sealed class SketchRoom : Room<Game>
{
    private static readonly string[] Words = "apple balloon bicycle cactus castle dragon guitar island pirate robot snail volcano".Split(' ');

    // The drawing is not saved, so it costs no writes and is lost if the room moves.
    private readonly List<object> _strokes = [];
    private int _size;

    public string? Handle(Move call)
    {
        var user = Caller!;
        var isDrawer = user == State.Drawer;
        switch (call)
        {
            case { Enter: not null }:
                return Show(user);
            case { Draw: true } when State.Drawer is null:
                return Begin(user, State.Stars);
            case { Guess: { Length: > 0 and <= 60 } guess } when State.Drawer is not null && !isDrawer:
                var isRight = guess.Trim().Equals(State.Word, StringComparison.OrdinalIgnoreCase);
                Publish(new { by = user, news = isRight ? $"guessed it: {State.Word}!" : guess, isRight });
                return isRight ? Begin(user, State.Stars.SetItem(user, State.Stars.GetValueOrDefault(user) + 1)) : null;
            case { Line.Length: <= 400, Color.Length: 7 } when isDrawer && (_size += 10 + call.Line.Length) < 100_000:
                _strokes.Add(new { call.Line, call.Color });
                Publish(new { strokes = _strokes[^1..] });
                return null;
            case { Leave: true } when isDrawer:
                End("left.");
                return null;
            default:
                return null;
        }
    }

    protected override Game Initial() => new([]);

    protected override ValueTask OnAlarmAsync(string name, CancellationToken cancel)
    {
        End("ran out of time.");
        return default;
    }

    private string? Begin(string drawer, ImmutableDictionary<string, int> stars)
    {
        _strokes.Clear();
        _size = 0;
        Save(new Game(stars, drawer, Words[Random.Shared.Next(Words.Length)]));
        Alarms.Set("end", TimeSpan.FromMinutes(2));
        return Show(drawer);
    }

    private void End(string why)
    {
        Publish(new { by = State.Drawer, news = $"{why} The word was: {State.Word}", round = new { State.Stars } });
        Delete();
    }

    private string? Show(string user)
    {
        Publish(new { round = new { State.Drawer, letters = State.Word.Length, State.Stars }, strokes = _strokes });
        return user == State.Drawer ? State.Word : null;
    }
}
