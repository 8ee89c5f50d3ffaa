using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

public class LeaderStateSpecs
{
    [Fact]
    public void A_winner_may_not_act_before_a_majority_has_acknowledged()
    {
        var winner = Winner();
        Assert.False(winner.State.MayAct(winner.Now));

        winner.Acknowledge("m1");
        Assert.False(winner.State.MayAct(winner.Now));
        winner.Acknowledge("m1");
        Assert.False(winner.State.MayAct(winner.Now));
        winner.Acknowledge("m0");
        Assert.True(winner.State.MayAct(winner.Now));
    }

    [Fact]
    public void The_validity_period_starts_when_the_renewal_is_sent_and_not_when_it_is_acknowledged()
    {
        var holder = Winner();
        var sentAt = holder.Now;
        holder.Advance(0.3);
        holder.Acknowledge("m1");
        holder.Acknowledge("m2");

        Assert.True(holder.State.MayAct(sentAt + TimeSpan.FromSeconds(2.999)));
        Assert.False(holder.State.MayAct(sentAt + TimeSpan.FromSeconds(3)));
    }

    [Fact]
    public void Validity_extends_only_when_a_majority_acknowledges_a_newer_renewal()
    {
        var holder = Holder();
        var first = holder.Now;
        holder.Advance(0.5);
        holder.Give(LeadershipInput.Tick.Instance);

        holder.Acknowledge("m1");
        Assert.Equal(first + TimeSpan.FromSeconds(3), holder.State.LeaderState!.ValidUntil);
        holder.Acknowledge("m0");
        Assert.Equal(first + TimeSpan.FromSeconds(3.5), holder.State.LeaderState!.ValidUntil);
    }

    [Fact]
    public void A_late_acknowledgement_of_an_earlier_renewal_does_not_shorten_the_validity()
    {
        var holder = Holder();
        holder.Advance(0.5);
        holder.Give(LeadershipInput.Tick.Instance);
        holder.Acknowledge("m1");
        holder.Acknowledge("m2");
        var until = holder.State.LeaderState!.ValidUntil;

        holder.Acknowledge("m1", back: 2);
        holder.Acknowledge("m2", back: 2);

        Assert.Equal(until, holder.State.LeaderState!.ValidUntil);
    }

    [Fact]
    public void The_leader_renews_every_tenth_of_a_lease_with_a_new_seq()
    {
        var holder = Holder();
        HashSet<long> seqs = [holder.State.LeaderState!.Renewals[^1].Seq];
        for (var i = 0; i < 5; i++)
        {
            holder.Advance(0.499);
            holder.Give(LeadershipInput.Tick.Instance);
            Assert.Empty(holder.Sent);
            holder.Advance(0.001);
            holder.Give(LeadershipInput.Tick.Instance);
            Assert.Equal(3, holder.Sent.OfType<VoterRequest.Renew>().Count());
            Assert.True(seqs.Add(holder.State.LeaderState!.Renewals[^1].Seq));
        }
    }

    [Fact]
    public void A_leader_whose_lease_expired_drops_its_epoch_permanently_and_starts_one_election()
    {
        var holder = Holder();
        var renewal = holder.State.LeaderState!.Renewals[^1].Seq;
        holder.Advance(3);
        holder.Give(LeadershipInput.Tick.Instance);

        Assert.Null(holder.State.LeaderState);
        Assert.All(holder.Sent, sent => Assert.Equal(2, Assert.IsType<VoterRequest.PreVote>(sent).Epoch));
        holder.Receive(new VoterReply(M1, Three.Id, holder.State.Self.Run, renewal, 1, VoterRefusal.None, 1, "m1@1", Table("m1")));
        holder.Receive(new VoterReply(M2, Three.Id, holder.State.Self.Run, renewal, 1, VoterRefusal.None, 1, "m2@1", Table("m1")));
        Assert.Null(holder.State.LeaderState);
        holder.Advance(0.5);
        holder.Give(LeadershipInput.Tick.Instance);
        Assert.Empty(holder.Sent);
    }

    [Fact]
    public void An_acknowledgement_after_expiry_does_not_restore_leadership_even_before_the_next_tick()
    {
        var holder = Holder();
        holder.Advance(0.5);
        holder.Give(LeadershipInput.Tick.Instance);
        holder.Advance(2.6);

        holder.Acknowledge("m1");

        Assert.Null(holder.State.LeaderState);
    }

