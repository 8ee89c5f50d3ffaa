using ClusterActors.Membership.Leases;

namespace ClusterActors.Membership.Tests.Leases;

public sealed class ResolverDelaySpecs
{
    private ResolverDelay _delay;

    [Fact]
    public void Only_a_regained_grant_restarts_the_resolver()
    {
        Tick(hasGrant: true, Unreachable.None);
        bool[] grants = [true, false, false, true, true];

        Assert.Equal([false, false, false, true, false], grants.Select(hasGrant => Tick(hasGrant, Unreachable.Disputed)).ToList());
    }

    [Fact]
    public void The_resolver_is_not_delayed_if_it_would_down_no_live_member()
    {
        Assert.Equal(0, CountRestartsWhileGrantAlternates(Unreachable.None));
        Assert.Equal(0, CountRestartsWhileGrantAlternates(Unreachable.Silent));
    }

    [Fact]
    public void A_leader_that_comes_and_goes_delays_the_resolver_for_30_ticks_of_each_failure()
    {
        Assert.Equal(15, CountRestartsWhileGrantAlternates(Unreachable.Disputed));
        Tick(hasGrant: false, Unreachable.Silent);
        Assert.Equal(0, CountRestartsWhileGrantAlternates(Unreachable.Disputed));
        Tick(hasGrant: false, Unreachable.None);
        Assert.Equal(15, CountRestartsWhileGrantAlternates(Unreachable.Disputed));
    }

    private int CountRestartsWhileGrantAlternates(Unreachable unreachable) => Enumerable.Range(0, 100).Count(tick => Tick(tick % 2 == 0, unreachable));

    private bool Tick(bool hasGrant, Unreachable unreachable)
    {
        (_delay, var restarts) = _delay.Tick(hasGrant, unreachable);
        return restarts;
    }
}
