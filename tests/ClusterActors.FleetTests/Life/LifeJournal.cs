using System.Collections.Concurrent;
using System.Diagnostics;

namespace ClusterActors.FleetTests.Life;

/// <summary>The steps of a run and the guarantees that it has seen broken. Thread-safe.</summary>
internal sealed class LifeJournal
{
    private const int MaxViolations = 20;

    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(10);

    // The test's output appears only at its end, so a long run can also write to a file.
    private readonly string? _file = Environment.GetEnvironmentVariable("CLUSTERACTORS_LIFE_LOG");
    private readonly Lock _fileLock = new();
    private readonly ConcurrentQueue<string> _steps = new();
    private readonly ConcurrentQueue<string> _violations = new();

    public void Step(string text)
    {
        var line = Timed(text);
        _steps.Enqueue(line);
        if (string.IsNullOrEmpty(_file))
            return;
        lock (_fileLock)
            File.AppendAllLines(_file, [line]);
    }

    /// <summary>Records a violation, which fails the next wait.</summary>
    public void Require(bool holds, string violation)
    {
        if (!holds && _violations.Count < MaxViolations)
            _violations.Enqueue(Timed(violation));
    }

    /// <summary>Waits until a function reports no problem.</summary>
    public Task UntilAsync(Func<Task<string?>> findProblem)
    {
        string? problem = null;
        var silence = Stopwatch.StartNew();
        return Eventually.HoldsAsync(
            async () =>
            {
                problem = await findProblem();
                AssertNoViolation();
                if (problem is not null && silence.Elapsed > ReportInterval)
                {
                    Step($"  waiting: {problem}");
                    silence.Restart();
                }

                return problem is null;
            },
            () => problem!);
    }

    public Task UntilAsync(Func<string?> findProblem) => UntilAsync(() => Task.FromResult(findProblem()));

    public void AssertNoViolation() => Assert.True(_violations.IsEmpty, string.Join('\n', _violations));

    public override string ToString() => string.Join('\n', _steps);

    private static string Timed(string text) => $"{TimeProvider.System.GetUtcNow():HH:mm:ss.fff} {text}";
}
