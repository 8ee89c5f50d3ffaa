using ClusterActors.Rooms.Time;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

public class RoomClockSpecs
{
    /// <summary>Its timestamps are negative milliseconds.</summary>
    private sealed class OddTime : TimeProvider
    {
        public long Value { get; set; } = -1_000_000_000_000;

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => Value;
    }

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void Monotonic_readings_are_positive_and_in_their_units_for_any_provider()
    {
        var time = new OddTime();
        var clock = new RoomClock(time);
        var (uptime, timestamp) = (clock.Uptime, clock.Timestamp);

        time.Value += 1500;

        Assert.True(uptime > 0 && timestamp > 0);
        Assert.Equal(1500, clock.Uptime - uptime);
        Assert.Equal(1500, clock.Since(timestamp).TotalMilliseconds, tolerance: 0.001);
    }

    [Fact]
    public void A_linked_timeout_follows_the_clock_also_after_a_restart()
    {
        using var outer = new CancellationTokenSource();
        using var timeout = new RoomClock(_time).NewTimeout(Hour, outer.Token);

        timeout.Restart(2 * Hour);
        _time.Advance(Hour);
        Assert.False(timeout.IsCancellationRequested);
        _time.Advance(Hour);

        Assert.True(timeout.IsCancellationRequested);
    }

    [Fact]
    public void A_token_cancels_its_timeouts_until_they_are_disposed_of()
    {
        var clock = new RoomClock(_time);
        using var outer = new CancellationTokenSource();
        using var before = clock.NewTimeout(Hour, outer.Token);
        var disposed = clock.NewTimeout(Hour, outer.Token);
        disposed.Dispose();

        outer.Cancel();
        using var after = clock.NewTimeout(Hour, outer.Token);

        Assert.Equal((true, false, true), (before.IsCancellationRequested, disposed.IsCancellationRequested, after.IsCancellationRequested));
    }
}
