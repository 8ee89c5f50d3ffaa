using System.Diagnostics;
using Akka.Actor;
using Akka.Hosting;
using ClusterActors.Actors.Applications;
using ClusterActors.Actors.Configuration;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Worker;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Worker.Exchange;
using ClusterActors.Worker.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Actors.Hosting;

/// <summary>
/// Runs the node that <c>services.AddClusterActors</c> adds. A container holds one actor system, and the last <c>AddAkka</c>
/// replaces all earlier ones. The node uses that system only if the application has none. Otherwise it runs a second system, which
/// starts after the application's and stops before it. An <see cref="ApplicationNode"/> always has a system of its own. The
/// <see cref="HostMode"/> says at which step of the host the node starts and stops.
/// </summary>
internal sealed class HostedNode : IHostedLifecycleService, INodeFeature, IDisposable, IAsyncDisposable
{
    /// <summary>Adds the node to an actor system, with a handler from the given container.</summary>
    private sealed record Registration(Action<AkkaConfigurationBuilder, IServiceProvider> AddNode);

    /// <summary>Marks the registration of the actor system that was added for the node.</summary>
    private sealed record OwnAkka(ServiceDescriptor Descriptor);

    // How many times fleetStore.timeout the calls of a starting application wait for its fleet.
    private const int StartTimeouts = 3;

    private static readonly TimeSpan ConfirmInterval = TimeSpan.FromMilliseconds(100);

    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly IServiceProvider _services;
    private readonly HostMode _mode;
    private readonly CancellationToken _stopping;
    private readonly ServiceProvider? _second;
    private volatile NodeContext? _running;
    private volatile bool _isRunByHost;
    private int _hasBegun;
    private int _hasHandedOver;
    private int _hasStopped;

    public HostedNode(IServiceProvider services, ServiceCatalog catalog, HostMode mode)
    {
        _services = services;
        _mode = mode;
        _stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;
        var registration = services.GetService<Registration>();
        var application = services.GetService<ApplicationNode>();
        if (registration is not null && application is { HasOptions: true })
        {
            throw new StartupException(
                "ClusterActorsOptions have no effect, because AddClusterActors<THandler> or AddClusterActorsHubs adds this application's node. "
                + "Move them to the configuration section ClusterActors.");
        }

        if (LastAkka(catalog.Services) is { } last && last == services.GetService<OwnAkka>()?.Descriptor)
            return;
        var second = new ServiceCollection()
            .AddSingleton(services.GetRequiredService<ILoggerFactory>())
            .AddSingleton(typeof(ILogger<>), typeof(Logger<>))
            .AddSingleton(services.GetRequiredService<IHostApplicationLifetime>())
            .AddAkka(
                NodeRegistration.SystemName,
                akka => (registration?.AddNode ?? ((builder, _) => application!.AddTo(builder)))(akka.AddNodeFeature(this), services));
        _second = second.BuildServiceProvider();
    }

    /// <summary>The actor system that the node runs in.</summary>
    public ActorSystem System => (_second ?? _services).GetRequiredService<ActorSystem>();

    public NodeSettings Settings => NodeContext.Of(System).Settings;

    /// <summary>Whether the mode is <see cref="HostMode.Tool"/>. Released hub packages read this.</summary>
    public bool IsInTool => _mode is HostMode.Tool;

    /// <summary>Whether the mode is <see cref="HostMode.Job"/>. Released hub packages read this.</summary>
    public bool IsJob => _mode is HostMode.Job;

    /// <summary>Whether the host has been started, so that it also stops the node.</summary>
    public bool IsRunByHost => _isRunByHost;

    // It is kept, because a second stop of the host can come after the container's disposal.
    private IHostedService? Second => field ??= _second?.GetRequiredService<IHostedService>();

    /// <summary>Registers the node with a host.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="addNode">Adds the node to an actor system, with a handler from the given container.</param>
    public static void Register(IServiceCollection services, Action<AkkaConfigurationBuilder, IServiceProvider> addNode)
    {
        services.AddSingleton(new Registration(addNode));

        // The host would start that system even in a tool.
        if (LastAkka(services) is null && !EntryProgram.Current.IsTool)
        {
            services.AddAkka(NodeRegistration.SystemName, (akka, provider) => provider.GetRequiredService<Registration>().AddNode(akka, provider));
            services.AddSingleton(new OwnAkka(LastAkka(services)!));
        }

        Register(services);
    }

    /// <summary>Registers the service that runs the node, once.</summary>
    public static void Register(IServiceCollection services)
    {
        PackageVersions.Check();
        WebHost.AddTo(services);
        services.TryAddSingleton(EntryProgram.Current);
        services.TryAddSingleton(provider =>
            HostMode.Of(provider.GetRequiredService<EntryProgram>(), services, hasHandler: provider.GetService<Registration>() is not null));
        services.TryAddSingleton<HostedNode>();
        services.AddHostedService(provider => provider.GetRequiredService<HostedNode>());
    }

    /// <inheritdoc cref="StartNode"/>
    public Task StartOnUseAsync() => _mode switch
    {
        HostMode.Tool tool => Task.FromException(tool.Program.NoNode()),
        HostMode.Application => StartOnceAsync(),
        HostMode.WithHandler => Task.CompletedTask,
    };

    /// <inheritdoc cref="StoreDelay"/>
    public TimeSpan GetStoreDelay()
    {
        try
        {
            return _mode is HostMode.Application ? NodeContext.Of(System).Get<StoreRouter>().Delay : TimeSpan.Zero;
        }
        catch (Exception failure) when (failure is ConfigurationException or StartupException or ObjectDisposedException)
        {
            // The call gets this failure from the start of the node.
            return TimeSpan.Zero;
        }
    }

