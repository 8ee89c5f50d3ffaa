using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

/// <summary>The change of one voter (A14), and that of the lease (A15).</summary>
public class NextVoterSetSpecs
{
    private static readonly VoterSet Four = Three.Next(["m0", "m1", "m2", "m3"]);
    private static readonly VoterSet Two = Three.Next(["m0", "m1"]);
    private static readonly VoterSet Shorter = Three.WithLease(Lease / 5);

    [Fact]
    public void Only_the_next_set_with_one_voter_more_or_less_follows_another()
    {
        VoterSet[] others =
        [
            Three.Next(["m0", "m1", "m3"]), Three.Next(Three.Voters), Four.Next(Two.Voters), VoterSet.Create(Four.Voters, Lease * 2, Four.Id.Version), Shorter,
        ];

        Assert.True(Four.Follows(Three) && Two.Follows(Three) && Four.Next(Three.Voters).Follows(Four));
        Assert.DoesNotContain(others, other => other.Follows(Three));
    }

    [Fact]
    public void Only_the_next_set_with_the_same_voters_changes_the_lease()
    {
        VoterSet[] others = [Three.WithLease(Lease), Shorter.WithLease(Lease * 2), VoterSet.Create(Four.Voters, Lease * 2, 1)];

        Assert.True(Shorter.ChangesLeaseOf(Three));
        Assert.DoesNotContain(others, other => other.ChangesLeaseOf(Three));
    }

    [Fact]
    public void The_versions_of_changed_voters_rise_and_stay_above_all_forced_ones()
    {
        Assert.Equal(VoterSetId.FirstChange + 8, VoterSet.Create(Three.Voters, Lease, 7).Next(Two.Voters).Id.Version);
        Assert.Equal(Four.Id.Version + 1, Four.Next(Three.Voters).Id.Version);
    }

    [Fact]
    public void A_leader_keeps_acting_while_a_voter_is_added_and_is_elected_again_when_the_new_majority_replies()
    {
        var leader = Holder();

        leader.Receive(new VoterSetMessage.Announcement(M0, Four));

        Assert.True(leader.State.MayAct(leader.Now));
        Assert.Equal(["m1", "m2", "m3"], Announced(leader));
        Assert.Null(leader.State.CandidateState);
        leader.Written();
        leader.Acknowledge("m0");
        Assert.NotNull(leader.State.CandidateState);
    }

    [Fact]
    public void The_acknowledgement_of_a_removed_voter_stops_counting()
    {
        var leader = Holder();

        leader.Receive(new VoterSetMessage.Announcement(M0, Two));
        leader.Written();
        leader.Acknowledge("m2");

        Assert.Equal(["m1"], leader.State.LeaderState!.Acknowledged.Select(one => one.Voter));
    }

