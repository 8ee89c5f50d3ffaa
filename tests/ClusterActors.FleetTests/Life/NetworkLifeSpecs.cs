using System.Diagnostics;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Life;

/// <summary>Takes a fleet on slow links through the faults that a seed chooses, while visitors read large rooms and clients check its guarantees.</summary>
[Trait("Category", "Soak")]
public sealed class NetworkLifeSpecs(ITestOutputHelper output)
{
    private const int ReadsPerSecond = 12;

    // A busy machine can add this much. In an overload, reads take seconds.
    private static readonly TimeSpan LatencyAllowance = TimeSpan.FromMilliseconds(500);

    private readonly LifeJournal _journal = new();

    public static TheoryData<int> Seeds => [.. LifePlan.SelectedSeeds(defaultCount: 6)];

    [SkippableTheory]
    [MemberData(nameof(Seeds))]
    public async Task Traffic_and_latency_return_to_their_earlier_level_after_each_fault(int seed)
    {
        try
        {
            await LiveAsync(LifePlan.Of(seed, episodes: 0));
            _journal.Step("passed");
        }
        catch (Exception failure)
        {
            _journal.Step($"FAILED: {failure.Message}");
            throw;
        }
        finally
        {
            output.WriteLine($"{_journal}");
        }
    }

    private static Fault[] SelectedFaults(LifePlan plan)
    {
        var faults = Environment.GetEnvironmentVariable("CLUSTERACTORS_LIFE_FAULTS") is { Length: > 0 } names
            ? names.Split(',').Select(Enum.Parse<Fault>)
            : Enum.GetValues<Fault>().Except([Fault.KillDuringStop, Fault.FreezeDuringStop]);
        Fault[] possible = [.. faults.Where(fault => fault != Fault.LostConnections || plan.HasProxies)];
        Skip.If(possible.Length == 0, "the selected fault needs a seed with proxies");
        return possible;
    }

    /// <summary>Returns one round of the selected faults, or as many episodes as begin within the selected time.</summary>
    private static IEnumerable<Episode> EpisodesOf(LifePlan plan)
    {
        var (faults, age) = (SelectedFaults(plan), Stopwatch.StartNew());
        return Environment.GetEnvironmentVariable("CLUSTERACTORS_LIFE_MINUTES") is { Length: > 0 } minutes
            ? plan.Rounds(faults).TakeWhile(_ => age.Elapsed.TotalMinutes < int.Parse(minutes, null))
            : plan.Rounds(faults).Take(faults.Length);
    }

    private async Task LiveAsync(LifePlan plan)
    {
        _journal.Step($"{plan}{(plan.HasProxies ? ", behind proxies" : "")}");
        var (episodes, random) = (EpisodesOf(plan), new Random(plan.Seed));
        await using var network = await LifeNetwork.CreateAsync(plan, plan.HasProxies);
        await using var fleet = new LifeFleet(plan, plan.IsOnPostgreSql ? await network.StartDatabaseAsync() : null, _journal, network.Servers);
        await using var load = new LifeLoad(fleet, _journal) { Pause = TimeSpan.FromMilliseconds(400), HasLatecomers = true };
        await using var visitors = new LifeVisitors(fleet, network.Servers, _journal);
        using var checks = new LifeChecks(fleet, _journal);
        fleet.LaunchAll();
        await checks.IsHealthyAsync();
        await visitors.CreateDocumentsAsync();
        visitors.Start(ReadsPerSecond);
        await load.WorksAsync();
        await network.ResetAsync();
        var calm = await ReachesAsync(visitors, level => level.Latency < LatencyAllowance);

        foreach (var episode in episodes)
        {
            var leader = await checks.FindLeaderAsync();
            _journal.Step($"  the leader is {leader.Name}");
            var aimed = episode with { Victims = [.. episode.Victims.Select(offset => (leader.Index + offset) % fleet.Nodes.Count)] };
            await (episode.IsOfNetwork ? SufferAsync(aimed) : new ProcessFaults(fleet, _journal).SufferAsync(aimed));

            var recovery = Stopwatch.StartNew();
            await load.WorksAsync();
            await checks.IsHealthyAsync();
            _journal.Step($"  healthy after {recovery.Elapsed.TotalSeconds:0} s");
            await ReachesAsync(visitors, level => level.BytesPerRead < 1.5 * calm.BytesPerRead && level.Latency < (2 * calm.Latency) + LatencyAllowance);
        }

        async Task SufferAsync(Episode episode)
        {
            LifeRun[] victims = [.. episode.Victims.Select(index => fleet.Nodes[index])];
            _journal.Step($"{episode} (for {episode.Absence.TotalSeconds} s)");
            if (episode.Fault == Fault.Burst)
            {
                await visitors.SurviveBurstAsync(victims[0]);
                return;
            }

            if (episode.Fault == Fault.LostConnections)
            {
                await LoseConnectionsAsync(network, victims[0], random);
                return;
            }

            await network.BreakAsync(episode.Fault, victims);
            await Task.Delay(episode.Absence);

            // One broken machine must not stop the others without their load balancer's knowledge.
            var since = Stopwatch.GetTimestamp();
            foreach (var node in episode.Fault == Fault.ClosedAkkaPort ? fleet.Workers.Except(victims) : [])
            {
                await _journal.UntilAsync(async () =>
                    load.HasCalledRoomSince(node, since) || !await checks.IsReadyAsync(node) ? null : $"{node.Name} is ready, but its room calls fail");
            }

            await network.ResetAsync();
        }
    }

    // The loss of all connections would remove the member, which replaces even those that notice nothing themselves.
    private async Task LoseConnectionsAsync(LifeNetwork network, LifeRun victim, Random random)
    {
        var dialed = (await network.ListConnectionsAsync()).FindAll(connection => connection.Server == victim.Index);
        foreach (var connection in new[] { dialed[0], dialed[random.Next(1, dialed.Count)] })
        {
            _journal.Step($"  lost {connection}");
            await network.LoseAsync(connection);
        }
    }

    private async Task<ReadLevel> ReachesAsync(LifeVisitors visitors, Func<ReadLevel, bool> isCalm)
    {
        ReadLevel? level = null;
        await _journal.UntilAsync(async () =>
        {
            level = await visitors.MeasureAsync();
            _journal.Step($"  {level}");
            return level.Failure is null && isCalm(level) ? null : $"the reads are not calm: {level}";
        });
        return level!;
    }
}
