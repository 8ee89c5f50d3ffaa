using System.Collections.Immutable;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.FleetStore.Placement;

/// <summary>The result of a <see cref="PartitionPlanner"/> run.</summary>
/// <param name="Rows">The decisions, for the workers.</param>
/// <param name="Statuses">Their explanation, for operators.</param>
/// <param name="IsRepairing">Whether missing replicas are being rebuilt.</param>
internal sealed record PartitionPlan(ImmutableArray<PartitionRow> Rows, ImmutableArray<PartitionStatus> Statuses, bool IsRepairing)
{
    public static PartitionPlan Empty { get; } = new([], [], false);

    public static PartitionPlan Of(PlannerFacts facts, RegisterRecovery recovery, PartitionDraft[] drafts, string[] eligible) => new(
        [.. drafts.Select(draft => RowOf(facts, draft, eligible) with { Register = recovery.Confirmed(draft.Number) })],
        [.. drafts.Select(draft => draft.IsRecovering ? RecoveringStatus(draft, recovery, eligible) : StatusOf(facts, draft, eligible))],
        Array.Exists(drafts, draft => draft.Members.Count(facts.IsLive) <= facts.Rules.Copies && (draft.IsChanging || draft.Waits is not null)));

    private static PartitionRow RowOf(PlannerFacts facts, PartitionDraft draft, string[] eligible) => new()
    {
        Primary = draft.Primary,
        Holders = [.. draft.Holders],
        Successor = draft.Successor,
        IsPlanned = draft.IsPlanned,
        IsRecovering = draft.IsRecovering,
        IsFull = draft.IsFull,
        IsShrinking = draft.Report is { IsShrinking: true } && facts.Workers.Keys.Any(facts.IsFull),
        Relieves =
            [.. draft.Members.Append(draft.Successor).OfType<string>().Distinct().Where(node => facts.IsLeaving(node) && CanMoveOff(draft, node, eligible))],
    };

    private static bool CanMoveOff(PartitionDraft draft, string node, string[] eligible) =>
        (draft.Report is { State: not OriginState.Broken } || draft.Successor is not null || draft.CanFailOver)
        && Array.Exists(eligible, other => node == draft.Primary || !draft.Members.Contains(other));

    private static PartitionStatus StatusOf(PlannerFacts facts, PartitionDraft draft, string[] eligible) => new(draft.Number, StateOf(draft))
    {
        Primary = draft.Primary,
        Replicas =
        [
            .. draft.InSync
                .Select(node => new CopyView(node, Counts: true, 0, 0, facts.IsLive(node)))
                .Where(named => draft.Report?.Copies.Any(copy => copy.Node == named.Node) != true)
                .Concat(draft.Report?.Copies.Select(copy => copy with { Counts = draft.InSync.Contains(copy.Node) }) ?? []),
        ],
        Needed = draft.Register.Active?.Set.Needed ?? 0,
        Acks = draft.Report?.Acks,
        Sequence = draft.Report?.Sequence,
        ScrubbedMs = draft.Report?.ScrubbedMs,
        Repaired = draft.Report?.Repaired,
        Scrubbing = draft.Report?.Scrubbing,
        Move = MoveOf(draft),
        Why = draft.Successor is { } successor
            ? facts.PrimaryAt(successor, draft.Number)?.Why
            : draft.Report is null ? WhyLost(facts, draft, eligible) : ExplainShortfall(facts, draft),
    };

    private static PartitionStatus RecoveringStatus(PartitionDraft draft, RegisterRecovery recovery, string[] eligible) => new(
        draft.Number, OriginState.Waiting)
    {
        Why = (recovery.AwaitsStranger(draft.Number) ? ["the other workers"] : recovery.Awaited(draft.Number)) is { Length: > 0 } awaited
            ? $"the managers have lost its register, and absent workers may have newer data; start {string.Join(" or ", awaited)}, "
                + $"or {AcceptLoss(draft, eligible.FirstOrDefault())}"
            : "the managers have lost its register, which is being restored from the workers",
    };

