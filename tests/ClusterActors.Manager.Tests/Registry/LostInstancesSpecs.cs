using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Registry.ManagerEvents;
using static ClusterActors.Manager.Tests.Registry.ManagerDriver;

namespace ClusterActors.Manager.Tests.Registry;

/// <summary>A manager on PostgreSQL whose instances are killed.</summary>
public class LostInstancesSpecs
{
    private readonly ManagerDriver _manager = new(Settings with { IsOnDatabase = true });

    public LostInstancesSpecs() => Report(100, Settings.Node);

    private IEnumerable<string> Listed => _manager.View().Servers.Select(server => server.Node);

    private IEnumerable<string> Notes => _manager.View().Servers.SelectMany(server => server.Notes);

    [Fact]
    public void A_killed_instance_leaves_the_list_and_the_metrics_and_becomes_an_event()
    {
        Report(1, "a");

        _manager.Close(1);

        var figures = new ManagerStatistics();
        figures.Publish(_manager.State);
        Assert.Equal([Settings.Node], Listed);
        Assert.Equal((0, 0, 50), (figures.LostServers([]), figures.ServersIn(ServerState.Unreachable), figures.ClientLimit));
        var happened = FleetEvents.Empty.Add([.. _manager.TakeNotices()], DateTimeOffset.UnixEpoch).Newest(1)[0];
        Assert.Equal((FleetEventKind.Gone, "a is gone without a shutdown: connection reset"), (happened.Kind, happened.Text));
    }

    [Fact]
    public void An_instance_that_releases_its_link_leaves_the_list_without_an_event_or_a_loss()
    {
        Report(1, "a");
        _manager.TakeNotices();

        _manager.Release(1);

        Assert.Equal([Settings.Node], Listed);
        Assert.Empty(_manager.TakeNotices());
        Assert.Equal(0, _manager.State.Lost.Streak);
    }

    [Fact]
    public void The_capacity_of_an_instance_behind_a_load_balancer_counts_until_it_is_killed()
    {
        var figures = new ManagerStatistics();
        _manager.Report(1, AWorker("a", max: 1000, port: 0) with { Hosted = true });
        figures.Publish(_manager.State);
        Assert.Equal(1050, figures.ClientLimit);

        _manager.Close(1);

        figures.Publish(_manager.State);
        Assert.Equal(50, figures.ClientLimit);
    }

    [Fact]
    public void On_the_embedded_store_a_killed_instance_stays_listed_as_lost()
    {
        var manager = new ManagerDriver();
        manager.Report(1, AWorker("a"));

        manager.Close(1);

        var figures = new ManagerStatistics();
        figures.Publish(manager.State);
        Assert.Equal((ServerState.Unreachable, 1, null), (manager.StateOf("a"), figures.LostServers([]), figures.CrashStreak));
    }

    [Fact]
    public void An_instance_whose_machine_vanishes_is_removed_when_reports_and_heartbeats_have_stopped()
    {
        Report(1, "a");
        _manager.Hear(new MemberUnreachable("a"));
        Assert.Contains("a", Listed);

        _manager.Advance(4);
        _manager.Tick();

        Assert.Equal([Settings.Node], Listed);
    }

    [Fact]
    public void An_instance_that_was_only_cut_off_returns_and_is_no_crash()
    {
        Report(1, "a");
        _manager.Close(1);

        _manager.Report(2, AWorker("a") with { Run = "run-1" });

        Assert.Equal((ServerState.Up, 0), (_manager.StateOf("a"), _manager.State.Lost.Streak));
    }

    [Fact]
    public void A_deployment_that_kills_each_instance_in_turn_is_no_crash_loop()
    {
        for (var link = 1; link <= 5; link++)
        {
            _manager.Advance(10);
            Report(link, $"old-{link}", uptime: _manager.Now);
            _manager.Close(link);
            Report(10 + link, $"new-{link}");
        }

        Assert.Equal(1, _manager.State.Lost.Streak);
        Assert.Empty(Notes);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Replacements_that_crash_too_are_a_warning_for_half_an_hour(bool keepsName)
    {
        for (var link = 1; link <= 3; link++)
        {
            Assert.Empty(Notes);
            _manager.Advance(60);
            Report(link, keepsName ? "web-3" : $"web-{link}", uptime: TimeSpan.FromSeconds(50));
            _manager.Close(link);
        }

        Assert.Matches("^crashes: has seen 3 instances crash .* the log of web-3,", Assert.Single(Notes));
        _manager.Advance(LostInstances.Window.TotalSeconds);
        _manager.Tick();
        Assert.Empty(Notes);
    }

    private void Report(long link, string node, TimeSpan uptime = default) =>
        _manager.Report(link, AWorker(node) with { Run = $"run-{link}", Uptime = (long)uptime.TotalMilliseconds });
}
