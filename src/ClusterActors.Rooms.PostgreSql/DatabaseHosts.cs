using System.Diagnostics;
using System.Net.Sockets;
using System.Transactions;
using ClusterActors.Core.Certificates;
using ClusterActors.Core.Telemetry;
using ClusterActors.Transport.Dialing;
using Npgsql;

namespace ClusterActors.Rooms.PostgreSql;

/// <summary>The server that accepts writes. A new object with the same values means that the earlier connections are suspect.</summary>
/// <param name="Source">Opens connections to its host.</param>
/// <param name="StartedAt">When its process started, which tells the servers behind one name apart.</param>
internal sealed record Primary(NpgsqlDataSource Source, string StartedAt);

/// <summary>An open connection, its server, and the timestamp of its opening.</summary>
internal sealed record Session(NpgsqlConnection Connection, Primary Server, long OpenedAt);

/// <summary>
/// Follows the primary through failovers. When a statement fails or is slow, it asks the hosts on new connections, and stays with the
/// current one if that still accepts writes. A search that finds nothing changes nothing, so connections that work are kept. Thread-safe.
/// </summary>
/// <remarks>Npgsql's own choice waits for a silent host on every attempt, and avoids a healthy one after a single ended connection.</remarks>
internal sealed class DatabaseHosts : IDisposable
{
    public const string ReadOnly = "The server is read-only";

    /// <summary>The SQL expression for <see cref="Primary.StartedAt"/>.</summary>
    public const string StartTime = "extract(epoch FROM pg_postmaster_start_time())::text";

    private const string Identify = $"SELECT CASE current_setting('transaction_read_only') WHEN 'off' THEN {StartTime} END";

    private const string NoAnswer = "The server or the password provider does not answer";
    private const string Replaced = "The server does not answer, and another one has become the primary";

    private const string LimitRemedy =
        "raise max_connections or the CONNECTION LIMIT of the role or database, lower postgreSql.maxConnections, or use PgBouncer";

    public static readonly TimeSpan SlowAfter = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(500);

    // Npgsql's own timeout does not cover a password provider.
    private static readonly TimeSpan MinOpenLimit = TimeSpan.FromSeconds(12);

    private readonly NpgsqlDataSource[] _sources;
    private readonly Dictionary<NpgsqlDataSource, NamedHost> _named = [];
    private readonly NpgsqlDataSource? _borrowed;
    private readonly Activity? _unsampled;
    private readonly TimeSpan _openLimit;
    private volatile bool _lacksUnicode;

    // Guards the fields below. Only the volatile ones may be read without it.
    private readonly Lock _lock = new();
    private volatile Primary? _current;
    private volatile int _generation;
    private Lazy<Task<Primary>>? _search;
    private volatile bool _hasFailed;
    private long _foundAt;

    /// <summary>Connects to the hosts of a connection string from <see cref="ConnectionDefaults.Parse"/>.</summary>
    public DatabaseHosts(
        NpgsqlConnectionStringBuilder settings, Action<NpgsqlDataSourceBuilder>? configure = null, NameLookup? names = null, TimeProvider? lookupTime = null)
    {
        HomeDirectory.Ensure();
        var builders = ConnectionDefaults.CreateBuilders(settings, configure);
        _sources = [.. builders.Select(builder => builder.Build())];
        _openLimit = TimeSpan.FromSeconds(Math.Max(settings.Timeout, MinOpenLimit.TotalSeconds));
        Lifetime = settings.ConnectionLifetime > 0 ? TimeSpan.FromSeconds(settings.ConnectionLifetime) : null;
        SpareLifetime = TimeSpan.FromSeconds(settings.ConnectionIdleLifetime);
        PreparesStatements = new NpgsqlConnectionStringBuilder(_sources[0].ConnectionString).MaxAutoPrepare > 0;
        var timeout = settings.Timeout > 0 ? TimeSpan.FromSeconds(settings.Timeout) : _openLimit;
        foreach (var (source, builder) in _sources.Zip(builders))
        {
            if (NamedHost.NameIn(builder.ConnectionStringBuilder.Host) is not { } name)
                continue;
            _named[source] = new NamedHost(
                name, timeout, names ?? NamedHost.CreateResolver(), lookupTime ?? TimeProvider.System, () => ConnectionDefaults.CreateExtendedSource(builder));
        }
    }

