using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Registry;

namespace ClusterActors.Manager.Tests.Registry;

public class LeaderChangeRulesSpecs
{
    private static readonly LeadershipEvents.LeaderChanged Other = new("10.0.0.2:9292", 4, IsSelf: false);

    private static ManagerDriver Fleet()
    {
        var manager = new ManagerDriver();
        manager.Report(1, ManagerDriver.AWorker("ours"));
        manager.Report(3, ManagerDriver.AWorker(null, port: 7075), PeerKind.CshBBrain);
        manager.Report(2, ManagerDriver.AWorker(null, port: 7074), PeerKind.CshBBrain);
        return manager;
    }

    private static IEnumerable<ManagerNotice.CannotFollow> News(ManagerDriver manager, LeadershipEvents.LeaderChanged changed) =>
        LeaderChangeRules.Of(manager.State, changed).Cast<ManagerNotice.CannotFollow>();

    [Fact]
    public void A_change_to_another_leader_reports_the_CshBBrain_servers_that_cannot_follow() =>
        Assert.Equal(
            [("10.0.0.2:7074", 2L, "10.0.0.2:9292"), ("10.0.0.3:7075", 3L, "10.0.0.2:9292")],
            News(Fleet(), Other).Select(news => (news.Node, news.Link.Value, news.Leader)));

    [Fact]
    public void No_CshBBrain_server_is_reported_when_this_server_becomes_the_leader() => Assert.Empty(News(Fleet(), Other with { IsSelf = true }));

    [Fact]
    public void Disconnected_CshBBrain_servers_are_not_reported()
    {
        var fleet = Fleet();
        fleet.Close(2);

        Assert.Equal([3L], News(fleet, Other).Select(news => news.Link.Value));
    }
}
