using Akka.Actor;
using ClusterActors.Core.Worker;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Telemetry;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Calls;

/// <summary>
/// Sends a worker's requests, and has the table of its calls in flight. It finds the call for a reply, and one timer drives the
/// retries and deadlines of all calls. Thread-safe, without an actor, because every call passes through it twice.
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
    private const int LastResortPauseMilliseconds = 1000;

    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(50);

    // A watched room always has a call in flight, which must not keep an idle worker busy.
    private static readonly TimeSpan HeldSweepInterval = TimeSpan.FromSeconds(1);

    private readonly PendingCall?[] _slots = new PendingCall?[Slots];

    // Flags the blocks of slots that may have a call. A sweep reads only those, because the whole table has a megabyte.
    private readonly bool[] _usedBlocks = new bool[Slots / BlockSlots];
    private readonly long _id = Random.Shared.NextInt64();
    private readonly RoomTypes _types;
    private readonly RoomOptions _options;
    private readonly StartNode? _startNode;
    private readonly ITimer _timer;
    private readonly ITimer _heldTimer;
    private PendingCall? _lastResort;
    private long _lastResortSentAt;
    private long _sequence;
    private int _isSweepDue;
    private volatile bool _isStopped;

    public RoomCaller(RoomTypes types, RoomOptions options, RoomClock clock, StartNode? startNode)
    {
        _types = types;
        _options = options;
        _startNode = startNode;
        Clock = clock;
        _timer = Clock.NewTimer(Sweep);
        _heldTimer = Clock.NewTimer(ScheduleSweep);
    }

    public RoomClock Clock { get; }

    /// <summary>Reads the replies.</summary>
    public RoomJson Json => _types.Json;

    /// <summary>Counts the failures, once the node has started.</summary>
    public RoomMonitor? Monitor { get; set; }

    /// <summary>Reaches the rooms that are not live here. Calls wait until it is set.</summary>
    public IRoomRouter? Router { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>How long the store may still delay the first calls; <see langword="null"/> without a node.</summary>
    public StoreDelay? StoreDelay { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>How long a call that begins now may take.</summary>
    public TimeSpan CallTimeout => _options.CurrentCallTimeout + (StoreDelay?.Invoke() ?? TimeSpan.Zero);

    /// <summary>Why this node will never be able to use rooms; <see langword="null"/> if it can, or has not started yet.</summary>
    public string? WhyUnavailable => _isStopped ? "This node has stopped." : (Router as RefusingRouter)?.Reason;

    /// <summary>Sends a call until it has a final reply or its deadline has passed.</summary>
    public Task<TReply> Start<TReply>(in OutgoingCall call, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
            return Task.FromCanceled<TReply>(cancellation);
        var pending = new PendingCall<TReply>(this, call);
        if (TakeSlot(pending) is { } problem)
            pending.Fail(RoomError.Overloaded, problem);
        else
            Begin(pending, call, cancellation);
        return pending.Task;
    }

    /// <summary>Gives the slot of a call that has ended to its successor. The keys of its nested calls belong to that slot.</summary>
    public void Restart(PendingCall ended, PendingCall next, in OutgoingCall call, CancellationToken cancellation)
    {
        next.Slot = ended.Slot;
        Interlocked.Exchange(ref _slots[next.Slot], next);
        Begin(next, call, cancellation);
    }

    /// <summary>Makes a room look at its alarms, and waits until its record is written.</summary>
    /// <param name="room">The room.</param>
    /// <param name="token">The index entry that the room must no longer rely on; 0 for none.</param>
    public Task WakeAsync(RoomKey room, long token) => SendAsync(room, new WakeRequest(token));

    /// <summary>Deletes a room of any type, ahead of its running and queued calls.</summary>
    public Task DeleteNowAsync(RoomKey room, CancellationToken cancellation) => SendAsync(room, new ForcedDeleteRequest(), cancellation);

    /// <summary>Sends a request that has no result, and for which no room waits.</summary>
    public Task SendAsync(RoomKey room, RequestBody body, CancellationToken cancellation = default) => AskAsync<NoReply>(room, body, cancellation);

    /// <summary>Sends a request for which no room waits, and returns its result.</summary>
    public Task<TReply> AskAsync<TReply>(RoomKey room, RequestBody body, CancellationToken cancellation) =>
        AskAsync<TReply>(room, body, trace: null, cancellation);

    /// <inheritdoc cref="AskAsync{TReply}(RoomKey, RequestBody, CancellationToken)"/>
    public Task<TReply> AskAsync<TReply>(RoomKey room, RequestBody body, TraceOrigin? trace, CancellationToken cancellation)
    {
        var now = Clock.Now;
        return Start<TReply>(new OutgoingCall(room, body, now, DeadlineAfter(now)) { Trace = trace }, cancellation);
    }

    /// <summary>Returns the deadline of work that begins at a time, both in Unix milliseconds.</summary>
    public long DeadlineAfter(long start) => start + (long)CallTimeout.TotalMilliseconds;

    /// <summary>Sends one attempt to its room.</summary>
    public void Send(RoomRequest request)
    {
        if (TryDeliver(request))
            return;
        if (Router is { } router)
            router.Send(request);
        else if (_startNode?.Invoke().Exception?.InnerException is { } failure)
            request.ReplyTo?.OnReply(RoomReply.Of(request, RoomStatus.Refused, failure.Message));
        else
            request.ReplyTo?.OnReply(RoomReply.Of(request, RoomStatus.Retry, "This node has not started."));
    }

    /// <summary>Delivers a request that has a <see cref="RoomRequest.ReplyTo"/>, if its room is live on this worker.</summary>
    public bool TryDeliver(RoomRequest request)
    {
        if (_types.FindLive(request.Room) is not { } room)
            return false;
        room.Actor.Tell(request, ActorRefs.NoSender);

        // Akka can lose a message without a dead letter if its actor stops at the same moment.
        if (room.HasStopped)
            request.ReplyTo?.OnReply(RoomReply.Of(request, RoomStatus.Interrupted, "The room has stopped."));
        return true;
    }

    /// <summary>Sends all calls in flight again within 50 ms. Call it when requests have probably been lost.</summary>
    public void ResendAll()
    {
        foreach (var call in _slots)
            call?.OnWorkerLost();
        ScheduleSweep();
    }

    /// <summary>Checks the retries and deadlines of all calls within 50 ms.</summary>
    public void ScheduleSweep()
    {
        if (Volatile.Read(ref _isSweepDue) == 0 && Interlocked.Exchange(ref _isSweepDue, 1) == 0)
            _timer.Change(SweepInterval, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Returns the calls that are in flight. It reads all slots.</summary>
    public IEnumerable<PendingCall> ListInFlight()
    {
        List<PendingCall> calls = [];
        foreach (var call in _slots)
        {
            if (call is not null)
                calls.Add(call);
        }

        return calls;
    }

    /// <summary>Frees the slot of a call that has ended.</summary>
    public void Release(PendingCall call) => Interlocked.CompareExchange(ref _slots[call.Slot], null, call);

    /// <inheritdoc/>
    public void OnReply(RoomReply reply) => Find(reply.Id)?.OnReply(reply);

    /// <inheritdoc cref="PendingCall.NoteAnnounced"/>
    public void NoteAnnounced(RoomCallId id, ReplyRoute route) => Find(id)?.NoteAnnounced(route);

    /// <summary>Fails the calls in flight and all later ones.</summary>
    public void Dispose()
    {
        _isStopped = true;
        _timer.Dispose();
        _heldTimer.Dispose();
        foreach (var call in ListInFlight())
            Abandon(call);
    }

    private static void Abandon(PendingCall call) => call.Fail(RoomError.Unavailable, "This node has stopped.");

    private PendingCall? Find(RoomCallId id) => (uint)id.Slot < Slots && Volatile.Read(ref _slots[id.Slot]) is { } call && call.Request?.Id == id ? call : null;

    private void Begin(PendingCall pending, in OutgoingCall call, CancellationToken cancellation)
    {
        if (_isStopped)
        {
            Abandon(pending);
            return;
        }

        pending.Begin(new RoomCallId(_id, pending.Slot, Interlocked.Increment(ref _sequence)), call, cancellation);
        ScheduleSweep();
    }

    /// <returns>Why there is no slot, or <see langword="null"/>.</returns>
    private string? TakeSlot(PendingCall call)
    {
        var mailboxSize = _options.MailboxSize;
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

        // The runs of slots of busy rooms grow together, so this can happen long before all slots are taken.
        return "This worker has too many calls to rooms in flight. The limit is lower when many of them wait for the same rooms.";
    }

    private void Sweep()
    {
        Interlocked.Exchange(ref _isSweepDue, 0);
        var now = Clock.Uptime;
        var found = false;
        var isUrgent = false;
        (PendingCall? Call, long Since) overdue = (null, now);
        for (var block = 0; block < _usedBlocks.Length; block++)
        {
            // The flag is cleared first, so a call that this sweep misses sets it again.
            if (!_usedBlocks[block] || !Interlocked.Exchange(ref _usedBlocks[block], false))
                continue;
            foreach (var call in _slots.AsSpan(block * BlockSlots, BlockSlots))
            {
                if (call is null)
                    continue;
                _usedBlocks[block] = found = true;
                if (call.OnTick(now) is { } lastResortAt && lastResortAt < overdue.Since)
                    overdue = (call, lastResortAt);
                isUrgent |= !call.IsHeld;
            }
        }

        ResendAsLastResort(overdue.Call, now);
        if (isUrgent)
            ScheduleSweep();
        else if (found)
            _heldTimer.Change(HeldSweepInterval, Timeout.InfiniteTimeSpan);
    }

    /// <summary>
    /// Covers the losses that leave no evidence. It resends one call at a time, and waits up to a second for a reply. An overloaded fleet, in which
    /// all calls are overdue, therefore gets only one resend a second from this worker.
    /// </summary>
    private void ResendAsLastResort(PendingCall? overdue, long now)
    {
        if (_lastResort is { HasReply: false } && now - _lastResortSentAt < LastResortPauseMilliseconds)
            return;
        _lastResort = overdue;
        _lastResortSentAt = now;
        overdue?.Attempt(now);
    }
}
