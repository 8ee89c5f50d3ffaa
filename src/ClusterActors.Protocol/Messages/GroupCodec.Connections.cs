using System.Buffers;
using System.Collections.Immutable;

namespace ClusterActors.Protocol.Messages;

/// <summary>What the receiver does with a <see cref="GroupMessage"/> (PROTOCOL.md section 4.13).</summary>
internal enum GroupOperation
{
    /// <summary>Sends the payload to the connection or, if none is named, to the members of the group.</summary>
    Send,

    /// <summary>Closes the connection or, if none is named, the members of the group. The payload is the reason.</summary>
    Close,

    /// <summary>Adds the connection to the group, and replies with <see cref="Done"/> or <see cref="NotDone"/>.</summary>
    Add,

    /// <summary>Removes the connection from the group, and replies with <see cref="Done"/> or <see cref="NotDone"/>.</summary>
    Remove,

    /// <summary>The operation with this ticket has taken effect.</summary>
    Done,

    /// <summary>The operation with this ticket has failed. The payload is the error, or empty if there is no such connection.</summary>
    NotDone,
}

internal sealed partial record GroupMessage
{
    /// <summary>What the receiver does.</summary>
    public GroupOperation Operation { get; init; }

    /// <summary>The id of the connection that the operation is for. Empty if it is for the members of the group.</summary>
    public string Connection { get; init; } = "";

    /// <summary>The ids of the members that do not get the message.</summary>
    public ImmutableArray<string> Except { get; init; } = [];

    /// <summary>Relates a reply to its operation.</summary>
    public int Ticket { get; init; }

    /// <summary>
    /// For a close that reports a gap, the age in milliseconds of the newest message that may be lost; otherwise 0. A close has no
    /// reply, so the age travels in the field of the ticket (PROTOCOL.md section 4.13).
    /// </summary>
    internal int GapAgeMs
    {
        get => Operation == GroupOperation.Close ? Ticket : 0;
        init => Ticket = value;
    }

    /// <summary>Whether this is a message for all members of a group, which has a shorter form on the wire.</summary>
    public bool IsPlain => Operation == GroupOperation.Send && Connection.Length == 0 && Except.IsEmpty;
}

internal closed partial record GroupContent
{
    /// <summary>Requests the receiver's members of a group. See <see cref="GroupCodec.WriteRoster"/> for the answer.</summary>
    /// <param name="Group">Name of the group.</param>
    /// <param name="IsCountOnly">Whether to leave out the users and connections.</param>
    public sealed record Roster(string Group, bool IsCountOnly) : GroupContent;
}

/// <summary>The members of a group on one worker.</summary>
/// <param name="Count">The number of connections.</param>
/// <param name="Users">Distinct user names; possibly not all.</param>
/// <param name="Connections">Connection ids with their user, which is empty for an anonymous client; possibly not all.</param>
internal sealed record GroupRoster(int Count, ImmutableArray<string> Users, ImmutableArray<(string Id, string User)> Connections)
{
    /// <summary>No members.</summary>
    public static GroupRoster Empty { get; } = new(0, [], []);
}

internal static partial class GroupCodec
{
    private const byte OperationsKind = 8;
    private const byte RosterKind = 9;

    /// <summary>Writes the answer to <see cref="GroupContent.Roster"/>. Users and connections that do not fit are left out.</summary>
    /// <param name="roster">The members.</param>
    /// <param name="maxBytes">The maximum size of the answer.</param>
    public static byte[] WriteRoster(GroupRoster roster, int maxBytes)
    {
        ArgumentNullException.ThrowIfNull(roster);
        var room = maxBytes - (2 * sizeof(int));
        var users = roster.Users.TakeWhile(user => (room -= MaxSizeOf(user)) >= 0).ToList();
        var writer = new ArrayBufferWriter<byte>();
        Write(writer, roster.Count);
        Write(writer, users.Count);
        foreach (var user in users)
            Write(writer, user);
        foreach (var (id, user) in roster.Connections.TakeWhile(each => writer.WrittenCount + MaxSizeOf(each.Id) + MaxSizeOf(each.User) <= maxBytes))
        {
            Write(writer, id);
            Write(writer, user);
        }

        return writer.WrittenSpan.ToArray();
    }

    /// <summary>Reads the answer to <see cref="GroupContent.Roster"/>. Returns <see langword="null"/> if it is malformed.</summary>
    public static GroupRoster? ReadRoster(ReadOnlyMemory<byte> answer)
    {
        var reader = new Reader(answer);
        var (count, users) = (reader.Number(), ReadNames(ref reader));
        var connections = ImmutableArray.CreateBuilder<(string, string)>();
        while (!reader.IsAtEnd && !reader.Failed)
            connections.Add((reader.Name(), reader.Name()));
        return reader.Failed ? null : new GroupRoster(count, users, connections.DrainToImmutable());
    }

    /// <summary>Returns an upper bound for the size of a name on the wire.</summary>
    public static int MaxSizeOf(string name) => ((name ?? "").Length * 3) + sizeof(ushort);

    private static ImmutableArray<string> ReadNames(ref Reader reader)
    {
        var count = reader.Number();
        if (count == 0)
            return [];
        var names = ImmutableArray.CreateBuilder<string>();
        while (names.Count < count && !reader.Failed)
            names.Add(reader.Name());
        return names.DrainToImmutable();
    }

    private static ImmutableArray<GroupMessage> ReadOperations(ref Reader reader)
    {
        var messages = ImmutableArray.CreateBuilder<GroupMessage>();
        while (!reader.IsAtEnd && !reader.Failed)
        {
            var (operation, ticket, connection, except) = ((GroupOperation)reader.Byte(), reader.Number(), reader.Name(), ReadNames(ref reader));
            if (operation > GroupOperation.NotDone)
                reader.Fail();
            messages.Add(ReadMessage(ref reader) with { Operation = operation, Ticket = ticket, Connection = connection, Except = except });
        }

        return messages.DrainToImmutable();
    }

    private static void WriteOperations(ArrayBufferWriter<byte> writer, ImmutableArray<GroupMessage> messages)
    {
        Write(writer, OperationsKind);
        foreach (var message in messages)
        {
            Write(writer, (byte)message.Operation);
            Write(writer, message.Ticket);
            Write(writer, message.Connection);
            Write(writer, message.Except.Length);
            foreach (var id in message.Except)
                Write(writer, id);
            Write(writer, message);
        }
    }
}
