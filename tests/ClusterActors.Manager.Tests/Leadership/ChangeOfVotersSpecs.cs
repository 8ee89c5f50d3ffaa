using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

public class ChangeOfVotersSpecs
{
    private static readonly VoterSet Newer = VoterSet.Create(["m0", "m1", "m3"], Lease * 2, 1);

    [Fact]
    public void Another_set_of_the_same_version_is_refused_and_changes_nothing()
    {
        var voter = Voter();
        var before = voter.State.Voter;
        var other = VoterSet.Create(["m0", "m1", "m9"], Lease);

        voter.Receive(new VoterRequest.Vote(M1, other.Id, 1, 5, null));

        Assert.Equal(VoterRefusal.OtherVoters, Assert.IsType<VoterReply>(Assert.Single(voter.Sent)).Refusal);
        Assert.Contains(voter.Effects, effect => effect is LeadershipEffect.Log { Notice: LeadershipNotice.OtherVoters { Node: "m1" } });
        Assert.Same(before, voter.State.Voter);
    }

    [Fact]
    public void A_newer_voter_set_is_requested_and_written_to_disk_before_any_reply_uses_it()
    {
        var voter = Voter();
        voter.Receive(new VoterRequest.Vote(M1, Newer.Id, 1, 5, null));
        Assert.IsType<VoterSetMessage.Ask>(Assert.Single(voter.Sent));

        voter.Receive(new VoterSetMessage.Announcement(M1, Newer));
        var ballot = voter.Effects.OfType<LeadershipEffect.WriteBallot>().Single().Ballot;
        Assert.Equal((Newer, Lease * 2), (ballot.Voters, ballot.LongestLease));
        voter.Receive(new VoterRequest.Vote(M1, Newer.Id, 1, 5, null));
        Assert.Empty(voter.Sent);
    }

    [Fact]
    public void A_request_with_an_older_voter_set_is_answered_with_the_newer_set()
    {
        var voter = new AuthorityDriver(ballot: BallotOf("m0") with { Voters = Newer }, rank: null);
        Assert.Equal(Newer, voter.State.Voters);
        voter.Written();

        voter.Receive(new VoterRequest.Renew(M2, Three.Id, 1, 5));

        Assert.Equal(Newer, Assert.IsType<VoterSetMessage.Announcement>(Assert.Single(voter.Sent)).Voters);
        Assert.Equal(0, voter.State.Voter!.Ballot.Promised);
    }

    [Fact]
    public void The_voters_on_disk_override_the_configured_voters_and_this_is_logged()
    {
        var voter = new AuthorityDriver(voters: VoterSet.Create(["m0", "m1", "m9"], Lease), ballot: BallotOf("m0"));

        Assert.Equal(Three, voter.State.Voters);
        Assert.Contains(voter.Effects, effect => effect is LeadershipEffect.Log { Notice: LeadershipNotice.ConfigurationOverruled });
        Assert.Empty(new AuthorityDriver(ballot: BallotOf("m0")).Effects);
    }

    [Theory]
    [InlineData("m0 m1 m2", 1900)]
    [InlineData("m0 m1 m9", null)]
    [InlineData("m0", null)]
    public void A_voter_that_was_never_admitted_takes_a_corrected_configuration(string voters, int? leaseMs)
    {
        var corrected = VoterSet.Create([.. voters.Split(' ')], leaseMs is { } ms ? TimeSpan.FromMilliseconds(ms) : Lease);
        var unused = BallotOf("m0") with { Admitted = false };

        var voter = new AuthorityDriver(voters: corrected, ballot: unused);

        var written = voter.Effects.OfType<LeadershipEffect.WriteBallot>().First().Ballot;
        Assert.Equal((corrected, voters == "m0"), (written.Voters, written.Admitted));
        Assert.Equal(unused.Table.Entries.Where(entry => corrected.Voters.Contains(entry.Key)), written.Table.Entries);
        Assert.Equal(Three, new AuthorityDriver(voters: corrected, ballot: unused with { Promised = 1 }).State.Voters);
    }

