using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace ClusterActors.Benchmarks.Hubs;

/// <summary>The processes of one side of a comparison, on loopback.</summary>
/// <param name="baseline">An earlier build of this program that runs the servers; null for this build.</param>
internal sealed class Servers(string? baseline = null) : IDisposable
{
    private readonly List<Process> _processes = [];
    private readonly string _folder = Directory.CreateTempSubdirectory("hubs-bench-").FullName;

    /// <summary>The ports at which clients connect.</summary>
    public List<int> Ports { get; } = [];

    public bool IsBaseline => baseline is not null;

    /// <summary>The CPU time of all processes so far, in microseconds.</summary>
    public double Cpu => _processes.Sum(process => CpuOf(process.Id));

    /// <summary>Starts workers with default settings. The first is the manager too.</summary>
    public static Servers Fleet(Mode mode, int count, string? baseline = null)
    {
        var (servers, manager) = (new Servers(baseline), FreePort());
        for (var index = 0; index < count; index++)
        {
            servers.Ports.Add(FreePort());
            string[] settings =
            [
                $"node=n{index}", "akkaPort=0", $"dataDirectory={servers._folder}", "worker:maxClientCount=100000",
                $"clustersPort={(index == 0 ? manager : FreePort())}", $"clustersRole={(index == 0 ? 3 : 1)}", $"clustersServer=[\"127.0.0.1:{manager}\"]",
            ];
            servers.StartSelf([$"serve-{mode.Name}", $"{servers.Ports[^1]}", .. settings.Select(setting => $"--ClusterActors:{setting}")]);
        }

        return servers;
    }

    /// <summary>Starts Kestrel servers. Two or more share a Redis backplane.</summary>
    public static Servers Kestrel(int count)
    {
        var servers = new Servers();
        string[] redis = count == 1 ? [] : [$"{FreePort()}"];
        if (count > 1)
            servers.Start("redis-server", ["--port", redis[0], "--bind", "127.0.0.1", "--save", "", "--logfile", "redis.log"]);
        for (var index = 0; index < count; index++)
        {
            servers.Ports.Add(FreePort());
            servers.StartSelf(["serve-kestrel", $"{servers.Ports[^1]}", .. redis]);
        }

        return servers;
    }

    /// <summary>Waits until a group message from each server reaches each other one.</summary>
    public async Task ReadyAsync()
    {
        var waited = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                using var clients = await HubClients.ConnectAsync(Ports, Ports.Count);
                await Task.WhenAll(clients.Select(client => client.CallAsync("Join", "ready")));
                foreach (var sender in clients)
                {
                    await sender.SendAsync(HubClient.Message("Publish", "ready", "x"));
                    await Task.WhenAll(clients.Select(client => client.ReceiveAsync().AsTask())).WaitAsync(TimeSpan.FromSeconds(2));
                }

                return;
            }
            catch (Exception) when (waited.Elapsed.TotalSeconds < 90)
            {
                await Task.Delay(300);
            }
        }
    }

    public void Dispose()
    {
        // Redis last, so that no server logs its loss.
        foreach (var process in Enumerable.Reverse(_processes))
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
    }

    // Process.TotalProcessorTime counts in steps of 10 ms. The id is that of the process's CPU clock on Linux.
    private static double CpuOf(int process) =>
        ClockGetTime((~process << 3) | 2, out var time) == 0 ? (time.Seconds * 1e6) + (time.Nanoseconds / 1e3) : throw new IOException("A server has ended.");

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int ClockGetTime(int clock, out TimeSpec time);

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private void StartSelf(string[] arguments) => Start("dotnet", [baseline ?? typeof(Servers).Assembly.Location, .. arguments]);

    // The standard output of this program holds the results only.
    private void Start(string program, string[] arguments)
    {
        var process = Process.Start(new ProcessStartInfo(program, arguments) { WorkingDirectory = _folder, RedirectStandardOutput = true })!;
        process.OutputDataReceived += (_, line) => Console.Error.Write(line.Data is null ? "" : $"{line.Data}\n");
        process.BeginOutputReadLine();
        _processes.Add(process);
    }

    private readonly record struct TimeSpec(long Seconds, long Nanoseconds);
}
