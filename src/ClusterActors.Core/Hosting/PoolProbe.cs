namespace ClusterActors.Core.Hosting;

/// <summary>Finds out whether the thread pool is starved, by how long a work item waits. It costs nothing while the pool is idle.</summary>
/// <param name="limit">How long the item may wait.</param>
/// <param name="clock">A monotonic clock.</param>
/// <param name="queue">Queues the item, unless the pool has no backlog. It returns whether it has.</param>
internal sealed class PoolProbe(TimeSpan limit, TimeProvider clock, Func<IThreadPoolWorkItem, bool> queue) : IThreadPoolWorkItem
{
    private const int ProbesPerLimit = 5;

    // Null while no item waits. Two threads may both queue one, which does no harm.
    private Action<TimeSpan>? _onRun;
    private long _queuedAt;

    private static Action<TimeSpan> Nothing { get; } = _ => { };

    public static PoolProbe OfThreadPool(TimeSpan limit) =>
        new(limit, TimeProvider.System, item => ThreadPool.PendingWorkItemCount > 0 && ThreadPool.UnsafeQueueUserWorkItem(item, preferLocal: false));

    /// <summary>Has an action called once the pool works again, if it is starved. Call it often, from one thread at a time.</summary>
    /// <param name="resume">Receives how long the item has waited.</param>
    /// <returns>False if the pool is not starved. The action is not called then.</returns>
    public bool TryDefer(Action<TimeSpan> resume) => IsStarved() && Interlocked.CompareExchange(ref _onRun, resume, Nothing) is not null;

    /// <summary>Returns whether an item has waited for the limit. Call it often, because it also queues the items. Thread-safe.</summary>
    public bool IsStarved()
    {
        var waited = clock.GetElapsedTime(_queuedAt);
        if (Volatile.Read(ref _onRun) is not null)
            return waited >= limit;
        if (waited >= limit / ProbesPerLimit)
        {
            _queuedAt = clock.GetTimestamp();
            Volatile.Write(ref _onRun, Nothing);
            if (!queue(this))
                Volatile.Write(ref _onRun, null);
        }

        return false;
    }

    void IThreadPoolWorkItem.Execute()
    {
        var waited = clock.GetElapsedTime(_queuedAt);
        Interlocked.Exchange(ref _onRun, null)?.Invoke(waited);
    }
}
