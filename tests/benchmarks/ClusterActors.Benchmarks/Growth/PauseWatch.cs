using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace ClusterActors.Benchmarks.Growth;

/// <summary>Logs when this process does not run, because of a garbage collection or a busy machine. Such a pause can cost its nodes their leases.</summary>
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
        while (true)
        {
            var (began, collected) = (Stopwatch.GetTimestamp(), GC.GetTotalPauseDuration());
            Thread.Sleep(Interval);
            var (pause, collection) = (Stopwatch.GetElapsedTime(began) - Interval, GC.GetTotalPauseDuration() - collected);
            if (pause > Interval)
            {
                Console.WriteLine(FormattableString.Invariant(
                    $"The process paused for {pause.TotalSeconds:0.00} s, and collected garbage for {collection.TotalSeconds:0.00} s"));
            }
        }
    }

    [GeneratedRegex(@"The process paused for ([0-9.]+) s")]
    private static partial Regex Report();
}
