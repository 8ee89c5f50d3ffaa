using Akka.Actor;
using Akka.Event;
using ClusterActors.Rooms.Alarms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Dispatch;
using ClusterActors.Rooms.Features;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Memory;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Subscribers;
using ClusterActors.Rooms.Tables;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Lifecycle;

/// <summary>
/// Hosts a room from its load to its stop. The first request names the room and starts the load. Requests wait in a
/// <see cref="RoomMailbox"/>, and a <see cref="RoomDispatcher"/> serves them once the room is loaded.
/// </summary>
/// <remarks>
/// The actor passes through each <see cref="State"/> at most once, in their order, and can skip any. It therefore never loads twice (R3 in
/// <c>src/ClusterActors.Rooms/RULES.md</c>). Once it has closed, it tells all callers to retry, and their next request starts a new actor.
/// </remarks>
internal sealed class RoomActor : UntypedActor, IDisposable
{
    private enum State
    {
        /// <summary>The actor does not know its room. The first request other than a probe names it.</summary>
        New,

        /// <summary>The record is being read and fenced (R1). Requests wait until <see cref="LoadEnded"/> arrives.</summary>
        Loading,

        /// <summary>The dispatcher serves the requests, until the room is idle, loses its lease (R2), fails to write (R3) or is told to stop.</summary>
        Running,

        /// <summary>The mailbox refuses all requests, while the running turn and the writes continue. The actor has asked for <see cref="StopRoom"/>.</summary>
        Closed,

        /// <summary>The mailbox is closed, and the actor stops when its turn, its writes and its object have ended, or after a grace period.</summary>
        Stopping,

        /// <summary>The actor receives no more messages.</summary>
        Stopped,
    }

    /// <summary>It has no admission if the <see cref="MemoryGuard"/> has refused the load.</summary>
    private sealed record LoadEnded(RoomActor Owner, MemoryGuard.Admission? Admission, LoadResult? Room, Exception? Failure, RoomKeys? Keys = null)
        : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record CheckDue : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // How many milliseconds memory stays set aside for a first call. That call may itself wait for rooms that need the memory to start.
    private const long FirstCallTime = 1000;

    private const string WasIdle = "The room is stopping because it was idle.";

    private static readonly CheckDue Check = new();

    private readonly RoomContext _context;
    private readonly RoomFeatures _features;
    private readonly IRoomParent _parent;
    private readonly RoomMailbox _mailbox;
    private readonly CheckTimer _checks;
    private State _state = State.New;
    private RoomType? _type;
    private string _id = "";
    private LiveRoom? _live;
    private RoomDispatcher? _dispatcher;
    private Task<LoadEnded>? _load;
    private MemoryGuard.Admission? _admission;
    private long _stopAt = CheckTimer.Never;
    private long _unusedAt = CheckTimer.Never;
    private long _loadedAt;

    public RoomActor(RoomFeatures features, IRoomParent parent)
    {
        _context = features.Context;
        _features = features;
        _parent = parent;
        _mailbox = new RoomMailbox(_context, parent, OnClosed);
        _checks = new CheckTimer(_context.Clock, Self, Check);
    }

    private bool HasWork => _mailbox.Next is not null || (_dispatcher?.HasWork ?? true);

    private bool IsQuiet => _dispatcher?.IsQuiet ?? true;

    private long AdmissionEndsAt => _admission is null ? CheckTimer.Never : _loadedAt + FirstCallTime;

    /// <summary>When the actor stops, because it has got only probes, or because its access rules have admitted no visitor and it has no work.</summary>
    private long UnvisitedAt => _state switch
    {
        State.New => _unusedAt,
        State.Running when _type!.HasRules && !_live!.WasUsed && !HasWork => _loadedAt + RoomVisits.Linger,
        _ => CheckTimer.Never,
    };

    private long NextCheck => Math.Min(Math.Min(_stopAt, UnvisitedAt), Math.Min(AdmissionEndsAt, _dispatcher?.NextCheck ?? CheckTimer.Never));

    public static Props Props(RoomFeatures features, IRoomParent parent) => Akka.Actor.Props.CreateBy(new RoomActorProducer(features, parent));

    /// <summary>Returns the function that gives a parent the <see cref="Akka.Actor.Props"/> for an entity id, <c>type/id</c>: a room or a scanner.</summary>
    public static Func<string, Props> EntityProps(RoomFeatures features, IRoomParent parent)
    {
        var room = Props(features, parent);
        var scanner = AlarmScannerActor.Props(features.Context, parent, features.Overdue, features.Projections.KeepsCanary);
        return entity => entity.StartsWith(AlarmIndex.ScannerType, StringComparison.Ordinal) ? scanner : room;
    }

    public void Dispose()
    {
        _checks.Dispose();
        _admission?.Dispose();
        if (_load is not null)
            _ = DiscardAsync(_load);
        _dispatcher?.Dispose();
        _dispatcher = null;
    }

