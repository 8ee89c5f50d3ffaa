using System.Collections.Immutable;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Features;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Projections;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Subscribers;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Turns;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>
/// A loaded room: the user's object, its timers, and its record with the changes of all completed turns, whether or not they
/// are written yet. It belongs to one <see cref="Lifecycle.RoomActor"/>.
/// </summary>
internal sealed class LoadedRoom(RoomFeatures features, RoomType type, RoomKey key, LoadResult load, RoomKeys? keys) : ILoadedRoom, IDisposable
{
    // The system's timers are a few milliseconds late, so a short period needs to catch up. Ticks that are later than this are skipped.
    private const long MaxCatchUp = 100 * TimeSpan.TicksPerMillisecond;

    // Receipts outlive their calls by this much, which allows for clocks that differ.
    private const long ReceiptMargin = 10_000;

    // How long the index waits for a room that is busy with an alarm. After a crash, that alarm is late by up to this much.
    private const long RecheckDelay = 15_000;

    private static readonly ImmutableDictionary<string, RoomTimer> NoTimers = ImmutableDictionary.Create<string, RoomTimer>(StringComparer.Ordinal);

    private readonly RoomContext _context = features.Context;
    private readonly ForgottenCalls _forgotten = new();
    private RoomRecord _record = load.Record;
    private object? _loadedState = load.State?.Value;
    private StateLayout? _layout = load.State?.Layout;
    private ImmutableDictionary<string, RoomTimer> _timers = NoTimers;
    private LoadedTables _tables = load.Tables ?? LoadedTables.Empty(type.Code.Tables.Count);
    private RoomObject? _object;
    private RoomKeys? _keys = keys;
    private long _recheckAt;

    public RoomKey Key => key;

    public RoomType Type => type;

    public RoomStorage Storage { get; } = load.Storage;

    /// <summary>Its link to the projections of its type; <see langword="null"/> if there are none.</summary>
    public ProjectedRoom? Projected { get; } = features.Projections.Connect(key);

    /// <summary>Why the stored room cannot be read. Until it is deleted, nothing else may run or be written.</summary>
    public string? Problem { get; private set; } = load.Problem;

    /// <inheritdoc cref="LoadResult.LacksMemory"/>
    public bool LacksMemory { get; } = load.LacksMemory;

    /// <summary>Completes when the user's last object has been disposed of. It never fails.</summary>
    public Task ObjectEnded { get; private set; } = Task.CompletedTask;

    public RoomRelations Relations
    {
        get => _record.Relations;
        set => _record = _record with { Relations = value };
    }

    public HistoryLog History
    {
        get => _record.History;
        set => _record = _record with { History = value };
    }

    public TableLog TableLog
    {
        get => _record.Tables;
        set => _record = _record with { Tables = value };
    }

    public ImmutableDictionary<string, Job> Jobs
    {
        get => _record.Jobs;
        set => _record = _record with { Jobs = value };
    }

    /// <summary>The rows of each table, whether or not they are written yet.</summary>
    public ImmutableArray<RowTree> Tables => _tables.Rows;

    /// <inheritdoc cref="RoomRecord.Unfinished"/>
    public ImmutableDictionary<string, UnfinishedTurn> Unfinished
    {
        get => _record.Unfinished;
        set => _record = _record with { Unfinished = value };
    }

    /// <summary>The whole record, whether or not it is written yet.</summary>
    public RoomRecord Record
    {
        get => _record;
        set
        {
            _record = value;
            FindNextDue();
        }
    }

    /// <summary>The name of the alarm that is due next; <see langword="null"/> if a timer comes first. Something must be due.</summary>
    public string? DueAlarm => FirstAlarm == NextDue && _record.FirstDue is var first ? FirstOf(_record.Alarms.Where(alarm => alarm.Value.Due == first)) : null;

    /// <summary>Whether the room was deleted, and the segments of its history or its tables are yet to be removed. That needs none of its code.</summary>
    public bool HasOnlyGarbage => _record is { IsEmpty: true, MustContinue: false, MayHaveSegments: true };

    public RoomRecord Committed { get; set; } = load.Record;

    /// <summary>Whether the room was loaded with subscribers, and its object has yet to start, so that its timers run for them.</summary>
    public bool MustStart { get; private set; } =
        load is { Problem: null, Record: { Relations.Subscriptions.IsEmpty: false, IsDeleted: false } } && type.State is not null;

    /// <summary>When <see cref="ConfirmMessages"/> is due, as in <see cref="RoomClock.Now"/>; <see cref="long.MaxValue"/> if it is not needed.</summary>
    public long ConfirmMessagesAt => _record.PublishedAt == 0 || Problem is not null ? long.MaxValue : _record.PublishedAt + LostMessages.Quiet;

    public CallReceipts Receipts { get; } = load.Receipts;

