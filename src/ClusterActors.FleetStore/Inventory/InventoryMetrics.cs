using System.Diagnostics.Metrics;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetStore.Inventory;

/// <summary>
/// The instruments about the data of the whole fleet (<c>docs/reference/metrics.md</c>). Only the leader reports them, so a
/// sum over all nodes counts each store once. Thread-safe.
/// </summary>
internal sealed class InventoryMetrics
{
    private static readonly OriginState[] States = [.. Enum.GetValues<OriginState>().Where(state => state != OriginState.Elsewhere)];

    private DataView? _view;

    public InventoryMetrics(Meter meter, ManagerStatistics manager, TimeProvider time)
    {
        meter.CreateObservableUpDownCounter(
            "clusteractors.fleet.partition.count", () => ByState(View?.Partitions), "{partition}", "Partitions of the fleet store, by state.");
        meter.CreateObservableUpDownCounter(
            "clusteractors.fleet.local_store.count", () => ByState(View?.LocalStores), "{store}", "Local stores of all workers, by state.");
        meter.CreateObservableUpDownCounter(
            "clusteractors.fleet.data.unserved", () => Count(store => !store.IsServed), "{store}", "Partitions and local stores that accept no writes.");
        meter.CreateObservableUpDownCounter(
            "clusteractors.fleet.data.under_replicated",
            () => Count(LacksReplicas), "{store}", "Partitions and local stores with fewer live in-sync replicas than configured.");
        meter.CreateObservableUpDownCounter(
            "clusteractors.fleet.data.moves", () => Count(store => store.Move is not null), "{move}", "Partitions and local stores that are being moved.");
        meter.CreateObservableGauge(
            "clusteractors.fleet.backup.age",
            () => IfAny((time.GetUtcNow() - View?.LastBackupAt)?.TotalSeconds), "s", "Time since the last backup of the whole fleet.");
        meter.CreateObservableUpDownCounter(
            "clusteractors.fleet.server.lost",
            () => IfAny(View is { } view ? manager.LostServers(view.Dismissed) : null),
            "{server}",
            "Listed nodes that stopped reporting without leaving gracefully.");
    }

    private DataView? View => Volatile.Read(ref _view);

    /// <summary>Sets the view to report; null while this node is not the leader.</summary>
    public void Publish(DataView? view) => Volatile.Write(ref _view, view);

    private static bool LacksReplicas(StoreView store) => store.Replicas.Count(replica => replica is { Counts: true, IsThere: true }) < store.Wanted;

    private static IEnumerable<Measurement<long>> ByState(IReadOnlyList<StoreView>? stores) => stores is null
        ? []
        : States.Select(state =>
            new Measurement<long>(stores.Count(store => store.State == state), new KeyValuePair<string, object?>("clusteractors.state", state.ToWord())));

    private static IEnumerable<Measurement<T>> IfAny<T>(T? value)
        where T : struct => value is { } known ? [new Measurement<T>(known)] : [];

    private IEnumerable<Measurement<long>> Count(Func<StoreView, bool> which) => IfAny(View?.Stores.LongCount(which));
}
