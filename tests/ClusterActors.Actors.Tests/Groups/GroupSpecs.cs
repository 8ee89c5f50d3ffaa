using System.Text.Json;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using ClusterActors.ActorTestKit;

namespace ClusterActors.Actors.Tests.Groups;

/// <summary>People and groups at one worker, from the loops or from worker threads with the same result.</summary>
public abstract class GroupSpecs(string execution)
{
    private readonly RoomsHandler _handler = new();

    private Task<TestNode> StartAsync(string hocon = "") => TestNode.StartAsync(
        $"clustersSwitch = 0, worker {{ execution = {execution}, readerWriters = 3, threads = 2 }}\n{hocon}", _handler);

    private static async Task<FramePeer> JoinAsync(TestNode node, string group, string user = "")
    {
        var client = await FramePeer.UpgradeAsync(node.BusinessPort, user.Length == 0 ? "/" : $"/?user={user}");
        await client.SendAsync(Wire.Masked($"join {group}"));
        Assert.Equal($"{group} has one more", await client.ReadTextAsync());
        return client;
    }

    [Fact]
    public async Task A_group_message_reaches_only_the_members_of_that_group()
    {
        await using var node = await StartAsync();
        using var ann = await JoinAsync(node, "tea");
        using var bo = await JoinAsync(node, "tea");
        using var cy = await JoinAsync(node, "coffee");
        Assert.Equal("tea has one more", await ann.ReadTextAsync());

        await cy.SendAsync(Wire.Masked("to tea hot"), Wire.Masked("to nobody hears this"), Wire.Masked("to coffee cold"));

        Assert.Equal("cold", await cy.ReadTextAsync());
        Assert.Equal("hot", await ann.ReadTextAsync());
        Assert.Equal("hot", await bo.ReadTextAsync());

        await ann.SendAsync(Wire.Masked("leave tea"), Wire.Masked("to tea lukewarm"), Wire.Masked("echo"));
        Assert.Equal("left", await ann.ReadTextAsync());
        Assert.Equal("echo", await ann.ReadTextAsync());
        Assert.Equal("lukewarm", await bo.ReadTextAsync());
    }

    [Fact]
    public async Task Each_senders_messages_arrive_in_order_on_every_loop()
    {
        const int Messages = 200;
        await using var node = await StartAsync();
        var clients = new List<FramePeer>();
        for (var i = 0; i < 12; i++)
            clients.Add(await JoinAsync(node, "all"));
        await clients[^1].SendAsync(Wire.Masked("to all begin"));
        foreach (var client in clients)
        {
            while (await client.ReadTextAsync() != "begin")
            {
            }
        }

        await Task.WhenAll(clients.Take(3).Select((client, sender) => client.SendAsync([.. Enumerable.Range(0, Messages).Select(i => Wire.Masked($"to all {sender}:{i}"))])));

        await Task.WhenAll(clients.Select(async client =>
        {
            var next = new int[3];
            for (var i = 0; i < 3 * Messages; i++)
            {
                var message = (await client.ReadTextAsync()).Split(':');
                Assert.Equal(next[int.Parse(message[0])]++, int.Parse(message[1]));
            }
        }));
        clients.ForEach(client => client.Dispose());
    }

    [Fact]
    public async Task A_user_message_reaches_every_connection_of_the_user_and_no_group_of_the_same_name()
    {
        await using var node = await StartAsync();
        using var phone = await FramePeer.UpgradeAsync(node.BusinessPort, "/?user=ann");
        using var desk = await FramePeer.UpgradeAsync(node.BusinessPort, "/?user=ann");
        using var bo = await JoinAsync(node, "ann", "bo");
        await Eventually.EqualsAsync(3, () => _handler.Clients.Count, "clients that came");

        await bo.SendAsync(Wire.Masked("to ann not you"), Wire.Masked("user ann you"), Wire.Masked("user cy nobody"), Wire.Masked("user bo me"));

        Assert.Equal("you", await phone.ReadTextAsync());
        Assert.Equal("you", await desk.ReadTextAsync());
        Assert.Equal("not you", await bo.ReadTextAsync());
        Assert.Equal("me", await bo.ReadTextAsync());
    }

    [Fact]
    public async Task A_membership_ends_with_the_connection()
    {
        await using var node = await StartAsync();
        using var ann = await JoinAsync(node, "tea", "ann");
        using (await JoinAsync(node, "tea", "bo"))
        using (await JoinAsync(node, "tea"))
        {
            var members = await _handler.Host.Groups.WhoIsInAsync("tea");
            Assert.Equal((3, 3), (members.Count, members.Workers[node.Settings.Node]));
            Assert.Equal(["ann", "bo"], members.Users);
            Assert.Empty(members.Unanswered);
        }

        while ((await _handler.Host.Groups.WhoIsInAsync("tea")).Count > 1)
            await Task.Delay(10);
        Assert.Equal(0, (await _handler.Host.Groups.WhoIsInAsync("coffee")).Count);
        await Eventually.HoldsAsync(() => !_handler.Host.Groups.Add(_handler.Clients.ElementAt(1), "tea"), "who is gone is not added");
    }

