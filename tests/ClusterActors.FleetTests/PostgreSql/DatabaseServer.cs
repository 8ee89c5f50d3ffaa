using System.Globalization;
using ClusterActors.Rooms.Tests;

namespace ClusterActors.FleetTests.PostgreSql;

/// <summary>A PostgreSQL server on loopback that is new, a synchronous replica of another one, or restored from a snapshot of it.</summary>
internal sealed class DatabaseServer : IAsyncDisposable
{
    private const string Settings = "-c fsync=off -c wal_keep_size=128MB -c wal_retrieve_retry_interval=200ms";

    private readonly string _folder = Path.Combine(Path.GetTempPath(), $"clusteractors-postgres-{Guid.NewGuid():N}");

    public int Port { get; } = FreePort.Next();

    /// <summary>Creates an empty server. Skips the test if PostgreSQL is not installed.</summary>
    public async Task CreateAsync()
    {
        Skip.If(PostgreSqlServer.Programs is null, "needs the Debian package postgresql");
        await PostgreSqlServer.RunAsync("initdb", "-D", _folder, "-U", "postgres", "--auth=trust", "--no-sync", "--encoding=UTF8", "--locale=C");
        await StartAsync();
    }

    /// <summary>Becomes the replica without which the primary acknowledges no commit.</summary>
    public async Task FollowAsync(DatabaseServer primary)
    {
        await BackUpAsync(primary, "--write-recovery-conf");
        await primary.RequireReplicasAsync("*");
        await Eventually.HoldsAsync(
            async () => await primary.ExecuteAsync("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'sync' AND state = 'streaming'") is 1L,
            () => "the replica is in sync");
    }

    /// <summary>Becomes a writable copy.</summary>
    public async Task RestoreAsync(DatabaseServer original)
    {
        await BackUpAsync(original);
        await RequireReplicasAsync("");
    }

    public Task StartAsync() => PostgreSqlServer.RunAsync(
        "pg_ctl", "start", "-D", _folder, "-w", "-t", "120", "-l", Path.Combine(_folder, "log"), "-o",
        string.Create(CultureInfo.InvariantCulture, $"-p {Port} -c listen_addresses=127.0.0.1 -c unix_socket_directories='' {Settings}"));

    public Task CrashAsync() => PostgreSqlServer.RunAsync("pg_ctl", "stop", "-D", _folder, "-m", "immediate", "-w", "-t", "120");

    public Task PromoteAsync() => PostgreSqlServer.RunAsync("pg_ctl", "promote", "-D", _folder, "-w", "-t", "120");

    public Task<object?> ExecuteAsync(string sql) =>
        PostgreSqlServer.ExecuteAsync(
            $"Host=127.0.0.1;Port={Port};Username=postgres;Database=postgres;GSS Encryption Mode=Disable;Timeout=120;Command Timeout=120", sql);

    public async ValueTask DisposeAsync()
    {
        if (File.Exists(Path.Combine(_folder, "postmaster.pid")))
            await CrashAsync();
        if (Directory.Exists(_folder))
            Directory.Delete(_folder, recursive: true);
    }

    private async Task BackUpAsync(DatabaseServer source, params string[] options)
    {
        await PostgreSqlServer.RunAsync(
            "pg_basebackup",
            ["-h", "127.0.0.1", "-p", source.Port.ToString(CultureInfo.InvariantCulture), "-U", "postgres", "-c", "fast", "--no-sync", "-D", _folder, .. options]);
        await StartAsync();
    }

    private async Task RequireReplicasAsync(string names)
    {
        await ExecuteAsync($"ALTER SYSTEM SET synchronous_standby_names = '{names}'");
        await ExecuteAsync("SELECT pg_reload_conf()");
    }
}
