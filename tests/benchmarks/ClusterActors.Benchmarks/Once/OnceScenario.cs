using System.Diagnostics;
using System.Text.Json;
using ClusterActors.Benchmarks.Failover;
using ClusterActors.Benchmarks.Links;
using Npgsql;
using static System.FormattableString;

namespace ClusterActors.Benchmarks.Once;

/// <param name="Size">The number of keys in one room, and of existing rooms. A hundredth of it is the number of watchers, and of saves per second.</param>
/// <param name="Rounds">How often the two sides of a ratio take turns.</param>
/// <param name="Seconds">The length of one turn.</param>
internal sealed record OnceOptions(int Size = 100_000, int Rounds = 5, int Seconds = 2)
{
    public static OnceOptions? Parse(string[] options) => NumberOptions.Read(options, new OnceOptions(), (read, name, number) => name switch
    {
        "--size" when number >= 100 => read with { Size = number },
        "--rounds" => read with { Rounds = number },
        "--seconds" => read with { Seconds = number },
        _ => null,
    });
}

/// <summary>Measures what keys, access rules and projections cost, on three instances with the embedded store. The rows go to PostgreSQL.</summary>
internal sealed class OnceScenario(OnceOptions options, ProbingFleet fleet, NpgsqlDataSource rows)
{
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(5);

    private int _caller;
    private int _missed;

    /// <returns>1 if a figure misses its goal.</returns>
    public static async Task<int> RunAsync(string database, OnceOptions options)
    {
        var schema = $"once_{Guid.NewGuid():N}";
        var connectionString = $"{database};Search Path={schema};GSS Encryption Mode=Disable";
        await using var rows = NpgsqlDataSource.Create(connectionString);
        await ExecuteAsync(rows, $"CREATE SCHEMA {schema}; {TallyRows.Table}");
        try
        {
            List<string> arguments = [$"--rows={connectionString}"];
            await using var fleet = new ProbingFleet(new FailoverOptions { Arguments = arguments }, OnceApplication.Command);

            // The leader makes the calls, so that the crash hits another instance.
            var scenario = new OnceScenario(options, fleet, rows) { _caller = await fleet.StartAsync() };
            await Task.Delay(SettleTime);
            await scenario.CompareRatesAsync();
            await scenario.MeasureLagAsync();
            await scenario.CompareWatchersAsync();
            await scenario.CompareFullRoomAsync();
            await scenario.AskAsync($"create {options.Size}");
            arguments.Add(OnceApplication.ProjectExisting);
            await scenario.MeasureDeliveryAsync();
            return scenario._missed == 0 ? 0 : 1;
        }
        finally
        {
            await ExecuteAsync(rows, $"DROP SCHEMA {schema} CASCADE");
        }
    }

    private static async Task<object?> ExecuteAsync(NpgsqlDataSource rows, string sql)
    {
        await using var command = rows.CreateCommand(sql);
        return await command.ExecuteScalarAsync();
    }

    private static double Median(IEnumerable<double> values) => Percentile(values, 0.5);

    private static double Percentile(IEnumerable<double> values, double share)
    {
        double[] sorted = [.. values.Order()];
        return sorted[(int)(sorted.Length * share)];
    }

    private async Task CompareRatesAsync()
    {
        var rates = Enum.GetValues<CallKind>().ToDictionary(kind => kind, _ => new List<double>());

        // The first two rounds only warm up.
        for (var round = -2; round < options.Rounds; round++)
        {
            foreach (var (kind, measured) in rates)
                measured.AddRange((await AskAsync($"rate {kind} {options.Seconds}")).Where(_ => round >= 0));
        }

        Compare("calls with a random key, per second", CallKind.RandomKey, 0.85);
        Compare("calls with a key of command, per second", CallKind.CommandKey, 0.85);
        Compare("saves with a projection, per second", CallKind.Projected, 0.8);

        void Compare(string what, CallKind kind, double goal)
        {
            var ratio = Median(rates[kind].Zip(rates[CallKind.Plain], (with, without) => with / without));
            Report(what, $"{ratio:0.00}x", $"{goal}x", ratio >= goal, $"{Median(rates[kind]):0} against {Median(rates[CallKind.Plain]):0}");
        }
    }

    private async Task MeasureLagAsync()
    {
        var perSecond = options.Size / 100;
        var seconds = options.Rounds * options.Seconds;
        var rate = (await AskAsync($"pace {perSecond} {seconds}"))[0];
        var delivered = $"SELECT sum(count)::int FROM tallies WHERE id LIKE '{RowLags.Prefix}%'";
        await UntilAsync(async () => await ExecuteAsync(rows, delivered) as int? == perSecond * seconds);
        var lags = new List<double>();
        for (var index = 0; index < fleet.Instances.Count; index++)
            lags.AddRange(await AskAsync($"lags", index));
        var slow = Percentile(lags, 0.99);
        Report("lag of the rows, 99th percentile", $"{slow:0.000} s", $"1 s", slow <= 1, $"median {Median(lags):0.000} s; {lags.Count} saves at {rate:0}/s");
    }

