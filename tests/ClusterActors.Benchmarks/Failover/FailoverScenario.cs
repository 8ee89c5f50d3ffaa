using System.Diagnostics;
using System.Text;
using ClusterActors.Benchmarks.Fleets;
using ClusterActors.Protocol.Partitions;
using static System.FormattableString;

namespace ClusterActors.Benchmarks.Failover;

/// <summary>Measures how long rooms and keys pause when one of three instances of a web application is lost or stops.</summary>
internal sealed class FailoverScenario(FailoverOptions options, ProbingFleet fleet, string name)
{
    private const int BusyProcesses = 8;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500);

    private int _caller;

    // A planned move is short, so only frequent calls meet it.
    private int Interval => name == "move" ? 20 : 100;

    /// <summary>Prints one line of <c>key=value</c> per event. Times are in seconds.</summary>
    public static async Task<int> RunAsync(FailoverOptions options)
    {
        foreach (var name in options.Events)
        {
            await using var fleet = new ProbingFleet(name == "large" ? options with { Arguments = [.. options.Arguments, "--valueBytes=1000000"] } : options);
            var scenario = new FailoverScenario(options, fleet, name);
            try
            {
                var store = options.PostgreSql is null ? "embedded" : "postgresql";
                Console.WriteLine(Invariant($"event={name} store={store} lease={options.Lease} {await scenario.MeasureAsync()}"));
            }
            catch (Exception failure) when (failure is TimeoutException or Client.FleetException)
            {
                scenario.ShowLog(fleet.Log.FirstOrDefault().At);
                await Console.Error.WriteLineAsync($"failover, {name}: {failure.Message}");
                return 1;
            }
        }

        return 0;
    }

    private static string Longest(IEnumerable<ProbeReport> reports, Func<ProbeReport, double[]> pauses, Func<int, bool> counts) =>
        reports.SelectMany(report => pauses(report).Where((_, index) => counts(index))).Max(pause => (double?)pause) is { } longest
            ? Invariant($"{longest:0.00}")
            : "-";

    private async Task<string> MeasureAsync()
    {
        var leader = await fleet.StartAsync();
        var victim = name == "large" || name.EndsWith("-other", StringComparison.Ordinal) ? (leader + 1) % 3 : leader;
        _caller = (leader + 2) % 3;
        var (homes, primaries) = await SettleAsync();
        var (process, at) = (fleet.Instances[victim].Id, Stopwatch.GetTimestamp());
        var result = name switch
        {
            "busy" => await BesideBusyProcessesAsync(homes),
            "large" => await CatchUpAsync(victim),
            _ => await InterruptAsync(process, homes, primaries, ProbingFleet.NameOf(victim)),
        };
        if (options.ShowsTimeline)
            ShowLog(at);
        return result;
    }

    /// <summary>Waits until every instance has rooms and partitions, and none has moved for two seconds. Returns where each room and key is.</summary>
    private async Task<(RoomHome?[] Homes, string?[] Primaries)> SettleAsync()
    {
        var (homes, primaries) = (Array.Empty<RoomHome?>(), Array.Empty<string?>());
        for (var (started, calm) = (Stopwatch.StartNew(), 0); calm < 4; await Task.Delay(Poll))
        {
            if (started.Elapsed > Timeout)
                throw new TimeoutException("The rooms and partitions did not settle.");
            var (report, partitions) = (await fleet.ReportAsync(_caller, Interval), (await fleet.DataAsync()).Partitions);
            string?[] placed =
            [
                .. report.Homes.Select((_, index) => Encoding.UTF8.GetBytes(ProbingApplication.KeyOf(index)))
                    .Select(key => partitions.Count == 0 ? null : partitions[FleetPartitions.Of(key, partitions.Count)].Primary),
            ];
            var isSpread = !report.Homes.Contains(null) && report.Homes.DistinctBy(home => home!.Process).Count() == 3
                && (options.PostgreSql is not null || (partitions.Count > 0 && partitions.All(one => one.Move is null && one.Holders.Count() == 3)));
            calm = isSpread && report.Homes.SequenceEqual(homes) && placed.SequenceEqual(primaries) ? calm + 1 : 0;
            (homes, primaries) = (report.Homes, placed);
        }

        await fleet.ReportAsync(_caller, Interval);
        return (homes, primaries);
    }

    private async Task<string> InterruptAsync(int process, RoomHome?[] homes, string?[] primaries, string node)
    {
        NodeUnderTest.Send(process, name.Split('-')[0] switch { "kill" => Signal.Kill, "freeze" => Signal.Stop, _ => Signal.Terminate });
        List<ProbeReport> reports = [];
        for (var (started, calm) = (Stopwatch.StartNew(), 0); calm < 3;)
        {
            if (started.Elapsed > Timeout)
                throw new TimeoutException("The rooms and keys did not all reply again.");
            await Task.Delay(Poll);
            reports.Add(await fleet.ReportAsync(_caller, Interval));
            calm = reports[^1].Waiting < Poll.TotalSeconds && reports[^1].Homes.All(home => home!.Process != process) ? calm + 1 : 0;
        }

        var restarted = homes.Where((home, index) => home!.Process != process && home != reports[^1].Homes[index]).Count();
        return $"its_rooms={Longest(reports, report => report.RoomPauses, index => homes[index]!.Process == process)} "
            + $"its_keys={Longest(reports, report => report.KeyPauses, index => primaries[index] == node)} "
            + $"other_rooms={Longest(reports, report => report.RoomPauses, index => homes[index]!.Process != process)} "
            + $"other_keys={Longest(reports, report => report.KeyPauses, index => primaries[index] != node)} "
            + Invariant($"other_rooms_restarted={restarted}");
    }

    /// <summary>Returns the longest put before an instance is killed, while it is away, and after its restart.</summary>
    private async Task<string> CatchUpAsync(int victim)
    {
        var before = await LongestPutAsync(10);
        NodeUnderTest.Send(fleet.Instances[victim].Id, Signal.Kill);
        var away = await LongestPutAsync(10);
        fleet.Start(victim);
        return $"before={before} away={away} restarted={await LongestPutAsync(30)}";

        async Task<string> LongestPutAsync(int seconds)
        {
            await Task.Delay(TimeSpan.FromSeconds(seconds));
            return Longest([await fleet.ReportAsync(_caller, Interval)], report => report.KeyPauses, _ => true);
        }
    }

    private async Task<string> BesideBusyProcessesAsync(RoomHome?[] homes)
    {
        var (before, started) = (await fleet.DataAsync(), Stopwatch.GetTimestamp());
        string[] arguments = [Invariant($"{options.Seconds}"), "sha1sum", "/dev/zero"];
        Process[] busy = [.. Enumerable.Range(0, BusyProcesses).Select(_ => Process.Start("timeout", arguments))];
        foreach (var process in busy)
        {
            await process.WaitForExitAsync();
            process.Dispose();
        }

        var (report, after) = (await fleet.ReportAsync(_caller, Interval), await fleet.DataAsync());
        var moved = before.Partitions.Zip(after.Partitions).Count(pair => pair.First.Primary != pair.Second.Primary);
        var warnings = fleet.Log.Count(entry => entry.At > started && entry.Line.Contains(" warn: ", StringComparison.Ordinal));
        return Invariant($"seconds={options.Seconds} leader_changed={(before.Leader == after.Leader ? 0 : 1)} partitions_moved={moved} ")
            + Invariant($"rooms_restarted={homes.Zip(report.Homes).Count(pair => pair.First != pair.Second)} warnings={warnings} ")
            + $"rooms={Longest([report], one => one.RoomPauses, _ => true)} keys={Longest([report], one => one.KeyPauses, _ => true)}";
    }

    private void ShowLog(long since)
    {
        foreach (var (at, line) in fleet.Log.Where(entry => entry.At >= since))
            Console.WriteLine(Invariant($"{Stopwatch.GetElapsedTime(since, at).TotalSeconds,7:0.000} {line}"));
    }
}
