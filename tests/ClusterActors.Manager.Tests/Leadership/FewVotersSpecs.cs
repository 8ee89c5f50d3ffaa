using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

/// <summary>One voter waits for nobody; two stand still when one is gone.</summary>
public class FewVotersSpecs
{
    private static readonly VoterSet One = VoterSet.Create(["m0"], Lease);
    private static readonly VoterSet Two = VoterSet.Create(["m0", "m1"], Lease);

    private static Ballot Lone(long promised = 0) =>
        BallotOf("m0", promised) with { Voters = One, Table = Table("m0") };

    public class OneVoter
    {
        [Fact]
        public void A_sole_voter_is_admitted_at_its_first_start_and_is_a_candidate_immediately()
        {
            var node = new AuthorityDriver(voters: One);

            Assert.True(node.State.Voter!.Ballot.Admitted);
            Assert.IsType<LeadershipEffect.WriteBallot>(node.Effects[0]);
            Assert.Equal(1, node.State.CandidateState!.Epoch);
        }

        [Fact]
        public void A_restarted_sole_voter_is_a_candidate_above_its_promised_epoch_without_waiting()
        {
            var node = new AuthorityDriver(voters: One, ballot: Lone(promised: 8));

            Assert.Equal(node.Now, node.State.Voter!.SilentUntil);
            Assert.Equal(9, node.State.CandidateState!.Epoch);
            Assert.Equal(node.Now + Lease, new AuthorityDriver(ballot: BallotOf("m0")).State.Voter!.SilentUntil);
        }

        [Fact]
        public void A_sole_voter_may_act_once_it_has_acknowledged_its_own_renewal()
        {
            var node = new AuthorityDriver(voters: One, ballot: Lone());
            node.Answer("m0");
            node.Answer("m0");
            Assert.False(node.State.MayAct(node.Now));

            node.Acknowledge("m0");

            Assert.True(node.State.MayAct(node.Now));
        }

        [Fact]
        public void A_sole_voter_adopts_a_larger_configured_voter_set_and_needs_admission_again()
        {
            var node = new AuthorityDriver(voters: Three, ballot: Lone(promised: 8));

            var ballot = node.Effects.OfType<LeadershipEffect.WriteBallot>().Single().Ballot;
            Assert.Equal((Three, 8, false), (ballot.Voters, ballot.Promised, ballot.Admitted));
            Assert.Equal(new Incarnation(1, "m0@1"), ballot.Table.Find("m0"));
            Assert.Equal(node.Now + Lease, node.State.Voter!.SilentUntil);
            Assert.DoesNotContain(node.Effects, effect => effect is LeadershipEffect.Log { Notice: LeadershipNotice.ConfigurationOverruled });
        }

        [Fact]
        public void A_former_sole_voter_is_admitted_when_the_new_voters_confirm_it()
        {
            var node = new AuthorityDriver(voters: Three, ballot: Lone(promised: 8));
            node.Written();
            foreach (var other in (ManagerRun[])[M1, M2])
                node.Receive(new IncarnationMessage.Confirmed(other, Three.Id, "m0@1", new Incarnation(1, "m0@1")));

            Assert.True(node.Effects.OfType<LeadershipEffect.WriteBallot>().Single().Ballot.Admitted);
        }

        [Fact]
        public void A_sole_voter_with_a_damaged_ballot_is_not_admitted_and_starts_no_election()
        {
            var node = new AuthorityDriver(voters: One, damaged: true);
            node.Written();
            node.Advance(Lease.TotalSeconds);
            node.Give(LeadershipInput.Tick.Instance);

            Assert.False(node.State.Voter!.Ballot.Admitted);
            Assert.Null(node.State.CandidateState);
        }

        [Fact]
        public void A_sole_voter_with_a_damaged_ballot_recovers_by_force_and_not_by_readmission()
        {
            var node = new AuthorityDriver(voters: One, damaged: true);
            node.Written();

            node.Give(LeadershipInput.Readmit.Instance);
            Assert.Contains("that needs 1 other voters and there are 0; use force-authority", Refusal(node), StringComparison.Ordinal);
            node.Give(new LeadershipInput.Force(["m0"]));
            node.Written();

            Assert.True(node.State.Voter!.Ballot.Admitted);
            Assert.True(node.State.Voter.Ballot.Promised >= LeadershipSettings.ForcedEpochs);
        }
    }

    public class TwoVoters
    {
        [Fact]
        public void Two_voters_elect_no_leader_while_one_is_down()
        {
            var node = Standing();

            node.Answer("m0");

            Assert.False(node.State.CandidateState!.IsVoting);
        }

        [Fact]
        public void With_two_voters_the_leader_may_act_only_after_both_acknowledge()
        {
            var node = Elected();
            node.Acknowledge("m0");
            Assert.False(node.State.MayAct(node.Now));

            node.Acknowledge("m1");

            Assert.True(node.State.MayAct(node.Now));
        }

        [Fact]
        public void With_two_voters_the_leader_steps_down_when_one_stops_acknowledging()
        {
            var node = Elected();
            node.Acknowledge("m0");
            node.Acknowledge("m1");
            for (var i = 0; i < 6; i++)
            {
                node.Advance(0.5);
                node.Give(LeadershipInput.Tick.Instance);
                if (node.State.LeaderState is not null)
                    node.Acknowledge("m0");
            }

            Assert.Null(node.State.LeaderState);
        }

        [Fact]
        public void With_two_voters_readmission_is_refused()
        {
            var node = new AuthorityDriver(voters: Two);
            node.Written();

            node.Give(LeadershipInput.Readmit.Instance);

            Assert.Contains("that needs 2 other voters and there are 1; use force-authority", Refusal(node), StringComparison.Ordinal);
        }

        private static AuthorityDriver Standing()
        {
            var node = new AuthorityDriver(voters: Two, ballot: BallotOf("m0") with { Voters = Two, Table = Table("m0", "m1") });
            node.Advance(2 * Lease.TotalSeconds);
            node.Give(LeadershipInput.Tick.Instance);
            return node;
        }

        private static AuthorityDriver Elected()
        {
            var node = Standing();
            foreach (var voter in (string[])["m0", "m1", "m0", "m1"])
                node.Answer(voter);
            return node;
        }
    }

    private static string Refusal(AuthorityDriver node) => Assert.Single(node.Effects.OfType<LeadershipEffect.RefuseRequest>()).Reason;
}