    private async Task CompareWatchersAsync()
    {
        var watchers = (await AskAsync($"watch {options.Size / 100}"))[0];
        var changes = 25 * options.Seconds;
        var rounds = new List<(double Guarded, double Plain)>();
        for (var round = -1; round < options.Rounds; round++)
            rounds.Add((await CpuPerChangeAsync(isGuarded: true), await CpuPerChangeAsync(isGuarded: false)));
        await AskAsync($"unwatch");
        rounds.RemoveAt(0);
        var guarded = rounds.Average(round => round.Guarded);
        var plain = rounds.Average(round => round.Plain);
        Report(
            "CPU per change with access rules", $"{guarded / plain:0.00}x", $"1.2x", guarded <= 1.2 * plain,
            $"{1000 * guarded:0.0} against {1000 * plain:0.0} ms; {watchers} watchers");

        async Task<double> CpuPerChangeAsync(bool isGuarded)
        {
            var before = fleet.Instances.Sum(instance => ProcessCpu.Seconds(instance.Id));
            await AskAsync($"change {isGuarded} {changes}");
            return (fleet.Instances.Sum(instance => ProcessCpu.Seconds(instance.Id)) - before) / changes;
        }
    }

    private async Task CompareFullRoomAsync()
    {
        var saves = await AskAsync($"keys {options.Size}");
        Report(
            "a save in a room full of keys", $"{saves[0] / saves[1]:0.00}x", $"1.2x", saves[0] <= 1.2 * saves[1],
            $"{1000 * saves[0]:0.00} against {1000 * saves[1]:0.00} ms; {options.Size} keys");

        var victim = (int)saves[2];
        fleet.Instances[victim].Kill();
        await fleet.Instances[victim].WaitForExitAsync();
        var first = await AskAsync($"recover");
        var later = first[0] - first[1];
        Report("its first call after a crash, later by", $"{later:0.00} s", $"0.5 s", later <= 0.5, $"{first[0]:0.00} against {first[1]:0.00} s");
        fleet.Start(victim);
        await Task.Delay(SettleTime);
    }

    /// <summary>Restarts the fleet, which then finds a new projection.</summary>
    private async Task MeasureDeliveryAsync()
    {
        foreach (var instance in fleet.Instances)
        {
            instance.Kill();
            await instance.WaitForExitAsync();
        }

        var started = Stopwatch.StartNew();
        for (var index = 0; index < 3; index++)
            fleet.Start(index);
        var samples = new List<(double Seconds, long Rows, long Megabytes)>();
        await UntilAsync(async () =>
        {
            var count = (long)(await ExecuteAsync(rows, "SELECT count(*) FROM tallies WHERE id LIKE 'existing-%'"))!;
            samples.Add((started.Elapsed.TotalSeconds, count, fleet.Instances.TakeLast(3).Sum(MegabytesOf)));
            return count == options.Size;
        });

        var first = samples.First(sample => sample.Rows > 0);
        var quarter = samples.First(sample => sample.Rows >= options.Size / 4);
        var last = samples[^1];
        Report(
            "delivering existing rooms, with the start", $"{last.Seconds:0.0} s", $"60 s", last.Seconds <= 60,
            $"{last.Rows} rooms; first row at {first.Seconds:0.0} s; all instances had {quarter.Megabytes} MB at a quarter and {last.Megabytes} MB at the end");

        static long MegabytesOf(Process instance)
        {
            instance.Refresh();
            return instance.WorkingSet64 >> 20;
        }
    }

    private void Report(string what, FormattableString figure, FormattableString goal, bool isMet, FormattableString detail)
    {
        _missed += isMet ? 0 : 1;
        Console.WriteLine($"{what,-42} {Invariant(figure),8}  goal {Invariant(goal),-6} {(isMet ? "met" : "MISSED"),-7} {Invariant(detail)}");
    }

    private async Task UntilAsync(Func<Task<bool>> condition)
    {
        for (var started = Stopwatch.StartNew(); !await condition(); await Task.Delay(500))
        {
            if (started.Elapsed > StepTimeout)
                throw new TimeoutException($"The rows are not complete after {StepTimeout.TotalMinutes} minutes.\n{string.Join('\n', fleet.Log.TakeLast(20))}");
        }
    }

    private async Task<double[]> AskAsync(FormattableString step, int? index = null)
    {
        var instance = fleet.Instances[index ?? _caller];
        await instance.StandardInput.WriteLineAsync(Invariant(step));
        for (var started = Stopwatch.StartNew(); started.Elapsed < StepTimeout && !instance.HasExited; await Task.Delay(10))
        {
            while (fleet.Log.TryDequeue(out var output))
            {
                if (output.Line.Split(' ') is [_, OnceApplication.AnswerMark, var figures])
                    return JsonSerializer.Deserialize<double[]>(figures)!;
                if (output.Line.Split(' ') is [_, "fail:" or "crit:", ..])
                    Console.Error.WriteLine(output.Line);
            }
        }

        throw new InvalidOperationException($"The instance has ended, or has not finished \"{step}\" within {StepTimeout.TotalMinutes} minutes.");
    }
}
