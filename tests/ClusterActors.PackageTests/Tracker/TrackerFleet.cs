using System.Security.Cryptography;

namespace ClusterActors.PackageTests.Tracker;

/// <summary>Instances of the sample Tracker behind one address.</summary>
internal sealed class TrackerFleet : IAsyncDisposable
{
    private readonly TemporaryFiles _files = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly string _folder;
    private readonly int[] _ports;
    private readonly string[][] _arguments;
    private readonly NodeProcess[] _instances;

    /// <param name="folder">The published sample.</param>
    /// <param name="count">The number of instances.</param>
    /// <param name="database">The connection string; null for the embedded store.</param>
    public TrackerFleet(string folder, int count, string? database)
    {
        _folder = folder;
        _ports = [.. Enumerable.Range(0, count).Select(_ => FreePort.Next())];
        int[] cluster = [.. _ports.Select(_ => FreePort.Next())];
        var secret = _files.Write("fleet.secret", Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        _arguments = [.. Enumerable.Range(0, count).Select(ArgumentsOf)];
        _instances = [.. _arguments.Select(arguments => NodeProcess.StartTool("dotnet", folder, arguments))];
        Balancer = new(_ports);

        string[] ArgumentsOf(int index)
        {
            string[] store = database is null
                ? [$"node=app-{index}", $"clustersServer={string.Join(',', cluster.Select(port => $"127.0.0.1:{port}"))}", $"dataDirectory={_files.Root}"]
                : [];
            string[] settings = [.. store, "host=127.0.0.1", $"clustersPort={cluster[index]}", "akkaPort=0", $"security.secretFile={secret}"];
            return
            [
                "Tracker.dll", $"--Urls=http://127.0.0.1:{_ports[index]}",
                .. database is null ? [] : new[] { $"--ConnectionStrings:Fleet={database}" },
                .. settings.Select(NodeProcess.OfHost),
            ];
        }
    }

    public Balancer Balancer { get; }

    public Task HealthyAsync() => Task.WhenAll(_ports.Select((port, index) => Eventually.HoldsAsync(
        () => IsHealthyAsync(port), () => $"instance {index} is healthy\n{string.Join('\n', _instances[index].Output.Split('\n').TakeLast(20))}")));

    /// <summary>Kills an instance as <c>kill -9</c> does.</summary>
    public async Task KillAsync(int index)
    {
        _instances[index].Send(Signal.Kill);
        await _instances[index].EndAsync();
    }

    public async Task RestartAsync(int index)
    {
        await _instances[index].DisposeAsync();
        _instances[index] = NodeProcess.StartTool("dotnet", _folder, _arguments[index]);
    }

    public async ValueTask DisposeAsync()
    {
        Balancer.Dispose();
        foreach (var instance in _instances)
            await instance.DisposeAsync();
        _http.Dispose();
        _files.Dispose();
    }

    private async Task<bool> IsHealthyAsync(int port)
    {
        try
        {
            return await _http.GetStringAsync(new Uri($"http://127.0.0.1:{port}/health")) == "Healthy";
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
