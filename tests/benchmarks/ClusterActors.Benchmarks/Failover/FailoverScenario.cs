using System.Diagnostics;
using System.Text;
using ClusterActors.Benchmarks.Fleets;
using ClusterActors.Protocol.Partitions;
using static System.FormattableString;

namespace ClusterActors.Benchmarks.Failover;

/// <summary>Measures how long rooms and keys pause when one of three instances of a web application is lost or stops.</summary>
internal sealed class FailoverScenario(FailoverOptions options, ProbingFleet fleet, string name)
{
    /// <summary>Where the rooms and partitions are.</summary>
    /// <param name="Homes">The object of each room.</param>
    /// <param name="Primaries">The primary of each partition; empty on PostgreSQL.</param>
    private sealed record Layout(RoomHome?[] Homes, string?[] Primaries)
    {
        public string? PrimaryOf(string key) => Primaries.Length == 0 ? null : Primaries[FleetPartitions.Of(Encoding.UTF8.GetBytes(key), Primaries.Length)];
    }

    private const int BusyProcesses = 8;

    // A room that needs the lost instance waits for about one lease, and the others for a small part of one.
    private const double PausedAfterLeases = 0.5;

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
        var layout = await SettleAsync();
        var at = Stopwatch.GetTimestamp();
        var result = name switch
        {
            "busy" => await BesideBusyProcessesAsync(layout.Homes),
            "large" => await CatchUpAsync(victim),
            _ => await InterruptAsync(victim, layout),
        };
        if (options.ShowsTimeline)
            ShowLog(at);
        return result;
    }

    /// <summary>Waits until every instance has rooms and partitions, and none has moved for two seconds.</summary>
    private async Task<Layout> SettleAsync()
    {
        var layout = new Layout([], []);
        for (var (started, calm) = (Stopwatch.StartNew(), 0); calm < 4; await Task.Delay(Poll))
        {
            if (started.Elapsed > Timeout)
                throw new TimeoutException("The rooms and partitions did not settle.");
            var report = await fleet.ReportAsync(_caller, Interval);
            var partitions = (await fleet.DataAsync()).Partitions;
            var next = new Layout(report.Homes, [.. partitions.Select(partition => partition.Primary)]);
            var isSpread = !report.Homes.Contains(null) && report.Homes.DistinctBy(home => home!.Process).Count() == 3
                && (options.PostgreSql is not null || (partitions.Count > 0 && partitions.All(one => one.Move is null && one.Holders.Count() == 3)));
            calm = isSpread && next.Homes.SequenceEqual(layout.Homes) && next.Primaries.SequenceEqual(layout.Primaries) ? calm + 1 : 0;
            layout = next;
        }

        await fleet.ReportAsync(_caller, Interval);
        return layout;
    }

    private async Task<string> InterruptAsync(int victim, Layout before)
    {
        var process = fleet.Instances[victim].Id;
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

        var rooms = Enumerable.Range(0, ProbingApplication.Count).ToList();
        var paused = rooms.Count(room => reports.Exists(report => report.RoomPauses[room] >= options.Lease * PausedAfterLeases));
        var restarted = rooms.Count(room => IsUnaffected(room) && before.Homes[room] != reports[^1].Homes[room]);
        return $"its_rooms={Longest(reports, report => report.RoomPauses, RanThere)} "
            + $"its_records={Longest(reports, report => report.RoomPauses, room => !RanThere(room) && SavedThere(room))} "
            + $"its_keys={Longest(reports, report => report.KeyPauses, KeyWasThere)} "
            + $"other_rooms={Longest(reports, report => report.RoomPauses, IsUnaffected)} "
            + $"other_keys={Longest(reports, report => report.KeyPauses, key => !KeyWasThere(key))} "
            + Invariant($"rooms={rooms.Count} ran_there={rooms.Count(RanThere)} paused={paused} other_rooms_restarted={restarted}");

        bool RanThere(int room) => before.Homes[room]!.Process == process;

        bool SavedThere(int room) => before.PrimaryOf(ProbeRoom.RecordKeyOf(ProbingApplication.KeyOf(room))) == ProbingFleet.NameOf(victim);

        bool IsUnaffected(int room) => !RanThere(room) && !SavedThere(room);

        bool KeyWasThere(int key) => before.PrimaryOf(ProbingApplication.KeyOf(key)) == ProbingFleet.NameOf(victim);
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
