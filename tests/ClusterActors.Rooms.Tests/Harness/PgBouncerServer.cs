using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ClusterActors.TestSupport;
using Npgsql;

namespace ClusterActors.Rooms.Tests;

/// <summary>PgBouncer in transaction mode with two connections to a server, on a free loopback port.</summary>
internal sealed class PgBouncerServer(Process process, string folder, string connectionString) : IAsyncDisposable
{
    private const string Program = "/usr/sbin/pgbouncer";

    private Process _process = process;

    public static bool IsInstalled => File.Exists(Program);

    public string ConnectionString => connectionString;

    /// <summary>Starts it. Skips the test if it is not installed.</summary>
    public static async Task<PgBouncerServer> StartAsync(NpgsqlConnectionStringBuilder server)
    {
        Skip.IfNot(IsInstalled, $"needs the Debian package pgbouncer, as {Program}");
        var (folder, port) = (Directory.CreateDirectory(Path.Combine(Path.GetTempPath(), $"clusteractors-pgbouncer-{Guid.NewGuid():N}")).FullName, FreePort.Next());
        await File.WriteAllTextAsync(Path.Combine(folder, "pgbouncer.ini"), $"""
            [databases]
            postgres = host=127.0.0.1 port={server.Port} user=postgres
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {port}
            unix_socket_dir =
            auth_type = any
            pool_mode = transaction
            default_pool_size = 2
            """);

        // PgBouncer refuses to run as root.
        string[] user = Environment.IsPrivilegedProcess ? ["--user", "postgres"] : [];
        var process = Process.Start(new ProcessStartInfo(Program, [.. user, "--quiet", Path.Combine(folder, "pgbouncer.ini")]) { WorkingDirectory = "/" })!;
        await Eventually.HoldsAsync(() => IsListeningAsync(port), () => "PgBouncer listens");
        return new PgBouncerServer(process, folder, $"Host=127.0.0.1;Port={port};Username=postgres;Database=postgres;GSS Encryption Mode=Disable");
    }

    /// <summary>Kills it, and starts it again on the same port.</summary>
    public async Task RestartAsync()
    {
        var start = _process.StartInfo;
        await KillAsync();
        _process = Process.Start(start)!;
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        Directory.Delete(folder, recursive: true);
    }

    private static async Task<bool> IsListeningAsync(int port)
    {
        using var client = new TcpClient();
        return await Record.ExceptionAsync(() => client.ConnectAsync(IPAddress.Loopback, port)) is null;
    }

    private async Task KillAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }
}
