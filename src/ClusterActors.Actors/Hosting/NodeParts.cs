using Akka.Actor;
using Akka.Actor.Setup;
using ClusterActors.Actors.Backup;
using ClusterActors.Actors.Backup.Partitions;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.FleetStore;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Gateway.Clients;
using ClusterActors.Actors.Leadership;
using ClusterActors.Actors.Logs;
using ClusterActors.Actors.Worker;
using ClusterActors.Actors.Worker.Commands;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Loops;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Actors.Hosting;

/// <summary>Describes the node of an actor system. It is available as soon as the system exists, before the node starts.</summary>
/// <param name="settings">The node's settings.</param>
/// <param name="handler">The type of the handler; <see langword="null"/> on a node without a worker.</param>
/// <param name="stores">The stores that the worker serves.</param>
/// <param name="time">The node's clock.</param>
internal sealed class NodeSetup(NodeSettings settings, Type? handler, OriginStores stores, TimeProvider time) : Setup
{
    public NodeSettings Settings => settings;

    public Type? Handler => handler;

    public OriginStores Stores => stores;

    public TimeProvider Time => time;
}

/// <summary>
/// The objects of a node that exist before its actors do. A container creates services before the node starts, and those
/// services can depend on <see cref="Host"/> and <see cref="Stores"/>.
/// </summary>
internal sealed class NodeParts : IExtension
{
    private sealed class Id : ExtensionIdProvider<NodeParts>
    {
        public override NodeParts CreateExtension(ExtendedActorSystem system) => new(system, system.Settings.Setup.Get<NodeSetup>().Value);
    }

    private readonly FleetStoreService _fleetStore;

    private NodeParts(ActorSystem system, NodeSetup setup)
    {
        var (settings, time) = (setup.Settings, setup.Time);
        Stores = setup.Stores;
        Loops = new LoopGroup(SettingsMapping.ToTransport(settings.Connection, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes));
        Clients = new ConnectionLimit(settings.Worker.MaxClientCount)
        {
            RollCall = new RollCall(Loops, time),
            Newcomers = SettingsMapping.ToNewcomers(settings.Worker.Limits, Loops, time),
        };
        Live = new LiveSettings(settings);
        Live.Changed += (_, next) => Apply(next, time);
        Broadcaster = new Broadcaster(Loops);
        Order = new DeliveryOrder(Loops, Broadcaster);
        Host = new BusinessHost(Clients, Order)
        {
            Node = settings.Node,
            RunsWorker = setup.Handler is not null,
            MaxPayloadBytes = settings.Connection.MaxMessageBytes - Math.Min(ExchangeCodec.MaxOverhead, settings.Connection.MaxMessageBytes / 2),
            Log = PartLogger.Of(system, setup.Handler ?? typeof(BusinessHost)),
            Stopping = WhenLeaving(system),
            Drain = DrainSignal.Of(system),
            Moves = MoveProgress.Of(system),

            // The store rejects requests until it is open. The worker removes it if the handler turns out not to use data.
            Store = Stores.Own,
        };
        Router = new StoreRouter(new PartitionStores(settings.Node, BootClock.Instance), settings.FleetStore.Timeout, BootClock.Instance);
        _fleetStore = new FleetStoreService(Router);
        if (setup.Handler is null)
            Router.Close("this node runs no worker, and only workers can use the fleet store");
        else
            Router.Actor = system.ActorOf(StoreRouterActor.Props(Router), "fleet-store");
    }

    /// <summary>The settings in use, which a reload changes.</summary>
    public LiveSettings Live { get; }

    /// <summary>The event loops.</summary>
    public LoopGroup Loops { get; }

    /// <summary>The connection slots of the worker's clients.</summary>
    public ConnectionLimit Clients { get; }

    /// <summary>Sends to the clients on all event loops.</summary>
    public Broadcaster Broadcaster { get; }

    /// <summary>Keeps direct sends in order with sends to many clients.</summary>
    public DeliveryOrder Order { get; }

    /// <summary>The worker as the handler and other services see it.</summary>
    public BusinessHost Host { get; }

    /// <summary>The stores that the worker serves.</summary>
    public OriginStores Stores { get; }

    /// <summary>Sends this worker's calls to the partitions of the fleet store.</summary>
    public StoreRouter Router { get; }

    /// <summary>Creates scopes in the handler's container. It is set when the handler is created.</summary>
    public IServiceScopeFactory? Scopes { get; set; }

    /// <summary>Returns the fleet store for code that is going to use it.</summary>
    public IFleetStore UseFleetStore()
    {
        Router.Partitions.IsUsed = true;
        return _fleetStore;
    }

    /// <summary>Returns the parts of the node in an actor system, and creates them on first use.</summary>
    /// <exception cref="InvalidOperationException">No node was added to the system.</exception>
    public static NodeParts Of(ActorSystem system) => system.Settings.Setup.Get<NodeSetup>().HasValue
        ? new Id().Apply(system)
        : throw new InvalidOperationException($"The actor system {system.Name} has no ClusterActors node. Call AddClusterActors inside AddAkka.");

    private void Apply(NodeSettings settings, TimeProvider time)
    {
        var limits = settings.Worker.Limits;
        Clients.Limit = settings.Worker.MaxClientCount;
        Clients.Newcomers ??= SettingsMapping.ToNewcomers(limits, Loops, time);
        Clients.Newcomers?.Change(limits.ConnectionsPerAddress, limits.NewConnectionsPerSecond);
        Loops.TellConnections(FramedActor.SettingsChanged.Instance);
    }

    /// <summary>Returns a token that is cancelled when the node begins to leave, while its clients are still connected.</summary>
    private static CancellationToken WhenLeaving(ActorSystem system)
    {
        var leaving = new CancellationTokenSource();
        CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "tell-business-code", async () =>
        {
            await leaving.CancelAsync().ConfigureAwait(false);
            return Akka.Done.Instance;
        });
        return leaving.Token;
    }
}
