using ClusterActors.Core.Hosting;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Memory;

/// <summary>The part of the <see cref="MemoryGuard"/> that admits watches and reads of histories. Thread-safe.</summary>
/// <remarks>
/// A client can order thousands of watches at once, and each allocates only later. So memory is set aside for a watch until its reader has handled
/// the first value. Further watches wait in order. They are refused earlier than rooms, so that calls still work on a worker that is full
/// of watches. A read sets aside what its entries need.
/// </remarks>
/// <param name="context">The worker's rooms.</param>
/// <param name="spare">Returns the <see cref="MemoryUse.Spare"/> of the last sample, less all that was allocated since.</param>
/// <param name="askForSample">Makes <see cref="Update"/> follow soon.</param>
internal sealed class WatchGuard(RoomContext context, Func<long> spare, Action askForSample) : IWatchGuard
{
    private sealed class Admission : TaskCompletionSource<bool>, IWatchAdmission
    {
        private readonly WatchGuard _guard;

        public Admission(WatchGuard guard, MemoryNeed need)
            : base(TaskCreationOptions.RunContinuationsAsynchronously) =>
            (_guard, Node, Bytes, IsUrgent) = (guard, new(this), Math.Max(need.Bytes, MemoryPressure.WatchBytes), need.IsUrgent);

        public LinkedListNode<Admission> Node { get; }

        public long Bytes { get; set; }

        public bool IsUrgent { get; }

        /// <summary>When it has entered its list.</summary>
        public long Since { get; set; }

        public Task<bool> IsGranted => Task;

        public bool IsLost
        {
            get
            {
                lock (_guard._lock)
                    return Node.List is null && _guard._pressure.IsFull;
            }
        }

        public string Problem
        {
            get
            {
                lock (_guard._lock)
                    return $"New watches and reads are refused, because memory is short: {_guard._use}. Add memory or instances.";
            }
        }

        public bool TryHold(long bytes) => _guard.TryHold(this, bytes);

        public void Dispose() => _guard.Leave(this);
    }

    // Watches of rooms that cannot be reached must not keep the others out.
    private const long MaxStartMilliseconds = 2000;

    private readonly Lock _lock = new();
    private readonly LinkedList<Admission> _urgent = [];
    private readonly LinkedList<Admission> _waiting = [];
    private readonly LinkedList<Admission> _starting = [];
    private MemoryPressure _pressure = MemoryPressure.None;
    private MemoryUse _use;

    // The bytes of all that are starting.
    private long _setAside;

    /// <summary>The memory that the first waiter needs; 0 if none is waiting.</summary>
    public long AwaitedBytes
    {
        get
        {
            lock (_lock)
                return Next?.Bytes ?? 0;
        }
    }

    private Admission? Next => (_urgent.First ?? _waiting.First)?.Value;

    public IWatchAdmission Enter(MemoryNeed need = default)
    {
        var admission = new Admission(this, need);
        var queue = need.IsUrgent ? _urgent : _waiting;
        lock (_lock)
        {
            if (queue.Count + _urgent.Count == 0 && CanAdmit(admission))
            {
                Admit(admission);
            }
            else if (IsRefused(admission, context.Clock.Uptime) || MemoryPressure.HasTooManyWaiters(queue.Count, spare(), _use))
            {
                admission.SetResult(false);
            }
            else
            {
                Move(admission, queue);
                askForSample();
            }
        }

        return admission;
    }

    /// <summary>Admits or refuses the waiters after a sample or a collection.</summary>
    public void Update(MemoryPressure pressure, MemoryUse use, bool isCollected = false)
    {
        lock (_lock)
        {
            (_pressure, _use) = (pressure, use);
            var now = context.Clock.Uptime;
            while (_starting.First?.Value is { } oldest && now - oldest.Since > MaxStartMilliseconds)
                Move(oldest, list: null);
            AdmitWaiters();

            // A read that does not fit even alone must not keep out the smaller ones behind it.
            while (isCollected && _starting.Count == 0 && Next is { Bytes: > MemoryPressure.WatchBytes } large)
                Refuse(large);

            // With plenty of memory, a waiter is only behind watches that start slowly.
            var timeout = MemoryPressure.IsShortForWatches(use) ? (long)context.Options.CurrentCallTimeout.TotalMilliseconds / 2 : long.MaxValue;
            foreach (var queue in (ReadOnlySpan<LinkedList<Admission>>)[_urgent, _waiting])
            {
                while (queue.First?.Value is { } waiter && (IsRefused(waiter, now) || now - waiter.Since > timeout))
                    Refuse(waiter);
            }
        }
    }

    private bool IsRefused(Admission admission, long now) => !admission.IsUrgent && _pressure.RefusesWatches(now);

    private bool CanAdmit(Admission admission) => HasSpare(admission.Bytes, admission.IsUrgent);

    private bool HasSpare(long bytes, bool isUrgent) =>
        isUrgent ? spare() >= _setAside + bytes : MemoryPressure.HasSpareForWatches(_setAside + bytes, spare(), _use);

    private bool TryHold(Admission admission, long bytes)
    {
        lock (_lock)
        {
            bytes = Math.Max(bytes, admission.Bytes);
            var missing = admission.Node.List is null ? bytes : bytes - admission.Bytes;
            if (missing > 0 && !HasSpare(missing, admission.IsUrgent))
                return false;
            Move(admission, list: null);
            admission.Bytes = bytes;
            Move(admission, _starting);
            return true;
        }
    }

    private void Leave(Admission admission)
    {
        lock (_lock)
        {
            Move(admission, list: null);
            AdmitWaiters();
        }
    }

    private void AdmitWaiters()
    {
        while (Next is { } waiter && CanAdmit(waiter))
            Admit(waiter);
    }

    private void Admit(Admission admission)
    {
        Move(admission, _starting);
        admission.SetResult(true);
    }

    private void Refuse(Admission waiter)
    {
        Move(waiter, list: null);
        waiter.SetResult(false);
        AdmitWaiters();
    }

    private void Move(Admission admission, LinkedList<Admission>? list)
    {
        _setAside += (list == _starting ? admission.Bytes : 0) - (admission.Node.List == _starting ? admission.Bytes : 0);
        admission.Node.List?.Remove(admission.Node);
        admission.Since = context.Clock.Uptime;
        list?.AddLast(admission.Node);
    }
}