    /// <summary>Borrows connections from the application's data source, which it does not dispose of.</summary>
    public DatabaseHosts(NpgsqlDataSource source)
    {
        HomeDirectory.Ensure();
        _sources = [source is NpgsqlMultiHostDataSource several ? several.WithTargetSession(TargetSessionAttributes.ReadWrite) : source];

        // That source tries its hosts one after another.
        var settings = new NpgsqlConnectionStringBuilder(source.ConnectionString);
        _openLimit = MinOpenLimit + TimeSpan.FromSeconds(settings.Timeout * (settings.Host ?? "").AsSpan().Count(','));
        _unsampled = StartUnsampled();
        _borrowed = source;
        SpareLifetime = SlowAfter;
        PreparesStatements = settings.MaxAutoPrepare > 0;
    }

    /// <summary>The primary that was found last; null before the first.</summary>
    public Primary? Current => _current;

    /// <summary>How often the connections were replaced, because one has failed or the primary has changed.</summary>
    public int Generation => _generation;

    /// <summary>Whether the database has an encoding such as LATIN1, which rejects most characters. False before the first connection.</summary>
    public bool LacksUnicode => _lacksUnicode;

    /// <summary>How long a connection may be used; null for ever.</summary>
    public TimeSpan? Lifetime { get; }

    /// <summary>How long a pool keeps connections that it does not need.</summary>
    public TimeSpan SpareLifetime { get; }

    /// <summary>Whether the connections have <c>Max Auto Prepare</c>.</summary>
    public bool PreparesStatements { get; }

    /// <summary>Why a name lookup delays new connections to the primary; null if none does.</summary>
    public string? LookupProblem => _current is { } server
        ? _named.GetValueOrDefault(server.Source)?.Problem
        : _named.Values.Select(host => host.Problem).FirstOrDefault(problem => problem is not null);

    /// <summary>Receives the reason and the remedy whenever a server refuses a connection because of a limit.</summary>
    public Action<string>? OnLimit { get; set; }

