using System.Collections.Concurrent;
using System.Diagnostics;
using System.Threading.Channels;
using Akka.Event;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Sessions;
using ClusterActors.Rooms.PostgreSql;
using ClusterActors.Rooms.Records;
using static ClusterActors.PostgreSql.Store.StoreRows;

namespace ClusterActors.PostgreSql.Store;

/// <summary>
/// Runs the only statement that an idle instance repeats for its data. It shows that the database works, and finds the changes for the
/// watches, the entries that have expired and the next alarms. P1 to P9 are the rules in <c>src/ClusterActors.PostgreSql/RULES.md</c>.
/// Thread-safe.
/// </summary>
/// <param name="database">The database.</param>
/// <param name="respond">Receives the notifications and responses of watches.</param>
/// <param name="log">Receives the beginning and the end of an outage, and the failures of sweeps.</param>
internal sealed class StorePoller(FleetDatabase database, Action<StoreResponse> respond, ILoggingAdapter log) : IDisposable
{
    /// <summary>A row of <c>clusteractors_store_changes</c>, with the size of its value in place of the value.</summary>
    private sealed record Change(long Version, long Previous, byte[] Key, int Bytes);

    /// <param name="Version">The last version of the store.</param>
    /// <param name="IsLogged">Whether the changes of the next seconds will be logged.</param>
    /// <param name="HasGarbage">Whether there are expired entries or old changes.</param>
    /// <param name="Oldest">Nothing expires, and no change becomes old, before this time in Unix microseconds.</param>
    /// <param name="Alarms">When the first alarm of each shard is due.</param>
    /// <param name="Changes">The first changes after the position.</param>
    /// <param name="Nodes">The number of nodes in the fleet.</param>
    /// <param name="LastBackup">When the last export was completed.</param>
    /// <param name="Server">When the server has started.</param>
    private sealed record Polled(
        long Version, bool IsLogged, bool HasGarbage, long Oldest, long[] Alarms, List<Change> Changes, long Nodes, DateTimeOffset? LastBackup, string Server);

    /// <summary>How long the function keeps changes (P4), in microseconds.</summary>
    public const long Retention = 60_000_000;

    private const int MaxChanges = 1000;
    private const int MaxChangeBytes = 8 << 20;

    // P4: a watcher renews watched_until when less than this is left.
    private const string RenewalLead = "interval '8 s'";

    // In microseconds. An entry can become visible after its expiry, if its commit is slow. The full search of each minute finds the slowest.
    private const long CommitMargin = 2_000_000;

    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    // While nothing happens, the watches of a whole fleet then poll 20 times a second. They find the writes that come without a notice.
    private static readonly TimeSpan PausePerNode = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    // How long polls may fail before that counts as an outage.
    private static readonly TimeSpan MaxFailing = TimeSpan.FromSeconds(1);

    private readonly Channel<bool> _wakeUps = Channel.CreateBounded<bool>(1);
    private readonly WatchedNames<byte[]> _watched = new();
    private readonly VersionsAhead _ahead = new(database, TimeProvider.System, log);
    private readonly UpkeepTask _sweep = new("remove expired entries", log);
    private readonly UpkeepTask _renewal = new("keep the log of changes for watches", log);

    // The ids of the requests that the next poll answers. The router sends each subscription and probe once.
    private readonly ConcurrentQueue<long> _unconfirmed = new();

