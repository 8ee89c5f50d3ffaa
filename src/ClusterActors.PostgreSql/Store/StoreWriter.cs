using System.Diagnostics;
using System.Threading.Channels;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Rooms.PostgreSql;
using Npgsql;
using static ClusterActors.PostgreSql.Store.StoreRows;

namespace ClusterActors.PostgreSql.Store;

/// <summary>
/// Applies the writes that are waiting with one call of <c>clusteractors_store_write</c>, so that they share a round trip and a sync.
/// One batch is in flight at a time, which keeps the writes in order. P1 to P9 are the rules in
/// <c>src/ClusterActors.PostgreSql/RULES.md</c>. Thread-safe.
/// </summary>
internal sealed class StoreWriter : IDisposable
{
    private const int MaxBatch = 256;
    private const int MaxBatchBytes = 4 << 20;

    private static readonly TimeSpan CheckAfter = TimeSpan.FromMilliseconds(20);

    // P2: a batch of so few writes that takes this long has mostly waited, and the next one will wait too.
    private const int FewWrites = 64;
    private static readonly TimeSpan CrowdedAfter = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan GatherFor = TimeSpan.FromMilliseconds(1);

    // Beyond Npgsql's timeouts, unless the application has changed them.
    private static readonly TimeSpan AbandonAfter = TimeSpan.FromSeconds(30);

    private readonly Channel<StoreRequest> _waiting = Channel.CreateBounded<StoreRequest>(
        new BoundedChannelOptions(StoreRouter.MaxCalls) { SingleReader = true });
    private readonly FleetDatabase _database;
    private readonly StoreLock _lock;
    private readonly Action<StoreResponse> _respond;
    private readonly Action<bool> _ended;
    private long _committedAt;

    // The timestamp of the batch in flight, or 0.
    private long _sentAt;

    /// <param name="database">The database.</param>
    /// <param name="storeLock">The lock that each batch takes.</param>
    /// <param name="respond">Receives one response for each write.</param>
    /// <param name="ended">Called after each batch, with whether it was committed.</param>
    public StoreWriter(FleetDatabase database, StoreLock storeLock, Action<StoreResponse> respond, Action<bool> ended)
    {
        _database = database;
        _lock = storeLock;
        _respond = respond;
        _ended = ended;
        _ = RunAsync();
    }

    /// <summary>Whether a batch has waited for seconds, for example for a lock or for the synchronous standby.</summary>
    public bool IsStalled => Volatile.Read(ref _sentAt) is not 0 and var at && Stopwatch.GetElapsedTime(at) > DatabaseHosts.SlowAfter;

    /// <summary>Returns the arguments of a sweep (P6), which removes expired entries and old changes from a time in Unix microseconds on.</summary>
    public static NpgsqlParameter[] SweepFrom(long time) =>
        ParametersOf([new StoreRequest(0, StoreOperation.Remove, 0, new byte[] { 0xFF }) { Number = time }]);

    public void Add(StoreRequest write)
    {
        if (!_waiting.Writer.TryWrite(write))
            _respond(StoreResponse.Failed(write.Id, StoreStatus.Retry, "too many writes are waiting"));
    }

    public void Dispose() => _waiting.Writer.TryComplete();

    private static NpgsqlParameter[] ParametersOf(List<StoreRequest> batch) =>
    [
        Column(batch, write => write.Operation switch { StoreOperation.Put => "put", StoreOperation.Remove => "remove", _ => "add" }),
        Column(batch, write => write.Key),
        Column(batch, write => write.Value),
        Column(batch, write => write.Operation == StoreOperation.Add || write.Condition.IsAny ? (long?)null
            : write.Condition.Version is { } version ? ToColumn(version) : 0),
        Column(batch, write => write.LifetimeMs),
        Column(batch, write => write.Number),
    ];

    private static NpgsqlParameter<T[]> Column<T>(List<StoreRequest> batch, Func<StoreRequest, T> select) => Value(batch.Select(select).ToArray());

