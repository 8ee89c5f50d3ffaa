using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Hosting;
using ClusterActors.Backup.Hosting;
using ClusterActors.Core.Hosting;
using ClusterActors.FleetStore.Hosting;
using ClusterActors.Gateway.Hosting;
using ClusterActors.Manager.Hosting;
using ClusterActors.Membership.Hosting;
using ClusterActors.Replication.Stores;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Store.Entries;
using ClusterActors.Worker.Hosting;
using RuntimeFeature = ClusterActors.Core.Hosting.RuntimeFeature;

namespace ClusterActors.Actors.Hosting;

/// <summary>The features of a node, and their start. <see cref="StartStage"/> and <see cref="StopStage"/> show the order.</summary>
internal static class NodeFeatures
{
    private static readonly ConditionalWeakTable<AkkaConfigurationBuilder, List<INodeFeature>> Added = [];

    /// <summary>Adds a feature to the node of an actor system. In each stage it runs after the built-in ones.</summary>
    public static AkkaConfigurationBuilder AddNodeFeature(this AkkaConfigurationBuilder builder, INodeFeature feature)
    {
        Added.GetOrCreateValue(builder).Add(feature);
        return builder;
    }

    /// <summary>Lists the features of a node. The list includes those that are added to the builder later.</summary>
    public static IEnumerable<INodeFeature> Of(AkkaConfigurationBuilder builder, OriginStores stores)
    {
        INodeFeature[] builtIn =
        [
            new VitalWatchFeature(),
            new RuntimeFeature(),
            new GatewayFeature(),
            new LocalStoreFeature(stores),
            new FleetStoreFeature(),
            new ManagerFeature(),
            new WorkerFeature(),
            new MembershipFeature(),
            new RoomsFeature(),
            new ImportHoldFeature(),
            new LeaveFeature(),
        ];
        return builtIn.Concat(Added.GetOrCreateValue(builder));
    }

    /// <summary>Starts a node. Expected failures are reported to its <see cref="Startup"/>.</summary>
    /// <exception cref="StartupException">The node began to stop before all features had started.</exception>
    /// <exception cref="StoreBrokenException">It did so because of its store.</exception>
    public static async Task StartAsync(NodeContext node, HandlerSource? handler)
    {
        node.Run(StartStage.Probes);
        try
        {
            if (handler is not null)
                node.Add(await handler.CreateAsync(node.System).ConfigureAwait(false));
            node.Run(StartStage.Prepare);
            node.Run(StartStage.Files);
            await node.CheckDatabaseAsync().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is StartupException or EntriesLibraryException)
        {
            node.Startup.Failed(failure.Message);
            return;
        }

        try
        {
            foreach (var stage in Enum.GetValues<StartStage>().Where(stage => stage > StartStage.Files))
                node.Run(stage);
        }
        catch (Exception) when (CoordinatedShutdown.Get(node.System).ShutdownReason is { } reason)
        {
            // The actors of earlier stages already run, and can stop the node. A later feature then fails only as a consequence.
            throw node.Startup.Ready.Exception?.InnerException ?? CauseOf(reason);
        }
    }

    private static Exception CauseOf(CoordinatedShutdown.Reason reason) => reason switch
    {
        StoreBrokenReason broken => new StoreBrokenException(broken.Why),
        ShapeRefusedReason refused => new StartupException(refused.Why),
        ActorLostReason lost => new StartupException(lost.Why),
        HandlerStoppedReason => new StartupException(HandlerStoppedReason.Why),
        _ => new StartupException($"its actor system ended during the start ({reason.GetType().Name})"),
    };
}
