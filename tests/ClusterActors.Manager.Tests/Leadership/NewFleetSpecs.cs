using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

/// <summary>Rule A16. The clock stands still, so only that rule can end a voter's silence.</summary>
public class NewFleetSpecs
{
    private static readonly Dictionary<string, Func<AuthorityDriver>> WithPast = new()
    {
        ["has a ballot"] = () => Started(new(rank: null, ballot: Ballot.Fresh("m0", "fresh", Three))),
        ["has a damaged ballot"] = () => Started(new(rank: null, damaged: true)),
        ["has a fence"] = () => Started(new(rank: null, isWorker: true, fence: new Fence(4, M2))),
        ["has received a renewal"] = () => After(new LeadershipInput.Received(new VoterRequest.Renew(new ManagerRun("m9", "m9#1"), Three.Id, 1, 4))),
        ["has been told of a leader"] = () => After(new LeadershipInput.LeaderReported("m9", 4)),
        ["has adopted a forced set"] = () => After(new LeadershipInput.Received(new VoterSetMessage.Announcement(M1, VoterSet.Create(Three.Voters, Lease, 7)))),
        ["has lost its ballot while running"] = LoseBallot,
    };

    public static TheoryData<string> Pasts => [.. WithPast.Keys];

    [Fact]
    public void A_fresh_voter_votes_as_soon_as_all_others_have_confirmed_that_they_are_fresh()
    {
        var voter = Fresh();

        Confirm(voter, M1, isFresh: true);
        Assert.Equal(voter.Now + Lease, voter.State.Voter!.SilentUntil);
        Confirm(voter, M2, isFresh: true);

        Assert.True(voter.Vote(M1, 1).Granted);
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_fresh_voter_stays_silent_if_one_confirmation_lacks_the_field(bool first, bool second)
    {
        var voter = Fresh();

        Confirm(voter, M1, first);
        Confirm(voter, M2, second);

        Assert.Equal(VoterRefusal.Silent, voter.Vote(M1, 1).Refusal);
    }

    [Theory]
    [MemberData(nameof(Pasts))]
    public void A_voter_with_a_past_does_not_call_itself_fresh_and_stays_silent(string past)
    {
        var voter = WithPast[past]();

        Assert.False(voter.Reply<IncarnationMessage.Confirmed>(new IncarnationMessage.Confirm(M1, voter.State.Voters.Id, "a")).IsFresh);
        Confirm(voter, M1, isFresh: true);
        Confirm(voter, M2, isFresh: true);

        Assert.Equal(VoterRefusal.Silent, voter.Reply<VoterReply>(new VoterRequest.Vote(M1, voter.State.Voters.Id, 1, 9, null)).Refusal);
    }

    [Fact]
    public void A_voter_is_fresh_until_it_has_voted()
    {
        var voter = Fresh();
        var request = new IncarnationMessage.Confirm(M1, Three.Id, "a");
        Confirm(voter, M1, isFresh: true);
        Confirm(voter, M2, isFresh: true);

        Assert.True(voter.PreVote(M2, 1).Granted);
        Assert.True(voter.Reply<IncarnationMessage.Confirmed>(request).IsFresh);
        Assert.True(voter.Vote(M2, 1).Granted);
        Assert.False(voter.Reply<IncarnationMessage.Confirmed>(request).IsFresh);
    }

    [Fact]
    public void A_fresh_voter_sends_its_own_request_before_its_first_confirmation_only()
    {
        var voter = Fresh();
        var request = new IncarnationMessage.Confirm(M1, Three.Id, "a");

        _ = voter.Reply<IncarnationMessage.Confirmed>(request);
        Assert.Equal([typeof(IncarnationMessage.Confirm), typeof(IncarnationMessage.Confirmed)], voter.Sent.Select(sent => sent.GetType()));
        voter.Receive(request);
        _ = Assert.IsType<IncarnationMessage.Confirmed>(Assert.Single(voter.Sent));
    }

    private static AuthorityDriver Fresh() => Started(new(rank: null));

    private static AuthorityDriver Started(AuthorityDriver voter)
    {
        voter.Written();
        return voter;
    }

    private static AuthorityDriver After(LeadershipInput input)
    {
        var voter = Fresh();
        voter.Give(input);
        return Started(voter);
    }

    private static AuthorityDriver LoseBallot()
    {
        var voter = Voter();
        voter.Receive(new VoterRequest.Vote(M1, Three.Id, 1, 4, null));
        voter.Give(new LeadershipInput.BallotFailed(voter.Effects.OfType<LeadershipEffect.WriteBallot>().Single().Ticket, null));
        return Started(voter);
    }

    private static void Confirm(AuthorityDriver voter, ManagerRun from, bool isFresh)
    {
        var id = voter.State.Voter!.Ballot.Incarnation;
        voter.Receive(new IncarnationMessage.Confirmed(from, voter.State.Voters.Id, id, new Incarnation(1, id)) { IsFresh = isFresh });
        voter.Written();
    }
}
