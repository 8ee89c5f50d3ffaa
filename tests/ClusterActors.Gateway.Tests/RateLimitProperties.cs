using FsCheck.Xunit;

namespace ClusterActors.Gateway.Tests;

/// <summary>Whoever comes whenever: a bucket gives no more than its rate and its burst, and no less to those who wait for it.</summary>
public class RateLimitProperties
{
    private const long Frequency = 10_000_000;

    private static readonly int[] Rates = [1, 2, 5, 40, 1000, 100_000];
    private static readonly double[] Bursts = [0.1, 1, 2.5, 60];

    [Property]
    public void No_interval_grants_more_than_the_rate_plus_one_burst(byte rate, byte burst, byte[] pauses)
    {
        var (perSecond, seconds) = (Rates[rate % Rates.Length], Bursts[burst % Bursts.Length]);
        var limit = new RateLimit(perSecond, TimeSpan.FromSeconds(seconds), Frequency);
        var room = Math.Max(1, perSecond * seconds);
        var (fullAt, now) = (0L, Frequency);
        var given = new List<long>();
        foreach (var pause in pauses)
        {
            // From a hundredth to some tokens at a time, so that the bucket is now empty and now full.
            now += pause * pause * Frequency / perSecond / 2000;
            for (var tries = 0; tries < 20 && limit.HasToken(fullAt, now); tries++)
            {
                fullAt = limit.Take(fullAt, 1, now);
                given.Add(now);
            }
        }

        for (var first = 0; first < given.Count; first++)
        {
            for (var last = first; last < given.Count; last++)
                Assert.True(last - first + 1 <= room + ((given[last] - given[first]) * (double)perSecond / Frequency) + 1e-6);
        }
    }

    [Property]
    public void Waiting_for_the_returned_pause_yields_a_token_and_sustains_the_rate(byte rate, byte burst, byte[] sizes)
    {
        var (perSecond, seconds) = (Rates[rate % Rates.Length], Bursts[burst % Bursts.Length]);
        var limit = new RateLimit(perSecond, TimeSpan.FromSeconds(seconds), Frequency);
        var (fullAt, now, taken) = (Frequency, Frequency, 0L);
        foreach (var size in sizes)
        {
            var pause = limit.PauseOf(fullAt, now);
            Assert.Equal(pause == 0, limit.HasToken(fullAt, now));
            now += pause;
            Assert.True(limit.HasToken(fullAt, now));
            fullAt = limit.Take(fullAt, size + 1, now);
            taken += size + 1;
        }

        // Nobody waits for more than was taken, and what was not waited for is still owed.
        Assert.True(now <= fullAt);
        Assert.Equal(taken * Frequency / perSecond, fullAt - Frequency);
    }

    [Fact]
    public void A_new_bucket_grants_its_burst_immediately_and_at_least_one_token()
    {
        Assert.Equal(6, AtOnce(new RateLimit(3, TimeSpan.FromSeconds(2), Frequency)));
        Assert.Equal(7, AtOnce(new RateLimit(7, TimeSpan.FromSeconds(1), Frequency)));
        Assert.Equal(1, AtOnce(new RateLimit(1, TimeSpan.FromMilliseconds(100), Frequency)));
    }

    [Fact]
    public void The_pause_after_an_exhausted_burst_is_short_however_long_the_burst_is()
    {
        var limit = new RateLimit(100, TimeSpan.FromHours(1), Frequency);

        Assert.Equal(Frequency / 4, limit.PauseOf(limit.Take(0, 360_000, Frequency), Frequency));
        Assert.Equal(Frequency * 5 / 4, limit.PauseOf(limit.Take(0, 360_100, Frequency), Frequency));
    }

    private static int AtOnce(RateLimit limit)
    {
        var (fullAt, count) = (0L, 0);
        for (; limit.HasToken(fullAt, Frequency); count++)
            fullAt = limit.Take(fullAt, 1, Frequency);
        return count;
    }
}
