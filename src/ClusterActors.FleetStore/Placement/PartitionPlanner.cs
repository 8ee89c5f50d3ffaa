using System.Collections.Immutable;
using ClusterActors.Core;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.FleetStore.Placement;

/// <summary>
/// Decides where the partitions of the fleet store go (rule B12). It knows two steps: building a replica, and making an
/// in-sync replica the primary. Pure: the next rows follow from the facts and the previous rows, and a new leader starts
/// without any.
/// </summary>
internal sealed class PartitionPlanner
{
    private readonly PlannerFacts _facts;
    private readonly RegisterRecovery _recovery;
    private readonly PartitionDraft[] _drafts;
    private readonly string[] _eligible;

    private PartitionPlanner(PlannerFacts facts)
    {
        _facts = facts;
        _recovery = new RegisterRecovery(facts);
        _drafts = [.. Enumerable.Range(0, facts.Registers.Length).Select(number => new PartitionDraft(facts, number, _recovery.IsLost(number)))];
        _eligible = [.. facts.Workers.Keys.Where(facts.IsEligible)];
    }

    public static PartitionPlan Plan(PlannerFacts facts, ImmutableArray<PartitionRow> before) => new PartitionPlanner(facts).Run(before);

    private PartitionPlan Run(ImmutableArray<PartitionRow> before)
    {
        foreach (var draft in _drafts.Where(draft => !draft.IsRecovering))
            Continue(draft, before.ElementAtOrDefault(draft.Number) ?? new PartitionRow());

        // All primaries are chosen before any replica, so that the replicas can even out what remains.
        foreach (var draft in _drafts.Where(draft => draft is { Successor: null, IsRecovering: false }))
            ChoosePrimary(draft);
        foreach (var draft in _drafts.OrderBy(draft => draft.Members.Count(_facts.IsEligible)))
            AddReplicas(draft);

        // Evening the load would undo the moves that avoid a cut link.
        if (_facts.Cuts.IsEmpty && !_drafts.Any(draft => draft.IsRecovering))
            new PartitionBalancer(_facts, _drafts, _eligible).Run();
        return PartitionPlan.Of(_facts, _recovery, _drafts, _eligible);
    }

    /// <summary>Keeps the earlier decisions that still make sense.</summary>
    private void Continue(PartitionDraft draft, PartitionRow before)
    {
        if (before.Successor is { } successor && before.Primary == draft.Primary && StillSucceeds(draft, successor, before.IsPlanned))
            draft.Order(successor, before.IsPlanned, before.IsPlanned ? before.Holders : before.Holders.Where(_facts.IsEligible));
        else if (TakingOver(draft) is { } unordered)
            draft.Order(unordered, draft.HasRunningPrimary, draft.Members.Where(_facts.IsLive));
        else if (draft.Primary is { } primary)
            draft.Hold((before.Holders.Contains(primary) ? before.Holders : draft.Members).Where(node => Keeps(draft, node)).Prepend(primary));
    }

    private bool StillSucceeds(PartitionDraft draft, string successor, bool isPlanned)
    {
        if (IsTakingOver(draft, successor))
            return true;

        // A worker that is only slow is creating the partition already. A second one would compete with it.
        if (draft.Primary is null)
            return _facts.IsEligible(successor) || (_facts.IsBrieflyAbsent(successor) && !_facts.IsLeaving(successor));
        if (isPlanned && IsPrimaryPartlyUnreachable(draft))
            return _facts.IsEligible(successor);
        return isPlanned
            ? draft.HasRunningPrimary && !IsLost(draft) && _facts.IsEligible(successor)
                && (_facts.Rules.Copies == 0 || Responds(draft, successor))
            : IsLost(draft) && draft.Survivors.Any(replica => replica.Node == successor);
    }

    /// <summary>Finds a takeover that an operator or an earlier leader has started.</summary>
    private string? TakingOver(PartitionDraft draft) => draft.Register.Issued > (draft.Register.Active?.Number ?? 0)
        ? _facts.Workers.Keys.FirstOrDefault(node => node != draft.Primary && IsTakingOver(draft, node))
        : null;

