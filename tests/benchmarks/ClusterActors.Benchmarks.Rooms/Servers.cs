using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace ClusterActors.Benchmarks.Rooms;

/// <summary>Starts <see cref="Server"/> processes on loopback, and ends them.</summary>
/// <param name="postgres">A connection string. With it, each call saves in that database.</param>
/// <param name="baseline">An earlier build of this program that runs the servers; null for this build.</param>
internal sealed class Servers(string? postgres = null, string? baseline = null) : IDisposable
{
    private readonly List<Process> _processes = [];
    private readonly string _folder = Directory.CreateTempSubdirectory("rooms-bench-").FullName;
    private readonly int[] _ports = [.. Enumerable.Range(0, 4).Select(_ => FreePort())];

    /// <summary>The CPU time of all servers so far.</summary>
    public TimeSpan Cpu => _processes.Aggregate(TimeSpan.Zero, (sum, process) => sum + Process.GetProcessById(process.Id).TotalProcessorTime);

    public static async Task<double[]> AskAsync(Process server, string command, int number = 0)
    {
        await server.StandardInput.WriteLineAsync($"{command} {number}");
        while (await server.StandardOutput.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(command == "stored" ? 120 : 10)) is { } line)
        {
            if (line.StartsWith("=>", StringComparison.Ordinal))
                return [.. line.Split(' ', StringSplitOptions.RemoveEmptyEntries).Skip(1).Select(word => double.Parse(word, null))];
            Console.Error.WriteLine(line);
        }

        throw new IOException($"The server ended during the command {command}.");
    }

    /// <summary>Starts a worker. The first <paramref name="voters"/> are managers too, and the first of them is normally elected.</summary>
    public Process Worker(int index, int voters, int idleSeconds = 3600)
    {
        // A deployed fleet has a secret, and only then do its calls use connections of their own.
        var secret = Path.Combine(_folder, "fleet.secret");
        if (!File.Exists(secret))
            File.WriteAllText(secret, RandomNumberGenerator.GetHexString(64));
        string[] settings =
        [
            $"security:secretFile={secret}",
            $"node=n{index}", "port=[0]", "akkaPort=0", $"dataDirectory={_folder}", $"clustersPort={_ports[index]}", $"clustersRole={(index < voters ? 3 : 1)}",
            $"clustersServer=[{string.Join(',', _ports.Take(voters).Select(port => $"\"127.0.0.1:{port}\""))}]",
        ];
        return Start(["worker", $"{idleSeconds}", .. settings.Select(setting => $"--ClusterActors:{setting}")]);
    }

    public Process RedisClient(int port) => Start(["redis", $"{port}"]);

    public async Task<Process> SiloAsync(int index)
    {
        var silo = Start(["silo", $"{_ports[index]}", $"--primary={_ports[0]}"]);
        await AskAsync(silo, "ready");
        return silo;
    }

    public void Dispose()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private Process Start(string[] arguments)
    {
        arguments = postgres is null ? arguments : [.. arguments, $"--postgres={postgres}"];
        arguments = [baseline ?? typeof(Servers).Assembly.Location, .. arguments];
        _processes.Add(Process.Start(new ProcessStartInfo("dotnet", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true })!);
        return _processes[^1];
    }
}
