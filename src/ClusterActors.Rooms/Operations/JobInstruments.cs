using System.Diagnostics.Metrics;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Rooms.Telemetry;

namespace ClusterActors.Rooms.Operations;

/// <summary>The gauges of the work that needs an operator. They describe the whole fleet, so a query takes their maximum over the workers.</summary>
internal static class JobInstruments
{
    public static void AddTo(Meter meter, RoomOperations operations)
    {
        var schedules = operations.Features.Schedules;
        meter.CreateObservableGauge(
            "clusteractors.rooms.set_aside", () => SetAside(operations), "{item}", "Jobs, one-way calls and alarms of the fleet that wait for an operator.");
        meter.CreateObservableGauge(
            "clusteractors.rooms.schedule.lateness",
            () => BySchedule(schedules, status => status.Lateness.TotalSeconds),
            "s",
            "How long the next run of a schedule has been due, or its run has lasted too long.");
        meter.CreateObservableGauge(
            "clusteractors.rooms.schedule.paused", () => BySchedule(schedules, status => status.IsPaused ? 1 : 0), unit: null, "1 while a schedule is paused.");
    }

    private static IEnumerable<Measurement<long>> SetAside(RoomOperations operations)
    {
        if (!operations.Context.KeepsScanners || operations.SetAside.Latest is not { } counted)
            return [];

        // A type without such work reports zeros, so that a graph shows the end of a backlog.
        var none = operations.Counts().Select(counts => new SetAsideFigures(counts.Type, Jobs: 0, Calls: 0, Alarms: 0));
        return counted.UnionBy(none, figures => figures.Type).SelectMany(figures => new[]
        {
            Of(figures.Type, "job", figures.Jobs), Of(figures.Type, "call", figures.Calls), Of(figures.Type, "alarm", figures.Alarms),
        });

        static Measurement<long> Of(string type, string kind, long count) =>
            new(count, RoomMonitor.Tag(RoomMonitor.TypeTag, type), RoomMonitor.Tag("clusteractors.work.kind", kind));
    }

    private static IEnumerable<Measurement<double>> BySchedule(Schedules schedules, Func<ScheduleStatus, double> value) =>
        schedules.Registered.Select(status => new Measurement<double>(value(status), RoomMonitor.Tag("clusteractors.schedule", status.Name)));
}
