using System.Diagnostics;
using Akka.Actor;

namespace ClusterActors.Architecture.Tests.Samples.Elsewhere;

/// <summary>What the banned calls are replaced with.</summary>
internal static class CallerOfNothingBanned
{
    public static async Task<int> AwaitAsync(Task<int> task, ValueTask other)
    {
        await other;
        return await task.ConfigureAwait(false);
    }

    public static void Add(Lock gate, List<int> numbers)
    {
        lock (gate)
            numbers.Add(1);
    }

    public static Task Run() => Task.Run(() => { });

    public static long Time(TimeProvider time) => time.GetTimestamp();

    public static TimeSpan Between(long start, long end) => Stopwatch.GetElapsedTime(start, end);

    public static Task Delay(TimeSpan delay, TimeProvider time, CancellationToken cancel) => Task.Delay(delay, time, cancel).WaitAsync(cancel);

    public static Task Pipe(Task<string> task, IActorRef self) => task.PipeTo(self);
}
