using ClusterActors.Replication.Rules;

namespace ClusterActors.Replication.Tests.Rules;

public class StallDetectorSpecs
{
    [Theory]
    [InlineData(new long[] { 1, 1, 1 }, false)]
    [InlineData(new long[] { 1, 1, 1, 1 }, true)]
    [InlineData(new long[] { 1, 1, 1, 2, 2, 2 }, false)] // slow, with progress
    [InlineData(new long[] { 1, 1, 1, 1, 1, 2 }, false)] // recovered
    public void An_activity_is_stalled_after_the_maximum_number_of_checks_without_progress(long[] counters, bool isStalled)
    {
        var detector = new StallDetector(MaxChecks: 3);

        foreach (var (check, counter) in counters.Index())
            detector = detector.Check([("watched", counter), ("healthy", check)]);

        Assert.Equal(isStalled, detector.IsStalled);
    }

    [Fact]
    public void An_activity_that_has_ended_is_not_stalled()
    {
        var stalled = new StallDetector(MaxChecks: 1).Check([("moved away", 1)]).Check([("moved away", 1)]);

        Assert.Equal((true, false), (stalled.IsStalled, stalled.Check([]).IsStalled));
    }
}
