using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Inventory;

/// <summary>A request about the data of the whole fleet (PROTOCOL.md section 4.15). Only the leader serves it.</summary>
[EditorBrowsable(Never)]
public abstract record InventoryRequest : Message
{
    private InventoryRequest()
    {
    }

    /// <summary>Action 75: requests the <see cref="DataView"/>.</summary>
    public sealed record View : InventoryRequest;

    /// <summary>Action 76: records that a backup of the whole fleet has just been completed.</summary>
    /// <param name="By">Parameter <c>by</c>: the caller's name, for the log.</param>
    public sealed record RecordBackup(string? By) : InventoryRequest;

    /// <summary>Action 77: gives up a local store that is not served. Its remaining copies are deleted.</summary>
    /// <param name="Origin">Parameter <c>origin</c>: the name of the store.</param>
    /// <param name="By">Parameter <c>by</c>: the caller's name, for the log.</param>
    public sealed record Retire(string Origin, string? By) : InventoryRequest;

    /// <summary>Action 79: a worker announces that it is about to stop. The reply is <see cref="LastCopiesReply"/>.</summary>
    /// <param name="Node">Parameter <c>node</c>: its node id.</param>
    public sealed record Stopping(string Node) : InventoryRequest;

    internal long Action => this switch
    {
        View => 75,
        RecordBackup => 76,
        Retire => 77,
        _ => 79,
    };

    internal static bool Knows(long action) => action is 75 or 76 or 77 or 79;

    /// <summary>Parses a well-formed payload. Returns the message or a human-readable error.</summary>
    internal static (Message? Message, string? Reason) Read(long action, ReadOnlySpan<byte> payload)
    {
        string? by = null, origin = null, node = null;
        var position = 0;
        while (ParameterReader.TrySplit(payload, ref position, out var name, out var value) == ReadStatus.Done)
        {
            var wrong = action switch
            {
                76 or 77 when name.SequenceEqual("by"u8) => CommandReader.TakeName("by", value, ref by),
                77 when name.SequenceEqual("origin"u8) => CommandReader.TakeName("origin", value, ref origin),
                79 when name.SequenceEqual("node"u8) => CommandReader.TakeName("node", value, ref node),
                _ => null,
            };
            if (wrong is not null)
                return (null, wrong);
        }

        return action switch
        {
            75 => (new View(), null),
            76 => (new RecordBackup(by), null),
            77 => origin is null ? (null, "action 77 needs origin (the local store)") : (new Retire(origin, by), null),
            _ => node is null ? (null, "action 79 needs node (the stopping worker)") : (new Stopping(node), null),
        };
    }

    /// <summary>Writes the parameters that follow action and seq.</summary>
    internal void Write(ParameterWriter parameters)
    {
        if (this is Stopping stopping)
            parameters.Add("node"u8, stopping.Node);
        if (this is Retire retire)
            parameters.Add("origin"u8, retire.Origin);
        if (((this as Retire)?.By ?? (this as RecordBackup)?.By) is { } by)
            parameters.Add("by"u8, by);
    }
}

/// <summary>The reply to action 79: the local stores that need the stopping worker (PROTOCOL.md section 4.15).</summary>
/// <param name="Stores">Parameter <c>stores</c>: the stores whose acknowledged writes are not safe on other workers.</param>
/// <param name="CanHandOver">Parameter <c>movable</c>: whether waiting can make at least one of them safe.</param>
/// <param name="Leaving">Parameter <c>leaving</c>: the workers that are stopping or being decommissioned.</param>
[EditorBrowsable(Never)]
public sealed record LastCopiesReply(IReadOnlyList<string> Stores, bool CanHandOver, IReadOnlyList<string> Leaving)
{
    private const int MaxNames = 256;

    /// <summary>Converts this value to a reply. Each list is cut after 256 names.</summary>
    public Reply ToReply() => Reply.Done(
        new Parameter("stores", string.Join(',', Stores.Take(MaxNames))),
        new Parameter("movable", CanHandOver ? "1" : "0"),
        new Parameter("leaving", string.Join(',', Leaving.Take(MaxNames))));

    /// <summary>Parses a reply to action 79. Returns <see langword="null"/> for a failure or a malformed reply.</summary>
    public static LastCopiesReply? Read(Reply reply)
    {
        ArgumentNullException.ThrowIfNull(reply);
        return reply.IsDone && reply.Find("stores") is { } stores
            ? new LastCopiesReply(Split(stores), reply.Find("movable") == "1", Split(reply.Find("leaving") ?? ""))
            : null;
    }

    private static string[] Split(string names) => names.Split(',', StringSplitOptions.RemoveEmptyEntries);
}
