using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Threading.Channels;
using ClusterActors.Benchmarks.Fleets;
using ClusterActors.Client;
using ClusterActors.TestSupport;
using static System.FormattableString;

namespace ClusterActors.Benchmarks.Failover;

/// <summary>Three processes of <see cref="ProbingApplication"/> on loopback, named n0 to n2.</summary>
/// <param name="options">The storage mode and the settings.</param>
/// <param name="application">The command that runs an instance, if that is another application.</param>
internal sealed class ProbingFleet(FailoverOptions options, string application = "failover-instance") : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private readonly string _directory = Directory.CreateTempSubdirectory("failover-").FullName;
    private readonly string _schema = $"failover_{Guid.NewGuid():N}";
    private readonly int[] _ports = [FreePort.Next(), FreePort.Next(), FreePort.Next()];
    private readonly Channel<ProbeReport> _reports = Channel.CreateUnbounded<ProbeReport>();
    private readonly List<Process> _instances = [];

    public IReadOnlyList<Process> Instances => _instances;

    /// <summary>What the instances have logged, with the <see cref="Stopwatch"/> timestamp of its arrival.</summary>
    public ConcurrentQueue<(long At, string Line)> Log { get; } = new();

    private FleetSecret Secret => field ??= new(_directory);

    public static string NameOf(int index) => Invariant($"n{index}");

    /// <summary>Starts the instances, and returns the index of the leader. It is also the oldest member, which coordinates the rooms.</summary>
    public async Task<int> StartAsync()
    {
        for (var index = 0; index < _ports.Length; index++)
        {
            Start(index);
            if (options.PostgreSql is not null)
                await DataAsync();
        }

        return int.Parse((await DataAsync()).Leader[1..], CultureInfo.InvariantCulture);
    }

    /// <summary>Returns the leader's view of the data, once there is a leader.</summary>
    public async Task<Protocol.Inventory.DataView> DataAsync()
    {
        await using var client = new ManagerClient([.. _ports.Select(port => new ServerAddress("127.0.0.1", port))], Secret.ClientSettings);
        for (var started = Stopwatch.StartNew(); ; await Task.Delay(100))
        {
            try
            {
                return await client.DataAsync();
            }
            catch (FleetException) when (started.Elapsed < Timeout)
            {
                // There is no leader yet.
            }
        }
    }

    /// <summary>Returns the report of an instance. The first request starts its calls.</summary>
    public async Task<ProbeReport> ReportAsync(int index, int interval)
    {
        await _instances[index].StandardInput.WriteLineAsync(Invariant($"{interval}"));
        return await _reports.Reader.ReadAsync().AsTask().WaitAsync(Timeout);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var instance in _instances)
        {
            instance.Kill();
            await instance.WaitForExitAsync();
            instance.Dispose();
        }

        Directory.Delete(_directory, recursive: true);
        if (options.PostgreSql is null)
            return;
        await using var database = Npgsql.NpgsqlDataSource.Create(options.PostgreSql);
        await using var drop = database.CreateCommand($"DROP SCHEMA IF EXISTS {_schema} CASCADE");
        await drop.ExecuteNonQueryAsync();
    }

    /// <summary>Starts a process with the settings and the data of an instance.</summary>
    public void Start(int index)
    {
        string[] settings =
        [
            $"node={NameOf(index)}", "host=127.0.0.1", "akkaPort=0", Invariant($"clustersPort={_ports[index]}"), Invariant($"authority:lease={options.Lease}s"),
            Secret.Setting,
            .. options.PostgreSql is null
                ? new[] { $"dataDirectory={_directory}/{NameOf(index)}", $"clustersServer={string.Join(',', _ports.Select(port => $"127.0.0.1:{port}"))}" }
                : [$"postgreSql:schema={_schema}"],
        ];
        string[] arguments =
        [
            typeof(ProbingFleet).Assembly.Location, application, "--urls=http://127.0.0.1:0",
            .. settings.Select(setting => $"--ClusterActors:{setting}"),
            .. options.PostgreSql is null ? [] : new[] { $"--postgresql={options.PostgreSql}" },
            .. options.Arguments,
        ];
        var start = new ProcessStartInfo("dotnet", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true, WorkingDirectory = _directory };
        var instance = Process.Start(start)!;
        _instances.Add(instance);
        instance.OutputDataReceived += (_, output) =>
        {
            if (output.Data?.StartsWith(ProbingApplication.ReportMark, StringComparison.Ordinal) == true)
                _reports.Writer.TryWrite(JsonSerializer.Deserialize<ProbeReport>(output.Data[ProbingApplication.ReportMark.Length..])!);
            else if (output.Data is not null)
                Log.Enqueue((Stopwatch.GetTimestamp(), $"{NameOf(index)} {output.Data}"));
        };
        instance.BeginOutputReadLine();
    }
}