    [Fact]
    public void An_unacknowledged_winner_drops_its_epoch_after_two_vote_timeouts()
    {
        var winner = Winner();
        winner.Advance(1.599);
        winner.Give(LeadershipInput.Tick.Instance);
        Assert.NotNull(winner.State.LeaderState);
        winner.Advance(0.001);
        winner.Give(LeadershipInput.Tick.Instance);
        Assert.Null(winner.State.LeaderState);
        Assert.NotNull(winner.State.CandidateState);
    }

    [Fact]
    public void A_leader_refused_with_a_higher_epoch_starts_an_election_above_it_and_keeps_acting()
    {
        var holder = Holder();

        holder.Acknowledge("m0", VoterRefusal.Promised, promised: 8);

        Assert.Equal(9, holder.State.CandidateState!.Epoch);
        Assert.True(holder.State.MayAct(holder.Now));
        holder.Answer("m1");
        holder.Answer("m2");
        holder.Answer("m1");
        holder.Answer("m2");
        Assert.Equal(9, holder.State.LeaderState!.Epoch);
        Assert.False(holder.State.MayAct(holder.Now));
    }

    [Fact]
    public void An_acknowledgement_of_a_lost_incarnation_counts_no_more()
    {
        var holder = Holder();

        holder.Acknowledge("m2", table: Table("m0", "m1", "m2").With("m1", new Incarnation(2, "m1@2")));

        Assert.False(holder.State.MayAct(holder.Now));
        holder.Give(LeadershipInput.Tick.Instance);
        Assert.Null(holder.State.LeaderState);
    }

    [Fact]
    public void A_restarted_node_is_not_the_leader()
    {
        var holder = new AuthorityDriver(ballot: BallotOf("m0", 1) with { VotedFor = M0 });

        Assert.Null(holder.State.LeaderState);
        Assert.Empty(holder.Sent);
    }

    [Fact]
    public void A_worker_is_commanded_only_after_it_has_acknowledged_the_claim_of_the_epoch()
    {
        var holder = Holder("w0", "w1");
        Assert.Equal(OrderRefusal.NotClaimed, Refusal(holder, "w0"));

        holder.Taken("w0");

        holder.Give(new LeadershipInput.Order("w0", "grow"));
        var command = Assert.IsType<WorkerRequest.Command>(Assert.Single(holder.Sent));
        Assert.Equal((1, "grow", holder.State.Self), (command.Epoch, command.Token, command.From));
        Assert.Equal(OrderRefusal.NotClaimed, Refusal(holder, "w1"));
    }

    [Fact]
    public void The_leader_claims_workers_once_it_may_act_and_repeats_until_they_acknowledge()
    {
        var winner = Winner("w0", "w1");
        Assert.DoesNotContain(winner.Sent, sent => sent is WorkerRequest.Claim);
        winner.Acknowledge("m1");
        winner.Acknowledge("m2");
        Assert.Equal(["w0", "w1"], Takes(winner));
        winner.Taken("w0");

        winner.Advance(0.5);
        winner.Give(LeadershipInput.Tick.Instance);
        Assert.Equal(["w1"], Takes(winner));

        winner.Give(new LeadershipInput.WorkerConnected("w0"));
        Assert.Equal(["w0"], Takes(winner));
        Assert.Equal(OrderRefusal.NotClaimed, Refusal(winner, "w0"));
    }

    [Fact]
    public void A_non_leader_or_an_expired_leader_sends_no_commands()
    {
        Assert.Equal(OrderRefusal.NotLeader, Refusal(Voter(rank: 0), "w0"));
        var holder = Holder("w0");
        holder.Taken("w0");
        holder.Advance(3);
        Assert.Equal(OrderRefusal.NotLeader, Refusal(holder, "w0"));
    }

    [Fact]
    public void A_worker_with_a_newer_epoch_makes_the_leader_start_an_election_above_it()
    {
        var holder = Holder("w0");

        holder.Receive(new WorkerReply(new ManagerRun("w0", "w#1"), Three.Id, holder.State.Self.Run, 1, 1, FenceVerdict.Stale, 40));

        Assert.Equal(41, holder.State.CandidateState!.Epoch);
    }

    private static OrderRefusal Refusal(AuthorityDriver holder, string worker)
    {
        holder.Give(new LeadershipInput.Order(worker, "token"));
        Assert.DoesNotContain(holder.Sent, sent => sent is WorkerRequest.Command);
        return Assert.Single(holder.Effects.OfType<LeadershipEffect.RefuseOrder>()).Reason;
    }

    private static string[] Takes(AuthorityDriver holder) =>
        [.. holder.Effects.OfType<LeadershipEffect.Send>().Where(send => send.Message is WorkerRequest.Claim).Select(send => send.To)];
}