    [Fact]
    public void An_announcement_of_an_older_voter_set_is_ignored()
    {
        var voter = new AuthorityDriver(ballot: BallotOf("m0") with { Voters = Newer }, rank: null);
        voter.Written();

        voter.Receive(new VoterSetMessage.Announcement(M2, Three));

        Assert.Empty(voter.Effects);
        Assert.Equal(Newer, voter.State.Voters);
    }

    [Fact]
    public void A_leader_steps_down_immediately_when_it_receives_a_newer_voter_set()
    {
        var holder = Holder("w0");

        holder.Receive(new VoterSetMessage.Announcement(M1, Newer));

        Assert.Null(holder.State.LeaderState);
        Assert.Equal(Lease * 2, holder.State.Settings.Lease);
    }

    [Fact]
    public void A_node_that_a_newer_set_names_becomes_a_voter_and_has_to_be_admitted()
    {
        var node = new AuthorityDriver(new ManagerRun("m3", "m3#1"), rank: null);
        Assert.Null(node.State.Voter);

        node.Receive(new VoterSetMessage.Announcement(M1, Newer));
        node.Written();

        Assert.False(node.State.Voter!.Ballot.Admitted);
        Assert.Equal(2, node.Sent.OfType<IncarnationMessage.Confirm>().Count());
    }

    [Fact]
    public void A_non_voter_prefers_the_set_that_a_voter_announces_to_its_configuration()
    {
        var worker = Misconfigured();

        worker.Receive(new WorkerRequest.Claim(M1, Three.Id, 1, 4));
        Assert.Contains(worker.Sent, sent => sent is VoterSetMessage.Ask);
        worker.Receive(new VoterSetMessage.Announcement(M1, Three));

        Assert.Equal(Three.Id, worker.State.Voters.Id);
        Assert.Null(worker.State.Voter);
        Assert.DoesNotContain(worker.Effects, effect => effect is LeadershipEffect.WriteBallot);
    }

    [Fact]
    public void A_non_voter_ignores_a_set_announced_by_a_node_outside_that_set()
    {
        var worker = Misconfigured();
        var before = worker.State.Voters.Id;

        worker.Receive(new VoterSetMessage.Announcement(new ManagerRun("m9", "m9#1"), Three));

        Assert.Equal(before, worker.State.Voters.Id);
    }

    [Fact]
    public void A_voter_ignores_the_announcement_of_a_different_set_with_the_same_version()
    {
        var voter = Voter();

        voter.Receive(new VoterSetMessage.Announcement(M1, VoterSet.Create(["m0", "m1", "m9"], Lease)));

        Assert.Equal(Three.Id, voter.State.Voters.Id);
        Assert.Empty(voter.Effects);
    }

    private static AuthorityDriver Misconfigured() => new(
        new ManagerRun("w0", "w0#1"), rank: null, isWorker: true, fence: new Fence(3, M1), voters: VoterSet.Create(["m0", "m1"], Lease));

    [Fact]
    public void A_worker_accepts_a_claim_by_its_epoch_even_if_the_voter_sets_differ()
    {
        var worker = new AuthorityDriver(new ManagerRun("w0", "w0#1"), rank: null, isWorker: true, fence: new Fence(3, M1));

        Assert.Equal(FenceVerdict.Accepted, worker.Reply<WorkerReply>(new WorkerRequest.Claim(M1, Newer.Id, 1, 4)).Verdict);
    }

    [Fact]
    public void A_failed_write_of_a_newer_voter_set_keeps_the_older_set()
    {
        var voter = Voter();
        voter.Receive(new VoterSetMessage.Announcement(M1, Newer));
        var write = voter.Effects.OfType<LeadershipEffect.WriteBallot>().Single();

        voter.Give(new LeadershipInput.BallotFailed(write.Ticket, BallotOf("m0")));

        Assert.Equal(Three.Id, voter.State.Voters.Id);
        Assert.Equal(Lease, voter.State.Settings.Lease);
    }
}
