namespace ClusterActors.Rooms.Types;

/// <summary>
/// Estimates the rate of events in the last ten seconds. It is small enough for each live room, and needs no timer: it counts by
/// period, and assumes that the events of the previous period were evenly spread.
/// </summary>
/// <param name="Period">The number of the period of the last event.</param>
/// <param name="Current">The events in that period.</param>
/// <param name="Previous">The events in the period before it.</param>
internal readonly record struct RecentRate(int Period, int Current, int Previous)
{
    private const int PeriodMs = 10_000;

    /// <summary>Counts an event at a time in milliseconds.</summary>
    public RecentRate Add(long now)
    {
        var rate = At(now);
        return rate with { Current = rate.Current + 1 };
    }

    public double PerSecond(long now)
    {
        var rate = At(now);
        var shareOfPrevious = 1 - ((double)(now % PeriodMs) / PeriodMs);
        return (rate.Current + (rate.Previous * shareOfPrevious)) * 1000 / PeriodMs;
    }

    private RecentRate At(long now)
    {
        var period = (int)(now / PeriodMs);
        return period <= Period ? this : new RecentRate(period, Current: 0, Previous: period == Period + 1 ? Current : 0);
    }
}
