using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit;
using ClusterActors.Actors.Hosting;
using ClusterActors.ActorTestKit;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Actors.Tests.Hosting;

/// <summary>Authority is handed over before anything else of a node leaves. Akka's scheduler stands still until it is moved.</summary>
public sealed class LeaveActorSpecs : ActorKit
{
    private static readonly Config Hocon = ConfigurationFactory.ParseString(
        "akka { loglevel = OFF, stdout-loglevel = OFF, scheduler.implementation = \"Akka.TestKit.TestScheduler, Akka.TestKit\" }");

    private readonly TestProbe _authority;
    private readonly TestProbe _gateway;

    public LeaveActorSpecs()
        : base(Hocon)
    {
        _authority = CreateTestProbe();
        _gateway = CreateTestProbe();
    }

    private IActorRef Leave(IActorRef? authority) => Sys.ActorOf(
        LeaveActor.Props(TestActor, authority, _gateway, null, new LoopGroup(new ConnectionSettings()), () => { }));

    [Fact]
    public async Task The_node_leaves_its_managers_only_after_leadership_is_handed_over()
    {
        var leave = Leave(_authority);
        await _authority.ExpectMsgAsync<LeadershipCommands.Leave>();
        leave.Tell(GatewayEvents.Left.Instance); // nobody asked for that yet
        await _gateway.ExpectNoMsgAsync(TimeSpan.Zero);

        _authority.Reply(new LeadershipEvents.LeaveCompleted());

        await _gateway.ExpectMsgAsync<GatewayCommands.Leave>();
    }

    [Fact]
    public async Task The_leave_continues_after_three_seconds_when_the_leadership_actor_does_not_reply()
    {
        var leave = Leave(_authority);
        await _authority.ExpectMsgAsync<LeadershipCommands.Leave>();
        leave.Tell(new Identify(0), TestActor); // the actor sets its timer after it has sent that message
        await ExpectMsgAsync<ActorIdentity>();
        var scheduler = (TestScheduler)Sys.Scheduler;
        scheduler.Advance(TimeSpan.FromSeconds(2.9));
        leave.Tell(new Identify(1), TestActor); // what came before it is done
        await ExpectMsgAsync<ActorIdentity>();
        await _gateway.ExpectNoMsgAsync(TimeSpan.Zero);

        scheduler.Advance(TimeSpan.FromSeconds(0.2));

        await _gateway.ExpectMsgAsync<GatewayCommands.Leave>();
    }

    [Fact]
    public async Task A_server_without_a_leadership_actor_leaves_its_managers_immediately()
    {
        Leave(null);

        await _gateway.ExpectMsgAsync<GatewayCommands.Leave>();
    }
}