    protected override void OnReceive(object message)
    {
        switch (_state, message)
        {
            case (State.New, RoomRequest { Body: CallRequest { IsProbe: true }, ReplyTo: not null } probe) when _mailbox.MayAct():
                // The request that follows decides whether the load may use the reserve of a full disk.
                _mailbox.Recent.Refuse(probe, RoomStatus.Unknown, "No room handles a probe.");
                _unusedAt = _context.Clock.Now + RoomVisits.Linger;
                break;
            case (State.New, RoomRequest first):
                BeginLoad(first);
                Accept(first);
                break;
            case (State.Loading, LoadEnded load) when load.Owner == this:
                EndLoad(load);
                break;
            case (State.Running, StopIfIdle stop):
                CloseIfIdle(stop);
                break;
            case (not State.Stopping, StopRoom):
                BeginStop();
                break;
            case (_, RoomRequest request):
                Accept(request);
                break;
            case (_, CheckDue):
                CheckTimes(_context.Clock.Now);
                break;
            default:
                _dispatcher?.Receive(message);
                break;
        }

        Continue();
    }

    protected override void PostStop()
    {
        const string Problem = "The room has stopped.";
        _state = State.Stopped;
        _live?.HasStopped = true;
        _mailbox.Close(RoomStatus.Retry, Problem);
        _dispatcher?.Interrupt(Problem);
        Dispose();
    }

    private static async Task DiscardAsync(Task<LoadEnded> load) => (await load.ConfigureAwait(false)).Admission?.Dispose();

    /// <summary>Does the work that a message has made possible, and then stops or sets the time of the next check.</summary>
    private void Continue()
    {
        _dispatcher?.Continue();
        _live?.HasWork = HasWork;
        if (_admission is not null && (IsQuiet || _context.Clock.Now >= AdmissionEndsAt))
        {
            _admission.Dispose();
            _admission = null;
        }

        if (_state == State.Stopping && IsQuiet && TryEndObject())
            Context.Stop(Self);
        else
            _checks.NoLaterThan(NextCheck);
    }

    private void Accept(RoomRequest request)
    {
        if (request.ReplyTo is null)
            request = request with { ReplyTo = new ActorReplyTarget(Sender) };
        if (_type is { HasRules: false })
            _live?.NoteUse();
        if (_mailbox.TryAdmit(request, _type, _dispatcher?.Outbox) && _dispatcher?.TryAnswerAhead(request) != true && HasMemoryFor(request))
            _mailbox.Enqueue(request, _type!);
        _dispatcher?.Note(request);
    }

    /// <summary>Turns a call away while even running rooms must not grow. Other requests pass, because they let rooms finish their work.</summary>
    private bool HasMemoryFor(RoomRequest request)
    {
        if (_dispatcher is null || request.Body is not (CallRequest or OneWayRequest) || _features.Memory.CheckCall() is not { } status)
            return true;
        var problem = _features.Memory.Problem;
        if (status == RoomStatus.Overloaded)
            _context.Monitor.Failed(_type!, _id, "admit", problem);
        _mailbox.Recent.Refuse(request, status, problem);
        return false;
    }

    private void BeginLoad(RoomRequest first)
    {
        _id = first.Room.Id;
        _type = _context.Types.Find(first.Room.Type) ?? (first.Body is CallRequest ? null : new RoomType(first.Room.Type));
        if (_type is null)
        {
            _mailbox.Close(RoomStatus.Unknown, RoomMailbox.NotRegistered);
        }
        else if (_mailbox.MayAct())
        {
            _state = State.Loading;
            _type.Live[_id] = _live = new LiveRoom(Self, _context.Clock);
            _load = LoadAsync(_type, first.Room, first.Body.Kind);
            _load.PipeTo(Self);
        }
    }

