using System.Collections.Concurrent;
using ClusterActors.Core;

namespace ClusterActors.Gateway.Tests.Hosting;

/// <summary>One thread sleeps until another has something for it.</summary>
public class WakeUpEventSpecs
{
    private readonly WakeUpEvent _bell = new();

    [Fact]
    public void No_signal_is_lost()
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
            _bell.Wait(() => left.IsEmpty);
            while (left.TryDequeue(out var next))
                Assert.Equal(taken++, next);
        }

        giver.Join();
    }
}
