using System.Globalization;

namespace ClusterActors.Benchmarks.Application;

/// <summary>What the runtime counts in this process, in the same way for every stack.</summary>
internal static class RuntimeCounters
{
    private static long _longestPauseTicks;

    static RuntimeCounters() => _ = new CollectionSentinel();

    /// <summary>Returns pairs of key=value. The longest pause is that since the previous call, and the others are totals.</summary>
    public static string Read()
    {
        var longestPause = TimeSpan.FromTicks(Interlocked.Exchange(ref _longestPauseTicks, 0));
        return string.Create(
            CultureInfo.InvariantCulture,
            $"work_items={ThreadPool.CompletedWorkItemCount} allocated={GC.GetTotalAllocatedBytes(precise: true)} collections={GC.CollectionCount(0)} "
            + $"longest_pause_ms={longestPause.TotalMilliseconds:F1}\n");
    }

    /// <summary>Is finalized after the next collection, and leaves a successor. Unlike an event listener, it costs nothing in between.</summary>
    private sealed class CollectionSentinel
    {
        ~CollectionSentinel()
        {
            foreach (var pause in GC.GetGCMemoryInfo().PauseDurations)
            {
                if (pause.Ticks > Interlocked.Read(ref _longestPauseTicks))
                    Interlocked.Exchange(ref _longestPauseTicks, pause.Ticks);
            }

            _ = new CollectionSentinel();
        }
    }
}
