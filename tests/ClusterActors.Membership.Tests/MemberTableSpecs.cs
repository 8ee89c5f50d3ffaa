using ClusterActors.Protocol.Messages;

namespace ClusterActors.Membership.Tests;

public class MemberTableSpecs
{
    private static readonly MemberTable Two = MemberTable.Empty
        .Put("a#1", "a", "node-a", MemberPhase.Joining)
        .Put("b#1", "b", "node-b", MemberPhase.Up);

    [Fact]
    public void Up_members_are_listed_first_and_then_in_join_order()
    {
        Assert.Equal(["b", "a"], Two.SeedAddresses);
        Assert.Equal(["a", "b"], Two.Put("a#1", "a", "node-a", MemberPhase.Up).SeedAddresses);
    }

    [Theory]
    [InlineData(nameof(MemberPhase.Joining), MemberState.None)]
    [InlineData(nameof(MemberPhase.Up), MemberState.Up)]
    [InlineData(nameof(MemberPhase.Leaving), MemberState.Leaving)]
    [InlineData(nameof(MemberPhase.Down), MemberState.Unreachable)]
    internal void The_state_of_a_node_follows_the_phase_of_its_member(string phase, MemberState state) =>
        Assert.Equal(state, Two.Put("a#1", "a", "node-a", Enum.Parse<MemberPhase>(phase)).StateOf("node-a"));

    [Fact]
    public void A_node_without_a_member_has_the_state_None() => Assert.Equal(MemberState.None, Two.StateOf("node-c"));

    [Fact]
    public void An_unreachable_member_is_not_listed_as_live_until_it_is_reachable()
    {
        var cut = Two.Mark("b#1", isReachable: false);

        Assert.Equal(["a"], cut.SeedAddresses);
        Assert.Equal(MemberState.Unreachable, cut.StateOf("node-b"));
        Assert.Equal(["b", "a"], cut.Mark("b#1", isReachable: true).SeedAddresses);
    }

    [Fact]
    public void A_phase_change_does_not_make_a_member_reachable() =>
        Assert.Equal(MemberState.Unreachable, Two.Mark("b#1", isReachable: false).Put("b#1", "b", "node-b", MemberPhase.Leaving).StateOf("node-b"));

    [Fact]
    public void A_leaving_or_downed_member_is_not_listed_as_live()
    {
        Assert.Equal(["a"], Two.Put("b#1", "b", "node-b", MemberPhase.Leaving).SeedAddresses);
        Assert.Equal(["a"], Two.Put("b#1", "b", "node-b", MemberPhase.Down).SeedAddresses);
    }

    [Fact]
    public void The_newest_incarnation_determines_the_state_of_a_node()
    {
        var both = Two.Mark("b#1", isReachable: false).Put("c#2", "c", "node-b", MemberPhase.Up);

        Assert.Equal(MemberState.Up, both.StateOf("node-b"));
        Assert.Equal(MemberState.Up, both.Remove("b#1").StateOf("node-b"));
        Assert.Equal(MemberState.Unreachable, both.Remove("c#2").StateOf("node-b"));
    }

    [Fact]
    public void An_unknown_member_is_neither_marked_nor_removed()
    {
        Assert.Equal(Two.SeedAddresses, Two.Mark("x#1", isReachable: false).Remove("x#1").SeedAddresses);
        Assert.Equal(2, Two.SeedAddresses.Count);
    }
}
