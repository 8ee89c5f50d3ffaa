using System.Collections.Immutable;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Hosting;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Messages;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Worker.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Testing;

/// <summary>
/// Runs several workers and a manager inside the test process, on free local ports and with data in a temporary folder. The
/// manager stays until the end, so you can kill or stop any worker. Failover takes about two seconds, with <c>authority.lease=2s</c>.
/// A kill cannot interrupt a running call of your handler.
/// </summary>
/// <remarks>
/// <code>
/// await using var fleet = await TestFleet.StartAsync&lt;Carts&gt;(workers: 3);
/// await fleet.Workers[0].Store.PutAsync("cart/ann", "apples");
/// await fleet.Workers[0].KillAsync(loseDisk: true);
/// Assert.Equal("apples", await fleet.Workers[1].Store.GetTextAsync("cart/ann"));
/// </code>
/// </remarks>
public sealed class TestFleet : IAsyncDisposable
{
    private const string Manager = "manager";
    private const int MaxWorkers = 64;
    private const int LinesInErrors = 30;

    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromMinutes(2);

    private static readonly string[] DefaultSettings =
    [
        "host=127.0.0.1", "port=[0]", "akkaPort=0", "worker.readerWriters=1", "worker.threads=2",
        "authority.lease=2s", "report.interval=250ms", "links.redialMin=50ms", "links.redialMax=500ms",
        "store.reserve=0", "store.segmentSize=4MiB", "connection.closeTimeout=500ms",
    ];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("clusteractors-");
    private readonly WorkerLog _managerLog = new();
    private readonly HandlerSource? _handler;
    private readonly string[] _settings;
    private ImmutableList<TestFleetWorker> _workers = [];
    private FleetNode? _manager;
    private int _lastNumber;

    private TestFleet(HandlerSource? handler, string[] settings) => (_handler, _settings) = (handler, settings);

    /// <summary>All workers in the order in which they were added, including those that are not running.</summary>
    public IReadOnlyList<TestFleetWorker> Workers => _workers;

    /// <summary>The manager's cluster port on 127.0.0.1, for a <c>ManagerClient</c> or the console.</summary>
    public int ManagerPort { get; private set; }

    /// <summary>The manager's client port on 127.0.0.1, where browsers and the JavaScript client request a worker.</summary>
    public int ManagerClientPort => _manager!.Ports.BusinessPorts[0];

    /// <summary>The last 10,000 log lines of each node, prefixed with its name. Write them to the test's output if it fails.</summary>
    public IReadOnlyList<string> Log => LastLines(int.MaxValue);

    /// <summary>Starts a fleet with a built-in handler, and waits until all workers are ready.</summary>
    /// <param name="workers">The number of workers, 0 to 64.</param>
    /// <param name="settings">
    /// Overrides for all nodes of the form <c>key=value</c>, as for <c>--set</c>. The handler is <c>store</c> unless you set
    /// <c>worker.handler</c>.
    /// </param>
    /// <exception cref="ConfigurationException">The settings are invalid. The exception lists all errors.</exception>
    /// <exception cref="StartupException">A node cannot start.</exception>
    /// <exception cref="TimeoutException">A worker did not become ready. The message has the end of the log.</exception>
    public static Task<TestFleet> StartAsync(int workers = 3, params string[] settings) =>
        StartAsync(handler: null, workers, ["worker.handler=store", "akkaMember=off", .. settings ?? throw new ArgumentNullException(nameof(settings))]);

