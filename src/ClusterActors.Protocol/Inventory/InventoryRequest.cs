using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Inventory;

/// <summary>A request about the data of the whole fleet (PROTOCOL.md section 4.15). Only the leader serves it.</summary>
internal abstract record InventoryRequest : Message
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

    /// <summary>Action 87: declares that a worker which is gone will not return. Other workers adopt its local stores.</summary>
    /// <param name="Node">Parameter <c>node</c>: its node id.</param>
    /// <param name="By">Parameter <c>by</c>: the caller's name, for the log.</param>
    public sealed record Dismiss(string Node, string? By) : InventoryRequest;

    /// <summary>Action 88: declares that the fleet is new, so that its only voter need not wait for a worker with its data.</summary>
    /// <param name="By">Parameter <c>by</c>: the caller's name, for the log.</param>
    public sealed record Bootstrap(string? By) : InventoryRequest;

    internal long Action => this switch
    {
        View => 75,
        RecordBackup => 76,
        Retire => 77,
        Dismiss => 87,
        Bootstrap => 88,
        _ => 79,
    };

    /// <summary>Returns <see langword="null"/> without an error for any other action.</summary>
    internal static Message? Read(long action, ref RequestReader given) => action switch
    {
        75 => new View(),
        76 => new RecordBackup(given.Name("by")),
        77 => (given.Name("origin"), given.Name("by")) is ({ } origin, var by)
            ? new Retire(origin, by)
            : given.Refuse("action 77 needs origin (the local store)"),
        79 => given.Name("node") is { } node ? new Stopping(node) : given.Refuse("action 79 needs node (the stopping worker)"),
        87 => (given.Name("node"), given.Name("by")) is ({ } node, var by)
            ? new Dismiss(node, by)
            : given.Refuse("action 87 needs node (the worker that is gone)"),
        88 => new Bootstrap(given.Name("by")),
        _ => null,
    };

    /// <summary>Writes the parameters that follow action and seq.</summary>
    internal void Write(ParameterWriter parameters)
    {
        parameters.AddIfAny("node"u8, (this as Stopping)?.Node ?? (this as Dismiss)?.Node);
        parameters.AddIfAny("origin"u8, (this as Retire)?.Origin);
        parameters.AddIfAny("by"u8, (this as Retire)?.By ?? (this as RecordBackup)?.By ?? (this as Dismiss)?.By ?? (this as Bootstrap)?.By);
    }
}

/// <summary>The reply to action 79: the local stores that need the stopping worker (PROTOCOL.md section 4.15).</summary>
/// <param name="Stores">Parameter <c>stores</c>: the stores whose acknowledged writes are not safe on other workers.</param>
/// <param name="CanHandOver">Parameter <c>movable</c>: whether waiting can make at least one of them safe.</param>
/// <param name="Leaving">Parameter <c>leaving</c>: the workers that are stopping or being decommissioned.</param>
internal sealed record LastCopiesReply(IReadOnlyList<string> Stores, bool CanHandOver, IReadOnlyList<string> Leaving)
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
