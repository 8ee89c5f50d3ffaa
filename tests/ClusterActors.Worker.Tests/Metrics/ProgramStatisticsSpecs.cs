using System.Diagnostics.Metrics;
using ClusterActors.Core;
using ClusterActors.Core.Telemetry;

namespace ClusterActors.Worker.Tests.Metrics;

public class ProgramStatisticsSpecs
{
    [Theory]
    [InlineData("1.2.0+4f2a9c1d5e6f708192a3b4c5d6e7f8091a2b3c4d", "1.2.0+4f2a9c1")]
    [InlineData("1.2.0-rc.1+nightly.2026", "1.2.0-rc.1+nightly.2026")]
    [InlineData("版本 2\n", "2")]
    [InlineData("", "unknown")]
    public void A_version_is_short_and_fits_into_a_report(string version, string shown) => Assert.Equal(shown, RunningProgram.Shortened(version));

    [Fact]
    public void A_hundred_calls_are_timed_per_report_even_if_they_end_after_it()
    {
        using var meter = new Meter(nameof(ProgramStatisticsSpecs));
        var timer = new HandlerTimer(meter.CreateHistogram<double>("test"));

        var starts = Enumerable.Range(0, 300).Select(_ => timer.Begin()).ToList();
        Assert.Equal((0, 0), timer.Report());
        starts.ForEach(timer.End);
        timer.End(timer.Begin());

        Assert.Equal(200, starts.Count(start => start == 0));
        Assert.Equal(101, timer.Report().Samples);
    }
}