    private static StoreResponse ResponseOf(StoreRequest write, NpgsqlDataReader row) => row.GetString(0) switch
    {
        "done" => new StoreResponse(write.Id, StoreStatus.Done) { Version = ToVersion(row.GetInt64(1)), Number = row.GetInt64(2) },
        "conflict" => new StoreResponse(write.Id, StoreStatus.Conflict) { Version = row.IsDBNull(1) ? null : ToVersion(row.GetInt64(1)) },
        "missing" => new StoreResponse(write.Id, StoreStatus.NotFound),
        "overflow" => StoreResponse.Failed(
            write.Id, StoreStatus.Invalid, FormattableString.Invariant($"the sum of {row.GetInt64(2)} and {write.Number} is not a 64-bit integer")),
        _ => StoreResponse.Failed(write.Id, StoreStatus.Invalid, "its value is not a 64-bit integer"),
    };

    /// <summary>Names the cause of a failure if waiting does not help. On a full disk, a removal may succeed without the other writes (P7).</summary>
    private static string? LastingCause(Exception failure, StoreRequest write) => (failure as PostgresException)?.SqlState switch
    {
        PostgresErrorCodes.DiskFull when write.Operation != StoreOperation.Remove => "the disk of PostgreSQL is full",
        PostgresErrorCodes.InsufficientPrivilege => "the role lacks one of the grants that schema.sql lists",
        _ => null,
    };

    private async Task RunAsync()
    {
        while (await _waiting.Reader.WaitToReadAsync().ConfigureAwait(false))
        {
            var batch = new List<StoreRequest>();
            try
            {
                var started = Stopwatch.GetTimestamp();
                Volatile.Write(ref _sentAt, started);
                var responses = await CommitAsync(batch).ConfigureAwait(false);
                Volatile.Write(ref _sentAt, 0);
                var callers = batch.Count + _waiting.Reader.Count;
                responses.ForEach(_respond);
                _committedAt = Stopwatch.GetTimestamp();
                _ended(true);

                // P2: the next writes of these callers would otherwise miss the next batch, and wait for two turns.
                if (callers is > 1 and <= FewWrites && Stopwatch.GetElapsedTime(started) > CrowdedAfter)
                    await Task.Delay(GatherFor).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                Volatile.Write(ref _sentAt, 0);
                Fail(batch, failure);
                _ended(false);
                if (StoreLock.IsTimeout(failure))
                    await _lock.EndStalledAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>Fails a batch. The writes behind it go back to the router too, which knows their deadlines.</summary>
    private void Fail(List<StoreRequest> batch, Exception failure)
    {
        var reason = Describe(failure);
        var status = PooledCommand.IsRollback(failure) ? StoreStatus.Retry : StoreStatus.Unknown;

        foreach (var write in batch)
        {
            _respond(status == StoreStatus.Retry && LastingCause(failure, write) is { } cause
                ? StoreResponse.Failed(write.Id, StoreStatus.Unavailable, $"{cause}: {reason}")
                : StoreResponse.Failed(write.Id, status, reason));
        }

        for (var count = _waiting.Reader.Count; count > 0 && _waiting.Reader.TryRead(out var write); count--)
            _respond(StoreResponse.Failed(write.Id, StoreStatus.Retry, reason));
    }

    /// <summary>Fills a batch with the waiting writes, and applies it. The batch is still empty if nothing was sent.</summary>
    private async Task<List<StoreResponse>> CommitAsync(List<StoreRequest> batch)
    {
        await _database.OpenAsync(CancellationToken.None).ConfigureAwait(false);
        await using var command = _database.Data.CreateCommand(_lock.Write);

        // A batch that is sent on a dead connection has an unknown outcome, so the connection is checked after a pause.
        await command.ConnectAsync(checks: Stopwatch.GetElapsedTime(_committedAt) >= CheckAfter).ConfigureAwait(false);
        for (var bytes = 0; batch.Count < MaxBatch && bytes < MaxBatchBytes && _waiting.Reader.TryRead(out var write);)
        {
            batch.Add(write);
            bytes += write.Key.Length + write.Value.Length;
        }

        command.Parameters.AddRange(ParametersOf(batch));
        using var abandon = new CancellationTokenSource(AbandonAfter);
        await using var rows = await command.ExecuteReaderAsync(abandon.Token).ConfigureAwait(false);
        var responses = new List<StoreResponse>(batch.Count);
        while (await rows.ReadAsync(abandon.Token).ConfigureAwait(false))
            responses.Add(ResponseOf(batch[responses.Count], rows));

        // This waits for the commit.
        await rows.NextResultAsync(abandon.Token).ConfigureAwait(false);
        return responses;
    }
}
