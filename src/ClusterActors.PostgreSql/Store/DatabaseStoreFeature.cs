using Akka.Event;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Worker;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Hosting;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.PostgreSql.Store;

/// <summary>Keeps the fleet store and the rooms in the <see cref="FleetDatabase"/>, if the node has one.</summary>
internal sealed class DatabaseStoreFeature : INodeFeature
{
    public void Start(StartStage stage, NodeContext node)
    {
        if (node.Find<FleetDatabase>() is not { } database)
            return;
        if (stage == StartStage.Probes)
            Open(node, database);
        if (stage != StartStage.Services)
            return;
        node.Get<DatabaseStore>().Poller.Notices = node.Find<IStoreNotices>();
        var exports = node.System.ActorOf(ExportActor.Props(database, node.Settings.Node), "store-export");
        node.Get<RequestRoutes>().Add<BackupStreamRequest>((stream, source) =>
            stream.Use == StreamUse.Read && FleetPartitions.NumberOf(stream.Origin) == 0 ? StoreWiring.StreamTo(exports, stream, source) : null);
    }

    private static void ReportDisk(NodeContext node, bool isFull)
    {
        const string Part = "database disk";
        const string Reason = "the disk of PostgreSQL is full, so writes fail; free space on it or enlarge it";
        var readiness = Readiness.Of(node.System);
        if (isFull == readiness.Impairments.ContainsKey(Part))
            return;
        readiness.Report(Part, isFull ? new Impairment(Reason, IsLocal: false) : null);
        if (isFull)
            PartLogger.Of(node.System, typeof(DatabaseStore)).Error("The disk of PostgreSQL is full, so writes fail. Free space on it or enlarge it");
    }

    private static void WarnIfOutdated(NodeContext node, FleetDatabase database)
    {
        if (database.Revision >= FleetSchema.LatestRevision)
            return;
        PartLogger.Of(node.System, typeof(DatabaseStore)).Warning(
            "The schema {Schema} has revision {Revision}, and this role may not migrate it to {Latest}. The fleet works, but without the newer fixes. "
                + "Run schema.sql from the package ClusterActors.PostgreSql as the owner of the schema",
            database.Schema, database.Revision, FleetSchema.LatestRevision);
    }

    private static void Open(NodeContext node, FleetDatabase database)
    {
        using var logs = new NodeLoggerProvider(node.System, typeof(DatabaseRoomStore));
        var log = PartLogger.Of(node.System, typeof(DatabaseStore));
        var store = new DatabaseStore(database, node.Get<StoreRouter>().Actor, log, logs.CreateLogger(nameof(DatabaseRoomStore)));
        node.Add<IDatabaseStore>(node.Add(store));
        node.Add<IBuiltInRoomStore>(store.Rooms);
        node.System.RegisterOnTermination(store.Dispose);
        var throttle = LogThrottle.Of(node.System);
        database.Data.Hosts.OnLimit = reason =>
            throttle.Log(log, LogLevel.WarningLevel, "database connections", "PostgreSQL refuses further connections: {Reason}", reason);

        // A later outage does not count, because it affects all instances, and their clients can stay.
        var readiness = Readiness.Of(node.System);
        Report(store.Problem);
        _ = store.Poller.RunAsync(problem =>
        {
            if (readiness.StoreProblem is not null)
            {
                if (problem is null)
                    WarnIfOutdated(node, database);
                Report(problem);
            }

            ReportDisk(node, database.Data.IsDiskFull || database.Control.IsDiskFull);
        });

        void Report(string? problem) => readiness.StoreProblem = problem is null ? null : $"this server is waiting for PostgreSQL: {problem}";
    }
}
