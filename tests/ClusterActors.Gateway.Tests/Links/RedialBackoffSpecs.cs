using ClusterActors.Gateway.Links;
using FsCheck.Xunit;

namespace ClusterActors.Gateway.Tests.Links;

public class RedialBackoffSpecs
{
    private static readonly RedialBackoff Fresh = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10));

    [Fact]
    public void Pauses_double_up_to_the_maximum()
    {
        var pauses = new List<double>();
        var backoff = Fresh;
        for (var i = 0; i < 9; i++)
        {
            (var pause, backoff) = backoff.Fail(1);
            pauses.Add(pause.TotalMilliseconds);
        }

        Assert.Equal([200, 400, 800, 1600, 3200, 6400, 10_000, 10_000, 10_000], pauses);
    }

    [Property]
    public bool Jitter_shortens_a_pause_by_at_most_half(byte attempts, byte random)
    {
        var backoff = Fresh with { Attempt = attempts };
        var longest = backoff.Fail(1).Pause;
        var pause = backoff.Fail(random / 256.0).Pause;
        return pause >= longest / 2 && pause <= longest && longest <= Fresh.Max && longest >= Fresh.Min;
    }

    [Fact]
    public void The_pause_stays_at_the_maximum_without_overflow_after_any_number_of_attempts() =>
        Assert.Equal(TimeSpan.FromSeconds(10), (Fresh with { Attempt = int.MaxValue - 1 }).Fail(1).Pause);

    [Fact]
    public void The_minimum_pause_may_equal_the_maximum() =>
        Assert.Equal(TimeSpan.FromSeconds(1), new RedialBackoff(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), 7).Fail(1).Pause);

    [Fact]
    public void A_long_lived_link_resets_the_backoff()
    {
        var (_, failed) = (Fresh with { Attempt = 3 }).Fail(0.5);

        Assert.Equal(0, failed.Lost(TimeSpan.FromMilliseconds(1600)).Attempt);
    }

    [Fact]
    public void A_link_shorter_than_the_preceding_pause_does_not_reset_the_backoff()
    {
        var (_, failed) = (Fresh with { Attempt = 3 }).Fail(0.5);

        Assert.Equal(failed, failed.Lost(TimeSpan.FromMilliseconds(1599)));
    }

    [Fact]
    public void A_short_first_link_leaves_the_backoff_unchanged() => Assert.Equal(Fresh, Fresh.Lost(TimeSpan.Zero));
}
