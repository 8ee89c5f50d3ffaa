namespace ClusterActors.Protocol.Data;

/// <summary>A reply from the <c>data</c> handler (PROTOCOL.md section 8), as a client reads it.</summary>
/// <param name="IsOk">Whether the request succeeded.</param>
internal sealed record DataReply(bool IsOk)
{
    /// <summary>The <c>seq</c> of the request.</summary>
    public string? Seq { get; init; }

    /// <summary>The error code: one of <see cref="DataCode"/>, or a code from a newer server.</summary>
    public string? Code { get; init; }

    /// <summary>The error message.</summary>
    public string? Msg { get; init; }

    /// <summary>The version of the entry or the write. After a conflict, the current version, if any.</summary>
    public EntryVersion? Version { get; init; }

    /// <summary>Where a write is durable. Also <see langword="null"/> for a level that this version does not know.</summary>
    public AckLevel? Acks { get; init; }

    /// <summary>Value of the entry that was read.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>Keys that were listed.</summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    /// <summary>Whether more keys follow the last one.</summary>
    public bool More { get; init; }
}

/// <summary>The values of <c>code</c> in replies from the <c>data</c> handler (PROTOCOL.md section 8). A peer may send others.</summary>
public static class DataCode
{
    /// <summary>The request is malformed or a parameter is invalid.</summary>
    public const string BadRequest = "bad-request";

    /// <summary>There is no such <c>op</c>.</summary>
    public const string UnknownAction = "unknown-action";

    /// <summary>The key does not exist.</summary>
    public const string NotFound = "not-found";

    /// <summary>The <c>if</c> condition failed. The reply carries the current version.</summary>
    public const string Conflict = "conflict";

    /// <summary>The key or the value is too large.</summary>
    public const string TooLarge = "too-large";

    /// <summary>The client has reached its limit of watches.</summary>
    public const string TooMany = "too-many";

    /// <summary>This worker is no longer the primary for the data.</summary>
    public const string NotOwner = "not-owner";

    /// <summary>This worker may not serve the data now; nothing was done.</summary>
    public const string NotReady = "not-ready";

    /// <summary>This worker accepts no writes now; nothing was done.</summary>
    public const string Unavailable = "unavailable";

    /// <summary>The outcome of the write is unknown. It may still be applied.</summary>
    public const string Timeout = "timeout";
}

/// <summary>The error of a failed request.</summary>
/// <param name="Code">One of <see cref="DataCode"/>.</param>
/// <param name="Msg">A human-readable message.</param>
internal readonly record struct DataFailure(string Code, string Msg);

/// <summary>A change notification for a watcher (PROTOCOL.md section 8), as a client reads it.</summary>
/// <param name="Kind">What happened to the entry.</param>
/// <param name="Key">Its key.</param>
/// <param name="Version">Version of the change.</param>
/// <param name="Value">The new value; empty if the entry no longer exists.</param>
[EditorBrowsable(Never)]
public sealed record DataPush(DataChangeKind Kind, string Key, EntryVersion Version, ReadOnlyMemory<byte> Value)
{
    /// <summary>The local store, named by its worker's node id; <see langword="null"/> for the sender's own store.</summary>
    public string? Origin { get; init; }

    /// <summary>For a <see cref="DataChangeKind.Reset"/>, why the watch receives no changes; <see langword="null"/> if it is active.</summary>
    public string? Interruption { get; init; }

    /// <summary>Whether <see cref="Key"/> is a watched prefix. Only a <see cref="DataChangeKind.Reset"/> can name one.</summary>
    public bool IsPrefix { get; init; }
}

/// <summary>What happened to an entry that is watched (PROTOCOL.md section 8, parameter <c>event</c>).</summary>
public enum DataChangeKind
{
    /// <summary>It was written.</summary>
    Put,

    /// <summary>It was removed by a client.</summary>
    Remove,

    /// <summary>It expired.</summary>
    Expire,

    /// <summary>Changes may have been missed: read the watched key or prefix again. Only the handler <c>store</c> sends this.</summary>
    Reset,
}

/// <summary>Where a write was durable when it was acknowledged (PROTOCOL.md section 8, parameter <c>acks</c>).</summary>
public enum AckLevel
{
    /// <summary>On the primary's disk.</summary>
    Local,

    /// <summary>On the primary and one replica.</summary>
    One,

    /// <summary>On the primary and all replicas.</summary>
    All,
}
