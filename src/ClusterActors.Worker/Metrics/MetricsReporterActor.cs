using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Manager;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Commands;

namespace ClusterActors.Worker.Metrics;

/// <summary>
/// Sends this worker's report to every manager: once per interval, and immediately after a manager connects or the worker
/// changes. A report combines the status of the worker and the gateway with a machine sample.
/// </summary>
internal sealed class MetricsReporterActor : PartActor
{
    private sealed record Tick : INoSerializationVerificationNeeded;

    private const string ProtocolVersion = "1";

    private readonly DashboardAddress _dashboard = DashboardAddress.Of(Context.System);
    private readonly MoveProgress _moves = MoveProgress.Of(Context.System);
    private readonly ProgramStatistics _program = ProgramStatistics.Of(Context.System);
    private readonly Readiness _readiness = Readiness.Of(Context.System);
    private readonly IActorRef _self = Context.Self;
    private readonly ReporterSettings _settings;
    private readonly IMachineSampler _sampler;
    private readonly IActorRef _worker;
    private readonly IActorRef _gateway;
    private readonly IActorRef _commands;
    private readonly LeadershipGate _gate;
    private readonly ManagerOnDemand _manager;
    private readonly IReadOnlyList<Func<ServerReport, ServerReport>> _additions;
    private readonly Queue<FleetEvent> _events = new();
    private GatewayCommands.Status _links = new(0, 0, 0);

    public MetricsReporterActor(
        ReporterSettings settings,
        IMachineSampler sampler,
        IActorRef worker,
        IActorRef gateway,
        IActorRef commands,
        LeadershipGate gate,
        ManagerOnDemand manager,
        IReadOnlyList<Func<ServerReport, ServerReport>> additions)
    {
        _gate = gate;
        _manager = manager;
        _additions = additions;
        _settings = settings;
        _sampler = sampler;
        _worker = worker;
        _gateway = gateway;
        _commands = commands;
    }

    public static Props Props(
        ReporterSettings settings,
        IMachineSampler sampler,
        IActorRef worker,
        IActorRef gateway,
        IActorRef commands,
        LeadershipGate gate,
        ManagerOnDemand manager,
        IReadOnlyList<Func<ServerReport, ServerReport>> additions) =>
        Akka.Actor.Props.Create(() => new MetricsReporterActor(settings, sampler, worker, gateway, commands, gate, manager, additions));

    protected override void PreStart()
    {
        Log.Info("In the figures of this node, {Limits}", _sampler.Limits);
        if (_sampler.Missing is { } missing)
            Log.Warning("Some figures cannot be measured here: {Missing}", missing);
        _gateway.Tell(GatewayCommands.Subscribe.Instance);
        _commands.Tell(WorkerCommands.Subscribe.Instance);
        Context.System.EventStream.Subscribe<WorkerEvents.EventOccurred>(Self);
        _readiness.ReportChanged += ReportNow;
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), _settings.Interval);
    }

    protected override void PostStop() => _readiness.ReportChanged -= ReportNow;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Tick or GatewayEvents.ManagerLinked or WorkerEvents.Changed:
                if (message is GatewayEvents.ManagerLinked { IsCshBBrain: true })
                    _readiness.HasCshBBrainManager = true;

                // Query the gateway first. The worker's reply, which comes second, completes the report.
                _gateway.Tell(GatewayCommands.Describe.Instance);
                break;
            case WorkerEvents.EventOccurred happened:
                if (_events.Count == FleetEvent.MaxReported)
                    _ = _events.Dequeue();
                _events.Enqueue(happened.Event);
                break;
            case GatewayCommands.Status links:
                _links = links;
                _worker.Tell(WorkerQueries.Describe.Instance);
                break;
            case WorkerQueries.Status status:
                var report = Build(status);
                ReportLog.Sent(Log, report);
                _gateway.Tell(new GatewayCommands.SendReport(report));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void ReportNow() => _self.Tell(new Tick(), ActorRefs.NoSender);

    private ServerReport Build(WorkerQueries.Status worker)
    {
        FleetEvent[] events = [.. _events];
        _events.Clear();
        var report = _program.AddTo(ReportStatistics.Of(worker, _links, _sampler.Sample())) with
        {
            Node = _settings.Node,
            Run = _gate.Run,
            Version = ProtocolVersion,
            Epoch = _gate.FenceEpoch,
            Role = _settings.Role | (_manager.Current is null ? 0 : ServerRole.Manager),
            Urls = _settings.UrlsOf(worker.Ports),
            Dashboard = _dashboard.Url,
            Impaired = _readiness.ImpairedParts,
            Leases = worker.Leases,
            Movable = _moves.Movable,
            Moving = _moves.Moving is > 0 and var moving ? moving : null,
            Events = events,
        };
        return _additions.Aggregate(report, static (sum, add) => add(sum));
    }
}

/// <summary>The machine, thread and client figures of a report.</summary>
internal static class ReportStatistics
{
    /// <summary>Creates a report that has only these figures.</summary>
    public static ServerReport Of(WorkerQueries.Status worker, GatewayCommands.Status links, MachineSample machine) => new()
    {
        CoreCount = machine.CoreCount,
        CpuUsage = machine.CpuUsage,
        ProcessCpuUsage = machine.ProcessCpuUsage,
        MemoryTotal = machine.MemoryTotal,
        MemoryUsed = machine.MemoryUsed,
        ProcessMemory = machine.ProcessMemory,
        ReaderWriterCount = links.ReaderWriters,
        ClustersCount = links.Links,
        WorkerCount = worker.WorkerCount,
        ClientCount = worker.ClientCount,
        MaxClientCount = worker.MaxClientCount,
        ClientTotal = worker.ClientTotal,
        MessageTotal = worker.MessageTotal,
        AcceptorCount = links.Acceptors + worker.Ports.Length,
        Port = worker.Ports.IsEmpty ? 0 : worker.Ports[0],
        Ports = worker.Ports,
        QueueLength = worker.QueueLength,
        Draining = worker.Draining,
        NotReady = worker.IsNotReady,
        LastResort = worker.IsLastResort,
        Starting = worker.IsStarting,
    };
}

/// <summary>The settings of a worker's reporter.</summary>
/// <param name="Node">Node id of this server.</param>
/// <param name="Role">1 worker, 3 both.</param>
/// <param name="Interval">Time between reports. <c>report.interval</c>.</param>
internal sealed record ReporterSettings(string Node, int Role, TimeSpan Interval)
{
    /// <summary>Maps client ports to their public URLs. The result is empty if the host and port are sufficient.</summary>
    public Func<IReadOnlyList<int>, IReadOnlyList<string>> UrlsOf { get; init; } = static _ => [];
}
