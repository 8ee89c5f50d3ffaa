using System.Collections.Immutable;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Rules;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

/// <summary>A handover that an operator ordered: when the target can take over, and what the operator is told.</summary>
public class HandoverOutcomeSpecs
{
    private static readonly TimeSpan Start = TimeSpan.FromSeconds(1005);
    private static readonly Handover Ordered = new("n2", "m2:1", Start, Start + Handover.PreparationTimeout, Workers: 2);

    private static Handover Released => Ordered.Release(4, LeadershipSettings.Of(Lease), Start);

    private static KnownServer Target(int role, int workers) =>
        new(new PeerStatus("m2:1", "r", Three.Id, "n2", role, workers, null), Start, IsLinked: true);

    private static LeadershipSnapshot Knowing(string? holder, long epoch)
    {
        var node = Voter();
        if (holder is not null)
            node.Give(new LeadershipInput.LeaderReported(holder, epoch));
        return new LeadershipSnapshot(node.State, "n0", ImmutableDictionary<string, KnownServer>.Empty.Add("m2:1", Target(2, 0)));
    }

    [Fact]
    public void The_target_is_ready_when_it_is_a_manager_and_knows_all_workers()
    {
        Assert.False(Ordered.IsReady(null, Start));
        Assert.False(Ordered.IsReady(Target(role: 1, workers: 2), Start));
        Assert.False(Ordered.IsReady(Target(role: 3, workers: 1), Start));
        Assert.True(Ordered.IsReady(Target(role: 3, workers: 2), Start));
    }

    [Fact]
    public void An_unprepared_target_counts_as_ready_after_three_seconds()
    {
        Assert.False(Ordered.IsReady(null, Start + TimeSpan.FromSeconds(2.999)));
        Assert.True(Ordered.IsReady(null, Start + TimeSpan.FromSeconds(3)));
    }

    [Fact]
    public void A_released_handover_is_not_released_again() => Assert.False(Released.IsReady(Target(3, 2), Start + TimeSpan.FromDays(1)));

    [Fact]
    public void There_is_no_outcome_before_the_release_or_until_a_newer_leader_is_reported()
    {
        Assert.Null(Ordered.Outcome(Knowing("m2:1", 9), Start));
        Assert.Null(Released.Outcome(Knowing(null, 0), Start));
        Assert.Null(Released.Outcome(Knowing("m2:1", 4), Start)); // the epoch that was released
    }

    [Fact]
    public void A_handover_succeeds_when_the_target_is_reported_as_the_newer_leader()
    {
        var reply = Released.Outcome(Knowing("m2:1", 5), Start + TimeSpan.FromMilliseconds(120.5))!;

        Assert.True(reply.IsDone);
        Assert.Equal(
            ("n2", "m2", "1", "5", "120.5"),
            (reply.Find("node"), reply.Find("ip"), reply.Find("port"), reply.Find("epoch"), reply.Find("took")));
    }

    [Fact]
    public void A_handover_fails_when_another_server_becomes_the_leader()
    {
        var reply = Released.Outcome(Knowing("m9:1", 5), Start)!;

        Assert.Equal(("conflict", "m9:1 took over instead of n2"), (reply.Code, reply.Msg));
    }

    [Fact]
    public void A_handover_times_out_when_no_new_leader_is_reported_in_time()
    {
        // Twice the vote timeout and the vote lease, and another vote timeout for the news.
        var end = Start + TimeSpan.FromSeconds(3.6);

        Assert.Null(Released.Outcome(Knowing(null, 0), end - TimeSpan.FromTicks(1)));
        Assert.Equal("timeout", Released.Outcome(Knowing(null, 0), end)!.Code);
    }
}
