using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Backup;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Exchange;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Gateway.Clients;
using ClusterActors.Actors.Gateway.Clients.Dispatch;
using ClusterActors.Actors.Gateway.Tokens;
using ClusterActors.Actors.Groups;
using ClusterActors.Actors.Leadership;
using ClusterActors.Actors.Logs;
using ClusterActors.Actors.Metrics;
using ClusterActors.Actors.Worker;
using ClusterActors.Actors.Worker.Chat;
using ClusterActors.Actors.Worker.Commands;
using ClusterActors.Actors.Worker.Processors;
using ClusterActors.Actors.Worker.Threads;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Actors.Hosting;

/// <summary>Puts the worker of a node together: business code, threads, ports, and the executor of commands that changes them.</summary>
internal static class WorkerRegistration
{
    /// <summary>Starts the worker, what exchanges its business data with others, and what finds its clients.</summary>
    public static (LeavingWorker Worker, IActorRef Exchange, IActorRef Clients) StartWorker(
        ActorSystem system,
        NodeSettings settings,
        GatewaySettings gateway,
        IBusinessHandler handler,
        IDataStore? data,
        IActorRef io,
        LoopGroup loops,
        IActorRef? backup,
        Startup startup,
        TimeProvider time)
    {
        var limits = settings.Worker.Limits;
        var parts = NodeParts.Of(system);
        var clients = parts.Clients;
        var reading = SettingsMapping.ToReading(limits, time);
        var hubs = parts.Broadcaster;
        var threads = new WorkerThreads();
        var log = Logging.GetLogger(system, handler.GetType());
        var failures = new BusinessFailures(log, handler.GetType().Name);
        var metrics = NodeMetrics.Of(system);
        NodeInstruments.ShowWorker(metrics.Meter, new WorkerFigures(clients, hubs.Total, threads, failures, Readiness.Of(system)));
        var order = parts.Order;
        var work = new HandlerWork(log, LogThrottle.Of(system), metrics.Meter);
        var dispatchers = ClientDispatcher.For(handler, settings.Worker.Execution);
        var host = parts.Host;
        host.Store = data;
        var (budget, counters) = (new SendBudget(), new DeliveryCounters());
        NodeInstruments.ShowDelivery(metrics.Meter, counters);
        var exchange = system.ActorOf(
            ExchangeActor.Props(new ExchangePlan
            {
                Node = settings.Node,
                IsAlone = !settings.ClustersSwitch,
                Budget = budget,
                Counters = counters,
                ResendTimeout = settings.Worker.Groups.ResendTimeout,
                ResendMemory = settings.Worker.Groups.ResendMemory,
                Handler = handler,
                Failures = failures,
                ToClients = host.Publish,
                Data = data,
                ThreadProps = WorkerThreadActor.Props,
                Time = time,
            }),
            "exchange");
        host.Exchange = new ExchangeDoor(exchange, budget, counters);
        host.Door = StartGroups(system, settings, handler, exchange, new GroupLanes(loops, hubs), counters, order, time);
        handler.Start(host);
        var gatekeeper = GatekeeperOf(system, settings, handler, log, time);
        var plan = new WorkerPlan(
            SettingsMapping.Threads(settings),
            [.. settings.Ports],
            PortProps,
            SettingsMapping.ToLimits(settings.Worker),
            settings.Worker.MaxClientCount,
            () => clients.Taken,
            () => loops.TellConnections(ClientActor.ThreadsWithdrawn.Instance),
            backup)
        {
            ClientTotal = () => clients.Total,
            MessageTotal = () => hubs.Total(ClientCount.MessagesReceived),
            IsFull = () => clients.RollCall?.Start(clients, RollCall.IntervalWithoutNewcomers),
        };
        if (settings.Worker.ProcessorsAwake)
            system.ActorOf(ProcessorActor.Props(() => loops.Rounds, new ProcessorLatency()), "processors");
        var search = system.ActorOf(ClientSearchActor.Props(loops, hubs, gateway.MaxMessageBytes / 2), "clients");
        var actor = system.ActorOf(WorkerActor.Props(plan, threads, startup), "worker");
        List<(string, Func<Task>)> outputs = [("messages to other workers", host.Door.FlushAsync)];
        if (data is not null)
            outputs.Add(("writes", () => DataExtensions.WriteAsync(data, PrimaryWrite.Barrier)));
        return (new LeavingWorker(actor, work, outputs), exchange, search);

        Props PortProps(IActorRef worker, int port)
        {
            var opening = new PortOpening();
            var context = new ClientContext(
                gateway,
                clients,
                handler,
                dispatchers,
                threads,
                hubs,
                worker,
                failures,
                settings.Connection.OutputLimit,
                settings.Connection.OutputHighWater,
                opening,
                metrics)
            {
                Tls = gateway.BusinessTls?.Of(port),
                Gatekeeper = gatekeeper,
                Reading = reading,
                Groups = host.Door,
                Order = order,
                Work = work,
                Scopes = HandlerServices.ScopesOf(system),
            };
            var factory = new ClientFactory(context, wantsReserved: handler is DataHandler && settings.Worker.Execution != HandlerExecution.Threads);
            return PortActor.Props(
                io, SettingsMapping.Endpoint(settings.BusinessBindAddress, port), gateway.Listen, loops, factory, opening);
        }
    }

