namespace ClusterActors.Gateway.Tests;

public class ConnectionLimitSpecs
{
    [Fact]
    public void TryAcquire_fails_when_the_limit_is_reached()
    {
        var budget = new ConnectionLimit(2);

        Assert.Equal([true, true, false], [budget.TryAcquire(), budget.TryAcquire(), budget.TryAcquire()]);
        Assert.Equal(2, budget.Taken);
    }

    [Fact]
    public void A_released_slot_can_be_acquired_again()
    {
        var budget = new ConnectionLimit(1);
        Assert.True(budget.TryAcquire());

        budget.Release();

        Assert.True(budget.TryAcquire());
        Assert.False(budget.TryAcquire());
        Assert.Equal(2, budget.Total);
    }

    [Fact]
    public void Concurrent_acquire_and_release_never_exceed_the_limit_or_leak_a_slot()
    {
        var budget = new ConnectionLimit(3);
        var highest = 0;

        Parallel.For(0, 4, _ =>
        {
            for (var i = 0; i < 20_000; i++)
            {
                var taken = budget.TryAcquire();
                highest = Math.Max(highest, budget.Taken);
                if (taken)
                    budget.Release();
            }
        });

        Assert.Equal(0, budget.Taken);
        Assert.InRange(highest, 1, 3);
    }
}
