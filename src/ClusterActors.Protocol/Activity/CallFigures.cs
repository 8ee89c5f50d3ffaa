using System.Numerics;

namespace ClusterActors.Protocol.Activity;

/// <summary>The calls of the last minute. The figures of several workers or methods add up.</summary>
/// <param name="PerSecond">The rate of the last 10 to 15 seconds.</param>
/// <param name="Calls">The calls that have ended.</param>
/// <param name="Refused">Those of them that were refused.</param>
/// <param name="Errors">Those of them that have failed. For rooms, also the failures outside a call.</param>
/// <param name="MaxMs">The longest duration.</param>
/// <param name="Durations">The number of calls in each bucket of <see cref="DurationBuckets"/> that has any.</param>
internal sealed record CallFigures(double PerSecond, long Calls, long Refused, long Errors, double MaxMs, IReadOnlyDictionary<int, long> Durations)
{
    public static CallFigures Sum(IReadOnlyCollection<CallFigures> all) => new(
        all.Sum(figures => figures.PerSecond),
        all.Sum(figures => figures.Calls),
        all.Sum(figures => figures.Refused),
        all.Sum(figures => figures.Errors),
        all.Select(figures => figures.MaxMs).DefaultIfEmpty().Max(),
        all.SelectMany(figures => figures.Durations).AggregateBy(bucket => bucket.Key, 0L, (sum, bucket) => sum + bucket.Value).ToDictionary());

    /// <summary>Estimates the milliseconds within which a share of the calls, from 0 to 1, have ended. Returns null if no call was timed.</summary>
    public double? PercentileMs(double share)
    {
        var remaining = Math.Ceiling(Durations.Values.Sum() * share);
        foreach (var (bucket, calls) in Durations.OrderBy(bucket => bucket.Key))
        {
            remaining -= calls;
            if (remaining <= 0)
                return bucket == DurationBuckets.Count - 1 ? MaxMs : Math.Min(DurationBuckets.MiddleMs(bucket), MaxMs);
        }

        return null;
    }
}

/// <summary>Divides each doubling of microseconds into four buckets, so that the middle of a bucket is within 13 % of its durations.</summary>
internal static class DurationBuckets
{
    /// <summary>The last bucket holds all durations from about two minutes on.</summary>
    public const int Count = 104;

    public static int Of(TimeSpan duration)
    {
        var microseconds = (ulong)Math.Max(duration.Ticks / TimeSpan.TicksPerMicrosecond, 0);
        var shift = Math.Max(BitOperations.Log2(microseconds) - 2, 0);
        return Math.Min((4 * shift) + (int)(microseconds >> shift), Count - 1);
    }

    public static double MiddleMs(int bucket)
    {
        var shift = Math.Max((bucket / 4) - 1, 0);
        return Math.ScaleB(bucket - (4 * shift) + 0.5, shift) / 1000;
    }
}

/// <summary>The calls and errors of the last five minutes, with one count for each step. The oldest comes first.</summary>
internal sealed record Timeline(long[] Calls, long[] Errors)
{
    public const int Steps = 60;
    public const int StepSeconds = 5;

    public static Timeline Sum(IEnumerable<Timeline> all) => all.Aggregate(
        new Timeline(new long[Steps], new long[Steps]), (sum, next) => new Timeline(Add(sum.Calls, next.Calls), Add(sum.Errors, next.Errors)));

    private static long[] Add(long[] sum, long[] next) => [.. sum.Select((count, step) => count + next.ElementAtOrDefault(step))];
}
