namespace ClusterActors.Rooms.Jobs;

/// <summary>The jobs that are running on this worker, and must end when it loses its lease, because another worker will start them. Thread-safe.</summary>
/// <remarks>A starved thread pool is a common reason to lose the lease, so the cancellation does not use the pool.</remarks>
internal sealed class LeaseBoundWork
{
    private sealed class Registration(LeaseBoundWork owner, CancellationTokenSource source) : IDisposable
    {
        public void Dispose()
        {
            lock (owner._lock)
                owner._running.Remove(source);
        }
    }

    private readonly Lock _lock = new();
    private readonly HashSet<CancellationTokenSource> _running = [];
    private readonly Queue<CancellationTokenSource> _cancelling = new();

    /// <summary>How many jobs are running.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
                return _running.Count;
        }
    }

    /// <summary>Has a job cancelled when the lease is lost, until the result is disposed of.</summary>
    public IDisposable Add(CancellationTokenSource source)
    {
        lock (_lock)
            _running.Add(source);
        return new Registration(this, source);
    }

    /// <summary>Cancels all jobs on a new thread. Repeat it while the lease is lost: if a callback blocks that thread, another one takes the rest.</summary>
    public void Cancel()
    {
        lock (_lock)
        {
            _cancelling.Clear();
            foreach (var source in _running.Where(source => !source.IsCancellationRequested))
                _cancelling.Enqueue(source);
            if (_cancelling.Count == 0)
                return;
        }

        new Thread(CancelQueued) { IsBackground = true, Name = "job-canceller" }.UnsafeStart();
    }

    private void CancelQueued()
    {
        while (TakeNext() is { } source)
        {
            try
            {
                source.Cancel();
            }
            catch (Exception failure) when (failure is AggregateException or ObjectDisposedException)
            {
                // A callback of the job has thrown, or the job has just ended. Either way it is cancelled, and the process must go on.
            }
        }
    }

    private CancellationTokenSource? TakeNext()
    {
        lock (_lock)
            return _cancelling.TryDequeue(out var source) ? source : null;
    }
}
