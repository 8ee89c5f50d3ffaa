using ClusterActors.Gateway;

namespace ClusterActors.Rooms.Hosting;

/// <summary>Lists the jobs of a worker's rooms that decide its health.</summary>
internal static class RoomHealthParts
{
    // An application may take this long to start, and an import to run.
    private static readonly TimeSpan HoldTolerance = TimeSpan.FromMinutes(1);

    /// <summary>Has the jobs of a runtime watched, which must be attached.</summary>
    public static void AddTo(HealthWatch watch, RoomRuntime runtime)
    {
        var (health, gate) = (runtime.Monitor.Health, runtime.Node.Gate);
        watch.Add("memory", () => runtime.Memory.Shortage is { } use ? $"rooms cannot start, because memory is short: {use}" : null);
        watch.Add("room store", () => runtime.Hosting.State.Outage);
        watch.Add("loads", () => Explain("no room can load", health.Loads.Problem));
        watch.Add("saves", () => Explain("no room can save", health.Saves.Problem));
        watch.Add("alarms", () => Explain("the alarm index cannot be read, so stopped rooms miss their alarms and one-way calls", health.ScanProblem));
        watch.Add("jobs", () => Explain("the rooms that have jobs cannot be listed, so their jobs do not resume", runtime.Recovery.Problem));
        watch.Add("projections", () => health.ProjectionProblem);

        // The setting is an operator's order, as for a copy of the application.
        if (!gate.IsHeldBySetting)
            watch.Add("held work", () => Explain("jobs, schedules and alarms are held", gate.WhyHeld), HoldTolerance);
    }

    private static string? Explain(string effect, string? cause) => cause is null ? null : $"{effect}: {cause}";
}
