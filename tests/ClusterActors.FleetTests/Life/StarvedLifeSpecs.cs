using System.Diagnostics;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Life;

/// <summary>Fleets on the embedded store, whose four processes get too little CPU to keep their leases while clients use them.</summary>
public sealed class StarvedLifeSpecs(ITestOutputHelper output)
{
    // The processes run in turn. Each waits for longer than a lease, and the whole lasts until Akka's split-brain resolver may act.
    private const int Turns = 16;
    private static readonly TimeSpan Turn = TimeSpan.FromSeconds(0.4);
    private static readonly TimeSpan BetweenTurns = TimeSpan.FromSeconds(1);

    // Long enough for the others to elect a leader and to remove a member.
    private static readonly TimeSpan LeaderDelay = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan MaxRecovery = TimeSpan.FromSeconds(30);

    // A fleet that fails again within two leases has not recovered.
    private static readonly TimeSpan Stable = TimeSpan.FromSeconds(10);

    private readonly LifeJournal _journal = new();

    // The checks alone can take many seconds on a busy machine, so only the soak tests have the short limit.
    [SkippableFact]
    public Task A_starved_fleet_of_web_applications_recovers_by_itself() => RecoversAsync(seed: 2, Eventually.Limit);

    [SkippableTheory]
    [InlineData(2)] // web applications
    [InlineData(4)] // consoles with three voters
    [InlineData(8)] // consoles with one manager
    [Trait("Category", "Soak")]
    public Task A_starved_fleet_recovers_by_itself_within_30_seconds(int seed) => RecoversAsync(seed, MaxRecovery);

    private static int CountLostLeaders(LifeFleet fleet) => fleet.Nodes.Sum(node => node.Process.Find("lost management authority").Count);

    private static async Task StarveAsync(LifeFleet fleet, LifeRun leader)
    {
        foreach (var node in fleet.Nodes)
            node.Process.Send(Signal.Stop);
        for (var turn = 0; turn < Turns; turn++)
        {
            var process = fleet.Nodes[turn % fleet.Nodes.Count].Process;
            process.Send(Signal.Continue);
            await Task.Delay(Turn);
            process.Send(Signal.Stop);
            await Task.Delay(BetweenTurns);
        }

        // The former leader gets the CPU back last.
        foreach (var node in fleet.Nodes.Except([leader]))
            node.Process.Send(Signal.Continue);
        await Task.Delay(LeaderDelay);
        leader.Process.Send(Signal.Continue);
    }

    private async Task RecoversAsync(int seed, TimeSpan limit)
    {
        Requires.Linux("signals and /proc");
        await using var fleet = new LifeFleet(LifePlan.Of(seed, episodes: 0), database: null, _journal);
        await using var load = new LifeLoad(fleet, _journal) { Pause = TimeSpan.FromMilliseconds(200) };
        using var checks = new LifeChecks(fleet, _journal);
        try
        {
            _journal.Step($"{fleet.Plan}");
            fleet.LaunchAll();
            await WorksAsync();
            var lostBefore = CountLostLeaders(fleet);

            await StarveAsync(fleet, await checks.FindLeaderAsync());
            _journal.Step("the CPU is back");
            var watch = Stopwatch.StartNew();
            await WorksAsync();
            var recovery = watch.Elapsed;

            // One pass of the checks takes a few seconds. A much longer one has waited for a fleet that has failed again.
            while (recovery <= limit && watch.Elapsed < recovery + Stable)
            {
                var began = watch.Elapsed;
                await WorksAsync();
                if (watch.Elapsed - began > Stable)
                    recovery = watch.Elapsed;
            }

            _journal.Step($"recovered in {recovery.TotalSeconds:0.0} s");
            Assert.InRange(recovery, TimeSpan.Zero, limit);
            Assert.True(fleet.Managers.Count() == 1 || CountLostLeaders(fleet) > lostBefore, "The fleet has kept its leader.");
        }
        finally
        {
            output.WriteLine($"{_journal}");
        }

        async Task WorksAsync()
        {
            await load.WorksAsync();
            await checks.IsHealthyAsync();
        }
    }
}
