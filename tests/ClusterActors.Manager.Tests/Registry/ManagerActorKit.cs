using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit;
using ClusterActors.ActorTestKit;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Registry;
using ClusterActors.Manager.Tests.Harness;
using ClusterActors.Protocol.Messages;
using Microsoft.Extensions.Time.Testing;
using static ClusterActors.Manager.Registry.ManagerEvents;
using static ClusterActors.Manager.Registry.ManagerQueries;

namespace ClusterActors.Manager.Tests.Registry;

/// <summary>Akka's scheduler and the manager's clock both stand still until <see cref="Advance"/> moves them together.</summary>
public abstract class ManagerActorKit : ActorKit
{
    private static readonly Config Hocon = ConfigurationFactory.ParseString(
        """
        akka.loglevel = DEBUG
        akka.loggers = ["Akka.TestKit.TestEventListener, Akka.TestKit"]
        akka.scheduler.implementation = "Akka.TestKit.TestScheduler, Akka.TestKit"
        """);

    private readonly FakeTimeProvider _time = new();

    protected ManagerActorKit()
        : base(Hocon) =>
        Manager = Sys.ActorOf(
            ManagerActor.Props(ManagerDriver.Settings, _time, new Random(20), Gate, Sys.ActorOf(AuthorityStub.Props(), "authority"), ActorRefs.Nobody),
            "manager");

    private protected LeadershipGate Gate { get; } = Gates.Open();

    protected IActorRef Manager { get; }

    protected void Advance(TimeSpan time)
    {
        _time.Advance(time);
        ((TestScheduler)Sys.Scheduler).Advance(time);
    }

    private protected static ServerReported Reported(long link, ServerReport report) =>
        new(new LinkedServer(new LinkId(link), PeerKind.ClusterActors, "10.0.0.1", 9292), report);

    private protected async Task Report(long link, ServerReport report)
    {
        Manager.Tell(Reported(link, report), TestActor);
        await ExpectMsgAsync(new ReportTaken(new LinkId(link)));
    }

    private protected async Task<FleetView> View()
    {
        Manager.Tell(new ViewFleet(), TestActor);
        return await ExpectMsgAsync<FleetView>();
    }
}
