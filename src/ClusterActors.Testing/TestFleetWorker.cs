using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Hosting;
using ClusterActors.Core;
using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Testing;

/// <summary>A worker of a <see cref="TestFleet"/>. It keeps its name when you stop, kill and restart it.</summary>
public sealed class TestFleetWorker
{
    private readonly TestFleet _fleet;
    private readonly LoadedConfiguration _configuration;
    private readonly HandlerSource? _handler;
    private readonly WorkerLog _log = new();
    private volatile FleetNode? _node;

    internal TestFleetWorker(TestFleet fleet, LoadedConfiguration configuration, HandlerSource? handler) =>
        (_fleet, _configuration, _handler) = (fleet, configuration, handler);

    /// <summary>The node id: <c>worker-1</c>, <c>worker-2</c> and so on.</summary>
    public string Name => _configuration.Settings.Node;

    /// <summary>False after the worker was stopped or killed, until it is restarted.</summary>
    public bool IsRunning => _node is not null;

    /// <summary>The client port, for connecting your own clients: <c>ws://127.0.0.1:PORT/</c>. A restart changes it.</summary>
    /// <exception cref="InvalidOperationException">The worker is not running.</exception>
    public int Port => Node.Ports.BusinessPorts[0];

    /// <summary>The services of this worker's handler. A restart creates new ones.</summary>
    /// <exception cref="InvalidOperationException">The worker is not running.</exception>
    public IServiceProvider Services => Node.Services;

    /// <summary>The fleet store, as the code on this worker sees it.</summary>
    /// <exception cref="InvalidOperationException">The worker is not running.</exception>
    public IFleetStore Store => Services.GetRequiredService<IFleetStore>();

    /// <summary>The rooms of the fleet, as the code on this worker sees them.</summary>
    /// <exception cref="InvalidOperationException">The worker is not running, or no room is registered.</exception>
    public IRooms Rooms => Services.GetRequiredService<IRooms>();

    /// <summary>The last 10,000 log lines of the worker and its handler, across restarts.</summary>
    public IReadOnlyList<string> Log => _log.Lines;

    internal FleetNode? RunningNode => _node;

    private FleetNode Node => _node ?? throw new InvalidOperationException($"{Name} is not running. Call RestartAsync to start it again.");

    /// <summary>Connects a client to this worker.</summary>
    /// <inheritdoc cref="TestWorker.ConnectAsync"/>
    public Task<TestClient> ConnectAsync(string path = "/", CancellationToken cancellation = default) =>
        TestClient.ConnectAsync(new Uri(new Uri($"ws://127.0.0.1:{Port}/"), path), _log, cancellation);

    /// <summary>
    /// Ends the worker as <c>kill -9</c> would: its sockets close, and it neither hands anything over nor says goodbye. Does
    /// nothing more than delete the disk if the worker is not running.
    /// </summary>
    /// <param name="loseDisk">Whether to delete the worker's data directory too.</param>
    public async Task KillAsync(bool loseDisk = false)
    {
        if (Interlocked.Exchange(ref _node, null) is { } node)
            await node.KillAsync().ConfigureAwait(false);
        var directory = NodeFolder.PathOf(_configuration.Settings.DataDirectory, Name, "");
        if (loseDisk && Directory.Exists(directory))
            Directory.Delete(directory, recursive: true);
    }

    /// <summary>
    /// Stops the worker as SIGTERM would: it hands its partitions over and closes its clients with code 1001. Does nothing if
    /// the worker is not running.
    /// </summary>
    public Task StopAsync() => Interlocked.Exchange(ref _node, null)?.StopAsync() ?? Task.CompletedTask;

    /// <summary>Stops the worker if it is running, starts it with the same name and disk, and waits until it is ready.</summary>
    /// <exception cref="StartupException">The worker cannot start.</exception>
    /// <exception cref="TimeoutException">The worker did not become ready. The message has the end of the fleet's log.</exception>
    public async Task RestartAsync()
    {
        await StopAsync().ConfigureAwait(false);
        await StartAsync().ConfigureAwait(false);
        await _fleet.WaitUntilReadyAsync([this]).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public override string ToString() => Name;

    internal async Task StartAsync() => _node = await FleetNode.StartAsync(_configuration, _handler, _log).ConfigureAwait(false);
}