    // The search for garbage starts at $2, behind the removed rows that a long transaction keeps (P6). Batches remove old changes, so these
    // need a sweep only when they are twice as old. With min(), a plan that was made for a small table can read its whole index.
    private readonly string _poll = $"""
        SELECT latest, watched_until > now() + {RenewalLead},
            coalesce(expiry <= micros OR aging < micros - {Retention}, false),
            ARRAY(SELECT coalesce((SELECT due FROM {database.Schema}.clusteractors_room_alarms WHERE shard = number ORDER BY due LIMIT 1), {long.MaxValue})
                FROM generate_series(0, {AlarmIndex.Shards - 1}) AS number),
            current_setting('transaction_read_only')::boolean, changes.*, (SELECT count(*) FROM {database.Schema}.clusteractors_nodes), backed_up_at,
            least(expiry, aging, micros), current_setting('default_transaction_isolation') = 'read committed', {DatabaseHosts.StartTime}
        FROM {database.Schema}.clusteractors_store_clock AS clock,
            LATERAL (SELECT {LastVersion(database.Schema)} AS latest, (extract(epoch FROM now()) * 1000000)::bigint AS micros,
                (SELECT (extract(epoch FROM expires_at) * 1000000)::bigint FROM {database.Schema}.clusteractors_store
                    WHERE expires_at >= to_timestamp($2 / 1e6) ORDER BY expires_at LIMIT 1) AS expiry,
                (SELECT version + {Retention} FROM {database.Schema}.clusteractors_store_changes
                    WHERE version >= $2 - {Retention} ORDER BY version LIMIT 1) AS aging
                OFFSET 0) AS store,
            (SELECT array_agg(version), array_agg(previous), array_agg(key), array_agg(bytes) FROM
                (SELECT version, previous, key, coalesce(length(value), 0) AS bytes FROM {database.Schema}.clusteractors_store_changes
                WHERE version > $1 ORDER BY version LIMIT {MaxChanges}) AS page) AS changes
        WHERE id = 1
        """;

    private volatile string? _problem = "it has not answered yet";
    private volatile Polled? _last;
    private volatile bool _isDisposed;
    private int _watches;

    // The timestamp of the first poll that has no answer, or 0.
    private long _askedAt;

    // The version through which changes have been reported; null while nothing is watched. Only the loop uses it.
    private long? _position;
    private TimeSpan _idlePause = MaxPause;
    private long _garbageFrom;
    private long _searchedAllAt;

    /// <summary>The statements that lock the store. An instance has one such object, so that they take turns (P8).</summary>
    public StoreLock Lock { get; } = new(database, log);

    /// <summary>Why the database cannot be used; null if it has answered the last poll.</summary>
    public string? Problem => _problem;

    /// <summary>Why the database has not answered for a while, or null. It needs no free thread, because callers that block may have taken all.</summary>
    public string? Outage =>
        Volatile.Read(ref _askedAt) is not 0 and var at && Stopwatch.GetElapsedTime(at) > (_problem is null ? DatabaseHosts.SlowAfter : MaxFailing)
            ? _problem ?? Describe(new TimeoutException())
            : null;

    public DateTimeOffset? LastBackup => _last?.LastBackup;

    /// <summary>The <see cref="DatabaseHosts.StartTime"/> of the server that has answered the last poll; null before the first.</summary>
    public string? ServerStart => _last?.Server;

    /// <summary>Carries notices of writes between the instances; null until the worker has started, and without one.</summary>
    public IStoreNotices? Notices
    {
        get;
        set
        {
            field = value;
            if (IsWatching)
                value?.Listen(HandleNoticeAsync);
        }
    }

    private bool IsWatching => Volatile.Read(ref _watches) > 0;

    /// <summary>Returns when the first alarm of a shard is due, as of the last poll.</summary>
    public long FirstAlarmOf(int shard) => _last?.Alarms[shard] ?? long.MaxValue;

    /// <summary>Adds or removes a watched key or prefix. Calls must not overlap.</summary>
    public void Watch(byte[] name, bool isWatched)
    {
        if (isWatched == _watched.Find(name) is not null)
            return;
        _watched.Update(name, _ => isWatched ? name : null);
        if (Interlocked.Add(ref _watches, isWatched ? 1 : -1) == (isWatched ? 1 : 0))
            Notices?.Listen(isWatched ? HandleNoticeAsync : null);
    }

    /// <summary>Has the watches of this instance and the others look for a batch that was just committed.</summary>
    public void Announce()
    {
        Notices?.Announce(isWatched: _last is { IsLogged: true });
        if (IsWatching)
            WakeUp();
    }

    /// <summary>Answers a request after the next poll. From then on, every change is reported or the watches end.</summary>
    public void Confirm(StoreRequest request) => _unconfirmed.Enqueue(request.Id);

    /// <summary>Polls as soon as possible.</summary>
    public void WakeUp() => _wakeUps.Writer.TryWrite(true);

