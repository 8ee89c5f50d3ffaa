using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>What SignalR requires of a backplane. A send to all clients follows each test's messages, so that absence can be checked.</summary>
public abstract class DeliverySpecs(HubServers fleet) : IAsyncLifetime
{
    /// <summary>The tests that need a fleet.</summary>
    public abstract class In_a_fleet(HubServers fleet) : DeliverySpecs(fleet)
    {
        [Fact]
        public async Task A_disconnected_client_leaves_its_groups_and_its_user_stays_reachable()
        {
            var (hub, gone) = (Servers.ContextOf(0), C);
            await hub.Groups.AddToGroupAsync(gone.Id, _group);
            _clients.Remove('c');

            await gone.DisposeAsync();

            await Servers.Events.WaitForAsync($"disconnected {gone.Id}");
            using var limit = new CancellationTokenSource(Eventually.Limit);
            while (await Servers.PresenceOf(0).CountAsync(_group, limit.Token) > 0)
                await Task.Delay(5, limit.Token);
            await hub.Clients.Client(gone.Id).SendAsync("on", "lost");
            await hub.Clients.User("ann").SendAsync("on", "hello");
            Assert.Equal("a", await RecipientsAsync());
        }

        [Fact]
        public async Task The_members_of_a_group_are_listed_and_counted_across_the_fleet()
        {
            foreach (var member in "acd")
                await A.CallAsync("Join", _clients[member].Id, _group);

            var members = await Servers.PresenceOf(1).GetMembersAsync(_group);

            Assert.Equal(3, await A.CallAsync<int>("Count", _group));
            Assert.Equal(["ann"], members.Users);
            Assert.Equal("acd".Select(member => _clients[member].Id).Order(), members.Connections.Select(member => member.ConnectionId).Order());
            Assert.True(await Servers.PresenceOf(1).IsOnlineAsync("bo"));
            Assert.False(await Servers.PresenceOf(1).IsOnlineAsync("nobody"));
        }

        [Fact]
        public async Task A_long_list_of_groups_is_delivered_before_the_next_message()
        {
            var hub = Servers.ContextOf(0);
            await hub.Groups.AddToGroupAsync(A.Id, $"{_group} 0");
            await hub.Groups.AddToGroupAsync(C.Id, $"{_group} 19999");

            await hub.Clients.Groups([.. Enumerable.Range(0, 20_000).Select(number => $"{_group} {number}")]).SendAsync("on", "hello");

            Assert.Equal("ac", await RecipientsAsync());
        }

        [Fact]
        public async Task A_message_over_the_limit_fails_at_the_sender()
        {
            var failure = await Assert.ThrowsAsync<ArgumentException>(() => Servers.ContextOf(0).Clients.All.SendAsync("on", new string('x', 2_000_000)));

            Assert.Contains("connection.maxMessageBytes", failure.Message, StringComparison.Ordinal);
        }
    }

    [Collection(nameof(SharedFleet))]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public sealed class On_the_own_transport(HubFleet fleet) : In_a_fleet(fleet);

    [Collection(nameof(SharedWebServers))]
    public sealed class On_Kestrel(WebFleet fleet) : In_a_fleet(fleet);

    [Collection(nameof(SharedWebServers))]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public sealed class On_both_kinds_of_worker(MixedFleet fleet) : In_a_fleet(fleet);

    [Collection(nameof(SharedWebServers))]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public sealed class On_plain_SignalR(PlainServer fleet) : DeliverySpecs(fleet);

    private readonly string _group = $"group {Guid.NewGuid()}";
    private readonly Dictionary<char, HubClient> _clients = [];

    private HubServers Servers => fleet;

    private HubClient A => _clients['a'];

    private HubClient C => _clients['c'];

    // Each worker has a JSON and a MessagePack client, and ann has a connection on both.
    public async Task InitializeAsync()
    {
        _clients['a'] = await fleet.ConnectAsync(0, "ann");
        _clients['b'] = await fleet.ConnectAsync(0, "bo", messagePack: true);
        _clients['c'] = await fleet.ConnectAsync(1, "ann", messagePack: true);
        _clients['d'] = await fleet.ConnectAsync(1);
        foreach (var client in _clients.Values)
            await client.CallAsync("Node");
    }

    public async Task DisposeAsync()
    {
        foreach (var client in _clients.Values)
            await client.DisposeAsync();
    }

