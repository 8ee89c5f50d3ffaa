using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

public class FenceSpecs
{
    private static readonly ManagerRun W0 = new("w0", "w0#1");

    [Fact]
    public void A_claim_of_a_newer_epoch_is_on_disk_before_it_is_acknowledged()
    {
        var worker = Worker(new Fence(3, M1));

        worker.Receive(Take(M2, 4));
        Assert.Empty(worker.Sent);
        Assert.Equal(new Fence(4, M2), Assert.IsType<LeadershipEffect.WriteFence>(Assert.Single(worker.Effects)).Fence);
        worker.Written();

        var reply = Assert.IsType<WorkerReply>(Assert.Single(worker.Sent));
        Assert.Equal((FenceVerdict.Accepted, 4, 4, "m2#1"), (reply.Verdict, reply.Epoch, reply.Fence, reply.Run));
    }

    [Fact]
    public void A_command_of_a_newer_epoch_is_queued_only_after_the_fence_is_on_disk()
    {
        var worker = Worker(new Fence(3, M1));

        worker.Receive(Command(M2, 4));
        Assert.DoesNotContain(worker.Effects, effect => effect is LeadershipEffect.Queue);
        worker.Written();

        Assert.Contains(worker.Effects, effect => effect is LeadershipEffect.Queue);
    }

    [Fact]
    public void A_command_of_an_older_epoch_gets_a_stale_verdict_with_the_fence_epoch()
    {
        var reply = Worker(new Fence(3, M1)).Reply<WorkerReply>(Command(M0, 2));

        Assert.Equal((FenceVerdict.Stale, 3), (reply.Verdict, reply.Fence));
    }

    [Fact]
    public void Another_leader_or_another_run_at_the_same_epoch_is_refused()
    {
        var worker = Worker(new Fence(3, M1));

        Assert.Equal(FenceVerdict.AnotherLeader, worker.Reply<WorkerReply>(Take(M2, 3)).Verdict);
        Assert.Equal(FenceVerdict.AnotherLeader, worker.Reply<WorkerReply>(Command(M1 with { Run = "m1#2" }, 3)).Verdict);
        Assert.Equal(FenceVerdict.Accepted, worker.Reply<WorkerReply>(Take(M1, 3)).Verdict);
    }

    [Fact]
    public void A_queued_command_may_not_run_after_a_newer_claim_arrives()
    {
        var worker = Worker(new Fence(3, M1));
        var command = Command(M1, 3);
        worker.Receive(command);
        Assert.Equal(command, Assert.IsType<LeadershipEffect.Queue>(Assert.Single(worker.Effects)).Command);

        Assert.True(worker.State.MayRun(command.From, command.Epoch));

        worker.Receive(Take(M2, 4)); // not even on disk yet
        Assert.False(worker.State.MayRun(command.From, command.Epoch));
    }

    [Fact]
    public void Requests_that_arrive_during_a_fence_write_wait_for_it()
    {
        var worker = Worker(new Fence(3, M1));
        worker.Receive(Take(M2, 4));
        var write = worker.Effects.OfType<LeadershipEffect.WriteFence>().Single();

        worker.Receive(Command(M1, 3));
        Assert.Empty(worker.Effects);

        worker.Give(new LeadershipInput.FenceWritten(write.Ticket));
        Assert.Equal([FenceVerdict.Accepted, FenceVerdict.Stale], worker.Sent.Cast<WorkerReply>().Select(reply => reply.Verdict));
    }

    [Fact]
    public void The_number_of_requests_waiting_for_a_fence_write_is_limited()
    {
        var worker = Worker(new Fence(3, M1));
        worker.Receive(Take(M2, 4));
        for (var i = 0; i <= LeadershipSettings.MaxWaiting; i++)
            worker.Receive(Command(M1, 3));

        Assert.Equal(LeadershipSettings.MaxWaiting, worker.State.Fencing!.Waiting.Count);
    }

