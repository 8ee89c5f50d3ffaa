using System.Diagnostics;
using Akka.Actor;

namespace ClusterActors.Architecture.Tests.Samples.Elsewhere;

/// <summary>One method per way to use real time. Never run.</summary>
internal static class CallerOfRealTime
{
    public static TimeProvider Provider() => TimeProvider.System;

    public static long Ticks() => Environment.TickCount64;

    public static long Timestamp() => Stopwatch.GetTimestamp();

    public static TimeSpan Since(long start) => Stopwatch.GetElapsedTime(start);

    public static Task Delay() => Task.Delay(1);

    public static Task<int> Wait(Task<int> task, TimeSpan limit) => task.WaitAsync(limit);

    public static CancellationTokenSource Source(TimeSpan limit) => new(limit);

    public static void CancelAfter(CancellationTokenSource source) => source.CancelAfter(1);

    public static Timer NewTimer(TimerCallback callback) => new(callback);

    public static void ActorTimer(ITimerScheduler timers) => timers.StartSingleTimer("key", "message", TimeSpan.Zero);

    public static IScheduler Scheduler(ActorSystem system) => system.Scheduler;
}
