using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Tests.Leadership.Simulation;

/// <summary>What has happened before the voters meet for the first time.</summary>
internal enum FleetPast
{
    /// <summary>The fleet is new.</summary>
    None,

    /// <summary>The first voter was the only one, has handed over to another manager, and now restarts with more voters.</summary>
    SingleVoter,

    /// <summary>All voters have lost their ballots, and only the witness's fence shows an earlier leader.</summary>
    WipedVoters,
}

/// <summary>
/// Voters that meet for the first time (A16). A fleet with a past has an earlier leader outside the
/// voters. It is cut off, and its last renewal was acknowledged just before the simulation begins.
/// </summary>
internal sealed class Founding
{
    private const long EarlierEpoch = 3;

    // The validity of 0.6 L on the slowest clock.
    private const long EarlierLeaderActsUntil = Simulation.Lease * 3 / 4;

    public Founding(FleetShape shape, SimulatedNode[] nodes, Random random)
    {
        Past = random.Next(2) == 0 ? FleetPast.None : shape.Witness ? FleetPast.WipedVoters : FleetPast.SingleVoter;
        foreach (var node in nodes)
            node.Prepare(null, null);

        var (first, leader) = (nodes[0], new ManagerRun("earlier", "earlier#1"));
        if (Past == FleetPast.WipedVoters)
            nodes[shape.Managers].Prepare(null, new Fence(EarlierEpoch, leader));
        if (Past == FleetPast.SingleVoter)
        {
            var ballot = Ballot.Fresh(first.Name, $"{first.Name}@1", VoterSet.Create([first.Name], first.Voters.Lease));
            first.Prepare(ballot with { Promised = EarlierEpoch, VotedFor = leader }, null);
        }
    }

    public FleetPast Past { get; }

    /// <summary>Whether a leader has acted sooner than the silence of A3 would have allowed.</summary>
    public bool HasActedEarly { get; private set; }

    public bool EarlierLeaderActs(long time) => Past != FleetPast.None && time < EarlierLeaderActsUntil;

    /// <summary>Checks a node after each of its steps.</summary>
    public void Look(SimulatedNode node, long time)
    {
        if (time >= EarlierLeaderActsUntil || !node.State!.MayAct(node.Local(time)))
            return;
        HasActedEarly = true;
        if (EarlierLeaderActs(time))
            throw new Violation($"{node.Name} (epoch {node.State.LeaderState!.Epoch}) and the earlier leader may act at once");
    }
}
