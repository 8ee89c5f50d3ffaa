namespace ClusterActors.Client;

/// <summary>
/// Runs the application's callbacks where an <c>await</c> of the caller would continue, such as on a UI thread. The client's own code never
/// needs that thread, so the thread may wait for it. The default value runs callbacks immediately.
/// </summary>
internal readonly struct CallerContext
{
    private readonly TaskScheduler? _scheduler;
    private readonly TaskContinuationOptions _options;

    private CallerContext(TaskScheduler scheduler, TaskContinuationOptions options) => (_scheduler, _options) = (scheduler, options);

    /// <summary>Captures the synchronization context or the task scheduler. Call it before the first <c>await</c>.</summary>
    public static CallerContext Capture()
    {
        // An instance of the base class stands for the thread pool.
        if (SynchronizationContext.Current is { } context && context.GetType() != typeof(SynchronizationContext))
            return new(TaskScheduler.FromCurrentSynchronizationContext(), TaskContinuationOptions.HideScheduler);
        return TaskScheduler.Current == TaskScheduler.Default ? default : new(TaskScheduler.Current, TaskContinuationOptions.None);
    }

    /// <summary>Runs a callback. The cancellation also ends the wait for a blocked thread.</summary>
    public Task<T> RunAsync<T>(Func<T> callback, CancellationToken cancellation) => _scheduler is null
        ? Task.FromResult(callback())
        : Task.CompletedTask.ContinueWith(_ => callback(), cancellation, _options, _scheduler).WaitAsync(cancellation);
}
