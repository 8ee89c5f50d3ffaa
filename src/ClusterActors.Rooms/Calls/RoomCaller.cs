using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Calls;

/// <summary>
/// The table of a worker's calls in flight. It finds the call for a reply, and one timer drives the retries and deadlines of
/// all calls. Thread-safe, without an actor, because every call passes through it twice.
/// </summary>
/// <remarks>
/// A call takes the first free slot after its room's hash. A room therefore sees only a few different slots from each worker,
/// and has only a few replies to remember.
/// </remarks>
internal sealed class RoomCaller : IRoomReplyTarget, IDisposable
{
    private const int Slots = 1 << 17;
    private const int BlockSlots = 64;
    private const int MaxProbes = 20_000;

    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(50);

    // A watched room always has a call in flight, which must not keep an idle worker busy.
    private static readonly TimeSpan HeldSweepInterval = TimeSpan.FromSeconds(1);

    private readonly PendingCall?[] _slots = new PendingCall?[Slots];

    // Marks the blocks of slots that may have a call. A sweep reads only those, because the whole table has a megabyte.
    private readonly bool[] _usedBlocks = new bool[Slots / BlockSlots];
    private readonly long _id = Random.Shared.NextInt64();
    private readonly RoomRuntime _runtime;
    private readonly ITimer _timer;
    private readonly ITimer _heldTimer;
    private long _sequence;
    private int _isSweepDue;
    private volatile bool _isStopped;

    public RoomCaller(RoomRuntime runtime)
    {
        _runtime = runtime;
        _timer = _runtime.Clock.NewTimer(Sweep);
        _heldTimer = _runtime.Clock.NewTimer(ScheduleSweep);
    }

    public ReleasedKeys Released { get; } = new();

    /// <summary>Sends a call until it has a final reply or its deadline has passed.</summary>
    public Task<TReply> Start<TReply>(in OutgoingCall call, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
            return Task.FromCanceled<TReply>(cancellation);
        var pending = new PendingCall<TReply>(_runtime, call);
        if (TakeSlot(pending) is { } problem)
        {
            pending.Fail(RoomError.Overloaded, problem);
        }
        else if (_isStopped)
        {
            Abandon(pending);
        }
        else
        {
            pending.Begin(new RoomCallId(_id, pending.Slot, Interlocked.Increment(ref _sequence)), call, cancellation);
            ScheduleSweep();
        }

        return pending.Task;
    }

    /// <summary>Sends all calls in flight again within 50 ms. Call it when requests have probably been lost.</summary>
    public void ResendAll()
    {
        foreach (var call in _slots)
            call?.MakeAttemptDue();
        ScheduleSweep();
    }

    /// <summary>Checks the retries and deadlines of all calls within 50 ms.</summary>
    public void ScheduleSweep()
    {
        if (Volatile.Read(ref _isSweepDue) == 0 && Interlocked.Exchange(ref _isSweepDue, 1) == 0)
            _timer.Change(SweepInterval, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Frees the slot of a call that has ended.</summary>
    public void Release(PendingCall call) => Interlocked.CompareExchange(ref _slots[call.Slot], null, call);

    /// <inheritdoc/>
    public void OnReply(RoomReply reply)
    {
        if ((uint)reply.Id.Slot < Slots && Volatile.Read(ref _slots[reply.Id.Slot]) is { } call && call.Request?.Id == reply.Id)
            call.OnReply(reply);
    }

    /// <summary>Fails the calls in flight and all later ones.</summary>
    public void Dispose()
    {
        _isStopped = true;
        _timer.Dispose();
        _heldTimer.Dispose();
        foreach (var call in _slots)
        {
            if (call is not null)
                Abandon(call);
        }
    }

    private static void Abandon(PendingCall call) => call.Fail(RoomError.Unavailable, "This node has stopped.");

    /// <returns>Why there is no slot, or <see langword="null"/>.</returns>
    private string? TakeSlot(PendingCall call)
    {
        var mailboxSize = _runtime.Options.MailboxSize;
        var toSameRoom = 0;
        for (var probe = 0; probe < MaxProbes; probe++)
        {
            call.Slot = (call.Hash + probe) & (Slots - 1);
            if ((Volatile.Read(ref _slots[call.Slot]) ?? Interlocked.CompareExchange(ref _slots[call.Slot], call, null)) is not { } other)
            {
                Interlocked.Exchange(ref _usedBlocks[call.Slot / BlockSlots], true);
                return null;
            }

            // The room checks its mailbox too, but it cannot while a handler blocks its thread.
            if (other.Hash == call.Hash && other.Room == call.Room && ++toSameRoom > mailboxSize)
                return $"This worker already has {toSameRoom} calls to the room in flight; RoomOptions.MailboxSize is {mailboxSize}.";
        }

        return "This worker has more than 100,000 calls to rooms in flight.";
    }

    private void Sweep()
    {
        Interlocked.Exchange(ref _isSweepDue, 0);
        var now = _runtime.Clock.Uptime;
        var found = false;
        var isUrgent = false;
        for (var block = 0; block < _usedBlocks.Length; block++)
        {
            // The mark is cleared first, so a call that this sweep misses sets it again.
            if (!_usedBlocks[block] || !Interlocked.Exchange(ref _usedBlocks[block], false))
                continue;
            foreach (var call in _slots.AsSpan(block * BlockSlots, BlockSlots))
            {
                if (call is null)
                    continue;
                _usedBlocks[block] = found = true;
                call.OnTick(now);
                isUrgent |= !call.IsHeld;
            }
        }

        if (isUrgent)
            ScheduleSweep();
        else if (found)
            _heldTimer.Change(HeldSweepInterval, Timeout.InfiniteTimeSpan);
    }
}
