using System.Collections.Immutable;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Tests.Leadership.Simulation;

/// <summary>
/// Adds and removes voters whenever <see cref="VoterChanges"/> allows it, and rolls out new leases. A list stands in for the register in which leaders
/// agree on the next set; registers have their own simulation.
/// </summary>
internal sealed class VoterOperator(Simulation simulation, Random random, Bend bend)
{
    private readonly List<VoterSet> _agreed = [simulation.Nodes[0].Voters];

    // The newest set whose command has succeeded. Operators then write it into the settings.
    private VoterSet _finished = simulation.Nodes[0].Voters;

    // The lease in the settings. A node reads it at its next start.
    private TimeSpan _lease = simulation.Nodes[0].Voters.Lease;

    /// <summary>The lease before and after each agreed change of it.</summary>
    public IEnumerable<(TimeSpan From, TimeSpan To)> LeaseChanges =>
        _agreed.Zip(_agreed.Skip(1), (before, after) => (From: before.Lease, To: after.Lease)).Where(change => change.From != change.To);

    /// <summary>The number of agreed changes.</summary>
    public int Count => _agreed.Count - 1;

    private SimulatedNode[] Nodes => simulation.Nodes;

    public void Act()
    {
        if (bend.ChangesLease && simulation.QuietSince is null)
            RollOutLease();
        var leader = Array.Find(Nodes, node => node.State is { } state && state.MayAct(node.Local(simulation.Time)));
        if (leader?.State is not { LeaderState.VotersChangedAt: null } state)
            return;
        if (state.Voters.Id.Version > 0)
            _finished = state.Voters;
        var next = bend.SkipsAgreement ? null : _agreed.Find(set => state.Voters.Id.Precedes(set.Id));
        if (next is null && simulation.QuietSince is null && (next = Choose(state)) is not null)
            _agreed.Add(next);
        if (next is null)
            return;

        // The leader may fail between the write of the register and the switch.
        simulation.Tell(leader.Name, $"AGREES on {string.Join(", ", next.Voters)} with a lease of {next.Lease}");
        var announcement = new LeadershipInput.Received(new VoterSetMessage.Announcement(state.Self, next));
        var delay = simulation.QuietSince is null && random.Next(4) == 0 ? random.NextInt64(2 * Simulation.Lease) : 1000;
        simulation.After(delay, new Happening(HappeningKind.Input, leader.Index, leader.Life, announcement));
    }

    /// <summary>Gives a starting node the newer voters, sooner or later. A node without a ballot always gets them.</summary>
    public void UpdateSettings(SimulatedNode node)
    {
        if (node.Ballot is null || random.Next(2) == 0)
            node.Voters = VoterSet.Create(_finished.Voters, _finished.Lease);

        // Voters meet for the first time, and are readmitted, only with the lease that they share.
        if (bend.ChangesLease && node.Ballot is { Admitted: true, IsSoleVoter: false })
            node.Voters = VoterSet.Create(node.Voters.Voters, _lease);
    }

    /// <summary>A removed voter may lose its ballot, and a voter if the others can readmit it.</summary>
    public bool MayLoseBallot(SimulatedNode node) =>
        _agreed[^1].Id == _finished.Id
        && Nodes.Where(other => _finished.Voters.Contains(other.Name)).All(voter => voter.Ballot is { Admitted: true } ballot && ballot.Voters.Id == _finished.Id)
        && (_finished.Voters.Length > 2 || !_finished.Voters.Contains(node.Name));

    /// <summary>Returns what the last change still lacks, or null.</summary>
    public string? WhyUnfinished(LeadershipState leader)
    {
        if (leader.LeaderState!.VotersChangedAt is not null || (leader.Voters.Id != _agreed[^1].Id && !bend.SkipsAgreement))
            return "the last change of the voters has not finished";
        return Array.Find(Nodes, node => leader.Voters.Voters.Contains(node.Name) && node.State?.Voter is not { Ballot.Admitted: true }) is { } waiting
            ? $"{waiting.Name} cannot vote"
            : null;
    }

    /// <summary>Restarts one node that has another lease than the settings. If there is none, changes the settings.</summary>
    private void RollOutLease()
    {
        var behind = Array.Find(Nodes, node => node.State is { Voter.Ballot: { Admitted: true, IsSoleVoter: false } } state && state.ConfiguredLease != _lease);
        if (behind is not null)
            simulation.Crash(behind, random.NextInt64(Simulation.Lease / 20));
        else if (_agreed[^1].Lease == _lease || random.Next(20) == 0)
            _lease = TimeSpan.FromSeconds(random.GetItems([1, 2, 5], 1)[0]);
    }

    private VoterSet? Choose(LeadershipState leader)
    {
        var servers = Nodes.Where(node => node.Up && node.Name != leader.Self.Node).ToImmutableDictionary(
            node => node.Name,
            node => new KnownServer(OwnStatus.Of(node.State!, node.Name, simulation.Shape.IsManager(node.Index) ? 2 : 1, node.Local(simulation.Time)), default, IsLinked: true));
        var now = Array.Find(Nodes, node => node.Name == leader.Self.Node)!.Local(simulation.Time);
        if (bend.ChangesLease && ChangeOfLease.Plan(new LeadershipSnapshot(leader, leader.Self.Node, servers), now) is { } withLease)
            return withLease;
        if (bend.ChangesLease && random.Next(10) > 0)
            return null;
        var (voters, name) = (leader.Voters.Voters, Nodes[random.Next(Nodes.Length)].Name);
        if (VoterChanges.Plan(name, adds: !voters.Contains(name), new LeadershipSnapshot(leader, leader.Self.Node, servers)) is not VoterChangeStep.Propose proposal)
            return null;
        return bend.SwapsVoters && !voters.Contains(name) && voters.Length > 2
            ? leader.Voters.Next(proposal.Next.Voters.Remove(voters.First(voter => voter != leader.Self.Node)))
            : proposal.Next;
    }
}
