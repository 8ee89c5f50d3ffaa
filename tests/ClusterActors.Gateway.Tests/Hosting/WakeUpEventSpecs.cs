using System.Collections.Concurrent;
using System.Diagnostics;
using ClusterActors.Core;

namespace ClusterActors.Gateway.Tests.Hosting;

/// <summary>One thread sleeps until another has something for it.</summary>
public class WakeUpEventSpecs
{
    private readonly WakeUpEvent _bell = new();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(900_000)]
    public void No_signal_is_lost_with_any_wait_timeout(int microseconds)
    {
        const int Count = 20_000;
        var left = new ConcurrentQueue<int>();
        var giver = new Thread(() =>
        {
            for (var i = 0; i < Count; i++)
            {
                left.Enqueue(i);
                _bell.Signal();
            }
        });
        giver.Start();

        for (var taken = 0; taken < Count;)
        {
            // In turn with and without an end, since both sleep on the same bell.
            if (taken % 2 == 0)
                _bell.Wait(() => left.IsEmpty, TimeSpan.FromMicroseconds(microseconds));
            else
                _bell.Wait(() => left.IsEmpty);
            while (left.TryDequeue(out var next))
                Assert.Equal(taken++, next);
        }

        giver.Join();
    }

    [Fact]
    public async Task Wait_without_a_signal_sleeps_until_its_timeout_and_then_returns()
    {
        var timeout = TimeSpan.FromMilliseconds(50);
        var start = Stopwatch.GetTimestamp();

        await Task.Run(() => _bell.Wait(() => true, timeout)).WaitAsync(Eventually.Limit);

        // The timers of Windows can fire one tick early.
        Assert.InRange(Stopwatch.GetElapsedTime(start), timeout / 2, Eventually.Limit);
    }
}
