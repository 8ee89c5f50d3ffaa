using System.Globalization;
using System.Text.RegularExpressions;
using ClusterActors.Client;

namespace ClusterActors.FleetTests.Authority;

/// <summary>Authority is handed over as an operator orders, to every kind of server, well and awake or not.</summary>
[Trait("Category", "Gate")]
public sealed class HandoverSpecs(HandoverSpecs.Fixture fleet) : AuthoritySpecs(fleet.Fleet), IClassFixture<HandoverSpecs.Fixture>
{
    [Fact]
    public async Task A_voter_takes_over()
    {
        var target = Cluster.AnotherThan(Holder);

        await MovesAsync(target, Epoch);

        await Load.AssertAllWasInOrderAsync();
    }

    [Fact]
    [Trait("Category", "Soak")]
    public async Task A_non_voting_manager_takes_over_and_hands_leadership_back()
    {
        var epoch = await MovesAsync(Cluster.Others[0], Epoch);
        await MovesAsync(Cluster.Voters[0], epoch);

        await Load.AssertAllWasInOrderAsync();
    }

    [Fact]
    public async Task A_worker_becomes_a_manager_takes_over_and_hands_leadership_back()
    {
        var epoch = await MovesAsync(Cluster.Workers[0], Epoch);
        await MovesAsync(Cluster.Voters[1], epoch);

        await Load.AssertAllWasInOrderAsync();
    }

    [Fact]
    [Trait("Category", "Soak")]
    public async Task A_manager_becomes_the_leader_when_a_promoted_worker_is_killed()
    {
        var epoch = await MovesAsync(Cluster.Workers[1], Epoch);

        await Cluster.Workers[1].KillAsync();
        var (next, _) = await Cluster.HolderAsync(epoch);
        Assert.Contains(next, Cluster.Managers);
        await Cluster.Workers[1].StartAsync();

        await Load.IsServedAsync(epoch);
        await Load.AssertAllWasInOrderAsync();
    }

    [Fact]
    [Trait("Category", "Soak")]
    public async Task Another_leader_is_elected_when_the_handover_target_is_killed()
    {
        var target = Cluster.AnotherThan(Holder);
        var (order, epoch) = await ReleaseToSleeperAsync(target);

        await target.KillAsync();

        await Load.IsServedAsync(epoch);
        await Assert.ThrowsAnyAsync<FleetException>(() => order);
        await Load.AssertAllWasInOrderAsync();
    }

    [Fact]
    [Trait("Category", "Soak")]
    public async Task Another_leader_is_elected_when_the_handover_target_is_paused_and_epochs_stay_in_order()
    {
        var target = Cluster.AnotherThan(Holder);
        var (order, epoch) = await ReleaseToSleeperAsync(target);
        await Load.IsServedAsync(epoch);
        await Assert.ThrowsAnyAsync<FleetException>(() => order);

        target.Send(Signal.Continue);

        await Cluster.HealAsync();
        await Load.IsServedAsync(epoch);
        await Load.AssertAllWasInOrderAsync();
    }

    /// <summary>The holder releases authority to one that sleeps. On a busy machine authority may have moved before the order arrives: then the next holder is asked.</summary>
    /// <returns>The order, and the epoch that the holder gave up.</returns>
    private async Task<(Task<AuthorityOutcome> Order, long Epoch)> ReleaseToSleeperAsync(FleetMember target)
    {
        await target.PauseAsync();
        while (true)
        {
            var (holder, epoch) = await Cluster.HolderAsync();
            var order = HandOverAsync(target, [holder.Address]);
            long? released = null;
            await Eventually.HoldsAsync(() => (released = Released(target, epoch)) is not null || order.IsCompleted, () => $"authority is released after epoch {epoch}\n{holder.Newest}");
            if ((released ?? Released(target, epoch)) is { } last)
                return (order, last);
            await Assert.ThrowsAnyAsync<FleetException>(() => order);
        }
    }

    /// <summary>The epoch at which a server has released authority to this one, if any has since an epoch.</summary>
    private long? Released(FleetMember target, long since) => Cluster.Members
        .SelectMany(member => Regex.Matches(member.Newest, $"hands leadership over to {target.Node} and sends no more commands at epoch (\\d+)"))
        .Select(line => (long?)long.Parse(line.Groups[1].Value, CultureInfo.InvariantCulture))
        .Where(epoch => epoch >= since)
        .Max();

    private async Task<long> MovesAsync(FleetMember target, long before)
    {
        var outcome = await HandOverAsync(target);

        Assert.Equal((target.Node, target.Address), (outcome.Node, outcome.Address!.Value));
        Assert.True(outcome.Epoch > before, $"epoch {outcome.Epoch} after {before}");
        await Load.IsServedAsync(before);
        return outcome.Epoch!.Value;
    }

    public sealed class Fixture : IAsyncLifetime
    {
        public VotingFleet Fleet { get; } = new(managers: 3, workers: 2, others: 1, settings: Timing.Short);

        public Task InitializeAsync() => Fleet.HealAsync();

        public async Task DisposeAsync() => await Fleet.DisposeAsync();
    }
}