    /// <summary>Polls until it is disposed.</summary>
    /// <param name="polled">Called after each poll, with <see cref="Problem"/>.</param>
    public async Task RunAsync(Action<string?> polled)
    {
        var pause = MaxPause;
        var hasWarned = false;
        while (!_isDisposed)
        {
            var ids = new List<long>();
            while (_unconfirmed.TryDequeue(out var id))
                ids.Add(id);
            var hadFailed = _problem is not null;
            try
            {
                // More changes usually follow, so the pauses grow only gradually.
                pause = await PollAsync().ConfigureAwait(false) ? MinPause : 1.5 * pause < _idlePause ? 1.5 * pause : _idlePause;
                _problem = null;
            }
            catch (Exception failure)
            {
                // A poll that has waited for a lookup says nothing about the open connections, and each new one would wait as long.
                var slowLookup = failure is TimeoutException ? database.Data.Hosts.LookupProblem : null;
                _problem = slowLookup ?? Describe(failure);
                pause = RetryPause;
                database.IsReadCommitted = false;
                NoteQuestion();
                if (failure is TimeoutException && slowLookup is null)
                    database.Data.Clear();
            }

            // A single failure may be just a connection that the server has closed.
            if (_problem is not null && hadFailed && !hasWarned && !_isDisposed)
                log.Warning("PostgreSQL is unavailable, so calls to the fleet store and to rooms wait: {Problem}", _problem);
            else if (_problem is null && hasWarned)
                log.Info("PostgreSQL is available again");
            hasWarned = _problem is not null && hadFailed;
            polled(_problem);
            ids.ForEach(id => respond(
                _problem is { } problem ? StoreResponse.Failed(id, StoreStatus.Retry, problem) : new StoreResponse(id, StoreStatus.Done)));
            await PauseAsync(pause).ConfigureAwait(false);
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        WakeUp();
    }

    private Task HandleNoticeAsync()
    {
        WakeUp();
        return Task.Delay(MinPause);
    }

    private void NoteQuestion() => Interlocked.CompareExchange(ref _askedAt, Stopwatch.GetTimestamp(), 0);

    // A wake-up shortens the pause, but not below the minimum. An idle instance needs one timer for it, and each timer wakes the thread pool.
    private async Task PauseAsync(TimeSpan pause)
    {
        var begun = Stopwatch.GetTimestamp();
        using (var elapsed = new CancellationTokenSource(pause))
        using (elapsed.Token.Register(WakeUp))
            await _wakeUps.Reader.WaitToReadAsync().ConfigureAwait(false);
        if (MinPause - Stopwatch.GetElapsedTime(begun) is { Ticks: > 0 } left)
            await Task.Delay(left).ConfigureAwait(false);
        _wakeUps.Reader.TryRead(out _);
    }

    /// <summary>Returns whether the store has changed for the watches.</summary>
    private async Task<bool> PollAsync()
    {
        var isWatching = IsWatching;
        _position = isWatching ? _position : null;
        await database.OpenAsync(CancellationToken.None).WaitAsync(Limit).ConfigureAwait(false);
        _garbageFrom = _last is null ? 0 : _last.Oldest - CommitMargin;
        if (Stopwatch.GetElapsedTime(_searchedAllAt).TotalMinutes >= 1)
        {
            _garbageFrom = 0;
            _searchedAllAt = Stopwatch.GetTimestamp();
        }

        if (_last is not null)
            NoteQuestion();
        var polled = await ReadAsync(_position ?? long.MaxValue).WaitAsync(Limit).ConfigureAwait(false);
        Volatile.Write(ref _askedAt, 0);
        _last = polled;
        _idlePause = isWatching && PausePerNode * Math.Max(polled.Nodes, 2) is var shared && shared < MaxPause ? shared : MaxPause;
        _ = _ahead.NoteAsync(polled.Version, polled.Oldest);
        if (polled.HasGarbage)
            Sweep(polled.Oldest - CommitMargin);
        if (!isWatching)
            return false;

        // If a write gets in before the renewal takes effect, the next poll finds a gap. The first watch waits, so that it is not reset for that.
        var renewal = polled.IsLogged ? null : _renewal.StartAsync(() => Lock.ExecuteAsync(Lock.KeepLogging));
        if (_position is null && renewal is not null)
        {
            await renewal.WaitAsync(StoreLock.Timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            polled = await ReadAsync(long.MaxValue).WaitAsync(Limit).ConfigureAwait(false);
        }

        var before = _position ??= polled.Version;
        if (before == polled.Version)
            return false;
        if (await ReportAsync(before, polled.Changes).ConfigureAwait(false) is { } reported)
        {
            _position = reported;
            return true;
        }

        _position = null;
        respond(new StoreResponse(0, StoreStatus.WatchesEnded));
        return true;
    }

    // The next poll reports the entries that have expired, and finds what the sweep has left.
    private void Sweep(long from) => _ = _sweep.StartAsync(async () =>
    {
        await Lock.ExecuteAsync(Lock.Write, StoreWriter.SweepFrom(from)).ConfigureAwait(false);
        WakeUp();
    });

    /// <summary>Reports the watched ones among the next changes. Returns the new position, or null if changes are missing.</summary>
    private async Task<long?> ReportAsync(long position, List<Change> changes)
    {
        var reached = position;
        var wanted = new List<long>();
        var bytes = 0;
        foreach (var change in changes.TakeWhile(change => change.Previous == reached && bytes < MaxChangeBytes))
        {
            reached = change.Version;
            if (_watched.Matching(change.Key) is null)
                continue;
            wanted.Add(change.Version);
            bytes += change.Bytes;
        }

        var notices = wanted.Count == 0 ? [] : await FetchAsync(wanted).WaitAsync(2 * Limit).ConfigureAwait(false);
        if (reached == position || notices.Count < wanted.Count)
            return null;
        notices.ForEach(respond);
        return reached;
    }

    private async Task<Polled> ReadAsync(long after)
    {
        await using var command = database.CreateRepeated(database.Data, _poll);
        command.Parameters.Add(Value(after));
        command.Parameters.Add(Value(_garbageFrom));
        await using var row = await command.ExecuteReaderAsync().ConfigureAwait(false);
        if (!await row.ReadAsync().ConfigureAwait(false))
            throw new InvalidOperationException($"the table {database.Schema}.clusteractors_store_clock is empty; run schema.sql again");
        if (row.GetBoolean(4))
            throw command.ReadOnly();
        database.IsReadCommitted = row.GetBoolean(12);

        var versions = Column<long>(5);
        var previous = Column<long>(6);
        var keys = Column<byte[]>(7);
        var bytes = Column<int>(8);
        var changes = versions.Select((version, index) => new Change(version, previous[index], keys[index], bytes[index]));
        return new Polled(
            row.GetInt64(0), row.GetBoolean(1), row.GetBoolean(2), row.GetInt64(11), Column<long>(3), [.. changes], row.GetInt64(9),
            row.GetFieldValue<DateTimeOffset?>(10), row.GetString(13));

        T[] Column<T>(int ordinal) => row.IsDBNull(ordinal) ? [] : row.GetFieldValue<T[]>(ordinal);
    }

    private async Task<List<StoreResponse>> FetchAsync(List<long> versions)
    {
        await using var command = database.Data.CreateCommand(
            $"SELECT kind, version, key, coalesce(value, '') FROM {database.Schema}.clusteractors_store_changes WHERE version = ANY ($1) ORDER BY version");
        command.Parameters.Add(Value(versions));
        await using var rows = await command.ExecuteReaderAsync().ConfigureAwait(false);
        var notices = new List<StoreResponse>();
        while (await rows.ReadAsync().ConfigureAwait(false))
        {
            var status = rows.GetString(0) switch { "remove" => StoreStatus.WasRemoved, "expire" => StoreStatus.HasExpired, _ => StoreStatus.WasPut };
            notices.Add(new StoreResponse(0, status)
            {
                Version = ToVersion(rows.GetInt64(1)),
                Key = rows.GetFieldValue<byte[]>(2),
                Value = rows.GetFieldValue<byte[]>(3),
            });
        }

        return notices;
    }
}
