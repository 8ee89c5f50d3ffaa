using ClusterActors.Protocol.Data;

namespace ClusterActors.Protocol.Messages;

/// <summary>
/// The status of a store that a worker serves or created: an element of <c>origins</c> in a report (PROTOCOL.md section
/// 4.1). Unknown values are <see langword="null"/>.
/// </summary>
/// <param name="Origin">The store's permanent name, which is the node id of the worker that created it.</param>
/// <param name="State">The state of the store.</param>
internal sealed record OriginView(string Origin, OriginState State)
{
    /// <summary>Maximum origins in one report. If there are more, those in the worst state are reported.</summary>
    public const int MaxOrigins = 32;

    /// <summary>Maximum replicas reported per origin, chosen in the same way.</summary>
    public const int MaxCopies = 8;

    /// <summary>Maximum characters of <see cref="Why"/>. Longer text is truncated when it is written.</summary>
    public const int MaxWhyLength = 300;

    /// <summary>Why the store is unavailable or degraded: human-readable, without a final period.</summary>
    public string? Why { get; init; }

    /// <summary>Node id of the primary. It may be omitted if the reporting worker is the primary.</summary>
    public string? Owner { get; init; }

    /// <summary>Whether the reporting worker is only the custodian: it replicates the store and serves no clients.</summary>
    public bool IsInCustody { get; init; }

    /// <summary>The durability of a write that is acknowledged now; <see langword="null"/> while writes are rejected.</summary>
    public AckLevel? Acks { get; init; }

    /// <summary>The configured number of replicas.</summary>
    public int Wanted { get; init; }

    /// <summary>Sequence of the last record that was written.</summary>
    public long? Sequence { get; init; }

    /// <summary>The last committed sequence. Clients can read up to it.</summary>
    public long? Committed { get; init; }

    /// <summary>All replicas, including those that are not in sync yet.</summary>
    public IReadOnlyList<CopyView> Copies { get; init; } = [];

    /// <summary>Milliseconds since the last scrub ended; <see langword="null"/> before the first.</summary>
    public long? ScrubbedMs { get; init; }

    /// <summary>The number of damaged replicas that the last scrub found and had rebuilt.</summary>
    public int? Repaired { get; init; }

    /// <summary>
    /// Entries processed by a running restore, adoption, scrub or initial replication; otherwise <see langword="null"/>.
    /// </summary>
    public long? ProgressDone { get; init; }

    /// <summary>The total number of entries for that operation, if known.</summary>
    public long? ProgressAll { get; init; }

    /// <summary>Serializes the status as the JSON object used on the wire.</summary>
    public string ToJson() => JsonArrays.WriteObject(this, OriginViewJson.Write);
}

/// <summary>The state of a store on the reporting worker, from best to worst (PROTOCOL.md section 4.1).</summary>
internal enum OriginState
{
    /// <summary>Served with the configured number of replicas.</summary>
    Serving,

    /// <summary>Created by this worker, but another worker is now its primary.</summary>
    Elsewhere,

    /// <summary>Served with fewer replicas than configured.</summary>
    Degraded,

    /// <summary>Being fetched from replicas or the previous primary, and not served yet.</summary>
    Restoring,

    /// <summary>Writes are rejected. <see cref="OriginView.Why"/> gives the reason.</summary>
    Waiting,

    /// <summary>Damaged, and not served.</summary>
    Broken,

    /// <summary>A state from a newer server that this version does not know.</summary>
    Unknown,
}

/// <summary>The names of <see cref="OriginState"/> values on the wire and the console (PROTOCOL.md section 4.1).</summary>
internal static class OriginStateWords
{
    /// <summary>Returns the name of a state.</summary>
    public static string ToWord(this OriginState state) => WireNames.Of(Enum.IsDefined(state) ? state : OriginState.Unknown);

    /// <summary>Parses a name. Returns <see cref="OriginState.Unknown"/> for an unknown one.</summary>
    internal static OriginState FromWord(string word) => WireNames.Parse<OriginState>(word) ?? OriginState.Unknown;
}

/// <summary>A replica as its primary sees it: an element of <c>copies</c> (PROTOCOL.md section 4.1).</summary>
/// <param name="Node">Node id of the worker that holds it.</param>
/// <param name="Counts">Whether it is in sync, so that it can confirm writes and be used for a restore.</param>
/// <param name="BehindEntries">How many records it lacks; 0 if it is caught up.</param>
/// <param name="BehindMs">How long it has been lagging, in milliseconds; 0 if it is caught up.</param>
/// <param name="IsThere">Whether it responds.</param>
internal sealed record CopyView(string Node, bool Counts, long BehindEntries, long BehindMs, bool IsThere);
