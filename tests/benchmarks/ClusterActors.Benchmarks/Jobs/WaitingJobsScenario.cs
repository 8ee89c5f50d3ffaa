using System.Diagnostics;
using System.Globalization;
using ClusterActors.Benchmarks.Failover;
using ClusterActors.Benchmarks.Links;
using static System.FormattableString;

namespace ClusterActors.Benchmarks.Jobs;

/// <summary>Measures what the jobs cost that wait on three instances. The goal is under 5 % of a core each for 100,000 jobs.</summary>
internal static class WaitingJobsScenario
{
    private const double Goal = 0.05;

    // For the fleet to form and to place its partitions, and later for the work that follows the last start.
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(20);

    /// <returns>1 if an instance misses the goal, or the instances do not have all jobs.</returns>
    public static async Task<int> RunAsync(int jobs, int seconds, string? database)
    {
        await using var fleet = new ProbingFleet(new FailoverOptions { PostgreSql = database }, WaitingJobsApplication.Command);
        await fleet.StartAsync();
        await Task.Delay(SettleTime);
        var idle = await MeasureAsync(fleet, Math.Min(seconds, 30));
        var started = Stopwatch.StartNew();
        await AskAsync(fleet, index: 0, jobs);
        Console.WriteLine(Invariant($"Started {jobs} jobs in {started.Elapsed.TotalSeconds:0} s."));
        await Task.Delay(SettleTime);
        var cores = await MeasureAsync(fleet, seconds);

        var found = 0;
        Console.WriteLine("instance  running  waiting  % of a core  without jobs  memory in MB");
        foreach (var (index, instance) in fleet.Instances.Index())
        {
            var (running, waiting) = await AskAsync(fleet, index, jobs: 0);
            found += running + waiting;
            instance.Refresh();
            Console.Write(Invariant($"{ProbingFleet.NameOf(index),-8} {running,8} {waiting,8} "));
            Console.WriteLine(Invariant($"{100 * cores[index],12:0.0} {100 * idle[index],13:0.0} {instance.WorkingSet64 >> 20,13}"));
        }

        Console.WriteLine(Invariant($"The goal is under {100 * Goal:0} % of a core for each instance."));
        if (found != jobs)
            Console.WriteLine(Invariant($"The instances have {found} of {jobs} jobs, so the figures do not count."));
        return found == jobs && cores.Max() < Goal ? 0 : 1;
    }

    /// <summary>Returns how many cores each instance uses on average.</summary>
    private static async Task<double[]> MeasureAsync(ProbingFleet fleet, int seconds)
    {
        double[] before = [.. fleet.Instances.Select(instance => ProcessCpu.Seconds(instance.Id))];
        var started = Stopwatch.StartNew();
        await Task.Delay(TimeSpan.FromSeconds(seconds));
        return [.. fleet.Instances.Select((instance, index) => (ProcessCpu.Seconds(instance.Id) - before[index]) / started.Elapsed.TotalSeconds)];
    }

    private static async Task<(int Running, int Waiting)> AskAsync(ProbingFleet fleet, int index, int jobs)
    {
        await fleet.Instances[index].StandardInput.WriteLineAsync(Invariant($"{jobs}"));
        for (var started = Stopwatch.StartNew(); started.Elapsed < StartTimeout && !fleet.Instances[index].HasExited; await Task.Delay(100))
        {
            while (fleet.Log.TryDequeue(out var output))
            {
                if (output.Line.Split(' ') is [_, WaitingJobsApplication.AnswerMark, var running, var waiting])
                    return (int.Parse(running, CultureInfo.InvariantCulture), int.Parse(waiting, CultureInfo.InvariantCulture));
                if (output.Line.Split(' ') is [_, "warn:" or "fail:" or "crit:", ..])
                    Console.WriteLine(output.Line);
            }
        }

        throw new InvalidOperationException($"{ProbingFleet.NameOf(index)} has ended, or has not answered within {StartTimeout.TotalMinutes} minutes.");
    }
}
