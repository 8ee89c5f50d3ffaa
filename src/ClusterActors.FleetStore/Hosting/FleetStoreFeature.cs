using System.Diagnostics.Metrics;
using Akka.Actor;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Worker;
using ClusterActors.FleetStore.Inventory;
using ClusterActors.FleetStore.Links;
using ClusterActors.FleetStore.Partitions;
using ClusterActors.FleetStore.Placement;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Manager;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Links;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Hosting;
using ClusterActors.Replication.Replicas;
using ClusterActors.Replication.Stores;

namespace ClusterActors.FleetStore.Hosting;

/// <summary>Starts the fleet store: a worker's router and partitions, and the planner and inventory that serve while the node leads.</summary>
internal sealed class FleetStoreFeature : INodeFeature
{
    private static readonly (StoreStatus Status, string Name)[] Results =
    [
        (StoreStatus.Done, "done"), (StoreStatus.NotFound, "not_found"), (StoreStatus.Conflict, "conflict"),
        (StoreStatus.Invalid, "invalid"), (StoreStatus.Unavailable, "unavailable"), (StoreStatus.Unknown, "unknown"),
    ];

    public void Start(StartStage stage, NodeContext node)
    {
        if (stage == StartStage.Create)
            CreateRouter(node);
        else if (stage == StartStage.Files && OpensPartitions(node))
            CheckFiles(node.Settings);
        else if (stage == StartStage.Stores && node.Handler is not null)
            StartStore(node);
        else if (stage == StartStage.Services && node.FindActor<LeadershipActor>() is { } leadership)
            StartPlanning(node, leadership);
    }

    // A standalone node opens them only if it uses the store. A first use after this stage is refused until the files can be read.
    private static bool OpensPartitions(NodeContext node) =>
        node.Handler is not null && !node.Settings.PostgreSql.IsOn && (node.Settings.ClustersSwitch || node.Get<StoreRouter>().Partitions.IsUsed);

    // A standalone node locks its folder only at the first call, but a wrong folder must already fail its start.
    private static void CheckFiles(NodeSettings settings)
    {
        NodeFolderCheck.Run(settings);
        PartitionFiles.CheckAccess(NodeFolder.PathOf(settings.DataDirectory, settings.Node, PartitionFiles.Folder));
    }

    private static void CreateRouter(NodeContext node)
    {
        var partitions = new PartitionStores(node.Settings.Node, BootClock.Instance);
        var router = node.Add(new StoreRouter(partitions, node.Settings.FleetStore.Timeout, BootClock.Instance)
        {
            HasDatabase = node.Settings.PostgreSql.IsOn,
            Lease = node.Settings.Authority.Lease,
            Delay = DelayOf(node.Settings),
        });
        node.Add<StoreDelay>(() => router.Delay);
        var failures = new RecentFailures(router.CountOf);
        HealthWatch.Of(node.System).Add("fleet store", () => failures.WhyUnable(router.Now));
        var store = new FleetStoreService(router);
        node.Add<UseFleetStore>(() =>
        {
            router.Partitions.IsUsed = true;
            return store;
        });
        var loop = node.Add(StoreLoopDispatcher.Register(node.System));
        if (node.Settings is { ClustersSwitch: true, PostgreSql.IsOn: false })
            loop.PauseWhileStarved(PoolProbe.OfThreadPool(node.Settings.Authority.Lease), node.System.Log);
        if (node.Setup.Handler is null)
            router.Close("this node runs no worker, and only workers can use the fleet store");
        else
            router.Actor = node.System.ActorOf(StoreRouterActor.Props(router), "fleet-store");
    }

    // Otherwise a program that needs the store at its start would fail before another worker or an operator ends that wait (rule B19).
    private static TimeSpan DelayOf(NodeSettings settings) =>
        settings is { ClustersSwitch: true, PostgreSql.IsOn: false, ClustersServer.Count: <= 1 } && StoreWiring.MayBeSoleVoter(settings)
            ? settings.Authority.Lease * 10
            : TimeSpan.Zero;

    private static void StartStore(NodeContext node)
    {
        var router = node.Get<StoreRouter>();
        RegisterInstruments(node.Metrics.Meter, router);
        node.Get<WorkerAdditions>().Outputs.Add(("calls to the fleet store", router.FlushAsync));
        var refresher = node.System.ActorOf(RefreshActor.Props(), "store-refresh");
        node.Get<RequestRoutes>()
            .Add<RefreshRequest>((request, _) => new Route(refresher, request) { Service = "the fleet store", Timeout = RefreshRequest.Timeout });
        if (!router.HasDatabase)
        {
            StartPartitions(node);
            return;
        }

        router.Actor.Tell(new RouterCommands.UseDatabase(node.Get<IDatabaseStore>()), ActorRefs.NoSender);
        node.Get<RequestRoutes>()
            .Add<BackupStreamRequest>((stream, source) => stream.Use == StreamUse.Forward ? StoreWiring.StreamTo(router.Actor, stream, source) : null);
    }

