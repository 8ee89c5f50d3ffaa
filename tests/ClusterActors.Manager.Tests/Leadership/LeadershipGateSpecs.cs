using System.Collections.Immutable;
using ClusterActors.ActorTestKit;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

public class LeadershipGateSpecs
{
    private readonly SetClock _clock = new();
    private readonly LeadershipGate _gate;

    public LeadershipGateSpecs() => _gate = new LeadershipGate(_clock);

    private void Publish(AuthorityDriver node)
    {
        _clock.Now = node.Now;
        _gate.Publish(new LeadershipSnapshot(node.State, "n0", ImmutableDictionary<string, KnownServer>.Empty));
    }

    [Fact]
    public void A_new_gate_has_no_epoch_or_leader_and_permits_no_action()
    {
        Assert.Null(_gate.Epoch);
        Assert.Null(_gate.Leader);
        Assert.Equal(0, _gate.FenceEpoch);
        Assert.False(_gate.MayAct(null));
    }

    [Fact]
    public void Permission_to_act_expires_by_the_clock_without_a_new_snapshot()
    {
        var holder = Holder();
        Publish(holder);
        var until = holder.State.LeaderState!.ValidUntil!.Value;

        _clock.Now = until - TimeSpan.FromTicks(1);
        Assert.Equal((1L, true), (_gate.Epoch, _gate.MayAct(1)));
        _clock.Now = until;

        Assert.Equal((null, false), (_gate.Epoch, _gate.MayAct(1)));
    }

    [Fact]
    public void A_leader_may_not_act_at_another_epoch()
    {
        Publish(Holder());

        Assert.False(_gate.MayAct(0));
        Assert.False(_gate.MayAct(2));
        Assert.False(_gate.MayAct(null));
    }

    [Fact]
    public void An_unacknowledged_election_winner_has_no_epoch()
    {
        Publish(Winner());

        Assert.Null(_gate.Epoch);
    }

    [Fact]
    public void A_command_may_run_only_if_its_epoch_and_sender_match_the_fence()
    {
        Publish(Worker(new Fence(3, M1)));

        Assert.Equal(3, _gate.FenceEpoch);
        Assert.True(_gate.MayRun(Command(M1, 3)));
        Assert.False(_gate.MayRun(Command(M1, 2)));
        Assert.False(_gate.MayRun(Command(M1, 4)));
        Assert.False(_gate.MayRun(Command(M2, 3)));
        Assert.False(_gate.MayRun(Command(M1 with { Run = "m1#2" }, 3)));
    }

    [Fact]
    public void A_newer_claim_blocks_older_commands_before_it_is_on_disk()
    {
        var worker = Worker(new Fence(3, M1));
        worker.Receive(new WorkerRequest.Claim(M2, Three.Id, 1, 4));

        Publish(worker);

        Assert.False(_gate.MayRun(Command(M1, 3)));
    }

    [Fact]
    public void A_command_without_an_epoch_may_run_until_a_leader_claims_the_worker()
    {
        var command = new CommandRequest(new ServerCommand.Drain(true));
        Publish(Worker(new Fence(0, null)));
        Assert.True(_gate.MayRun(command));
        Publish(Worker(null));
        Assert.True(_gate.MayRun(command));

        Publish(Worker(new Fence(3, M1)));

        Assert.False(_gate.MayRun(command));
    }

    private static AuthorityDriver Worker(Fence? fence) => new(new ManagerRun("w0", "w0#1"), rank: null, isWorker: true, fence: fence);

    private static CommandRequest Command(ManagerRun from, long epoch) =>
        new(new ServerCommand.Drain(true)) { Epoch = epoch, From = from.Node, Run = from.Run };
}
