using Akka.Actor;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Telemetry;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Manager;
using ClusterActors.Manager.Leadership;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Loops;
using ClusterActors.Worker.Clients;
using ClusterActors.Worker.Commands;
using ClusterActors.Worker.Metrics;

namespace ClusterActors.Worker.Hosting;

/// <summary>Starts a worker: its handler and client ports, the actor that executes commands, and its reports.</summary>
/// <remarks>On a dedicated manager, it only samples the load.</remarks>
internal sealed class WorkerFeature : INodeFeature
{
    private WorkerChangesFile? _file;
    private WorkerChanges _changes = WorkerChanges.None;
    private bool _needsPort;

    public static int Threads(NodeSettings settings) => settings.Worker.Threads > 0
        ? settings.Worker.Threads
        : Math.Min(settings.Worker.MaxThreads, Math.Max(2, Environment.ProcessorCount));

    public static WorkerLimits ToLimits(WorkerSettings worker) => new(worker.MaxThreads, worker.MaxReaderWriters, worker.MaxPorts);

    public void Start(StartStage stage, NodeContext node)
    {
        switch (stage)
        {
            case StartStage.Create:
                CreateHost(node);
                node.Add<IProcessMemory>(new ProcessMemory(root: "/"));
                break;
            case StartStage.Files:
                _needsPort = node.Settings.Ports.Count > 0;
                ApplyKeptChanges(node);
                break;
            case StartStage.Worker:
                var exchange = node.Handler is { } handler ? node.Add(new WorkerStart(node, handler).Start()).Exchange : null;
                node.Get<RequestRoutes>().AddHandler((connection, port) => new ExchangeRequestHandler(exchange, connection, port.Settings.MaxMessageBytes));
                break;
            case StartStage.Commands when node.Find<StartedWorker>() is { } worker:
                StartCommands(node, worker);
                break;
            case StartStage.Join when node.Settings.ClustersSwitch && node.FindActor<CommandActor>() is { } commands:
                StartReporter(node, commands);
                break;
            case StartStage.Join when node.Settings is { ClustersSwitch: true, RunsWorker: false }:
                var load = ManagerLoadActor.Props(MachineSampler.Create(node.Time), node.Get<LeadershipGate>(), node.Settings.Report.Interval);
                node.System.ActorOf(load.WithDispatcher(SleepingDispatcher.Name), "manager-load");
                break;
        }
    }

    private static void CreateHost(NodeContext node)
    {
        var (system, settings, loops, time) = (node.System, node.Settings, node.Loops, node.Time);
        var clients = new ConnectionLimit(settings.Worker.MaxClientCount)
        {
            // An operator can raise the descriptor limit of a running process with prlimit.
            CurrentLimit = () => DescriptorLimit.ClientSlots(node.Live.Current),
            IdleProbe = new IdleConnectionProbe(loops, time),
            NewConnections = ToNewcomers(settings.Worker.Limits, loops, time),
        };
        node.Live.Changed += (_, next) =>
        {
            var limits = next.Worker.Limits;
            clients.NewConnections ??= ToNewcomers(limits, loops, time);
            clients.NewConnections?.Change(limits.ConnectionsPerAddress, limits.NewConnectionsPerSecond);
            loops.TellConnections(new FramedActor.SettingsChanged());
        };
        var broadcaster = new Broadcaster(loops);
        var order = new DeliveryOrder(loops, broadcaster);
        var host = new BusinessHost(clients, order)
        {
            Node = settings.Node,
            RunsWorker = node.Setup.Handler is not null,
            MaxPayloadBytes = settings.Connection.MaxMessageBytes - Math.Min(ExchangeCodec.MaxOverhead, settings.Connection.MaxMessageBytes / 2),
            Log = PartLogger.Of(system, node.Setup.Handler ?? typeof(BusinessHost)),
            Metrics = NodeMetrics.Install(system, settings.Node),
            Stopping = WhenLeaving(system),
            Drain = DrainSignal.Of(system),
            Moves = MoveProgress.Of(system),

            // The store rejects requests until it is open. The worker removes it if the handler turns out not to use data.
            Store = node.Get<IDataOrigins>().Own,
        };
        node.Add(new WorkerClients(clients, broadcaster, order));
        node.Add<IBusinessHost>(node.Add(host));
    }