    /// <summary>The keys that its calls have used, whether or not they are written yet. They are created on first use.</summary>
    public RoomKeys Keys => _keys ??= new RoomKeys(_context, type, key, new KeyTable());

    public bool HasKeys => _keys is not null;

    /// <summary>Whether the user's object exists and has started.</summary>
    public bool IsStarted { get; private set; }

    /// <summary>Whether the room was deleted and not called since. Its subscribers alone must not bring it back.</summary>
    public bool IsDeleted { get; private set; } = load.Record.IsDeleted;

    /// <summary>When the next alarm or timer is due, in the ticks of <see cref="RoomNode.NowTicks"/>; <see cref="long.MaxValue"/> if there is none.</summary>
    public long NextDue { get; private set; } = long.MaxValue;

    /// <summary>Whether its alarms and jobs wait for <see cref="Release"/>. See <see cref="WorkGate"/>.</summary>
    public bool IsHeld { get; private set; } = true;

    private long FirstAlarm => IsHeld || _record.Alarms.IsEmpty ? long.MaxValue : _record.FirstDue * TimeSpan.TicksPerMillisecond;

    /// <summary>For how many milliseconds a call can arrive after its first attempt.</summary>
    private long LongestCall => (long)_context.Options.CurrentCallTimeout.TotalMilliseconds + ReceiptMargin;

    /// <summary>Lets its alarms fire and its jobs begin.</summary>
    public void Release()
    {
        IsHeld = false;
        FindNextDue();
    }

    /// <summary>Returns the reply to a request that has run or may have (R8), or <see langword="null"/> if it is new.</summary>
    /// <param name="request">The request.</param>
    /// <param name="now">The value of <see cref="RoomClock.Now"/>.</param>
    public RoomReply? FindReceipt(RoomRequest request, long now)
    {
        if (_forgotten.FollowClock(Receipts, Relations, now, LongestCall) is var relations && !ReferenceEquals(relations, Relations))
            Relations = relations;
        return Receipts.Find(request) ?? _forgotten.Find(request, now);
    }

    /// <summary>Takes back the times that were set under a clock that was ahead. No turn may be running.</summary>
    /// <returns>Whether the record has changed.</returns>
    public bool FollowClock()
    {
        var now = _context.Node.Now;
        var ticks = _context.Node.NowTicks;
        var before = _record;
        if (!Relations.Incoming.IsEmpty && _forgotten.WithPresentEnds(Relations, _context.Clock.Now, LongestCall) is var relations && relations != Relations)
            Relations = relations;
        _recheckAt = Math.Min(_recheckAt, now + RecheckDelay);
        foreach (var (name, timer) in _timers)
            _timers = _timers.SetItem(name, timer with { Due = Math.Min(timer.Due, ticks + timer.Wait) });
        Record = ClockCorrection.Apply(_record, now, job => features.Jobs.LongestPauseOf(key, job));
        return !ReferenceEquals(before, _record);
    }

    /// <summary>Whether a subscriber leaves a deleted room. Its turn starts the object if there is none, and stores nothing of it.</summary>
    public bool IsLateDeparture(RoomRequest? request) => IsDeleted && request?.Body is UnsubscribeRequest;

    /// <summary>Creates the turn of a call or, for <see langword="null"/>, the turn that creates and starts the user's object.</summary>
    public RoomTurn NewTurn(RoomRequest? request, RoomKey[] callers, Task earlierSaves)
    {
        // An object that has served late departures has a state that was never saved.
        if (request is null)
            Dispose();
        return NewTurn(request is null ? TurnKind.Start : TurnKind.Call, request?.Body.Name ?? "", request, callers, earlierSaves);
    }

    public RoomTurn NewViewTurn(string[] topics, Task earlierSaves)
    {
        var turn = NewTurn(TurnKind.View, "", null, [], earlierSaves);
        turn.Topics = topics;
        return turn;
    }

    /// <summary>Creates the turn of the alarm or timer that is due first.</summary>
    public RoomTurn NewDueTurn(Task earlierSaves)
    {
        if (DueAlarm is { } alarm)
        {
            var turn = NewTurn(TurnKind.Alarm, alarm, null, [], earlierSaves);
            turn.Alarms = turn.Alarms.Remove(turn.Name);
            return turn;
        }

        var name = FirstOf(_timers.Where(timer => timer.Value.Due == NextDue));
        var (due, period, _) = _timers[name];
        var late = _context.Node.NowTicks - due;
        _timers = period == 0
            ? _timers.Remove(name)
            : _timers.SetItem(name, new RoomTimer(due + (period * (late > MaxCatchUp ? 1 + (late / period) : 1)), period, Wait: period));
        return NewTurn(TurnKind.Timer, name, null, [], earlierSaves);
    }