    /// <summary>Waits until the other instances have the hub messages of a job, or of a web application that has not found them yet.</summary>
    /// <exception cref="TimeoutException">They have not confirmed them within <c>fleetStore.handOverTimeout</c>.</exception>
    public async Task ConfirmSentAsync()
    {
        var node = NodeContext.Of(System);
        var begun = Stopwatch.GetTimestamp();
        if (!node.Settings.ClustersSwitch || (!IsJob && node.Get<WorkerClients>().Slots.Total > 0))
            return;
        var groups = node.Get<BusinessHost>().GroupService!;
        var limit = node.Settings.FleetStore.HandOverTimeout;
        while (await groups.ListUnconfirmedAsync().ConfigureAwait(false) is [var first, ..] missing && (IsJob || first == WorkerLinks.UnknownWorkers))
        {
            if (Stopwatch.GetElapsedTime(begun) > limit)
            {
                var reason = first == WorkerLinks.UnknownWorkers ? "this instance has found no leader" : $"{string.Join(", ", missing)} did not confirm them";
                throw new TimeoutException(
                    FormattableString.Invariant(
                        $"Hub messages were not delivered, because {reason} within {limit.TotalSeconds:0.#} s (fleetStore.handOverTimeout). ")
                    + "Check that the fleet runs and can be reached.");
            }

            await Task.Delay(ConfirmInterval).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        _isRunByHost = true;
        if (_services.GetServices<Registration>().Count() > 1)
            _services.GetService<ILogger<HostedNode>>()?.LogWarning(
                "AddClusterActors was called more than once. A host runs one node, so only the last call counts.");
        return _mode is HostMode.Application ? StartOnceAsync().WaitAsync(cancellationToken) : Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => _mode switch
    {
        HostMode.WithHandler when Second is { } second => second.StartAsync(cancellationToken),
        HostMode.Application when _services.GetService<ActorSystem>() is { } other && NodeContext.In(other) is not null =>
            throw new StartupException("This application has two nodes. Remove AddClusterActors from AddAkka, and call it on the services instead."),
        _ => Task.CompletedTask,
    };

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken)
    {
        if (_mode is HostMode.Tool)
            return Task.CompletedTask;
        _running = NodeContext.Of(System);
        _running.Get<StoreRouter>().StartEndsAt = TimeSpan.Zero;
        StopProgress.Of(System).SetsExitCode = _mode is not HostMode.Application { IsInTest: true };

        // A signal cancels this token before the host calls any service.
        _stopping.Register(HandOver);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        HandOver();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) =>
        _mode is HostMode.WithHandler && Second is { } second ? second.StopAsync(cancellationToken) : Task.CompletedTask;

    /// <inheritdoc/>
    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        if (Volatile.Read(ref _hasBegun) == 0)
            return;

        // WebApplicationFactory and app.Run() both stop the host, and the first to finish disposes of it.
        if (Interlocked.Exchange(ref _hasStopped, 1) != 0)
        {
            await _stopped.Task.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }

        try
        {
            await StopApplicationNodeAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _stopped.SetResult();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _second?.Dispose();

    /// <summary>Stops a node gracefully if its host has never run, or is a job that ends without stopping it.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            // If the host has not started, each send has thrown already, or another exception is ending the application.
            var options = _running is null ? ConfigureAwaitOptions.SuppressThrowing : ConfigureAwaitOptions.None;
            if ((_running is null || IsJob) && _started.Task.IsCompletedSuccessfully)
                await StoppedAsync(CancellationToken.None).ConfigureAwait(options);
        }
        finally
        {
            Dispose();
        }
    }

    void INodeFeature.Start(StartStage stage, NodeContext node)
    {
        var router = node.Get<StoreRouter>();
        if (stage == StartStage.Create)
        {
            router.StartNode = StartOnUseAsync;
        }
        else if (stage == StartStage.Stores && _mode is HostMode.Application)
        {
            router.StartEndsAt = router.Now + (router.Timeout * (router.HasDatabase ? 1 : StartTimeouts));
            _stopping.Register(() => router.StartEndsAt = TimeSpan.Zero);
        }
    }

    private static ServiceDescriptor? LastAkka(IServiceCollection services) =>
        services.LastOrDefault(descriptor => descriptor.ServiceType == typeof(AkkaConfigurationBuilder) && !descriptor.IsKeyedService);

    private Task StartOnceAsync()
    {
        if (Volatile.Read(ref _hasBegun) == 0 && Interlocked.Exchange(ref _hasBegun, 1) == 0)
            _ = StartApplicationNodeAsync().ContinueWith(_started.SetFromTask, CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
        return _started.Task;
    }

    private async Task StartApplicationNodeAsync()
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        await _services.GetRequiredService<ApplicationNode>().PrepareAsync(NodeContext.Of(System), _stopping).ConfigureAwait(false);
        await Second!.StartAsync(_stopping).ConfigureAwait(false);
    }

    private async Task StopApplicationNodeAsync(CancellationToken cancellation)
    {
        try
        {
            if (_started.Task.IsCompletedSuccessfully)
                await ConfirmSentAsync().ConfigureAwait(false);
        }
        finally
        {
            await Second!.StopAsync(cancellation).ConfigureAwait(false);
        }
    }

    private void HandOver()
    {
        if (_running is { } node && Interlocked.Exchange(ref _hasHandedOver, 1) == 0)
            _ = EarlyHandOver.RunAsync(node);
    }
}