    private async Task<LoadEnded> LoadAsync(RoomType type, RoomKey key, RequestKind first)
    {
        if (await _features.Memory.AdmitAsync().ConfigureAwait(false) is not { } admission)
            return new LoadEnded(this, null, null, null);
        var started = _context.Clock.Uptime;
        try
        {
            using var timeout = _context.Clock.NewTimeout(_context.Options.CurrentCallTimeout);
            var shapes = _context.Node.Shapes;
            if (shapes is not null)
                await shapes.RequireCheckedAsync(timeout.Token).ConfigureAwait(false);
            var room = await RoomStorage.LoadAsync(_context.Node.Store, key, type.State, first, MayFence, timeout.Token).ConfigureAwait(false);
            if (shapes is not null)
                room = await shapes.AdmitAsync(room, timeout.Token).ConfigureAwait(false);
            var keys = room.Record.Keys is { } stored ? await RoomKeys.LoadAsync(_context, type, key, stored, timeout.Token).ConfigureAwait(false) : null;
            if (room is { Problem: null, Record.Tables.HasRows: true } && type.State is not null)
                room = await LoadTablesAsync(room, type, admission, MayFence).ConfigureAwait(false);
            if (room is { Problem: null, Record.PublishedAt: not 0 })
                await LostMessages.ReportAsync(_context, key, room.Record.PublishedAt).ConfigureAwait(false);
            if (room.State?.Unknown is { } member)
                _context.Monitor.KeepsUnknown(key, member);
            _context.Monitor.Health.Loads.Succeeded(key);
            return new LoadEnded(this, admission, room, null, keys);
        }
        catch (Exception failure)
        {
            // A room that may no longer act has stopped its own load.
            if (MayFence())
                _context.Monitor.Health.Loads.Failed(key, failure.Message, started);
            return new LoadEnded(this, admission, null, failure);
        }

        // The fence is a write, so it needs the lease (R2). This runs outside the actor.
        bool MayFence() => _mailbox.IsOpen && _parent.MayAct;
    }

    /// <remarks>A room without memory for its rows is loaded without them, so that it can still be deleted.</remarks>
    private async Task<LoadResult> LoadTablesAsync(LoadResult room, RoomType type, MemoryGuard.Admission admission, Func<bool> mayAct)
    {
        var loader = new TableLoader(_context, room, type.Code.Rows);
        return await admission.ExtendForTablesAsync(loader.Bytes).ConfigureAwait(false) is { } problem
            ? room with { State = null, Problem = problem, LacksMemory = true }
            : await loader.LoadAsync(mayAct, admission.ReduceForTables).ConfigureAwait(false);
    }

    private void EndLoad(LoadEnded load)
    {
        _load = null;
        _admission = load.Admission;
        _admission?.EndLoad();
        if (load.Room is { } room)
        {
            // The dispatcher can close the mailbox while it is created, so the state changes first.
            _state = State.Running;
            _loadedAt = _context.Clock.Now;
            _live!.Storage = room.Storage;
            var loaded = new LoadedRoom(_features, _type!, new RoomKey(_type!.Name, _id), room, load.Keys);
            _dispatcher = new RoomDispatcher(_features, loaded, _live, _mailbox, _parent);
        }
        else if (load.Failure is { } failure)
        {
            _context.Monitor.Failed(_type!, _id, "load", failure.Message);
            if (OutOfMemory.HasCaused(failure))
                _mailbox.Close(RoomStatus.Overloaded, $"The room cannot load its state. {OutOfMemory.Problem}", RoomReply.MemoryType);
            else
                _mailbox.Close(RoomStatus.Retry, $"The room cannot load its state: {failure.Message}");
        }
        else
        {
            var problem = _features.Memory.Problem;
            _context.Monitor.Failed(_type!, _id, "admit", problem);
            _mailbox.Close(RoomStatus.Overloaded, problem);
        }
    }

    private void CloseIfIdle(StopIfIdle stop)
    {
        if (HasWork || _live!.IdleFor < stop.Time)
            return;
        if (stop.IsEviction)
            _context.Monitor.Evicted(_type!);
        _mailbox.Close(RoomStatus.Retry, WasIdle);
    }

    private void CheckTimes(long now)
    {
        _checks.Reset();
        if (now >= _stopAt)
            Context.Stop(Self);
        if (now >= UnvisitedAt)
            _mailbox.Close(RoomStatus.Retry, WasIdle);
        _dispatcher?.Check(now);
    }

    private void BeginStop()
    {
        // All rooms of a shard wait for this one, and a write to a store that cannot be reached does not end.
        _stopAt = _context.Clock.Now + (_context.Hosting.State.Outage is null ? Tolerances.GracePeriod : 0);
        if (_state == State.Running && _parent.MayAct)
            _dispatcher!.PrepareMove();
        _state = State.Stopping;
        _mailbox.Close(RoomStatus.Retry, "The room is stopping or moving to another worker.");
    }

    /// <summary>Ends the user's object before the actor, so that the next one does not overlap with it.</summary>
    /// <returns>Whether it has ended. Otherwise the actor gets a message when it has.</returns>
    private bool TryEndObject()
    {
        _dispatcher?.Loaded.Dispose();
        if (_dispatcher?.Loaded.ObjectEnded is not { IsCompleted: false } ended)
            return true;
        ended.PipeTo(Self, success: () => Check);
        return false;
    }

    /// <summary>Called once, when the actor or one of its parts closes the mailbox.</summary>
    private void OnClosed()
    {
        if (_live is not null)
            _type!.Live.TryRemove(KeyValuePair.Create(_id, _live));
        if (_state is State.Stopping or State.Stopped)
            return;
        _state = State.Closed;
        Context.Parent.Tell(_parent.Passivate);
    }
}
