using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;
using static ClusterActors.Replication.Tests.Rules.PrimaryDriver;

namespace ClusterActors.Replication.Tests.Rules;

/// <summary>When a primary serves, and what it promises.</summary>
public class PrimaryRulesSpecs
{
    [Theory]
    [InlineData(AckLevel.All, 2, 2, AckLevel.All, true)]
    [InlineData(AckLevel.All, 1, 1, AckLevel.One, false)]
    [InlineData(AckLevel.All, 2, 3, AckLevel.One, true)]
    [InlineData(AckLevel.One, 2, 2, AckLevel.One, true)]
    [InlineData(AckLevel.One, 1, 1, AckLevel.One, true)]
    [InlineData(AckLevel.One, 0, 0, AckLevel.Local, false)]
    public void A_write_is_never_reported_as_more_durable_than_it_is(AckLevel asked, int needed, int replicas, AckLevel level, bool isEnough)
    {
        var rules = PrimaryDriver.Rules with { Acks = asked, Degrades = false };

        Assert.Equal(level, new PrimaryDriver(Set(needed, [.. "abc".Take(replicas).Select(char.ToString)]), rules).State.Level);
        Assert.Equal((AckLevel.Local, isEnough), (new PrimaryDriver(null, rules).State.Level, rules.HasEnoughReplicas(replicas)));
    }

    [Theory]
    [InlineData(1, 9)]
    [InlineData(2, 5)]
    [InlineData(3, 2)]
    public void A_quorum_has_what_its_slowest_member_has(int needed, long through)
    {
        var streams = new ReplicaStreams([.. new[] { ("a", 9), ("b", 2), ("c", 5) }
            .Select(one => new ReplicaStream(one.Item1) { Store = $"store-{one.Item1}", Through = one.Item2 })]);

        Assert.Equal(through, Quorum.ThroughOf(Set(needed, "a", "b", "c"), streams));
    }

    [Fact]
    public void A_standalone_primary_serves_at_once_whatever_set_its_store_has_had() =>
        Assert.True(new PrimaryDriver(Set(1, "a"), PrimaryDriver.Rules with { IsStandalone = true }, next: Set(1, "b")).Serves);

    [Fact]
    public void A_primary_without_a_quorum_serves_only_when_the_register_has_named_it()
    {
        var primary = new PrimaryDriver(Set(0));

        Assert.False(primary.Reads(new OriginRegister(4, null)).Serves);
        Assert.True(primary.Reads().Serves);
    }

    [Fact]
    public void During_a_change_reads_need_the_leases_of_both_sets()
    {
        var primary = new PrimaryDriver(Set(1, "a"), next: Set(1, "b") with { Version = 2 }).Catches("a", "b");

        Assert.True(primary.Serves);
        Assert.False(primary.Pass(0.6).Catches("a").Serves);
        Assert.True(primary.Catches("b").Serves);
    }

    [Fact]
    public void A_fence_with_a_higher_number_is_saved_and_ends_reads_and_appends()
    {
        var primary = Serving(1, ["a", "b"]).Give(new PrimaryInput.Fenced(3));
        Assert.True(primary.Serves);
        Assert.NotNull(primary.State.NextFor("a", primary.Now));
        Assert.Empty(primary.Take<PrimaryEffect.Save>());

        primary.Give(new PrimaryInput.Fenced(5)).Give(new PrimaryInput.Fenced(4));

        Assert.Equal(5, Assert.Single(primary.Take<PrimaryEffect.Save>()).File.Promised);
        Assert.Equal((false, null, 5), (primary.Serves, primary.State.NextFor("a", primary.Now), primary.State.Outbid));
    }

    [Theory]
    [InlineData(false, 6)]
    [InlineData(true, 2)]
    public void A_primary_takes_a_new_number_if_a_takeover_that_has_fenced_its_replica_does_not_complete(bool isPlaced, int leases)
    {
        var primary = Serving(1, ["a", "b"], PrimaryDriver.Rules with { IsPlaced = isPlaced });
        var fenced = new PrimaryInput.Answered("a", new ReplicaAnswer(Term, "store-a", primary.Now, ReplicaVerdict.Fenced, Promised: new LogTerm(4, 0)));

        primary.Give(fenced).Pass(leases - 0.1).Give(fenced).Reads();
        Assert.Empty(primary.Take<PrimaryEffect.RenewOwnership>());
        Assert.NotNull(primary.State.NextFor("b", primary.Now));

        Assert.Single(primary.Pass(0.1).Take<PrimaryEffect.RenewOwnership>());
        Assert.True(primary.State.HasEnded);
    }

    [Fact]
    public void A_primary_ends_when_the_register_names_a_successor()
    {
        var primary = Serving(1, ["a", "b"]).Reads(new OriginRegister(4, new Ownership(4, new ReplicaId("q", "new"), Set(0))));

        Assert.Single(primary.Take<PrimaryEffect.End>());
        Assert.Equal((false, null), (primary.Serves, primary.State.NextFor("a", primary.Now)));
    }

    [Fact]
    public void A_primary_writes_its_entry_once_into_a_register_that_has_lost_it()
    {
        var primary = Serving(1, ["a", "b"]).Reads(OriginRegister.Empty);

        Assert.Equal(new PrimaryEffect.Change(7, primary.Naming(Set(1, "a", "b"))) { Restores = true }, Assert.Single(primary.Take<PrimaryEffect.Change>()));
        Assert.Empty(primary.Pass(1).Take<PrimaryEffect>());
    }

    [Theory]
    [InlineData(0, 0.2)]
    [InlineData(1, 4)]
    public void A_serving_primary_reads_the_register_often_only_if_no_replica_would_reveal_a_takeover(int needed, double leases)
    {
        var primary = Serving(needed, ["a", "b"], PrimaryDriver.Rules with { Acks = needed == 0 ? AckLevel.Local : AckLevel.One });
        var since = primary.Now;

        while (primary.Take<PrimaryEffect.Read>().Count == 0 && primary.Now < since + (Lease * 5))
            primary.Pass(0.1).Catches("a", "b");

        Assert.Equal(Lease * leases, primary.Now - since);
    }

    [Fact]
    public void Failed_reads_of_the_register_back_off()
    {
        var primary = new PrimaryDriver(null);
        for (var failure = 0; failure < 5; failure++)
            primary.Give(new PrimaryInput.RegisterAnswered(new RegisterAnswer.Unavailable("no leader")));

        Assert.Empty(primary.Pass(0.1).Take<PrimaryEffect.Read>());
        Assert.Single(primary.Pass(1).Take<PrimaryEffect.Read>());
    }
}