    /// <summary>Closes a connection as soon as its abandoned operation has ended.</summary>
    public static async Task CloseAfterAsync(Task operation, NpgsqlConnection connection)
    {
        await operation.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await connection.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Gives the spans of the calling async method a parent that is not sampled, if the application's data source creates any.</summary>
    public void LeaveTraces() => Activity.Current = _unsampled;

    /// <summary>Searches in the background, because a server has failed or is slow.</summary>
    /// <param name="server">The server.</param>
    /// <param name="hasFailed">Whether an open connection has failed. The others are then replaced, if a new one can be opened.</param>
    public void Suspect(Primary? server, bool hasFailed)
    {
        lock (_lock)
        {
            if (!ReferenceEquals(server, _current) || (!hasFailed && Stopwatch.GetElapsedTime(_foundAt) < SlowAfter))
                return;
            _hasFailed |= hasFailed;
        }

        _ = ObserveAsync(SearchAsync());

        static async Task ObserveAsync(Task search) => await search.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Waits for an operation, unless it is slow and another server has become the primary.</summary>
    public async Task WaitAsync(Task operation, Primary server, CancellationToken cancellation)
    {
        for (var pause = SlowAfter; ; pause = Step)
        {
            await operation.WaitAsync(pause, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (operation.IsCompleted)
                break;
            cancellation.ThrowIfCancellationRequested();
            if (server != _current)
                throw new NpgsqlException(Replaced);
            Suspect(_current, hasFailed: false);
        }

        await operation.ConfigureAwait(false);
    }

    /// <summary>Opens a connection to the primary. The caller closes it.</summary>
    /// <param name="turn">Admits one caller at a time while lookups are slow, so that a pool does not delay all other lookups of the name.</param>
    public async Task<Session> OpenAsync(SemaphoreSlim? turn = null)
    {
        var server = _current ?? await SearchAsync().ConfigureAwait(false);
        try
        {
            // A restart, or a name that leads elsewhere now, must not leave the connections on two servers. A failure must change the
            // generation even if the search after it was refused.
            var session = await OpenAsync(server.Source, server, turn).ConfigureAwait(false);
            var current = (session.Server != server || _hasFailed) && ReferenceEquals(server, _current) ? Adopt(session.Server) : _current!;
            return session.Server == current ? session with { Server = current } : session;
        }
        catch
        {
            Suspect(server, hasFailed: false);
            throw;
        }
    }

    public void Dispose()
    {
        foreach (var source in _borrowed is null ? _sources : [])
            source.Dispose();
        foreach (var host in _named.Values)
            host.Dispose();
    }

    // An application's data source with several hosts wraps the failure of each.
    private static PostgresException? LimitIn(Exception failure) =>
        ((failure.InnerException as AggregateException)?.InnerExceptions.AsEnumerable() ?? [failure])
            .OfType<PostgresException>().FirstOrDefault(error => error.SqlState == PostgresErrorCodes.TooManyConnections);

    private static bool IsOfLookup(Exception failure) =>
        failure.GetBaseException() is SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData };

    private static Activity StartUnsampled()
    {
        var ambient = Activity.Current;
        var span = new Activity("clusteractors").SetParentId(ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom());
        try
        {
            span.Start();
        }
        catch (Exception failure)
        {
            // A listener of all sources hears this span too. It has started all the same.
            ListenerFailures.Report(TelemetrySignal.Traces, failure);
        }

        Activity.Current = ambient;
        return span;
    }

    private async Task<string> IdentifyAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        LeaveTraces();
        await connection.OpenAsync(cancellation).ConfigureAwait(false);
        _lacksUnicode = connection.PostgresParameters.GetValueOrDefault("server_encoding") is not (null or "UTF8");
        await using var command = new NpgsqlCommand(Identify, connection) { CommandTimeout = 5 };
        if (await command.ExecuteScalarAsync(cancellation).ConfigureAwait(false) is string startedAt)
            return startedAt;

        // After a switchover the name leads to the new primary, but the connections in the application's pool do not.
        _borrowed?.Clear();
        throw new NpgsqlException(ReadOnly);
    }

    private async Task<Session> OpenAsync(NpgsqlDataSource source, Primary? server, SemaphoreSlim? turn)
    {
        if (!_named.TryGetValue(source, out var host))
            return await ConnectAsync(source, server, extended: null).ConfigureAwait(false);
        if (!host.IsSlow)
        {
            // The attempt waits for the measurement only after a failure that the lookup can have caused.
            var measurement = host.MeasureAsync();
            try
            {
                return await ConnectAsync(source, server, extended: null).ConfigureAwait(false);
            }
            catch (Exception failure) when (host.Problem is not null || IsOfLookup(failure))
            {
                await WaitForLookupAsync(measurement, server, CancellationToken.None).ConfigureAwait(false);
                if (await measurement.ConfigureAwait(false) is { } problem)
                    throw new NpgsqlException(problem);
                if (!host.IsSlow)
                    throw;
            }
        }

        if (turn is not null && !await turn.WaitAsync(_openLimit).ConfigureAwait(false))
            throw new NpgsqlException(host.Problem ?? NoAnswer);
        var started = Stopwatch.GetTimestamp();
        try
        {
            return await ConnectAsync(source, server, host.Extended).ConfigureAwait(false);
        }
        finally
        {
            host.NoteAttempt(Stopwatch.GetElapsedTime(started));
            turn?.Release();
        }
    }

    /// <summary>Waits for an operation with a lookup, unless another host has become the primary. A new attempt at the same name would be no faster.</summary>
    private async Task WaitForLookupAsync(Task operation, Primary? server, CancellationToken cancellation)
    {
        for (var pause = SlowAfter; server is not null && _sources.Length > 1; pause = Step)
        {
            await operation.WaitAsync(pause, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (operation.IsCompleted || cancellation.IsCancellationRequested)
                break;
            if (server.Source != _current!.Source)
                throw new NpgsqlException(Replaced);
            Suspect(_current, hasFailed: false);
        }

        await operation.WaitAsync(cancellation).ConfigureAwait(false);
    }

    private async Task<Session> ConnectAsync(NpgsqlDataSource source, Primary? server, NpgsqlDataSource? extended)
    {
        // An application's TransactionScope must not capture the connection.
        using var scope = new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);
        using var limit = new CancellationTokenSource(extended is null ? _openLimit : _openLimit + NamedHost.ExtraTime);
        var connection = (extended ?? source).CreateConnection();
        var opening = IdentifyAsync(connection, limit.Token);
        try
        {
            var waiting = server is null || extended is not null ? WaitForLookupAsync(opening, server, limit.Token) : WaitAsync(opening, server, limit.Token);
            await waiting.ConfigureAwait(false);
            return new Session(connection, new Primary(source, await opening.ConfigureAwait(false)), Stopwatch.GetTimestamp());
        }
        catch (Exception failure)
        {
            _ = CloseAfterAsync(opening, connection);
            if (failure is OperationCanceledException)
                throw new NpgsqlException(NoAnswer, failure);
            if (LimitIn(failure) is not { } refusal)
                throw;
            var explained = $"{refusal.MessageText}; {LimitRemedy}";
            OnLimit?.Invoke(explained);
            throw new PostgresException(explained, refusal.Severity, refusal.InvariantSeverity, refusal.SqlState);
        }
    }

    private Task<Primary> SearchAsync()
    {
        // Lazy, so that the search begins outside the lock.
        Lazy<Task<Primary>> search;
        lock (_lock)
        {
            if (_search is null or { IsValueCreated: true, Value.IsCompleted: true })
                _search = new(FindAsync);
            search = _search;
        }

        return search.Value;
    }

    private async Task<Primary> FindAsync()
    {
        // The current host has a head start. While a silent host keeps the search open, the others are asked again.
        using var ended = new CancellationTokenSource();
        var sources = _sources.OrderBy(source => source != _current?.Source).ToList();
        var first = sources.Select((source, rank) => ProbeAsync(source, rank * Step, ended.Token)).ToList();
        var latest = first.ToList();
        for (var pending = first.ToList(); pending.Count > 0;)
        {
            var probe = await Task.WhenAny(pending).ConfigureAwait(false);
            if (await probe.ConfigureAwait(false) is ({ } found, _))
            {
                await ended.CancelAsync().ConfigureAwait(false);
                return Adopt(found);
            }

            pending.Remove(probe);
            var index = latest.IndexOf(probe);
            if (first.Exists(attempt => !attempt.IsCompleted))
                pending.Add(latest[index] = ProbeAsync(sources[index], Step, ended.Token));
        }

        var failures = (await Task.WhenAll(latest).ConfigureAwait(false)).Select(probe => probe.Failure!).ToList();
        throw failures is [var only] ? only
            : new NpgsqlException($"No host accepts writes: {string.Join("; ", failures.Select(failure => failure.Message.TrimEnd('.')))}");
    }

    private Primary Adopt(Primary found)
    {
        lock (_lock)
        {
            _foundAt = Stopwatch.GetTimestamp();
            if (!_hasFailed && found == _current)
                return _current;
            _hasFailed = false;
            if (_current is null)
                return _current = found;
        }

        // The application's idle connections may lead to the previous server. They must be gone before a caller sees the new one.
        _borrowed?.Clear();
        lock (_lock)
        {
            _current = found;
            _generation++;
            return found;
        }
    }

    private async Task<(Primary? Found, Exception? Failure)> ProbeAsync(NpgsqlDataSource source, TimeSpan delay, CancellationToken ended)
    {
        try
        {
            await Task.Delay(delay, ended).ConfigureAwait(false);
            var session = await OpenAsync(source, server: null, turn: null).ConfigureAwait(false);
            await session.Connection.DisposeAsync().ConfigureAwait(false);
            return (session.Server, null);
        }
        catch (Exception failure)
        {
            (_borrowed as NpgsqlMultiHostDataSource)?.ClearDatabaseStates();
            return (null, failure);
        }
    }
}
