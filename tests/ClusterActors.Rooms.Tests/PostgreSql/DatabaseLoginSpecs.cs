using System.Collections.Concurrent;
using System.Diagnostics;
using ClusterActors.Core.Configuration;
using ClusterActors.PostgreSql;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using static ClusterActors.Rooms.Tests.PostgreSqlServer;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
[Trait("Subject", "PostgreSQL")]
public sealed class DatabaseLoginSpecs(IncidentDatabase database) : IClassFixture<IncidentDatabase>, IAsyncLifetime
{
    private string _schema = "";

    private string Name => new NpgsqlConnectionStringBuilder(_schema).SearchPath!;

    private string Guarded => $"{_schema};Username={GuardedRole};Application Name={Name};Timeout=120;Command Timeout=120";

    public async Task InitializeAsync()
    {
        _schema = await database.Server.CreateSchemaAsync();
        await ExecuteAsync(_schema, $"DO $$ BEGIN CREATE ROLE {GuardedRole} LOGIN SUPERUSER; EXCEPTION WHEN duplicate_object THEN END $$");
        await ExecuteAsync(_schema, $"ALTER ROLE {GuardedRole} PASSWORD 'first'");
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task After_a_rotation_the_callers_share_the_last_connection_that_works()
    {
        using var fleet = new FleetDatabase(new PostgreSqlSettings($"{Guarded};Password=first", Name, 10));
        var (control, data) = (await BackendAsync(fleet.Control), await BackendAsync(fleet.Data));

        await RotateAsync();

        Assert.All(await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => BackendAsync(fleet.Data))), backend => Assert.Equal(data, backend));
        await ExecuteAsync(_schema, $"SELECT pg_terminate_backend({control}, 100000)");
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => BackendAsync(fleet.Control));
        Assert.Equal([data, data], [await BackendAsync(fleet.Control), await BackendAsync(fleet.Data)]);

        static Task<object?> BackendAsync(PostgreSql.ConnectionPool pool) => pool.CreateCommand("SELECT pg_backend_pid()").ExecuteScalarAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_asks_for_the_current_token_and_its_statements_are_in_no_trace(bool isRegistered)
    {
        var (token, spans) = ("first", new ConcurrentQueue<string>());
        using var listener = ListenTo(spans);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(
            [new("ClusterActors:clustersSwitch", "0"), new("ClusterActors:postgreSql:schema", Name), new("ClusterActors:fleetStore:timeout", "2m")]);
        _ = isRegistered
            ? builder.Services.AddSingleton(_ => WithToken(new NpgsqlDataSourceBuilder(Guarded)).Build()).AddClusterActorsPostgreSql()
            : builder.Services.AddClusterActorsPostgreSql(Guarded, (_, source) => WithToken(source));
        using var host = builder.Build();
        await host.StartAsync();
        var store = host.Services.GetRequiredService<IFleetStore>();
        await store.PutAsync("a", "1");

        token = "second";
        await RotateAsync();
        await ExecuteAsync(_schema, $"SELECT count(pg_terminate_backend(pid, 100000)) FROM pg_stat_activity WHERE application_name = '{Name}'");

        Assert.Equal("1", await store.GetTextAsync("a"));
        await host.StopAsync();
        await ExecuteAsync(_schema, $"SELECT 'of the application' FROM {Name}.clusteractors_store");
        Assert.Contains("of the application", Assert.Single(spans, sql => sql.Contains($"{Name}.", StringComparison.Ordinal)), StringComparison.Ordinal);

        NpgsqlDataSourceBuilder WithToken(NpgsqlDataSourceBuilder source) => source.UsePasswordProvider(_ => token, (_, _) => ValueTask.FromResult(token));
    }

    [Fact]
    public async Task A_node_works_through_a_Unix_socket()
    {
        await using var node = await DatabaseNode.StartAsync($"{_schema};Host={IncidentDatabase.SocketFolder}");

        await IncidentDatabase.WorksAsync(node, 1);
    }

    /// <summary>Records the statements that OpenTelemetry's default sampler would export, without the quotes around identifiers.</summary>
    private static ActivityListener ListenTo(ConcurrentQueue<string> statements)
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Npgsql",
            Sample = (ref ActivityCreationOptions<ActivityContext> span) => span.Parent == default || span.Parent.TraceFlags == ActivityTraceFlags.Recorded
                ? ActivitySamplingResult.AllDataAndRecorded
                : ActivitySamplingResult.None,
            ActivityStopped = span => statements.Enqueue($"{span.GetTagItem("db.query.text")}".Replace("\"", "", StringComparison.Ordinal)),
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    private Task<object?> RotateAsync() => ExecuteAsync(_schema, $"ALTER ROLE {GuardedRole} PASSWORD 'second'");
}
