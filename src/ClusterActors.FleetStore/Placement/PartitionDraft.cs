using System.Collections.Immutable;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Placement;

/// <summary>One partition during one run of the <see cref="PartitionPlanner"/>: how it stands, and what has been decided so far.</summary>
internal sealed class PartitionDraft
{
    private readonly PlannerFacts _facts;

    public PartitionDraft(PlannerFacts facts, int number, bool isRecovering)
    {
        _facts = facts;
        Number = number;
        IsRecovering = isRecovering;
        Register = isRecovering ? OriginRegister.Empty : facts.Registers[number];
        Primary = Register.Active?.Primary.Node;
        InSync = [.. Register.Active?.Set.Replicas.Select(replica => replica.Node) ?? []];
        Members = Primary is null ? [] : [Primary, .. InSync];
        Report = Primary is null ? null : facts.PrimaryAt(Primary, number);
    }

    public int Number { get; }

    /// <summary>Whether the voters have lost the newest entry. <see cref="Register"/> is then empty, and nothing is ordered.</summary>
    public bool IsRecovering { get; }

    public OriginRegister Register { get; }

    /// <summary>The primary that the register names.</summary>
    public string? Primary { get; }

    /// <summary>The replicas that the register names.</summary>
    public ImmutableArray<string> InSync { get; }

    /// <summary>The primary and the in-sync replicas.</summary>
    public ImmutableArray<string> Members { get; }

    /// <summary>What the primary reports; null if its worker is absent or does not have the partition.</summary>
    public PrimaryReport? Report { get; }

    /// <summary>The workers that should have the partition. The first is the present or next primary.</summary>
    public List<string> Holders { get; private set; } = [];

    public string? Successor { get; private set; }

    public bool IsPlanned { get; private set; }

    /// <summary>Why a change that is due has not started.</summary>
    public string? Waits { get; set; }

    public bool IsServed => Report is { IsServed: true };

    /// <summary>Whether the primary's worker has last reported its store as a replica, as it does around a change of roles (rule B16).</summary>
    public bool IsChangingRole => Report is null && Register.Active?.Primary is { } primary && _facts.ReplicaAt(primary.Node, Number)?.Store == primary.Store;

    /// <summary>Whether the primary is running, even if it rejects writes for lack of replicas or space.</summary>
    public bool HasRunningPrimary => IsServed || Report is { State: OriginState.Waiting };

    /// <summary>Whether the successor, or a primary that takes over again, cannot start with the replicas that it has.</summary>
    public bool LacksReplicas => (Successor ?? Primary) is { } node && _facts.LacksReplicas(node, Number);

    /// <summary>The live workers that are building a replica.</summary>
    public IEnumerable<string> Filling => Holders.Where(node => node != Successor && !Members.Contains(node) && _facts.IsLive(node));

    public bool IsChanging => Successor is not null || Filling.Any();

    /// <summary>Whether the partition is served exactly where it should be, so that it is free to move.</summary>
    public bool IsSteady =>
        IsServed && Successor is null && Holders.Count == Members.Length && Holders.TrueForAll(node => Members.Contains(node) && _facts.IsEligible(node));

    /// <summary>The in-sync replicas that are alive, can write, and still have the store that the register names.</summary>
    public IEnumerable<(string Node, TimeSpan Silence)> Survivors =>
        from replica in Register.Active?.Set.Replicas ?? []
        let report = _facts.ReplicaAt(replica.Node, Number)
        where report?.Store == replica.Store && !_facts.IsStalled(replica.Node)
        select (replica.Node, _facts.SilenceOf(report));

    /// <summary>Whether enough replicas survive to replace the primary without losing an acknowledged write (rule B7).</summary>
    public bool CanFailOver => Register.Active is { Set: { Needed: > 0 } set } && Survivors.Count() >= set.FencesNeeded;

    /// <summary>Whether full disks leave fewer members than a put needs (rule B17).</summary>
    public bool IsFull => Members.Any(_facts.IsFull) && Members.Count(node => _facts.IsLive(node) && !_facts.IsFull(node)) <= Register.Active!.Set.Needed;

    public void Hold(IEnumerable<string> holders) => Holders = [.. holders.Distinct().Take(_facts.Rules.Copies + 1)];

    /// <summary>Orders a takeover, after which the successor replicates to <paramref name="others"/>.</summary>
    public void Order(string successor, bool isPlanned, IEnumerable<string> others)
    {
        (Successor, IsPlanned) = (successor, isPlanned);
        Hold(others.Prepend(successor));
    }

    /// <summary>Orders a planned move. The old primary becomes a replica, so that the move keeps the promised durability.</summary>
    public void MovePrimaryTo(string successor) => Order(successor, isPlanned: true, Members);
}
