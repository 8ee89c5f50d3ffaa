using ClusterActors.Core.Configuration;
using ClusterActors.PostgreSql;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
[Trait("Subject", "PostgreSQL")]
public sealed class RenamedSchemaSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>
{
    [SkippableFact]
    public async Task A_renamed_schema_does_not_write_to_the_fleet_that_has_its_old_name()
    {
        var connection = await server.CreateSchemaAsync();
        await OpenAsync(connection, "shop");
        await PostgreSqlServer.ExecuteAsync(connection, "ALTER SCHEMA shop RENAME TO \"Old shop\"");
        await OpenAsync(connection, "shop");

        await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => OpenAsync(connection, "Old shop")));

        await PostgreSqlServer.ExecuteAsync(connection, "SELECT \"Old shop\".clusteractors_store_write('{put}', '{key}', '{1}', '{NULL}', '{0}', '{0}')");
        Assert.Equal("1 0", await PostgreSqlServer.ExecuteAsync(
            connection, "SELECT (SELECT count(*) FROM \"Old shop\".clusteractors_store) || ' ' || (SELECT count(*) FROM shop.clusteractors_store)"));
    }

    [SkippableFact]
    public async Task A_role_that_may_not_correct_a_renamed_schema_names_the_statement()
    {
        var connection = await server.CreateSchemaAsync();
        await PostgreSqlServer.ExecuteAsync(connection, $"CREATE SCHEMA first; SET search_path = first, public; {PostgreSqlServices.SchemaSql}");
        await PostgreSqlServer.ExecuteAsync(
            connection, "CREATE ROLE limited LOGIN; GRANT USAGE ON SCHEMA first TO limited; GRANT ALL ON ALL TABLES IN SCHEMA first TO limited");
        await OpenAsync($"{connection};Username=limited", "first");
        await PostgreSqlServer.ExecuteAsync(connection, "ALTER SCHEMA first RENAME TO second");

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => OpenAsync($"{connection};Username=limited", "second"));

        await PostgreSqlServer.ExecuteAsync(connection, failure.Message[failure.Message.IndexOf("ALTER FUNCTION", StringComparison.Ordinal)..]);
        await OpenAsync($"{connection};Username=limited", "second");
    }

    private static async Task OpenAsync(string connection, string schema)
    {
        using var database = new FleetDatabase(new PostgreSqlSettings($"{connection};{PostgreSqlServer.Patient}", schema, 10));
        await database.OpenAsync(default);
    }
}
