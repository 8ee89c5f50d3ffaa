using System.Collections.Immutable;
using ClusterActors.ActorTestKit;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Registry;
using ClusterActors.Manager.Tests.Leadership;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Registry;

public class LeaderViewsSpecs
{
    private readonly SetClock _clock = new();
    private readonly LeadershipGate _gate;

    public LeaderViewsSpecs() => _gate = new LeadershipGate(_clock);

    private void Publish(AuthorityDriver node, params KnownServer[] servers)
    {
        _clock.Now = node.Now;
        _gate.Publish(new LeadershipSnapshot(node.State, "n0", servers.ToImmutableDictionary(server => server.Status.Address)));
    }

    [Fact]
    public void The_view_is_empty_before_the_first_snapshot() =>
        Assert.Equal(("", 0L, ManagerQueries.HolderView.None), LeaderViews.Of(_gate));

    [Fact]
    public void The_leader_is_shown_with_its_id_and_epoch_and_time_as_leader()
    {
        var holder = Holder();
        Publish(holder);
        _clock.Now += TimeSpan.FromMilliseconds(1500);

        var (node, epoch, view) = LeaderViews.Of(_gate);

        Assert.Equal(("n0", 1, "m0", 1500, null), (node, epoch, view.Address, view.SinceMs, view.Why));
    }

    [Fact]
    public void An_expired_leader_is_shown_as_no_leader_with_the_reason()
    {
        var holder = Holder();
        Publish(holder);
        _clock.Now = holder.State.LeaderState!.ValidUntil!.Value;

        var (node, epoch, view) = LeaderViews.Of(_gate);

        Assert.Equal(("", 1L, null), (node, epoch, view.Address));
        Assert.StartsWith("1 of 3 voters can be reached", view.Why, StringComparison.Ordinal);
    }

    [Fact]
    public void A_remote_leader_is_shown_for_one_lease_after_its_last_renewal()
    {
        var voter = Voter();
        voter.Renew(M1, 3);
        Publish(voter, Server("m1", voter.Now));

        Assert.Equal(("n1", 3L), LeaderViews.Of(_gate) is var (node, epoch, _) ? (node, epoch) : default);
        _clock.Now += AuthorityDriver.Lease;
        Assert.Equal(("", 3L), LeaderViews.Of(_gate) is var (gone, last, _) ? (gone, last) : default);
    }

    [Fact]
    public void Each_voter_is_shown_with_its_last_reported_state()
    {
        var voter = Voter(promised: 3);
        voter.Renew(M1, 3);
        Publish(voter, Server("m1", voter.Now, new VoterReport(3, true, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(4), "m1", 3)), Server("m7", voter.Now));
        _clock.Now += TimeSpan.FromSeconds(2);

        var voters = LeaderViews.Of(_gate).View.Voters;

        Assert.Equal(
            [
                new VoterView("m0") { Node = "n0", Linked = true, Seen = 0, Promised = 3, Admitted = true, Silent = 0, Lease = 3000, Holder = "m1", Epoch = 3 },
                // Since it told, its silence has ended and its lease has gone on.
                new VoterView("m1") { Node = "n1", Role = 2, Linked = true, Seen = 2000, Promised = 3, Admitted = true, Silent = 0, Lease = 2000, Holder = "m1", Epoch = 3 },
                new VoterView("m2"), // never heard of
            ],
            voters.AsEnumerable());
    }

    [Fact]
    public void A_disconnected_voter_stays_in_the_view_with_its_last_seen_time()
    {
        var voter = Voter();
        Publish(voter, Server("m1", voter.Now) with { IsLinked = false });
        _clock.Now += TimeSpan.FromSeconds(7);

        Assert.Equal(new VoterView("m1") { Node = "n1", Role = 2, Linked = false, Seen = 7000 }, LeaderViews.Of(_gate).View.Voters[1]);
    }

    [Fact]
    public void The_load_of_a_manager_is_shown_only_while_its_status_is_recent()
    {
        var voter = Voter();
        var other = Server("m1", voter.Now);
        _gate.Load = new ManagerLoad(10, 1, 800, 300, 50);
        Publish(voter, other with { Status = other.Status with { Load = new ManagerLoad(20, 2, 900, 400, 60) } }, Server("m2", voter.Now));

        Assert.Equal([_gate.Load, new ManagerLoad(20, 2, 900, 400, 60), new ManagerLoad(null, null, null, null, null)], Loads());
        _clock.Now += TimeSpan.FromMinutes(1);
        Assert.Equal([50, null, null], Loads().Select(load => load.ProcessMemory));

        IEnumerable<ManagerLoad> Loads() => LeaderViews.Of(_gate).View.Voters
            .Select(view => new ManagerLoad(view.CpuUsage, view.ProcessCpuUsage, view.MemoryTotal, view.MemoryUsed, view.ProcessMemory));
    }

    private static KnownServer Server(string name, TimeSpan at, VoterReport? voter = null) =>
        new(new PeerStatus(name, $"{name}#1", Three.Id, name.Replace('m', 'n'), 2, 0, voter), at, IsLinked: true);
}
