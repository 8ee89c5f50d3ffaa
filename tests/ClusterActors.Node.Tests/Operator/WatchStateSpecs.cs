using ClusterActors.Client.Tests;
using ClusterActors.Node.Operator;

namespace ClusterActors.Node.Tests.Operator;

public class WatchStateSpecs
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.FromHours(1));

    [Fact]
    public void No_notice_is_shown_while_views_arrive() => Assert.Null(WatchState.Seen(new FleetStatus(Views.Mixed), Noon).Notice);

    [Fact]
    public void The_notice_keeps_the_time_of_the_first_failure_and_shows_the_newest_reason()
    {
        var state = WatchState.Seen(new FleetStatus(Views.Mixed), Noon)
            .Lost("It broke.", Noon.AddSeconds(1))
            .Lost("It refuses.", Noon.AddSeconds(70));

        Assert.Equal("Not reachable since 12:00:01, retrying. It refuses. Last view, from 12:00:00:", state.Notice);
        Assert.Same(Views.Mixed, state.View!.View);
    }

    [Fact]
    public void The_notice_mentions_no_last_view_before_the_first_one_arrives() =>
        Assert.Equal("Not reachable since 12:00:00, retrying. It refuses.", new WatchState().Lost("It refuses.", Noon).Notice);

    [Fact]
    public void An_outage_is_dated_from_the_first_failed_poll()
    {
        var again = WatchState.Seen(new FleetStatus(Views.Mixed), Noon.AddSeconds(2)).Lost("It broke.", Noon.AddSeconds(3));

        Assert.Equal("Not reachable since 12:00:03, retrying. It broke. Last view, from 12:00:02:", again.Notice);
    }
}
