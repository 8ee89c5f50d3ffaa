using Akka.Actor;

namespace ClusterActors.Architecture.Tests.Samples.Elsewhere;

/// <summary>One method per banned call, named after it. Never run.</summary>
internal static class CallerOfBannedThings
{
    public static bool WaitOnMonitor(object monitor) => Monitor.Wait(monitor);

    public static void ReadLock(ReaderWriterLockSlim gate) => gate.EnterReadLock();

    public static Task StartNew() =>
        Task.Factory.StartNew(() => { }, CancellationToken.None, TaskCreationOptions.None, TaskScheduler.Default);

    public static void Sleep() => Thread.Sleep(1);

    public static Action SleepInLambda() => () => Thread.Sleep(1);

    public static DateTime Now() => DateTime.Now;

    public static DateTime UtcNow() => DateTime.UtcNow;

    public static DateTimeOffset OffsetUtcNow() => DateTimeOffset.UtcNow;

    public static Task<string> Ask(IActorRef actor) => actor.Ask<string>("?");

    public static int Result(Task<int> task) => task.Result;

    public static void Wait(Task task) => task.Wait();

    public static int GetResult(Task<int> task) => task.GetAwaiter().GetResult();

    public static async Task SleepWhenAsync(Task task)
    {
        await task;
        Thread.Sleep(1);
    }
}
