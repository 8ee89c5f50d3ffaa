using ClusterActors.Core.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Gateway.Tests.Hosting;

public class BeatSpecs
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(8);

    private readonly FakeTimeProvider _time = new();
    private readonly Queue<IThreadPoolWorkItem> _pool = [];

    [Fact]
    public void A_batch_waits_for_the_rest_of_the_interval_and_not_after_a_pause()
    {
        var beat = new Beat(_time, () => Interval);
        Assert.Equal(TimeSpan.Zero, beat.Hold());
        beat.Note(items: 1);

        _time.Advance(TimeSpan.FromMilliseconds(3));
        Assert.Equal(TimeSpan.FromMilliseconds(5), beat.Hold());
        beat.Note(items: 4);

        _time.Advance(Interval);
        Assert.Equal(TimeSpan.Zero, beat.Hold());
    }

    [Theory]
    [InlineData(1, 10)]
    [InlineData(2, 90)]
    public void Holds_that_gather_nothing_become_rare(int items, int expectedHolds)
    {
        var beat = new Beat(_time, () => Interval);
        beat.Note(items);
        var holds = 0;

        for (var batch = 0; batch < 90; batch++)
        {
            holds += beat.Hold() > TimeSpan.Zero ? 1 : 0;
            beat.Note(items);
        }

        Assert.Equal(expectedHolds, holds);
    }

    [Fact]
    public void The_interval_is_zero_with_spare_CPU_grows_with_the_wait_up_to_its_limit_and_returns_to_zero()
    {
        var shortage = new CpuShortage(_time, _pool.Enqueue);

        Assert.Equal(TimeSpan.Zero, IntervalAfter(shortage, waitMilliseconds: 0.1));
        Assert.InRange(IntervalAfter(shortage, waitMilliseconds: 1), TimeSpan.FromMilliseconds(2), CpuShortage.MaxInterval * 0.9);
        Assert.Equal(CpuShortage.MaxInterval, IntervalAfter(shortage, waitMilliseconds: 50));
        Assert.Equal(TimeSpan.Zero, IntervalAfter(shortage, waitMilliseconds: 0.1));
    }

    [Fact]
    public void A_shortage_is_forgotten_during_a_pause_which_costs_no_probe()
    {
        var shortage = new CpuShortage(_time, _pool.Enqueue);
        IntervalAfter(shortage, waitMilliseconds: 50);

        _time.Advance(TimeSpan.FromSeconds(2));

        Assert.Empty(_pool);
        Assert.Equal(TimeSpan.Zero, shortage.BatchInterval());
    }

    private TimeSpan IntervalAfter(CpuShortage shortage, double waitMilliseconds)
    {
        var interval = TimeSpan.Zero;
        for (var probe = 0; probe < 100; probe++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(50));
            interval = shortage.BatchInterval();
            _time.Advance(TimeSpan.FromMilliseconds(waitMilliseconds));
            _pool.Dequeue().Execute();
        }

        return interval;
    }
}
