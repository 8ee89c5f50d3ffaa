using System.Collections.Immutable;
using ClusterActors.Gateway;
using ClusterActors.Manager.Hosting;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Database;
using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Tests.Leadership.Database;

/// <summary>The lease is 5 s. The servers are called live and copy.</summary>
public static class DatabaseStandingSpecs
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);

    private static DatabaseStanding AtHome => DatabaseStanding.None.Locate("live", [], Lease, At(0)).Observe(null, View("live"), [], null, Lease, At(0));

    [Theory]
    [InlineData("live", 1, new string[0])]
    [InlineData("live", 2, new[] { "b" })]
    [InlineData("copy", 2, new string[0])]
    public static void A_listed_node_counts_only_after_its_row_has_changed_on_one_server(string server, long heartbeat, string[] writers)
    {
        var (first, second) = (View("live", ("b", 1)), View(server, ("b", heartbeat)));

        var standing = DatabaseStanding.None.Observe(null, first, [], null, Lease, At(0)).Observe(first, second, [], null, Lease, At(1));

        Assert.Equal(writers, standing.Writers.Keys);
    }

    [Fact]
    public static void A_new_server_is_accepted_when_the_other_nodes_have_lost_the_old_one()
    {
        Assert.Contains("b still uses", AtHome.ObjectionTo("promoted", [Peer("b", "live", 10)], Lease, At(10)), StringComparison.Ordinal);
        Assert.Null(AtHome.ObjectionTo("promoted", [Peer("b", null, 12)], Lease, At(12)));
        Assert.Null(AtHome.ObjectionTo("live", [Peer("b", "copy", 12)], Lease, At(12)));

        var moved = AtHome.Locate("promoted", [Peer("b", "live", 10)], Lease, At(10)).Locate("promoted", [Peer("b", "live", 12)], Lease, At(12));
        var settled = moved.Locate("promoted", [Peer("b", null, 16)], Lease, At(16)).Observe(null, View("promoted"), [], null, Lease, At(16));

        Assert.Equal((null, null, "promoted"), (moved.Objection, settled.Objection, settled.InUse(Lease, At(16))));
    }

    [Fact]
    public static void A_copy_is_refused_even_through_an_outage_of_the_live_database()
    {
        var astray = AtHome.Locate("copy", [Peer("b", "live", 10)], Lease, At(10)).Locate("copy", [Peer("b", "live", 14)], Lease, At(14));

        Assert.Contains("b still uses", astray.Objection, StringComparison.Ordinal);
        Assert.NotNull(astray.Locate("copy", [Peer("b", null, 60)], Lease, At(60)).Objection);
        Assert.Null(astray.Locate("live", [Peer("b", "live", 15)], Lease, At(15)).Objection);
        Assert.Null(astray.Locate("copy", [Peer("b", "copy", 15)], Lease, At(15)).Objection);
        Assert.Null(astray.Locate("copy", [], Lease, At(60)).Objection);
    }

    [Fact]
    public static void Two_nodes_that_took_late_reports_for_objections_do_not_wait_for_each_other()
    {
        var astray = AtHome.Locate("promoted", [], Lease, At(10)).Locate("promoted", [Peer("b", "live", 14)], Lease, At(14));
        var peer = Peer("b", null, 16);

        var settled = astray.Locate("promoted", [peer with { Status = peer.Status with { NextDatabase = astray.Candidate } }], Lease, At(16));

        Assert.NotNull(astray.Objection);
        Assert.Equal((null, null), (settled.Objection, settled.Candidate));
    }

    [Fact]
    public static void A_node_that_is_led_to_a_copy_does_not_link_to_the_fleet_that_runs_on_it()
    {
        var moved = AtHome.Locate("copy", [Peer("b", "live", 10)], Lease, At(10));

        Assert.Empty(moved.Observe(View("copy", ("staging", 1)), View("copy", ("staging", 2)), [], null, Lease, At(11)).Writers);
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(1, false)]
    public static void A_leader_waits_for_silent_nodes_only_if_they_still_write_and_not_for_ever(long heartbeat, bool waits)
    {
        var standing = AtHome.Observe(View("live", ("b", 1), ("c", 1)), View("live", ("b", heartbeat), ("c", heartbeat)), [], null, Lease, At(10));

        Assert.Equal((waits, false), (standing.MayBeOutnumbered(Lease, At(15)), standing.MayBeOutnumbered(Lease, At(18))));
    }

    [Theory]
    [InlineData(1, "live", null)]
    [InlineData(4, "live", false)]
    [InlineData(10, "live", true)]
    [InlineData(3600, null, false)]
    public static void Without_the_database_a_node_is_not_ready_only_if_another_one_has_it(int seconds, string? othersDatabase, bool? isLocal)
    {
        var state = LeaseElection.Instance.Start(new ListedNode(new ManagerRun("a:1", "a"), "a", IsManager: true), isWorker: true, Lease, At(0)).State;
        state = LeadershipDecisions.Step(state, new LeadershipInput.DatabaseReplied(View("live")), At(0)).State;
        state = LeadershipDecisions.Step(state, new LeadershipInput.DatabaseFailed("refused"), At(0)).State;
        var (contact, impairment) = (new FleetContact(IsWorker: true), (Impairment?)null);

        for (var second = 0; second <= seconds; second++)
        {
            var node = new LeadershipSnapshot(state, "a", ImmutableDictionary<string, KnownServer>.Empty.Add("b:1", Peer("b", othersDatabase, second)));
            contact = contact.Check(node, At(second));
            impairment = contact.DatabaseImpairment(node, At(second));
        }

        Assert.Equal(isLocal, impairment?.IsLocal);
    }

    private static TimeSpan At(int seconds) => TimeSpan.FromSeconds(seconds);

    private static DatabaseView View(string server, params (string Run, long Heartbeat)[] rows) =>
        new(server, null, 0, []) { Heartbeats = rows.ToImmutableDictionary(row => row.Run, row => row.Heartbeat) };

    private static KnownServer Peer(string name, string? database, int seconds) =>
        new(new PeerStatus($"{name}:1", name, VoterSet.None.Id, name, 3, 0, null) { Database = database }, At(seconds), IsLinked: true);
}
