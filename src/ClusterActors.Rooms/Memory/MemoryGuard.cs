using ClusterActors.Core.Hosting;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Subscribers;

namespace ClusterActors.Rooms.Memory;

/// <summary>Keeps a worker's rooms within the memory of its process. Thread-safe.</summary>
/// <remarks>
/// A room loads only if there is memory to spare for it. Otherwise it waits, while the guard collects the garbage and stops the rooms that
/// were idle longest. If that does not help, the guard refuses rooms until there is memory again. <see cref="MemoryPressure"/> decides.
/// Between two samples, every allocated byte counts as used, so a burst cannot outrun the guard. A start that has waited for half of
/// <c>CallTimeout</c> is refused too. A container's memory includes native memory, but not cached files. With cgroup v2, it includes socket
/// buffers and kernel memory. A container that cannot see its parent counts only its own memory, and learns the parent's limit only with
/// cgroup v1. <see cref="WatchGuard"/> admits watches and reads, from the same samples.
/// <para>A room with large tables asks again when it knows their size. It waits outside the queue, so that it holds up no other room.</para>
/// </remarks>
internal sealed class MemoryGuard : IDisposable
{
    /// <summary>The memory that is set aside for one room while it starts.</summary>
    public sealed class Admission(MemoryGuard guard) : IDisposable
    {
        private long _bytes = MemoryPressure.StartBytes;

        /// <summary>Waits until the memory for tables of a size is set aside too. Returns why it is refused, or <see langword="null"/>.</summary>
        public async ValueTask<string?> ExtendForTablesAsync(long tableBytes)
        {
            if (tableBytes <= MemoryPressure.SmallTableBytes)
                return null;
            var needed = MemoryPressure.StartBytes + MemoryPressure.MemoryOfTables(tableBytes);
            var clock = guard._context.Clock;
            var end = clock.Uptime + Math.Min(MaxTableWait, (long)guard._context.Options.CurrentCallTimeout.TotalMilliseconds / 2);
            for (ReduceTo(0); ; await clock.DelayAsync(ShortInterval).ConfigureAwait(false))
            {
                lock (guard._lock)
                {
                    var use = guard._use;
                    if (MemoryPressure.HasSpareForWatches(guard._setAside + needed, guard.Spare, use))
                    {
                        guard._setAside += _bytes = needed;
                        return null;
                    }

                    if (clock.Uptime >= end || !MemoryPressure.HasSpareForWatches(needed, use.Limit - use.Reserve, use))
                        return $"The room's tables need {needed >> 20} MiB of memory. {guard.Problem}";
                    guard.AskForTables(needed);
                }
            }
        }

        /// <summary>Keeps only what the rest of the tables need. The rows that are loaded count as used.</summary>
        public void ReduceForTables(long tableBytes) => ReduceTo(MemoryPressure.StartBytes + MemoryPressure.MemoryOfTables(tableBytes));

        /// <summary>Keeps only what the room's first call may still need.</summary>
        public void EndLoad() => ReduceTo(MemoryPressure.FirstCallBytes);

        public void Dispose() => ReduceTo(0);

        private void ReduceTo(long bytes)
        {
            lock (guard._lock)
            {
                guard._setAside -= Math.Max(_bytes - bytes, 0);
                _bytes = Math.Min(_bytes, bytes);
                guard.AdmitWaiters();
                if (guard._waiters.Count > 0)
                    guard._wake.TrySetResult();
            }
        }
    }

    private sealed record Waiter(TaskCompletionSource<Admission?> Result, long Since);

    private const int MaxStopsAtOnce = 10_000;
    private const long MaxTableWait = 3000;
    private const long Unlimited = long.MaxValue / 2;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ShortInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MinIdleTime = TimeSpan.FromMilliseconds(250);

    private readonly RoomContext _context;
    private readonly Lock _lock = new();
    private readonly Queue<Waiter> _waiters = new();
    private volatile TaskCompletionSource _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile MemoryPressure _pressure = MemoryPressure.None;
    private volatile IProcessMemory? _memory;
    private volatile bool _isCritical;
    private Task _stopping = Task.CompletedTask;
    private MemoryUse _use;

