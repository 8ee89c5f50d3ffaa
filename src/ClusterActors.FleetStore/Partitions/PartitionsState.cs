using ClusterActors.FleetStore.Placement;

namespace ClusterActors.FleetStore.Partitions;

/// <summary>The lifecycle of a worker's partitions, which open and close together with their engine.</summary>
internal enum PartitionsPhase
{
    /// <summary>No partition runs. The next table with a store opens them.</summary>
    Closed,

    /// <summary>The partitions follow the table, until the engine reports a fault or the directory is set aside.</summary>
    Open,

    /// <summary>A write or sync has failed. Once the partitions have stopped, the files are refused until they open again, as after a crash.</summary>
    ClosingAfterFailure,

    /// <summary>The engine is damaged. Once the partitions have stopped, it is set aside, unless it is the only copy.</summary>
    ClosingAfterDamage,
}

/// <summary>What a table from the leader proves about a worker's directory.</summary>
internal enum DirectoryVerdict
{
    /// <summary>Nothing suggests that the directory belongs to another store. The table is applied.</summary>
    Own,

    /// <summary>It belongs to a store that this fleet does not know. It is refused, and its files stay untouched.</summary>
    Foreign,

    /// <summary>It belongs to a store that the fleet created by mistake and has replaced. It is set aside.</summary>
    Replaced,

    /// <summary>Its <c>placement.json</c> is lost, and a register that the table lacks may still name its stores. It waits for another table.</summary>
    Undecided,

    /// <summary>Its <c>placement.json</c> is lost, and the registers show that no partition needs its stores. It is set aside.</summary>
    Unclaimed,
}

/// <summary>How a table that is being applied gets to the disk.</summary>
internal enum TableSave
{
    /// <summary>It has no store, or is on the disk already.</summary>
    Unnecessary,

    /// <summary>It is about to change again, and the sync would lengthen the pause of a move.</summary>
    Skipped,

    /// <summary>The first table names the store, so it must be durable before any partition is created.</summary>
    Blocking,

    /// <summary>A later table only helps after a restart.</summary>
    InBackground,
}

/// <summary>What a worker tells the planner about its partitions' future.</summary>
internal enum WorkerIntent
{
    /// <summary>It keeps its partitions, and accepts more.</summary>
    Staying,

    /// <summary>It is stopping or cannot use its files, and is expected back.</summary>
    Stopping,

    /// <summary>It is being evacuated, or never holds partitions.</summary>
    Leaving,
}

/// <summary>
/// Decides for the <see cref="PartitionsActor"/> which table it follows, and when its files are opened, refused or set aside. Pure.
/// </summary>
/// <remarks>
/// The <see cref="Phase"/>, the <see cref="Verdict"/> and a refusal are independent. For example, open partitions keep running while a
/// foreign table is refused.
/// </remarks>
internal sealed record PartitionsState
{
    public static PartitionsState Initial { get; } = new();

    public PartitionsPhase Phase { get; private init; }

    /// <summary>Why the partitions are closing; null unless they are.</summary>
    public string? Fault { get; private init; }

    /// <summary>The result of the latest <see cref="Judge"/>.</summary>
    public DirectoryVerdict Verdict { get; private init; }

    /// <summary>The table on the disk; null if there is none, or it cannot be read.</summary>
    public PlacementTable? Saved { get; init; }

    /// <summary>The leader's latest table, whether or not it could be applied.</summary>
    public PlacementTable? Offered { get; private init; }

    /// <summary>Tells the leader which table it need not send again; null asks for the whole table.</summary>
    public string? OfferedHash { get; private init; }

    /// <summary>The table in use, and the problem with it.</summary>
    public PartitionEvents.Placed Placed { get; init; } = new(PlacementTable.Unused, null, IsRefused: false);

    /// <summary>When refused files are opened again.</summary>
    public RepairWatch Repair { get; init; }

