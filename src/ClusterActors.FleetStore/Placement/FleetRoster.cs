using System.Collections.Immutable;

namespace ClusterActors.FleetStore.Placement;

/// <summary>
/// The value of the register <c>fleet-roster</c>, which tells a fleet that has two workers by plan from one that has lost its
/// third (rule B15). A worker that fails stays in the roster until another one takes its place. Pure.
/// </summary>
/// <param name="Workers">Three workers that hold partitions; empty if the fleet has fewer by plan.</param>
/// <param name="Stopped">Those of them that have shut down, and may only be restarting.</param>
internal sealed record FleetRoster(ImmutableArray<string> Workers, ImmutableArray<string> Stopped)
{
    public const string Name = "fleet-roster";

    /// <summary>The number of workers from which partitions get three copies, and need two disks.</summary>
    public const int Large = 3;

    public static FleetRoster Small { get; } = new([], []);

    public bool IsLarge() => Workers.Length >= Large;

    /// <summary>Returns the roster after the latest reports; this object if nothing has changed.</summary>
    public FleetRoster Next(PlannerFacts facts)
    {
        string[] running = [.. facts.Workers.Keys.Where(node => facts.IsLive(node) && !facts.IsLeaving(node))];
        if (running.Length >= Large)
            return With(Workers.Where(running.Contains).Union(running), []);

        // The voters may have lost the roster together with the registers.
        if (!IsLarge())
            return facts.Workers.Values.FirstOrDefault(worker => worker.Report is { Claims.Length: > 0, Named.Length: >= Large }) is { } witness
                ? With(witness.Report.Named!, [])
                : this;

        // A fleet that shuts down as a whole keeps its size.
        if (running.Length == 0)
            return With(Workers, []);
        string[] stopped = [.. Workers.Where(node => facts.Workers.TryGetValue(node, out var worker) ? worker.Report.IsStopping : Stopped.Contains(node))];
        var planned = Workers.Union(running)
            .Where(node => stopped.Contains(node) ? facts.AbsentFor(node) < facts.Rules.ShrinkAfter : !facts.IsLeaving(node))
            .ToArray();
        var remaining = planned.Count(node => !stopped.Contains(node) || facts.IsLive(node));
        return planned.Length < Large || remaining == 1 ? Small : With(Workers, stopped);
    }

    private FleetRoster With(IEnumerable<string> workers, string[] stopped)
    {
        string[] first = [.. workers.Take(Large)];
        return first.SequenceEqual(Workers) && stopped.SequenceEqual(Stopped) ? this : new FleetRoster([.. first], [.. stopped]);
    }
}
