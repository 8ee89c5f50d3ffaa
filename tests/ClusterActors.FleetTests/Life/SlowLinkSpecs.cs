using ClusterActors.Actors.Configuration;
using ClusterActors.LifeApp;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Life;

/// <summary>Three instances on the embedded store, whose links are so slow that needless writes would keep them full.</summary>
public sealed class SlowLinkSpecs(ITestOutputHelper output)
{
    private const int ReadsPerSecond = 20;

    // Their replies need about two seconds to pass one link.
    private const int BurstReads = 70;

    // Two of three replies cross the network. The rest is for heartbeats and the retransmissions of TCP.
    private const int MaxBytesPerRead = DocumentRoom.Bytes * 5 / 4;

    private readonly LifeJournal _journal = new();

    [SkippableFact]
    public async Task Reads_write_nothing_and_cross_the_network_once_when_they_are_slow_and_after_a_cut()
    {
        var plan = new LifePlan(Seed: 0, IsOnPostgreSql: false, HasHubs: true, [NodeRole.Both, NodeRole.Both, NodeRole.Both], []);
        await using var network = await LifeNetwork.CreateAsync(plan);
        await using var fleet = new LifeFleet(plan, database: null, _journal, network.Servers);
        await using var visitors = new LifeVisitors(fleet, network.Servers, _journal);
        using var checks = new LifeChecks(fleet, _journal);
        try
        {
            fleet.LaunchAll();
            await checks.IsHealthyAsync();
            await visitors.CreateDocumentsAsync();
            await network.ResetAsync();
            var follower = fleet.Nodes.Except([await checks.FindLeaderAsync()]).First();

            await OnlyReadsAsync("a burst", visitors, () => visitors.MeasureBurstAsync(follower, BurstReads));

            visitors.Start(ReadsPerSecond);
            await network.BreakAsync(Fault.Cut, [follower]);
            await Task.Delay(TimeSpan.FromSeconds(3));
            await network.ResetAsync();

            await OnlyReadsAsync("after the cut", visitors, visitors.MeasureAsync);
        }
        finally
        {
            output.WriteLine($"{_journal}");
        }
    }

    // A room that moves writes its state, so this waits for reads during which none moves.
    private Task OnlyReadsAsync(string phase, LifeVisitors visitors, Func<Task<ReadLevel>> read) => _journal.UntilAsync(async () =>
    {
        var before = await visitors.ReadVersionsAsync();
        var level = await read();
        var written = (await visitors.ReadVersionsAsync()).Except(before).Count();
        var result = $"{phase}: {written} of {before.Count} documents were written, {level}";
        _journal.Step(result);
        return written == 0 && level is { Failure: null, BytesPerRead: <= MaxBytesPerRead } ? null : result;
    });
}
