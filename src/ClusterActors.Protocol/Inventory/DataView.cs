using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Inventory;

/// <summary>
/// All data of a fleet, as the leader sees it: the reply to action 75 (PROTOCOL.md section 4.15). It is built from the
/// registers, so it also lists stores whose workers are gone.
/// </summary>
/// <param name="Leader">Node id of the leader that replied.</param>
internal sealed record DataView(string Leader)
{
    /// <summary>Whether all workers have had time to report to this leader. Until then a missing worker may only be late.</summary>
    public bool IsSettled { get; init; }

    /// <summary>The id of the fleet store; <see langword="null"/> until its first use.</summary>
    public string? StoreId { get; init; }

    /// <summary>The number of partitions of the fleet store; 0 until its first use.</summary>
    public int PartitionCount => Partitions.Count;

    /// <summary>The partitions of the fleet store. The index is the partition number.</summary>
    public IReadOnlyList<StoreView> Partitions { get; init; } = [];

    /// <summary>The local stores, by name. Retired stores are omitted.</summary>
    public IReadOnlyList<StoreView> LocalStores { get; init; } = [];

    /// <summary>The workers that the leader knows or that hold data, by node id.</summary>
    public IReadOnlyList<DataWorkerView> Workers { get; init; } = [];

    /// <summary>The workers that are gone, and that an operator has decommissioned since.</summary>
    public IReadOnlyList<string> Dismissed { get; init; } = [];

    /// <summary>Why the only voter creates no store, and the remedies, without a final period; <see langword="null"/> unless it waits.</summary>
    public string? FoundingProblem { get; init; }

    /// <summary>When the last backup of the whole fleet was completed; <see langword="null"/> if none was recorded.</summary>
    public DateTimeOffset? LastBackupAt { get; init; }

    /// <summary>The schema in PostgreSQL that has the fleet store and the rooms; <see langword="null"/> if the workers have them.</summary>
    public string? Schema { get; init; }

    /// <summary>Why the leader cannot use that database, without a final period; <see langword="null"/> if it can.</summary>
    public string? DatabaseProblem { get; init; }

    /// <summary>The database as a store without a primary; <see langword="null"/> if the fleet has none.</summary>
    public StoreView? Database =>
        Schema is null ? null : new StoreView("PostgreSQL", DatabaseProblem is null ? OriginState.Serving : OriginState.Waiting) { Problem = DatabaseProblem };

    /// <summary>The partitions or the database, followed by the local stores.</summary>
    public IEnumerable<StoreView> Stores => (Database is { } database ? [database] : Partitions).Concat(LocalStores);

    /// <summary>The workers that can have data and rooms.</summary>
    internal IEnumerable<DataWorkerView> StoreWorkers => Workers.Where(worker => !worker.IsCshBBrain);

    /// <summary>Serializes the view as the JSON object used on the wire.</summary>
    public string ToJson() => JsonArrays.WriteObject(this, DataViewJson.Write);

    /// <summary>Converts this value to a reply.</summary>
    public Reply ToReply() => Reply.Done(new Parameter("data", ToJson()));

    /// <summary>Parses a reply to action 75.</summary>
    /// <param name="reply">A successful reply.</param>
    /// <param name="view">The view, on success.</param>
    /// <param name="reason">The error, on failure.</param>
    public static bool TryRead(Reply reply, out DataView? view, out string? reason)
    {
        ArgumentNullException.ThrowIfNull(reply);
        IReadOnlyList<DataView> views = [];
        var values = new ReplyReader(reply);
        var json = values.Text("data");
        reason = values.Reason ?? JsonArrays.TryRead("data", $"[{json}]", DataViewJson.Read, out views, 1);
        reason ??= views.Count == 1 ? null : "data must be a JSON object";
        view = reason is null ? views[0] : null;
        return reason is null;
    }
}