    /// <summary>Returns a token that is cancelled when the node begins to leave, while its clients are still connected.</summary>
    private static CancellationToken WhenLeaving(ActorSystem system)
    {
        var leaving = new CancellationTokenSource();
        system.OnStop(StopStage.Leave, "tell-business-code", leaving.CancelAsync);
        return leaving.Token;
    }

    /// <summary>The limits on new connections; <see langword="null"/> if there are none.</summary>
    private static NewConnectionLimits? ToNewcomers(ClientLimitSettings limits, LoopGroup loops, TimeProvider time) =>
        limits is { ConnectionsPerAddress: 0, NewConnectionsPerSecond: 0 }
            ? null
            : new NewConnectionLimits(limits.ConnectionsPerAddress, limits.NewConnectionsPerSecond, time) { IdleProbe = new IdleConnectionProbe(loops, time) };

    /// <summary>A worker whose ports are all closed can accept no client. That tells it from an application, which needs no port.</summary>
    private static ServerReport WithCapacityOfPorts(ServerReport report) => report is { Port: 0, Hosted: false } ? report with { MaxClientCount = 0 } : report;

    private void StartReporter(NodeContext node, IActorRef commands)
    {
        if (_needsPort)
            node.Get<WorkerAdditions>().Reports.Add(WithCapacityOfPorts);
        var (settings, worker) = (node.Settings, node.GetActor<WorkerActor>());
        var props = MetricsReporterActor.Props(
            new ReporterSettings(settings.Node, (int)settings.ClustersRole, settings.Report.Interval) { UrlsOf = PublicAddress.Of(settings) },
            MachineSampler.Create(node.Time), worker, node.GetActor<GatewayActor>(), commands, node.Get<LeadershipGate>(), node.Get<ManagerOnDemand>(),
            [.. node.Get<WorkerAdditions>().Reports]).WithDispatcher(SleepingDispatcher.Name);
        SpreadShutdown.Register(node, worker, node.GetActor<ClientMoverActor>(), node.StartActor<MetricsReporterActor>(props, "metrics-reporter"));
    }

    private void ApplyKeptChanges(NodeContext node)
    {
        var settings = node.Settings;
        if ((_file = PersistedChanges.FileOf(settings)) is null)
            return;
        _changes = _file.Load(ToLimits(settings.Worker), settings.ClustersSwitch ? settings.ClustersPort : 0);
        node.Settings = PersistedChanges.Apply(settings, _changes, _file, node.System.Log);
        node.Startup.ExpectBusinessPorts(node.Settings.Ports.Count);
    }

    private void StartCommands(NodeContext node, StartedWorker worker)
    {
        // A standalone server gets only the commands that list and disconnect clients, from its HTTP API.
        IActorRef? mover = null;
        IActorRef loops = ActorRefs.Nobody;
        if (node.Settings.ClustersSwitch)
        {
            mover = node.StartActor<ClientMoverActor>(
                ClientMoverActor.Props(node.Loops, node.Get<WorkerClients>().Broadcaster, node.Get<BusinessHost>().Hosted!), "client-mover");
            var rule = ResizeRule.ReaderWriters(ToLimits(node.Settings.Worker));
            loops = node.System.ActorOf(ReaderWriterActor.Props(node.GetActor<IoActor>(), () => node.Loops.Count, rule), "reader-writers");
        }

        var props = CommandActor.Props(
            new CommandSettings(node.Settings.Node),
            worker.Actor,
            loops,
            node.FindActor<WorkerContracts.ILocalStores>(),
            worker.Exchange,
            worker.ClientSearch,
            _file,
            _changes,
            node.Time, node.Get<LeadershipGate>(), node.FindActor<WorkerContracts.IPartitions>(), node.FindActor<WorkerContracts.IDeparture>(), mover);
        node.Register<WorkerContracts.ICommands>(node.StartActor<CommandActor>(props, "commands"));
    }
}

/// <summary>The clients of a worker. These objects exist before the worker starts.</summary>
/// <param name="Slots">The connection slots.</param>
/// <param name="Broadcaster">Sends to the clients on all event loops.</param>
/// <param name="Order">Keeps direct sends in order with sends to many clients.</param>
internal sealed record WorkerClients(ConnectionLimit Slots, Broadcaster Broadcaster, DeliveryOrder Order);
