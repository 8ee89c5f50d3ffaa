using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Event;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Rooms;
using ClusterActors.Actors.Rooms.Storage;
using ClusterActors.Protocol.Messages;
using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Actors.Hosting;

/// <summary>Connects the rooms that the handler's container has registered to their node.</summary>
internal static class RoomsStart
{
    /// <summary>Returns the rooms of a node whose handler has been created; <see langword="null"/> if none is registered.</summary>
    /// <exception cref="StartupException">The rooms or their options are invalid.</exception>
    public static RoomRuntime? Find(ActorSystem system)
    {
        using var scope = HandlerServices.ScopesOf(system)?.CreateScope();
        var services = scope?.ServiceProvider
            ?? (system.Settings.Setup.Get<DependencyResolverSetup>().HasValue ? DependencyResolver.For(system).Resolver.GetService<IServiceProvider>() : null);
        try
        {
            var runtime = services?.GetService<RoomRuntime>();

            // The fleet store must know of its use before it starts.
            if (runtime is not null)
                _ = StoreOf(runtime, system);
            return runtime;
        }
        catch (Exception failure)
        {
            throw new StartupException($"the rooms cannot be set up: {failure.Message}");
        }
    }

    /// <summary>Starts the rooms of a node, if it has any.</summary>
    /// <param name="node">The node. Its worker, if it has one, has started.</param>
    /// <param name="cluster">Creates the router of a member of the fleet's Akka.Cluster; <see langword="null"/> on any other node.</param>
    public static void Run(StartContext node, Func<RoomRuntime, IRoomRouter>? cluster)
    {
        if (Find(node.System) is not { } runtime)
            return;
        node.System.RegisterOnTermination(runtime.Dispose);
        var maxMessageBytes = node.Settings.Connection.MaxMessageBytes;
        var audience = new RoomAudience(node.Parts.Host, node.Parts.Host.GroupService, maxMessageBytes - Math.Min(ExchangeCodec.MaxOverhead, maxMessageBytes / 2));
        runtime.Attach(new RoomNode(StoreOf(runtime, node.System), audience, node.Time), node.System, node.Metrics.Meter);
        if (ProblemOf(node.Settings, isMember: cluster is not null) is { } problem)
        {
            node.System.Log.Warning("Calls to rooms will fail. {Problem}", problem);
            runtime.Start(new RefusingRouter(problem));
            return;
        }

        runtime.Start(cluster is null ? StartLocalParent(node.System, runtime) : cluster(runtime));
        var keeper = node.System.ActorOf(RoomKeeperActor.Props(runtime), "room-keeper");
        node.Parts.Host.Stopping.Register(() => node.System.Stop(keeper));
        WatchStore(node, runtime, isAlone: cluster is null);
        if (cluster is null)
            ReportReadiness(node.System, runtime);
        new ThreadPoolGuard(runtime).Start(node.Parts.Host.Stopping);
    }

    /// <summary>Keeps the node unready while its store is not accepted. In a fleet, call it once the node has joined.</summary>
    public static void ReportReadiness(ActorSystem system, RoomRuntime runtime)
    {
        var readiness = Readiness.Of(system);
        runtime.Hosting.Changed += (_, _) => Report();
        Report();

        // Changes can be reported concurrently, so it repeats until it has reported the newest.
        void Report()
        {
            for (HostingState? reported = null; reported != runtime.Hosting.State;)
                readiness.MemberProblem = (reported = runtime.Hosting.State).WhyNotReady;
        }
    }

    private static void WatchStore(StartContext node, RoomRuntime runtime, bool isAlone)
    {
        var isFleetStore = runtime.Node.Store is FleetRoomStore;
        if (isFleetStore)
            runtime.Hosting.Change(state => state.Reached(StoreProbeActor.FleetStore, isAlone));

        // That store is then a part of this very node.
        if (isFleetStore && isAlone)
            return;
        var probe = node.System.ActorOf(StoreProbeActor.Props(runtime, isAlone), "room-store-probe");
        node.Parts.Host.Stopping.Register(() => node.System.Stop(probe));
    }

    private static IRoomStore StoreOf(RoomRuntime runtime, ActorSystem system) =>
        runtime.Services.GetService<IRoomStore>() ?? new FleetRoomStore(NodeParts.Of(system).UseFleetStore());

    private static string? ProblemOf(NodeSettings settings, bool isMember) => settings switch
    {
        { RunsWorker: false } => "This node has no worker. Use rooms on a node with clustersRole 1 or 3.",
        _ when isMember || IsAlone(settings) => null,
        { AkkaMember: false } => "In a fleet, rooms need Akka.Cluster so that each room runs only once. Set akkaMember = on, or clustersSwitch = 0 for a single node.",
        _ => "In a fleet, rooms need Akka.Cluster so that each room runs only once. This node stays out of it, because clustersHost is a network "
            + "address and its cluster ports listen on loopback only. Configure the section security, or set clustersSwitch = 0 for a single node.",
    };

    // No other node can be configured to join a node whose cluster port is chosen at random, as that of a test worker is.
    private static bool IsAlone(NodeSettings settings) => !settings.ClustersSwitch || settings is { ClustersPort: 0, ClustersServer.Count: 0, AkkaMember: false };

    private static LocalRoomsActor.Router StartLocalParent(ActorSystem system, RoomRuntime runtime)
    {
        var parent = system.ActorOf(LocalRoomsActor.Props(runtime), "rooms");

        // After the clients have left, because the handler's last calls may use rooms.
        CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseServiceRequestsDone, "stop-rooms", async () =>
        {
            var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            parent.Tell(new LocalRoomsActor.StopAll(stopped, ForGood: true));
            await stopped.Task.ConfigureAwait(false);
            return Akka.Done.Instance;
        });
        return new LocalRoomsActor.Router(parent);
    }
}