    [Theory]
    [InlineData(0.2)]
    [InlineData(2)]
    public void A_leader_that_changes_the_lease_stops_acting_and_starts_an_election(double factor)
    {
        var leader = Holder();
        leader.Renew(M0, 1);

        leader.Receive(new VoterSetMessage.Announcement(M0, Three.WithLease(Lease * factor)));

        Assert.Equal((null, 2), (leader.State.LeaderState, leader.State.CandidateState?.Epoch));
        Assert.Equal(["m1", "m2"], Announced(leader));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_the_holder_of_a_longer_lease_may_stand_before_it_ends(bool isHolder)
    {
        var voter = Voter(rank: 1);
        voter.Renew(isHolder ? M0 : M1, 1);

        Adopting(Shorter, voter);

        Assert.Equal(isHolder, Election.StartsAt(voter.State) < voter.Now + Lease);
    }

    [Fact]
    public void A_leader_without_a_ballot_still_counts_the_voters_that_stay()
    {
        var leader = new AuthorityDriver(new ManagerRun("m9", "m9#1"), rank: 3);
        leader.Give(LeadershipInput.TakeOver.Instance);
        foreach (var voter in (string[])["m0", "m1", "m0", "m1"])
            leader.Answer(voter);
        leader.Acknowledge("m0");
        leader.Acknowledge("m1");

        Adopting(Two, leader);

        Assert.Equal((new Incarnation(1, "m1@1"), null), (leader.State.Known.Find("m1"), leader.State.Known.Find("m2")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_voter_that_has_lost_its_ballot_needs_no_readmission_after_a_change_of_the_voters(bool changesVoters)
    {
        var voter = new AuthorityDriver(rank: null);
        voter.Written();
        voter.Receive(new IncarnationMessage.Confirmed(M1, Three.Id, "fresh", new Incarnation(1, "m0@1")));

        Assert.Equal(!changesVoters, Adopting(changesVoters ? Four : Shorter, voter).State.Voter!.NeedsReadmission);
        Assert.False(Adopting(Shorter, Voter()).State.Voter!.NeedsReadmission);
    }

    [Fact]
    public void Another_voter_starts_no_election_when_the_lease_changes()
    {
        var voter = Adopting(Shorter, Voter(rank: 1));

        Assert.Null(voter.State.CandidateState);
        Assert.InRange(voter.State.ElectionDelay, voter.State.Settings.Stagger, voter.State.Settings.Stagger * 1.5);
    }

    [Fact]
    public void After_a_change_of_the_voters_their_order_decides_who_stands_first()
    {
        var last = Adopting(Four, new AuthorityDriver(M2, rank: 0, ballot: BallotOf("m2"))).State;

        Assert.InRange(last.ElectionDelay, last.Settings.Stagger * 2, last.Settings.Stagger * 2.5);
        Assert.Equal((true, false), (last.RanksAfter("m0"), last.RanksAfter("m3")));
    }

    [Fact]
    public void A_voter_remembers_a_longer_lease_until_those_that_it_has_granted_have_run_out()
    {
        var voter = Adopting(Shorter, Voter(promised: 1));

        foreach (var (seconds, longest) in ((double, TimeSpan)[])[(4.9, Lease), (0.1, Shorter.Lease)])
        {
            voter.Advance(seconds);
            Assert.True(voter.Reply<VoterReply>(new VoterRequest.Renew(M1, Shorter.Id, 1, 1)).Granted);
            Assert.Equal(longest, voter.State.Voter!.Ballot.LongestLease);
        }
    }

    [Fact]
    public void A_renewal_with_a_shorter_lease_does_not_shorten_the_one_that_was_granted()
    {
        var voter = Voter();
        voter.Renew(M1, 1);

        Adopting(Shorter, voter).Reply<VoterReply>(new VoterRequest.Renew(M1, Shorter.Id, 2, 1));

        Assert.Equal((voter.Now + Lease, voter.Now + LeadershipSettings.Of(Lease).Validity), (voter.State.Voter!.LeaseUntil, voter.State.Voter.SupportsUntil));
    }

    [Theory]
    [InlineData(1, 5)]
    [InlineData(9, 9)]
    public void A_ballot_that_moves_to_another_set_keeps_the_longer_lease(int seconds, int longest) => Assert.Equal(
        TimeSpan.FromSeconds(longest), BallotOf("m0").MovedTo("m0", VoterSet.Create(["m0"], TimeSpan.FromSeconds(seconds))).LongestLease);

    [Fact]
    public void A_removed_voter_must_be_admitted_again_and_the_others_forget_its_incarnation()
    {
        var removed = Adopting(Two, new AuthorityDriver(M2, ballot: BallotOf("m2")));
        var staying = Adopting(Two, Voter());

        Assert.False(removed.State.Voter!.Ballot.Admitted);
        Assert.Equal((null, null), (staying.State.Voter!.Ballot.Table.Find("m2"), staying.State.Known.Find("m2")));
        Assert.Equal(new Incarnation(1, "m1@1"), staying.State.Known.Find("m1"));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 5)]
    public void Only_a_voter_that_a_command_has_added_need_not_wait_for_a_lease(bool isAdded, int seconds)
    {
        var node = Adopting(isAdded ? Four : VoterSet.Create(Four.Voters, Lease, 7), new AuthorityDriver(new ManagerRun("m3", "m3#1"), rank: null));

        Assert.Equal(node.Now + TimeSpan.FromSeconds(seconds), node.State.Voter!.SilentUntil);
    }

    [Fact]
    public void A_non_voter_ignores_an_older_set_of_one_of_its_voters()
    {
        var worker = Adopting(Four, new AuthorityDriver(new ManagerRun("w", "w#1"), rank: null));

        Assert.Equal(Four, Adopting(Three, worker).State.Voters);
    }

    [Fact]
    public void A_queued_announcement_cannot_replace_another_set_of_the_same_version()
    {
        var voter = Voter();
        voter.Receive(new VoterRequest.Renew(M1, Three.Id, 1, 1));
        voter.Receive(new VoterSetMessage.Announcement(M1, Four));
        voter.Receive(new VoterSetMessage.Announcement(M1, Two));

        for (var write = 0; write < 2; write++)
            voter.Give(new LeadershipInput.BallotWritten(voter.State.Voter!.Pending!.Ticket));

        Assert.Equal(Four, voter.State.Voters);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_removed_voter_is_reported_as_one_only_until_its_removal_is_on_disk(bool isWritten)
    {
        var removed = new AuthorityDriver(M2, ballot: BallotOf("m2"));
        removed.Receive(new VoterSetMessage.Announcement(M1, Two));
        if (isWritten)
            removed.Written();

        Assert.Equal(!isWritten, removed.State.ReportsAsVoter);
    }

    private static AuthorityDriver Adopting(VoterSet voters, AuthorityDriver node)
    {
        node.Receive(new VoterSetMessage.Announcement(M1, voters));
        node.Written();
        return node;
    }

    private static IEnumerable<string> Announced(AuthorityDriver node) =>
        node.Effects.OfType<LeadershipEffect.Send>().Where(send => send.Message is VoterSetMessage.Announcement).Select(send => send.To);
}
