using System.Collections.Immutable;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Types;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Turns;

/// <summary>The watched queries of a room's object, with what each has read. A turn of the kind <see cref="TurnKind.View"/> updates them (R23).</summary>
/// <remarks>
/// It compares the rows and the state with those of its last update, so a change that was undone meanwhile does not count. Callers who ask the
/// same share one run, until that reads <c>Caller</c>.
/// </remarks>
internal sealed class QueryRuns(RoomContext context, RoomType type)
{
    /// <summary>One query with its result.</summary>
    private sealed class Run(QueryTopic topic)
    {
        public QueryTopic Topic => topic;

        public QueryReads Reads { get; set; } = null!;

        public TopicValue Value { get; set; } = null!;

        public long Rows { get; set; }

        public long Bytes { get; set; }

        public int Watches { get; set; }

        /// <summary>The last update that has looked at it.</summary>
        public long Update { get; set; }
    }

    /// <summary>What the rules have said about a user in an update, and what the user's watches cost together.</summary>
    private sealed class Reader
    {
        public long Update { get; set; }

        public TopicValue? Denial { get; set; }

        public long Rows { get; set; }

        public long Bytes { get; set; }
    }

    /// <summary>The topic of one caller.</summary>
    private sealed class Watch(string name, long addedAt)
    {
        public string Name => name;

        public long AddedAt => addedAt;

        public QueryTopic Topic { get; } = QueryTopic.Parse(name);

        public Reader? Reader { get; set; }

        public Run? Run { get; set; }

        /// <summary>What it adds to the cost of its <see cref="Reader"/>.</summary>
        public (long Rows, long Bytes) Cost { get; set; }

        /// <summary>Whether no worker has a value of it. Any other must not wait, because the version of an update covers all values.</summary>
        public bool MayWait { get; set; }

        /// <summary>The last value that an update has returned. After a failure there is no further one.</summary>
        public TopicValue? Shown { get; set; }
    }

    /// <summary>How many different queries a room runs for its watchers.</summary>
    public const int MaxRuns = 10_000;

    /// <summary>How many rows they may look at together, which bounds the time of an update.</summary>
    public const long MaxRows = 50_000_000;

    /// <summary>How large their results may be together.</summary>
    public const long MaxBytes = 16 * 1024 * 1024;

    // After this many rows, further new queries wait for the next update.
    private const long RowsForNewRuns = 500_000;
    private const long RowsPerRun = 1000;

    private static readonly TopicValue Overloaded = TopicValue.Of(
        new RoomException(RoomError.Overloaded, "The room cannot take this query now. Try again later.") { Code = ClientRefusal.OverloadedCode });

    private readonly Dictionary<string, Run> _shared = new(StringComparer.Ordinal);
    private ImmutableDictionary<string, long>? _wanted;
    private List<Watch> _watches = [];
    private ImmutableArray<RowTree> _tables;
    private TableChanges?[] _changes = [];
    private RoomCode? _code;
    private object? _state;
    private bool _followsTurn;
    private bool _changesAll;
    private bool _changesState;
    private bool _changesRows;
    private long _update;
    private long _work;
    private int _runs;
    private long _rows;
    private long _bytes;

    /// <summary>Whether the last update has left new queries for the next.</summary>
    public bool HasMore { get; private set; }

    /// <summary>Brings all queries up to date, and adds the results that are new to the values of the turn.</summary>
    public void Update(RoomTurn turn, QueryUpdate update, Dictionary<string, TopicValue> values)
    {
        (_update, _work, HasMore) = (_update + 1, 0, false);
        if (update.Topics != _wanted)
            Follow(update.Topics);
        FindChanges(turn, update.FollowsTurn);
        foreach (var watch in _watches)
        {
            if (watch.Shown is { Error: not null })
                continue;
            if (watch.MayWait && _work >= RowsForNewRuns)
            {
                HasMore = true;
                continue;
            }

            var value = DenialOf(watch, turn) ?? ResultOf(watch, turn);
            if (value.Error is null && !IsWithinShare(watch))
                value = Refuse(turn, watch.Reader);
            watch.MayWait = false;
            if (value.Error is not null)
                Release(watch);
            if (!ReferenceEquals(value, watch.Shown))
                values[watch.Name] = watch.Shown = value;
        }

        _changes = [];
    }

    /// <summary>Adds and removes watches. The newest are first, so a query that runs for a new watch serves all that share it.</summary>
    private void Follow(ImmutableDictionary<string, long> wanted)
    {
        var known = _watches.ToDictionary(watch => watch.Name, StringComparer.Ordinal);
        Dictionary<Caller, Reader> readers = [];
        (_wanted, _watches) = (wanted, new(wanted.Count));
        foreach (var (name, addedAt) in wanted)
        {
            var watch = known.Remove(name, out var old) && old.AddedAt == addedAt ? old : new Watch(name, addedAt)
            {
                Run = old?.Run,
                Cost = old?.Cost ?? default,
                MayWait = old?.MayWait ?? _update > 1,
            };
            if (watch.Topic.Caller is { Kind: CallerKind.User } user)
                watch.Reader = readers.GetValueOrDefault(user) ?? (readers[user] = new());
            watch.Reader?.Rows += watch.Cost.Rows;
            watch.Reader?.Bytes += watch.Cost.Bytes;
            _watches.Add(watch);
        }

        foreach (var gone in known.Values)
            Release(gone);
        _watches.Sort(static (first, second) => second.AddedAt.CompareTo(first.AddedAt));
    }

