using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;
using ClusterActors.Rooms.PostgreSql;
using ClusterActors.Rooms.Storage;
using ClusterActors.Store.Log;
using Npgsql;
using static ClusterActors.PostgreSql.Store.StoreRows;

namespace ClusterActors.PostgreSql.Store;

/// <summary>
/// Serves <c>backup export</c> (PROTOCOL.md section 4.10). One statement reads the entries, rooms and alarms, so they are one snapshot.
/// It holds a connection for long, so it has one outside the pool of the rooms, and the actor serves one link at a time. The end of the link
/// cancels the statement. The actor has no children and one behavior.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The source of a link is disposed of when its statement has ended.")]
internal sealed class ExportActor(FleetDatabase database, string node) : UntypedActor
{
    private sealed record Page(IActorRef Link, BackupMessage.Fetched? Entries, Exception? Failure) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private const int PageBytes = 1 << 20;
    private const int SortSeconds = 600;

    // The role's limits are meant for the application's statements. The second one exists since PostgreSQL 17. Compiling would only delay the first row.
    private const string Prepare = """
        SELECT set_config(name, '0', true) FROM pg_settings WHERE name IN ('statement_timeout', 'transaction_timeout', 'jit')
        """;

    // Rooms and alarms get the keys that they have in an embedded store. See FleetRoomStore. No index has the order of those keys, so the server
    // sorts them, and then looks up each value as it sends the row. OFFSET keeps it from joining first, which would sort the values too.
    private readonly string _select = $$"""
        SELECT sorted.key, found.value, {{Expiry}},
            (SELECT {{LastVersion(database.Schema)}} FROM {{database.Schema}}.clusteractors_store_clock AS clock)
        FROM (
            SELECT key, NULL::text COLLATE "C" AS type, NULL::text COLLATE "C" AS id, false AS is_alarm FROM {{database.Schema}}.clusteractors_store
            UNION ALL SELECT convert_to('$rooms/state/' || type || '/'
                || CASE type WHEN '{{SegmentRecords.Type}}' THEN id ELSE replace(replace(id, '%', '%25'), '{', '%7B') END, 'UTF8'), type, id, false
                FROM {{database.Schema}}.clusteractors_rooms
            UNION ALL SELECT convert_to('$rooms/alarms/{' || shard || '}/' || lpad(to_hex(due), 12, '0') || '/' || lpad(to_hex(token), 16, '0'), 'UTF8'),
                type, id, true FROM {{database.Schema}}.clusteractors_room_alarms
            ORDER BY key OFFSET 0) AS sorted,
        LATERAL (
            SELECT value, expires_at FROM {{database.Schema}}.clusteractors_store WHERE sorted.type IS NULL AND key = sorted.key
            UNION ALL SELECT convert_to(record::text, 'UTF8'), expires_at FROM {{database.Schema}}.clusteractors_rooms
                WHERE NOT sorted.is_alarm AND type = sorted.type AND id = sorted.id
            UNION ALL SELECT convert_to(sorted.type || '/' || sorted.id, 'UTF8'), NULL WHERE sorted.is_alarm
            OFFSET 0) AS found
        WHERE {{IsCurrent}} ORDER BY sorted.key
        """;

    private CancellationTokenSource? _ended;
    private IActorRef? _link;
    private IAsyncEnumerator<BackupMessage.Fetched>? _pages;
    private Task<Page>? _reading;

    public static Props Props(FleetDatabase database, string node) => Akka.Actor.Props.Create(() => new ExportActor(database, node));

    protected override void PostStop() => End();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case PeerLinkEvents.Offered offered when _link is not null:
                offered.Link.Tell(new PeerLinkCommands.Refuse(FailureCode.NoCapacity, $"{node} is serving another export"));
                break;
            case PeerLinkEvents.Offered offered:
                _ended = new CancellationTokenSource();
                (_link, _pages) = (Context.Watch(offered.Link), ReadAsync(_ended.Token).GetAsyncEnumerator());
                _link.Tell(new PeerLinkCommands.Accept(Self, node));
                break;
            case PeerLinkEvents.Came received:
                if (received.Message is BackupMessage.FetchEntries && received.Link.Equals(_link) && _reading is not { IsCompleted: false })
                    (_reading = NextAsync(_link, _pages!)).PipeTo(Self);
                else
                    received.Link.Tell(new PeerLinkCommands.Close("this link serves one request for entries at a time"));
                received.Taken();
                break;
            case Page page:
                page.Link.Tell(
                    page.Entries is { } entries ? new PeerLinkCommands.Send(entries) : new PeerLinkCommands.Close($"PostgreSQL: {Describe(page.Failure!)}"));
                break;
            case Terminated:
                End();
                break;
            case PeerLinkEvents.Opened or PeerLinkEvents.Ended:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static async Task<Page> NextAsync(IActorRef link, IAsyncEnumerator<BackupMessage.Fetched> pages)
    {
        try
        {
            return new Page(
                link, await pages.MoveNextAsync().ConfigureAwait(false) ? pages.Current : new(FetchKind.Entries, default, HasMore: false, default), null);
        }
        catch (Exception failure)
        {
            return new Page(link, null, failure);
        }
    }

    private static async Task CloseAsync(CancellationTokenSource ended, Task reading, IAsyncEnumerator<BackupMessage.Fetched> pages)
    {
        await ended.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await reading.ConfigureAwait(false);
        await pages.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ended.Dispose();
    }

    private void End()
    {
        if (_pages is not null)
            _ = CloseAsync(_ended!, _reading ?? Task.CompletedTask, _pages);
        (_link, _pages, _reading, _ended) = (null, null, null, null);
    }

    private async IAsyncEnumerable<BackupMessage.Fetched> ReadAsync([EnumeratorCancellation] CancellationToken ended)
    {
        await database.OpenAsync(ended).ConfigureAwait(false);
        await using var connection = await database.Data.OpenConnectionAsync().ConfigureAwait(false);
        await using var batch = new NpgsqlBatch(connection)
        {
            BatchCommands = { new(PooledCommand.ReadCommitted), new(Prepare), new(_select) },
            Timeout = SortSeconds,
        };
        database.Data.Hosts.LeaveTraces();
        await using var rows = await batch.ExecuteReaderAsync(ended).ConfigureAwait(false);

        // Between two pages, no read is there to be cancelled. Closing the reader would then receive all remaining rows.
        await using var cancelling = ended.Register(batch.Cancel);
        await rows.NextResultAsync(ended).ConfigureAwait(false);
        for (var hasRow = await rows.ReadAsync(CancellationToken.None).ConfigureAwait(false); hasRow;)
        {
            var (page, point) = (new ArrayBufferWriter<byte>(), ToVersion(rows.GetInt64(3)));
            for (; hasRow && page.WrittenCount < PageBytes; hasRow = await rows.ReadAsync(CancellationToken.None).ConfigureAwait(false))
                Write(page, rows.GetFieldValue<byte[]>(0), rows.GetFieldValue<byte[]>(1), rows.GetInt64(2));
            yield return new BackupMessage.Fetched(FetchKind.Entries, point, hasRow, page.WrittenMemory);
        }

        // An import gives every entry a new version.
        static void Write(ArrayBufferWriter<byte> page, byte[] key, byte[] value, long expiry) =>
            RecordWriter.Write(
                page, new LogRecord { Point = new LogPoint(new LogTerm(1, 1), 1), Operation = RecordOperation.Put, Expiry = expiry, Key = key, Value = value });
    }
}
