using System.Diagnostics;
using System.Globalization;
using ClusterActors.RoomSimulation.Tests.Checks;
using ClusterActors.RoomSimulation.Tests.Engine;
using ClusterActors.RoomSimulation.Tests.Fleet;

namespace ClusterActors.RoomSimulation.Tests;

/// <summary>The command line of the simulation. It exits with 1 if a seed has failed, or a search has missed a rare path.</summary>
internal static class Program
{
    /// <summary>The number of seeds that CI runs. A search of that many must reach every rare path.</summary>
    public const int DefaultSeeds = 220;

    /// <summary>So many at the end of those are about tables.</summary>
    public const int TableSeeds = 40;

    public const string UntilFailure = "--until-failure";

    private const string Usage = $"""
        Give seeds or ranges of seeds, such as 7 or 1-1000.
        A seed prints its history. A range prints each failure, and the history of the first.
        With {UntilFailure}, a range ends at its first failure.
        """;

    private static long _seed;

    public static int Main(string[] args)
    {
        Determinism.Begin();
        var ranges = args.Where(arg => arg != UntilFailure).Select(arg => arg.Split('-').Select(SeedOf).ToArray()).ToList();
        if (ranges.Count == 0 || ranges.Exists(range => range.Length > 2 || range[0] < 0 || range[^1] < range[0]))
        {
            Console.Error.WriteLine(Usage);
            return 2;
        }

        AppDomain.CurrentDomain.UnhandledException += (_, _) => Console.WriteLine($"seed {_seed}: The process has crashed.");
        return Task.Run(async () =>
        {
            var exitCode = 0;
            foreach (var range in ranges)
                exitCode |= await (range is [var seed] ? ShowAsync(seed) : SearchAsync(range[0], range[1], args.Contains(UntilFailure)));
            return exitCode;
        }).GetAwaiter().GetResult();
    }

    private static long SeedOf(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seed) ? seed : -1;

    private static async Task<int> ShowAsync(long seed)
    {
        var outcome = await Simulation.RunAsync(_seed = seed, keepsJournal: true);
        Console.WriteLine(string.Join(Environment.NewLine, outcome.Journal));
        Console.WriteLine($"seed {seed}, after {outcome.Steps} steps: {outcome.Violation ?? "All guarantees have held."}");
        return outcome.Violation is null ? 0 : 1;
    }

    private static async Task<int> SearchAsync(long first, long last, bool untilFailure)
    {
        var started = Stopwatch.GetTimestamp();
        var (steps, time, effects) = (0L, 0L, 0L);
        List<long> failed = [];
        var paths = Enum.GetValues<RarePath>().Cast<Enum>().Concat(Enum.GetValues<Moment>().Cast<Enum>()).ToDictionary(path => path, _ => 0);
        for (_seed = first; _seed <= last && !(untilFailure && failed.Count > 0); _seed++)
        {
            var outcome = await Simulation.RunAsync(_seed, keepsJournal: false);
            (steps, time, effects) = (steps + outcome.Steps, time + outcome.Duration, effects + outcome.Effects);
            foreach (var path in outcome.Paths)
                paths[path]++;
            if (outcome.Violation is null)
                continue;
            failed.Add(_seed);
            Console.WriteLine($"seed {_seed}, after {outcome.Steps} steps: {outcome.Violation}");
        }

        var seeds = _seed - first;
        if (failed is [var seed, ..])
            await ShowAsync(seed);
        Console.WriteLine($"Seeds by rare path: {string.Join(", ", paths.Select(path => $"{path.Key} {path.Value}"))}");
        var missed = paths.Where(path => path.Value == 0 && seeds >= DefaultSeeds).Select(path => path.Key).ToList();
        if (missed.Count > 0)
            Console.WriteLine($"No seed has reached {string.Join(", ", missed)}. Change the plans or the faults so that some do.");
        Console.WriteLine($"{seeds} seeds, {failed.Count} failed: {steps} steps, {effects} effects, {time / 1000} simulated seconds, "
            + $"in {Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s");
        return failed.Count + missed.Count == 0 ? 0 : 1;
    }
}