    /// <summary>Whether an operator has ordered the partitions off this worker.</summary>
    public bool IsEvacuating { get; init; }

    /// <summary>Whether this worker has been ready once.</summary>
    public bool HasStarted { get; private init; }

    public PlacementTable Table => Placed.Table;

    /// <summary>The newest table from any source.</summary>
    public PlacementTable LatestTable => Offered ?? Saved ?? Table;

    /// <summary>The saved table if a leader made it; null if there is none, or a standalone server made it.</summary>
    public PlacementTable? SavedByFleet => Saved is { Addresses.Count: > 0 } ? Saved : null;

    /// <summary>The table by which refused files are judged again; null if the leader knows no store, but this worker does.</summary>
    public PlacementTable? TableToRetry => Offered is { Store: not null } || Saved is null ? Offered ?? Table : null;

    /// <summary>Whether the files cannot be used until they are repaired or the disk has space.</summary>
    public bool IsRefused => Placed.IsRefused;

    /// <summary>Whether the files cannot be used for the leader's store.</summary>
    public bool IsDisputed => Verdict != DirectoryVerdict.Own;

    /// <summary>Whether the partitions must stop, so that the engine can close.</summary>
    public bool IsClosing => Phase is PartitionsPhase.ClosingAfterFailure or PartitionsPhase.ClosingAfterDamage;

    /// <summary>Whether <see cref="CheckStart"/> decides on this worker's readiness.</summary>
    public bool IsStarting => !HasStarted && !IsRefused;

    /// <summary>Notes the leader's reply.</summary>
    /// <param name="table">Its table; null if that has not changed.</param>
    /// <param name="hash">The hash of that table; null if it has not changed.</param>
    public PartitionsState Offer(PlacementTable? table, string? hash)
    {
        var offered = table ?? Offered ?? Table;
        return this with { Offered = offered, OfferedHash = AwaitsRegistration(offered) ? null : hash ?? OfferedHash };
    }

    /// <summary>
    /// Returns the offered table if the files should be judged by it now, or null. Files that were refused for their content or their
    /// disk wait for the <see cref="Repair"/>, because no table helps them.
    /// </summary>
    /// <param name="hasLostTable">Whether the directory has partitions, but no readable <c>placement.json</c>.</param>
    public PlacementTable? TableToFollow(bool hasLostTable) =>
        Offered is { } offered && !AwaitsRegistration(offered) && (!IsRefused || IsDisputed || hasLostTable) ? offered : null;

    /// <summary>
    /// Returns the table from which to serve without a leader, or null. A restarted primary needs only its replicas, so it waits for a
    /// leader only briefly.
    /// </summary>
    /// <param name="silence">The time since the leader's last table, or since the start.</param>
    /// <param name="rules">The planner's timing.</param>
    public PlacementTable? TableToResume(TimeSpan silence, PlannerRules rules) =>
        Phase == PartitionsPhase.Closed && !IsRefused && silence > rules.LiveFor ? SavedByFleet : null;

    /// <summary>Whether <see cref="Judge"/> needs the ids of the stores on the disk. Reading them opens the engine.</summary>
    /// <param name="hasLostTable">Whether the directory has partitions, but no readable <c>placement.json</c>.</param>
    public bool NeedsStoreIds(bool hasLostTable) => Saved is null && hasLostTable;

    /// <summary>Decides whether the files belong to a table's store. They are set aside only if the table shows that no partition needs them.</summary>
    /// <param name="table">The leader's table.</param>
    /// <param name="storeIds">The stores on the disk if <see cref="NeedsStoreIds"/>; otherwise null.</param>
    public PartitionsState Judge(PlacementTable table, IReadOnlySet<string>? storeIds) =>
        this with { Verdict = storeIds is null ? JudgeBySavedTable(table) : JudgeByRegisters(table, storeIds) };

    /// <summary>Whether applying a table opens the partitions.</summary>
    public bool IsOpenedBy(PlacementTable table) => Phase == PartitionsPhase.Closed && table.Store is not null;