    private static GroupDoor StartGroups(
        ActorSystem system, NodeSettings settings, IBusinessHandler handler, IActorRef exchange, GroupLanes clients, DeliveryCounters counters, DeliveryOrder order, TimeProvider time)
    {
        var (bounds, mostBytes) = (settings.Worker.Groups, settings.Connection.MaxMessageBytes - Math.Min(ExchangeCodec.MaxOverhead, settings.Connection.MaxMessageBytes / 2));
        var plan = new GroupsPlan
        {
            Node = settings.Node,
            Clients = clients,
            IsAlone = !settings.ClustersSwitch,
            Exchange = exchange,
            TellsOldHandlers = handler is ChatHandler,
            MostBytes = mostBytes,
            KeptPerGroup = bounds.KeepMessages,
            KeptBytes = bounds.KeepMemory,
            ResendTimeout = bounds.ResendTimeout,
            ResendMemory = bounds.ResendMemory,
            CloseOnGap = bounds.CloseOnGap,
            Counters = counters,
            Time = time,
        };
        var groups = system.ActorOf(GroupsActor.Props(plan), "groups");
        order.RunWithGroups = action => groups.Tell(new GroupCommands.RunInOrder(action), ActorRefs.NoSender);
        return new GroupDoor(groups, new MembershipLimit(bounds.PerClient, bounds.Memberships), plan, order);
    }

    /// <summary>Business code may take its time, but a client waits for its answer no longer than it may take for the handshake.</summary>
    private static Gatekeeper? GatekeeperOf(ActorSystem system, NodeSettings settings, IBusinessHandler handler, ILoggingAdapter log, TimeProvider time)
    {
        const double PartOfHandshake = 0.8;
        var tokens = TokenGate.Start(system, settings.Tokens, time);
        var business = handler as IClientGate;
        var cookie = settings.Tokens.Cookie.Length == 0 ? null : new TokenCookie(settings.Tokens.Cookie, settings.Security.AllowedOrigins);
        return tokens is null && business is null
            ? null
            : new Gatekeeper(tokens, business, cookie, settings.Connection.HandshakeTimeout * PartOfHandshake, time, log);
    }

    /// <summary>Starts what keeps the worker's business data.</summary>
    public static IActorRef StartBackup(
        ActorSystem system, NodeSettings settings, OriginStores stores, OriginStatusTable origins, IActorRef io, Startup startup, TimeProvider time)
    {
        var plan = SettingsMapping.ToBackup(settings, stores, origins, startup, time) with { Loop = new StoreLoop(io) };
        NodeInstruments.ShowData(NodeMetrics.Of(system).Meter, origins, () => plan.FreeBytes(plan.Directory));
        return system.ActorOf(BackupActor.Props(plan), "backup");
    }

    /// <summary>Starts the executor of commands.</summary>
    public static IActorRef StartCommands(
        ActorSystem system,
        NodeSettings settings,
        IActorRef worker,
        IActorRef? backup,
        IActorRef exchange,
        IActorRef clients,
        IActorRef io,
        LoopGroup loops,
        WorkerChangesFile? file,
        WorkerChanges changes,
        TimeProvider time,
        LeadershipGate gate)
    {
        var rule = ResizeRule.ReaderWriters(SettingsMapping.ToLimits(settings.Worker));
        var readerWriters = system.ActorOf(ReaderWriterActor.Props(io, () => loops.Count, rule), "reader-writers");
        return system.ActorOf(
            CommandActor.Props(new CommandSettings(settings.Node), worker, readerWriters, backup, exchange, clients, file, changes, time, gate), "commands");
    }
}
