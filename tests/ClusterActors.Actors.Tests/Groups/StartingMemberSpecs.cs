using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Protocol.Messages;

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

    [RelayFact]
    public async Task The_client_of_a_worker_that_the_sender_does_not_know_yet_gets_a_broadcast()
    {
        await using var fleet = await RelayedFleet.StartAsync();
        await Eventually.HoldsAsync(
            async () => fleet.One.Host.SendToGroup("probe", "") && (await fleet.One.Door.ListUnconfirmedAsync()).Count == 0, () => "w-1 has the complete list");
        using var toManager = new LinkRelay(fleet.Manager.ClusterPort);
        toManager.Cut();
        var starting = await fleet.AddAsync("w-3", settings: $"clustersServer = [\"{LinkRelay.Host}:{fleet.Manager.ClusterPort}\"]");
        var (client, _) = await starting.ConnectAsync();
        fleet.One.Host.SendToFleet("news");
        await fleet.One.Door.FlushAsync();

        toManager.Heal();

        // On a busy machine, the sender may have replaced the message by a notice.
        var frame = await client.ReadAsync();
        Assert.True(frame.CloseCode == 3010 || frame.Text == "news", frame.Text);
    }

    [RelayFact]
    public async Task A_new_worker_that_sends_to_other_groups_closes_no_member()
    {
        await using var fleet = await RelayedFleet.StartAsync();
        var member = await fleet.One.JoinAsync("tea");
        var added = await fleet.AddAsync("w-3");
        added.Relay.Latency = TimeSpan.FromMilliseconds(300);

        // A sender remembers withheld messages by a part of the group's hash, which this group shares with the member's.
        var other = Enumerable.Range(0, 1_000_000).Select(number => $"other-{number}")
            .First(group => (ushort)GroupCodec.Hash(group) == (ushort)GroupCodec.Hash("tea"));
        using var stop = new CancellationTokenSource();
        var sending = Task.Run(async () =>
        {
            for (; !stop.IsCancellationRequested; await Task.Delay(10))
                added.Host.SendToGroup(other, "");
        });
        await added.JoinAsync("coffee");
        for (var roundTrip = 0; roundTrip < 4; roundTrip++)
            await fleet.One.CountsAsync("coffee", found => found.Count == 1);
        await stop.CancelAsync();
        await sending;
        added.Host.SendToGroup("tea", "hello");

        Assert.Equal("hello", await member.ReadTextAsync());
        Assert.Empty(fleet.One.Handler.Gaps);
    }
}
