using System.Globalization;
using System.Security.Cryptography;

namespace ClusterActors.SignalR.Client;

/// <summary>Commands that are sent in order. It decides which one is due, and does no I/O. The lock of its <see cref="CommandQueue"/> guards it.</summary>
/// <remarks>A key names the lane, the user, the command's number, and the oldest command that still waits, so that a room can forget earlier keys.</remarks>
internal abstract class CommandLane
{
    private readonly string _name;
    private long _lastNumber;

    /// <param name="name">32 hexadecimal digits. The default is random.</param>
    protected CommandLane(string? name)
    {
        _name = name ?? RandomNumberGenerator.GetHexString(32, lowercase: true);
        Place = new(this);
    }

    /// <summary>The oldest first. One that has ended stays until its caller has noticed that.</summary>
    public LinkedList<Command> Commands { get; } = [];

    /// <summary>Its node in the queue's list of lanes that have commands.</summary>
    public LinkedListNode<CommandLane> Place { get; }

    public LinkedListNode<Command> Add(Command command)
    {
        command.Number = ++_lastNumber;
        return Commands.AddLast(command);
    }

    public string KeyOf(Command command, string userTag) =>
        string.Create(CultureInfo.InvariantCulture, $"command({_name}{(userTag == "" ? "" : "-user-")}{userTag},{command.Number},{command.Oldest})");

    /// <summary>Returns the command that may be sent now.</summary>
    /// <param name="inFlight">The attempts of all lanes that have no reply yet.</param>
    /// <param name="maxInFlight">The limit of the connection.</param>
    public abstract Command? NextDue(int inFlight, int maxInFlight);

    /// <summary>Prepares an attempt of the command that is due.</summary>
    public abstract void NoteAttempt(Command command);
}

/// <summary>The commands to an application's own hub, which runs them in the order of their arrival. No further one is sent during a repeat.</summary>
internal sealed class HubLane(string? name = null) : CommandLane(name)
{
    public override Command? NextDue(int inFlight, int maxInFlight)
    {
        foreach (var command in Commands.Take(maxInFlight).Where(command => !command.HasEnded))
        {
            if (command.Phase == CommandPhase.Waiting)
                return command;
            if (command.Phase != CommandPhase.Sent || command.Attempts > 1)
                break;
        }

        return null;
    }

    public override void NoteAttempt(Command command) => command.Oldest ??= Commands.First!.Value.Number;
}

/// <summary>The calls to one offered room. <c>call-order.ts</c> has the same rules.</summary>
/// <remarks>The hub runs a call only if it is the oldest, or the one before it has had an outcome. So several can be in flight, and keep their order.</remarks>
internal sealed class RoomLane(SharedRoom room) : CommandLane(name: null)
{
    private long _lastSent;

    /// <summary>Keeps the room in memory while a call that was given up is in flight. The next call would overtake that in a new lane.</summary>
    public SharedRoom Room => room;

    public override Command? NextDue(int inFlight, int maxInFlight)
    {
        Command? previous = null;
        foreach (var call in Commands.Where(call => !call.HasEnded))
        {
            if (call.Phase == CommandPhase.Waiting)
            {
                // Half of the places are only for the first call of each room, so that the calls to a lost room cannot take them all.
                var isDue = previous is null ? inFlight < maxInFlight : previous.Number == _lastSent && inFlight < maxInFlight / 2;
                return isDue ? call : null;
            }

            if (call.Phase != CommandPhase.Sent)
                break;
            previous = call;
        }

        return null;
    }

    // Each attempt names the oldest call anew, so that the room refuses a late copy of one that has been given up.
    public override void NoteAttempt(Command command)
    {
        command.Oldest = Commands.First(call => !call.HasEnded).Number;
        command.Follows = command.Oldest != command.Number;
        _lastSent = command.Number;
    }
}
