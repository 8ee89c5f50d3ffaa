using Akka.Actor;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Manager;
using ClusterActors.Manager.Tests.Harness;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Stores;
using ClusterActors.Worker.Metrics;

namespace ClusterActors.Actors.Tests.Metrics;

public sealed class MetricsReporterActorSpecs : IAsyncLifetime
{
    private sealed class FixedSampler : IMachineSampler
    {
        public string Limits => "a machine of the test";

        public string? Missing => null;

        public MachineSample Sample() => new()
        {
            CoreCount = 4,
            CpuUsage = 12.5,
            ProcessCpuUsage = 3.25,
            MemoryTotal = 1000,
            MemoryUsed = 600,
            ProcessMemory = 200,
        };
    }

    private readonly ActorSystem _system = ActorSystem.Create("metrics", "akka { loglevel = OFF, stdout-loglevel = OFF }");
    private readonly OriginStatusTable _origins = new();
    private readonly ScriptedActor _worker;
    private readonly ScriptedActor _gateway;
    private readonly ScriptedActor _commands;

    public MetricsReporterActorSpecs()
    {
        _worker = new ScriptedActor(_system, "worker");
        _gateway = new ScriptedActor(_system, "gateway");
        _commands = new ScriptedActor(_system, "commands");
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate().WaitAsync(Eventually.Limit);

    [Fact]
    public async Task The_reporter_subscribes_to_the_gateway_and_sends_nothing_else_at_start()
    {
        Start(TimeSpan.FromHours(1));

        await _gateway.NextAsync<GatewayCommands.Subscribe>();
        Assert.Equal(0, _gateway.Waiting);
    }

    [Fact]
    public async Task A_newly_linked_manager_gets_a_complete_report_immediately()
    {
        var reporter = Start(TimeSpan.FromHours(1));
        await _gateway.NextAsync<GatewayCommands.Subscribe>();

        reporter.Tell(new GatewayEvents.ManagerLinked(new HostAndPort("10.0.0.1", 9292)), _gateway.Ref);
        await _gateway.NextAsync<GatewayCommands.Describe>();
        reporter.Tell(new GatewayCommands.Status(Links: 7, ReaderWriters: 2, Acceptors: 1), _gateway.Ref);
        await _worker.NextAsync<WorkerQueries.Describe>();
        _origins.Publish(new OriginView("node-9", OriginState.Serving));
        reporter.Tell(new WorkerQueries.Status(30, 100, 5, 6, [7070, 7071], ["lease-1", "lease-2"]) { ClientTotal = 77, MessageTotal = 88 }, _worker.Ref);

        var report = (await _gateway.NextAsync<GatewayCommands.SendReport>()).Message.Report;
        Assert.Equal(("node-9", "1", 0L, 3), (report.Node, report.Version, report.Epoch, report.Role));
        Assert.Equal((4, 2, 5, 30, 7, 0), (report.CoreCount, report.ReaderWriterCount, report.WorkerCount, report.ClientCount, report.ClustersCount, report.LocalCount));
        Assert.Equal((12.5, 3.25), (report.CpuUsage, report.ProcessCpuUsage));
        Assert.Equal((1000L, 600L, 200L), (report.MemoryTotal, report.MemoryUsed, report.ProcessMemory));
        Assert.Equal((100, 3, 6, false), (report.MaxClientCount, report.AcceptorCount, report.QueueLength, report.Draining));
        Assert.Equal((77L, 88L), (report.ClientTotal, report.MessageTotal));
        Assert.Equal(7070, report.Port);
        Assert.Equal([7070, 7071], report.Ports);
        Assert.Equal(["lease-1", "lease-2"], report.Leases);
        Assert.Equal("node-9", Assert.Single(report.Origins).Origin);
    }

    [Fact]
    public async Task A_command_that_changed_the_worker_triggers_an_immediate_report()
    {
        var reporter = Start(TimeSpan.FromHours(1));
        await _gateway.NextAsync<GatewayCommands.Subscribe>();
        await _commands.NextAsync<WorkerCommands.Subscribe>();

        reporter.Tell(WorkerEvents.Changed.Instance, _commands.Ref);
        await _gateway.NextAsync<GatewayCommands.Describe>();
        reporter.Tell(new GatewayCommands.Status(0, 1, 1), _gateway.Ref);
        await _worker.NextAsync<WorkerQueries.Describe>();
        reporter.Tell(new WorkerQueries.Status(0, 100, 1, 0, [], [], Draining: true), _worker.Ref);

        Assert.True((await _gateway.NextAsync<GatewayCommands.SendReport>()).Message.Report.Draining);
    }

    [Fact]
    public async Task The_newest_32_command_events_are_included_in_exactly_one_report()
    {
        var reporter = Start(TimeSpan.FromHours(1));
        await _gateway.NextAsync<GatewayCommands.Subscribe>();
        for (var i = 0; i < 40; i++)
            reporter.Tell(new WorkerEvents.EventOccurred(new FleetEvent(0, FleetEventKind.Command, "node-9", $"{i}")), _commands.Ref);

        reporter.Tell(new WorkerQueries.Status(0, 100, 1, 0, [], []), _worker.Ref);
        reporter.Tell(new WorkerQueries.Status(0, 100, 1, 0, [], []), _worker.Ref);

        // Of more than a report has room for the newest.
        Assert.Equal(Enumerable.Range(8, 32).Select(i => $"{i}"), (await _gateway.NextAsync<GatewayCommands.SendReport>()).Message.Report.Events.Select(happened => happened.Text));
        Assert.Empty((await _gateway.NextAsync<GatewayCommands.SendReport>()).Message.Report.Events);
    }

    [Fact]
    public async Task A_worker_without_an_open_port_reports_no_ports()
    {
        var reporter = Start(TimeSpan.FromHours(1));
        reporter.Tell(new WorkerQueries.Status(0, 100, 1, 0, [], []), _worker.Ref);
        await _gateway.NextAsync<GatewayCommands.Subscribe>();

        var report = (await _gateway.NextAsync<GatewayCommands.SendReport>()).Message.Report;

        Assert.Equal(0, report.Port);
        Assert.Empty(report.Ports);
    }

    [Fact]
    public async Task The_reporter_polls_the_gateway_at_every_interval()
    {
        var reporter = Start(TimeSpan.FromMilliseconds(10));
        await _gateway.NextAsync<GatewayCommands.Subscribe>();

        for (var i = 0; i < 3; i++)
            await _gateway.NextAsync<GatewayCommands.Describe>();
        await reporter.GracefulStop(Eventually.Limit);
    }

    private IActorRef Start(TimeSpan interval) => _system.ActorOf(MetricsReporterActor.Props(
        new ReporterSettings("node-9", 3, interval), new FixedSampler(), _worker.Ref, _gateway.Ref, _commands.Ref, Gates.Open(), new ManagerOnDemand(() => ActorRefs.Nobody),
            [report => report with { Origins = _origins.Current }]));
}
