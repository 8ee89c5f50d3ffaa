namespace ClusterActors.Rooms.Context;

/// <summary>Parses what users read from the store without a room, in order and on at most half of the processors. Thread-safe.</summary>
/// <remarks>
/// One client can start thousands of readers, which read much before they have anything to send. Each step here goes to the end of the thread
/// pool's queue, so other work gets its turn. No step waits for the store or runs the application's code, so none can block the lane.
/// </remarks>
internal static class ReadLane
{
    private const TaskCreationOptions Options =
        TaskCreationOptions.DenyChildAttach | TaskCreationOptions.HideScheduler | TaskCreationOptions.RunContinuationsAsynchronously;

    private static readonly TaskScheduler Scheduler = NewScheduler();

    public static Task<T> RunAsync<T>(Func<T> step) => Task.Factory.StartNew(step, CancellationToken.None, Options, Scheduler);

    private static TaskScheduler NewScheduler()
    {
        ThreadPool.GetMaxThreads(out var threads, out _);
        var width = Math.Max(1, Math.Min(Environment.ProcessorCount, threads) / 2);
        return new ConcurrentExclusiveSchedulerPair(TaskScheduler.Default, width, maxItemsPerTask: 1).ConcurrentScheduler;
    }
}