    /// <summary>Decides how to save a table that is about to be applied.</summary>
    /// <param name="table">The table.</param>
    /// <param name="hasSaveFailed">Whether the latest save in the background has failed.</param>
    public TableSave SaveOf(PlacementTable table, bool hasSaveFailed)
    {
        if (table.Store is null || (ReferenceEquals(table, Table) && !hasSaveFailed))
            return TableSave.Unnecessary;
        if (Saved is null)
            return TableSave.Blocking;
        return table.Rows.Any(row => row.IsRecovering || (row.Successor is not null && row.IsPlanned)) ? TableSave.Skipped : TableSave.InBackground;
    }

    public PartitionsState Opened() => this with { Phase = PartitionsPhase.Open };

    /// <summary>Notes a failed write or sync. It does not replace an earlier fault.</summary>
    public PartitionsState EngineFailed(string reason) => IsClosing ? this : this with { Phase = PartitionsPhase.ClosingAfterFailure, Fault = reason };

    /// <summary>Notes corruption. It replaces a failure, because opening the engine again would not repair it.</summary>
    public PartitionsState EngineDamaged(string reason) =>
        Phase == PartitionsPhase.ClosingAfterDamage ? this : this with { Phase = PartitionsPhase.ClosingAfterDamage, Fault = reason };

    public PartitionsState Closed() => this with { Phase = PartitionsPhase.Closed, Fault = null };

    /// <summary>Notes that the whole directory was moved away.</summary>
    /// <param name="saved">The table that is in its place now, which is normally none.</param>
    public PartitionsState DirectorySetAside(PlacementTable? saved) => Closed() with { Saved = saved, Verdict = DirectoryVerdict.Own };

    /// <summary>
    /// A new worker is not ready while replicas are being rebuilt, so that a rolling replacement does not outrun them. It is
    /// never unready for that reason later, because then all workers would be.
    /// </summary>
    /// <param name="isStoreUsed">Whether this worker uses the fleet store.</param>
    /// <param name="isAnswered">Whether the leader has answered the latest report.</param>
    /// <param name="isLeaderOverdue">Whether it has been silent for so long that waiting is useless.</param>
    public PartitionsState CheckStart(bool isStoreUsed, bool isAnswered, bool isLeaderOverdue) =>
        IsStarting ? this with { HasStarted = !isStoreUsed || (isAnswered ? !Table.IsRepairing : isLeaderOverdue) } : this;

    /// <param name="holds">Whether this worker's settings let it hold partitions.</param>
    /// <param name="isHandingOver">Whether its node is stopping.</param>
    public WorkerIntent Intent(bool holds, bool isHandingOver)
    {
        if (IsEvacuating || !holds)
            return WorkerIntent.Leaving;
        return isHandingOver || IsRefused ? WorkerIntent.Stopping : WorkerIntent.Staying;
    }

    // The leader is about to register the store that this worker has reported.
    private bool AwaitsRegistration(PlacementTable offered) => offered.Store is null && Saved is not null;

    private DirectoryVerdict JudgeBySavedTable(PlacementTable table)
    {
        if (table.Store is null || Saved is null || Saved.Store == table.Store)
            return DirectoryVerdict.Own;
        return table.Replaces == Saved.Store!.Id ? DirectoryVerdict.Replaced : DirectoryVerdict.Foreign;
    }

    // A register that names one of the stores here proves that they belong to the table's store.
    private static DirectoryVerdict JudgeByRegisters(PlacementTable table, IReadOnlySet<string> storeIds)
    {
        if (storeIds.Overlaps(table.Rows.SelectMany(row => row.Register?.Members ?? []).Select(member => member.Store)))
            return DirectoryVerdict.Own;
        return table.Store is null || table.Rows.Any(row => row.Register is null) ? DirectoryVerdict.Undecided : DirectoryVerdict.Unclaimed;
    }
}
