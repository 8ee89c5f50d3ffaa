using ClusterActors.Client;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Protocol.Data;
using ClusterActors.Rooms.Tests;
using ClusterActors.TestRooms;
using static ClusterActors.Node.Tests.Operator.Backups.Files.ExportFiles;

namespace ClusterActors.FleetTests.PostgreSql;

[Trait("Subject", "PostgreSQL")]
public sealed class DatabaseBackupSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>
{
    // The embedded store escapes these characters in the key of a room.
    private const string Room = "{a}/100%é";

    private static readonly string[] Counters = ["port=[0]", $"worker.handler=\"{typeof(CounterHandler).FullName}, ClusterActors.TestRooms\""];
    private static readonly string[] Embedded = ["node=one", "clustersPort=0", "clustersServer=[]", "akkaPort=0", "store.reserve=1MiB", "fleetStore.partitions=2", .. Counters];

    [SkippableFact]
    public async Task A_fleet_moves_to_PostgreSQL_and_back_with_its_entries_rooms_and_alarms()
    {
        var database = await server.CreateSchemaAsync();
        using var folder = new ScratchFolder();
        var (seed, first, second, third) = (FileOf("seed"), FileOf("first"), FileOf("second"), FileOf("third"));
        var expiry = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds();
        (string Key, string Value, long Expiry)[] entries =
        [
            ($"$rooms/alarms/{{7}}/{expiry:x12}/0000000000000017", "counter/later", 0),
            ("$rooms/state/~history/{$rooms/state/chat/100%25}/0a/000000000001", """{"id":"0a","first":1,"items":[{"time":1,"value":"é"}]}""", 0),
            ("expires", "later", expiry),
            .. Enumerable.Range(1000, 1500).Select(i => ($"key-{i}", $"value-{i}", 0L)),
            ("large", new string('x', DataLimits.MaxValueBytes), 0),
        ];
        await WriteStoreAsync(seed, "retired", entries);

        await using (var embedded = await NodeProcess.RunAsync(Embedded))
        {
            await RunAsync(embedded, 0, "backup", "import", seed, "--into", "fleet");
            Assert.Equal("1 ok 5", await AddAsync(embedded, 5));
            await RunAsync(embedded, 0, "backup", "export", first);
        }

        await using (var instance = await NodeProcess.RunAsync([$"postgreSql.connectionString=\"{database}\"", "postgreSql.schema=moved", .. Counters]))
        {
            await RunAsync(instance, 0, "backup", "import", first);

            // Nothing calls the room, so only its imported alarm can wake it.
            await Eventually.HoldsAsync(async () => await AlarmsFiredAsync() == "1", () => $"the alarm has fired\n{instance.Output}");
            Assert.Equal(1L, await PostgreSqlServer.ExecuteAsync(database, "SELECT count(*) FROM moved.clusteractors_room_alarms WHERE id = 'later'"));
            Assert.Contains("1,504 already present", await RunAsync(instance, 0, "backup", "import", seed, "--into", "fleet"), StringComparison.Ordinal);
            Assert.Equal("1 ok 7", await AddAsync(instance, 2));
            await RunAsync(instance, 0, "backup", "export", second);

            await Eventually.HoldsAsync(
                async () => (await RunAsync(instance, 0, "backup", "status")).Contains("PostgreSQL, schema moved: serving  (last backup", StringComparison.Ordinal),
                () => "the status shows the backup");
            Assert.Contains("Every key is in PostgreSQL", await RunAsync(instance, 1, "locate", "a"), StringComparison.Ordinal);
            Assert.Contains("kubectl rollout restart", await RunAsync(instance, 1, "rollout", "--", "echo", "{node}"), StringComparison.Ordinal);
        }

        await using var back = await NodeProcess.RunAsync(Embedded);
        await RunAsync(back, 0, "backup", "import", second);
        List<(string Store, string Key, string Value, long Expiry)> restored = [];
        await Eventually.HoldsAsync(
            async () =>
            {
                File.Delete(third);
                await RunAsync(back, 0, "backup", "export", third);
                restored = [.. await EntriesOfAsync(third)];
                return restored.Exists(entry => entry.Value.Contains("\"alarmsFired\":2", StringComparison.Ordinal));
            },
            () => $"the second alarm has fired\n{back.Output}");

        Assert.Equal("1 ok 7", await AddAsync(back, 0));
        Assert.Empty(entries.Select(entry => (entry.Key, entry.Value)).Except(restored.Select(entry => (entry.Key, entry.Value))));
        Assert.InRange(restored.Single(entry => entry.Key == "expires").Expiry, expiry - 1000, expiry + 120_000);

        string FileOf(string name) => Path.Combine(folder.Path, name);

        async Task<string?> AlarmsFiredAsync() => await PostgreSqlServer.ExecuteAsync(
            database, $"SELECT substring(record::text FROM '\"alarmsFired\":([0-9]+)') FROM moved.clusteractors_rooms WHERE id = '{Room}'") as string;
    }