    /// <summary>Starts a fleet whose workers each create the handler by dependency injection, and waits until all are ready.</summary>
    /// <typeparam name="THandler">The handler to test.</typeparam>
    /// <param name="workers">The number of workers, 0 to 64.</param>
    /// <param name="services">
    /// Adds or replaces services, as for <see cref="TestWorker"/>. It runs each time that a worker starts, so every worker has
    /// its own singletons.
    /// </param>
    /// <param name="settings">Overrides for all nodes of the form <c>key=value</c>, as for <c>--set</c>.</param>
    /// <exception cref="ConfigurationException">The settings are invalid. The exception lists all errors.</exception>
    /// <exception cref="StartupException">A node cannot start, or a service is missing.</exception>
    /// <exception cref="TimeoutException">A worker did not become ready. The message has the end of the log.</exception>
    public static Task<TestFleet> StartAsync<THandler>(int workers = 3, Action<IServiceCollection>? services = null, params string[] settings)
        where THandler : class, IBusinessHandler => StartAsync(HandlerServices.OfTest<THandler>(TimeProvider.System, services), workers, settings);

    /// <summary>Starts a fleet for rooms, jobs and schedules, which needs no handler, and waits until all workers are ready.</summary>
    /// <inheritdoc cref="StartAsync{THandler}"/>
    public static Task<TestFleet> StartAsync(int workers, Action<IServiceCollection> services, params string[] settings) =>
        StartAsync<EchoHandler>(workers, services ?? throw new ArgumentNullException(nameof(services)), settings);

    /// <summary>Starts three workers for rooms, jobs and schedules, and waits until they are ready.</summary>
    /// <inheritdoc cref="StartAsync{THandler}"/>
    public static Task<TestFleet> StartAsync(Action<IServiceCollection> services) => StartAsync(workers: 3, services);

    /// <summary>Adds a worker with a new name and an empty disk, and waits until it is ready.</summary>
    /// <param name="settings">Overrides for this worker only.</param>
    /// <exception cref="ConfigurationException">The settings are invalid. The exception lists all errors.</exception>
    /// <exception cref="StartupException">The worker cannot start.</exception>
    /// <exception cref="TimeoutException">The worker did not become ready. The message has the end of the log.</exception>
    public async Task<TestFleetWorker> AddWorkerAsync(params string[] settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        var worker = CreateWorker(settings);
        await worker.StartAsync().ConfigureAwait(false);
        await WaitUntilReadyAsync([worker]).ConfigureAwait(false);
        return worker;
    }

    /// <summary>Returns the worker on which a room is running.</summary>
    /// <typeparam name="TRoom">The room's class.</typeparam>
    /// <param name="id">The room's id.</param>
    /// <exception cref="InvalidOperationException">The room is not running, because it has not been called or is idle.</exception>
    public TestFleetWorker WorkerOf<TRoom>(string id)
        where TRoom : Room =>
        _workers.FirstOrDefault(worker =>
            worker.RunningNode?.Services.GetService<RoomRuntime>()?.Types.All.Any(type => type.Class == typeof(TRoom) && type.Live.ContainsKey(id)) == true)
        ?? throw new InvalidOperationException($"The {typeof(TRoom).Name} \"{id}\" is not running on any worker. Call it first.");