    /// <summary>Applies the changes of a turn that has completed (R5).</summary>
    /// <returns>Whether the record has changed.</returns>
    public bool Apply(RoomTurn turn)
    {
        var relations = turn.Change(Relations);
        var changesRelations = !ReferenceEquals(relations, Relations);
        if (changesRelations)
            Relations = relations;
        if (turn.IsLateDeparture)
        {
            EndLateDeparture();
            return true;
        }

        if (turn.Activity is { IsAllDataRequested: true } span && (turn.Deletes || turn.State is not null))
            Projected?.NoteChange(span);
        if (turn.Deletes)
        {
            Delete();
            return true;
        }

        IsStarted = true;
        MustStart = false;
        var changesAlarms = turn.Alarms != _record.Alarms;
        var changesRecord = changesAlarms || turn.State is not null;
        if (changesAlarms)
            _record = _record with { Alarms = turn.Alarms };
        changesRecord |= ApplyHistoryAndJobs(turn);
        changesRecord |= !Tables.IsEmpty && ApplyTables(turn);
        if (turn.State is { } state)
        {
            _record = _record with { State = state, StateVersion = type.State!.Version, Naming = type.State.NamingOf(_layout) };
            _layout = _layout?.After(state);
        }

        changesRecord |= MarkDeleted(IsDeleted && _record.IsEmpty && turn.IsIncidental);
        if (turn.Kind == TurnKind.Alarm)
            _recheckAt = 0;
        if (changesAlarms || turn.Timers != _timers || turn.Kind == TurnKind.Timer)
        {
            _timers = turn.Timers;
            FindNextDue();
        }

        return changesRecord || changesRelations;
    }

    /// <summary>Drops the changes of a turn that has thrown (R5). Its alarm, if it has one, is set again.</summary>
    /// <param name="turn">The turn.</param>
    /// <param name="wasLate">Whether it was still running at its deadline.</param>
    /// <returns>Whether the record has changed.</returns>
    public bool Revert(RoomTurn turn, bool wasLate)
    {
        if (turn.RestoreFailure is { } failure)
        {
            _context.Monitor.Failed(type, key.Id, "read", failure);
            Dispose();
        }

        // A unit of work would keep the turn's changes for the next one.
        if (_object?.ScopedService is { } scoped && turn.Kind != TurnKind.View && turn.Access is not { HasOnlyAsked: true })
        {
            _context.Monitor.RestartsForScope(type, scoped);
            Dispose();
        }

        if (turn.IsLateDeparture)
            Dispose();
        if (turn.Kind == TurnKind.Alarm)
            _record = _record with { Alarms = _record.Alarms.SetItem(turn.Name, NextAttemptOf(turn)) };

        // A periodic timer that hangs would leave no time for calls.
        if (wasLate && turn.Kind == TurnKind.Timer && _timers.TryGetValue(turn.Name, out var timer))
            _timers = _timers.SetItem(turn.Name, timer with { Due = Math.Max(timer.Due, _context.Node.NowTicks + _context.Options.CurrentCallTimeout.Ticks) });
        FindNextDue();
        return turn.Kind == TurnKind.Alarm;
    }

    /// <summary>Leaves the user's object to a turn that does not end. The next turn starts a new one.</summary>
    public void Abandon(RoomTurn turn)
    {
        turn.Abandon();
        _object = null;
        Dispose();
    }

    /// <summary>Removes the state, alarms, history, rows and jobs, and the user's object. The receipts, the keys and the relations remain.</summary>
    /// <param name="isForced">Whether an operator asks for it. That also drops the undelivered one-way calls, which may be stuck.</param>
    public void Delete(bool isForced = false)
    {
        if (isForced)
            Relations = Relations with { Outgoing = [], Subscriptions = type.State is null ? [] : Relations.Subscriptions };
        _record = RoomRecord.Empty with
        {
            Indexed = _record.Indexed,
            Marker = _record.Marker,
            Version = _record.Version,
            PublishedAt = _record.PublishedAt,
            Relations = Relations,
            History = History.Deleted(),
            Tables = TableLog.Deleted(),
        };
        if (Problem is not null)
            Projected?.DeliverAgain();
        _tables = LoadedTables.Empty(Tables.Length);
        _loadedState = null;
        _layout = null;
        Problem = null;
        MustStart = false;
        MarkDeleted(true);
        Dispose();
        FindNextDue();
    }

    /// <summary>Stops relying on an index entry that a scanner is about to remove (R12).</summary>
    /// <param name="token">The entry.</param>
    /// <param name="isBusy">Whether alarms that are due have to wait. The next entry then lets the room finish first.</param>
    public void ForgetIndexEntry(long token, bool isBusy)
    {
        if (isBusy || IsHeld)
            _recheckAt = _context.Node.Now + RecheckDelay;
        if (_record.Indexed?.Token == token)
            _record = _record with { Indexed = null };
    }

