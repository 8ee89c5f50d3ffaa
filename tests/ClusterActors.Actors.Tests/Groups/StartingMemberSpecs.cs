using ClusterActors.Actors.Tests.Harness;

namespace ClusterActors.Actors.Tests.Groups;

/// <summary>Members on a worker that the others do not know yet.</summary>
[Trait("Category", "Slow")]
public sealed class StartingMemberSpecs
{
    [RelayFact]
    public async Task A_member_that_joined_before_the_workers_met_is_closed_only_if_it_has_missed_a_message()
    {
        await using var fleet = await RelayedFleet.StartAsync();
        var established = await fleet.One.JoinAsync("tea");

        // Until the leader's list is complete, a sender keeps its messages for workers that may still appear.
        await Eventually.HoldsAsync(
            async () => fleet.One.Host.SendToGroup("probe", "") && (await fleet.One.Door.ListUnconfirmedAsync()).Count == 0, () => "w-1 has the complete list");
        using var toManager = new LinkRelay(fleet.Manager.ClusterPort);
        toManager.Cut();
        var starting = await fleet.AddAsync("w-3", settings: $"clustersServer = [\"{LinkRelay.Host}:{fleet.Manager.ClusterPort}\"]");
        var (missing, other) = (await starting.JoinAsync("tea"), await starting.JoinAsync("coffee"));
        fleet.One.Host.SendToGroup("tea", "missed");
        Assert.Equal("missed", await established.ReadTextAsync());
        await fleet.One.Door.FlushAsync();

        toManager.Heal();
        await fleet.AgreesAsync("coffee", 1);
        fleet.One.Host.SendToGroup("tea", "later");
        fleet.One.Host.SendToGroup("coffee", "later");

        Assert.Equal(3010, (await missing.ReadAsync()).CloseCode);
        Assert.Equal(("later", "later"), (await other.ReadTextAsync(), await established.ReadTextAsync()));
    }
}
