using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Testing;

/// <summary>
/// A worker in the process of a test, with business code that is to be tested. It listens on free ports of this machine, is the manager of its own fleet, and keeps
/// what the business code keeps in a temporary folder.
/// </summary>
/// <remarks>
/// <code>
/// await using var worker = await TestWorker.StartAsync(new Greeter());
/// await using var client = await worker.ConnectAsync();
/// Assert.Equal("Hello Bo", await client.AskAsync("Bo"));
/// </code>
/// </remarks>
public sealed class TestWorker : IAsyncDisposable
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(2);

    private static readonly string[] Basis =
    [
        "host=127.0.0.1", "port=[0]", "clustersPort=0", "clustersServer=[]", "node=test-worker", "akkaMember=off", "akkaPort=0",
        "store.reserve=0", "backup.copies=0", "connection.closeTimeout=500ms",
    ];

    private static readonly Config Quiet = ConfigurationFactory.ParseString("akka { stdout-loglevel = OFF, loglevel = INFO, loggers = [] }");

    private readonly IHost _host;
    private readonly FakeTimeProvider? _clock;
    private readonly DirectoryInfo _folder;
    private readonly WorkerLog _log;

    private TestWorker(IHost host, OpenPorts ports, FakeTimeProvider? clock, DirectoryInfo folder, WorkerLog log)
    {
        (_host, _clock, _folder, _log) = (host, clock, folder, log);
        Port = ports.BusinessPorts[0];
        ManagerPort = ports.ClusterPort ?? 0;
    }

    /// <summary>The business port, on 127.0.0.1, for clients of one's own: <c>ws://127.0.0.1:PORT/</c>.</summary>
    public int Port { get; }

    /// <summary>The cluster port, on 127.0.0.1, where a <c>ManagerClient</c> asks for this worker.</summary>
    public int ManagerPort { get; }

    /// <summary>What the worker and the business code have logged so far, a line each; the last 10,000.</summary>
    public IReadOnlyList<string> Log => _log.Lines;

    /// <summary>Starts a worker, and waits until clients can connect.</summary>
    /// <param name="handler">The business code.</param>
    /// <param name="clock">
    /// Clock of all time limits of the worker, which stands still until the test advances it; by default the time runs. A handler that needs the time is given the same one.
    /// </param>
    /// <param name="settings"><c>key=value</c> as behind <c>--set</c>, over those of a test.</param>
    /// <exception cref="Actors.Configuration.ConfigurationException">There are mistakes in the settings; all of them are in it.</exception>
    /// <exception cref="StartupException">The worker cannot start; the message says why.</exception>
    public static Task<TestWorker> StartAsync(IBusinessHandler handler, FakeTimeProvider? clock = null, params string[] settings)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return StartAsync(HandlerServices.Given(handler), clock, settings);
    }

    /// <summary>Starts a worker that makes the business code with what its constructor asks for, and waits until clients can connect.</summary>
    /// <typeparam name="THandler">The business code.</typeparam>
    /// <param name="services">
    /// Registers services, over those that a node gives business code: <c>ILogger&lt;T&gt;</c>, which writes to <see cref="Log"/>, <see cref="TimeProvider"/>, which is
    /// <paramref name="clock"/>, <c>IConfiguration</c>, and what <c>ConfigureServices</c> in the assembly of the business code registers. Hosted services
    /// start and stop with the worker.
    /// </param>
    /// <param name="clock">As above.</param>
    /// <param name="settings">As above.</param>
    /// <exception cref="Actors.Configuration.ConfigurationException">There are mistakes in the settings; all of them are in it.</exception>
    /// <exception cref="StartupException">The worker cannot start, or a service is missing; the message says which.</exception>
    public static Task<TestWorker> StartAsync<THandler>(Action<IServiceCollection>? services = null, FakeTimeProvider? clock = null, params string[] settings)
        where THandler : class, IBusinessHandler => StartAsync(HandlerServices.OfTest<THandler>(clock ?? TimeProvider.System, services), clock, settings);

    private static async Task<TestWorker> StartAsync(HandlerSource handler, FakeTimeProvider? clock, string[] settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        var folder = Directory.CreateTempSubdirectory("clusteractors-");
        try
        {
            var configuration = ConfigurationLoader.Load(
                file: null, [.. Basis, $"dataDirectory=\"{folder.FullName.Replace('\\', '/')}\"", .. settings]);
            if (configuration.Settings is not { RunsWorker: true, Ports.Count: > 0 })
                throw new ArgumentException("The worker of a test needs a business port: leave out port and clustersRole=2.", nameof(settings));
            return await StartAsync(configuration, handler, clock, folder).ConfigureAwait(false);
        }
        catch
        {
            folder.Delete(recursive: true);
            throw;
        }
    }

    /// <summary>Connects a client.</summary>
    /// <param name="path">Path and query of the address that it opens, for business code that looks at them (<see cref="IClientGate"/>).</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="System.Net.WebSockets.WebSocketException">The worker refuses it.</exception>
    public Task<TestClient> ConnectAsync(string path = "/", CancellationToken cancellation = default) =>
        TestClient.ConnectAsync(new Uri(new Uri($"ws://127.0.0.1:{Port}/"), path), _log, cancellation);

    /// <summary>Ends the worker with all its connections, and deletes what it kept.</summary>
    public async ValueTask DisposeAsync()
    {
        await EndAsync(_host, _clock).ConfigureAwait(false);
        _folder.Delete(recursive: true);
    }

    private static async Task<TestWorker> StartAsync(LoadedConfiguration configuration, HandlerSource handler, FakeTimeProvider? clock, DirectoryInfo folder)
    {
        var settings = configuration.Settings;
        var startup = new Startup(settings.ClustersSwitch, settings.Ports.Count);
        var log = new WorkerLog();
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddAkka("test", akka => akka
            .WithActors((system, _) => log.Follow(system))
            .AddNode(settings, startup, handler, clock ?? TimeProvider.System, configuration.Akka)
            .AddHocon(Quiet, HoconAddMode.Prepend));
        var host = builder.Build();
        try
        {
            await host.StartAsync().ConfigureAwait(false);
            return new TestWorker(host, await startup.Ready.WaitAsync(StartLimit).ConfigureAwait(false), clock, folder, log);
        }
        catch
        {
            await EndAsync(host, clock).ConfigureAwait(false);
            throw;
        }
    }

    private static async Task EndAsync(IHost host, FakeTimeProvider? clock)
    {
        var end = host.Services.GetRequiredService<ActorSystem>().Terminate();
        while (!end.IsCompleted)
        {
            // Connections that still close do so by the clock of the test.
            clock?.Advance(TimeSpan.FromSeconds(1));
            await Task.WhenAny(end, Task.Delay(20)).ConfigureAwait(false);
        }

        await host.StopAsync().ConfigureAwait(false);
        host.Dispose();
    }
}
