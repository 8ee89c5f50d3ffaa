using System.Buffers;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;
using ClusterActors.Rooms.Storage;
using ClusterActors.Store.Log;
using static ClusterActors.PostgreSql.Store.StoreRows;

namespace ClusterActors.PostgreSql.Store;

/// <summary>
/// Serves <c>backup export</c> (PROTOCOL.md section 4.10). One statement reads the entries, rooms and alarms, so they are one snapshot.
/// It holds a connection, so the actor serves one link at a time. It has no children and one behavior.
/// </summary>
internal sealed class ExportActor(FleetDatabase database, string node) : UntypedActor
{
    private sealed record Page(IActorRef Link, BackupMessage.Fetched? Entries, Exception? Failure) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private const int PageBytes = 1 << 20;

    // The role's limits are meant for the application's statements. The second one exists since PostgreSQL 17.
    private const string LiftTimeouts = "SELECT set_config(name, '0', true) FROM pg_settings WHERE name IN ('statement_timeout', 'transaction_timeout')";

    // Rooms and alarms get the keys that they have in an embedded store. See FleetRoomStore.
    private readonly string _select = $$"""
        SELECT key, coalesce(value, convert_to(record::text, 'UTF8')), {{Expiry}},
            (SELECT {{LastVersion(database.Schema)}} FROM {{database.Schema}}.clusteractors_store_clock AS clock) FROM (
            SELECT key, value, NULL::json AS record, expires_at FROM {{database.Schema}}.clusteractors_store
            UNION ALL SELECT convert_to('$rooms/state/' || type || '/'
                || CASE type WHEN '{{SegmentRecords.Type}}' THEN id ELSE replace(replace(id, '%', '%25'), '{', '%7B') END, 'UTF8'), NULL, record, expires_at
                FROM {{database.Schema}}.clusteractors_rooms
            UNION ALL SELECT convert_to('$rooms/alarms/{' || shard || '}/' || lpad(to_hex(due), 12, '0') || '/' || lpad(to_hex(token), 16, '0'), 'UTF8'),
                convert_to(type || '/' || id, 'UTF8'), NULL, NULL FROM {{database.Schema}}.clusteractors_room_alarms) AS everything
        WHERE {{IsCurrent}} ORDER BY key
        """;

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
                (_link, _pages) = (Context.Watch(offered.Link), ReadAsync().GetAsyncEnumerator());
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

    private static async Task CloseAsync(Task reading, IAsyncEnumerator<BackupMessage.Fetched> pages)
    {
        await reading.ConfigureAwait(false);
        await pages.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void End()
    {
        if (_pages is not null)
            _ = CloseAsync(_reading ?? Task.CompletedTask, _pages);
        (_link, _pages, _reading) = (null, null, null);
    }

    private async IAsyncEnumerable<BackupMessage.Fetched> ReadAsync()
    {
        await database.OpenAsync(CancellationToken.None).ConfigureAwait(false);
        await using var command = database.Data.CreateCommand(LiftTimeouts);
        command.Add(_select);

        // The server sorts the rooms before it sends the first row.
        command.CommandTimeout = 600;
        await using var rows = await command.ExecuteReaderAsync().ConfigureAwait(false);
        await rows.NextResultAsync().ConfigureAwait(false);
        for (var hasRow = await rows.ReadAsync().ConfigureAwait(false); hasRow;)
        {
            var (page, point) = (new ArrayBufferWriter<byte>(), ToVersion(rows.GetInt64(3)));
            for (; hasRow && page.WrittenCount < PageBytes; hasRow = await rows.ReadAsync().ConfigureAwait(false))
                Write(page, rows.GetFieldValue<byte[]>(0), rows.GetFieldValue<byte[]>(1), rows.GetInt64(2));
            yield return new BackupMessage.Fetched(FetchKind.Entries, point, hasRow, page.WrittenMemory);
        }

        // An import gives every entry a new version.
        static void Write(ArrayBufferWriter<byte> page, byte[] key, byte[] value, long expiry) =>
            RecordWriter.Write(
                page, new LogRecord { Point = new LogPoint(new LogTerm(1, 1), 1), Operation = RecordOperation.Put, Expiry = expiry, Key = key, Value = value });
    }
}
