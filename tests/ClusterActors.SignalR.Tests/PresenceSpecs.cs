using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Tests;

/// <summary>The join and leave events of a hub's groups.</summary>
public abstract class PresenceSpecs(HubServers fleet)
{
    [Collection(nameof(SharedFleet))]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public sealed class On_the_own_transport(HubFleet fleet) : PresenceSpecs(fleet);

    [Collection(nameof(SharedWebServers))]
    public sealed class On_Kestrel(WebFleet fleet) : PresenceSpecs(fleet);

    [Trait("Category", "Slow")]
    public sealed class When_a_worker_is_killed
    {
        [Fact]
        public async Task Its_members_leave_and_the_others_stay()
        {
            using var limit = new CancellationTokenSource(Eventually.Limit);
            await using var servers = await HubFleet.StartAsync();
            await using var ann = await servers.ConnectAsync(0, "ann");
            await using var bo = await servers.ConnectAsync(1, "bo");
            await Task.WhenAll(ann.CallAsync("Join", ann.Id, "team"), bo.CallAsync("Join", bo.Id, "team"));
            await using var changes = servers.PresenceOf(0).WatchAsync("team", limit.Token).GetAsyncEnumerator();
            await ReadUntilAsync(changes, "ann", "bo");

            await servers.Fleet.Workers[1].KillAsync();

            Assert.Equal("-bo", await NextAsync(changes));
            await servers.Fleet.Workers[0].StopAsync();
            while (await changes.MoveNextAsync())
                Assert.Equal("ann", Assert.Single(changes.Current.Left).User);
        }
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public async Task A_client_streams_the_members_and_then_each_join_and_leave(int worker, bool messagePack)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        var group = Guid.NewGuid().ToString();
        await using var ann = await fleet.ConnectAsync(0, "ann", messagePack);
        await using var bo = await fleet.ConnectAsync(worker, "bo\nb");

        // The handshake ends before the worker knows the connection, and a call runs after that.
        await bo.CallAsync("Leave", bo.Id, group);
        await ann.CallAsync("Join", ann.Id, group);
        await using var changes = ann.Connection.StreamAsync<PresenceChange>("Watch", group, limit.Token).GetAsyncEnumerator();
        Assert.Equal("+ann", await NextAsync(changes));

        await ann.CallAsync("Join", bo.Id, group);
        Assert.Equal("+bo\nb", await NextAsync(changes));
        foreach (var method in new[] { "Join", "Leave", "Leave", "Join" })
            await ann.CallAsync(method, bo.Id, group);

        Assert.Equal(("-bo\nb", "+bo\nb"), (await NextAsync(changes), await NextAsync(changes)));
        Assert.Equal(bo.Id, changes.Current.Joined[0].ConnectionId);
        await using var later = fleet.PresenceOf(0).WatchAsync(group, limit.Token).GetAsyncEnumerator();
        Assert.Equal("+ann +bo\nb", await NextAsync(later));

        await bo.Connection.StopAsync();

        Assert.Equal(("-bo\nb", "-bo\nb"), (await NextAsync(changes), await NextAsync(later)));
    }

    [Fact]
    public async Task The_watch_of_an_empty_group_begins_with_an_empty_change_and_ends_when_it_is_cancelled()
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await using var changes = fleet.PresenceOf(1).WatchAsync(new string('x', 500), limit.Token).GetAsyncEnumerator();
        Assert.Equal("", await NextAsync(changes));

        await limit.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => NextAsync(changes));
    }

    private static async Task<string> NextAsync(IAsyncEnumerator<PresenceChange> changes)
    {
        Assert.True(await changes.MoveNextAsync());
        var (joined, left) = (changes.Current.Joined.Select(member => $"+{member.User}"), changes.Current.Left.Select(member => $"-{member.User}"));
        return string.Join(' ', joined.Concat(left).Order(StringComparer.Ordinal));
    }

    // In a new fleet, the first census can precede the link between the workers.
    private static async Task ReadUntilAsync(IAsyncEnumerator<PresenceChange> changes, params string[] users)
    {
        for (var missing = users.ToHashSet<string?>(); missing.Count > 0; missing.ExceptWith(changes.Current.Joined.Select(member => member.User)))
            Assert.True(await changes.MoveNextAsync());
    }
}