    // The value of IProcessMemory.Allocated at which the spare memory of the last sample may be used up.
    private long _spareUntil = Unlimited;
    private long _setAside;

    // The most that tables have asked for in vain since the last round.
    private long _tableBytes;

    public MemoryGuard(RoomContext context)
    {
        _context = context;
        Watches = new WatchGuard(context, () => Spare, () => _wake.TrySetResult());
        WhyNoGrowth = CheckGrowth;
    }

    /// <summary>Returns why the tables of a room must not grow to a size; <see langword="null"/> if they may.</summary>
    public Func<long, RefusedException?> WhyNoGrowth { get; }

    public WatchGuard Watches { get; }

    /// <inheritdoc cref="MemoryPressure.IsExhausted"/>
    public bool IsExhausted => _pressure.IsExhausted;

    /// <summary>The message for a request that has to wait or is refused.</summary>
    public string Problem
    {
        get
        {
            lock (_lock)
                return $"The room's worker is short of memory: {_use}. Try again later, or give it more memory or more instances.";
        }
    }

    /// <summary>The memory in use, while even a collection has left too little to start a room; otherwise <see langword="null"/>.</summary>
    public MemoryUse? Shortage
    {
        get
        {
            lock (_lock)
                return _pressure.StaysShort ? _use : null;
        }
    }

    private long Spare => Volatile.Read(ref _spareUntil) - (_memory?.Allocated ?? 0);

    private bool CanAdmit => Spare - _setAside >= MemoryPressure.StartBytes;

    /// <summary>Begins to watch. Until then, all rooms are admitted.</summary>
    public void Start(IProcessMemory memory)
    {
        _memory = memory;
        _ = WatchAsync(memory);
    }

    /// <summary>Waits until a room may load. Returns <see langword="null"/> if it is refused.</summary>
    public ValueTask<Admission?> AdmitAsync()
    {
        lock (_lock)
        {
            if (IsExhausted)
                return new((Admission?)null);
            if (_waiters.Count == 0 && CanAdmit)
                return new(Admit());
            if (MemoryPressure.HasTooManyWaiters(_waiters.Count, Spare, _use))
                return new((Admission?)null);
            var waiter = new Waiter(new(TaskCreationOptions.RunContinuationsAsynchronously), _context.Clock.Uptime);
            _waiters.Enqueue(waiter);
            _wake.TrySetResult();
            return new(waiter.Result.Task);
        }
    }

    /// <summary>Returns the status with which a running room turns a call away; <see langword="null"/> if the call may run.</summary>
    public RoomStatus? CheckCall()
    {
        if (Spare < 0)
            _wake.TrySetResult();
        return !_isCritical ? null : IsExhausted ? RoomStatus.Overloaded : RoomStatus.Retry;
    }

    public void Dispose()
    {
        _memory = null;
        _wake.TrySetResult();
    }

