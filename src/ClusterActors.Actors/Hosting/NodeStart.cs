using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using ClusterActors.Actors.Backup;
using ClusterActors.Actors.Backup.Planner;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Exchange;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Gateway.Certificates;
using ClusterActors.Actors.Gateway.Clients;
using ClusterActors.Actors.Inventory;
using ClusterActors.Actors.Leadership;
using ClusterActors.Actors.Logs;
using ClusterActors.Actors.Manager;
using ClusterActors.Actors.Membership;
using ClusterActors.Actors.Metrics;
using ClusterActors.Actors.Telemetry;
using ClusterActors.Actors.Worker;
using ClusterActors.Actors.Worker.Commands;
using ClusterActors.Store.Entries;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Actors.Hosting;

/// <summary>What the duties of a starting node share.</summary>
internal sealed record StartContext(ActorSystem System, NodeSettings Settings, GatewaySettings Gateway, Startup Startup, TimeProvider Time, IActorRef Io)
{
    public NodeParts Parts { get; } = NodeParts.Of(System);

    public NodeMetrics Metrics { get; } = NodeMetrics.Of(System);

    public LeadershipGate Gate { get; } = new(BootClock.Instance);

    public OriginStatusTable Origins { get; } = new();

    public PlacementBoard Board { get; } = new();

    public LoopGroup Loops => Parts.Loops;
}

/// <summary>Starts the actors of a node, one method per duty.</summary>
internal sealed class NodeStart
{
    /// <summary>What a node acquires before its first actor starts.</summary>
    private sealed record Resources(NodeSettings Settings, MembershipSystem? Member, WorkerChangesFile? ChangesFile, WorkerChanges Changes);

    private readonly StartContext _node;
    private readonly IActorRegistry _registry;
    private readonly ManagerOnDemand _manager;
    private readonly LivingCluster _cluster = new();
    private StartedWorker? _worker;
    private IActorRef? _commands;
    private IActorRef? _departure;
    private IActorRef? _mover;
    private IActorRef? _leadership;

    private NodeStart(StartContext node, IActorRegistry registry)
    {
        _node = node;
        _registry = registry;

        // A worker also becomes a manager when leadership is handed over to it.
        _manager = new ManagerOnDemand(() => node.System.ActorOf(
            ManagerActor.Props(SettingsMapping.ToManager(node.Settings), node.Time, Random.Shared, node.Gate, _leadership!), "manager"));
    }

    private ActorSystem System => _node.System;

    private NodeSettings Settings => _node.Settings;

    /// <summary>Starts a node. Failures are reported to <paramref name="startup"/>.</summary>
    public static void Run(
        ActorSystem system, IActorRegistry registry, NodeSettings settings, Config akka, Startup startup, IBusinessHandler? handler, TimeProvider time)
    {
        var usesData = handler is { UsesData: true };
        Resources resources;
        try
        {
            resources = Acquire(system, settings, akka, startup, usesData);
        }
        catch (Exception failure) when (failure is StartupException or EntriesLibraryException)
        {
            startup.Failed(failure.Message);
            return;
        }

        var node = StartTransport(system, resources.Settings, startup, time, usesData);
        registry.Register<IoActor>(node.Io);
        new NodeStart(node, registry).StartDuties(handler, resources);
    }

    private static Resources Acquire(ActorSystem system, NodeSettings settings, Config akka, Startup startup, bool usesData)
    {
        if (usesData)
            EntryStore.CheckLibrary();
        RoomsStart.Find(system);
        if (!settings.JoinsAkkaCluster)
            MemberStart.CheckNotNeeded(system);
        var member = settings.JoinsAkkaCluster ? new MembershipSystem(system, settings, akka) : null;
        if (member is not null)
        {
            startup.AkkaPort = member.Port;
            system.RegisterOnTermination(member.Dispose);
            NodeParts.Of(system).Live.Changed += (_, next) => member.UseSecrets(next.Security);
        }

        if (settings.ClustersSwitch || usesData)
            system.RegisterOnTermination(NodeFolderLock.Acquire(settings.DataDirectory, settings.Node, system.Log).Dispose);
        if (KeptChanges.FileOf(settings) is not { } file)
            return new Resources(settings, member, null, WorkerChanges.None);
        var changes = file.Load(SettingsMapping.ToLimits(settings.Worker), settings.ClustersSwitch ? settings.ClustersPort : 0);
        settings = KeptChanges.Apply(settings, changes, file, system.Log);
        startup.ExpectBusinessPorts(settings.Ports.Count);
        return new Resources(settings, member, file, changes);
    }

    private static StartContext StartTransport(ActorSystem system, NodeSettings settings, Startup startup, TimeProvider time, bool usesData)
    {
        LogThrottle.Install(system, time);
        DescriptorLimit.Check(settings, system.Log);
        var metrics = NodeMetrics.Install(system, settings.Node);
        var gateway = SettingsMapping.ToGateway(settings, NodeParts.Of(system).Live);
        var loops = NodeParts.Of(system).Loops;
        var engine = SettingsMapping.ToEngine(settings.Connection.Engine);
        var io = system.ActorOf(IoActor.Props(loops, SettingsMapping.ReaderWriters(settings), engine, time, reserves: usesData), "io");
        if (HeapActor.IsAllowed)
            system.ActorOf(HeapActor.Props(), "heap");
        if (gateway.BusinessTls is { All.Count: > 0 } tls)
            system.ActorOf(CertificateActor.Props(tls.All, time), "certificates");
        NodeInstruments.RegisterNode(metrics.Meter, SettingsMapping.ToFigures(loops, gateway.BusinessTls, time));
        return new StartContext(system, settings, gateway, startup, time, io);
    }