    [Theory]
    [InlineData("All", "", "abcd")]
    [InlineData("AllExcept", "b c unknown", "ad")]
    [InlineData("Caller", "", "a")]
    [InlineData("Others", "", "bcd")]
    [InlineData("Client", "b", "b")]
    [InlineData("Client", "c", "c")]
    [InlineData("Client", "unknown", "")]
    [InlineData("Clients", "b d d unknown", "bd")]
    [InlineData("Group", "red", "acd")]
    [InlineData("Group", "empty", "")]
    [InlineData("Groups", "blue green", "bd")]
    [InlineData("GroupExcept", "red c", "ad")]
    [InlineData("OthersInGroup", "red", "cd")]
    [InlineData("User", "ann", "ac")]
    [InlineData("User", "Ann", "")]
    [InlineData("Users", "ann bo ann", "abc")]
    public async Task A_send_reaches_exactly_its_recipients_once(string form, string names, string expected)
    {
        foreach (var (member, group) in new[] { ('a', "red"), ('c', "red"), ('d', "red"), ('b', "blue"), ('d', "green") })
            await A.CallAsync("Join", _clients[member].Id, group);

        await A.CallAsync("Send", form, names.Split(' ').Select(name => name.Length == 1 ? _clients[name[0]].Id : name).ToArray(), "hello");

        Assert.Equal(expected, await RecipientsAsync());
    }

    [Fact]
    public async Task Another_worker_adds_and_removes_a_member_and_repeating_either_changes_nothing()
    {
        var hub = fleet.ContextOf(0);
        await hub.Groups.RemoveFromGroupAsync(C.Id, _group);
        await hub.Groups.AddToGroupAsync(C.Id, _group);
        await hub.Groups.AddToGroupAsync(C.Id, _group);
        await hub.Groups.AddToGroupAsync("unknown", _group);
        await hub.Clients.Group(_group).SendAsync("on", "once");
        Assert.Equal("c", await RecipientsAsync());

        await hub.Groups.RemoveFromGroupAsync(C.Id, _group);
        await hub.Clients.Group(_group).SendAsync("on", "never");
        Assert.Equal("", await RecipientsAsync());
    }

    [Fact]
    public async Task A_broken_connection_neither_fails_the_sender_nor_stops_its_group()
    {
        var hub = fleet.ContextOf(0);
        using var broken = await RawHubClient.ConnectAsync($"{fleet.Worker(1)}/test");
        var id = await broken.CallAsync("Id");
        await hub.Groups.AddToGroupAsync(id, _group);
        await hub.Groups.AddToGroupAsync(C.Id, _group);

        broken.Abort();
        await hub.Clients.Client(id).SendAsync("on", "lost");
        await hub.Clients.Group(_group).SendAsync("on", "hello");

        Assert.Equal("c", await RecipientsAsync());
        await fleet.Events.WaitForAsync($"disconnected {id}");
    }

    [Fact]
    public async Task Messages_to_a_connection_a_group_a_user_and_all_stay_in_order()
    {
        var hub = fleet.ContextOf(0);
        await hub.Groups.AddToGroupAsync(A.Id, _group);
        await hub.Groups.AddToGroupAsync(C.Id, _group);
        var expected = Enumerable.Range(0, 1000).Select(number => $"{number}").ToList();

        foreach (var (number, text) in expected.Index())
        {
            IClientProxy[] routes = (number % 4) switch
            {
                0 => [hub.Clients.Client(A.Id), hub.Clients.Client(C.Id)],
                1 => [hub.Clients.Group(_group)],
                2 => [hub.Clients.User("ann")],
                _ => [hub.Clients.All],
            };
            foreach (var route in routes)
                await route.SendAsync("on", text);
        }

        await hub.Clients.All.SendAsync("on", HubClient.End);
        Assert.Equal(expected, await A.ReceiveUntilEndAsync());
        Assert.Equal(expected, await C.ReceiveUntilEndAsync());
    }

    [Fact]
    public async Task Any_string_names_a_group()
    {
        var hub = fleet.ContextOf(0);
        string[] names = ["", "line\nbreak", "\ud800", "\ud801", new string('x', 5000), new string('x', 5001), "$hubs/test"];

        foreach (var name in names)
        {
            await hub.Groups.AddToGroupAsync(C.Id, name);
            foreach (var other in names)
                await hub.Clients.Group(other).SendAsync("on", "hello");
            await hub.Groups.RemoveFromGroupAsync(C.Id, name);
            Assert.Equal("c", await RecipientsAsync());
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task One_hub_does_not_reach_the_connections_of_another(int worker)
    {
        var other = fleet.ServicesOf(worker).GetRequiredService<IHubContext<TypedHub, IGreeted>>();
        await fleet.ContextOf(worker).Groups.AddToGroupAsync(A.Id, _group);

        await other.Clients.All.On("wrong");
        await other.Clients.Group(_group).On("wrong");
        await other.Clients.User("ann").On("wrong");
        await other.Clients.Client(A.Id).On("wrong");

        await Assert.ThrowsAsync<IOException>(() => other.Clients.Client(A.Id).Twice(1).WaitAsync(Eventually.Limit));
        Assert.Equal("", await RecipientsAsync(worker));
    }

    /// <summary>Returns the letter of a client for each message that it has received from a worker.</summary>
    private async Task<string> RecipientsAsync(int sender = 0)
    {
        await fleet.ContextOf(sender).Clients.All.SendAsync("on", HubClient.End);
        var letters = "";
        foreach (var (letter, client) in _clients.OrderBy(each => each.Key))
            letters += new string(letter, (await client.ReceiveUntilEndAsync()).Count);
        return letters;
    }
}
