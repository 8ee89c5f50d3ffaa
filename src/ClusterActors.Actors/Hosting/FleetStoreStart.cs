using System.Diagnostics.Metrics;
using Akka.Actor;
using ClusterActors.Actors.Backup;
using ClusterActors.Actors.Backup.Partitions;
using ClusterActors.Actors.Backup.Planner;
using ClusterActors.Actors.FleetStore;
using ClusterActors.Actors.Gateway;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Actors.Hosting;

/// <summary>Starts the parts of the fleet store. Until its first use they open no file and no link.</summary>
internal static class FleetStoreStart
{
    /// <summary>The phase of the coordinated shutdown in which data moves away. All links are still open, and clients are served.</summary>
    public const string HandOverPhase = "hand-over-data";

    // A sync blocks its thread, so a fast disk serves several. More threads than this only make the batches smaller.
    private const int MaxThreads = 8;

    private static readonly (StoreStatus Status, string Name)[] Results =
    [
        (StoreStatus.Done, "done"), (StoreStatus.NotFound, "not_found"), (StoreStatus.Conflict, "conflict"),
        (StoreStatus.Invalid, "invalid"), (StoreStatus.Unavailable, "unavailable"), (StoreStatus.Unknown, "unknown"),
    ];

    /// <summary>Starts the actor that places partitions while this node is the leader.</summary>
    public static IActorRef StartPlanner(StartContext node, IActorRef leadership) => node.System.ActorOf(
        PlannerActor.Props(new PlannerRules(node.Settings.Authority.Lease, node.Settings.Backup.Copies) { Grows = node.Settings.Backup.Grows }, node.Gate, leadership, node.Board),
        "planner");

    /// <summary>Starts the actor that supervises a worker's partitions.</summary>
    /// <param name="node">The starting node.</param>
    /// <param name="isLocked">Whether the node has locked its directory already.</param>
    public static IActorRef StartPartitions(StartContext node, bool isLocked)
    {
        var (system, settings, router) = (node.System, node.Settings, node.Parts.Router);
        var (readiness, threads) = (Readiness.Of(system), Math.Min(Environment.ProcessorCount, MaxThreads));
        if (router.Partitions.IsUsed && settings.ClustersSwitch)
            readiness.StoreProblem = "this server is waiting for the leader to send the placement of the fleet store";
        var options = new PartitionsOptions
        {
            Stores = SettingsMapping.ToBackup(settings, node.Parts.Stores, node.Origins, node.Startup, node.Time),
            Partitions = router.Partitions,
            Count = settings.FleetStore.Partitions,
            MemoryBytes = settings.FleetStore.Memory,
            Holds = settings.FleetStore.HoldsPartitions,
            Grows = settings.Backup.Grows,
            KeepsReplica = settings.Backup.KeepsReplica,
            HandOverTimeout = settings.FleetStore.HandOverTimeout,
            Router = router.Actor,
            Address = () => node.Gate.Newest?.State.Self.Node,
            LockDirectory = isLocked ? () => { } : () => system.RegisterOnTermination(NodeFolderLock.Acquire(settings.DataDirectory, settings.Node, system.Log).Dispose),
            SetReadiness = problem => readiness.StoreProblem = problem,
            PrimaryDispatcher = new SharedThreads(system, "partition-primaries", threads).DispatcherOf,
            ReplicaDispatcher = new SharedThreads(system, "partition-replicas", threads).DispatcherOf,
        };
        var partitions = system.ActorOf(PartitionsActor.Props(options), "partitions");
        RegisterInstruments(node.Metrics.Meter, router);
        CoordinatedShutdown.Get(system).AddTask(HandOverPhase, "hand-over-partitions", async () =>
        {
            // The actor keeps the time limit itself, unless its disk is stalled.
            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            partitions.Tell(new PartitionCommands.HandOver(() => done.TrySetResult()), ActorRefs.NoSender);
            if (!router.Partitions.HasHeld || !settings.ClustersSwitch)
                return Akka.Done.Instance;
            readiness.BeginHandOver();
            await done.Task.WaitAsync(options.HandOverTimeout + TimeSpan.FromSeconds(1)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return Akka.Done.Instance;
        });
        return partitions;
    }

    /// <summary>Connects the partitions and the router to the gateway.</summary>
    public static void Begin(StartContext node, IActorRef partitions, IActorRef gateway)
    {
        node.Parts.Router.Actor.Tell(new RouterCommands.Begin(partitions, gateway));
        partitions.Tell(new BackupCommands.Begin(gateway));
    }

    private static void RegisterInstruments(Meter meter, StoreRouter router)
    {
        meter.CreateObservableCounter<long>(
            "clusteractors.store.calls",
            () => router.Partitions.Table.Store is null && !router.Partitions.IsUsed
                ? []
                : Results.Select(result => new Measurement<long>(router.CountOf(result.Status), KeyValuePair.Create<string, object?>("clusteractors.result", result.Name))),
            "{call}",
            "Calls to the fleet store that were made on this worker, by result.");
        meter.CreateObservableUpDownCounter("clusteractors.store.pending_calls", () => (long)router.Pending, "{call}", "Calls to the fleet store that have not completed.");
        meter.CreateObservableCounter("clusteractors.store.watch_resets", () => router.Resets, "{reset}", "Notices to watchers that they may have missed changes.");
    }
}