    // The first primary rejects writes until the register names it.
    private bool IsTakingOver(PartitionDraft draft, string node) => _facts.PrimaryAt(node, draft.Number) is { State: var state }
        && (state == OriginState.Restoring || (state == OriginState.Waiting && draft.Primary is null)) && !_facts.IsStalled(node);

    // A leaving primary cannot wait for a replica that may be restarting.
    private bool Keeps(PartitionDraft draft, string node) => !_facts.IsLeaving(node)
        && !(_facts.IsCut(draft.Primary, node) && _eligible.Any(other => !draft.Members.Contains(other) && !_facts.IsCut(draft.Primary, other)))
        && (_facts.IsEligible(node)
            || (_facts.IsLive(node) ? IsIrreplaceable(draft, node) : _facts.IsBrieflyAbsent(node) && !_facts.IsLeaving(draft.Primary!)));

    // A member with a full or stalled disk stays only if no other worker can take its place.
    private bool IsIrreplaceable(PartitionDraft draft, string node) => draft.Members.Contains(node) && _eligible.All(draft.Members.Contains);

    private static bool Responds(PartitionDraft draft, string node) =>
        draft.InSync.Contains(node) && draft.Report?.Copies.Any(copy => copy.Node == node && copy.IsThere) == true;

    // An unconfirmed replica would wait for the store of a primary that is checking itself against that replica.
    private bool IsLost(PartitionDraft draft) => draft.CanFailOver
        && !(draft.Report is { State: OriginState.Restoring } && draft.Survivors.Any(replica => _facts.ReplicaAt(replica.Node, draft.Number)!.IsUnconfirmed))
        && draft.Survivors.Min(replica => replica.Silence) >= SilenceOfLost(draft);

    // A primary with a stalled disk may still send heartbeats, but it cannot commit or hand over.
    private TimeSpan SilenceOfLost(PartitionDraft draft) => _facts.IsStalled(draft.Primary!) ? TimeSpan.Zero
        : draft.Report is null or { State: OriginState.Broken } ? _facts.Rules.FailOverAfter
        : _facts.Rules.FailOverStalledAfter;

    /// <summary>Whether a replica still hears the primary, but neither the leader nor some other worker can reach it.</summary>
    private bool IsPrimaryPartlyUnreachable(PartitionDraft draft) => draft.Primary is { } primary && _facts.AbsentFor(primary) >= _facts.Rules.ReplaceAfter
        && ReplicasInContact(draft).Any() && _eligible.Any(node => _facts.Workers[node].Report.Unreachable?.Contains(primary) == true);

    private IEnumerable<string> ReplicasInContact(PartitionDraft draft) =>
        draft.Survivors.Where(replica => replica.Silence < _facts.Rules.FailOverAfter && !_facts.ReplicaAt(replica.Node, draft.Number)!.IsUnconfirmed)
            .Select(replica => replica.Node);

    private void ChoosePrimary(PartitionDraft draft)
    {
        if (draft.Primary is null)
        {
            if (IsNew(draft) && FewestPrimaries(draft, _eligible) is { } first)
                draft.Order(first, isPlanned: false, []);
        }
        else if (IsLost(draft))
        {
            string[] survivors = [.. draft.Survivors.Select(replica => replica.Node)];
            draft.Order(FewestPrimaries(draft, survivors.Where(_facts.IsEligible)) ?? survivors[0], isPlanned: false, survivors.Where(_facts.IsEligible));
        }
        else if (draft.HasRunningPrimary && !_facts.IsEligible(draft.Primary) && !_facts.IsStalled(draft.Primary))
        {
            HandOver(draft, _eligible.Where(node => _facts.Rules.Copies == 0 || Responds(draft, node)));
        }
        else if (draft.HasRunningPrimary && _facts.CutsOf(draft.Primary) is > 0 and var cuts)
        {
            // A primary that no replica hears is blocked rather than cut off, and a planned move would only delay its failover.
            var hearing = draft.Survivors.Where(replica => replica.Silence < _facts.Rules.CutAfter / 2).Select(replica => replica.Node).ToHashSet();
            HandOver(draft, _eligible.Where(node => Responds(draft, node) && hearing.Contains(node) && _facts.CutsOf(node) < cuts));
        }
        else if (IsPrimaryPartlyUnreachable(draft))
        {
            HandOver(draft, ReplicasInContact(draft).Where(_facts.IsEligible));
        }
    }