    [Fact]
    public void A_failed_fence_write_sends_no_reply_and_keeps_the_fence_on_disk()
    {
        var worker = Worker(new Fence(3, M1));
        worker.Receive(Take(M2, 4));
        var write = worker.Effects.OfType<LeadershipEffect.WriteFence>().Single();

        worker.Give(new LeadershipInput.FenceFailed(write.Ticket, new Fence(3, M1)));

        Assert.Empty(worker.Sent);
        Assert.Equal(new Fence(3, M1), worker.State.Fencing!.Fence);
    }

    [Fact]
    public void A_worker_without_a_fence_accepts_nothing_until_a_majority_reports_its_promised_epochs()
    {
        var worker = Worker(null);
        Assert.Equal(3, worker.Sent.OfType<VoterRequest.GetPromised>().Count());
        Assert.Equal(FenceVerdict.Unknown, worker.Reply<WorkerReply>(Take(M1, 9)).Verdict);

        worker.Receive(Told("m1", 4));
        worker.Receive(Told("m1", 4));
        Assert.Null(worker.State.Fencing!.Fence);
        worker.Receive(Told("m2", 6));
        Assert.Equal(new Fence(6, null), worker.Effects.OfType<LeadershipEffect.WriteFence>().Single().Fence);
        worker.Written();

        Assert.Equal(FenceVerdict.Stale, worker.Reply<WorkerReply>(Take(M1, 5)).Verdict);
        Assert.Equal(FenceVerdict.Accepted, worker.Reply<WorkerReply>(Take(M1, 6)).Verdict);
        Assert.Equal(FenceVerdict.AnotherLeader, worker.Reply<WorkerReply>(Take(M2, 6)).Verdict);
    }

    [Fact]
    public void Only_admitted_voters_of_the_newest_incarnation_count()
    {
        var worker = Worker(null);

        worker.Receive(Told("m1", 4));
        worker.Receive(Told("m2", 6) with { Refusal = VoterRefusal.NotAdmitted });
        worker.Receive(Told("m2", 6) with { Incarnation = "m2@0" });
        worker.Receive(Told("m9", 6));
        Assert.Null(worker.State.Fencing!.Fence);

        worker.Receive(Told("m2", 6) with { Table = Table("m0", "m2").With("m1", new Incarnation(2, "m1@2")) });
        Assert.Null(worker.State.Fencing!.Fence);
        worker.Receive(Told("m0", 5));
        Assert.Equal(6, worker.State.Fencing!.Fence!.Epoch);
    }

    [Fact]
    public void Fence_recovery_after_a_failed_write_ignores_replies_to_earlier_requests()
    {
        var worker = Worker(new Fence(3, M1));
        worker.Receive(Take(M2, 4));
        var write = worker.Effects.OfType<LeadershipEffect.WriteFence>().Single();
        worker.Give(new LeadershipInput.FenceFailed(write.Ticket, null));

        var asked = Assert.IsType<VoterRequest.GetPromised>(worker.Sent[0]);
        worker.Receive(Told("m1", 4) with { Seq = asked.Seq - 1 });
        Assert.Empty(worker.State.Fencing!.Replies);
        worker.Receive(Told("m1", 4) with { Seq = asked.Seq });
        Assert.Single(worker.State.Fencing!.Replies);
    }

    [Fact]
    public void A_worker_without_a_fence_repeats_its_request_to_the_voters()
    {
        var worker = Worker(null);
        worker.Advance(0.5);
        worker.Give(LeadershipInput.Tick.Instance);

        Assert.Equal(3, worker.Sent.OfType<VoterRequest.GetPromised>().Count());
    }

    private static AuthorityDriver Worker(Fence? fence) => new(W0, rank: null, isWorker: true, fence: fence);

    private static WorkerRequest.Claim Take(ManagerRun from, long epoch) => new(from, Three.Id, 1, epoch);

    private static WorkerRequest.Command Command(ManagerRun from, long epoch) => new(from, Three.Id, 2, epoch, "token");

    private static VoterReply Told(string voter, long promised) => new(
        new ManagerRun(voter, $"{voter}#1"), Three.Id, W0.Run, 1, 0, VoterRefusal.None, promised, $"{voter}@1", Table("m0", "m1", "m2"));
}
