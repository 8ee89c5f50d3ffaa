using System.Collections.Immutable;
using ClusterActors.Rooms;

namespace Chat;

public sealed record Line(int Number, string Text);

/// <summary>The saved state of a room: its latest lines, the oldest first.</summary>
public sealed record History(ImmutableList<Line> Lines);

/// <summary>Adds a line. The reply is its number.</summary>
public sealed record Say(string Text) : IRoomCall<int>;

/// <summary>Returns the latest lines.</summary>
public sealed record Read : IRoomQuery<IReadOnlyList<Line>>;

/// <summary>Numbers, stores and publishes the lines. The fleet runs one object per room, and it handles one call at a time.</summary>
[Room("chat")]
public sealed class ChatRoom : Room<History>
{
    private const int MaxLines = 20;

    public int Handle(Say say)
    {
        var line = new Line(State.Lines is [.., var last] ? last.Number + 1 : 1, say.Text);
        Save(new History([.. State.Lines.TakeLast(MaxLines - 1), line]));
        Publish(line);
        return line.Number;
    }

    public IReadOnlyList<Line> Handle(Read read) => State.Lines;

    protected override History Initial() => new([]);
}
