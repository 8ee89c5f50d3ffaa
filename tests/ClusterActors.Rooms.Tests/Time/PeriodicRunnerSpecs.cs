using System.Collections.Concurrent;
using ClusterActors.Rooms.Time;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

public class PeriodicRunnerSpecs
{
    /// <summary>Records the delays that begin, so that a test advances the time only while a task waits.</summary>
    private sealed class RecordingTime : FakeTimeProvider
    {
        public ConcurrentQueue<double> Delays { get; } = new();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = base.CreateTimer(callback, state, dueTime, period);
            Delays.Enqueue(dueTime.TotalSeconds);
            return timer;
        }
    }

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly RecordingTime _time = new();
    private readonly ConcurrentQueue<string> _failures = new();
    private int _passes;

    [Fact]
    public async Task A_long_pass_skips_the_starts_that_it_misses()
    {
        var end = RoomHarness.Gate();
        using var runner = Start(Counted("slow", _ => end.Task) with { FirstDelay = TimeSpan.FromSeconds(3) });
        _time.Advance(TimeSpan.FromSeconds(3));
        await PassesAsync(1);

        _time.Advance(TimeSpan.FromSeconds(24));
        end.SetResult();
        await DelaysAsync(2);

        Assert.Equal(1, _passes);
        Assert.Equal([3, 6], _time.Delays.Select(seconds => Math.Round(seconds)));
    }

    [Fact]
    public async Task A_task_that_throws_is_reported_and_continues_beside_one_that_hangs()
    {
        using var runner = Start(new("hang", Interval, stop => Task.Delay(Timeout.Infinite, stop)), Counted("fail", _ => throw new IOException("Broken.")));
        await DelaysAsync(1);

        _time.Advance(Interval);
        await DelaysAsync(2);

        Assert.Equal(["fail: Broken.", "fail: Broken."], _failures);
    }

    [Fact]
    public async Task A_pass_is_skipped_until_its_condition_holds()
    {
        var isOpen = false;
        using var runner = Start(Counted("gated", _ => Task.CompletedTask) with { OnlyIf = () => isOpen });
        await DelaysAsync(1);
        Assert.Equal(0, _passes);

        isOpen = true;
        _time.Advance(Interval);

        await PassesAsync(1);
    }

    [Fact]
    public async Task Disposal_cancels_a_running_pass()
    {
        var cancelled = RoomHarness.Gate();
        using (Start(Counted("wait", WaitAsync)))
            await PassesAsync(1);

        await cancelled.Task.WaitAsync(Eventually.Limit);

        async Task WaitAsync(CancellationToken stop)
        {
            await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancelled.SetResult();
        }
    }

    private PeriodicTask Counted(string name, Func<CancellationToken, Task> run) => new(name, Interval, stop =>
    {
        Interlocked.Increment(ref _passes);
        return run(stop);
    });

    private PeriodicRunner Start(params PeriodicTask[] tasks) =>
        new(new RoomClock(_time), tasks, (name, failure) => _failures.Enqueue($"{name}: {failure.Message}"));

    private Task PassesAsync(int count) => Eventually.EqualsAsync(count, () => Volatile.Read(ref _passes), "the passes");

    private Task DelaysAsync(int count) => Eventually.EqualsAsync(count, () => _time.Delays.Count, "the delays");
}
