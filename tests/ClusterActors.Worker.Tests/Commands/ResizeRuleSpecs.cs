using ClusterActors.Core.Worker;
using ClusterActors.Worker.Commands;

namespace ClusterActors.Worker.Tests.Commands;

public class ResizeRuleSpecs
{
    private readonly ResizeRule _rule = ResizeRule.Threads(new WorkerLimits(8, 3, 5));

    [Theory]
    [InlineData(1, 7)]
    [InlineData(8, -7)]
    [InlineData(2, -1)]
    public void A_resize_between_one_and_the_maximum_is_allowed(int present, long change) => Assert.Null(_rule.ValidateChange(present, change));

    [Theory]
    [InlineData(3, 6, "this server has 3 worker threads; 6 more are too many, worker.maxThreads allows 8 in all: up to 5 can be added")]
    [InlineData(1, int.MaxValue, "this server has 1 worker thread; 2147483647 more are too many, worker.maxThreads allows 8 in all: up to 7 can be added")]
    [InlineData(3, -3, "this server has 3 worker threads; the last one cannot be removed: up to 2 can be removed, not 3")]
    [InlineData(1, -(long)int.MaxValue, "this server has 1 worker thread; the last one cannot be removed: at least one is required")]
    public void A_resize_outside_the_limits_is_refused_with_the_allowed_range(int present, long change, string reason) =>
        Assert.Equal(("out-of-range", reason), (_rule.ValidateChange(present, change)!.Code, _rule.ValidateChange(present, change)!.Reason));

    [Fact]
    public void Event_loops_have_their_own_maximum() => Assert.Contains(
        "2 reader-writers; 2 more are too many, worker.maxReaderWriters allows 3",
        ResizeRule.ReaderWriters(new WorkerLimits(8, 3, 5)).ValidateChange(2, 2)!.Reason,
        StringComparison.Ordinal);
}