    private static string AcceptLoss(PartitionDraft draft, string? successor) =>
        $"accept the loss with 'backup adopt {FleetPartitions.NameOf(draft.Number)} --by {successor ?? "NODE"} --force'";

    private static OriginState StateOf(PartitionDraft draft) =>
        (draft.Successor is not null && !draft.IsServed) || draft.IsChangingRole ? OriginState.Restoring : draft.Report?.State ?? OriginState.Waiting;

    private static string? MoveOf(PartitionDraft draft) => draft switch
    {
        { Successor: { } first, Primary: null } => $"creating the partition at {first}",
        { Successor: { } successor, IsPlanned: true } => $"moving the primary from {draft.Primary} to {successor}",
        { Successor: { } successor } => $"promoting the replica at {successor}, because {draft.Primary} is lost",
        { IsChanging: true } => $"building a replica at {string.Join(", ", draft.Filling)}",
        _ => null,
    };

    /// <summary>Explains a partition whose primary reports.</summary>
    private static string? ExplainShortfall(PlannerFacts facts, PartitionDraft draft)
    {
        if (draft.Report!.State == OriginState.Broken)
            return $"{draft.Report.Why}; {AcceptLoss(draft, draft.Primary)}";
        if ((draft.Report.Why ?? draft.Waits) is { } why)
            return why;
        if (draft.Filling.FirstOrDefault(node => draft.Report.Copies.Any(copy => copy.Node == node && !copy.IsThere)) is { } refusing)
            return $"the new replica at {refusing} does not respond to {draft.Primary}; see the logs of both";
        if (draft.IsChanging)
            return null;
        if (draft.Holders.Find(node => !facts.IsLive(node)) is { } absent)
            return $"{absent} is absent; its replica is rebuilt elsewhere unless it returns within a few seconds";
        if (draft.Members.FirstOrDefault(facts.IsLeaving) is { } leaving)
            return $"{leaving} is leaving, but no other worker can take its part; add a worker";
        return draft.InSync.Length < facts.Rules.Copies ? "no other worker can hold the missing replica; start or add a worker, or lower backup.copies" : null;
    }

    /// <summary>Explains a partition that has neither a primary nor a successor.</summary>
    private static string WhyLost(PlannerFacts facts, PartitionDraft draft, string[] eligible)
    {
        if (draft.IsChangingRole)
            return $"the store at {draft.Primary} is changing its role";
        if (draft.CanFailOver)
            return $"{draft.Primary} does not serve it; a replica takes over when the lease has expired";
        if (eligible.Length == 0 && !facts.Workers.Keys.Any(facts.IsLive))
            return "no worker is running";
        if (draft.Primary is null && !facts.IsRecovered && eligible.Length == 0)
            return "no worker can hold it: all are leaving, have a full disk, or have fleetStore.holdPartitions = off";
        if (draft.Primary is { } primary && facts.IsBrieflyAbsent(primary))
            return $"waiting for a report from {primary}";
        if (draft.Members.FirstOrDefault(node => !facts.IsLive(node) && facts.Running.Contains(node)) is { } running)
            return $"{running} runs, but does not report to the leader; see its log, and check that the leader's clustersPort is open";
        var successor = facts.Workers.Keys.FirstOrDefault(node => facts.ReplicaAt(node, draft.Number) is not null) ?? eligible.FirstOrDefault();
        var needed = draft.Register.Active switch
        {
            null => "the worker that was its primary",
            { Set.Needed: 0 } => draft.Primary,
            _ => string.Join(" or ", draft.Members.Where(node => !draft.Survivors.Any(replica => replica.Node == node))),
        };
        return $"no running worker is sure to have all acknowledged writes; start {needed} with its disk, or {AcceptLoss(draft, successor)}";
    }
}
