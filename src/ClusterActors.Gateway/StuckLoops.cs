using ClusterActors.Transport.Loops;

namespace ClusterActors.Gateway;

/// <summary>Finds an event loop that makes no progress while the rest of the process runs. Used by the <see cref="HealthWatch"/>.</summary>
internal sealed class StuckLoops(LoopGroup loops, TimeProvider time)
{
    private readonly record struct Sample(long Progress, TimeSpan StuckFor);

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    // A check that comes later than this shows that the whole process was frozen or starved.
    private static readonly TimeSpan MaxInterval = 2 * HealthWatch.Interval;

    private Dictionary<IoLoop, Sample> _samples = [];
    private long _checkedAt;

    /// <summary>Describes a loop that is stuck, or returns <see langword="null"/>.</summary>
    public string? Check()
    {
        var now = time.GetTimestamp();
        var interval = time.GetElapsedTime(_checkedAt, now);
        _checkedAt = now;

        // The reserved loop may wait for the disk, which has its own watchdog.
        var watched = loops.Lanes.Where(lane => !lane.IsReserved).Select(lane => lane.Loop).Distinct();
        _samples = watched.ToDictionary(loop => loop, loop => Next(loop, interval <= MaxInterval ? interval : TimeSpan.Zero));
        return _samples.FirstOrDefault(sample => sample.Value.StuckFor >= Limit).Key is { } stuck
            ? $"io-loop-{stuck.Number} has been stuck for a minute or more, so its connections are not served; "
                + "look for handler code that blocks or never returns, and restart the node"
            : null;
    }

    private Sample Next(IoLoop loop, TimeSpan elapsed)
    {
        var progress = loop.Progress;
        return new Sample(progress, _samples.TryGetValue(loop, out var last) && last.Progress == progress ? last.StuckFor + elapsed : TimeSpan.Zero);
    }
}
