using System.Globalization;
using ClusterActors.FleetStore.Placement;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Inventory;

/// <summary>Builds the view of all data (PROTOCOL.md section 4.15). Pure.</summary>
internal static class DataViews
{
    public static DataView Of(FleetFacts fleet)
    {
        var view = new DataView(fleet.Leader)
        {
            IsSettled = fleet.IsSettled,
            StoreId = fleet.Placement?.Store?.Id,
            Partitions = fleet.Placement is { } placement ? [.. placement.Partitions.Select(partition => Of(partition, placement))] : [],
            LocalStores = [.. fleet.LocalStores().Select(store => LocalStoreViews.Of(store, fleet)).OfType<StoreView>()],
            Dismissed = [.. fleet.Dismissed],
            FoundingProblem = fleet.AwaitsFounding ? NewFleet.Problem : null,
            Schema = fleet.Database?.Schema,
            DatabaseProblem = fleet.Database?.Problem,
            LastBackupAt = fleet.Database?.LastBackup ?? LastBackup(fleet),
        };
        var holders = (fleet.Placement?.Workers ?? []).ToDictionary(holder => holder.Node, StringComparer.Ordinal);
        var inUse = view.Partitions.SelectMany(partition => partition.Holders).ToHashSet();
        var nodes = fleet.Workers.Keys.Union(view.Stores.SelectMany(store => store.Holders)).Order(StringComparer.Ordinal);
        return view with { Workers = [.. nodes.Select(node => Of(fleet.Worker(node), holders.GetValueOrDefault(node), inUse.Contains(node)))] };
    }

    private static StoreView Of(PartitionStatus partition, PlacementStatus placement) => new(FleetPartitions.NameOf(partition.Number), partition.State)
    {
        Primary = partition.Primary,
        Acks = partition.Acks,
        Needed = partition.Needed,
        Wanted = placement.Copies,
        Sequence = partition.Sequence,
        ScrubbedMs = partition.ScrubbedMs,
        Repaired = partition.Repaired,
        ProgressDone = partition.Scrubbing,
        Replicas = partition.Replicas,
        Move = partition.Move,
        Problem = partition.Why,
    };

    // For the planner, a worker that is configured to hold no partitions is always leaving.
    private static DataWorkerView Of(WorkerFacts worker, HolderStatus? holder, bool hasPartitions) => new(worker.Node)
    {
        Address = worker.Address ?? holder?.Address,
        IsLive = worker.IsLive,
        IsCshBBrain = worker.IsCshBBrain,
        IsLeaving = worker.IsLeaving || (hasPartitions && holder is { IsLeaving: true }),
        FreeBytes = holder?.FreeBytes ?? worker.FreeBytes,
    };

    private static DateTimeOffset? LastBackup(FleetFacts fleet) =>
        long.TryParse(fleet.Registers.GetValueOrDefault(FleetFacts.BackupRegister)?.Value, NumberStyles.None, CultureInfo.InvariantCulture, out var time)
        && time <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(time)
            : null;
}
