using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace ClusterActors.Benchmarks.Growth;

/// <summary>Logs when new work of this process does not run. Such a pause can cost its nodes their leases.</summary>
/// <remarks>The cause is a garbage collection, a busy machine, or a queue in the thread pool, on which the actors run.</remarks>
internal static partial class PauseWatch
{
    // A shorter interval would add to the idle CPU that the scenario measures.
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    public static void Start() => new Thread(Watch) { IsBackground = true, Name = "pauses" }.Start();

    /// <summary>Returns the seconds of the pause that a line of the log reports, or 0.</summary>
    public static double SecondsIn(string line) =>
        Report().Match(line) is { Success: true } match ? double.Parse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture) : 0;

    private static void Watch()
    {
        using var hasRun = new SemaphoreSlim(0);
        while (true)
        {
            var (began, collected, cpu) = (Stopwatch.GetTimestamp(), GC.GetTotalPauseDuration(), Environment.CpuUsage.TotalTime);
            Thread.Sleep(Interval);
            var queued = ThreadPool.PendingWorkItemCount;
            ThreadPool.QueueUserWorkItem(static signal => signal.Release(), hasRun, preferLocal: false);
            hasRun.Wait();
            var elapsed = Stopwatch.GetElapsedTime(began);
            if (elapsed < 2 * Interval)
                continue;
            var (pause, collection, cores) = (elapsed - Interval, GC.GetTotalPauseDuration() - collected, (Environment.CpuUsage.TotalTime - cpu) / elapsed);
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"The process paused for {pause.TotalSeconds:0.00} s behind {queued} work items. "
                + $"It used {cores:0.0} cores, and collected garbage for {collection.TotalSeconds:0.00} s"));
        }
    }

    [GeneratedRegex(@"The process paused for ([0-9.]+) s")]
    private static partial Regex Report();
}