    private void FindChanges(RoomTurn turn, bool followsTurn)
    {
        var (code, state) = (type.Code, turn.Room!.BoxedState);
        var isSameCode = code == _code;
        _followsTurn = followsTurn;
        _changesAll = !isSameCode || (followsTurn && code.UntrackedField is not null);
        _changesState = (followsTurn && code.State!.Changes is not null) || !ReferenceEquals(state, _state);
        _changes = _changesAll ? [] : [.. _tables.Zip(turn.Rows, TableChanges.Between)];
        _changesRows = Array.Exists(_changes, static changed => changed is not null);
        (_code, _state, _tables) = (code, state, turn.Rows);
        if (!isSameCode && code is { UntrackedField: { } field, Tables.Count: > 0 })
            context.Monitor.CannotTrackQueries(type, field);
    }

    private TopicValue? DenialOf(Watch watch, RoomTurn turn)
    {
        if (watch.Reader is not { } reader)
            return turn.Access?.CheckQuery(watch.Topic.Caller);
        if (reader.Update != _update)
            (reader.Update, reader.Denial) = (_update, turn.Access?.CheckQuery(watch.Topic.Caller));
        return reader.Denial;
    }

    private TopicValue ResultOf(Watch watch, RoomTurn turn)
    {
        if ((watch.Run ?? _shared.GetValueOrDefault(watch.Topic.Query)) is { } known)
        {
            if (known.Update != _update && (watch.Shown is null || IsAffected(known, turn.Room!)))
                Execute(known, watch, turn);
            known.Update = _update;
            if (!known.Reads.HasCaller || known.Reads.Caller == watch.Topic.Caller.User)
                return Attach(watch, known);
        }

        Release(watch);
        if (_runs >= MaxRuns || _rows >= MaxRows || _bytes >= MaxBytes)
            return Refuse(turn);
        var run = new Run(watch.Topic) { Update = _update };
        _runs++;
        Execute(run, watch, turn);
        return Attach(watch, run);
    }

    private bool IsAffected(Run run, Room room)
    {
        if (_changesAll || (_followsTurn && run.Reads.IsUntracked) || (_changesState && run.Reads.HasState))
            return true;
        room.Reads = run.Reads;
        var isAffected = _changesRows && run.Reads.IsAffectedBy(_changes);
        room.Reads = null;
        return isAffected;
    }

    private void Execute(Run run, Watch watch, RoomTurn turn)
    {
        turn.Room!.Reads = run.Reads = new QueryReads(watch.Topic.Caller.User, type.Code.Closures);
        var value = new TurnViews(context, type, turn).ResultOf(run.Topic);
        turn.Room.Reads = null;
        run.Reads.End();
        var (rows, bytes) = (run.Reads.Rows, value.Bytes.Length);
        (_rows, _bytes) = (_rows + rows - run.Rows, _bytes + bytes - run.Bytes);
        _work += watch.Shown is null ? rows + RowsPerRun : 0;

        // Queries that were admitted can grow, but not without end.
        if ((rows > run.Rows && _rows > 2 * MaxRows) || (bytes > run.Bytes && _bytes > 2 * MaxBytes))
            value = Refuse(turn);
        (run.Rows, run.Bytes) = (rows, bytes);
        run.Value = value.IsSameAs(run.Value) ? run.Value : value;
        if (run.Reads.HasCaller)
            Unshare(run);
        else
            _shared.TryAdd(run.Topic.Query, run);
    }

    private TopicValue Refuse(RoomTurn turn, Reader? user = null)
    {
        var cause = user is null
            ? $"{_runs} different ones read {_rows} rows and return {_bytes} bytes; the limits are {MaxRuns}, {MaxRows} and {MaxBytes}"
            : $"Those of its user read {user.Rows} rows and return {user.Bytes} bytes; the limits for one user are {MaxRows / 2} and {MaxBytes / 2}";
        context.Monitor.Failed(type, turn.Key.Id, "admit", $"A watched query is refused. {cause}. Watch fewer or smaller queries, or use StartingWith.");
        return Overloaded;
    }

    /// <summary>One user must leave half of the room's limits to the others. The server and anonymous users are many callers each.</summary>
    private static bool IsWithinShare(Watch watch)
    {
        Charge(watch, (watch.Run!.Rows, watch.Run.Bytes));
        return watch.Topic.Caller.User is null || watch.Reader is { Rows: <= MaxRows / 2, Bytes: <= MaxBytes / 2 };
    }

    private static void Charge(Watch watch, (long Rows, long Bytes) cost)
    {
        watch.Reader?.Rows += cost.Rows - watch.Cost.Rows;
        watch.Reader?.Bytes += cost.Bytes - watch.Cost.Bytes;
        watch.Cost = cost;
    }

    private static TopicValue Attach(Watch watch, Run run)
    {
        if (watch.Run is null)
            (watch.Run = run).Watches++;
        return run.Value;
    }

    private void Release(Watch watch)
    {
        if (watch.Run is { } run && --run.Watches == 0)
        {
            (_runs, _rows, _bytes) = (_runs - 1, _rows - run.Rows, _bytes - run.Bytes);
            Unshare(run);
        }

        Charge(watch, default);
        watch.Run = null;
    }

    private void Unshare(Run run)
    {
        if (_shared.GetValueOrDefault(run.Topic.Query) == run)
            _shared.Remove(run.Topic.Query);
    }
}
