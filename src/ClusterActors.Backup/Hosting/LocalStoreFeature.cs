using Akka.Actor;
using ClusterActors.Actors;
using ClusterActors.Actors.Data;
using ClusterActors.Backup.LocalStores;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Backup;
using ClusterActors.Replication.Hosting;
using ClusterActors.Replication.Stores;
using ClusterActors.Replication.Writes;
using ClusterActors.Store.Entries;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Backup.Hosting;

/// <summary>Starts the local stores of a worker whose handler uses data, and the actor that hands a worker's data over when it goes.</summary>
/// <param name="stores">The stores that the worker serves.</param>
internal sealed class LocalStoreFeature(OriginStores stores) : INodeFeature
{
    public void Start(StartStage stage, NodeContext node)
    {
        switch (stage)
        {
            case StartStage.Create:
                node.Add<IDataOrigins>(node.Add(stores));
                node.Add(new OriginStatusTable());
                break;
            case StartStage.Prepare when node.Handler is { UsesData: true } && node.Settings.PostgreSql.IsOn:
                throw new StartupException(
                    $"The handler {node.Handler.GetType().Name} uses a local store (UsesData), which needs a disk and voters. "
                        + "On PostgreSQL, use IFleetStore or rooms instead.");
            case StartStage.Prepare when node.Handler is { UsesData: true }:
                EntryStore.CheckLibrary();
                break;
            case StartStage.Prepare:
                stores.Own.Refuse(DataRefusal.Unavailable("this node has no store; it needs a worker whose handler returns true from UsesData"));
                break;
            case StartStage.Files when node.Handler is { UsesData: true }:
                BackupActor.CheckAccess(NodeFolder.PathOf(node.Settings.DataDirectory, node.Settings.Node, ""), isStandalone: !node.Settings.ClustersSwitch);
                break;
            case StartStage.Stores when node.Handler is { UsesData: true }:
                StartStores(node);
                break;
            case StartStage.Commands when node.Handler is not null && node.Settings.ClustersSwitch:
                StartDeparture(node);
                break;
        }
    }

    private static void StartDeparture(NodeContext node)
    {
        var (settings, origins, state) = (node.Settings, node.Get<OriginStatusTable>(), Departure.Of(node.System));
        var options = new DepartureOptions(
            settings.Node,
            NodeFolder.PathOf(settings.DataDirectory, settings.Node, ""),
            node.GetActor<GatewayActor>(),
            node.GetActor<WorkerContracts.IWorker>(),
            node.FindActor<WorkerContracts.ILocalStores>(), node.FindActor<WorkerContracts.IPartitions>());
        var departure = node.StartActor<WorkerContracts.IDeparture>(DepartureActor.Props(options), "departure");
        node.Get<WorkerAdditions>().Reports.Add(report => report with { Origins = origins.Current, Decommissioned = state.IsDecommissioned });

        // The actor keeps the time limit itself, unless its disk is stalled.
        var limit = settings.FleetStore.HandOverTimeout;
        node.System.OnStop(StopStage.HandOver, "hand-over-local-stores", () => CoordinatedShutdown.Get(node.System).ShutdownReason is StoreBrokenReason
            ? Task.CompletedTask
            : NodeStages.StepAsync(done => departure.Tell(new DepartureCommands.HandOver(limit, done), ActorRefs.NoSender), limit + TimeSpan.FromSeconds(1)));
    }

    /// <summary>Stands in for the watchdog's figure, before its first probe and if it is off.</summary>
    private static long? MeasureFreeBytes(StoreOptions options)
    {
        try
        {
            return options.FreeBytes(options.Directory);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The store reports a failing disk itself.
            return null;
        }
    }

    private void StartStores(NodeContext node)
    {
        var options = StoreWiring.OptionsOf(node) with { Loop = new StoreLoop(node.GetActor<IoActor>()) };
        StoreInstruments.RegisterData(node.Metrics.Meter, options.Origins);
        StoreInstruments.RegisterDisk(node.Metrics.Meter, options.Origins, () => options.FreeBytes(options.Directory));
        node.Get<WorkerAdditions>().Reports.Add(report => report with { FreeBytes = options.Origins.Disk.FreeBytes ?? MeasureFreeBytes(options) });
        var backup = node.StartActor<WorkerContracts.ILocalStores>(BackupActor.Props(options), "backup");
        node.System.EventStream.Subscribe(backup, typeof(PeerLinkEvents.ServeAlone));
        node.Get<RequestRoutes>()
            .Add<BackupStreamRequest>((stream, source) => StoreWiring.IsLocal(stream) ? StoreWiring.StreamTo(backup, stream, source, options) : null);
        node.Get<WorkerAdditions>().Outputs.Add(("writes", () => DataExtensions.WriteAsync(stores.Own, PrimaryWrite.Barrier)));
    }
}
