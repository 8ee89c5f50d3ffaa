using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Jobs;

/// <summary>The attempts on this worker that have left the queue and have not reported their outcome. Thread-safe.</summary>
internal sealed class ExecutingJobs(RoomClock clock)
{
    /// <summary>One of them.</summary>
    public sealed class Entry(ExecutingJobs owner, JobExecution execution) : IDisposable
    {
        public JobExecution Execution => execution;

        /// <summary>Completes when the job's code has ended, or is no longer waited for.</summary>
        public TaskCompletionSource CodeEnded { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Reported { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Dispose()
        {
            owner.Remove(this);
            CodeEnded.TrySetResult();
            Reported.TrySetResult();
        }
    }

    /// <summary>How long to wait for a cancelled attempt's report. Without one, the next attempt only begins later.</summary>
    public static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(2);

    // In milliseconds. The coordinator repeats its request each second.
    private const long DrainLifetime = 3000;

    private readonly Lock _lock = new();
    private readonly HashSet<Entry> _entries = [];
    private readonly int[] _byShard = new int[RoomShards.Count];
    private readonly long[] _drainsUntil = new long[RoomShards.Count];
    private bool _isClosed;

    /// <summary>Raised on any thread when <see cref="Sharding.BusyShards"/> may have changed.</summary>
    public event Action? ShardsChanged;

    public int Count
    {
        get
        {
            lock (_lock)
                return _entries.Count;
        }
    }

    /// <summary>The shards of their rooms. After <see cref="Close"/>, those of that moment.</summary>
    public byte[] BusyShards
    {
        get
        {
            lock (_lock)
                return [.. Enumerable.Range(0, _byShard.Length).Where(shard => _byShard[shard] > 0).Select(shard => (byte)shard)];
        }
    }

    /// <returns><see langword="null"/> after <see cref="Close"/>.</returns>
    public Entry? TryAdd(JobExecution execution)
    {
        Entry entry;
        bool isFirst;
        lock (_lock)
        {
            if (_isClosed)
                return null;
            entry = new Entry(this, execution);
            _entries.Add(entry);
            isFirst = ++_byShard[RoomShards.Of(execution.Room)] == 1;
        }

        if (isFirst)
            ShardsChanged?.Invoke();
        return entry;
    }

    /// <summary>Chooses the shards with the fewest attempts, so that they can run empty and move to another worker.</summary>
    public void Drain(int shards)
    {
        lock (_lock)
        {
            foreach (var shard in Enumerable.Range(0, _byShard.Length).Where(each => _byShard[each] > 0).OrderBy(each => _byShard[each]).Take(shards))
                _drainsUntil[shard] = clock.Uptime + DrainLifetime;
        }
    }

    public bool IsDraining(RoomKey room)
    {
        lock (_lock)
            return clock.Uptime < _drainsUntil[RoomShards.Of(room)];
    }

    /// <summary>Lets no further attempt begin.</summary>
    public void Close()
    {
        lock (_lock)
            _isClosed = true;
    }

    public Entry[] ToArray()
    {
        lock (_lock)
            return [.. _entries];
    }

    /// <summary>Waits until the attempts that have been cancelled have ended, and briefly for their reports.</summary>
    public async Task WaitForCancelledAsync()
    {
        var cancelled = Array.FindAll(ToArray(), entry => entry.Execution.Token.IsCancellationRequested);
        await Task.WhenAll(cancelled.Select(entry => entry.CodeEnded.Task)).ConfigureAwait(false);
        await clock.WaitAsync(Task.WhenAll(cancelled.Select(entry => entry.Reported.Task)), ReportTimeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Remove(Entry entry)
    {
        bool wasLast;
        lock (_lock)
            wasLast = _entries.Remove(entry) && !_isClosed && --_byShard[RoomShards.Of(entry.Execution.Room)] == 0;
        if (wasLast)
            ShardsChanged?.Invoke();
    }
}
