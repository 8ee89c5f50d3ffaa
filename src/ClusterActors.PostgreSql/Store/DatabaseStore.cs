using System.Buffers;
using Akka.Actor;
using Akka.Event;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Sessions;
using ClusterActors.Replication.Writes;
using ClusterActors.Rooms.PostgreSql;
using Microsoft.Extensions.Logging;
using Npgsql;
using static ClusterActors.PostgreSql.Store.StoreRows;

namespace ClusterActors.PostgreSql.Store;

/// <summary>
/// The fleet store in a table. To the <see cref="StoreRouterActor"/> it is the primary of the only partition, so limits, deadlines,
/// retries and the resets of watches are those of the embedded store.
/// </summary>
internal sealed class DatabaseStore : IDatabaseStore
{
    private const int MaxPageBytes = 1 << 20;

    private readonly WakeUpQueue<StoreResponse> _responses = new();
    private readonly IActorRef _router;
    private readonly StoreLock _lock;
    private readonly StoreWriter _writer;
    private readonly StatementQueue _reads;
    private readonly string _get;
    private readonly string _list;

    public DatabaseStore(FleetDatabase database, IActorRef router, ILoggingAdapter log, ILogger roomLog)
    {
        _router = router;
        Poller = new StorePoller(database, Respond, log);
        _lock = Poller.Lock;
        Rooms = new DatabaseRoomStore(database, Poller, roomLog);
        _reads = new StatementQueue(database.Data, connections: 2, writes: false);
        _writer = new StoreWriter(database, _lock, Respond, isCommitted =>
        {
            if (isCommitted)
                Poller.Announce();
            else
                Poller.WakeUp();
        });
        _get = $"SELECT ''::bytea, value, version, {Expiry} FROM {database.Schema}.clusteractors_store WHERE key = $1 AND {IsCurrent}";

        // No key has the byte 0xFF. The last column tells whether the page is full.
        _list = $"""
            SELECT key, value, version, expiry, place = $4 OR bytes >= {MaxPageBytes} FROM
                (SELECT *, row_number() OVER (ORDER BY key) AS place, sum(length(key) + length(value)) OVER (ORDER BY key) AS bytes FROM
                    (SELECT key, CASE WHEN $3 THEN value ELSE '' END AS value, version, {Expiry} AS expiry FROM {database.Schema}.clusteractors_store
                    WHERE key >= $1 AND key > $2 AND key < $1 || decode('ff', 'hex') AND {IsCurrent} ORDER BY key LIMIT $4) AS page) AS measured
            WHERE bytes - length(key) - length(value) < {MaxPageBytes} ORDER BY key
            """;
    }

    public StorePoller Poller { get; }

    public DatabaseRoomStore Rooms { get; }

    public string? Problem => Poller.Problem;

    public DateTimeOffset? LastBackup => Poller.LastBackup;

    public string? OutageOf(bool isWrite) => Poller.Outage ?? (isWrite && _writer.IsStalled ? "it does not commit writes" : null);

    public async Task<string?> RecordBackupAsync()
    {
        try
        {
            await _lock.ExecuteAsync(_lock.RecordBackup).ConfigureAwait(false);
            Poller.WakeUp();
            return null;
        }
        catch (NpgsqlException failure)
        {
            return Describe(failure);
        }
    }

    public void Execute(StoreRequest request)
    {
        if (request.Operation >= StoreOperation.WatchKey)
        {
            var name = WatchTable.NameOf(request.Key.Span, request.Operation is StoreOperation.WatchPrefix or StoreOperation.UnwatchPrefix);
            Poller.Watch(name, isWatched: request.Operation < StoreOperation.UnwatchKey);
        }

        if (request.Operation >= StoreOperation.UnwatchKey)
            return;
        if (Problem is { } problem)
        {
            Respond(StoreResponse.Failed(request.Id, StoreStatus.Retry, problem));
        }
        else if (WatchProbes.IsProbe(request))
        {
            Poller.Confirm(request);
        }
        else if (request.Operation >= StoreOperation.WatchKey)
        {
            Poller.Confirm(request);
            Poller.WakeUp();
        }
        else if (PartitionEndpoint.IsWrite(request))
        {
            _writer.Add(request);
        }
        else
        {
            _ = RespondAsync(request, request.Operation == StoreOperation.Get ? GetAsync(request) : ListAsync(request));
        }
    }

    public void Import(StoreRequest request)
    {
        if (Problem is null && Rooms.ImportAsync(request) is { } imported)
            _ = RespondAsync(request, imported);
        else
            Execute(request);
    }

    public IEnumerable<StoreResponse> Take() => _responses.Drain();

    public void Dispose()
    {
        Poller.Dispose();
        Rooms.Dispose();
        _writer.Dispose();
        _reads.Dispose();
    }

    private static StoreResponse EntryIn(NpgsqlDataReader row) => new(0, StoreStatus.Done)
    {
        Key = row.GetFieldValue<byte[]>(0),
        Value = row.GetFieldValue<byte[]>(1),
        Version = ToVersion(row.GetInt64(2)),
        Number = row.GetInt64(3),
    };

    private void Respond(StoreResponse response)
    {
        _responses.Add(response);
        if (_responses.ClaimWakeUp())
            _router.Tell(PartitionEndpoint.Responded.Instance, ActorRefs.NoSender);
    }

    private async Task RespondAsync(StoreRequest request, Task<StoreResponse> response)
    {
        try
        {
            Respond(await response.ConfigureAwait(false) with { Id = request.Id });
        }
        catch (Exception failure)
        {
            Respond(StoreResponse.Failed(request.Id, PartitionEndpoint.IsWrite(request) ? StoreStatus.Unknown : StoreStatus.Retry, Describe(failure)));
            Poller.WakeUp();
        }
    }

    private async Task<StoreResponse> GetAsync(StoreRequest request)
    {
        var rows = await _reads.ExecuteAsync(new Statement(_get, () => [Value(request.Key)], EntryIn), CancellationToken.None).ConfigureAwait(false);
        return rows is [StoreResponse entry] ? entry : new StoreResponse(0, StoreStatus.NotFound);
    }

    private async Task<StoreResponse> ListAsync(StoreRequest request)
    {
        var list = new Statement(
            _list,
            () => [Value(request.Key), Value(request.Value), Value(request.Operation == StoreOperation.ListEntries), Value(request.Number)],
            row => (EntryIn(row), row.GetBoolean(4)));
        var page = new ArrayBufferWriter<byte>();
        var hasMore = false;
        foreach (var (entry, isFull) in (await _reads.ExecuteAsync(list, CancellationToken.None).ConfigureAwait(false)).Cast<(StoreResponse, bool)>())
        {
            StoreCodec.Write(page, entry);
            hasMore = isFull;
        }

        return new StoreResponse(0, StoreStatus.Done) { Value = page.WrittenMemory, Number = hasMore ? 1 : 0 };
    }
}
