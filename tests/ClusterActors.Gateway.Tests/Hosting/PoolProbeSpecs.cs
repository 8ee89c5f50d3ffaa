using ClusterActors.Core.Hosting;

namespace ClusterActors.Gateway.Tests.Hosting;

public class PoolProbeSpecs
{
    private sealed class Clock : TimeProvider
    {
        public long Seconds { get; set; } = 100;

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }

    private readonly Clock _clock = new();
    private readonly Queue<IThreadPoolWorkItem> _pool = new();
    private readonly List<TimeSpan> _resumed = [];

    [Fact]
    public void Work_is_deferred_from_the_limit_until_the_pool_runs_again()
    {
        var probe = new PoolProbe(TimeSpan.FromSeconds(5), _clock, item =>
        {
            _pool.Enqueue(item);
            return true;
        });

        Assert.False(DefersAfter(probe, 0) || DefersAfter(probe, 4));
        Assert.True(DefersAfter(probe, 1));
        _clock.Seconds += 2;
        Assert.Single(_pool).Execute();

        Assert.Equal([TimeSpan.FromSeconds(7)], _resumed);
        Assert.False(DefersAfter(probe, 0));
    }

    [Fact]
    public void A_pool_without_a_backlog_is_never_starved()
    {
        var probe = new PoolProbe(TimeSpan.FromSeconds(5), _clock, _ => false);

        Assert.False(DefersAfter(probe, 0) || DefersAfter(probe, 10) || DefersAfter(probe, 10));
    }

    private bool DefersAfter(PoolProbe probe, int seconds)
    {
        _clock.Seconds += seconds;
        return probe.TryDefer(_resumed.Add);
    }
}
