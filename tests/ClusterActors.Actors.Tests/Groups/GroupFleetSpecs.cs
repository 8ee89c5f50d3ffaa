using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Actors.Tests.Groups;

/// <summary>Groups whose members are at several workers, over real links.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class GroupFleetSpecs : IAsyncLifetime
{
    private readonly RoomsHandler _first = new();
    private readonly RoomsHandler _second = new();
    private TestNode _manager = null!;
    private TestNode _one = null!;
    private TestNode _two = null!;

    public async Task InitializeAsync()
    {
        _manager = await TestNode.StartManagerAsync();
        (_one, _two) = (await StartAsync("w-1", _first), await StartAsync("w-2", _second));
    }

    public async Task DisposeAsync()
    {
        await _one.DisposeAsync();
        await _two.DisposeAsync();
        await _manager.DisposeAsync();
    }

    private async Task<TestNode> StartAsync(string name, IBusinessHandler handler)
    {
        var node = await TestNode.StartWorkerAsync([_manager.ClusterPort], $"node = \"{name}\", worker {{ threads = 1, readerWriters = 1 }}", handler);
        await Fleet.ShowsAsync(_manager.ClusterPort, name, "up");
        return node;
    }

    private static async Task<(FramePeer Peer, IClient Client)> ConnectAsync(TestNode node, RoomsHandler handler, string user)
    {
        var before = handler.Clients.Count;
        var peer = await FramePeer.UpgradeAsync(node.BusinessPort, $"/?user={user}");
        await Eventually.EqualsAsync(before + 1, () => handler.Clients.Count, "clients that came");
        return (peer, handler.Clients.Last());
    }

    /// <summary>Waits until both know how many members there are, and so where messages go.</summary>
    private async Task CountsAsync(string group, int count)
    {
        foreach (var handler in new[] { _first, _second })
        {
            while (await handler.Host.Groups.WhoIsInAsync(group) is var members && (members.Count != count || members.Unanswered.Count > 0))
                await Task.Delay(10);
        }
    }

    [Fact]
    public async Task A_worker_whose_id_looks_like_an_address_gets_group_messages()
    {
        var handler = new RoomsHandler();
        await using var third = await StartAsync($"127.0.0.1:{_manager.BusinessPort}", handler);
        var (peer, client) = await ConnectAsync(third, handler, "bo");
        using var bo = peer;
        Assert.True(await handler.Host.Groups.AddAsync(client, "tea"));

        Assert.True(_first.Host.SendToGroup("tea", "hello"));

        Assert.Equal("hello", await bo.ReadTextAsync());
    }

    [Fact]
    public async Task Group_and_user_messages_cross_workers_and_group_messages_stay_in_order()
    {
        var (ann, own) = await ConnectAsync(_one, _first, "ann");
        var (bo, far) = await ConnectAsync(_two, _second, "bo");
        Assert.True(_first.Host.Groups.Add(own, "tea"));
        Assert.True(_second.Host.Groups.Add(far, "tea"));
        await CountsAsync("tea", 2);

        for (var i = 0; i < 500; i++)
        {
            Assert.True(_first.Host.SendToGroup("tea", $"{i}"));
            Assert.True(_first.Host.SendToGroup("coffee", "nobody"));
        }

        Assert.True(_second.Host.SendToUser("ann", "for ann alone"));

        for (var i = 0; i < 500; i++)
            Assert.Equal($"{i}", await bo.ReadTextAsync());
        List<string> heard = [];
        while (heard.Count < 501)
            heard.Add(await ann.ReadTextAsync());
        Assert.True(heard.Remove("for ann alone"));
        Assert.Equal(Enumerable.Range(0, 500).Select(i => $"{i}"), heard);
        ann.Dispose();
        bo.Dispose();
    }

    [Fact]
    public async Task WhoIsInAsync_lists_the_members_on_all_workers()
    {
        var (ann, own) = await ConnectAsync(_one, _first, "ann");
        var (bo, far) = await ConnectAsync(_two, _second, "bo");
        _first.Host.Groups.Add(own, "tea");
        _second.Host.Groups.Add(far, "tea");
        await CountsAsync("tea", 2);

        var members = await _first.Host.Groups.WhoIsInAsync("tea");

        Assert.Equal(["ann", "bo"], members.Users);
        Assert.Equal(["w-1 1", "w-2 1"], members.Workers.Select(worker => $"{worker.Key} {worker.Value}"));
        bo.Dispose();
        await CountsAsync("tea", 1);
        ann.Dispose();
    }

    [Fact]
    public async Task A_client_that_reconnects_to_another_worker_gets_the_missed_messages()
    {
        var (ann, own) = await ConnectAsync(_one, _first, "ann");
        Assert.True(await _first.Host.Groups.AddAsync(own, "tea"));
        await CountsAsync("tea", 1);
        for (var i = 0; i < 5; i++)
            Assert.True(_first.Host.SendToGroup("tea", $"said {i}", keepAs: $"{i}"));
        for (var i = 0; i < 5; i++)
            Assert.Equal($"said {i}", await ann.ReadTextAsync());
        ann.Dispose();

        var (again, far) = await ConnectAsync(_two, _second, "ann");
        Assert.True(await _second.Host.Groups.AddAsync(far, "tea", after: "2"));

        Assert.Equal("said 3", await again.ReadTextAsync());
        Assert.Equal("said 4", await again.ReadTextAsync());
        Assert.False(await _second.Host.Groups.AddAsync(far, "tea", after: "unknown", most: 1));
        Assert.Equal("said 4", await again.ReadTextAsync());
        again.Dispose();
    }

    [Fact]
    public async Task Message_history_survives_the_shutdown_of_the_worker_that_had_all_members()
    {
        var (ann, own) = await ConnectAsync(_one, _first, "ann");
        _first.Host.Groups.Add(own, "tea");
        await CountsAsync("tea", 1);
        Assert.True(_first.Host.SendToGroup("tea", "remember me", keepAs: "1"));
        Assert.Equal("remember me", await ann.ReadTextAsync());

        // The other one has no member, and is the only one that could keep it.
        var (bo, far) = await ConnectAsync(_two, _second, "bo");
        _second.Host.Groups.Add(far, "said");
        await CountsAsync("said", 1);
        await _one.LeaveAsync();
        ann.Dispose();

        await _second.Host.Groups.AddAsync(far, "tea");
        Assert.Equal("remember me", await bo.ReadTextAsync());
        bo.Dispose();
    }
}