    private void StartDuties(IBusinessHandler? handler, Resources resources)
    {
        if (handler is not null)
            StartWorker(handler, resources);
        if (Settings.ClustersSwitch)
            StartLeadership();
        if (Settings.RunsManager)
            _registry.Register<ManagerActor>(_manager.Begin());
        var gateway = StartGateway();
        if (Settings.ClustersSwitch)
            System.ActorOf(FleetContactActor.Props(isWorker: handler is not null, _node.Gate, gateway), "fleet-contact");
        var member = resources.Member is null ? null : new MemberStart(_node, resources.Member);
        RoomsStart.Run(_node, member is null ? null : member.HostRooms);
        if (member is not null)
            _registry.Register<MembershipSystemActor>(member.Start(gateway, _manager, _cluster));
        if (_commands is not null)
            StartReporter(gateway);
        Leave.Register(System, _node.Io, _leadership, gateway, member?.LeaveWith(_worker?.Leaving) ?? _worker?.Leaving, _node.Loops);
    }

    private void StartWorker(IBusinessHandler handler, Resources resources)
    {
        var start = new WorkerStart(_node, handler);
        _worker = start.Start();
        _registry.Register<WorkerActor>(_worker.Actor);
        if (!Settings.ClustersSwitch)
            return;
        _departure = start.StartDeparture(_worker);
        _mover = System.ActorOf(ClientMoverActor.Props(_node.Loops, _node.Parts.Broadcaster), "client-mover");
        _commands = start.StartCommands(_worker, _departure, _mover, resources.ChangesFile, resources.Changes);
        _registry.Register<CommandActor>(_commands);
    }

    private void StartLeadership()
    {
        Readiness.Of(System).FleetProblem = FleetContact.NotJoined;
        _leadership = System.ActorOf(LeadershipActor.Props(SettingsMapping.ToAuthority(Settings, _manager, _commands, _node.Gate)), "authority");
        _registry.Register<LeadershipActor>(_leadership);
        NodeInstruments.RegisterManager(_node.Metrics.Meter, ManagerFigures.Of(System));
        NodeInstruments.RegisterLeadership(_node.Metrics.Meter, _node.Gate, Readiness.Of(System));
    }

    private IActorRef StartGateway()
    {
        var links = new ConnectionLimit(Settings.Links.MaxCount) { RollCall = new RollCall(_node.Loops, _node.Time) };
        var portalClients = new ConnectionLimit(Settings.Worker.MaxClientCount) { RollCall = new RollCall(_node.Loops, _node.Time) };
        var live = _node.Parts.Live;
        live.Changed += (_, next) => (links.Limit, portalClients.Limit) = (next.Links.MaxCount, next.Worker.MaxClientCount);
        live.Reloader = System.ActorOf(ReloadActor.Props(live, _node.Time), "reload");
        var options = new GatewayOptions(
            _node.Gateway, _node.Io, _node.Loops, links, portalClients, _manager, _node.Startup, _node.Time, Random.Shared,
            _node.Gate, _leadership, _cluster, _worker?.Backup, _worker?.Exchange)
        {
            Partitions = _worker?.Partitions,
            Planner = _leadership is null ? null : FleetStoreStart.StartPlanner(_node, _leadership),
            Inventory = _leadership is null ? null : StartInventory(_leadership),
        };
        var gateway = System.ActorOf(GatewayActor.Props(options), "gateway");
        _registry.Register<GatewayActor>(gateway);
        _worker?.Backup?.Tell(new BackupCommands.Begin(gateway));
        _worker?.Exchange.Tell(new ExchangeCommands.Begin(gateway));
        _departure?.Tell(new BackupCommands.Begin(gateway));
        if (_worker is not null)
            FleetStoreStart.Begin(_node, _worker.Partitions, gateway);
        return gateway;
    }

    private IActorRef StartInventory(IActorRef leadership)
    {
        var options = new InventoryOptions
        {
            Node = Settings.Node,
            Gate = _node.Gate,
            Leadership = leadership,
            Manager = _manager,
            Board = _node.Board,
            Metrics = new InventoryMetrics(_node.Metrics.Meter, ManagerFigures.Of(System), _node.Time),
            Lease = Settings.Authority.Lease,
            Copies = Settings.Backup.Copies,
            Time = _node.Time,
        };
        return System.ActorOf(InventoryActor.Props(options), "inventory");
    }

    private void StartReporter(IActorRef gateway)
    {
        var props = MetricsReporterActor.Props(
            SettingsMapping.ToReporter(Settings), MachineSampler.Create(_node.Time), _worker!.Actor, gateway, _commands!, _node.Gate, _manager, _node.Origins);
        var reporter = System.ActorOf(props, "metrics-reporter");
        _registry.Register<MetricsReporterActor>(reporter);
        SpreadShutdown.Register(_node, _worker.Actor, _mover!, reporter);
    }
}
