using Akka.Event;
using ClusterActors.FleetStore.Placement;

namespace ClusterActors.FleetStore.Partitions;

/// <summary>Collects a worker's report to the leader. Used by the <see cref="PartitionsActor"/>, whose thread it blocks.</summary>
internal sealed class PartitionsReporter(PartitionsOptions options, PartitionFiles files, RememberedRegisters registers, ILoggingAdapter log)
{
    private bool _isFull;

    private TimeSpan Now => options.Stores.Clock.GetElapsedTime(0);

    /// <param name="address">This worker's cluster address.</param>
    /// <param name="state">Its tables and files.</param>
    /// <param name="slots">Its partitions.</param>
    /// <param name="intent">Whether it keeps them.</param>
    /// <param name="isStoreWanted">Whether a request has waited for the store.</param>
    public PartitionsReport Collect(string address, PartitionsState state, PartitionSlot[] slots, WorkerIntent intent, bool isStoreWanted)
    {
        var statuses = options.Partitions.StatusByNumber();
        var free = slots.Length > 0 ? FreeBytes() : null;
        SetFull(free);
        RegisterClaim[] claims =
        [
            .. registers.ClaimsFor(state.Table)
                .Select(claim => claim with { IsDoubted = slots.ElementAtOrDefault(claim.Partition)?.Doubts(claim.Entry) == true }),
        ];
        var isStalled = options.Stores.Origins.Disk.Stall is not null;
        string[] unreachable = [.. options.Partitions.Unreachable.Where(peer => Now - peer.Value >= options.Planner.CutAfter).Select(peer => peer.Key)];
        return new PartitionsReport(options.Stores.Node, address)
        {
            Store = state.Saved?.Store,
            Wants = isStoreWanted && state.Saved is null ? options.Count : 0,
            NeedsTable = options.Stores.Rules.IsSoleVoter && options.Partitions.IsUsed,
            IsLeaving = intent != WorkerIntent.Staying,
            IsStopping = intent == WorkerIntent.Stopping,
            Grows = options.Grows,
            Unreachable = unreachable.Length > 0 ? unreachable : null,
            Ranks = registers.Ranks(state.IsRefused ? 0 : state.Saved?.Rows.Length ?? 0),
            Claims = claims.Length > 0 ? claims : null,
            Named = claims.Length > 0 || state.IsDisputed ? registers.Workers : null,
            IsFull = _isFull || isStalled,
            IsStalled = isStalled,
            FreeBytes = free,
            Table = state.OfferedHash,
            Primaries =
            [
                .. slots.Select((slot, number) => slot.ReportPrimary(statuses.GetValueOrDefault(number), state.Table.Rows[number].Primary is null))
                    .OfType<PrimaryReport>(),
            ],
            Replicas = [.. slots.Select(slot => slot.ReportReplica()).OfType<ReplicaReport>()],
        };
    }

    // The planner may move the primaries away before they notice.
    private void SetFull(long? free)
    {
        var wasFull = _isFull;
        _isFull = free < options.Stores.ReserveBytes;
        if (_isFull && !wasFull)
            log.Error(
                "The disk of {Directory} is full: {Free} bytes are free and {Needed} are needed (store.reserve); its partitions move to workers with space",
                files.Directory, free, options.Stores.ReserveBytes);
    }

    private long? FreeBytes()
    {
        try
        {
            return options.Stores.FreeBytes(options.Stores.Directory);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The primaries and replicas check the same disk, and report its failure.
            return null;
        }
    }
}
