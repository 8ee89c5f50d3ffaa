namespace ClusterActors.Core.Hosting;

/// <summary>Chooses when timers fire. Each may be a little late, so that many fire with one wake-up.</summary>
/// <param name="Tick">The most by which a single timer is late (<c>akka.scheduler.tick-duration</c>).</param>
internal readonly record struct TimerGrid(TimeSpan Tick)
{
    // A delay of fewer ticks is kept exactly.
    private const int MinTicks = 2;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    // About a century. It keeps sums from overflowing.
    private static readonly TimeSpan Never = TimeSpan.FromDays(36_500);

    /// <summary>Returns when a new timer fires.</summary>
    public TimeSpan First(TimeSpan now, TimeSpan delay) =>
        delay < Tick * MinTicks ? now + delay : RoundUp(now + (delay < Never ? delay : Never), Tick);

    /// <summary>
    /// Returns when a periodic timer fires again. An interval that divides a second, or is a multiple of half a second, moves to a
    /// common phase, which lengthens one period by less than half a second. Periods that have passed in a pause are skipped.
    /// </summary>
    /// <param name="due">When it was due last.</param>
    /// <param name="interval">Its interval.</param>
    /// <param name="now">When it has fired.</param>
    public static TimeSpan Next(TimeSpan due, TimeSpan interval, TimeSpan now)
    {
        var period = interval < Never ? interval : Never;
        var next = due + period > now ? due + period : now + period;
        if (period.Ticks % (Second / 2).Ticks == 0)
            return RoundUp(next, Second / 2);
        return Second.Ticks % period.Ticks == 0 ? RoundUp(next, period) : next;
    }

    private static TimeSpan RoundUp(TimeSpan time, TimeSpan step) =>
        step <= TimeSpan.Zero ? time : TimeSpan.FromTicks((time.Ticks + step.Ticks - 1) / step.Ticks * step.Ticks);
}
