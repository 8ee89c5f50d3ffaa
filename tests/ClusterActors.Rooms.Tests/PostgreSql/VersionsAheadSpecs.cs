using System.Globalization;
using Akka.Event;
using ClusterActors.Core.Configuration;
using ClusterActors.PostgreSql;
using ClusterActors.PostgreSql.Store;
using Microsoft.Extensions.Time.Testing;
using Npgsql;
using static ClusterActors.Rooms.Tests.PostgreSqlServer;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
[Trait("Subject", "PostgreSQL")]
public sealed class VersionsAheadSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>
{
    [SkippableFact]
    public async Task The_log_of_changes_stays_short_after_the_clock_of_the_server_was_ahead_with_only_the_required_grants()
    {
        var schema = await server.CreateSchemaAsync();
        var name = new NpgsqlConnectionStringBuilder(schema).SearchPath!;
        await ExecuteAsync(schema, $"{PostgreSqlServices.SchemaSql}; CREATE ROLE {name} LOGIN");
        using var database = new FleetDatabase(new PostgreSqlSettings($"{schema};Username={name}", name, 10));
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => database.OpenAsync(default));
        await ExecuteAsync(schema, refusal.Message[refusal.Message.IndexOf("GRANT", StringComparison.Ordinal)..]);
        await database.OpenAsync(default);
        var time = new FakeTimeProvider();
        var ahead = new VersionsAhead(database, time, NoLogger.Instance);
        await ExecuteAsync(schema, "UPDATE clusteractors_store_clock SET version = extract(epoch FROM now() + interval '1 year') * 1000000");

        for (var write = 0; write <= 10; write++)
        {
            await ExecuteAsync(schema, StoreSql.Create($"key{write}"));
            var version = await ExecuteAsync(schema, "SELECT max(version)::text FROM clusteractors_store_changes");
            await ahead.NoteAsync(long.Parse($"{version}", CultureInfo.InvariantCulture), TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() * 1000);
            time.Advance(TimeSpan.FromSeconds(30));
        }

        Assert.Equal("3", await ExecuteAsync(schema, "SELECT count(*)::text FROM clusteractors_store_changes"));
    }
}
