using System.Data;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Npgsql;

namespace ClusterActors.Rooms.PostgreSql;

/// <summary>
/// Up to <paramref name="size"/> connections to the primary. If the server refuses a new one, as at its limit or after a change of the
/// password, the callers share those that are open. Npgsql's pool would fail the callers, and closes all its connections when one ends. Thread-safe.
/// </summary>
internal sealed class ConnectionPool(DatabaseHosts hosts, int size) : IDisposable
{
    // Such a session has received a part of a batch, and nothing more for seconds. No timeout of the server covers that state.
    private const string EndStalled = """
        SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity
        WHERE datname = current_database() AND query = ANY ($1) AND backend_xid IS NOT NULL
            AND state = 'active' AND wait_event = 'ClientRead' AND query_start < now() - interval '5 s'
        """;

    private static readonly TimeSpan RentTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RefusalPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan DiskFullFor = TimeSpan.FromSeconds(10);

    [SuppressMessage("Usage", "CA2213", Justification = "It has no wait handle, and attempts can outlast the pool.")]
    private readonly SemaphoreSlim _lookupTurn = new(1);

    // Guards the fields below.
    private readonly Lock _lock = new();
    private readonly Queue<Session> _idle = new(size);

    // The callers that wait, the oldest first. Only the code that removes one may complete it, so no connection is passed to a caller that has left.
    private readonly LinkedList<TaskCompletionSource<Session>> _waiting = [];
    private bool _isDisposed;
    private int _open;
    private int _opening;

    // The last connection, while it is being replaced. A server at its limit could give its slot to another client.
    private Session? _retired;

    // Timestamps.
    private long? _refusedAt;
    private long? _deniedAt;
    private long? _exhaustedAt;
    private long? _diskFullAt;

    public DatabaseHosts Hosts => hosts;

    /// <summary>Returns why the server with this <see cref="Primary.StartedAt"/> must not be used now, or null. Set it before the first use.</summary>
    public Func<string, string?>? ObjectTo { get; set; }

    /// <summary>Whether the server has rejected a statement for lack of disk space in the last seconds.</summary>
    public bool IsDiskFull
    {
        get
        {
            lock (_lock)
                return IsRecent(_diskFullAt, DiskFullFor);
        }
    }

    /// <summary>Another pool of the same hosts. Set it before the first use.</summary>
    public ConnectionPool? Sibling { get; set; }

    /// <summary>The sibling, while it has a connection and this pool has none because the server refuses new ones; otherwise null.</summary>
    public ConnectionPool? Substitute => IsLockedOut && Sibling is { HasConnection: true } other ? other : null;

    private bool HasConnection
    {
        get
        {
            lock (_lock)
                return _open > 0 || _retired is not null;
        }
    }

    private bool IsLockedOut
    {
        get
        {
            lock (_lock)
                return _open == 0 && _retired is null && IsRecent(_deniedAt, RefusalPause);
        }
    }

    /// <summary>Creates a transaction that begins with a statement. It takes a connection when it runs.</summary>
    public PooledCommand CreateCommand(string sql) => new(this, sql);

    /// <summary>Opens a connection outside the pool. The caller closes it.</summary>
    public async Task<NpgsqlConnection> OpenConnectionAsync() => (await hosts.OpenAsync().ConfigureAwait(false)).Connection;

    /// <summary>Replaces the connections of all pools, as soon as a new one can be opened.</summary>
    public void Clear() => hosts.Suspect(hosts.Current, hasFailed: true);

    /// <summary>Ends the sessions whose client has vanished or frozen in one of these statements, which frees their locks. Returns their number.</summary>
    public async Task<long> EndStalledAsync(params string[] statements)
    {
        await using var command = CreateCommand(EndStalled);
        command.Parameters.Add(new NpgsqlParameter<string[]> { TypedValue = statements });
        return (long)(await command.ExecuteScalarAsync().ConfigureAwait(false))!;
    }

    public void NoteFailure(Exception failure)
    {
        if (failure is not PostgresException { SqlState: PostgresErrorCodes.DiskFull })
            return;
        lock (_lock)
            _diskFullAt = Stopwatch.GetTimestamp();
    }

    /// <summary>Takes a connection. Pass it to <see cref="Return"/> or <see cref="Discard"/> afterwards.</summary>
    public async ValueTask<Session> RentAsync(CancellationToken cancellation)
    {
        var started = Stopwatch.GetTimestamp();
        Task<Exception?>? opening = null;
        while (true)
        {
            if (TakeIdle() is not { } session)
            {
                cancellation.ThrowIfCancellationRequested();
                if (opening is not { IsCompleted: false })
                {
                    var failure = opening is null ? null : await opening.ConfigureAwait(false);
                    if ((failure is not null && !HasConnection) || Stopwatch.GetElapsedTime(started) > RentTimeout)
                        throw failure ?? new NpgsqlException("All connections to PostgreSQL are busy");
                    opening = TryReserve() ? AddAsync() : opening;
                }

                if (await WaitAsync(opening).ConfigureAwait(false) is not { } returned)
                    continue;
                session = returned;
            }

            if (ReferenceEquals(session.Server, hosts.Current) && !(Stopwatch.GetElapsedTime(session.OpenedAt) > hosts.Lifetime))
                return session;
            Retire(session);
        }
    }

