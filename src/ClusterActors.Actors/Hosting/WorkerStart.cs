using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Backup;
using ClusterActors.Actors.Backup.Custody;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Exchange;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Gateway.Certificates;
using ClusterActors.Actors.Gateway.Clients;
using ClusterActors.Actors.Gateway.Clients.Dispatch;
using ClusterActors.Actors.Groups;
using ClusterActors.Actors.Logs;
using ClusterActors.Actors.Metrics;
using ClusterActors.Actors.Telemetry;
using ClusterActors.Actors.Worker;
using ClusterActors.Actors.Worker.Chat;
using ClusterActors.Actors.Worker.Commands;
using ClusterActors.Actors.Worker.Processors;
using ClusterActors.Actors.Worker.Threads;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Push;

namespace ClusterActors.Actors.Hosting;

/// <summary>The actors of a worker that the rest of the node needs.</summary>
internal sealed record StartedWorker(LeavingWorker Leaving, IActorRef Exchange, IActorRef ClientSearch, IActorRef? Backup, IActorRef Partitions)
{
    public IActorRef Actor => Leaving.Actor;
}

/// <summary>Starts the parts of a worker: its store, exchange, groups, handler, client ports and commands.</summary>
internal sealed class WorkerStart
{
    private readonly StartContext _node;
    private readonly IBusinessHandler _handler;
    private readonly ILoggingAdapter _log;
    private readonly HandlerFailures _failures;
    private readonly WorkerThreads _threads = new();
    private readonly DeliveryCounters _delivery = new();

    public WorkerStart(StartContext node, IBusinessHandler handler)
    {
        _node = node;
        _handler = handler;
        _log = Logging.GetLogger(node.System, handler.GetType());
        _failures = new HandlerFailures(_log, handler.GetType().Name);
    }

    private ActorSystem System => _node.System;

    private NodeSettings Settings => _node.Settings;

    private NodeParts Parts => _node.Parts;

    /// <summary>Starts everything that serves clients.</summary>
    public StartedWorker Start()
    {
        NodeInstruments.RegisterWorker(_node.Metrics.Meter, new WorkerFigures(Parts.Clients, Parts.Broadcaster.Total, _threads, _failures, Readiness.Of(System)));
        ProgramFigures.Of(System).Watch(_handler, _failures, _node.Metrics.HandlerDuration);
        NodeInstruments.RegisterDelivery(_node.Metrics.Meter, _delivery);
        var backup = _handler.UsesData ? StartBackup() : null;
        var partitions = FleetStoreStart.StartPartitions(_node, isLocked: Settings.ClustersSwitch || backup is not null);
        var store = Parts.Host.Store = backup is null ? null : Parts.Stores.Own;
        var exchange = StartExchange(store);
        var groups = Parts.Host.GroupService = StartGroups(exchange);
        _handler.Start(Parts.Host);
        Parts.Host.Push = new PushService(Parts.Host, groups, _handler as IHubRouter);

        if (Settings.Worker.ProcessorsAwake)
            System.ActorOf(ProcessorActor.Props(() => _node.Loops.Rounds, new ProcessorLatency()), "processors");
        var search = System.ActorOf(ClientSearchActor.Props(_node.Loops, Parts.Broadcaster, _node.Gateway.MaxMessageBytes / 2), "clients");
        var calls = new HandlerWork(_log, LogThrottle.Of(System), _node.Metrics.Meter);
        var worker = StartWorkerActor(PortFactory(groups, calls), backup);

        List<(string, Func<Task>)> outputs = [("messages to other workers", groups.FlushAsync), ("calls to the fleet store", Parts.Router.FlushAsync)];
        if (store is not null)
            outputs.Add(("writes", () => DataExtensions.WriteAsync(store, PrimaryWrite.Barrier)));
        return new StartedWorker(new LeavingWorker(worker, calls, groups.RefreshWorkersAsync, outputs), exchange, search, backup, partitions);
    }

    /// <summary>Starts the actor that executes the commands of managers.</summary>
    public IActorRef StartCommands(StartedWorker worker, IActorRef departure, IActorRef mover, WorkerChangesFile? file, WorkerChanges changes)
    {
        var rule = ResizeRule.ReaderWriters(SettingsMapping.ToLimits(Settings.Worker));
        var loops = System.ActorOf(ReaderWriterActor.Props(_node.Io, () => _node.Loops.Count, rule), "reader-writers");
        var props = CommandActor.Props(
            new CommandSettings(Settings.Node), worker.Actor, loops, worker.Backup, worker.Exchange, worker.ClientSearch, file, changes, _node.Time, _node.Gate,
            worker.Partitions, departure, mover);
        return System.ActorOf(props, "commands");
    }

    /// <summary>Starts the actor that decommissions the worker, and that hands over its local stores when it stops.</summary>
    public IActorRef StartDeparture(StartedWorker worker)
    {
        var options = new DepartureOptions(Settings.Node, NodeFolder.PathOf(Settings.DataDirectory, Settings.Node, ""), worker.Actor, worker.Backup, worker.Partitions);
        var departure = System.ActorOf(DepartureActor.Props(options), "departure");
        Departure.DelayShutdown(System, FleetStoreStart.HandOverPhase, Settings.FleetStore.HandOverTimeout, departure);
        return departure;
    }

