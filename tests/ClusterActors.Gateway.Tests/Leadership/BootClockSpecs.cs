using System.Globalization;
using ClusterActors.Core;

namespace ClusterActors.Gateway.Tests.Leadership;

public class BootClockSpecs
{
    [Fact]
    public void The_timestamp_frequency_is_one_tick_per_nanosecond() => Assert.Equal(1_000_000_000, BootClock.Instance.TimestampFrequency);

    [Fact]
    public void Timestamps_never_decrease()
    {
        var last = BootClock.Instance.GetTimestamp();
        for (var i = 0; i < 100_000; i++)
        {
            var next = BootClock.Instance.GetTimestamp();
            Assert.True(next >= last, $"{next} after {last}");
            last = next;
        }
    }

    [Fact]
    public void The_elapsed_time_equals_the_system_uptime()
    {
        Requires.Linux("/proc");

        // What the kernel says is cut to hundredths of a second.
        var before = Uptime();
        var clock = BootClock.Instance.GetElapsedTime(0).TotalSeconds;
        var after = Uptime() + 0.02;

        Assert.InRange(clock, before, after);
    }

    private static double Uptime() => double.Parse(File.ReadAllText("/proc/uptime").Split(' ')[0], CultureInfo.InvariantCulture);
}
