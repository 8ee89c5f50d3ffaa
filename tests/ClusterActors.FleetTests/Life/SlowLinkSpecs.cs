using ClusterActors.Core.Configuration;
using ClusterActors.LifeApp;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Life;

/// <summary>Three instances, whose links are so slow that needless writes would keep them full.</summary>
public sealed class SlowLinkSpecs(ITestOutputHelper output)
{
    private const int ReadsPerSecond = 20;

    // These fill two fifths of each link.
    private const int BusyReadsPerSecond = 45;
    private const int DocumentsOnce = 23;

    // Their replies need about two seconds to pass one link.
    private const int BurstReads = 70;

    // Two of three replies cross the network. The rest is for heartbeats and the retransmissions of TCP.
    private const int MaxBytesPerRead = DocumentRoom.Bytes * 5 / 4;

    // The rooms that move write their states twice, to two replicas. So does each read that is resent.
    private const int MaxBytesPerReadInStall = DocumentRoom.Bytes * 2;

    private readonly LifeJournal _journal = new();

    [SkippableFact]
    public Task Reads_write_nothing_and_cross_the_network_once_when_they_are_slow_and_after_a_cut() => LiveAsync(async (_, network, visitors, follower) =>
    {
        await OnlyReadsAsync("a burst", visitors, () => visitors.MeasureBurstAsync(follower, BurstReads));

        visitors.Start(ReadsPerSecond);
        await network.BreakAsync(Fault.Cut, [follower]);
        await Task.Delay(TimeSpan.FromSeconds(3));
        await network.ResetAsync();

        await OnlyReadsAsync("after the cut", visitors, visitors.MeasureAsync);
    });

    [SkippableFact]
    [Trait("Category", "Gate")]
    public Task A_burst_that_outlasts_a_lease_costs_none_and_crosses_the_network_once() => LiveAsync(async (_, _, visitors, follower) =>
    {
        await OnlyReadsAsync("the placement", visitors, () => visitors.MeasureBurstAsync(follower, DocumentsOnce));

        Assert.InRange((await visitors.SurviveBurstAsync(follower)).BytesPerRead, 0, MaxBytesPerRead);
    });

    [SkippableFact]
    public Task A_stall_under_load_costs_only_the_lease_of_the_stalled_worker() => LiveAsync(async (fleet, network, visitors, follower) =>
    {
        await OnlyReadsAsync("the placement", visitors, () => visitors.MeasureBurstAsync(follower, DocumentsOnce));
        var (leases, bytes) = (fleet.CountLostLeases(), await network.Servers.CountBytesAsync());
        visitors.Start(BusyReadsPerSecond);

        var stall = new Episode(Fault.Freeze, [follower.Index], Moment: default, TimeSpan.FromSeconds(8), Comeback.Same, DuringJoin: null);
        await new ProcessFaults(fleet, _journal).SufferAsync(stall);
        await _journal.UntilAsync(async () =>
            await visitors.MeasureAsync() is var level && level is { Failure: null, Latency.TotalSeconds: < 1 } ? null : $"{level}");

        var bytesPerRead = (await network.Servers.CountBytesAsync() - bytes) / visitors.Arrived;
        _journal.Step($"calm again, with {bytesPerRead / 1000} KB per read");
        Assert.Equal(1, fleet.CountLostLeases() - leases);
        Assert.InRange(bytesPerRead, 0, MaxBytesPerReadInStall);
    });

    // On the embedded store, the move of the partitions would delay the stop anyway.
    [SkippableFact]
    public Task A_worker_that_stops_sends_its_waiting_replies_first() => LiveAsync(isOnPostgreSql: true, live: async (fleet, network, visitors, follower) =>
    {
        await visitors.MeasureBurstAsync(follower, BurstReads);
        var bytes = await network.Servers.CountBytesAsync();

        // The replies need about eight seconds. All calls have run long before the first twenty have arrived.
        var reads = visitors.ReadAllAtOnceAsync(follower, times: 12);
        await Eventually.HoldsAsync(async () => await network.Servers.CountBytesAsync() - bytes > 20 * MaxBytesPerRead, () => "replies arrive");
        fleet.Nodes.First(node => node != follower).Process.SendIfRunning(Signal.Terminate);

        // The few replies that are already on their way are not announced, so the move resends their calls.
        Assert.InRange(await reads, 0, 10);
    });

    private async Task LiveAsync(Func<LifeFleet, LifeNetwork, LifeVisitors, LifeRun, Task> live, bool isOnPostgreSql = false)
    {
        var plan = new LifePlan(Seed: 0, isOnPostgreSql, HasHubs: true, [NodeRole.Both, NodeRole.Both, NodeRole.Both], []);
        await using var network = await LifeNetwork.CreateAsync(plan);
        await using var fleet = new LifeFleet(plan, isOnPostgreSql ? await network.StartDatabaseAsync() : null, _journal, network.Servers);
        await using var visitors = new LifeVisitors(fleet, network.Servers, _journal);
        using var checks = new LifeChecks(fleet, _journal);
        try
        {
            fleet.LaunchAll();
            await checks.IsHealthyAsync();
            await visitors.CreateDocumentsAsync();
            await network.ResetAsync();
            await live(fleet, network, visitors, fleet.Nodes.Except([await checks.FindLeaderAsync()]).First());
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
