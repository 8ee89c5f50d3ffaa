using System.Collections.Immutable;
using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Telemetry;
using ClusterActors.Protocol;
using ClusterActors.Rooms.Access;
using ClusterActors.Rooms.Api;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Telemetry;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Types;
using ClusterActors.Rooms.Watching;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Turns;

/// <summary>What a turn runs.</summary>
internal enum TurnKind
{
    Start,
    Call,
    Alarm,
    Timer,
    View,
}

/// <summary>An in-memory timer. Times are in the ticks of <see cref="RoomNode.NowTicks"/>, and a period of 0 means that it fires once.</summary>
/// <param name="Due">Its next tick.</param>
/// <param name="Period">The time between ticks.</param>
/// <param name="Wait">For how long it was set.</param>
internal readonly record struct RoomTimer(long Due, long Period, long Wait);

/// <summary>
/// One run of a room's code. It collects what that code changes. The room's actor applies the changes when the run has
/// completed, or drops them if it has thrown (R5). The turn is also the message that tells the actor of the completion.
/// </summary>
/// <remarks>It runs outside the actor, so that the actor can cancel and abandon code that blocks its thread.</remarks>
internal sealed class RoomTurn(RoomContext context, JobRunner runner, RoomType type, RoomKey key, TurnKind kind, string name)
    : IRoomTurn, IThreadPoolWorkItem, INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    private const int MaxNameLength = 64;
    private const int MaxNames = 100;
    private const string KeepTimes = "Keep further times in the state, and use one for the earliest.";

    private static readonly long MaxTime = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();
    private static readonly long MaxTicks = MaxTime * TimeSpan.TicksPerMillisecond;

    private IActorRef? _actor;
    private CancellationToken _cancel;
    private IServiceScope? _scope;
    private ImmutableStack<NestedCall> _calls = [];
    private TurnHistory? _history;
    private NestedCalls? _nested;
    private List<string>? _removed;
    private TurnState _state;
    private IReadOnlyList<Subscriber>? _subscribers;
    private volatile bool _isOver;
    private volatile bool _isAbandoned;

    /// <summary>The turn that the calling code belongs to.</summary>
    public static RoomTurn? Current => (RoomTurn?)IRoomTurn.Running.Value;

    public RoomKey Key => key;

    public TurnKind Kind => kind;

    /// <summary>The name of the call, alarm or timer.</summary>
    public string Name => name;

    /// <summary>The request of a call.</summary>
    public RoomRequest? Request { get; init; }

    /// <inheritdoc cref="Dispatch.LoadedRoom.IsLateDeparture"/>
    public bool IsLateDeparture { get; init; }

    /// <summary>Whether it only serves a reader, or runs without a request. If it stores nothing, a deleted room stays deleted.</summary>
    public bool IsIncidental => Body is null or CheckReaderRequest || IsQuery;

    /// <summary>The rooms that wait for this turn.</summary>
    public RoomKey[] Callers { get; init; } = [];

    /// <summary>When the turn is cancelled, as in <see cref="RoomClock.Now"/>.</summary>
    public long Deadline { get; init; }

    /// <summary>Completes when the changes of all earlier turns are durable. It is cancelled if they are not.</summary>
    public Task EarlierSaves { get; init; } = Task.CompletedTask;

    /// <summary>The <see cref="RoomClock.Timestamp"/> of the start.</summary>
    public long Started { get; } = context.Clock.Timestamp;

    public required RoomObject Object { get; init; }

    /// <summary>The record as it is before the turn.</summary>
    public required RoomRecord Record { get; init; }

    /// <summary>The state of that record for the object that this turn creates, if it has been read already.</summary>
    public object? LoadedState { get; init; }

    /// <summary>Completes when the room's previous object has been disposed of.</summary>
    public required Task PreviousEnded { get; init; }

    /// <summary>Why the object of a failed turn could not return to the state of <see cref="Record"/>.</summary>
    public Exception? RestoreFailure { get; private set; }

    /// <summary>What a save must keep of the stored state; <see langword="null"/> if nothing.</summary>
    public StateLayout? Layout { get; init; }

    public Room? Room { get; private set; }

    public required ImmutableDictionary<string, Alarm> Alarms { get; set; }

    public required ImmutableDictionary<string, RoomTimer> Timers { get; set; }

    public required ImmutableDictionary<string, Job> Jobs { get; set; }

    /// <summary>The rows before the turn.</summary>
    public required LoadedTables LoadedTables { get; init; }

    /// <inheritdoc cref="Memory.MemoryGuard.WhyNoGrowth"/>
    public required Func<long, RefusedException?> WhyNoMemory { get; init; }

    /// <summary>The rows of each table before the turn.</summary>
    public ImmutableArray<RowTree> Rows => LoadedTables.Rows;

    public TurnTables Tables => field ?? Interlocked.CompareExchange(ref field, new TurnTables(context, this, type.Code.Rows), null) ?? field;

    ITurnTables IRoomTurn.Tables => Tables;

    public IRoomJobs JobsApi => field ??= new TurnJobs(context, runner, this);

    public IRoomHistory History => _history ??= new TurnHistory(context, this);

    /// <summary>Asks the room's access rules; <see langword="null"/> if it has none.</summary>
    public TurnAccess? Access => field ??= type.HasRules ? new TurnAccess(context, type, this) : null;

    /// <summary>The number of entries that the turn has appended.</summary>
    public int Appended => _history?.Count ?? 0;

    /// <summary>The views that a turn of that kind computes.</summary>
    public string[] Topics { get; set; } = [];

    /// <summary>The watched queries that it updates, if any.</summary>
    public QueryUpdate? Queries { get; set; }

    /// <summary>Their values.</summary>
    public Dictionary<string, TopicValue>? Views { get; private set; }

    public bool Saves { get; private set; }

    public bool Deletes { get; private set; }

    public List<Publication>? Publications { get; private set; }

    /// <summary>The one-way calls that the turn has sent.</summary>
    public List<OneWayCall>? Sent { get; private set; }

    public IReadOnlyList<Subscriber> Subscribers => _subscribers ??= type.KnowsSubscribers
        ? Change(Record.Relations).ListSubscribers()
        : throw new InvalidOperationException($"{type.Class.Name} does not know its subscribers. Override OnSubscribedAsync or OnUnsubscribedAsync.");

    /// <summary>The reply to <see cref="Request"/>; <see langword="null"/> if there is none, or its code has thrown.</summary>
    public RoomReply? Reply { get; private set; }

    /// <summary>The saved state as JSON; <see langword="null"/> if the turn has not saved.</summary>
    public byte[]? State { get; private set; }

    public Exception? Failure { get; private set; }

    /// <summary>The <see cref="Failure"/>, if it is a refusal that has a recipient.</summary>
    public RoomException? Refusal => Body is { CanBeRefused: true } && Failure is RoomException { Error: RoomError.Refused } refusal ? refusal : null;

    /// <summary>The span of the call or alarm, if anything listens.</summary>
    public Activity? Activity { get; private set; }

    public bool IsOver => _isOver;

    public CancellationToken Cancellation => _cancel;

    /// <summary>The calls that it has made to rooms with keys; <see langword="null"/> if there are none.</summary>
    public NestedCalls? Nested => Volatile.Read(ref _nested);

    /// <summary>Whether it can run again, and change other rooms. Its calls to them then have keys and a journal (R20).</summary>
    public bool HasJournal => kind == TurnKind.Alarm || (Request is not null && !IsQuery);

    public UInt128 JournalPlace => Request is { } request ? StoredJournal.PlaceOf(request) : StoredJournal.PlaceOf(OuterKey);

    /// <inheritdoc cref="OuterRun.IsFull"/>
    public bool LacksJournalSpace { get; set; }

    /// <summary>Whether it runs an <see cref="IRoomQuery{TReply}"/>.</summary>
    public bool IsQuery => type.IsQuery(Request?.Body);

    /// <summary>Whether a view or a right may differ after it although the record is the same.</summary>
    /// <remarks>A view can show fields, members that are not stored, services and the time. A right can change outside the room.</remarks>
    public bool MayChangeViews => !IsQuery || Access is { HasKeptReaders: false };

    /// <summary>The users who watch with a right, if the room has rules. A query asks about them.</summary>
    public string?[] Readers { get; set; } = [];

    public IServiceProvider Services => LazyInitializer.EnsureInitialized(ref _scope, context.Services.CreateScope).ServiceProvider;

    public string? User => Request?.Body.Caller.User;

    public DateTimeOffset Now => context.Node.Clock.GetUtcNow();

    private TurnRequest? Body => (TurnRequest?)Request?.Body;

    private CallKey OuterKey => Request is { } request ? KeyHashes.Outer(request) : KeyHashes.OfAlarm(name, Record.Alarms[name]);

    /// <summary>Names the turn in the log and in errors.</summary>
    public override string ToString() => $"The {kind.ToString().ToLowerInvariant()} {name}".TrimEnd();

    /// <summary>Begins to run the room's code, and sends the turn to an actor when that has ended.</summary>
    public void Start(IActorRef actor, CancellationToken cancel)
    {
        _actor = actor;
        _cancel = cancel;
        Room = Object.Room;
        context.Clock.Queue(this);
    }

    /// <summary>Gives the object up while its code is still running.</summary>
    public void Abandon()
    {
        Interlocked.Exchange(ref _isAbandoned, true);
        Nested?.Close(isAbandoned: true);
        _ = Object.EndAsync();
    }

    void IThreadPoolWorkItem.Execute()
    {
        TurnFlow.Enter();
        _ = EndAfterAsync(RunAsync());
    }

    /// <summary>Remembers a call that the turn may be waiting for. Thread-safe.</summary>
    public void NoteCall(NestedCall call) => ImmutableInterlocked.Update(
        ref _calls, static (calls, added) => (!calls.IsEmpty && calls.Peek().Reply.IsCompleted ? calls.Pop() : calls).Push(added), call);

    /// <summary>Returns the calls that the turn makes; <see langword="null"/> unless it <see cref="HasJournal"/>. Thread-safe.</summary>
    /// <param name="released">The worker's keys that are no longer needed.</param>
    /// <param name="earlier">What its earlier runs have left, before it starts.</param>
    public NestedCalls? BeginNestedCall(ReleasedKeys released, (StoredJournal, Journal)? earlier = null)
    {
        if (!HasJournal)
            return null;
        var calls = LazyInitializer.EnsureInitialized(ref _nested, () =>
        {
            var isOfAlarm = Request is null or { Body.Envelope.IsOfAlarm: true };
            var run = new OuterRun(key, OuterKey, isOfAlarm, Body is OneWayRequest, Started, Deadline, EarlierSaves) { IsFull = LacksJournalSpace };
            var journal = earlier ?? (new StoredJournal(JournalPlace), new Journal([]));
            return new NestedCalls(context, run, journal, Object.LastCalls, released, message => _actor!.Tell(message, ActorRefs.NoSender));
        });
        if (_isAbandoned)
            calls.Close(isAbandoned: true);
        Request?.Nested = calls;
        return Object.LastCalls = calls;
    }

    /// <summary>Tells the calling room in the reply that the turn has changed nothing.</summary>
    public void NoteOnlyRead() => Reply = Reply! with { HasOnlyRead = true };

    /// <summary>Lists the turn's calls to a room that have no reply yet. Thread-safe.</summary>
    public IEnumerable<NestedCall> PendingCallsTo(RoomKey room) => Volatile.Read(ref _calls).Where(call => call.Room == room && !call.Reply.IsCompleted);

    /// <summary>Returns relations with the changes of this turn.</summary>
    public RoomRelations Change(RoomRelations relations)
    {
        relations = Body?.Change(relations) ?? relations;
        relations = Sent?.Aggregate(relations, (all, call) => all.WithOutgoing(call)) ?? relations;
        return _removed?.Aggregate(relations, (all, connection) => all.WithRemoved(connection)) ?? relations;
    }

    /// <summary>Returns a history with the changes of this turn.</summary>
    public HistoryLog Change(HistoryLog history) => _history?.Change(history) ?? history;

    /// <summary>Throws if the room's code may not change anything now.</summary>
    public void CheckMayChange()
    {
        if (_isOver)
            throw new InvalidOperationException("The call in which Alarms, Timers, History or Jobs was read has completed. Do not keep them in a field.");
        if (Access is { IsAsking: true })
            throw new InvalidOperationException("Allows cannot change its room or publish. Do that in a call.");
        if (kind == TurnKind.View)
            throw new InvalidOperationException("A view cannot change its room or publish, and neither can a watched query. Do that in a call.");
        if (IsQuery)
            throw new InvalidOperationException($"The query {name} cannot change its room, send or publish. Make it an IRoomCall<TReply> for that.");
    }

    /// <summary>Sets an alarm, a timer or a job by its name.</summary>
    /// <param name="items">Those that the room has.</param>
    /// <param name="name">The name.</param>
    /// <param name="item">The new one.</param>
    /// <param name="whenFull">Continues "A room can have 100".</param>
    public ImmutableDictionary<string, T> With<T>(ImmutableDictionary<string, T> items, string name, T item, string whenFull)
    {
        CheckMayChange();
        ArgumentNullException.ThrowIfNull(name);
        if (name.Length > MaxNameLength || !RoomNames.IsId(name))
            throw new ArgumentException($"The name {Wording.Quote(name)} must have 1-{MaxNameLength} characters, and no control characters.", nameof(name));
        return items.Count < MaxNames || items.ContainsKey(name)
            ? items.SetItem(name, item)
            : throw new InvalidOperationException($"A room can have {MaxNames} {whenFull}");
    }

    public void Save()
    {
        CheckMayChange();
        Saves = true;
    }

    public void Delete()
    {
        if (kind == TurnKind.Start)
            throw new InvalidOperationException("A room cannot delete itself in OnStartAsync. Set an alarm, and delete it there.");
        CheckMayChange();
        Deletes = true;
    }

    public void RemoveSubscriber(string connectionId)
    {
        CheckMayChange();
        (_removed ??= []).Add(connectionId);
        (Publications ??= []).Add(new Publication(default, [], connectionId, Joins: false));
        _subscribers = null;
    }

    public void Send(Type room, string id, IRoomCall call)
    {
        CheckMayChange();
        var target = context.Types.Of(room);
        RoomNames.CheckId(id);
        var writer = new CallWriter(context, target, id);
        var method = writer.MethodOf(call);
        var added = new OneWayCall(target.Name, id, method.Name, writer.Write(method, call).Json) { Trace = RoomTraces.Current };
        if (Record.Relations.WhyFull(Sent ?? [], added) is { } problem)
            throw new RoomException(RoomError.Overloaded, $"The room {key} {problem}");
        (Sent ??= []).Add(added);
    }

    public void PublishValue(object? value, Type declared, string? recipient)
    {
        var bytes = value switch
        {
            byte[] array => [.. array],
            ReadOnlyMemory<byte> memory => memory.ToArray(),
            Memory<byte> memory => memory.ToArray(),
            _ => null,
        };
        Publish(bytes is null ? MessageKind.Text : MessageKind.Binary, bytes ?? context.Types.Published.Write(value, declared), recipient);
    }

    public void Publish(MessageKind messageKind, byte[] payload, string? recipient = null)
    {
        CheckMayChange();
        if (messageKind == MessageKind.Text)
            payload = RefusalNotice.Escape(payload);
        if (payload.Length > context.Node.Audience.MaxBytes)
            throw new ArgumentException(
                $"The message has {payload.Length} bytes; the limit is {context.Node.Audience.MaxBytes} (connection.maxMessageBytes less the header).");
        (Publications ??= []).Add(new Publication(messageKind, payload, recipient));
    }

    void IRoomAlarms.Set(string name, TimeSpan delay) => SetAlarm(name, RoundUp(After(delay)));

    void IRoomAlarms.Set(string name, DateTimeOffset due) => SetAlarm(name, RoundUp(due.UtcTicks - DateTime.UnixEpoch.Ticks));

    bool IRoomAlarms.Cancel(string name)
    {
        CheckMayChange();
        return Alarms != (Alarms = Alarms.Remove(name));
    }

    DateTimeOffset? IRoomAlarms.Get(string name) => Alarms.TryGetValue(name, out var alarm) ? DateTimeOffset.FromUnixTimeMilliseconds(alarm.Due) : null;

    void IRoomTimers.Start(string name, TimeSpan delay, TimeSpan? period)
    {
        if (period < TimeSpan.FromMilliseconds(1))
            throw new ArgumentOutOfRangeException(nameof(period), period, "The period must be at least 1 ms, or null for one tick.");
        var timer = new RoomTimer(After(delay), Math.Min(period?.Ticks ?? 0, MaxTicks), Wait: Math.Clamp(delay.Ticks, 0, MaxTicks));
        Timers = With(Timers, name, timer, $"timers. {KeepTimes}");
    }

    bool IRoomTimers.Stop(string name)
    {
        CheckMayChange();
        return Timers != (Timers = Timers.Remove(name));
    }

    /// <summary>Converts ticks since the Unix epoch to milliseconds. It rounds up, so that nothing fires early.</summary>
    private static long RoundUp(long ticks) => Math.Clamp((ticks + TimeSpan.TicksPerMillisecond - 1) / TimeSpan.TicksPerMillisecond, 0, MaxTime);

    private async Task RunAsync()
    {
        IRoomTurn.Running.Value = this;
        using (var span = StartSpan())
        {
            Activity = span?.Activity;
            try
            {
                if (IsLateDeparture)
                    await BeginLateDepartureAsync().ConfigureAwait(true);
                if (kind != TurnKind.Start)
                    _state = new(this, type.State!);
                Access?.CheckCaller();
                if (Body is { } body)
                    Reply = await RunRequestAsync(body).ConfigureAwait(false);
                else if (kind == TurnKind.Start)
                    await StartObjectAsync().ConfigureAwait(false);
                else if (kind == TurnKind.View)
                    Views = new TurnViews(context, type, this).Compute();
                else if (kind == TurnKind.Alarm)
                    await Room!.RunAlarmAsync(name, _cancel).ConfigureAwait(false);
                else
                    await Room!.RunTimerAsync(name, _cancel).ConfigureAwait(false);
                Nested?.CheckRepeated();
                Access?.CheckSubscribers();
                Access?.CheckReadersAfterQuery();
                State = _state.End();
                CheckSizes();
            }
            catch (Exception failure)
            {
                // Refusals are frequent, and need no formatted stack trace.
                Failure = failure as RoomException ?? OutOfMemory.In(failure) ?? ThrownExceptions.Readable(failure, "The room");
                if (Refusal is null)
                    span?.Fail(Failure);
                if (kind == TurnKind.View)
                    (Views, Object.Queries, Room!.Reads) = (TurnViews.Failed(this, Failure.Message), null, null);
                Restore();
            }
        }

        _isOver = true;
        if (_scope is { } scope)
            await EndScopeAsync(scope).ConfigureAwait(false);
    }

    private async Task EndAfterAsync(Task run)
    {
        await run.ConfigureAwait(false);

        // A constructor that has blocked returns its object only now.
        if (_isAbandoned)
            await Object.EndAsync().ConfigureAwait(false);
        else
            _actor!.Tell(this, ActorRefs.NoSender);
    }

    /// <summary>Runs the room's code for a request that <see cref="Dispatch.RequestAnswers"/> has left unanswered.</summary>
    private ValueTask<RoomReply> RunRequestAsync(TurnRequest body) => body switch
    {
        // Only a caller in this process can use the reply's object.
        HandlerRequest { Call: var call } => type.MethodsByName[call.Name].InvokeAsync(
            Room!, Request!, call, maxShared: Request!.ReplyTo is PendingCall ? context.Options.MaxCallBytes : null, _cancel),
        SubscribeRequest subscribe => ChangeSubscriptionAsync(subscribe.Subscription, begins: true, _cancel),
        UnsubscribeRequest unsubscribe => ChangeSubscriptionAsync(unsubscribe.Subscription, begins: false, _cancel),
        JobGivenUpRequest givenUp => SetJobAsideAsync(givenUp.Run, _cancel),
        UserDeleteRequest => new(DeleteForUser()),
        CheckReaderRequest => new(CheckReaderRequest.Reply(Request!, HistoryExtent.Of(Record.History))),
    };

    private RoomReply DeleteForUser()
    {
        Deletes = true;
        return RoomReply.Of(Request!, RoomStatus.Done);
    }

    /// <summary>Sets a job aside that was given up, and tells the room's code.</summary>
    private async ValueTask<RoomReply> SetJobAsideAsync(long run, CancellationToken cancel)
    {
        var (jobName, job) = Jobs.FindRun(run);
        Jobs = Jobs.WithSetAside(jobName, runner.PolicyOf(key, job!).MaxSetAside);
        await Room!.RunJobFailedAsync(jobName, job!.FullProblem ?? job.Problem ?? "", cancel).ConfigureAwait(false);
        return RoomReply.Of(Request!, RoomStatus.Done);
    }

    /// <summary>Adds a client to the room's group or removes it, and tells the room's code.</summary>
    private async ValueTask<RoomReply> ChangeSubscriptionAsync(Subscription subscription, bool begins, CancellationToken cancel)
    {
        if (begins && Record.Relations.Subscriptions.Count >= RoomRelations.MaxSubscriptions)
            throw new RefusedException(
                RoomStatus.Overloaded, $"The room has {RoomRelations.MaxSubscriptions} subscribers, which is the limit for a room that knows them.");
        Publications = [new Publication(default, [], subscription.ConnectionId, begins)];
        await Room!.RunSubscriptionAsync(subscription.Subscriber, begins, cancel).ConfigureAwait(false);
        return RoomReply.Of(Request!, RoomStatus.Done);
    }

    private RoomSpan? StartSpan() => Request is { } request ? context.Monitor.Traces.StartCall(request)
        : kind == TurnKind.Alarm ? context.Monitor.Traces.StartAlarm(key, name, Record.Alarms[name])
        : null;

    private async ValueTask EndScopeAsync(IServiceScope scope)
    {
        try
        {
            await new AsyncServiceScope(scope).DisposeAsync().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            context.Monitor.Failed(type, key.Id, "dispose", failure);
        }
    }

    private async ValueTask StartObjectAsync()
    {
        // The room's code must begin in the turn's flow.
        await PreviousEnded.WaitAsync(_cancel).ConfigureAwait(true);
        Room = Object.Create();
        Room.Restore(LoadedState ?? type.State!.Read(Record)?.Value);
        _state = new(this, type.State!);
        await Room.RunStartAsync(_cancel).ConfigureAwait(false);
    }

    private async ValueTask BeginLateDepartureAsync()
    {
        // The start still sees the subscriber that leaves.
        _subscribers = Record.Relations.ListSubscribers();
        if (Room is null)
            await StartObjectAsync().ConfigureAwait(false);
        _subscribers = null;

        // A start may announce its room to others, and this room does not come back.
        Sent = null;
        Deletes = true;
    }

    // The turn may have changed a mutable state in place, so the object from before the turn will not do.
    private void Restore()
    {
        Object.Snapshot = null;
        try
        {
            if (kind != TurnKind.Start && !IsLateDeparture)
                Room!.Restore(type.State!.Read(Record)?.Value);
        }
        catch (Exception failure)
        {
            RestoreFailure = ThrownExceptions.Readable(failure, "The room");
        }
    }

    private long After(TimeSpan delay) => delay == Timeout.InfiniteTimeSpan
        ? throw new ArgumentOutOfRangeException(nameof(delay), "The delay must not be infinite. Cancel the alarm or stop the timer instead.")
        : Math.Min(context.Node.NowTicks + Math.Clamp(delay.Ticks, 0, MaxTicks), MaxTicks);

    private void SetAlarm(string alarm, long due)
    {
        // An alarm that repeats begins a trace each time. One that stays as it is keeps its trace and its id, and so needs no write.
        var repeats = (kind == TurnKind.Alarm && alarm == name) || type.Class == typeof(ScheduleRoom);
        var set = new Alarm(due, Trace: repeats ? RoomTraces.Current?.AsLink() : RoomTraces.Current) { Id = Random.Shared.NextInt64() };
        if (alarm is not null && Alarms.TryGetValue(alarm, out var before))
        {
            // Rooms often set an alarm from their state after each call or start. For a time that has come, its next run is still a retry (R9).
            if (before.Due == due)
                set = before with { Failures = 0 };
            else if (!before.IsSetAside && due <= RoundUp(context.Node.NowTicks))
                set = set with { Id = before.Id, SafeUntil = before.SafeUntil };
        }

        Alarms = With(Alarms, alarm!, set, $"alarms. {KeepTimes}");
    }

    private void CheckSizes()
    {
        var options = context.Options;
        if (State?.Length > options.MaxStateBytes)
            throw new RefusedException(RoomStatus.TooLarge, $"The state has {State.Length} bytes; RoomOptions.MaxStateBytes is {options.MaxStateBytes}.");
        if (Reply is { Shared: null } && Reply.Json.Length > options.MaxCallBytes)
            throw new RefusedException(RoomStatus.TooLarge, $"The reply has {Reply.Json.Length} bytes; RoomOptions.MaxCallBytes is {options.MaxCallBytes}.");
        var rowBytes = Rows.IsEmpty ? 0 : Tables.Bytes;
        var grows = State is not null || rowBytes > 0 || Sent is not null || _history?.Bytes > 0 || Jobs != Record.Jobs || Body is { GrowsRecord: true };
        if (!grows)
            return;
        var bytes = (State ?? Record.State ?? []).Length
            + (Jobs.IsEmpty ? 0 : Jobs.Sum(job => job.Value.Bytes))
            + Record.History.RecentBytes + (_history?.Bytes ?? 0)
            + Record.Tables.RecentBytes + rowBytes;
        if (Change(Record.Relations) is { IsInUse: true } relations)
            bytes += relations.BytesAbove(RoomRelations.MaxBytesWithState - bytes);
        if (bytes > RoomRelations.MaxBytesWithState)
            throw new RefusedException(
                RoomStatus.TooLarge,
                $"The state, one-way calls, subscribers, jobs, changed rows and new history have {bytes} bytes together; "
                + $"the limit is {RoomRelations.MaxBytesWithState}.");
    }
}
