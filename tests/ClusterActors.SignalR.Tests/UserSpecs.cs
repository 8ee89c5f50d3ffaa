using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary><see cref="IHubUsers{THub}"/>. The first worker of the fleet uses Kestrel, and the second the built-in transport.</summary>
[Collection(nameof(SharedWebServers))]
public class UserSpecs(MixedFleet fleet)
{
    private readonly string _user = $"user {Guid.NewGuid()}";
    private readonly string _group = $"group {Guid.NewGuid()}";

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task All_connections_of_a_user_join_and_leave_a_group(int caller)
    {
        await using var first = await ConnectAsync(0, _user);
        await using var second = await ConnectAsync(1, _user);
        await using var other = await ConnectAsync(1, $"other {_user}");
        var (users, sender) = (UsersOf(fleet, caller), fleet.ContextOf(1 - caller).Clients);

        await sender.Group(_group).SendAsync("on", "before");
        await sender.User(_user).SendAsync("on", HubClient.End);
        Assert.Empty((await first.ReceiveUntilEndAsync()).Concat(await second.ReceiveUntilEndAsync()));
        await users.AddToGroupAsync(_user, _group);
        await sender.Group(_group).SendAsync("on", "member");
        Assert.Equal(("member", "member"), (await first.ReceiveAsync(), await second.ReceiveAsync()));
        await users.RemoveFromGroupAsync(_user, _group);
        await sender.Group(_group).SendAsync("on", "after");
        await sender.All.SendAsync("on", HubClient.End);

        foreach (var client in new[] { first, second, other })
            Assert.Empty(await client.ReceiveUntilEndAsync());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_user_is_disconnected_from_one_hub_with_a_reason(int caller)
    {
        await using var first = await ConnectAsync(0, _user);
        await using var second = await ConnectAsync(1, _user);
        await using var otherUser = await ConnectAsync(0, $"other {_user}");
        await using var otherHub = await ConnectAsync(0, _user, "/secure");
        await using var otherHubThere = await ConnectAsync(1, _user, "/secure");

        await UsersOf(fleet, caller).DisconnectAsync(_user, "You are banned.");

        foreach (var client in new[] { first, second })
            Assert.EndsWith("You are banned.", (await client.Closed)!.Message, StringComparison.Ordinal);
        foreach (var client in new[] { otherUser, otherHub, otherHubThere })
            Assert.EndsWith(_user, await client.CallAsync<string>("User"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_without_connections_is_no_error_but_an_invalid_argument_is()
    {
        var users = UsersOf(fleet, 0);

        await users.AddToGroupAsync(_user, _group);
        await users.RemoveFromGroupAsync(_user, _group);
        await users.DisconnectAsync(_user, new string('x', 123));

        await Assert.ThrowsAsync<ArgumentException>("reason", () => users.DisconnectAsync(_user, new string('x', 124)));
        await Assert.ThrowsAsync<ArgumentNullException>("user", () => users.DisconnectAsync(null!, "Bye."));
        await Assert.ThrowsAsync<ArgumentNullException>("group", () => users.AddToGroupAsync(_user, null!));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => users.AddToGroupAsync(_user, _group, new CancellationToken(canceled: true)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_worker_that_does_not_reply_is_an_error_and_the_others_apply_the_call()
    {
        await using var own = await HubFleet.StartAsync();
        await using var near = await own.ConnectAsync(0, _user);
        await using var far = await own.ConnectAsync(1, _user);
        var users = UsersOf(own, 0);
        await own.Fleet.Workers[1].KillAsync();

        var adding = await Assert.ThrowsAsync<TimeoutException>(() => users.AddToGroupAsync(_user, _group).WaitAsync(Eventually.Limit));
        await own.ContextOf(0).Clients.Group(_group).SendAsync("on", "member");
        Assert.Equal("member", await near.ReceiveAsync());
        var closing = await Assert.ThrowsAsync<TimeoutException>(() => users.DisconnectAsync(_user, "Bye.").WaitAsync(Eventually.Limit));

        Assert.EndsWith("Bye.", (await near.Closed)!.Message, StringComparison.Ordinal);
        Assert.All([adding, closing], failure => Assert.StartsWith("There is no reply from worker-2.", failure.Message, StringComparison.Ordinal));
        await own.Fleet.Workers[0].StopAsync();
        await Assert.ThrowsAsync<InvalidOperationException>(() => users.RemoveFromGroupAsync(_user, _group).WaitAsync(Eventually.Limit));
        await Assert.ThrowsAsync<InvalidOperationException>(() => users.DisconnectAsync(_user, "Bye.").WaitAsync(Eventually.Limit));
    }

    private static IHubUsers<TestHub> UsersOf(HubServers servers, int worker) => servers.ServicesOf(worker).GetRequiredService<IHubUsers<TestHub>>();

    // On Kestrel, a client's start completes before the hub has its connection.
    private async Task<HubClient> ConnectAsync(int worker, string user, string path = "/test")
    {
        var client = await HubClient.ConnectAsync(fleet.Worker(worker) + path, HubFleet.TokenOf(user), reconnects: true);
        await client.CallAsync("User");
        return client;
    }
}
