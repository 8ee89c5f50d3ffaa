using System.Diagnostics;
using ClusterActors.Core.Configuration;
using ClusterActors.Manager.Leadership.Database;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.PostgreSql;
using ClusterActors.TestSupport;
using Npgsql;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
[Trait("Subject", "PostgreSQL")]
public sealed class DatabaseLeaseSpecs : IAsyncLifetime
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);
    private static readonly ListedNode Self = new(new ManagerRun("127.0.0.1:9292", "run-1"), "app-1", IsManager: true);

    // The background writer would write the log too.
    private readonly PostgreSqlServer _server = new() { Options = "-c synchronous_commit=off -c bgwriter_delay=10s" };

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _server.DisposeAsync();

    [SkippableFact]
    public async Task A_crash_restart_with_asynchronous_commits_loses_no_write_of_the_lease()
    {
        var connection = $"{await _server.CreateSchemaAsync()};{PostgreSqlServer.Patient}";
        using var database = new FleetDatabase(new PostgreSqlSettings(connection, "fleet", 10));
        var lease = new PostgreSqlLeaseDatabase(database, "fleet", () => null);
        var server = (await ExchangeAsync(lease, change: null)).Server;
        await ExchangeAsync(lease, new LeaseChange(server, Token: null, new LeaseRow("released", server, 1, Holder: null, Successor: null, Lease)));
        await PostgreSqlServer.ExecuteAsync(connection, "CHECKPOINT");
        var logWriter = await PostgreSqlServer.ExecuteAsync(connection, "SELECT pid::text FROM pg_stat_activity WHERE backend_type = 'walwriter'");

        await SignalAsync("-STOP", (string)logWriter!);
        await ExchangeAsync(lease, new LeaseChange(server, "released", new LeaseRow("taken", server, 2, Self.Run, Successor: null, Lease)));
        await SignalAsync("-KILL", (string)logWriter!);
        await RestartedAsync(connection, (string)logWriter!);

        using var reopened = new FleetDatabase(new PostgreSqlSettings(connection, "fleet", 10));
        var after = await ExchangeAsync(new PostgreSqlLeaseDatabase(reopened, "fleet", () => null), change: null);
        Assert.Equal(server, after.Server);
        Assert.Equal("taken", after.Lease?.Token);
    }

    private static Task<DatabaseView> ExchangeAsync(PostgreSqlLeaseDatabase lease, LeaseChange? change) =>
        lease.ExchangeAsync(new DatabaseRequest(Self, Epoch: 0, Lease, IsLeaving: false, change), default);

    private static async Task SignalAsync(string signal, string process) =>
        Assert.Equal(0, (await Process.RunAsync("sh", ["-c", $"kill {signal} {process}"])).ExitCode);

    private static async Task RestartedAsync(string connection, string oldLogWriter)
    {
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(50))
        {
            try
            {
                await PostgreSqlServer.HoldsAsync(
                    connection, $"EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'walwriter' AND pid <> {oldLogWriter})");
                return;
            }
            catch (NpgsqlException) when (clock.Elapsed < Eventually.Limit)
            {
                // The server refuses connections while it recovers.
            }
        }
    }
}
