using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Telemetry;
using ClusterActors.Core.Worker;
using ClusterActors.Transport.Listening;
using ClusterActors.Transport.Loops;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Core.Hosting;

/// <summary>Starts what every node has: the lock of its folder, its event loops and its meter.</summary>
internal sealed class RuntimeFeature : INodeFeature
{
    public static PollEngine ToEngine(ConnectionEngine engine) => engine switch
    {
        ConnectionEngine.Epoll => PollEngine.Epoll,
        ConnectionEngine.Sockets => PollEngine.Sockets,
        _ => PollEngine.Auto,
    };

    public static int ReaderWriters(NodeSettings settings) => settings.Worker.ReaderWriters > 0
        ? settings.Worker.ReaderWriters
        : Math.Min(settings.Worker.MaxReaderWriters, Math.Max(1, Environment.ProcessorCount / 2));

    /// <summary>Whether the node locks its folder at startup. Otherwise the first use of the fleet store does.</summary>
    public static bool LocksAtStartup(NodeContext node) =>
        !node.Settings.PostgreSql.IsOn && (node.Settings.ClustersSwitch || node.Handler is { UsesData: true });

    /// <summary>Locks the node's folder, unless it has done so. Returns what it must wait for, or null.</summary>
    /// <exception cref="StartupException">The folder cannot be used.</exception>
    public static string? TryLockFolder(NodeContext node) =>
        Lock(node, NodeFolderLock.TryAcquire) ? null : $"another process uses {NodeFolder.PathOf(node.Settings.DataDirectory, node.Settings.Node, "")}";

    public void Start(StartStage stage, NodeContext node)
    {
        if (stage == StartStage.Create)
            node.Add(new WorkerAdditions());
        else if (stage == StartStage.Files && LocksAtStartup(node))
            Lock(node, NodeFolderLock.Acquire);
        else if (stage == StartStage.Files && node.Settings is { RunsWorker: true, Worker.KeepChanges: true, PostgreSql.IsOn: false })
            NodeFolderCheck.Run(node.Settings);
        else if (stage == StartStage.Transport)
            StartLoops(node);
    }

    private static bool Lock(NodeContext node, Func<string, string, ILoggingAdapter, NodeFolderLock?> acquire)
    {
        if (node.Find<NodeFolderLock>() is not null)
            return true;
        NodeFolderCheck.Run(node.Settings);
        if (acquire(node.Settings.DataDirectory, node.Settings.Node, node.System.Log) is not { } held)
            return false;
        node.System.RegisterOnTermination(node.Add(held).Dispose);
        NodeFolderCheck.RecordPorts(node.Settings, node.System.Log);
        return true;
    }

    private static void StartLoops(NodeContext node)
    {
        var (system, settings, loops) = (node.System, node.Settings, node.Loops);
        LogThrottle.Install(system, node.Time);
        DescriptorReserve.RaiseLimit();
        DescriptorLimit.Check(settings, system.Log);
        node.Live.Changed += (before, next) =>
        {
            if (next.Worker.MaxClientCount != before.Worker.MaxClientCount)
                DescriptorLimit.Check(next, system.Log);
        };
        if (settings.AddressWarning is { } warning)
            system.Log.Warning("{Warning}", warning);
        if (MemoryLimit.IsSmall)
            system.Log.Info("The heap is limited to {MiB} MiB, so caches and queues have smaller defaults", MemoryLimit.Available >> 20);
        var meter = NodeMetrics.Install(system, settings.Node).Meter;
        node.StartActor<IoActor>(
            IoActor.Props(
                loops,
                ReaderWriters(settings),
                ToEngine(settings.Connection.Engine),
                node.Time,
                reserves: node.Handler is not null && !settings.PostgreSql.IsOn),
            "io");
        if (HeapActor.IsAllowed)
            system.ActorOf(HeapActor.Props(), "heap");
        if (NativeHeapActor.IsSupported)
            system.ActorOf(NativeHeapActor.Props(), "native-heap");
        meter.CreateObservableUpDownCounter<long>(
            "clusteractors.output.usage", () => loops.HeldOutput, "By", "Total pending output for slow clients and links.");
        meter.CreateObservableUpDownCounter(
            "clusteractors.output.limit",
            () => (long)loops.Settings.TotalOutputLimit, "By", "Limit of pending output. Above it, the connections with the most are closed.");
        meter.CreateObservableUpDownCounter<long>("clusteractors.input.usage", () => loops.HeldInput, "By", "Total size of incomplete incoming messages.");
        meter.CreateObservableUpDownCounter(
            "clusteractors.input.limit",
            () => (long)loops.Settings.TotalInputLimit,
            "By",
            "Limit of incomplete messages. Above it, the connections with the largest and oldest are closed.");
        meter.CreateObservableUpDownCounter("clusteractors.reader_writer.count", () => loops.Count, "{thread}", "Event loops.");
    }
}