    public void Return(Session session)
    {
        lock (_lock)
        {
            var isSpare = _idle.Count > 0 && !IsRecent(_exhaustedAt, hosts.SpareLifetime);
            if (!isSpare && !_isDisposed && session.Connection.State == ConnectionState.Open)
            {
                Offer(session);
                return;
            }
        }

        Discard(session, Task.CompletedTask);
    }

    /// <summary>Frees the place of a connection now, and closes it after its operation.</summary>
    public void Discard(Session session, Task operation)
    {
        _ = DatabaseHosts.CloseAfterAsync(operation, session.Connection);
        lock (_lock)
            _open--;
    }

    public void Dispose()
    {
        Session[] idle;
        Session? retired;
        lock (_lock)
        {
            _isDisposed = true;
            idle = [.. _idle];
            _idle.Clear();
            (retired, _retired) = (_retired, null);
        }

        foreach (var session in idle)
            Discard(session, Task.CompletedTask);
        Close(retired);
    }

    private static void Close(Session? session)
    {
        if (session is not null)
            _ = DatabaseHosts.CloseAfterAsync(Task.CompletedTask, session.Connection);
    }

    private static bool IsRecent(long? timestamp, TimeSpan period) => timestamp is { } at && Stopwatch.GetElapsedTime(at) < period;

    private Session? TakeIdle()
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _idle.TryDequeue(out var session);
            if (_idle.Count == 0)
                _exhaustedAt = Stopwatch.GetTimestamp();
            return session;
        }
    }

    /// <summary>Passes a connection to the caller that has waited longest, or keeps it. Call it under the lock.</summary>
    private void Offer(Session session)
    {
        if (_waiting.First is { } first)
        {
            _waiting.Remove(first);
            first.Value.SetResult(session);
        }
        else
        {
            _idle.Enqueue(session);
        }
    }

    /// <summary>Frees the place of a connection that is old or suspect. The last one stays open until the next attempt to open one has ended.</summary>
    private void Retire(Session session)
    {
        lock (_lock)
        {
            if (--_open == 0 && _retired is null && !_isDisposed)
            {
                _retired = session;
                return;
            }
        }

        Close(session);
    }

    private bool TryReserve()
    {
        lock (_lock)
        {
            if (_open + _opening >= size || (_open > 0 && IsRecent(_refusedAt, RefusalPause)))
                return false;
            _opening++;
            return true;
        }
    }

    /// <summary>Opens a reserved connection for the first caller that waits. Returns the failure, if any.</summary>
    private async Task<Exception?> AddAsync()
    {
        var server = hosts.Current;
        Session session;
        Session? retired;
        try
        {
            session = await hosts.OpenAsync(_lookupTurn).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            NoteRefusal(failure, isSameServer: server == hosts.Current);
            return failure;
        }

        lock (_lock)
        {
            _opening--;
            _open++;
            (retired, _retired) = (_retired, null);
        }

        Close(retired);
        Return(session);
        return null;
    }

    private void NoteRefusal(Exception failure, bool isSameServer)
    {
        Session? retired;
        lock (_lock)
        {
            _opening--;
            var isAtLimit = failure is PostgresException { SqlState: PostgresErrorCodes.TooManyConnections };
            if (isAtLimit && hosts.Current is { } current && _retired?.Server == current)
            {
                _open++;
                Offer(new Session(_retired.Connection, current, Stopwatch.GetTimestamp()));
                _retired = null;
            }

            if (_open > 0 && isSameServer)
                _refusedAt = Stopwatch.GetTimestamp();

            // PgBouncer reports a wrong password as a violation of the protocol.
            if (isAtLimit || failure is PostgresException { SqlState: ['2', '8', ..] or PostgresErrorCodes.ProtocolViolation })
                _deniedAt = Stopwatch.GetTimestamp();
            (retired, _retired) = (_retired, null);
        }

        Close(retired);
    }

    /// <summary>Waits in line for a connection. Returns null after a moment, or when the caller's own attempt has ended.</summary>
    private async Task<Session?> WaitAsync(Task? opening)
    {
        LinkedListNode<TaskCompletionSource<Session>> place;
        lock (_lock)
        {
            if (_idle.TryDequeue(out var returned))
                return returned;
            place = _waiting.AddLast(new TaskCompletionSource<Session>(TaskCreationOptions.RunContinuationsAsynchronously));
        }

        var next = place.Value.Task;
        Task ended = Task.WhenAny(next, opening is { IsCompleted: false } ? opening : next);
        await ended.WaitAsync(LookAgainAfter).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            if (!next.IsCompleted)
            {
                _waiting.Remove(place);
                return null;
            }
        }

        return await next.ConfigureAwait(false);
    }
}
