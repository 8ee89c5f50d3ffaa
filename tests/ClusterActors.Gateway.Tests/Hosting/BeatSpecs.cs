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
    [InlineData(1, 7, 1)]
    [InlineData(4, 4, 4)]
    [InlineData(4, 5, 0)]
    [InlineData(15.625, 0, 0)]
    public void A_hold_that_is_shorter_than_the_tick_of_the_timers_is_skipped(double tick, int elapsed, int expected)
    {
        var beat = new Beat(_time, () => Interval, TimeSpan.FromMilliseconds(tick));
        beat.Note(items: 4);

        _time.Advance(TimeSpan.FromMilliseconds(elapsed));

        Assert.Equal(TimeSpan.FromMilliseconds(expected), beat.Hold());
    }

    [Fact]
    public void The_tick_is_the_step_of_the_clock_that_timers_follow()
    {
        // A busy machine makes some steps seem longer, and never shorter.
        Assert.True(SpinWait.SpinUntil(() => Math.Abs(Step() - TimerTick.OfSystem.TotalMilliseconds) < 1, TestSupport.Eventually.Limit));

        long Step()
        {
            var last = Environment.TickCount64;
            while (Environment.TickCount64 == last)
                Thread.SpinWait(10);
            return Environment.TickCount64 - last;
        }
    }

    [Theory]
    [InlineData(1, 21)]
    [InlineData(2, 1000)]
    public void Holds_become_rare_only_if_none_gathers_anything(int mostItems, int expectedHolds)
    {
        var beat = new Beat(_time, () => Interval);
        beat.Note(items: 1);
        var holds = 0;

        for (var batch = 0; batch < 1000; batch++)
        {
            holds += beat.Hold() > TimeSpan.Zero ? 1 : 0;
            beat.Note(batch % 4 == 0 ? mostItems : 1);
        }

        Assert.Equal(expectedHolds, holds);
    }

    [Fact]
    public void The_interval_is_zero_with_spare_CPU_grows_with_the_wait_up_to_its_limit_and_returns_to_zero()
    {
        var shortage = new CpuShortage(_time, _pool.Enqueue);

        Assert.Equal(TimeSpan.Zero, IntervalAfter(shortage, _ => 0.4));
        Assert.Equal(TimeSpan.Zero, IntervalAfter(shortage, probe => probe == 99 ? 50 : 0.1));
        Assert.InRange(IntervalAfter(shortage, probe => probe % 12 == 0 ? 3 : 0.1), TimeSpan.FromMilliseconds(1), CpuShortage.MaxInterval * 0.9);
        Assert.Equal(CpuShortage.MaxInterval, IntervalAfter(shortage, _ => 50));
        Assert.Equal(TimeSpan.Zero, IntervalAfter(shortage, _ => 0.1));
    }

    [Fact]
    public void A_shortage_is_forgotten_during_a_pause_which_costs_no_probe()
    {
        var shortage = new CpuShortage(_time, _pool.Enqueue);
        IntervalAfter(shortage, _ => 50);

        _time.Advance(TimeSpan.FromSeconds(2));

        Assert.Empty(_pool);
        Assert.Equal(TimeSpan.Zero, shortage.BatchInterval());
    }

    private TimeSpan IntervalAfter(CpuShortage shortage, Func<int, double> waitMilliseconds)
    {
        for (var probe = 0; probe < 100; probe++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(50));
            shortage.BatchInterval();
            _time.Advance(TimeSpan.FromMilliseconds(waitMilliseconds(probe)));
            _pool.Dequeue().Execute();
        }

        var interval = shortage.BatchInterval();
        while (_pool.TryDequeue(out var last))
            last.Execute();
        return interval;
    }
}
