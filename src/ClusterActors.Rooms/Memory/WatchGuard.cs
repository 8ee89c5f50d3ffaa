using ClusterActors.Core.Hosting;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Memory;

/// <summary>The part of the <see cref="MemoryGuard"/> that admits watches. Thread-safe.</summary>
/// <remarks>
/// A client can order thousands of watches at once, and each allocates only later. So memory is set aside for a watch until its reader has handled
/// the first value. Further watches wait in order. They are refused earlier than rooms, so that calls still work on a worker that is full
/// of watches.
/// </remarks>
/// <param name="context">The worker's rooms.</param>
/// <param name="spare">Returns the <see cref="MemoryUse.Spare"/> of the last sample, less all that was allocated since.</param>
/// <param name="askForSample">Makes <see cref="Update"/> follow soon.</param>
internal sealed class WatchGuard(RoomContext context, Func<long> spare, Action askForSample) : IWatchGuard
{
    private sealed class Admission : TaskCompletionSource<bool>, IWatchAdmission
    {
        private readonly WatchGuard _guard;

        public Admission(WatchGuard guard)
            : base(TaskCreationOptions.RunContinuationsAsynchronously) => (_guard, Node) = (guard, new(this));

        public LinkedListNode<Admission> Node { get; }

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
                    return $"New watches are refused, because memory is short: {_guard._use}. Add memory or instances.";
            }
        }

        public void Dispose() => _guard.Leave(this);
    }

    // Watches of rooms that cannot be reached must not keep the others out.
    private const long MaxStartMilliseconds = 2000;

    private readonly Lock _lock = new();
    private readonly LinkedList<Admission> _waiting = [];
    private readonly LinkedList<Admission> _starting = [];
    private MemoryPressure _pressure = MemoryPressure.None;
    private MemoryUse _use;

    public bool HasWaiters
    {
        get
        {
            lock (_lock)
                return _waiting.Count > 0;
        }
    }

    private bool CanAdmit => MemoryPressure.HasSpareForWatches(_starting.Count + 1, spare(), _use);

    public IWatchAdmission Enter()
    {
        var admission = new Admission(this);
        lock (_lock)
        {
            if (_waiting.Count == 0 && CanAdmit)
            {
                Admit(admission);
            }
            else if (_pressure.RefusesWatches(context.Clock.Uptime) || MemoryPressure.HasTooManyWaiters(_waiting.Count, spare(), _use))
            {
                admission.SetResult(false);
            }
            else
            {
                Move(admission, _waiting);
                askForSample();
            }
        }

        return admission;
    }

    /// <summary>Admits or refuses the waiting watches after a sample or a collection.</summary>
    public void Update(MemoryPressure pressure, MemoryUse use)
    {
        lock (_lock)
        {
            (_pressure, _use) = (pressure, use);
            var now = context.Clock.Uptime;
            while (_starting.First?.Value is { } oldest && now - oldest.Since > MaxStartMilliseconds)
                _starting.RemoveFirst();
            AdmitWaiters();

            // With plenty of memory, a waiter is only behind watches that start slowly.
            var timeout = MemoryPressure.IsShortForWatches(use) ? (long)context.Options.CurrentCallTimeout.TotalMilliseconds / 2 : long.MaxValue;
            while (_waiting.First?.Value is { } waiter && (pressure.RefusesWatches(now) || now - waiter.Since > timeout))
            {
                _waiting.RemoveFirst();
                waiter.SetResult(false);
            }
        }
    }

    private void Leave(Admission admission)
    {
        lock (_lock)
        {
            admission.Node.List?.Remove(admission.Node);
            AdmitWaiters();
        }
    }

    private void AdmitWaiters()
    {
        while (_waiting.First?.Value is { } waiter && CanAdmit)
            Admit(waiter);
    }

    private void Admit(Admission admission)
    {
        Move(admission, _starting);
        admission.SetResult(true);
    }

    private void Move(Admission admission, LinkedList<Admission> list)
    {
        admission.Node.List?.Remove(admission.Node);
        admission.Since = context.Clock.Uptime;
        list.AddLast(admission.Node);
    }
}
