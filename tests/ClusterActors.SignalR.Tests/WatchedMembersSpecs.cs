using ClusterActors.Actors.Worker;
using ClusterActors.Worker.Groups;

namespace ClusterActors.SignalR.Tests;

public sealed class WatchedMembersSpecs
{
    private static readonly GroupMember Ann = new("a", "ann");
    private static readonly GroupMember Bo = new("b", "bo");

    [Fact]
    public void A_difference_is_reported_when_two_censuses_in_a_row_show_it()
    {
        var first = WatchedMembers.Of([Ann]).Compare([Bo]);
        var second = first.State.Compare([Bo]);

        Assert.Null(first.Change);
        Assert.Equal((Bo, Ann), (Assert.Single(second.Change!.Joined), Assert.Single(second.Change.Left)));
        Assert.Equal([Bo], second.State.Everyone.Joined);
        Assert.Null(second.State.Apply(Bo, hasJoined: true).Change);
    }

    [Fact]
    public void A_member_stays_if_a_census_or_an_announcement_confirms_it_in_between()
    {
        var doubted = WatchedMembers.Of([Ann]).Compare([]).State;

        Assert.Null(doubted.Compare([Ann]).State.Compare([]).Change);
        Assert.Null(doubted.Apply(Ann, hasJoined: true).State.Compare([]).Change);
    }
}