    /// <summary>Makes the next write show that the messages of all earlier writes have been sent (R10).</summary>
    public void ConfirmMessages() => _record = _record with { PublishedAt = 0 };

    /// <summary>Completes the <see cref="Record"/> for the write that the <see cref="RoomCommitter"/> is about to begin.</summary>
    /// <param name="isMoving">Whether the alarm index must wake the room's next actor immediately.</param>
    /// <param name="hasMessages">Whether messages are published after the write. The record then notes that they may be lost (R10).</param>
    /// <returns>The save that the projections have begun; <see langword="null"/> if the write does not concern them.</returns>
    public ProjectedRoom.Save? PrepareWrite(bool isMoving, bool hasMessages)
    {
        Relations = Relations.Trimmed(_context.Clock.Now);
        if (TableLog.HasRows && !isMoving)
            TableLog = TableLog.Planned(_context.Node.Now);
        _record = _record.Reindexed(_context.Node.Now, _recheckAt, isMoving).Marked();
        if (hasMessages)
            _record = _record with { PublishedAt = _context.Clock.Now };
        if (_keys is not null)
            _record = _record with { Keys = _keys.Save(Committed.Keys) };
        Receipts.Trim(_context.Clock.Now - LongestCall);
        var projected = Projected?.Begin(_record, Committed);
        _record = projected?.Record ?? _record;
        return projected;
    }

    /// <summary>Ends the user's object with its timers and services.</summary>
    public void Dispose()
    {
        if (_object is { NeedsEnd: true })
            ObjectEnded = _object.EndAsync();
        _object = null;
        _timers = NoTimers;
        IsStarted = false;
    }

    private static string FirstOf<T>(IEnumerable<KeyValuePair<string, T>> items) => items.Select(item => item.Key).Min(StringComparer.Ordinal)!;

    private RoomTurn NewTurn(TurnKind kind, string name, RoomRequest? request, RoomKey[] callers, Task earlierSaves) =>
        new(_context, features.Jobs, type, key, kind, name)
        {
            Object = _object ??= new RoomObject(_context, type, key.Id),
            Record = _record,
            LoadedState = TakeLoadedState(),
            PreviousEnded = ObjectEnded,
            Layout = _layout,
            Request = request,
            IsLateDeparture = IsLateDeparture(request),
            Callers = callers,
            Deadline = request?.Deadline ?? _context.Caller.DeadlineAfter(_context.Clock.Now),
            EarlierSaves = earlierSaves,
            Alarms = _record.Alarms,
            Timers = _timers,
            Jobs = _record.Jobs,
            LoadedTables = _tables,
            WhyNoMemory = features.Memory.WhyNoGrowth,
        };

    /// <summary>Keeps the object for the remaining departures, and for nothing else.</summary>
    private void EndLateDeparture()
    {
        MarkDeleted(true);
        if (Relations.Subscriptions.IsEmpty)
            Dispose();
        _timers = NoTimers;
        IsStarted = false;
        FindNextDue();
    }

    /// <returns>Whether the record has changed.</returns>
    private bool MarkDeleted(bool isDeleted)
    {
        IsDeleted = isDeleted;
        var isStored = isDeleted && !Relations.Subscriptions.IsEmpty;
        if (Relations.IsDeleted == isStored)
            return false;
        Relations = Relations with { IsDeleted = isStored };
        return true;
    }

    private Alarm NextAttemptOf(RoomTurn failed) =>
        _record.Alarms[failed.Name].AfterFailure(_context.Node.Now, hasDiverged: failed.Failure is RoomException { ExceptionType: RoomReply.DivergedType });

    private bool ApplyHistoryAndJobs(RoomTurn turn)
    {
        var history = turn.Change(History);

        // The jobs also differ if a move has handed them over during the turn. A query must not write for that (R8).
        var changesJobs = turn.Jobs != Jobs && !turn.IsQuery;
        if (ReferenceEquals(history, History) && !changesJobs)
            return false;
        _record = _record with { History = history, Jobs = turn.Jobs };
        if (turn.Appended > 0)
            _context.Monitor.Appended(type, turn.Appended);

        // The limits of an empty history need no write of their own, if each start sets them.
        return changesJobs || history.IsInUse || turn.Kind != TurnKind.Start;
    }

    private bool ApplyTables(RoomTurn turn)
    {
        (_tables, var log) = turn.Tables.Change(TableLog);
        if (ReferenceEquals(log, TableLog))
            return false;
        TableLog = log;
        return true;
    }

    // Only the first object gets it, because that object may change it in place.
    private object? TakeLoadedState()
    {
        var state = _loadedState;
        _loadedState = null;
        return state;
    }

    private void FindNextDue() => NextDue = Math.Min(FirstAlarm, _timers.IsEmpty ? long.MaxValue : _timers.Min(timer => timer.Value.Due));
}
