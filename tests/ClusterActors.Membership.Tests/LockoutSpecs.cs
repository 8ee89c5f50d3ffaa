using ClusterActors.Manager.Leadership;

namespace ClusterActors.Membership.Tests;

/// <summary>Rule M7. A text describes the peers p0, p1 and so on: L is locked out, S is serving, and ? reports nothing, as version 0.13 does.</summary>
public class LockoutSpecs
{
    [Theory]
    [InlineData(Lockout.AfterTicks, "LS", true)]
    [InlineData(Lockout.AfterTicks, "L?", false)]
    [InlineData(Lockout.AfterTicks - 1, "LS", false)]
    public void A_host_that_cannot_join_is_unready_only_while_another_one_serves(int seconds, string peers, bool isUnready) =>
        Assert.Equal(isUnready, Beside(TryToJoin(new JoiningDriver(), seconds), peers).IsUnready);

    [Fact]
    public void The_time_in_a_partition_does_not_count()
    {
        var node = TryToJoin(new JoiningDriver(), Lockout.AfterTicks).Pass(60);

        Assert.False(Beside(TryToJoin(node, 1), "S").IsLockedOut);
    }

    private static JoiningDriver TryToJoin(JoiningDriver node, int seconds)
    {
        for (var second = 0; second < seconds; second++)
            node.Answer(JoiningDriver.First, "a").Pass(1);
        return node;
    }

    private static Lockout Beside(JoiningDriver node, string peers) => new(node.State, [.. peers.Select(StatusOf)]);

    private static PeerStatus StatusOf(char state, int index) => new($"p{index}", "run", default, $"p{index}", 3, 0, null)
    {
        Host = state switch { 'L' => HostState.LockedOut, 'S' => HostState.Serving, _ => HostState.Unknown },
    };
}