    /// <summary>Kills all nodes and deletes their data.</summary>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_workers.Select(worker => worker.KillAsync())).ConfigureAwait(false);
        if (Interlocked.Exchange(ref _manager, null) is { } manager)
            await manager.KillAsync().ConfigureAwait(false);
        if (Directory.Exists(_folder.FullName))
            _folder.Delete(recursive: true);
    }

    /// <summary>Waits until the manager can allocate clients to the workers, and every running worker knows the others.</summary>
    internal async Task WaitUntilReadyAsync(IReadOnlyList<TestFleetWorker> workers)
    {
        var waited = Stopwatch.StartNew();
        while ((WhyNoLeader() ?? workers.Select(WhyNotReady).FirstOrDefault(reason => reason is not null)) is { } reason)
        {
            if (waited.Elapsed > ReadyTimeout)
                throw new TimeoutException($"The fleet is not ready after two minutes: {reason}.\n{string.Join('\n', LastLines(LinesInErrors))}");
            await Task.Delay(10).ConfigureAwait(false);
        }

        var running = _workers.Select(worker => worker.RunningNode).OfType<FleetNode>();
        var refreshed = Task.WhenAll(running.Select(node => NodeContext.Of(node.System).Get<BusinessHost>().GroupService!.RefreshWorkersAsync()));
        await refreshed.WaitAsync(TimeSpan.FromSeconds(5)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task<TestFleet> StartAsync(HandlerSource? handler, int workers, string[] settings)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(workers);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(workers, MaxWorkers);
        ArgumentNullException.ThrowIfNull(settings);
        var fleet = new TestFleet(handler, settings);
        try
        {
            await fleet.StartManagerAsync().ConfigureAwait(false);
            TestFleetWorker[] first = [.. Enumerable.Range(0, workers).Select(_ => fleet.CreateWorker([]))];
            await Task.WhenAll(first.Select(worker => worker.StartAsync())).ConfigureAwait(false);
            await fleet.WaitUntilReadyAsync(first).ConfigureAwait(false);
            return fleet;
        }
        catch
        {
            await fleet.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Returns a free port below the range from which the system picks ports for outgoing connections.</summary>
    private static int FreePort()
    {
        while (true)
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                var port = Random.Shared.Next(10_000, 20_000);
                socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
                return port;
            }
            catch (SocketException failure) when (failure.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
            {
                // Try another one.
            }
        }
    }

    private async Task StartManagerAsync()
    {
        // All nodes list the manager's address, so its port is chosen before it starts.
        ManagerPort = FreePort();
        var configuration = Configure([], $"node={Manager}", "clustersRole=2", $"clustersPort={ManagerPort}", "port=[0]");
        _manager = await FleetNode.StartAsync(configuration, handler: null, _managerLog).ConfigureAwait(false);
    }

    private TestFleetWorker CreateWorker(string[] settings)
    {
        var configuration = Configure([$"node=worker-{Interlocked.Increment(ref _lastNumber)}", "clustersPort=0", .. settings], "clustersRole=1");
        if (configuration.Settings.Ports.Count == 0)
            throw new ArgumentException("A test worker needs a client port. Do not set port=[].", nameof(settings));
        var worker = new TestFleetWorker(this, configuration, _handler);
        ImmutableInterlocked.Update(ref _workers, all => all.Add(worker));
        return worker;
    }

    private LoadedConfiguration Configure(string[] ofNode, params string[] fixedSettings) => ConfigurationLoader.Load(
        file: null,
        [
            .. DefaultSettings, $"dataDirectory=\"{_folder.FullName.Replace('\\', '/')}\"", .. _settings, .. ofNode,
            "clustersSwitch=1", $"clustersServer=[\"127.0.0.1:{ManagerPort}\"]", .. fixedSettings,
        ]);

    // Workers report to a manager before it is elected, and until then it refuses clients.
    private string? WhyNoLeader() => NodeContext.Of(_manager!.System).Get<IManagerLinks>().IsLeader ? null : "the manager is not the leader yet";

    private string? WhyNotReady(TestFleetWorker worker)
    {
        if (worker.RunningNode is not { } node)
            return null;
        if (Readiness.Of(node.System).NotReadyReason is { } reason)
            return $"{worker.Name}: {reason}";
        var figures = ManagerStatistics.Of(_manager!.System);
        var (listed, running) = (figures.ServersIn(ServerState.Up) + figures.ServersIn(ServerState.Draining), _workers.Count(each => each.IsRunning));
        var entry = figures.Servers.FirstOrDefault(server => server.Node == worker.Name);
        return listed < running ? $"the manager lists {listed} of {running} workers"
            : entry is { Report.LastResort: true } or { Eligibility: Eligibility.NoPort } ? $"the manager lists {worker.Name} as starting"
            : null;
    }

    private string[] LastLines(int count) =>
    [
        .. _managerLog.Lines.TakeLast(count).Select(line => $"{Manager} | {line}"),
        .. _workers.SelectMany(worker => worker.Log.TakeLast(count).Select(line => $"{worker.Name} | {line}")),
    ];
}
