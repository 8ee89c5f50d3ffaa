using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Hosting;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Testing;

/// <summary>One run of a node of a <see cref="TestFleet"/>, from its start until it is stopped or killed.</summary>
internal sealed class FleetNode
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan TransportTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan AbortTimeout = TimeSpan.FromSeconds(10);

    private static readonly Config Quiet = ConfigurationFactory.ParseString("akka { stdout-loglevel = OFF, loggers = [] }");

    private readonly IHost _host;
    private readonly Task _released;
    private volatile ExtendedActorSystem? _membership;

    private FleetNode(LoadedConfiguration configuration, Startup startup, HandlerSource? handler, WorkerLog log)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddClusterActorsServices().AddAkka("test", akka => akka
            .WithActors((system, _) =>
            {
                log.Subscribe(system);
                system.EventStream.Subscribe(system.ActorOf(MembershipObserver.Props(started => _membership = started)), typeof(ActorSystem));
            })
            .AddNode(configuration.Settings, startup, handler, TimeProvider.System, configuration.Akka)
            .AddHocon(Quiet, HoconAddMode.Prepend));
        _host = builder.Build();
        System = (ExtendedActorSystem)_host.Services.GetRequiredService<ActorSystem>();

        // WhenTerminated does not wait for these callbacks. The first one runs last, after the data directory is unlocked.
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        System.RegisterOnTermination(released.SetResult);
        _released = released.Task;
    }

    public ExtendedActorSystem System { get; }

    public OpenPorts Ports { get; private set; } = null!;

    /// <summary>The handler's container. A built-in handler has none, and then this has only the node's own services.</summary>
    public IServiceProvider Services => (HandlerHost ?? _host).Services;

    private IHost? HandlerHost { get; set; }

    /// <summary>Starts a node and waits until its ports are open.</summary>
    public static async Task<FleetNode> StartAsync(LoadedConfiguration configuration, HandlerSource? handler, WorkerLog log)
    {
        var startup = new Startup(configuration.Settings.ClustersSwitch, configuration.Settings.Ports.Count);
        var node = new FleetNode(configuration, startup, handler, log);
        try
        {
            await node._host.StartAsync().ConfigureAwait(false);
            using (var scope = NodeContext.Of(node.System).Scopes?.CreateScope())
                node.HandlerHost = scope?.ServiceProvider.GetService<IHost>();
            node.Ports = await startup.Ready.WaitAsync(StartTimeout).ConfigureAwait(false);
            return node;
        }
        catch
        {
            await node.StopAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Leaves the fleet gracefully, as on SIGTERM.</summary>
    public async Task StopAsync()
    {
        await System.Terminate().ConfigureAwait(false);
        await _released.ConfigureAwait(false);
        await AbortMembershipAsync().ConfigureAwait(false);
        await _host.StopAsync().ConfigureAwait(false);
        _host.Dispose();
    }

    /// <summary>Closes all sockets first, so that no other node hears anything of the shutdown that follows.</summary>
    public async Task KillAsync()
    {
        await VitalWatchFeature.EndAsync(System).ConfigureAwait(false);
        var membership = AbortMembershipAsync();

        // The event loops own all sockets. They are gone already if the node has stopped by itself.
        if (System.Guardian.GetChild(["io"]) is var io && !io.IsNobody())
        {
            var closed = io.WatchAsync();
            System.Stop(io);
            await Task.WhenAny(closed, System.WhenTerminated).ConfigureAwait(false);
        }

        // Abort skips the coordinated shutdown, and with it the hand-over.
        System.Abort();
        await Task.WhenAll(System.WhenTerminated, _released, membership).ConfigureAwait(false);
        await AbortMembershipAsync().ConfigureAwait(false);

        // The node's own host is not disposed: that would wait for a graceful leave that no actor can complete.
        await StopHandlerHostAsync().ConfigureAwait(false);
    }

    private async Task AbortMembershipAsync()
    {
        if (Interlocked.Exchange(ref _membership, null) is not { WhenTerminated.IsCompleted: false } membership)
            return;

        // Otherwise remote watchers would be told about each actor that stops.
        if (membership.Provider is IRemoteActorRefProvider remote)
            await remote.Transport.Shutdown().WaitAsync(TransportTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        membership.Abort();
        await membership.WhenTerminated.WaitAsync(AbortTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Stops the handler's hosted services, which would end with the process of a real worker.</summary>
    private async Task StopHandlerHostAsync()
    {
        if (HandlerHost is not { } host)
            return;
        using var timeout = new CancellationTokenSource(AbortTimeout);
        await host.StopAsync(timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ((IAsyncDisposable)host).DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}

/// <summary>Reports each actor system that a node starts to join the Akka.Cluster.</summary>
internal sealed class MembershipObserver(Action<ExtendedActorSystem> started) : UntypedActor
{
    public static Props Props(Action<ExtendedActorSystem> started) => Akka.Actor.Props.Create(() => new MembershipObserver(started));

    protected override void OnReceive(object message)
    {
        if (message is ExtendedActorSystem system)
            started(system);
    }
}