    private static void StartPartitions(NodeContext node)
    {
        var (system, settings, router) = (node.System, node.Settings, node.Get<StoreRouter>());
        var (readiness, gate, loop) = (Readiness.Of(system), node.Get<LeadershipGate>(), node.Get<StoreLoopDispatcher>());
        var stores = StoreWiring.OptionsOf(node);
        if (!stores.Rules.IsSoleVoter)
            router.Delay = TimeSpan.Zero;
        var links = system.ActorOf(
            SharedLinksActor.Props(settings.Node, node.GetActor<GatewayActor>(), node.Get<ReplicaLease>()), "store-links");
        loop.Attach(node.Loops);
        if (router.Partitions.IsUsed && settings.ClustersSwitch)
            readiness.StoreProblem = "this server is waiting for the leader to send the placement of the fleet store";
        var options = new PartitionsOptions
        {
            Stores = stores,
            Partitions = router.Partitions,
            Count = settings.FleetStore.Partitions,
            MemoryBytes = settings.FleetStore.Memory,
            Holds = settings.FleetStore.HoldsPartitions,
            Grows = settings.Backup.Grows,
            KeepsReplica = settings.Backup.KeepsReplica,
            HandOverTimeout = settings.FleetStore.HandOverTimeout,
            Router = router.Actor,
            Address = () => gate.Newest?.State.Self.Node,
            LockDirectory = () => RuntimeFeature.TryLockFolder(node),
            SetReadiness = problem => readiness.StoreProblem = problem,
            WatchDisk = () => WatchDisk(node, stores),
            Loop = loop,
            Links = links,
        };
        var partitions = node.StartActor<WorkerContracts.IPartitions>(PartitionsActor.Props(options), "partitions");
        links.Tell(new SharedLinksActor.Begin(partitions, router.Actor), ActorRefs.NoSender);
        node.Get<RequestRoutes>().Add<BackupStreamRequest>(
            (stream, source) => StoreWiring.IsLocal(stream) ? null : StoreWiring.StreamTo(stream.IsShared ? links : partitions, stream, source, stores));
        system.OnStop(StopStage.HandOver, "hand-over-partitions", () =>
        {
            // The actor keeps the time limit itself, unless its disk is stalled.
            var moved = NodeStages.StepAsync(
                done => partitions.Tell(new PartitionCommands.HandOver(done), ActorRefs.NoSender), options.HandOverTimeout + TimeSpan.FromSeconds(1));
            if (!router.Partitions.HasHeld || !settings.ClustersSwitch)
                return Task.CompletedTask;
            readiness.BeginHandOver();
            return moved;
        });
    }

    private static void WatchDisk(NodeContext node, StoreOptions stores)
    {
        // The local stores watch the same disk already.
        if (node.Handler is { UsesData: true })
            return;
        StoreInstruments.RegisterDisk(node.Metrics.Meter, stores.Origins, () => stores.FreeBytes(stores.Directory));
        if (DiskWatchdogOptions.Of(stores) is { } watchdog)
            node.System.StartVital(DiskWatchdogActor.Props(watchdog), "disk-watchdog");
    }

    private static void StartPlanning(NodeContext node, IActorRef leadership)
    {
        var (settings, gate, board) = (node.Settings, node.Get<LeadershipGate>(), new PlacementBoard());
        var options = new InventoryOptions
        {
            Node = settings.Node,
            Gate = gate,
            Leadership = leadership,
            Manager = node.Get<ManagerOnDemand>(),
            Board = board,
            NewFleet = StoreWiring.NewFleetOf(node),
            Database = node.Find<IDatabaseStore>() is { } database ? (settings.PostgreSql.Schema, database) : null,
            Metrics = new InventoryMetrics(node.Metrics.Meter, ManagerStatistics.Of(node.System), node.Time),
            Lease = settings.Authority.Lease,
            Copies = settings.Backup.Copies,
            Time = node.Time,
        };
        var inventory = node.System.ActorOf(InventoryActor.Props(options).WithDispatcher(SleepingDispatcher.Name), "inventory");
        var (routes, leader) = (node.Get<RequestRoutes>(), node.Get<ManagerRoutes>());
        routes.Add<InventoryRequest>((request, _) => leader.OnManager(inventory, request, request));
        if (options.Database is not null)
            return;
        var rules = new PlannerRules(settings.Authority.Lease, settings.Backup.Copies)
        {
            Grows = settings.Backup.Grows,
            SoleVoter = StoreWiring.IsSoleVoter(node) ? settings.Node : null,
        };
        var planner = node.System.ActorOf(
            PlannerActor.Props(rules, gate, leadership, board, options.NewFleet).WithDispatcher(SleepingDispatcher.Name), "planner");
        routes.Add<PlacementRequest>((request, source) => source.IsClusterPort ? leader.To(planner, request, request) : null);
    }

    private static void RegisterInstruments(Meter meter, StoreRouter router)
    {
        meter.CreateObservableCounter<long>(
            "clusteractors.store.calls",
            () => router.Partitions.Table.Store is null && !router.Partitions.IsUsed && !router.HasDatabase
                ? []
                : Results.Select(result =>
                    new Measurement<long>(router.CountOf(result.Status), KeyValuePair.Create<string, object?>("clusteractors.result", result.Name))),
            "{call}",
            "Calls to the fleet store that were made on this worker, by result.");
        meter.CreateObservableUpDownCounter(
            "clusteractors.store.pending_calls", () => (long)router.Pending, "{call}", "Calls to the fleet store that have not completed.");
        meter.CreateObservableCounter(
            "clusteractors.store.watch_resets", () => router.Resets, "{reset}", "Notices to watchers that they may have missed changes.");
    }
}
