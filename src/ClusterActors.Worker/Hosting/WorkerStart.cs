using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Telemetry;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Push;
using ClusterActors.Transport.Listening;
using ClusterActors.Transport.Loops;
using ClusterActors.Worker.Clients;
using ClusterActors.Worker.Clients.Dispatch;
using ClusterActors.Worker.Exchange;
using ClusterActors.Worker.Groups;
using ClusterActors.Worker.Metrics;
using ClusterActors.Worker.Threads;

namespace ClusterActors.Worker.Hosting;

/// <summary>Starts the parts of a worker: its exchange, groups, handler and client ports.</summary>
internal sealed class WorkerStart
{
    private readonly NodeContext _node;
    private readonly IBusinessHandler _handler;
    private readonly BusinessHost _host;
    private readonly WorkerClients _clients;
    private readonly GatewaySettings _gateway;
    private readonly ILoggingAdapter _log;
    private readonly HandlerFailures _failures;
    private readonly WorkerThreads _threads = new();
    private readonly DeliveryCounters _delivery = new();

    public WorkerStart(NodeContext node, IBusinessHandler handler)
    {
        _node = node;
        _handler = handler;
        (_host, _clients, _gateway) = (node.Get<BusinessHost>(), node.Get<WorkerClients>(), node.Get<GatewaySettings>());
        _log = Logging.GetLogger(node.System, handler.GetType());
        _failures = new HandlerFailures(_log, handler.GetType().Name) { FailedServices = node.Find<FailedServices>(), Stop = StopProgress.Of(node.System) };
    }

    private ActorSystem System => _node.System;

    private NodeSettings Settings => _node.Settings;

    /// <summary>Starts everything that serves clients.</summary>
    public StartedWorker Start()
    {
        WorkerInstruments.RegisterWorker(
            _node.Metrics.Meter, new WorkerMetricSources(_clients.Slots, _clients.Broadcaster.Total, _threads, _failures, Readiness.Of(System)));
        ProgramStatistics.Of(System).Watch(_handler, _failures, _node.Metrics.HandlerDuration);
        WorkerInstruments.RegisterDelivery(_node.Metrics.Meter, _delivery);
        var backup = _node.FindActor<WorkerContracts.ILocalStores>();
        var store = _host.Store = backup is null ? null : _host.Store;
        var exchange = StartExchange(store);
        var connections = new ConnectionTable(Settings.Node);
        var hosted = _host.Hosted = new HostedClients(
            _node.Loops, _clients.Slots, connections, _clients.Broadcaster.Of(HostedClients.Lane).Counters, _clients.Order)
        {
            Failures = _failures,
            OutputLimit = Settings.Connection.OutputLimit,
            Metrics = _node.Metrics,
            Log = _log,
            Throttle = LogThrottle.Of(System),
        };
        var groups = _host.GroupService = StartGroups(exchange, connections, hosted);
        _handler.Start(_host);
        _host.Push = new PushService(_host, groups, _handler as IHubRouter);

        if (Settings.Worker.ProcessorsAwake)
            System.ActorOf(ProcessorActor.Props(() => _node.Loops.Rounds, new ProcessorLatency()), "processors");
        var search = System.ActorOf(ClientSearchActor.Props(_node.Loops, _clients.Broadcaster, hosted, _gateway.MaxMessageBytes / 2), "clients");
        var calls = new HandlerWork(_log, LogThrottle.Of(System), _node.Metrics.Meter);
        var worker = StartWorkerActor(PortFactory(groups, calls), _handler is IServesWithoutStore ? null : backup);

        _node.Add<ISubscriberGroups>(groups);
        _node.Add<IStoreNotices>(groups);
        if (hosted.IsUsed)
            _node.Get<WorkerAdditions>().Reports.Add(static report => report with { Hosted = true });
        _node.Get<WorkerAdditions>().Outputs.Add(("messages to other workers", groups.FlushAsync));
        return new StartedWorker(worker, exchange, search, calls, groups.RefreshWorkersAsync);
    }

    /// <summary>The read rate limits per client; <see langword="null"/> if there are none.</summary>
    private static ReadLimits? ToReading(ClientLimitSettings limits, TimeProvider time)
    {
        return limits is { MessagesPerSecond: 0, BytesPerSecond: 0 }
            ? null
            : new ReadLimits(Of(limits.MessagesPerSecond), Of(limits.BytesPerSecond), time);

        RateLimit? Of(int perSecond) => perSecond == 0 ? null : new RateLimit(perSecond, limits.Burst, time.TimestampFrequency);
    }

    private IActorRef StartExchange(IDataStore? store)
    {
        var options = new ExchangeSettings
        {
            Node = Settings.Node,
            IsAlone = !Settings.ClustersSwitch,
            Gateway = _node.GetActor<GatewayActor>(),
            Budget = new SendBudget(),
            Counters = _delivery,
            ResendTimeout = Settings.Worker.Groups.ResendTimeout,
            ResendMemory = Settings.Worker.Groups.ResendMemory,
            Handler = _handler,
            Failures = _failures,
            ToClients = _host.Publish,
            ReportGapToClients = Settings.Worker.Groups.CloseOnGap ? _clients.Broadcaster.CloseAfterGap : static _ => { },
            Push = content => _host.Push?.ExecuteAsync(PushRequest.Read(content)),
            Data = store,
            ThreadProps = WorkerThreadActor.Props,
            Time = _node.Time,
        };
        var exchange = System.ActorOf(ExchangeActor.Props(options), "exchange");
        _host.Exchange = new ExchangeSender(exchange, options.Budget, _delivery);
        return exchange;
    }