    [SkippableFact]
    public async Task An_export_outlasts_the_statement_timeout_of_its_role()
    {
        var database = await server.CreateSchemaAsync();
        using var folder = new ScratchFolder();
        var file = Path.Combine(folder.Path, "export");
        await PostgreSqlServer.ExecuteAsync(database, "CREATE ROLE hasty LOGIN SUPERUSER; ALTER ROLE hasty SET statement_timeout = '1s'");
        await using var instance = await NodeProcess.RunAsync(
            [$"postgreSql.connectionString=\"{database};Username=hasty\"", "postgreSql.schema=hasty", .. Counters]);
        Assert.Equal("1 ok 5", await AddAsync(instance, 5));

        // From now on, reading a room takes longer than the timeout.
        await PostgreSqlServer.ExecuteAsync(database, """
            ALTER TABLE hasty.clusteractors_rooms RENAME TO rooms;
            CREATE VIEW hasty.clusteractors_rooms AS SELECT * FROM hasty.rooms WHERE (SELECT pg_sleep(1.5)) IS NOT NULL
            """);

        await RunAsync(instance, 0, "backup", "export", file);

        Assert.Contains(await EntriesOfAsync(file), entry => entry.Key.StartsWith("$rooms/state/counter/", StringComparison.Ordinal));
    }

    [SkippableFact]
    public async Task An_export_streams_and_its_statement_ends_with_its_link()
    {
        const string Exports = "SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND query LIKE '%$rooms/alarms/%' AND pid <> pg_backend_pid()";
        var database = await server.CreateSchemaAsync();
        await using var instance = await NodeProcess.RunAsync([$"postgreSql.connectionString=\"{database}\"", "postgreSql.schema=large", .. Counters]);
        Assert.Equal("1 ok 5", await AddAsync(instance, 5));

        // Two pages of rooms, and a last one whose record takes an hour to read.
        await PostgreSqlServer.ExecuteAsync(database, """
            INSERT INTO large.clusteractors_rooms SELECT 'large', n, 1, to_json(repeat('x', 300000)) FROM generate_series(1, 9) AS n;
            CREATE FUNCTION large.slowly(id text, record json) RETURNS json STABLE LANGUAGE plpgsql
                AS 'BEGIN PERFORM pg_sleep(3600) WHERE id = current_setting(''large.slow_id''); RETURN record; END';
            ALTER FUNCTION large.slowly SET large.slow_id = '9';
            ALTER TABLE large.clusteractors_rooms RENAME TO rooms;
            CREATE VIEW large.clusteractors_rooms AS SELECT type, id, version, large.slowly(id, record) AS record, expires_at FROM large.rooms
            """);

        // The link ends between two pages, and then while the server has not sent the first.
        await using (var reader = await OpenAsync())
            Assert.False((await reader.ReadAsync(default)).Records.IsEmpty);
        await PostgreSqlServer.HoldsAsync(database, $"({Exports}) = 0");

        await PostgreSqlServer.ExecuteAsync(database, "ALTER FUNCTION large.slowly SET large.slow_id = '1'");
        await using (var reader = await OpenAsync())
        {
            using var abandoned = new CancellationTokenSource();
            var reading = reader.ReadAsync(default, abandoned.Token);
            await PostgreSqlServer.HoldsAsync(database, $"({Exports} AND wait_event = 'PgSleep') = 1");
            await abandoned.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
        }

        await PostgreSqlServer.HoldsAsync(database, $"({Exports}) = 0");

        Task<OriginReader> OpenAsync() => OriginReader.OpenAsync(instance.Manager, "fleet/0", "test", new ClientSettings { Timeout = Eventually.Limit });
    }

    private static async Task<string> AddAsync(NodeProcess node, int amount)
    {
        await using var client = await TextClient.ConnectAsync(node);
        return await client.AskAsync($"1 {Room} {amount}");
    }

    private static async Task<string> RunAsync(NodeProcess node, int expectedCode, params string[] arguments)
    {
        var console = CapturedConsole.WithRealTime(width: 200);
        var end = Array.IndexOf(arguments, "--") is >= 0 and var dashes ? dashes : arguments.Length;
        var code = await console.RunAsync([.. arguments[..end], "--manager", node.Manager.ToString(), .. arguments[end..]]);
        Assert.True(code == expectedCode, $"{string.Join(' ', arguments)} ended with {code}: {console.Output}{console.Errors}\n{node.Output}");
        return console.Output + console.Errors;
    }
}
