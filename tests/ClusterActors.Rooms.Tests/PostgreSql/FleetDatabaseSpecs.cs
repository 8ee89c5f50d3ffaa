using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Configuration;
using ClusterActors.PostgreSql;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
[Trait("Subject", "PostgreSQL")]
public sealed class FleetDatabaseSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>
{
    private const string Secret = "Host=127.0.0.1;Port=1;Password=hunter2";

    [Fact]
    public async Task Twenty_instances_that_start_together_create_the_schema_once()
    {
        var settings = new PostgreSqlSettings($"{await server.CreateSchemaAsync()};{PostgreSqlServer.Patient}", "Fleet \"A\"; --", 10);

        await Task.WhenAll(Enumerable.Range(0, 20).Select(async _ =>
        {
            using var database = new FleetDatabase(settings);
            await database.OpenAsync(default);
            await using var count = database.Control.CreateCommand($"SELECT count(*) FROM {database.Schema}.clusteractors_rooms");
            Assert.Equal(0L, await count.ExecuteScalarAsync());
        }));
    }

    [Fact]
    public async Task A_role_that_cannot_create_tables_works_once_the_script_has_run()
    {
        var connection = await server.CreateSchemaAsync();
        var name = new NpgsqlConnectionStringBuilder(connection).SearchPath!;
        await PostgreSqlServer.ExecuteAsync(connection, $"CREATE ROLE {name} LOGIN; GRANT USAGE ON SCHEMA {name} TO {name}");
        using var database = new FleetDatabase(new PostgreSqlSettings($"{connection};Username={name}", name, 10));
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => database.OpenAsync(default));
        Assert.Contains("Run schema.sql", failure.Message, StringComparison.Ordinal);

        await PostgreSqlServer.ExecuteAsync(connection, $"{PostgreSqlServices.SchemaSql}; GRANT ALL ON ALL TABLES IN SCHEMA {name} TO {name}");

        await database.OpenAsync(default);
    }

    [Fact]
    public void The_script_contains_the_tables_of_the_room_store() =>
        Assert.Contains(PostgreSqlRoomServices.SchemaSql[PostgreSqlRoomServices.SchemaSql.IndexOf("CREATE TABLE", StringComparison.Ordinal)..], PostgreSqlServices.SchemaSql, StringComparison.Ordinal);

    [Fact]
    public void The_script_keeps_its_backslashes_and_includes_no_file()
    {
        Assert.Contains(@"'^[ \t-\r]*[+-]?0*[0-9]{1,19}[ \t-\r]*$'", PostgreSqlServices.SchemaSql, StringComparison.Ordinal);
        Assert.DoesNotContain(@"\ir ", PostgreSqlServices.SchemaSql, StringComparison.Ordinal);
    }

    [Fact]
    public void The_connection_string_is_in_no_summary()
    {
        var settings = ConfigurationLoader.Load(null, ["clustersSwitch=0", $"postgreSql.connectionString={Secret}"]).Settings;

        Assert.Equal(Secret, settings.PostgreSql.ConnectionString);
        Assert.DoesNotContain("hunter2", string.Join('\n', [.. ConfigurationSummary.Describe(settings), .. settings.Changed, settings, settings.PostgreSql]), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("postgreSql.connectionString=Password=hunter2")]
    [InlineData($"postgreSql.conectionString={Secret}")]
    [InlineData($"connectionString={Secret}")]
    [InlineData($"postgreSql={Secret}")]
    public void The_connection_string_is_in_no_error(string setting) =>
        Assert.DoesNotContain("hunter2", Assert.Throws<ConfigurationException>(() => ConfigurationLoader.Load(null, [setting])).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("Database=shop")]
    [InlineData("Host=db;Password=hunter;2=x")]
    [InlineData("Host=db;Port=hunter")]
    public void An_invalid_connection_string_is_refused_without_quoting_it(string text) =>
        Assert.DoesNotContain("hunter", Assert.Throws<ArgumentException>(() => new ServiceCollection().AddClusterActorsPostgreSql(text)).ToString(), StringComparison.Ordinal);

    [Fact]
    public void The_refusal_of_Multiplexing_names_that_keyword()
    {
        var failure = Assert.Throws<ArgumentException>(() => new ServiceCollection().AddClusterActorsPostgreSql("Host=db;Multiplexing=true"));

        Assert.Contains("without Multiplexing", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("alone")]
    [InlineData("before")]
    [InlineData("after")]
    public async Task The_node_gets_the_database_in_any_order_of_registration(string order)
    {
        var (connection, builder) = (await server.CreateSchemaAsync(), Builder(order == "alone" ? [] : [new("ClusterActors:port", "0")]));
        if (order == "after")
            builder.Services.AddClusterActors<Silent>(builder.Configuration);
        builder.Services.AddClusterActorsPostgreSql(connection, order);
        if (order == "before")
            builder.Services.AddClusterActors<Silent>(builder.Configuration);
        using var host = builder.Build();

        await host.StartAsync();

        Assert.Equal($"\"{order}\"", NodeRegistration.NodeOf(host.Services).Get<FleetDatabase>().Schema);
        await host.StopAsync();
    }

    [Fact]
    public async Task A_node_with_the_setting_and_without_the_package_names_the_remedy()
    {
        var builder = Builder([new("ClusterActors:postgreSql:connectionString", Secret)]);
        builder.Services.AddClusterActors();
        using var host = builder.Build();

        var failure = await Assert.ThrowsAsync<StartupException>(() => host.StartAsync());

        Assert.Contains("AddClusterActorsPostgreSql", failure.Message, StringComparison.Ordinal);
    }

    private static HostApplicationBuilder Builder(KeyValuePair<string, string?>[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection([new("ClusterActors:clustersSwitch", "0"), .. settings]);
        return builder;
    }

    private sealed class Silent : IBusinessHandler
    {
        public void OnMessage(IClient client, in ClientMessage message) => client.Close("unexpected");
    }
}
