using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

public class ForcedAuthoritySpecs
{
    private const int Million = 1 << 20;

    [Fact]
    public void Force_raises_the_version_and_the_epoch_randomly_and_writes_them_before_sending()
    {
        var voter = Voter(promised: 40, rank: 0);

        voter.Give(new LeadershipInput.Force(["m0"]));

        var ballot = voter.Effects.OfType<LeadershipEffect.WriteBallot>().Single().Ballot;
        Assert.Equal("m0", Assert.Single(ballot.Voters.Voters));
        Assert.InRange(ballot.Voters.Id.Version, 1, Million);
        Assert.InRange(ballot.Promised, 1040, 1040 + Million);
        Assert.True(ballot.Admitted);
        Assert.Empty(voter.Sent);
    }

    [Fact]
    public void Force_accepts_seven_voters_and_exceeds_every_epoch_that_it_has_seen()
    {
        var voter = Voter(promised: 40, rank: 0);
        voter.Give(new LeadershipInput.Outbid("m1", 5L * Million));

        voter.Give(new LeadershipInput.Force(["m0", "m1", "m2", "m3", "m4", "m5", "m6"]));

        Assert.Equal(7, voter.State.Voters.Voters.Length);
        Assert.InRange(voter.State.Voter!.Ballot.Promised, 5L * Million, 7L * Million);
    }

    [Fact]
    public void A_forced_voter_waits_for_the_longest_lease_and_then_starts_a_normal_election()
    {
        var voter = Voter(promised: 40, rank: 0);
        voter.Give(new LeadershipInput.Force(["m0"]));
        voter.Written();
        var promised = voter.State.Voter!.Ballot.Promised;

        Assert.Equal(voter.Now + Lease, voter.State.Voter.SilentUntil);
        Assert.True(Election.StartsAt(voter.State) >= voter.Now + Lease);
        voter.Advance(2 * Lease.TotalSeconds);
        voter.Give(LeadershipInput.Tick.Instance);
        Assert.Equal(promised + 1, Assert.IsType<VoterRequest.PreVote>(Assert.Single(voter.Sent)).Epoch);
    }

    [Fact]
    public void A_forced_voter_announces_the_new_set_to_a_survivor_that_uses_the_old_set()
    {
        var voter = Voter(promised: 40, rank: 0);
        voter.Give(new LeadershipInput.Force(["m0", "m1", "m5"]));
        voter.Written();

        voter.Receive(new VoterRequest.Renew(M1, Three.Id, 1, 40));

        Assert.Equal(voter.State.Voters, Assert.IsType<VoterSetMessage.Announcement>(Assert.Single(voter.Sent)).Voters);
    }

    [Fact]
    public void Force_makes_a_leader_step_down()
    {
        var holder = Holder();

        holder.Give(new LeadershipInput.Force(["m0"]));

        Assert.Null(holder.State.LeaderState);
    }

    [Theory]
    [InlineData("m0,m1,m2,m3,m4,m5,m6,m7", "specify 1 to 7 different ones")]
    [InlineData("m0,m1,m1", "specify 1 to 7 different ones")]
    [InlineData("m1", "m0 is not one of the new voters")]
    public void Force_with_an_invalid_voter_list_is_refused(string voters, string reason)
    {
        var voter = Voter();

        voter.Give(new LeadershipInput.Force([.. voters.Split(',')]));

        Assert.Contains(reason, Assert.Single(voter.Effects.OfType<LeadershipEffect.RefuseRequest>()).Reason, StringComparison.Ordinal);
        Assert.Equal(Three, voter.State.Voters);
    }

    [Fact]
    public void Two_voters_forced_independently_get_different_versions_and_epochs()
    {
        var one = Forced("m0", 1);
        var other = Forced("m1", 2);

        Assert.NotEqual(one.Voters.Id.Version, other.Voters.Id.Version);
        Assert.NotEqual(one.Promised, other.Promised);
    }

    private static Ballot Forced(string node, ulong seed)
    {
        var voter = new AuthorityDriver(new ManagerRun(node, $"{node}#1"), ballot: BallotOf(node), seed: seed);
        voter.Give(new LeadershipInput.Force(["m0", "m1", "m2"]));
        return voter.State.Voter!.Ballot;
    }
}
