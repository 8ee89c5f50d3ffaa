using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Registry.ManagerEvents;
using static ClusterActors.Manager.Tests.Registry.ManagerDriver;

namespace ClusterActors.Manager.Tests.Registry;

/// <summary>What the Akka.Cluster says of a server, beside what its link says.</summary>
public class MemberEventRulesSpecs
{
    private readonly ManagerDriver _manager = new();

    private MemberState? MemberOf(string node) => _manager.View().Servers.Single(server => server.Node == node).Member;

    private void ReportFor(double seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            _manager.Advance(1);
            _manager.Report(1, AWorker("a"));
        }
    }

    [Fact]
    public void A_server_that_is_no_member_is_judged_by_its_link_alone()
    {
        _manager.Report(1, AWorker("a"));

        Assert.Equal(ServerState.Up, _manager.StateOf("a"));
        Assert.Equal(MemberState.None, MemberOf("a"));
    }

    [Fact]
    public void An_unreachable_member_is_unreachable_immediately_although_its_link_is_open()
    {
        _manager.Report(1, AWorker("a"));
        _manager.Hear(new MemberReachable("a"));

        _manager.Hear(new MemberUnreachable("a"));

        Assert.Equal(ServerState.Unreachable, _manager.StateOf("a"));
        Assert.Equal(MemberState.Unreachable, MemberOf("a"));
        Assert.Equal("no-capacity", _manager.Refusal().Code);
        var changed = _manager.TakeNotices().OfType<ManagerNotice.StateChanged>().Last();
        Assert.Equal("unreachable for 0.0 s: the other members of the Akka.Cluster cannot reach it", changed.Reason);
    }

    [Fact]
    public void A_server_is_up_again_as_soon_as_its_member_is_reachable()
    {
        _manager.Report(1, AWorker("a"));
        _manager.Hear(new MemberUnreachable("a"));

        _manager.Hear(new MemberReachable("a"));

        Assert.Equal(ServerState.Up, _manager.StateOf("a"));
        Assert.Equal("a", _manager.Grant().Node);
    }

    [Fact]
    public void Three_intervals_of_reports_do_not_mark_an_unreachable_member_as_up()
    {
        _manager.Report(1, AWorker("a"));
        _manager.Hear(new MemberUnreachable("a"));

        ReportFor(3);

        Assert.Equal(ServerState.Unreachable, _manager.StateOf("a"));
    }

    [Fact]
    public void More_than_three_intervals_of_reports_mark_an_unreachable_member_as_up()
    {
        _manager.Report(1, AWorker("a"));
        _manager.Hear(new MemberUnreachable("a"));

        ReportFor(4);

        Assert.Equal(ServerState.Up, _manager.StateOf("a"));
        Assert.Equal(MemberState.Unreachable, MemberOf("a"));
    }

    [Fact]
    public void A_gap_in_the_reports_restarts_the_count_of_intervals()
    {
        _manager.Report(1, AWorker("a"));
        _manager.Hear(new MemberUnreachable("a"));
        ReportFor(2);
        _manager.Advance(20);
        _manager.Report(1, AWorker("a"));

        Assert.Equal(ServerState.Unreachable, _manager.StateOf("a"));

        ReportFor(4);
        Assert.Equal(ServerState.Up, _manager.StateOf("a"));
    }

    [Fact]
    public void Member_state_received_before_the_first_report_applies_to_the_server()
    {
        _manager.Hear(new MemberUnreachable("a"));
        Assert.Empty(_manager.View().Servers);

        _manager.Report(1, AWorker("a"));

        Assert.Equal(ServerState.Unreachable, _manager.StateOf("a"));
    }

    [Fact]
    public void A_server_with_a_lost_link_is_unreachable_even_if_its_member_is_reachable()
    {
        _manager.Report(1, AWorker("a"));
        _manager.Hear(new MemberReachable("a"));

        _manager.Close(1);

        Assert.Equal(ServerState.Unreachable, _manager.StateOf("a"));
        Assert.Equal(MemberState.Up, MemberOf("a"));
    }

    [Fact]
    public void A_leaving_member_is_shown_as_leaving_and_its_server_stays_up()
    {
        _manager.Report(1, AWorker("a"));

        _manager.Hear(new MemberLeaving("a"));

        Assert.Equal(MemberState.Leaving, MemberOf("a"));
        Assert.Equal(ServerState.Up, _manager.StateOf("a"));
    }

    [Fact]
    public void A_member_that_is_gone_is_judged_by_its_link_again()
    {
        _manager.Report(1, AWorker("a"));
        _manager.Hear(new MemberUnreachable("a"));

        _manager.Hear(new MemberGone("a"));

        Assert.Equal(ServerState.Up, _manager.StateOf("a"));
        Assert.Equal(MemberState.None, MemberOf("a"));
    }

    [Fact]
    public void Members_that_never_report_are_forgotten_when_they_are_removed()
    {
        for (var i = 0; i < 100; i++)
        {
            _manager.Hear(new MemberReachable($"n{i}"));
            _manager.Hear(new MemberGone($"n{i}"));
        }

        Assert.Empty(_manager.State.Members);
    }
}
