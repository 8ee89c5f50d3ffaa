using Akka.Actor;
using ClusterActors.ActorTestKit;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Messages;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Manager.Tests.Leadership;

/// <summary>Commands that wait until the worker has acknowledged a new holder.</summary>
public sealed class WorkerCommandTrackerSpecs : ActorKit
{
    private readonly FakeTimeProvider _clock = new();
    private readonly LeadershipGate _gate;
    private readonly WorkerCommandTracker _orders = new();

    public WorkerCommandTrackerSpecs() => _gate = new LeadershipGate(_clock);

    [Fact]
    public void An_order_for_an_unclaimed_worker_is_retried_and_sent()
    {
        var input = Add(worker: null);
        _orders.Refuse(new LeadershipEffect.RefuseOrder(input, OrderRefusal.NotClaimed), _gate);
        ExpectNoMsg(TimeSpan.Zero);

        var again = Assert.IsType<LeadershipInput.Order>(Assert.Single(_orders.TakeRetries(_ => "w:1")));

        Assert.Equal(("w:1", input.Token), (again.Worker, again.Token));
        Assert.Empty(_orders.TakeRetries(_ => "w:1"));
        _orders.Send(new WorkerRequest.Command(new ManagerRun("m:1", "r"), new VoterSetId(1, "h"), 1, 7, again.Token));
        Assert.Equal(7, ExpectMsg<LinkCommands.Send>().Request.Epoch);
    }

    [Fact]
    public void An_order_for_a_worker_still_unclaimed_after_three_seconds_fails_as_unreachable()
    {
        var input = Add("w:1");
        _clock.Advance(TimeSpan.FromSeconds(3));

        _orders.Refuse(new LeadershipEffect.RefuseOrder(input, OrderRefusal.NotClaimed), _gate);

        Assert.Equal(FailureCode.Unreachable, ExpectMsg<ManagerEvents.CommandAnswered>().Reply.Code);
        Assert.Empty(_orders.TakeRetries(_ => "w:1"));
    }

    [Fact]
    public void An_order_on_a_non_leader_is_refused_immediately()
    {
        _orders.Refuse(new LeadershipEffect.RefuseOrder(Add("w:1"), OrderRefusal.NotLeader), _gate);

        Assert.Equal(FailureCode.NotAuthority, ExpectMsg<ManagerEvents.CommandAnswered>().Reply.Code);
    }

    private LeadershipInput.Order Add(string? worker)
    {
        var request = new CommandRequest(new ServerCommand.AddThreads(1)) { Seq = "s" };
        var order = new LeadershipCommands.Order(TestActor, new LinkId(1), PeerKind.ClusterActors, request);
        return Assert.IsType<LeadershipInput.Order>(_orders.Add(order, TestActor, worker, _gate.Now));
    }
}
