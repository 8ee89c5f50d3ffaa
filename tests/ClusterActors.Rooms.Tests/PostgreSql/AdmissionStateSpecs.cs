using ClusterActors.PostgreSql;
using ClusterActors.PostgreSql.Admission;

namespace ClusterActors.Rooms.Tests;

public sealed class AdmissionStateSpecs
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);
    private static readonly SeenNode Shop = new("run-1", "shop-1", Kinship.Foreign, Heartbeat: 1, HasLease: true);
    private static readonly SeenNode Blog = new("run-2", "blog-1", Kinship.Own, Heartbeat: 1, HasLease: false);

    [Fact]
    public void A_node_is_refused_while_a_foreign_row_changes_and_enters_a_lease_after_its_last_change()
    {
        var state = Observe(AdmissionState.Initial, 0, Shop);
        Assert.Equal(Verdict.Wait, state.Verdict);

        state = Observe(state, 1, Shop with { Heartbeat = 2 });
        Assert.Equal((Verdict.Refused, "shop-1"), (state.Verdict, state.Obstacle));
        Assert.Equal(Verdict.Refused, Observe(state, 5, Shop with { Heartbeat = 2 }).Verdict);
        Assert.Equal(Verdict.Provisional, Observe(state, 6, Shop with { Heartbeat = 2 }).Verdict);
        Assert.Equal(Verdict.Provisional, Observe(state, 2).Verdict);
    }

    [Fact]
    public void The_rows_of_killed_nodes_or_of_a_copy_only_delay_a_start()
    {
        var state = Observe(AdmissionState.Initial, 0, Shop);

        Assert.Equal([Verdict.Wait, Verdict.Provisional], [Observe(state, 4, Shop).Verdict, Observe(state, 5, Shop).Verdict]);
    }

    [Fact]
    public void Of_two_applications_that_start_together_the_one_with_the_lease_stays()
    {
        var state = Observe(AdmissionState.Initial, 0);
        Assert.Equal(Verdict.Provisional, state.Verdict);

        Assert.Equal(Verdict.Admitted, Observe(state, 1, Shop with { HasLease = false }, Blog with { HasLease = true }).Verdict);
        Assert.Equal(Verdict.Refused, Observe(Observe(state, 1, Shop, Blog), 2, Shop with { Heartbeat = 2 }, Blog).Verdict);
    }

    [Fact]
    public void An_admitted_node_stays_when_the_leader_changes()
    {
        var state = Observe(AdmissionState.Initial, 0, Blog with { HasLease = true });

        Assert.Equal(Verdict.Admitted, Observe(Observe(state, 1, Shop), 2, Shop with { Heartbeat = 2 }).Verdict);
    }

    [Fact]
    public void A_leader_of_an_earlier_version_admits_a_node_unless_a_foreign_one_runs_beside_it()
    {
        var old = new SeenNode("run-0", "old", Kinship.Unknown, Heartbeat: 1, HasLease: true);
        var follower = Shop with { HasLease = false };

        Assert.Equal(Verdict.Admitted, Observe(AdmissionState.Initial, 0, old).Verdict);
        Assert.Equal(Verdict.Refused, Observe(Observe(AdmissionState.Initial, 0, old, follower), 1, old, follower with { Heartbeat = 2 }).Verdict);
    }

    [Theory]
    [InlineData("web-1", "", 0)]
    [InlineData("web-1, cut off from the leader on a side of 3", "", 3)]
    [InlineData("web-1, accepts 0a:1b none", "0a:1b none", 0)]
    [InlineData("web-1, accepts 0a:1b, cut off from the leader on a side of 3", "0a:1b", 3)]
    public void The_label_of_a_node_ends_with_the_side_that_earlier_versions_read(string text, string marks, int side)
    {
        var label = NodeLabel.Parse(text);

        Assert.Equal(("web-1", marks, side), (label.Node, string.Join(' ', label.Marks), label.Side));
        Assert.Equal(text, label.ToString());
    }

    private static AdmissionState Observe(AdmissionState state, int second, params SeenNode[] nodes) => state.Observe(nodes, Lease, TimeSpan.FromSeconds(second));
}
