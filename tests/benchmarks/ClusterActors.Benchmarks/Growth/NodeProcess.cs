using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using ClusterActors.Actors;
using ClusterActors.Benchmarks.Links;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Benchmarks.Growth;

/// <summary>A process that runs any number of nodes. Each line of its input has the arguments of one, and it exits when the input ends.</summary>
internal sealed class NodeProcess : IDisposable
{
    public const string Command = "growth-nodes";

    /// <summary>Is logged if the process exits by itself.</summary>
    public const string ExitLine = "The process has exited";

    private readonly Process _process;
    private volatile bool _isKilled;

    public NodeProcess(string directory, bool isShared, Action<string> log)
    {
        _process = Process.Start(new ProcessStartInfo("dotnet", [typeof(NodeProcess).Assembly.Location, Command])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            WorkingDirectory = directory,
            Environment =
            {
                // The options of the console and the template. Numbers are hexadecimal.
                ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0",
                ["DOTNET_TC_CallCountThreshold"] = "3E8",

                // A run is too short to profit from instrumented code. The compiler's thread must stay, so that its CPU can be subtracted.
                ["DOTNET_TieredPGO"] = "0",
                ["DOTNET_TC_BackgroundWorkerTimeoutMs"] = "FFFFFFF",

                // A collection stops all nodes of the process, so they get 256 MB between two. Zero is the default.
                ["DOTNET_GCgen0size"] = isShared ? "10000000" : "0",
            },
        })!;
        Id = _process.Id;
        _process.OutputDataReceived += (_, output) => log($"[{Id}] {output.Data ?? (_isKilled ? "Killed" : ExitLine)}");
        _process.BeginOutputReadLine();
    }

    public int Id { get; }

    public static int Run()
    {
        PauseWatch.Start();

        // Nodes block pool threads while they start, which would starve the other nodes of this process.
        for (var count = 0; Console.ReadLine() is { } line; count++)
        {
            ThreadPool.SetMinThreads(Environment.ProcessorCount + Math.Min(count, GrowingFleet.ConcurrentStarts), 1);
            new Thread(() => Build(JsonSerializer.Deserialize<string[]>(line)!).Run()) { IsBackground = true }.Start();
        }

        return 0;
    }

    public void StartNode(string[] arguments) => _process.StandardInput.WriteLine(JsonSerializer.Serialize(arguments));

    /// <summary>Returns the resident memory that is not backed by files.</summary>
    public double PrivateMegabytes() => NumberAt(1, File.ReadLines($"/proc/{Id}/status").First(line => line.StartsWith("RssAnon:", StringComparison.Ordinal)))
        * 1024 / 1e6;

    /// <summary>Returns the CPU time so far, without the background thread of the JIT compiler.</summary>
    public double CpuSeconds() => ProcessCpu.Seconds(Id) - Directory.GetDirectories($"/proc/{Id}/task").Sum(CompilerSeconds);

    /// <summary>Kills the process.</summary>
    public void Dispose()
    {
        _isKilled = true;
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private static double CompilerSeconds(string thread)
    {
        try
        {
            var isCompiler = File.ReadAllText($"{thread}/comm").StartsWith(".NET Tiered", StringComparison.Ordinal);
            return isCompiler ? NumberAt(0, File.ReadAllText($"{thread}/schedstat")) / 1e9 : 0;
        }
        catch (IOException) when (!Directory.Exists(thread))
        {
            return 0;
        }
    }

    private static double NumberAt(int index, string line) =>
        double.Parse(line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[index], CultureInfo.InvariantCulture);

    private static IHost Build(string[] arguments)
    {
        if (new ConfigurationBuilder().AddCommandLine(arguments).Build() is var settings && settings["urls"] is null)
        {
            var node = Host.CreateEmptyApplicationBuilder(null);
            node.Logging.AddSimpleConsole(console => console.SingleLine = true);
            node.Services.AddClusterActors<GrowthHandler>(settings).AddRoom<LocatedRoom>();
            return node.Build();
        }

        var web = WebApplication.CreateSlimBuilder([.. arguments, "--hostBuilder:reloadConfigOnChange=false"]);
        web.Logging.AddFilter("Microsoft", LogLevel.Warning).AddSimpleConsole(console => console.SingleLine = true);
        web.Services.AddRoom<LocatedRoom>().AddSignalR().AddClusterActors();
        if (settings["postgresql"] is { } database)
            web.Services.AddClusterActorsPostgreSql(database);
        var app = web.Build();
        app.MapHub<GrowthHub>("/hub");
        return app;
    }
}
