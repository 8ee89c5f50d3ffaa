using System.Collections.Immutable;
using ClusterActors.Gateway;
using ClusterActors.Manager.Hosting;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Tests.Hosting;

/// <summary>When a node is a working part of its fleet. The lease is 5 s, so a node may be without a leader for 20 s.</summary>
public class FleetContactSpecs
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);
    private static readonly string[] Three = ["m0:1", "m1:1", "m2:1"];
    private static readonly string[] One = ["m0:1"];

    [Theory]
    [InlineData(new string[0], true, 10, true, "no link to m1:1, m2:1")]
    [InlineData(new[] { "m1:1" }, false, 10, true, "until the other voters have admitted it")]
    [InlineData(new[] { "m1:1" }, true, 1, true, "has just started")]
    [InlineData(new[] { "m1:1" }, true, 10, false, "no link to a leader")]
    [InlineData(new[] { "m2:1" }, true, 10, true, "no link to a leader")] // The leader is m1.
    [InlineData(new[] { "m1:1" }, true, 10, true, null)]
    public void A_manager_joins_when_it_can_vote_and_follows_a_leader(string[] linked, bool isAdmitted, int seconds, bool hasLeader, string? problem)
    {
        var node = Node("m0", Three, linked, isAdmitted, leaderSeenAt: hasLeader ? seconds : null);

        AssertProblem(problem, new FleetContact(IsWorker: false).Check(node, At(seconds)));
    }

    [Fact]
    public void A_voter_that_has_lost_its_ballot_names_the_remedy()
    {
        var node = Node("m0", Three, Three, isAdmitted: false);
        node = node with { State = node.State with { Voter = node.State.Voter! with { NeedsReadmission = true } } };

        AssertProblem("run 'readmit m0'", new FleetContact(IsWorker: false).Check(node, At(10)));
    }

    [Fact]
    public void A_manager_stays_ready_through_an_election_but_not_without_a_majority()
    {
        var node = Node("m0", Three, Three, leaderSeenAt: 10);
        var joined = new FleetContact(IsWorker: false).Check(node, At(10));

        AssertProblem(null, joined.Check(Node("m0", Three, ["m2:1"], leaderSeenAt: 10), At(29)));
        AssertProblem("no link to a leader", joined.Check(node, At(31)));
        AssertProblem("majority", joined.Check(Node("m0", Three, [], leaderSeenAt: 10), At(11)));
    }

    [Fact]
    public void A_worker_joins_when_the_leader_lists_it_at_its_own_address()
    {
        var (node, contact) = (Node("w0", One, One), new FleetContact(IsWorker: true));

        AssertProblem("no link to m0:1", contact.Unanswered().Check(Node("w0", One, []), At(1)));
        AssertProblem("no contact with a leader", contact.Unanswered().Check(node, At(1)));
        AssertProblem("does not list", contact.Answered(Listing("w1"), node, At(1)).Check(node, At(1)));
        AssertProblem("does not list", contact.Answered(new(0, true, [new("w0", "twin:1")]), node, At(1)).Check(node, At(1)));
        AssertProblem(null, contact.Answered(Listing("w0"), node, At(1)).Check(node, At(1)));
    }

    [Fact]
    public void A_worker_that_votes_joins_only_with_its_vote()
    {
        var node = Node("m0", Three, Three);
        var listed = new FleetContact(IsWorker: true).Answered(Listing("m0"), node, At(1));

        AssertProblem("has just started", listed.Check(node, At(1)));
        AssertProblem(null, listed.Check(node, At(6)));
    }

    [Fact]
    public void A_worker_stays_ready_through_an_election_and_fails_when_it_is_cut_off()
    {
        var (node, cut) = (Node("w0", Three, Three), Node("w0", Three, []));
        var waiting = Joined(node, "w0").Unanswered();

        AssertProblem(null, waiting.Check(cut, At(19)));
        AssertProblem("majority", waiting.Check(cut, At(21)));
        AssertProblem("no contact with a leader", waiting.Check(node, At(21)));
        AssertProblem("does not list", waiting.Answered(Listing("w1"), node, At(21)).Check(node, At(21)));
        AssertProblem(null, waiting.Check(cut, At(21)).Answered(Listing("w0"), node, At(22)).Check(node, At(22)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_loss_of_a_needed_voter_fails_only_a_worker_that_reaches_no_other_worker(int voters)
    {
        var node = Node("w0", Three[..voters], []);
        var waiting = Joined(node, "w0", "w1").Unanswered();

        Assert.False(waiting.NeedsNeighbours(node.State, At(19)));
        Assert.True(waiting.NeedsNeighbours(node.State, At(21)));
        Assert.False(Joined(node, "w0").Unanswered().NeedsNeighbours(node.State, At(21)));
        AssertProblem(null, waiting.Check(node, At(3600)));
        AssertProblem("neither a leader nor other workers", (waiting with { IsIsolated = true }).Check(node, At(21)));

        // The manager has returned, and the worker's report has not reached it yet.
        AssertProblem(null, waiting.Answered(Listing() with { Settled = false }, node, At(3600)).Check(node, At(3600)));
    }

    private static TimeSpan At(int seconds) => TimeSpan.FromSeconds(seconds);

    private static GatewayEvents.WorkersAnswered Listing(params string[] workers) => new(0, Settled: true, [.. workers.Select(worker => new LivingWorker(worker, $"{worker}:1"))]);

    private static FleetContact Joined(LeadershipSnapshot node, params string[] workers) =>
        new FleetContact(IsWorker: true).Answered(Listing(workers), node, At(0)).Check(node, At(0));

    /// <summary>A node that started at time 0.</summary>
    private static LeadershipSnapshot Node(string name, string[] voters, string[] linked, bool isAdmitted = true, int? leaderSeenAt = null)
    {
        var (self, set) = (new ManagerRun($"{name}:1", "run"), VoterSet.Create([.. voters], Lease));
        var state = new LeadershipState
        {
            Rules = LeadershipRules.Standard,
            Self = self,
            Voters = set,
            ConfiguredLease = Lease,
            Settings = LeadershipSettings.Of(Lease),
            Random = new RandomStream(1),
            GaveUpAt = default,
            Leader = leaderSeenAt is { } seen ? new KnownLeader("m1:1", 1, At(seen), At(seen)) : null,
            Voter = new VoterState { Ballot = Ballot.Fresh(self.Node, "a", set) with { Admitted = isAdmitted }, LeaseUntil = default, SilentUntil = Lease, NextAskAt = default },
        };
        return new LeadershipSnapshot(
            state, name, linked.ToImmutableDictionary(voter => voter, voter => new KnownServer(new PeerStatus(voter, "run", set.Id, voter, 2, 0, null), default, IsLinked: true)));
    }

    private static void AssertProblem(string? expected, FleetContact contact)
    {
        if (expected is null)
            Assert.Null(contact.Problem);
        else
            Assert.Contains(expected, contact.Problem, StringComparison.Ordinal);
    }
}
