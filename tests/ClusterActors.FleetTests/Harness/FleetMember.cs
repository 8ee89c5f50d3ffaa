using System.Text.Json;
using ClusterActors.Client;
using ClusterActors.Core.Configuration;

namespace ClusterActors.FleetTests.Harness;

/// <summary>A server whose name, ports and folder stay its own, however often it is started and killed.</summary>
/// <param name="node">Its node id.</param>
/// <param name="role">Its role.</param>
/// <param name="host">The address others are told.</param>
/// <param name="folder">Holds the folders of all.</param>
/// <param name="settings">Returns the settings of the fleet, at each start.</param>
internal sealed class FleetMember(string node, NodeRole role, string host, string folder, Func<IEnumerable<string>> settings) : IAsyncDisposable
{
    private readonly List<NodeProcess> _ended = [];
    private NodeProcess? _process;
    private bool _isStopped;

    public string Node { get; } = node;

    internal NodeRole Role => role;

    /// <summary>Settings of its next starts, which override those of the fleet.</summary>
    public IList<string> Settings { get; } = [];

    public int Port { get; } = FreePort.Next();

    public ServerAddress Address => new(host, Port);

    public bool IsRunning => _process is not null;

    public bool IsAwake => IsRunning && !_isStopped;

    /// <summary>Programs that the next starts go through, each becoming the next.</summary>
    public IReadOnlyList<string> Outer { get; set; } = [];

    /// <summary>Its first business port in this run.</summary>
    public int BusinessPort => _process!.BusinessPorts[0];

    /// <summary>Setting <c>dataDirectory</c>, as the program sees it.</summary>
    public string Folder { get; set; } = Path.Combine(folder, node);

    public string Ballot => Path.Combine(Folder, Node, "ballot.json");

    /// <summary>Whether a leader has marked its replica of the registers as complete (rule A13).</summary>
    public bool HasRegisters => Path.Combine(Folder, Node, "registers.json") is var file && File.Exists(file)
        && JsonElement.Parse(File.ReadAllText(file)).GetProperty("whole").GetInt64() > 0;

    public string Fence => Path.Combine(Folder, Node, "fence.json");

    /// <summary>What it wrote in all its runs.</summary>
    public string Output => string.Join('\n', _ended.Append(_process).OfType<NodeProcess>().Select(process => process.Output));

    /// <summary>The process of this run.</summary>
    public NodeProcess Process => _process!;

    /// <summary>What it wrote in this run.</summary>
    public string Newest => (_process ?? _ended[^1]).Output;

    /// <summary>Starts it and waits until it is ready.</summary>
    public async Task StartAsync()
    {
        var process = Launch();
        await NodeProcess.ReadyAsync(process);
    }

    /// <summary>Starts it without waiting.</summary>
    public NodeProcess Launch()
    {
        Assert.Null(_process);
        string[] identity = [$"node={Node}", $"clustersRole={(int)role}", $"host={host}", $"clustersPort={Port}", $"dataDirectory=\"{Folder}\""];
        return _process = NodeProcess.StartWithin(Outer, NodeProcess.Call([.. identity, "port=[0]", .. settings(), .. Settings]));
    }

    /// <summary>Sends a signal; it is known to sleep after <see cref="Signal.Stop"/>.</summary>
    public void Send(Signal signal)
    {
        _process!.Send(signal);
        _isStopped = signal == Signal.Stop || (_isStopped && signal != Signal.Continue);
    }

    /// <summary>As <see cref="NodeProcess.PauseAsync"/>.</summary>
    public Task PauseAsync()
    {
        _isStopped = true;
        return _process!.PauseAsync();
    }

    /// <summary>Ends it at once, and returns when it is no more.</summary>
    public async Task KillAsync()
    {
        Send(Signal.Kill);
        await EndAsync();
    }

    /// <summary>Stops it with SIGTERM, and checks its exit code.</summary>
    public async Task StopAsync()
    {
        Send(Signal.Terminate);
        var code = await EndAsync();
        Assert.True(code == 0, $"{Node} exited with {code}\n{Newest}");
    }

    /// <summary>Waits until it has ended.</summary>
    /// <returns>Its exit code.</returns>
    public async Task<int> EndAsync()
    {
        var process = _process!;
        var code = await process.EndAsync();
        (_process, _isStopped) = (null, false);
        _ended.Add(process);
        return code;
    }

    /// <summary>Makes it run again, whatever was done to it.</summary>
    public async Task HealAsync()
    {
        if (_isStopped)
            Send(Signal.Continue);
        if (_process is null)
            await StartAsync();
    }

    /// <summary>Copies its disk as a snapshot of its machine would.</summary>
    public async Task SnapshotAsync()
    {
        await PauseAsync();
        Assert.Equal((0, ""), await Tools.RunAsync("cp", "/", "-a", "-T", "--sparse=always", Folder, Folder + ".snapshot"));
        Send(Signal.Continue);
    }

    public void RestoreSnapshot()
    {
        LoseDisk();
        Directory.Move(Folder + ".snapshot", Folder);
    }

    public void LoseDisk() => Directory.Delete(Folder, recursive: true);

    /// <summary>Stops it with SIGTERM, and deletes its disk.</summary>
    public async Task RemoveAsync()
    {
        await StopAsync();
        LoseDisk();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _ended.Append(_process).OfType<NodeProcess>())
            await process.DisposeAsync();
    }
}
