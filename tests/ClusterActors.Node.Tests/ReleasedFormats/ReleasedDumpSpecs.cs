using ClusterActors.Rooms.Tests;
using Xunit.Abstractions;
using static ClusterActors.Rooms.Tests.PostgreSqlServer;

namespace ClusterActors.Node.Tests.ReleasedFormats;

/// <summary>The schemas that the releases have left after a crash. Version 0.7 has only its rooms in PostgreSQL.</summary>
[Trait("Category", "Slow")]
[Trait("Subject", "PostgreSQL")]
[Trait("Category", "Gate")]
public sealed class ReleasedDumpSpecs(PostgreSqlServer server, ITestOutputHelper output) : IClassFixture<PostgreSqlServer>
{
    // Of the segments of histories, only a claim expires.
    private const string Claim = "clusteractors_rooms WHERE type = '~history' AND id LIKE '%/claimed}%' AND expires_at IS NOT NULL";

    // The API does not show these rows. Without them, the other checks would pass and prove less.
    private static readonly (string Since, string What, string Rows)[] Internals =
    [
        ("0.9", "a segment of a history", "clusteractors_rooms WHERE type = '~history' AND id LIKE '%/whole}%'"),
        ("0.10", "a segment of keys", "clusteractors_rooms WHERE type = '~history' AND id LIKE '%/queue}/keys/%'"),
        ("0.10", "a marker of a projection", "clusteractors_room_alarms WHERE id = 'lamp' AND due >= x'F80000000000'::bigint"),
        ("0.10", "a canary, so that no pass delivers the room", "clusteractors_room_alarms WHERE type = 'fleet.projection'"),
        ("0.11", "the token of a wake that was due soon", "clusteractors_room_alarms WHERE id = 'near' AND token >> 40 = x'5A5A5A'::int"),
        ("0.11", "the claim of a segment", Claim),
    ];

    public static TheoryData<string> Releases => ReleasedData.Since("0.7");

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task A_node_continues_with_the_dump(string release)
    {
        using var data = new ReleasedData(release);
        var clock = data.ClockAfter("dumped");
        var database = await RestoreAsync(data, clock);
        foreach (var (_, what, rows) in Internals.Where(row => data.IsAtLeast(row.Since)))
            Assert.True(await ExecuteAsync(database, $"SELECT EXISTS (SELECT FROM {rows})") is true, $"The dump lacks {what}.");

        await using var node = new RestoredNode(data.ClusterPort, clock, output);
        var content = new StoredContent(node, data);
        if (data.IsAtLeast("0.8"))
        {
            await node.StartOnPostgreSqlAsync(data.PathOf("empty"), database);
            await content.CheckFleetStoreAsync();
        }
        else
        {
            await node.StartAsync(data.PathOf("empty"), roomDatabase: database);
        }

        await content.CheckRoomsAsync();
        if (data.IsAtLeast("0.11"))
        {
            await content.CheckHistoryAsync("claimed", first: 1, last: 70);
            await HoldsAsync(database, $"NOT EXISTS (SELECT FROM {Claim})");
        }
    }

    /// <summary>Loads the dump into a new database, and returns its connection string.</summary>
    private async Task<string> RestoreAsync(ReleasedData data, PastClock clock)
    {
        var (existing, name) = (await server.CreateSchemaAsync(), $"dump_{Guid.NewGuid():N}");
        await ExecuteAsync($"{existing};{Patient}", $"CREATE DATABASE {name}");
        var database = $"{existing};{Patient};Database={name};Search Path=clusteractors";
        await ExecuteAsync(database, data.ReadDump());

        // The server expires rows by the real time, so each gets the rest of the lifetime that it has on the test's clock.
        foreach (var table in data.IsAtLeast("0.8") ? ["clusteractors_rooms", "clusteractors_store"] : (string[])["clusteractors_rooms"])
            await ExecuteAsync(database, $"UPDATE {table} SET expires_at = now() + (expires_at - '{clock.GetUtcNow():O}')");
        return database;
    }
}