    private GroupService StartGroups(IActorRef exchange, ConnectionTable connections, HostedClients hosted)
    {
        var limits = Settings.Worker.Groups;
        var options = new GroupsSettings
        {
            Node = Settings.Node,
            Clients = new GroupLanes(_node.Loops, _clients.Broadcaster, hosted),
            Connections = connections,
            Limit = new MembershipLimit(limits.PerClient, limits.Memberships),
            IsAlone = !Settings.ClustersSwitch,
            Gateway = _node.GetActor<GatewayActor>(),
            Exchange = exchange,
            MaxBytes = _host.MaxPayloadBytes,
            HistoryLength = limits.KeepMessages,
            KeptBytes = limits.KeepMemory,
            ResendTimeout = limits.ResendTimeout,
            ResendMemory = limits.ResendMemory,
            CloseOnGap = limits.CloseOnGap,
            Counters = _delivery,
            Time = _node.Time,
        };
        _node.Live.Changed += (_, next) => (options.Limit.PerClient, options.Limit.Total) = (next.Worker.Groups.PerClient, next.Worker.Groups.Memberships);
        var groups = System.ActorOf(GroupsActor.Props(options), "groups");

        // Before a port opens, so that no request of another worker finds the exchange without it.
        exchange.Tell(new ExchangeCommands.ServeGroups(groups), ActorRefs.NoSender);
        _clients.Order.RunWithGroups = action => groups.Tell(new GroupCommands.RunInOrder(action), ActorRefs.NoSender);
        return new GroupService(groups, options, _clients.Order);
    }

    /// <summary>Returns the function with which the worker actor opens a client port.</summary>
    private Func<IActorRef, int, Props> PortFactory(GroupService groups, HandlerWork calls)
    {
        var gatekeepers = new GatekeeperSource(System, _node.Live, _handler as IClientGate, _node.Time, _log);
        var dispatchers = ClientDispatcher.For(_handler, Settings.Worker.Execution);
        var reading = _node.Live.Derive(settings => ToReading(settings.Worker.Limits, _node.Time));
        var wantsReserved = _handler is IRunsOnStoreLoop && Settings.Worker.Execution != HandlerExecution.Threads;
        var io = _node.GetActor<IoActor>();
        return (worker, port) =>
        {
            var context = new ClientContext(
                _gateway, _clients.Slots, _handler, dispatchers, _threads, _clients.Broadcaster, worker, _failures,
                Settings.Connection.OutputLimit, Settings.Connection.OutputHighWater, new PortOpening(), _node.Metrics)
            {
                Tls = _gateway.ClientPortTls?.Of(port),
                Gatekeepers = gatekeepers,
                Reading = reading,
                AddToUserGroup = groups.AddToOwnAsync,
                Connections = groups.Connections,
                Order = _clients.Order,
                Work = calls,
                FailoverTime = Settings.FleetStore.Timeout,
                Scopes = _node.Scopes,
            };
            var endpoint = ListenAddress.Endpoint(Settings.BusinessBindAddress, port);
            return PortActor.Props(io, endpoint, _gateway.Listen, _node.Loops, new ClientFactory(context, wantsReserved), context.Opening);
        };
    }

    private IActorRef StartWorkerActor(Func<IActorRef, int, Props> ports, IActorRef? backup)
    {
        var clients = _clients.Slots;
        var options = new WorkerOptions(
            WorkerFeature.Threads(Settings),
            [.. Settings.Ports],
            ports,
            WorkerFeature.ToLimits(Settings.Worker),
            Capacity,
            () => clients.Taken,
            () => _node.Loops.TellConnections(new ClientActor.ThreadsWithdrawn()),
            backup)
        {
            RefusesNewPorts = _host.HasNoUseForPorts && Settings.Ports.Count == 0,
            ClientTotal = () => clients.Total,
            MessageTotal = () => _clients.Broadcaster.Total(ClientCount.MessagesReceived) + _node.Metrics.Hubs.HostedCalls,
            IsFull = () => clients.IdleProbe?.Start(clients, IdleConnectionProbe.BackgroundProbeInterval),
        };
        var props = WorkerActor.Props(options, _threads, _node.Startup).WithDispatcher(SleepingDispatcher.Name);
        return _node.Register<WorkerContracts.IWorker>(_node.StartActor<WorkerActor>(props, "worker"));

        // The ports stop accepting when only the reserve of descriptors is left, so the worker is full whatever has taken the others.
        int Capacity() => DescriptorReserve.IsNext() ? Math.Min(clients.Limit, clients.Taken) : clients.Limit;
    }
}

/// <summary>The parts of a running worker that commands and the shutdown need.</summary>
/// <param name="Actor">The worker actor.</param>
/// <param name="Exchange">Exchanges messages with other workers.</param>
/// <param name="ClientSearch">Finds clients for operators.</param>
/// <param name="Calls">The handler's unfinished calls.</param>
/// <param name="RefreshWorkers">Updates the list of workers.</param>
internal sealed record StartedWorker(IActorRef Actor, IActorRef Exchange, IActorRef ClientSearch, HandlerWork Calls, Func<Task> RefreshWorkers);

/// <summary>A handler whose local store is a side feature. Its worker opens its ports and stays ready while that store does not serve.</summary>
internal interface IServesWithoutStore;