    private async Task WatchAsync(IProcessMemory memory)
    {
        while (_memory is not null)
        {
            var woken = (_wake = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

            // While memory is short, each call would ask for another sample.
            var next = TryKeepSpare(memory) ? _context.Clock.WaitAsync(woken, Interval) : _context.Clock.DelayAsync(ShortInterval);
            await next.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        }

        lock (_lock)
        {
            _pressure = MemoryPressure.None;
            _isCritical = false;
            Volatile.Write(ref _spareUntil, Unlimited);
            AdmitWaiters();
        }

        Watches.Update(MemoryPressure.None, default);
    }

    /// <summary>Takes a sample, and frees memory if that is due. Returns whether a room can start, and no watch or table is waiting.</summary>
    private bool TryKeepSpare(IProcessMemory memory)
    {
        try
        {
            var use = Sample(memory);
            Watches.Update(_pressure, use);
            long tableBytes;
            lock (_lock)
                (tableBytes, _tableBytes) = (_tableBytes, 0);
            if (_pressure.ShouldCollect(use, _context.Clock.Uptime, Math.Max(Watches.AwaitedBytes, tableBytes)))
            {
                use = Collect(memory, tableBytes);
                Watches.Update(_pressure, use, isCollected: true);
            }

            return !MemoryPressure.IsShort(use) && Watches.AwaitedBytes == 0 && tableBytes == 0;
        }
        catch (OutOfMemoryException)
        {
            // The guard must outlive this. Its next round reports the shortage.
            return false;
        }
    }

    private MemoryUse Sample(IProcessMemory memory)
    {
        var allocated = memory.Allocated;
        var use = memory.Read();
        var now = _context.Clock.Uptime;
        Change(_pressure.AfterSample(use), use);
        lock (_lock)
        {
            _use = use;
            _isCritical = MemoryPressure.IsCritical(use);
            Volatile.Write(ref _spareUntil, allocated + use.Spare);
            AdmitWaiters();

            // A refusal is better for the caller than its timeout. With plenty of memory, a waiter is only behind loads from a slow store.
            var timeout = (long)_context.Options.CurrentCallTimeout.TotalMilliseconds / (MemoryPressure.NeedsRelief(use) ? 2 : 1);
            while (_waiters.TryPeek(out var waiter) && (IsExhausted || now - waiter.Since > timeout))
                _waiters.Dequeue().Result.SetResult(null);
        }

        return use;
    }

    private MemoryUse Collect(IProcessMemory memory, long tableBytes)
    {
        var started = _context.Clock.Uptime;
        memory.Collect();
        var now = _context.Clock.Uptime;
        var use = Sample(memory);
        var idle = MemoryPressure.NeedsRelief(use, tableBytes) && _stopping.IsCompleted ? LongestIdle() : [];
        if (idle.Length > 0)
        {
            _context.Monitor.StopsIdleRooms(use);
            _stopping = SubscribedRooms.StopAsync(_context, idle, new StopIfIdle(MinIdleTime, IsEviction: true));
        }

        Change(_pressure.AfterCollection(use, now, now - started, stopsRooms: idle.Length > 0, tableBytes), use);
        return use;
    }

    /// <summary>Returns the half of the rooms without work that were used longest ago, except for those that were used a moment ago.</summary>
    private IdleRoom[] LongestIdle()
    {
        var rooms = SubscribedRooms.IdleFor(_context, TimeSpan.Zero).ToList();
        var count = Math.Min((rooms.Count + 1) / 2, MaxStopsAtOnce);
        return [.. rooms.Where(room => room.Live.IdleFor >= MinIdleTime).OrderByDescending(room => room.Live.IdleFor).Take(count)];
    }

    private void Change(MemoryPressure next, MemoryUse use)
    {
        if (next.IsExhausted != IsExhausted)
            _context.Monitor.MemoryChanged(next.IsExhausted, use);
        _pressure = next;
    }

    private RefusedException? CheckGrowth(long tableBytes)
    {
        if (tableBytes <= MemoryPressure.SmallTableBytes || _memory is null)
            return null;
        lock (_lock)
        {
            // This limit does not pass, so a page must not repeat its call as it does after an overload.
            if (_use.Limit > 0 && MemoryPressure.MaxTableBytes(_use) is var limit && tableBytes > limit)
            {
                return new(
                    RoomStatus.TooLarge,
                    $"The room's tables cannot exceed {limit >> 20} MiB on a worker with {_use.Limit >> 20} MiB. Remove rows, or add memory.");
            }

            if (MemoryPressure.GrowthBytes(_use) is var needed && !MemoryPressure.HasSpareForWatches(needed, Spare, _use))
                AskForTables(needed);
            return _pressure.IsCrowded ? new(RoomStatus.Overloaded, $"The room's tables cannot grow. {Problem}") : null;
        }
    }

    private void AskForTables(long bytes)
    {
        _tableBytes = Math.Max(_tableBytes, bytes);
        _wake.TrySetResult();
    }

    private Admission Admit()
    {
        _setAside += MemoryPressure.StartBytes;
        return new Admission(this);
    }

    private void AdmitWaiters()
    {
        while (_waiters.Count > 0 && CanAdmit)
            _waiters.Dequeue().Result.SetResult(Admit());
    }
}
