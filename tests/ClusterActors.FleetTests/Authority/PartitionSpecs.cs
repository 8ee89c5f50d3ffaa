namespace ClusterActors.FleetTests.Authority;

/// <summary>Three managers and two workers on a network that is cut between managers, while clients and workers reach all of them.</summary>
[Trait("Category", "Gate")]
public sealed class PartitionSpecs(PartitionSpecs.Fixture fixture) : IClassFixture<PartitionSpecs.Fixture>
{
    [SkippableFact]
    public Task A_leader_cut_off_from_the_other_managers_is_replaced_although_it_reaches_the_workers() =>
        RunAsync((holder, other) => [(holder, other), (other, holder)]);

    [SkippableFact]
    [Trait("Category", "Soak")]
    public Task A_leader_that_cannot_send_to_the_other_managers_is_replaced() => RunAsync((holder, other) => [(holder, other)]);

    [SkippableFact]
    [Trait("Category", "Soak")]
    public Task A_leader_that_cannot_receive_from_the_other_managers_is_replaced() => RunAsync((holder, other) => [(other, holder)]);

    private async Task RunAsync(Func<int, int, (int From, int To)[]> cuts)
    {
        Skip.If(await IsolatedNetwork.WhyNotAsync() is not null, await IsolatedNetwork.WhyNotAsync());
        var (fleet, network) = (fixture.Fleet!, fixture.Network!);
        await network.MendAsync();
        await fleet.HealAsync();
        await using var load = fleet.Load();
        await load.IsServedAsync();
        var (holder, epoch) = await fleet.HolderAsync();

        var place = fleet.Voters.ToList().IndexOf(holder);
        foreach (var other in Enumerable.Range(0, fleet.Voters.Count).Where(other => other != place))
        {
            foreach (var (from, to) in cuts(place, other))
                await network.CutAsync(from, to);
        }

        var (_, newer) = await fleet.HolderAsync(epoch, otherThan: holder);
        await load.IsServedAsync(newer - 1);
        await network.MendAsync();
        await fleet.HealAsync();
        await load.IsServedAsync(newer - 1);
        await load.AssertAllWasInOrderAsync();
    }

    public sealed class Fixture : IAsyncLifetime
    {
        public IsolatedNetwork? Network { get; private set; }

        public VotingFleet? Fleet { get; private set; }

        public async Task InitializeAsync()
        {
            if (await IsolatedNetwork.WhyNotAsync() is not null)
                return;
            Network = await IsolatedNetwork.CreateAsync(servers: 5);
            Fleet = new VotingFleet(managers: 3, workers: 2, network: Network, settings: [Timing.Short, "security.insecure=on", "links.timeout=2s"]);
            await Fleet.HealAsync();
        }

        public async Task DisposeAsync()
        {
            if (Fleet is not null)
                await Fleet.DisposeAsync();
            if (Network is not null)
                await Network.DisposeAsync();
        }
    }
}
