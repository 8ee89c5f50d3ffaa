using System.Diagnostics;
using System.Globalization;
using ClusterActors.TestSupport;
using Npgsql;

namespace ClusterActors.Rooms.Tests;

/// <summary>A PostgreSQL server in a temporary directory, on a free loopback port. It starts on first use.</summary>
public sealed class PostgreSqlServer : IAsyncLifetime
{
    /// <summary>Settings for a connection on which nothing may time out on a busy machine.</summary>
    public const string Patient = "Timeout=120;Command Timeout=120";

    private const string DebianFolder = "/usr/lib/postgresql";

    /// <summary>The folder that <c>CLUSTERACTORS_POSTGRESQL</c> names, or that of Debian's newest version.</summary>
    internal static readonly string? Programs = Environment.GetEnvironmentVariable("CLUSTERACTORS_POSTGRESQL") ?? (Directory.Exists(DebianFolder)
        ? Directory.GetDirectories(DebianFolder).Order(StringComparer.Ordinal).Select(version => Path.Combine(version, "bin"))
            .LastOrDefault(bin => File.Exists(Path.Combine(bin, "initdb")))
        : null);

    private readonly string _folder = Path.Combine(Path.GetTempPath(), $"clusteractors-postgres-{Guid.NewGuid():N}");
    private readonly int _port = FreePort.Next();
    private readonly Lazy<Task> _started;

    public PostgreSqlServer() => _started = new(StartAsync);

    /// <summary>The only role that must give its password.</summary>
    public static string GuardedRole => "guarded";

    public int Port => _port;

    /// <summary>Further options of the program <c>postgres</c>.</summary>
    public string Options { get; init; } = "";

    /// <summary>The server of which this one starts as a standby.</summary>
    public PostgreSqlServer? Primary { get; init; }

    private string ConnectionString => $"Host=127.0.0.1;Port={_port};Username=postgres;Database=postgres;Maximum Pool Size=10;GSS Encryption Mode=Disable";

    /// <summary>Returns the connection string of a new, empty schema. Skips the test if PostgreSQL is not installed.</summary>
    public async Task<string> CreateSchemaAsync()
    {
        Skip.If(Programs is null, $"needs the Debian package postgresql, in {DebianFolder}");
        await _started.Value;
        var schema = $"test_{Guid.NewGuid():N}";
        await ExecuteAsync(ConnectionString, $"CREATE SCHEMA {schema}");
        return $"{ConnectionString};Search Path={schema}";
    }

    /// <summary>Runs SQL and returns the first value of its result.</summary>
    public static async Task<object?> ExecuteAsync(string connectionString, string sql)
    {
        await using var connection = new NpgsqlConnection($"{connectionString};Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    /// <summary>Starts a standby, which has everything that its primary has committed so far.</summary>
    public Task FollowAsync() => _started.Value;

    /// <summary>Promotes a standby once it has replayed everything that its primary has committed.</summary>
    public async Task PromoteAsync()
    {
        var position = await ExecuteAsync(Primary!.ConnectionString, "SELECT pg_current_wal_flush_lsn()::text");
        await HoldsAsync(ConnectionString, $"pg_last_wal_replay_lsn() >= '{position}'");
        await RunAsync("pg_ctl", "promote", "-D", _folder, "-w", "-t", "120");
    }

    /// <summary>Waits until an SQL condition is true.</summary>
    public static async Task HoldsAsync(string connectionString, string condition)
    {
        for (var clock = Stopwatch.StartNew(); await ExecuteAsync(connectionString, $"SELECT {condition}") is not true; await Task.Delay(50))
            Assert.True(clock.Elapsed < Eventually.Limit, $"never true: {condition}");
    }

    /// <summary>Ends the server as a crash would, and starts it again.</summary>
    public Task CrashAsync() => RunAsync("pg_ctl", "restart", "-D", _folder, "-m", "immediate", "-w", "-l", Path.Combine(_folder, "log"));

    public Task StopAsync() => RunAsync("pg_ctl", "stop", "-D", _folder, "-m", "fast", "-w");

    /// <summary>Starts the server after <see cref="StopAsync"/>.</summary>
    public Task ResumeAsync() => RunAsync("pg_ctl", "restart", "-D", _folder, "-w", "-l", Path.Combine(_folder, "log"));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (File.Exists(Path.Combine(_folder, "postmaster.pid")))
            await RunAsync("pg_ctl", "stop", "-D", _folder, "-m", "immediate", "-w");
        if (Directory.Exists(_folder))
            Directory.Delete(_folder, recursive: true);
    }

    internal static async Task RunAsync(string program, params string[] arguments)
    {
        // PostgreSQL refuses to run as root.
        string[] command = [.. Environment.IsPrivilegedProcess ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"] : Array.Empty<string>(), Path.Combine(Programs!, program), .. arguments];
        var start = new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = "/", RedirectStandardOutput = true, RedirectStandardError = true };
        var run = await Process.RunAndCaptureTextAsync(start);
        Assert.True(run.ExitStatus.ExitCode == 0, $"{program} ended with {run.ExitStatus.ExitCode}: {run.StandardOutput}{run.StandardError}");
    }

    private async Task StartAsync()
    {
        await (Primary is null
            ? RunAsync("initdb", "-D", _folder, "-U", "postgres", "--auth=trust", "--no-sync", "--encoding=UTF8", "--locale=C")
            : RunAsync("pg_basebackup", "-d", $"host=127.0.0.1 port={Primary.Port} user=postgres", "-c", "fast", "--no-sync", "-R", "-D", _folder));
        var rules = Path.Combine(_folder, "pg_hba.conf");
        await File.WriteAllTextAsync(rules, $"host all {GuardedRole} all scram-sha-256\n{await File.ReadAllTextAsync(rules)}");
        var options = string.Create(CultureInfo.InvariantCulture, $"-p {_port} -c listen_addresses=127.0.0.1 -c unix_socket_directories='' {Options}");
        await RunAsync("pg_ctl", "start", "-D", _folder, "-w", "-l", Path.Combine(_folder, "log"), "-o", options);
    }
}
