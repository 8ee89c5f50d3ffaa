using System.Diagnostics;
using System.Globalization;

namespace ClusterActors.Benchmarks.Width;

/// <summary>Work that can be repeated.</summary>
/// <param name="Run">Does it once.</param>
/// <param name="Operations">How many operations that counts as.</param>
internal sealed record Load(Func<Task> Run, int Operations = 1)
{
    /// <summary>Returns the bytes so far, if those are the cost. Otherwise the cost is CPU time.</summary>
    public Func<double>? Bytes { get; init; }

    /// <summary>Ends its readers, pages and jobs.</summary>
    public Func<Task> End { get; init; } = () => Task.CompletedTask;
}

/// <summary>Measures rows, and prints a line for each size: what was measured, the ratio, the goal and the verdict.</summary>
/// <param name="turns">The turns of each side that count.</param>
/// <param name="database">The process of PostgreSQL, whose CPU and that of its children count too.</param>
internal sealed class Meter(int turns, int? database)
{
    /// <summary>What one operation has cost, and the bytes that it has written to files.</summary>
    private readonly record struct Cost(double Amount, double Written);

    private static readonly TimeSpan TurnLength = TimeSpan.FromMilliseconds(60);
    private static readonly TimeSpan QuietTime = TimeSpan.FromMilliseconds(15);

    public async Task CompareAsync(Row row)
    {
        foreach (var size in row.Sizes)
        {
            var (feature, floor) = (await row.Feature(size), await row.Floor(size));
            List<(Cost Feature, Cost Floor)> pairs = [];
            for (var turn = 0; turn <= turns; turn++)
                pairs.Add((await CostAsync(feature), await CostAsync(floor)));
            await feature.End();
            await floor.End();

            // The first pair has compiled the code.
            pairs.RemoveAt(0);
            Print(row, size, pairs.ConvertAll(pair => (pair.Feature.Amount, pair.Floor.Amount)), feature.Bytes is null ? "us" : "B");
            if (row.IsTotal)
                Print(row, size, pairs.ConvertAll(pair => (pair.Feature.Written, pair.Floor.Written)), "B written");
        }
    }

    private static void Print(Row row, int size, List<(double Feature, double Floor)> pairs, string unit)
    {
        if (row.IsTotal)
            pairs = [(pairs.Average(pair => pair.Feature), pairs.Average(pair => pair.Floor))];
        var ratio = Median(pairs.Select(pair => pair.Feature / pair.Floor));
        var costs = $"{Median(pairs.Select(pair => pair.Feature)):N1} against {Median(pairs.Select(pair => pair.Floor)):N1}";
        var subject = row.Subject.Replace("#", $"{size:N0}", StringComparison.Ordinal);
        var goal = row.Goal is null ? "none" : $"<= {row.Goal}x";
        var verdict = ratio > row.Goal ? "missed" : "met";
        Console.WriteLine($"{row.Name}: {subject}, {costs} {unit}|{ratio:F2}x|{goal}|{verdict}");
    }

    private static double Median(IEnumerable<double> values) => values.Order().ToList() is var sorted ? sorted[sorted.Count / 2] : 0;

    /// <summary>Returns a word of a process's file in <c>/proc</c>.</summary>
    private static double NumberOf(string process, string file, int word)
    {
        try
        {
            return double.Parse(File.ReadAllText($"/proc/{process}/{file}").Split()[word], CultureInfo.InvariantCulture);
        }
        catch (IOException)
        {
            // The process has just exited. That spoils one turn, which the median leaves out.
            return 0;
        }
    }

    /// <summary>Waits for the work that follows the last reply, such as the confirmations of one-way calls.</summary>
    private static async Task UntilQuietAsync()
    {
        TimeSpan before;
        do
        {
            before = Environment.CpuUsage.TotalTime;
            await Task.Delay(QuietTime);
        }
        while (Environment.CpuUsage.TotalTime - before > QuietTime / 10);
    }

    private string[] DatabaseProcesses() =>
        database is null ? [] : File.ReadAllText($"/proc/{database}/task/{database}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private double CpuMicroseconds() =>
        Environment.CpuUsage.TotalTime.TotalMicroseconds + DatabaseProcesses().Sum(process => NumberOf(process, "schedstat", word: 0) / 1000);

    private double WrittenBytes() => DatabaseProcesses().Append("self").Sum(process => NumberOf(process, "io", word: 3));

    private async Task<Cost> CostAsync(Load load)
    {
        var total = load.Bytes ?? CpuMicroseconds;
        var (written, before, started, runs) = (WrittenBytes(), total(), Stopwatch.GetTimestamp(), 0);
        for (; runs == 0 || Stopwatch.GetElapsedTime(started) < TurnLength; runs++)
            await load.Run();
        await UntilQuietAsync();
        return new((total() - before) / runs / load.Operations, (WrittenBytes() - written) / runs / load.Operations);
    }
}

/// <summary>Counts what reaches readers, pages, rooms and projections. One load runs at a time.</summary>
internal static class Arrivals
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private static TaskCompletionSource _all = new();
    private static int _missing;

    /// <summary>Runs an action, and waits for the arrivals that it causes.</summary>
    public static async Task AfterAsync(int count, Func<Task> action)
    {
        _all = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref _missing, count);
        await action();
        if (count > 0)
            await _all.Task.WaitAsync(Timeout);
    }

    public static void Note()
    {
        if (Interlocked.Decrement(ref _missing) == 0)
            _all.SetResult();
    }
}
