using System.Collections.Immutable;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetStore.Placement;

/// <summary>
/// Decides which partitions deserve a warning. The leader knows them only from reports, which lag during a start or a rollout, so a
/// problem must last. Pure.
/// </summary>
internal sealed record PartitionProblems
{
    private sealed record Seen(OriginState State, TimeSpan Since, string? Warning);

    public static PartitionProblems None { get; } = new();

    /// <summary>The partitions whose problem has just lasted long enough, or has got another reason since then.</summary>
    public ImmutableArray<PartitionStatus> Due { get; private init; } = [];

    private ImmutableArray<Seen> Partitions { get; init; } = [];

    public PartitionProblems Next(PlannerFacts facts, ImmutableArray<PartitionStatus> statuses)
    {
        ImmutableArray<Seen> next = [.. statuses.Select(status => Observe(facts, status, Partitions.ElementAtOrDefault(status.Number)))];
        return new PartitionProblems
        {
            Partitions = next,
            Due = [.. statuses.Where(status => next[status.Number].Warning is { } warning && warning != Partitions.ElementAtOrDefault(status.Number)?.Warning)],
        };
    }

    private static Seen Observe(PlannerFacts facts, PartitionStatus status, Seen? before)
    {
        var since = before?.State == status.State ? before.Since : facts.Now;
        var isDue = status.State switch
        {
            OriginState.Broken => true,
            OriginState.Waiting => facts.Now - since >= facts.Rules.OutageAfter,
            OriginState.Degraded => facts.Now - since >= facts.Rules.ShortfallAfter && facts.Workers.Count > 1,
            _ => false,
        };
        return new Seen(status.State, since, isDue ? status.Why : null);
    }
}
