using ClusterActors.FleetStore.Placement;

namespace ClusterActors.FleetStore.Tests.Placement;

public class FleetRosterSpecs
{
    private static readonly PlannerRules Rules = new(PlannedFleet.Lease, 1);

    /// <summary>Each letter is one of three workers: running, killed, stopped with SIGTERM, or decommissioned.</summary>
    [Theory]
    [InlineData("rrr", 3600, true)]
    [InlineData("rrk", 3600, true)]
    [InlineData("rkk", 3600, true)]
    [InlineData("rrs", 60, true)] // it may be restarting
    [InlineData("rks", 60, true)]
    [InlineData("rrs", 360, false)]
    [InlineData("rss", 5, false)]
    [InlineData("rrd", 0, false)]
    [InlineData("sss", 3600, true)]
    public void A_fleet_of_three_counts_as_small_only_after_planned_departures(string workers, int seconds, bool isLarge)
    {
        var facts = workers.Select((_, index) => Report(index, 'r')).Aggregate(new PlannerFacts { Rules = Rules, StartedAt = default }, (all, report) => all.With(report));
        var roster = FleetRoster.Small.Next(facts);
        Assert.True(roster.IsLarge());

        for (var second = 0; second <= seconds; second++)
        {
            facts = facts.At(TimeSpan.FromSeconds(second));
            foreach (var (index, state) in workers.Index().Where(worker => worker.Item is 'r' or 'd' || second == 0))
                facts = facts.With(Report(index, state));
            roster = roster.Next(facts);
        }

        Assert.Equal(isLarge, roster.IsLarge());
    }

    [Fact]
    public void Two_workers_are_a_small_fleet() => Assert.False(
        FleetRoster.Small.Next(new PlannerFacts { Rules = Rules, StartedAt = default }.With(Report(0, 'r')).With(Report(1, 'r'))).IsLarge());

    private static PartitionsReport Report(int index, char state) => new($"w{index}", $"10.0.0.{index}:7000") { IsLeaving = state is 's' or 'd', IsStopping = state == 's' };
}
