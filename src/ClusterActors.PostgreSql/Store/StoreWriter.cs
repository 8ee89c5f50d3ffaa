using System.Diagnostics;
using System.Threading.Channels;
using ClusterActors.Actors.FleetStore;
using ClusterActors.Protocol.Partitions;
using Npgsql;
using static ClusterActors.PostgreSql.StoreRows;

namespace ClusterActors.PostgreSql;

/// <summary>
/// Applies the writes that are waiting with one call of <c>clusteractors_store_write</c>, so that they share a round trip and a sync.
/// One batch is in flight at a time, which keeps the writes in order. Thread-safe.
/// </summary>
internal sealed class StoreWriter : IDisposable
{
    private const int MaxBatch = 256;
    private const int MaxBatchBytes = 4 << 20;

    private static readonly TimeSpan CheckAfter = TimeSpan.FromMilliseconds(20);

    // Beyond all of Npgsql's timeouts.
    private static readonly TimeSpan AbandonAfter = TimeSpan.FromSeconds(30);

    private readonly Channel<StoreRequest> _waiting = Channel.CreateBounded<StoreRequest>(new BoundedChannelOptions(StoreRouter.MaxCalls) { SingleReader = true });
    private readonly FleetDatabase _database;
    private readonly Action<StoreResponse> _respond;
    private readonly Action<bool> _ended;
    private long _committedAt;

    /// <param name="database">The database.</param>
    /// <param name="respond">Receives one response for each write.</param>
    /// <param name="ended">Called after each batch, with whether it was committed.</param>
    public StoreWriter(FleetDatabase database, Action<StoreResponse> respond, Action<bool> ended)
    {
        (_database, _respond, _ended) = (database, respond, ended);
        _ = RunAsync();
    }

    /// <summary>Returns the statement for a batch. Even an empty one removes expired entries and old changes.</summary>
    public static NpgsqlCommand CommandOf(FleetDatabase database, List<StoreRequest> batch) => new($"SELECT * FROM {database.Schema}.clusteractors_store_write($1, $2, $3, $4, $5, $6)")
    {
        Parameters =
        {
            Column(batch, write => write.Operation switch { StoreOperation.Put => "put", StoreOperation.Remove => "remove", _ => "add" }),
            Column(batch, write => write.Key),
            Column(batch, write => write.Value),
            Column(batch, write => write.Operation == StoreOperation.Add || write.Condition.IsAny ? (long?)null : write.Condition.Version is { } version ? ToColumn(version) : 0),
            Column(batch, write => write.LifetimeMs),
            Column(batch, write => write.Number),
        },
    };

    public void Add(StoreRequest write)
    {
        if (!_waiting.Writer.TryWrite(write))
            _respond(StoreResponse.Failed(write.Id, StoreStatus.Retry, "too many writes are waiting"));
    }

    public void Dispose() => _waiting.Writer.TryComplete();

    private static NpgsqlParameter<T[]> Column<T>(List<StoreRequest> batch, Func<StoreRequest, T> select) => Value(batch.Select(select).ToArray());

    private static StoreResponse ResponseOf(StoreRequest write, NpgsqlDataReader row) => row.GetString(0) switch
    {
        "done" => new StoreResponse(write.Id, StoreStatus.Done) { Version = ToVersion(row.GetInt64(1)), Number = row.GetInt64(2) },
        "conflict" => new StoreResponse(write.Id, StoreStatus.Conflict) { Version = row.IsDBNull(1) ? null : ToVersion(row.GetInt64(1)) },
        "missing" => new StoreResponse(write.Id, StoreStatus.NotFound),
        "overflow" => StoreResponse.Failed(write.Id, StoreStatus.Invalid, FormattableString.Invariant($"the sum of {row.GetInt64(2)} and {write.Number} is not a 64-bit integer")),
        _ => StoreResponse.Failed(write.Id, StoreStatus.Invalid, "its value is not a 64-bit integer"),
    };

    private async Task RunAsync()
    {
        while (await _waiting.Reader.WaitToReadAsync().ConfigureAwait(false))
        {
            var batch = new List<StoreRequest>();
            var status = StoreStatus.Retry;
            try
            {
                var connection = await ConnectAsync().WaitAsync(AbandonAfter).ConfigureAwait(false);
                for (var bytes = 0; batch.Count < MaxBatch && bytes < MaxBatchBytes && _waiting.Reader.TryRead(out var write); bytes += write.Key.Length + write.Value.Length)
                    batch.Add(write);
                status = StoreStatus.Unknown;
                (await CommitAsync(connection, batch).WaitAsync(AbandonAfter).ConfigureAwait(false)).ForEach(_respond);
                _committedAt = Stopwatch.GetTimestamp();
                _ended(true);
            }
            catch (Exception failure)
            {
                // After an ERROR the server has rolled the batch back. After anything else it may have committed it.
                Fail(batch, failure is PostgresException { InvariantSeverity: "ERROR" } ? StoreStatus.Retry : status, Describe(failure));
                _ended(false);
            }
        }
    }

    /// <summary>Fails a batch. The writes behind it go back to the router too, which knows their deadlines.</summary>
    private void Fail(List<StoreRequest> batch, StoreStatus status, string reason)
    {
        foreach (var write in batch)
            _respond(StoreResponse.Failed(write.Id, status, reason));
        for (var count = _waiting.Reader.Count; count > 0 && _waiting.Reader.TryRead(out var write); count--)
            _respond(StoreResponse.Failed(write.Id, StoreStatus.Retry, reason));
    }

    /// <summary>Returns a connection. After a pause it checks it first, because a batch that is sent on a dead one has an unknown outcome.</summary>
    private async Task<NpgsqlConnection> ConnectAsync()
    {
        await _database.OpenAsync(CancellationToken.None).ConfigureAwait(false);
        var connection = await _database.Data.OpenConnectionAsync().ConfigureAwait(false);
        try
        {
            if (Stopwatch.GetElapsedTime(_committedAt) < CheckAfter)
                return connection;
            await using var check = new NpgsqlCommand("SELECT 1", connection) { CommandTimeout = 2 };
            await check.ExecuteNonQueryAsync().ConfigureAwait(false);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Applies a batch, and closes the connection.</summary>
    private async Task<List<StoreResponse>> CommitAsync(NpgsqlConnection connection, List<StoreRequest> batch)
    {
        await using var owned = connection;
        await using var command = CommandOf(_database, batch);
        command.Connection = connection;
        await using var rows = await command.ExecuteReaderAsync().ConfigureAwait(false);
        var responses = new List<StoreResponse>(batch.Count);
        while (await rows.ReadAsync().ConfigureAwait(false))
            responses.Add(ResponseOf(batch[responses.Count], rows));

        // This waits for the commit.
        await rows.NextResultAsync().ConfigureAwait(false);
        return responses;
    }
}
