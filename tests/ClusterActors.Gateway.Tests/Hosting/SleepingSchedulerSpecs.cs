using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Gateway.Tests.Hosting;

public sealed class SleepingSchedulerSpecs : IDisposable
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly SleepingScheduler _scheduler = new(NodeAkka.Defaults.WithFallback(Akka.Configuration.ConfigurationFactory.Default()), NoLogger.Instance);

    private IAdvancedScheduler Timers => _scheduler;

    public void Dispose() => _scheduler.Dispose();

    [Fact]
    public async Task A_node_uses_it()
    {
        var system = ActorSystem.Create("timers", NodeAkka.Defaults);
        Assert.IsType<SleepingScheduler>(system.Scheduler);
        await system.Terminate().WaitAsync(Eventually.Limit);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Timers_from_many_threads_fire_and_none_fires_early()
    {
        Timers.ScheduleOnce(Hour, () => { });
        var waits = Enumerable.Range(0, 2000).AsParallel().Select(async number =>
        {
            var (delay, begun, fired) = (TimeSpan.FromMilliseconds(number % 80), Stopwatch.GetTimestamp(), new TaskCompletionSource<TimeSpan>(TaskCreationOptions.RunContinuationsAsynchronously));
            Timers.ScheduleOnce(delay, () => fired.SetResult(Stopwatch.GetElapsedTime(begun)));
            return await fired.Task - delay;
        }).ToArray();

        Assert.All(await Task.WhenAll(waits).WaitAsync(Eventually.Limit), late => Assert.True(late >= TimeSpan.FromTicks(-1)));
    }

    [Fact]
    public async Task A_periodic_timer_fires_until_it_is_cancelled()
    {
        var count = 0;
        using var cancel = new Cancelable(Timers);
        Timers.ScheduleRepeatedly(TimeSpan.Zero, TimeSpan.FromMilliseconds(1), () =>
        {
            if (++count == 5)
                cancel.Cancel();
        }, cancel);

        await Eventually.HoldsAsync(() => cancel.IsCancellationRequested, "the timer fires five times");
        await PassAsync(Tick);
        Assert.Equal(5, count);
    }

    [Fact]
    public async Task A_timer_that_throws_ends_and_the_others_continue()
    {
        var count = 0;
        Timers.ScheduleRepeatedly(TimeSpan.Zero, TimeSpan.FromMilliseconds(1), () => throw new InvalidOperationException($"failure {++count}"));

        await PassAsync(Tick);
        Assert.Equal(1, count);
    }

    [Fact]
    public void Disposal_runs_the_remaining_timers_and_refuses_new_ones()
    {
        var fired = new List<string>();
        Timers.ScheduleOnce(TimeSpan.MaxValue, () => fired.Add("never"));
        Timers.ScheduleOnce(Hour, () => fired.Add("hour"));
        Timers.ScheduleOnceCancelable(Hour, () => fired.Add("cancelled")).Cancel();

        _scheduler.Dispose();

        Assert.Equal(["hour", "never"], fired);
        Assert.Throws<SchedulerException>(() => Timers.ScheduleOnce(Hour, () => { }));
    }

    [Fact]
    public void A_single_timer_is_at_most_one_tick_late_and_a_short_one_is_exact()
    {
        var (random, grid) = (new Random(1), new TimerGrid(Tick));
        for (var round = 0; round < 10_000; round++)
        {
            var (now, delay) = (TimeSpan.FromTicks(random.NextInt64(1L << 40)), TimeSpan.FromTicks(random.Next(1 << 21)));
            Assert.InRange(grid.First(now, delay) - now - delay, TimeSpan.Zero, delay < 2 * Tick ? TimeSpan.Zero : Tick);
        }
    }

    [Theory]
    [InlineData(50)]
    [InlineData(250)]
    [InlineData(500)]
    [InlineData(3000)]
    public void Periodic_timers_move_to_a_common_phase_and_then_keep_their_interval(int milliseconds)
    {
        var (random, interval, half) = (new Random(milliseconds), TimeSpan.FromMilliseconds(milliseconds), TimeSpan.FromSeconds(0.5));
        for (var round = 0; round < 1000; round++)
        {
            var first = TimeSpan.FromTicks(random.NextInt64(1L << 40));
            var second = TimerGrid.Next(first, interval, now: first);

            Assert.InRange(second - first, interval, interval + half);
            Assert.Equal(0, second.Ticks % Math.Min(interval.Ticks, half.Ticks));
            Assert.Equal(second + interval, TimerGrid.Next(second, interval, now: second + (interval / 2)));
        }
    }

    [Fact]
    public void A_periodic_timer_skips_the_periods_of_a_pause()
    {
        var interval = TimeSpan.FromMilliseconds(150);
        Assert.Equal(Hour + interval, TimerGrid.Next(TimeSpan.Zero, interval, now: Hour));
    }

    private Task PassAsync(TimeSpan delay)
    {
        var passed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Timers.ScheduleOnce(delay, passed.SetResult);
        return passed.Task.WaitAsync(Eventually.Limit);
    }
}
