using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Worker;
using ClusterActors.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Testing;

/// <summary>
/// Runs a handler in a worker inside the test process. The worker listens on free local ports, is its own manager and stores
/// the handler's data in a temporary folder, without a replica.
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
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);

    private static readonly string[] DefaultSettings =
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

    /// <summary>The client port, for connecting your own clients: <c>ws://127.0.0.1:PORT/</c>.</summary>
    public int Port { get; }

    /// <summary>The cluster port on 127.0.0.1, where a <c>ManagerClient</c> can request this worker.</summary>
    public int ManagerPort { get; }

    /// <summary>The last 10,000 log lines of the worker and the handler.</summary>
    public IReadOnlyList<string> Log => _log.Lines;

    /// <summary>Starts a worker, and waits until clients can connect.</summary>
    /// <param name="handler">The handler to test.</param>
    /// <param name="clock">
    /// The clock for all of the worker's timeouts; real time by default. Pass the same clock to a handler that needs the time.
    /// </param>
    /// <param name="settings">Overrides of the form <c>key=value</c>, as for <c>--set</c>.</param>
    /// <exception cref="Actors.Configuration.ConfigurationException">The settings are invalid. The exception lists all
    /// errors.</exception>
    /// <exception cref="StartupException">The worker cannot start.</exception>
    public static Task<TestWorker> StartAsync(IBusinessHandler handler, FakeTimeProvider? clock = null, params string[] settings)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return StartAsync(HandlerServices.Given(handler), clock, settings);
    }

    /// <summary>Starts a worker that creates the handler by dependency injection, and waits until clients can connect.</summary>
    /// <typeparam name="THandler">The handler to test.</typeparam>
    /// <param name="services">
    /// Adds or replaces services. The defaults are <c>ILogger&lt;T&gt;</c> (which writes to <see cref="Log"/>),
    /// <see cref="TimeProvider"/> (which is <paramref name="clock"/>), <c>IConfiguration</c>, and the services that
    /// <c>ConfigureServices</c> in the handler's assembly registers. Hosted services start and stop with the worker,
    /// unless you call <c>services.RemoveAll&lt;IHostedService&gt;()</c>.
    /// </param>
    /// <param name="clock">The clock for all of the worker's timeouts; real time by default.</param>
    /// <param name="settings">Overrides of the form <c>key=value</c>, as for <c>--set</c>.</param>
    /// <exception cref="Actors.Configuration.ConfigurationException">The settings are invalid. The exception lists all
    /// errors.</exception>
    /// <exception cref="StartupException">The worker cannot start, or a service is missing.</exception>
    public static Task<TestWorker> StartAsync<THandler>(Action<IServiceCollection>? services = null, FakeTimeProvider? clock = null, params string[] settings)
        where THandler : class, IBusinessHandler => StartAsync(HandlerServices.OfTest<THandler>(clock ?? TimeProvider.System, services), clock, settings);

    private static async Task<TestWorker> StartAsync(HandlerSource handler, FakeTimeProvider? clock, string[] settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        var folder = Directory.CreateTempSubdirectory("clusteractors-");
        try
        {
            var configuration = ConfigurationLoader.Load(
                file: null, [.. DefaultSettings, $"dataDirectory=\"{folder.FullName.Replace('\\', '/')}\"", .. settings]);
            if (configuration.Settings is not { RunsWorker: true, Ports.Count: > 0 })
                throw new ArgumentException("A test worker needs a client port. Do not set port=[] or clustersRole=2.", nameof(settings));
            return await StartAsync(configuration, handler, clock, folder).ConfigureAwait(false);
        }
        catch
        {
            folder.Delete(recursive: true);
            throw;
        }
    }

    /// <summary>Connects a client.</summary>
    /// <param name="path">The path and query of the URL, for handlers that check them (<see cref="IClientGate"/>).</param>
    /// <param name="cancellation">Cancels the attempt.</param>
    /// <exception cref="System.Net.WebSockets.WebSocketException">The worker rejected the client.</exception>
    public Task<TestClient> ConnectAsync(string path = "/", CancellationToken cancellation = default) =>
        TestClient.ConnectAsync(new Uri(new Uri($"ws://127.0.0.1:{Port}/"), path), _log, cancellation);

    /// <summary>Stops the worker, closes its connections and deletes its data.</summary>
    public async ValueTask DisposeAsync()
    {
        await StopHostAsync(_host, _clock).ConfigureAwait(false);
        _folder.Delete(recursive: true);
    }

    private static async Task<TestWorker> StartAsync(LoadedConfiguration configuration, HandlerSource handler, FakeTimeProvider? clock, DirectoryInfo folder)
    {
        var settings = configuration.Settings;
        var startup = new Startup(settings.ClustersSwitch, settings.Ports.Count);
        var log = new WorkerLog();
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddAkka("test", akka => akka
            .WithActors((system, _) => log.Subscribe(system))
            .AddNode(settings, startup, handler, clock ?? TimeProvider.System, configuration.Akka)
            .AddHocon(Quiet, HoconAddMode.Prepend));
        var host = builder.Build();
        try
        {
            await host.StartAsync().ConfigureAwait(false);
            return new TestWorker(host, await startup.Ready.WaitAsync(StartTimeout).ConfigureAwait(false), clock, folder, log);
        }
        catch
        {
            await StopHostAsync(host, clock).ConfigureAwait(false);
            throw;
        }
    }

    private static async Task StopHostAsync(IHost host, FakeTimeProvider? clock)
    {
        var end = host.Services.GetRequiredService<ActorSystem>().Terminate();
        while (!end.IsCompleted)
        {
            // Closing connections wait on the test's clock.
            clock?.Advance(TimeSpan.FromSeconds(1));
            await end.WaitAsync(TimeSpan.FromMilliseconds(20)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await host.StopAsync().ConfigureAwait(false);
        host.Dispose();
    }
}
