using System.Diagnostics;
using ClusterActors.Client;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Protocol.Messages;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Authority;

/// <summary>Operators add and remove voters while the fleet serves.</summary>
public sealed class VoterChangeSpecs(ITestOutputHelper output)
{
    [Fact]
    public async Task The_only_manager_is_replaced_while_clients_are_allocated_and_the_fleet_keeps_its_data()
    {
        await using var fleet = new VotingFleet(
            managers: 1, workers: 1, others: 1, settings: ["worker.handler=store", "fleetStore.partitions=2", "store.reserve=0"]);
        var (old, next, worker) = (fleet.Voters[0], fleet.Others[0], fleet.Workers[0]);
        await fleet.HealAsync();
        await using var managers = new ManagerClient(fleet.Addresses);
        await using var store = new FleetClient(managers).OpenStore(TestSupport.Eventually.Limit);
        await store.PutAsync("a", "1");
        Assert.Contains("add another manager first", await RunAsync(fleet, 1, "voters", "remove", old.Node), StringComparison.Ordinal);
        Assert.Matches("no server 'nope' is connected.*if it has just started, repeat the command", await RunAsync(fleet, 1, "voters", "add", "nope"));

        using var done = new CancellationTokenSource();
        var longest = LongestAllocationAsync(fleet, done.Token);
        Assert.Contains("0 of them may fail", await RunAsync(fleet, 0, "voters", "add", next.Node), StringComparison.Ordinal);
        Assert.Matches("(?s)If this change is permanent, write.*needs clustersRole 2 or 3", await RunAsync(fleet, 0, "voters", "add", next.Node));
        Assert.Contains("is the leader; hand over", await RunAsync(fleet, 1, "voters", "remove", old.Node), StringComparison.Ordinal);
        await Fleet.SeesAsync(next.Address, worker.Node, ServerState.Up);
        await RunAsync(fleet, 0, "handover", next.Node);
        Assert.Equal($$"""{"voters":["{{next.Address}}"]}""", (await RunAsync(fleet, 0, "voters", "remove", old.Node, "--json")).Trim());
        await old.KillAsync();
        await done.CancelAsync();
        output.WriteLine($"longest allocation: {(await longest).TotalMilliseconds:0} ms");

        // Both restart with settings that still name the old manager alone.
        await next.KillAsync();
        await Task.WhenAll(old.StartAsync(), next.StartAsync());
        Assert.Same(next, (await fleet.HolderAsync()).Member);
        await store.PutAsync("b", "2");
        Assert.Equal("1", (await store.GetAsync("a"))?.Text);
        Assert.DoesNotContain("is the leader: it holds", old.Newest, StringComparison.Ordinal);
        Assert.DoesNotContain("More disks were lost", old.Output + next.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Soak")]
    public async Task A_lost_voter_is_removed_and_its_successor_keeps_the_majority_when_the_leader_dies()
    {
        await using var fleet = new VotingFleet(managers: 3, workers: 1, others: 1, settings: Timing.Short);
        await fleet.HealAsync();
        await TestSupport.Eventually.HoldsAsync(() => fleet.Voters.All(voter => voter.HasRegisters), "the first leader has reached every voter");
        var (leader, _) = await fleet.HolderAsync();
        var lost = fleet.AnotherThan(leader);
        await lost.KillAsync();

        await RunAsync(fleet, 0, "voters", "remove", lost.Address.ToString());
        Assert.Contains("1 of them may fail", await RunAsync(fleet, 0, "voters", "add", fleet.Others[0].Node), StringComparison.Ordinal);
        (leader, var epoch) = await fleet.HolderAsync();
        await leader.KillAsync();

        Assert.NotSame(leader, (await fleet.HolderAsync(newerThan: epoch)).Member);
    }

    private static async Task<TimeSpan> LongestAllocationAsync(VotingFleet fleet, CancellationToken done)
    {
        await using var client = new ManagerClient(fleet.Addresses);
        var longest = TimeSpan.Zero;
        for (; !done.IsCancellationRequested; await Task.Delay(10, CancellationToken.None))
        {
            var watch = Stopwatch.StartNew();
            await client.AllocateAsync(cancellation: CancellationToken.None);
            longest = watch.Elapsed > longest ? watch.Elapsed : longest;
        }

        return longest;
    }

    /// <summary>Runs a command. One that must succeed is repeated, as the manual says, if a busy machine lets it time out.</summary>
    private static async Task<string> RunAsync(VotingFleet fleet, int exitCode, params string[] arguments)
    {
        var console = CapturedConsole.WithRealTime();
        string[] managers = [.. fleet.Managers.Where(manager => manager.IsAwake).SelectMany(manager => new[] { "--manager", manager.Address.ToString() })];
        await Eventually.HoldsAsync(
            async () => await (console = CapturedConsole.WithRealTime()).RunAsync([.. arguments, .. managers]) == exitCode,
            () => $"{string.Join(' ', arguments)} exits with {exitCode}: {console.Output}{console.Errors}\n{string.Join("\n\n", fleet.Managers.Select(manager => manager.Output))}");
        return string.Join(' ', (console.Output + console.Errors).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
    }
}