    private IActorRef StartBackup()
    {
        var options = SettingsMapping.ToBackup(Settings, Parts.Stores, _node.Origins, _node.Startup, _node.Time) with { Loop = new StoreLoop(_node.Io) };
        NodeInstruments.RegisterData(_node.Metrics.Meter, _node.Origins, () => options.FreeBytes(options.Directory));
        return System.ActorOf(BackupActor.Props(options), "backup");
    }

    private IActorRef StartExchange(IDataStore? store)
    {
        var options = new ExchangeSettings
        {
            Node = Settings.Node,
            IsAlone = !Settings.ClustersSwitch,
            Budget = new SendBudget(),
            Counters = _delivery,
            ResendTimeout = Settings.Worker.Groups.ResendTimeout,
            ResendMemory = Settings.Worker.Groups.ResendMemory,
            Handler = _handler,
            Failures = _failures,
            ToClients = Parts.Host.Publish,
            Push = content => Parts.Host.Push?.ExecuteAsync(PushRequest.Read(content)),
            Data = store,
            ThreadProps = WorkerThreadActor.Props,
            Time = _node.Time,
        };
        var exchange = System.ActorOf(ExchangeActor.Props(options), "exchange");
        Parts.Host.Exchange = new ExchangeSender(exchange, options.Budget, _delivery);
        return exchange;
    }

    private GroupService StartGroups(IActorRef exchange)
    {
        var limits = Settings.Worker.Groups;
        var options = new GroupsSettings
        {
            Node = Settings.Node,
            Clients = new GroupLanes(_node.Loops, Parts.Broadcaster),
            Connections = new ConnectionTable(Settings.Node),
            Limit = new MembershipLimit(limits.PerClient, limits.Memberships),
            IsAlone = !Settings.ClustersSwitch,
            Exchange = exchange,
            NotifiesOldHandlers = _handler is ChatHandler,
            MaxBytes = Parts.Host.MaxPayloadBytes,
            KeptPerGroup = limits.KeepMessages,
            KeptBytes = limits.KeepMemory,
            ResendTimeout = limits.ResendTimeout,
            ResendMemory = limits.ResendMemory,
            CloseOnGap = limits.CloseOnGap,
            Counters = _delivery,
            Time = _node.Time,
        };
        Parts.Live.Changed += (_, next) => (options.Limit.PerClient, options.Limit.Total) = (next.Worker.Groups.PerClient, next.Worker.Groups.Memberships);
        var groups = System.ActorOf(GroupsActor.Props(options), "groups");
        Parts.Order.RunWithGroups = action => groups.Tell(new GroupCommands.RunInOrder(action), ActorRefs.NoSender);
        return new GroupService(groups, options, Parts.Order);
    }

    /// <summary>Returns the function with which the worker actor opens a client port.</summary>
    private Func<IActorRef, int, Props> PortFactory(GroupService groups, HandlerWork calls)
    {
        var gatekeepers = new GatekeeperSource(System, Parts.Live, _handler as IClientGate, _node.Time, _log);
        var dispatchers = ClientDispatcher.For(_handler, Settings.Worker.Execution);
        var reading = Parts.Live.Derive(settings => SettingsMapping.ToReading(settings.Worker.Limits, _node.Time));
        var wantsReserved = _handler is DataHandler && Settings.Worker.Execution != HandlerExecution.Threads;
        return (worker, port) =>
        {
            var context = new ClientContext(
                _node.Gateway, Parts.Clients, _handler, dispatchers, _threads, Parts.Broadcaster, worker, _failures,
                Settings.Connection.OutputLimit, Settings.Connection.OutputHighWater, new PortOpening(), _node.Metrics)
            {
                Tls = _node.Gateway.BusinessTls?.Of(port),
                Gatekeepers = gatekeepers,
                Reading = reading,
                AddToUserGroup = groups.AddToOwnAsync,
                Connections = groups.Connections,
                Order = Parts.Order,
                Work = calls,
                Scopes = HandlerServices.ScopesOf(System),
            };
            var endpoint = ListenAddress.Endpoint(Settings.BusinessBindAddress, port);
            return PortActor.Props(_node.Io, endpoint, _node.Gateway.Listen, _node.Loops, new ClientFactory(context, wantsReserved), context.Opening);
        };
    }

    private IActorRef StartWorkerActor(Func<IActorRef, int, Props> ports, IActorRef? backup)
    {
        var clients = Parts.Clients;
        var options = new WorkerOptions(
            SettingsMapping.Threads(Settings),
            [.. Settings.Ports],
            ports,
            SettingsMapping.ToLimits(Settings.Worker),
            () => clients.Limit,
            () => clients.Taken,
            () => _node.Loops.TellConnections(ClientActor.ThreadsWithdrawn.Instance),
            backup)
        {
            ClientTotal = () => clients.Total,
            MessageTotal = () => Parts.Broadcaster.Total(ClientCount.MessagesReceived),
            IsFull = () => clients.RollCall?.Start(clients, RollCall.IntervalWithoutNewcomers),
        };
        return System.ActorOf(WorkerActor.Props(options, _threads, _node.Startup), "worker");
    }
}
