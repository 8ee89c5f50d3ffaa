using ClusterActors.Manager.Registry;
using static ClusterActors.Manager.Registry.ManagerEvents;
using static ClusterActors.Manager.Tests.Registry.ManagerDriver;

namespace ClusterActors.Manager.Tests.Registry;

/// <summary>Two machines called "ubuntu": link 1 was there first.</summary>
public sealed class DuplicateServersSpecs
{
    private readonly ManagerDriver _manager = new(Settings with { Run = "manager" });

    public DuplicateServersSpecs() => First();

    [Fact]
    public void A_duplicate_node_id_is_not_registered_and_both_servers_are_warned_once_both_are_alive()
    {
        Assert.Null(Second().Warning);
        Assert.Equal("10.0.0.1", Assert.Single(_manager.View().Servers).Ip);
        _manager.Advance(1);
        First();

        Assert.Equal(
            "the server at 10.0.0.1:9292 already uses the node id ubuntu. This server gets no clients and no commands: give it another id (node)",
            Second().Warning);
        Assert.Equal("the server at 10.0.0.2:9292 also uses the node id ubuntu, and gets no clients and no commands: give it another id (node)", First().Warning);
        Assert.Null(First().Warning);
        Assert.Null(Second().Warning);
        Assert.Contains(_manager.TakeNotices(), notice => notice is ManagerNotice.Duplicate { Node: "ubuntu", First.Ip: "10.0.0.1", Second.Ip: "10.0.0.2" });
        var view = Assert.Single(_manager.View().Servers);
        Assert.Equal("10.0.0.1", view.Ip);
        Assert.Equal("duplicate: the server at 10.0.0.2:9292 also uses the node id ubuntu, and gets no clients and no commands: give it another id (node)", Assert.Single(view.Notes));
    }

    [Fact]
    public void The_duplicate_warning_is_repeated_once_a_minute()
    {
        var told = 0;
        for (var second = 0; second < 121; second++)
        {
            told += First().Warning is null ? 0 : 1;
            told += Second().Warning is null ? 0 : 1;
            _manager.Advance(1);
        }

        Assert.Equal(4, told);
        Assert.Equal(2, _manager.TakeNotices().Count(notice => notice is ManagerNotice.Duplicate));
    }

    [Fact]
    public void A_restarted_server_replaces_its_old_run_as_soon_as_that_run_is_late()
    {
        Second();
        _manager.Advance(3.1);

        Second();

        Assert.Equal("10.0.0.2", Assert.Single(_manager.View().Servers).Ip);
        Assert.Empty(Assert.Single(_manager.View().Servers).Notes);
    }

    [Fact]
    public void A_restarted_server_replaces_its_old_run_immediately_when_the_old_link_closes()
    {
        Second();
        _manager.Advance(1);
        First();
        Assert.NotNull(Second().Warning);
        _manager.Close(1);
        Second();

        Assert.Empty(Assert.Single(_manager.View().Servers).Notes);

        Assert.Equal("10.0.0.2", Assert.Single(_manager.View().Servers).Ip);
    }

    [Fact]
    public void The_duplicate_note_disappears_when_the_second_server_stops_reporting()
    {
        Second();
        _manager.Advance(1);
        First();
        Second();
        for (var second = 0; second < 61; second++)
        {
            _manager.Advance(1);
            First();
        }

        Assert.Empty(Assert.Single(_manager.View().Servers).Notes);
    }

    [Fact]
    public void One_server_on_two_links_is_not_a_duplicate()
    {
        for (var second = 0; second < 10; second++)
        {
            Assert.IsType<ReportTaken>(_manager.Report(1, AWorker("ubuntu") with { Run = "first" }));
            Assert.IsType<ReportTaken>(_manager.Report(2, AWorker("ubuntu") with { Run = "first" }));
            _manager.Advance(1);
        }

        Assert.DoesNotContain(_manager.TakeNotices(), notice => notice is ManagerNotice.Duplicate);
    }

    [Fact]
    public void The_manager_keeps_its_node_id_even_if_another_server_reported_it_first()
    {
        _manager.Report(5, AWorker("ubuntu") with { Run = "manager" });
        Assert.Equal("10.0.0.5", Assert.Single(_manager.View().Servers).Ip);
        First();
        _manager.Advance(1);
        _manager.Report(5, AWorker("ubuntu") with { Run = "manager" });

        Assert.Contains("at 10.0.0.5:9292 already uses the node id", First().Warning, StringComparison.Ordinal);
    }

    private ReportTaken First() => Assert.IsType<ReportTaken>(_manager.Report(1, AWorker("ubuntu") with { Run = "first" }));

    private ReportTaken Second() => Assert.IsType<ReportTaken>(_manager.Report(2, AWorker("ubuntu") with { Run = "second" }));
}