    /// <summary>Whether a partition without a primary never had one. Otherwise the voters have lost its register.</summary>
    private bool IsNew(PartitionDraft draft) => !_facts.IsRecovered && (draft.Register.Issued > 0
        || !_facts.Workers.Keys.Any(node => _facts.PrimaryAt(node, draft.Number) is not null || _facts.ReplicaAt(node, draft.Number) is not null));

    private void HandOver(PartitionDraft draft, IEnumerable<string> successors)
    {
        if (FewestPrimaries(draft, successors) is not { } successor)
            return;
        if (_drafts.Count(other => other.IsPlanned && other.Primary == draft.Primary) < PlannerRules.MaxHandOvers)
            draft.MovePrimaryTo(successor);
        else
            draft.Waits = $"{draft.Primary} is handing over other partitions first";
    }

    private void AddReplicas(PartitionDraft draft)
    {
        if (draft.LacksReplicas)
        {
            draft.Hold(draft.Holders.Where(node => _facts.IsLive(node) || _facts.IsBrieflyAbsent(node)));
            AddEligibleReplicas(draft);

            // A member that is leaving, full or stalled is not eligible, but the takeover may have no other replica.
            draft.Hold(draft.Holders.Concat(draft.Members.Where(_facts.IsLive)));
        }
        else if (!draft.IsPlanned && draft.Waits is null && (draft.Successor is not null || draft.HasRunningPrimary))
        {
            AddEligibleReplicas(draft);
        }
    }

    private void AddEligibleReplicas(PartitionDraft draft)
    {
        while (draft.Holders.Count <= _facts.Rules.Copies && BestReplica(draft) is { } node)
        {
            var isFree = draft.Successor is not null || draft.LacksReplicas || draft.Members.Contains(node);
            if (!isFree && _drafts.Count(other => other.Filling.Contains(node)) >= PlannerRules.MaxMovesPerWorker)
            {
                draft.Waits = $"{node} is building other replicas first";
                return;
            }

            draft.Holders.Add(node);
        }
    }

    // A primary that is being replaced may still report, but it has just failed to serve this partition. It is the last resort.
    private string? BestReplica(PartitionDraft draft) => _eligible
        .Where(node => !draft.Holders.Contains(node))
        .Where(node => node != draft.Primary || draft.LacksReplicas || (_facts.Rules.KeepsReplica && draft.Holders.Count == 1))
        .OrderBy(node => node == draft.Primary || _facts.IsCut(draft.Holders[0], node))
        .ThenByDescending(draft.InSync.Contains)
        .ThenBy(node => draft.Holders.Exists(holder => _facts.HostOf(holder) == _facts.HostOf(node)))
        .ThenBy(CopiesAt)
        .ThenByDescending(node => _facts.ReplicaAt(node, draft.Number) is not null)
        .ThenBy(node => TieBreakScore(draft, node))
        .FirstOrDefault();

    private string? FewestPrimaries(PartitionDraft draft, IEnumerable<string> nodes) =>
        nodes.OrderBy(_facts.CutsOf)
            .ThenBy(node => _drafts.Count(other => other.Holders.FirstOrDefault() == node))
            .ThenBy(node => TieBreakScore(draft, node))
            .FirstOrDefault();

    private int CopiesAt(string node) => _drafts.Count(draft => draft.Holders.Contains(node));

    // Breaks ties differently for each partition, so that the partitions of a lost worker spread over the fleet.
    private static ulong TieBreakScore(PartitionDraft draft, string node) =>
        Rendezvous.Score(Rendezvous.Hash(FleetPartitions.NameOf(draft.Number)), Rendezvous.Hash(node));
}
