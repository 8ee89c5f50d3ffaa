using System.Diagnostics.Metrics;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Telemetry;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Hosting;

/// <summary>The metrics that read the state of a worker's rooms. <see cref="RoomMonitor"/> has those that count events.</summary>
internal static class RoomInstruments
{
    public static void AddTo(Meter meter, RoomRuntime runtime)
    {
        meter.CreateObservableUpDownCounter("clusteractors.rooms.live", () => ByType(counts => counts.Live), "{room}", "Rooms in this worker's memory.");
        meter.CreateObservableCounter("clusteractors.rooms.calls", () => ByType(counts => counts.Calls), "{call}", "Calls that rooms on this worker have run.");
        meter.CreateObservableGauge("clusteractors.rooms.alarms.overdue", () => runtime.Overdue.Count, "{alarm}", "Rooms whose alarm is more than 2 s late.");
        meter.CreateObservableGauge(
            "clusteractors.rooms.store.unusable",
            () => runtime.Hosting.State.Problem is null ? 0 : 1,
            unit: null,
            "1 while this worker cannot use the store of its rooms, or has another one than the fleet.");
        meter.CreateObservableUpDownCounter(
            "clusteractors.rooms.watchers",
            () => ByType(counts => runtime.Feeds.Watchers.Where(room => room.Key.Type == counts.Type).Sum(room => room.Value)),
            "{watcher}",
            "Watchers of views and histories on this worker.");
        meter.CreateObservableUpDownCounter("clusteractors.rooms.jobs.running", () => runtime.Jobs.Running, "{job}", "Jobs that are running on this worker.");
        meter.CreateObservableUpDownCounter("clusteractors.rooms.jobs.waiting", () => runtime.Jobs.Waiting, "{job}", "Jobs that wait for others to end.");
        meter.CreateObservableGauge(
            "clusteractors.rooms.memory.exhausted",
            () => runtime.Memory.IsExhausted ? 1 : 0,
            unit: null,
            "1 while this worker refuses to start rooms because it has no memory for them.");
        JobInstruments.AddTo(meter, runtime.Operations);
        runtime.Projections.AddInstrumentsTo(meter);

        IEnumerable<Measurement<long>> ByType(Func<RoomTypeCounts, long> value) =>
            runtime.Operations.Counts().Select(counts => new Measurement<long>(value(counts), RoomMonitor.Tag(RoomMonitor.TypeTag, counts.Type)));
    }
}