/// <summary>A partition or a local store. Unknown values are <see langword="null"/>.</summary>
/// <param name="Name">Its origin: <c>fleet/7</c>, or the node id of the worker that created the local store.</param>
/// <param name="State">Its state. It is never <see cref="OriginState.Elsewhere"/>.</param>
internal sealed record StoreView(string Name, OriginState State)
{
    /// <summary>Whether clients can read and write it now.</summary>
    public bool IsServed => State is OriginState.Serving or OriginState.Degraded;

    /// <summary>Node id of the primary, even if that worker is gone.</summary>
    public string? Primary { get; init; }

    /// <summary>
    /// Whether <see cref="Primary"/> is only the custodian of a local store whose worker is gone. A custodian replicates the
    /// store and serves no clients.
    /// </summary>
    public bool IsInCustody { get; init; }

    /// <summary>The durability of a write that is acknowledged now; <see langword="null"/> while writes are rejected.</summary>
    public AckLevel? Acks { get; init; }

    /// <summary>How many replicas must confirm a write. With 0, only the primary is sure to have every acknowledged write.</summary>
    public int Needed { get; init; }

    /// <summary>The configured number of replicas.</summary>
    public int Wanted { get; init; }

    /// <summary>Sequence of the last record.</summary>
    public long? Sequence { get; init; }

    /// <summary>Milliseconds since the last scrub ended.</summary>
    public long? ScrubbedMs { get; init; }

    /// <summary>The number of damaged replicas that the last scrub found and had rebuilt.</summary>
    public int? Repaired { get; init; }

    /// <summary>Entries processed by a running takeover or scrub.</summary>
    public long? ProgressDone { get; init; }

    /// <summary>The replicas and their lag, including replicas that are gone or not in sync yet.</summary>
    public IReadOnlyList<CopyView> Replicas { get; init; } = [];

    /// <summary>The move in progress, human-readable.</summary>
    public string? Move { get; init; }

    /// <summary>What is wrong, or why a move has to wait: human-readable, without a final period.</summary>
    public string? Problem { get; init; }

    /// <summary>What an operator can do about <see cref="Problem"/>; <see langword="null"/> if the fleet needs no help.</summary>
    public string? Action { get; init; }

    /// <summary>The workers that the store depends on: the primary, followed by the in-sync replicas.</summary>
    public IEnumerable<string> Holders => Replicas.Where(replica => replica.Counts).Select(replica => replica.Node).Prepend(Primary).OfType<string>();

    /// <summary>
    /// Returns whether a set of workers has every acknowledged write: it includes the primary, or enough in-sync replicas for
    /// a takeover without <c>--force</c>.
    /// </summary>
    /// <param name="isAvailable">Whether a worker belongs to the set.</param>
    public bool IsSafeWith(Func<string, bool> isAvailable)
    {
        ArgumentNullException.ThrowIfNull(isAvailable);
        if (Primary is not null && isAvailable(Primary) && State is not (OriginState.Broken or OriginState.Restoring or OriginState.Unknown))
            return true;
        var inSync = Replicas.Where(replica => replica.Counts).ToList();
        return Needed > 0 && inSync.Count(replica => isAvailable(replica.Node)) >= Math.Max(1, inSync.Count - Needed + 1);
    }

    /// <summary>Serializes the store as the JSON object used on the wire.</summary>
    public string ToJson() => JsonArrays.WriteObject(this, DataViewJson.WriteStore);
}

/// <summary>A worker in a <see cref="DataView"/>.</summary>
/// <param name="Node">Its node id.</param>
internal sealed record DataWorkerView(string Node)
{
    /// <summary>The host:port of its cluster port; <see langword="null"/> if the leader does not know it.</summary>
    public string? Address { get; init; }

    /// <summary>Whether it reports to the leader.</summary>
    public bool IsLive { get; init; }

    /// <summary>Whether it is stopping or being decommissioned.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>Whether it is a CshBBrain (Java) server, which has no data and no rooms.</summary>
    internal bool IsCshBBrain { get; init; }

    /// <summary>Free bytes on its data disk; <see langword="null"/> if that is unknown.</summary>
    public long? FreeBytes { get; init; }
}
