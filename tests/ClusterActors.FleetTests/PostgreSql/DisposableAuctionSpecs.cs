using System.Diagnostics;
using System.Text.Json;
using ClusterActors.Rooms.Tests;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.PostgreSql;

public sealed class DisposableAuctionSpecs(PostgreSqlServer server, ITestOutputHelper output) : IClassFixture<PostgreSqlServer>
{
    [SkippableFact]
    [Trait("Category", "Soak")]
    public Task No_bid_is_lost_or_doubled_and_every_lot_closes_once_while_instances_and_the_database_restart() => ReplaceInstancesAsync();

    [SkippableFact]
    public Task A_handler_of_the_last_release_loses_no_bid_while_its_instances_are_upgraded() =>
        ReplaceInstancesAsync(PreviousRelease.Node, PreviousRelease.AuctionWorker);

    private async Task ReplaceInstancesAsync(string? firstProgram = null, string? worker = null)
    {
        Requires.Linux("env and signals");
        var database = await server.CreateSchemaAsync();

        // Each fleet uses this schema, and must not find the lots of the other test.
        await PostgreSqlServer.ExecuteAsync(database, "DROP SCHEMA IF EXISTS clusteractors CASCADE");
        await using var instances = new AuctionInstances(database, worker);
        var program = instances.Program;
        instances.Program = firstProgram ?? program;
        await instances.StartAsync(3);
        instances.Program = program;
        await using var ann = new Bidder(instances, "Ann", firstLot: 1000);
        await using var bo = new Bidder(instances, "Bo", firstLot: 2001);
        Bidder[] bidders = [ann, bo];
        using var stop = new CancellationTokenSource();
        var bidding = Task.WhenAll(bidders.Select(bidder => bidder.BidAsync(stop.Token)));
        await BidsAgainAsync("the start", Task.CompletedTask);

        foreach (var old in instances.Ready)
        {
            await instances.StartAsync();
            await BidsAgainAsync("a replacement", instances.StopAsync(Signal.Terminate, old));
        }

        await BidsAgainAsync("the kill of the leader", instances.StopAsync(Signal.Kill, instances.Leader()));
        await BidsAgainAsync("the crash of the database", server.CrashAsync());
        await stop.CancelAsync();
        await bidding;
        var closedEarlier = await ClosedAsync();
        await instances.StopAsync(Signal.Terminate, [.. instances.Ready]);
        await instances.StartAsync();

        // Only the alarms start the rooms of the open lots.
        var lots = bidders.Sum(bidder => bidder.Acknowledged.Count);
        await Eventually.HoldsAsync(async () => (await ClosedAsync()).Count == lots, () => $"all {lots} lots are closed\n{instances.Context()}");
        Assert.Subset(await ClosedAsync(), closedEarlier);
        foreach (var (lot, bids) in bidders.SelectMany(bidder => bidder.Acknowledged))
        {
            var state = await ann.LookAsync(lot);
            Assert.Equal(Enumerable.Range(1, bids).Reverse(), state.GetProperty("bids").EnumerateArray().Select(bid => bid.GetProperty("amount").GetInt32()));
            Assert.Equal((bids, JsonValueKind.String), (state.GetProperty("bidCount").GetInt32(), state.GetProperty("closedAt").ValueKind));
        }

        Assert.Empty(instances.WrittenFiles);

        // That is why this mode works where RocksDB has no library.
        Assert.DoesNotContain("librocksdb", await File.ReadAllTextAsync($"/proc/{instances.Ready[0].Id}/maps"), StringComparison.Ordinal);

        async Task BidsAgainAsync(string incident, Task happening)
        {
            var watch = Stopwatch.StartNew();
            await happening;
            var before = bidders.ToDictionary(bidder => bidder, bidder => bidder.Total);
            await Eventually.HoldsAsync(
                () => Task.FromResult(bidding.IsCompleted || bidders.All(bidder => bidder.Total >= before[bidder] + 3)),
                () => $"bids are acknowledged after {incident}: {ann.LastFailure} {bo.LastFailure}\n{instances.Context()}");
            if (bidding.IsCompleted)
                await bidding;
            output.WriteLine($"{watch.Elapsed.TotalSeconds:0.0} s: {incident}");
        }

        // Each closed lot with the time of its closing, which a second closing would change.
        async Task<HashSet<string>> ClosedAsync() =>
        [
            .. await PostgreSqlServer.ExecuteAsync(
                database,
                """SELECT array_agg(id || ' ' || closed) FROM clusteractors.clusteractors_rooms, substring(record::text FROM '"closedAt":"([^"]+)"') AS closed WHERE closed IS NOT NULL""")
                as string[] ?? [],
        ];
    }
}
