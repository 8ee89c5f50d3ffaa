using System.Collections.Immutable;

namespace ClusterActors.Replication.Rules;

/// <summary>
/// Finds activities that have stopped making progress. It counts checks instead of time, so a process that was paused or
/// starved as a whole does not blame its disk.
/// </summary>
/// <param name="MaxChecks">An activity is stalled when its counter has not changed for this many checks.</param>
internal sealed record StallDetector(int MaxChecks)
{
    private readonly record struct Progress(long Counter, int IdleChecks);

    private ImmutableDictionary<string, Progress> Activities { get; init; } = ImmutableDictionary<string, Progress>.Empty;

    /// <summary>Whether any activity is stalled.</summary>
    public bool IsStalled => Activities.Values.Any(progress => progress.IdleChecks >= MaxChecks);

    /// <summary>Returns the state after one check.</summary>
    /// <param name="counters">The current activities, each with a counter that changes when it makes progress.</param>
    public StallDetector Check(IEnumerable<(string Activity, long Counter)> counters) => this with
    {
        Activities = counters.ToImmutableDictionary(each => each.Activity, each => new Progress(each.Counter, IdleChecks(each.Activity, each.Counter))),
    };

    private int IdleChecks(string activity, long counter) =>
        Activities.TryGetValue(activity, out var before) && before.Counter == counter ? Math.Min(before.IdleChecks + 1, MaxChecks) : 0;
}