    [Fact]
    public async Task Membership_changes_and_sends_from_an_outside_thread_take_effect_in_order()
    {
        await using var node = await StartAsync();
        using var first = await FramePeer.UpgradeAsync(node.BusinessPort);
        using var second = await FramePeer.UpgradeAsync(node.BusinessPort);
        await Eventually.EqualsAsync(2, () => _handler.Clients.Count, "clients that came");
        var host = _handler.Host;

        for (var i = 0; i < 100; i++)
        {
            foreach (var client in _handler.Clients)
            {
                Assert.True(client.Send($"before {i}"));
                Assert.True(host.Groups.Add(client, "g"));
            }

            Assert.True(host.SendJsonToGroup("g", new { Number = i }));
            foreach (var client in _handler.Clients)
                host.Groups.Remove(client, "g");
            Assert.True(host.SendToGroup("g", "too late"));
        }

        foreach (var client in new[] { first, second })
        {
            var (before, number) = (-1, -1);
            while (number < 99)
            {
                var text = await client.ReadTextAsync();
                if (text == $"before {before + 1}")
                    before++;
                else
                    Assert.Equal(++number, JsonElement.Parse(text).GetProperty("number").GetInt32());
                Assert.True(number <= before, $"{number} has overtaken what was sent before it");
            }
        }
    }

    [Fact]
    public async Task Exceeding_a_group_limit_or_using_an_invalid_name_throws_a_descriptive_error()
    {
        await using var node = await StartAsync("worker.groups.perClient = 5");
        using var client = await FramePeer.UpgradeAsync(node.BusinessPort, "/?user=ann");
        await Eventually.EqualsAsync(1, () => _handler.Clients.Count, "clients that came");
        var (groups, own) = (_handler.Host.Groups, _handler.Clients.First());

        for (var i = 0; i < 5; i++)
            Assert.True(groups.Add(own, $"g{i}"));
        Assert.Contains("is in 5 groups, which is the limit (worker.groups.perClient)", Assert.Throws<InvalidOperationException>(() => groups.Add(own, "g5")).Message, StringComparison.Ordinal);
        for (var i = 0; i < 1000; i++)
        {
            Assert.True(groups.Add(own, "g0"));
            groups.Remove(own, $"g{i + 1}");
            Assert.True(groups.Add(own, $"g{i + 5}"));
        }

        Assert.Contains("must have 1-128 bytes of UTF-8 without control characters", Assert.Throws<ArgumentException>(() => groups.Add(own, "a\nb")).Message, StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() => _handler.Host.SendToGroup("", "x"));
        Assert.Throws<ArgumentException>(() => _handler.Host.SendToUser(new string('u', 1025), "x"));
        Assert.Throws<ArgumentException>(() => groups.Add(new ChatClient(1), "g"));
    }

    [Theory]
    [InlineData("$rooms/table/7")]
    [InlineData("$hubs/shop user ann")]
    public async Task A_handler_cannot_add_a_client_to_the_group_of_a_room_or_a_hub(string group)
    {
        await using var node = await StartAsync();
        using var client = await FramePeer.UpgradeAsync(node.BusinessPort, "/?user=eve");
        await Eventually.EqualsAsync(1, () => _handler.Clients.Count, "clients that came");
        var (groups, own) = (_handler.Host.Groups, _handler.Clients.First());

        Assert.Contains("belongs to a room or a hub", Assert.Throws<ArgumentException>(() => groups.Add(own, group)).Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentException>(() => groups.AddAsync(own, group));
        await Assert.ThrowsAsync<ArgumentException>(() => groups.AddAsync(own.ConnectionId, group));

        Assert.Equal(0, (await groups.CountAsync(group)).Count);
        Assert.True(groups.Add(own, "$prices"));
    }

    [Fact]
    public async Task The_memberships_of_a_client_that_disconnects_are_free_again()
    {
        await using var node = await StartAsync("worker.groups.memberships = 1");
        for (var i = 0; i < 3; i++)
        {
            (await JoinAsync(node, "tea")).Dispose();
            while ((await _handler.Host.Groups.WhoIsInAsync("tea")).Count > 0)
                await Task.Delay(10);
        }
    }

    [Fact]
    public async Task A_rejoining_client_gets_the_history_after_its_last_message_and_then_live_messages()
    {
        await using var node = await StartAsync("worker.groups.keepMessages = 3");
        using var client = await FramePeer.UpgradeAsync(node.BusinessPort);
        await Eventually.EqualsAsync(1, () => _handler.Clients.Count, "clients that came");
        var (host, own) = (_handler.Host, _handler.Clients.First());
        for (var i = 0; i < 5; i++)
            Assert.True(host.SendJsonToGroup("g", i, keepAs: $"{i}"));
        Assert.True(host.SendToGroup("g", "is not kept"));

        Assert.True(await host.Groups.AddAsync(own, "g", after: "3"));
        Assert.True(host.SendToGroup("g", "live"));
        Assert.Equal("4", await client.ReadTextAsync());
        Assert.Equal("live", await client.ReadTextAsync());

        Assert.False(await host.Groups.AddAsync(own, "g", after: "0"));
        foreach (var text in new[] { "2", "3", "4" })
            Assert.Equal(text, await client.ReadTextAsync());
        host.Groups.Remove(own, "g");
        Assert.True(host.SendToGroup("g", "gone"));
        Assert.True(own.Send("end"));
        Assert.Equal("end", await client.ReadTextAsync());
    }
}
