using System.Text;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using ClusterActors.Worker.Clients;

namespace ClusterActors.Actors.Tests.Groups;

/// <summary>Two workers that the tests of a class share.</summary>
public sealed class SharedFleet : IAsyncLifetime
{
    internal RelayedFleet Fleet { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        if (new RelayFactAttribute().Skip is not null)
            return;
        Fleet = await RelayedFleet.StartAsync("worker.groups.perClient = 3");

        // On a loaded machine the first links take longer than a join waits for them.
        foreach (var worker in new[] { Fleet.One, Fleet.Two })
            await worker.Host.Groups.AddAsync((await worker.ConnectAsync()).Client.ConnectionId, "warm");
        await Fleet.AgreesAsync("warm", 2);
    }

    public Task DisposeAsync() => Fleet?.DisposeAsync().AsTask() ?? Task.CompletedTask;
}

/// <summary>Any worker can reach a connection by its id, in order with group messages.</summary>
public sealed class ConnectionIdSpecs(SharedFleet shared) : IClassFixture<SharedFleet>
{
    private const string Key = "AAAAAAAAAAAAAAAAAAAAAA";

    private sealed class Prefixer(string prefix) : IMessageEncoder
    {
        public ExchangeMessage? Encode(ExchangeMessage message, string? group, IClient? recipient) => message.Text switch
        {
            "skip" => (ExchangeMessage?)null,
            "throw" => throw new FormatException("cannot encode"),
            var text => $"{prefix} {group ?? (recipient is null ? "user" : "direct")} {text}",
        };
    }

    private RelayedWorker One => shared.Fleet.One;

    private RelayedWorker Two => shared.Fleet.Two;

    private static async Task ExpectAsync(FramePeer member, params string[] texts)
    {
        foreach (var text in texts)
            Assert.Equal(text, await member.ReadTextAsync());
    }

    // On a loaded machine the manager can consider the worker lost, or stop waiting for its reply.
    private static async Task DrainAsync(FramePeer console, int on)
    {
        for (var attempt = 1; ; attempt++)
        {
            var reply = await console.AskAsync($"action=10&seq={Guid.NewGuid():N}&node=w-1&on={on}");
            if (reply["action"] == "1000")
                return;
            Assert.True(attempt < 50 && reply["code"] is "timeout" or "unreachable" or "unknown-node" or "not-authority", reply.Text);
            await Task.Delay(200);
        }
    }

    private RelayedWorker SenderFor(bool isRemote) => isRemote ? One : Two;

    [RelayTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Sends_and_membership_changes_from_one_thread_stay_in_order(bool isRemote)
    {
        var (host, group) = (SenderFor(isRemote).Host, $"order-{isRemote}");
        var (peer, client) = await Two.ConnectAsync();
        await shared.Fleet.AgreesAsync(group, 0);
        List<Task<bool>> changes = [];
        for (var round = 0; round < 200; round++)
        {
            changes.Add(host.Groups.AddAsync(client.ConnectionId, group));
            Assert.True(host.SendToGroup(group, $"{round} group"));
            Assert.True(host.SendToConnection(client.ConnectionId, $"{round} direct"));
            Assert.True(host.SendToGroupExcept(group, [client.ConnectionId], "excluded"));
            changes.Add(host.Groups.RemoveAsync(client.ConnectionId, group));
            Assert.True(host.SendToGroup(group, "removed"));
        }

        host.SendToConnection(client.ConnectionId, "end");

        await ExpectAsync(peer, [.. Enumerable.Range(0, 200).SelectMany(round => new[] { $"{round} group", $"{round} direct" }), "end"]);
        Assert.All(await Task.WhenAll(changes), Assert.True);
    }

    [RelayFact]
    public async Task Exclusions_apply_on_every_worker_and_members_are_listed_and_counted()
    {
        var members = new[] { await One.ConnectAsync("ann"), await One.ConnectAsync(), await Two.ConnectAsync("ann"), await Two.ConnectAsync("bo") };
        var ids = members.Select(member => member.Client.ConnectionId).ToArray();
        foreach (var id in ids.Concat(ids))
            Assert.True(await One.Host.Groups.AddAsync(id, "four"));

        await One.Host.SendToGroupExceptAsync("four", [ids[0], ids[3], "nonsense", $"w-2~{Key}"], "some");
        await One.Host.SendToGroupAsync("four", "all");

        await ExpectAsync(members[0].Peer, "all");
        await ExpectAsync(members[1].Peer, "some", "all");
        await ExpectAsync(members[2].Peer, "some", "all");
        await ExpectAsync(members[3].Peer, "all");
        var listed = await Two.Host.Groups.WhoIsInAsync("four");
        Assert.Equal(
            members.Select(member => new GroupMember(member.Client.ConnectionId, member.Client.Admission.User)).OrderBy(member => member.ConnectionId, StringComparer.Ordinal),
            listed.Connections);
        Assert.Equal(["ann", "bo"], listed.Users);
        var counted = await Two.Host.Groups.CountAsync("four");
        Assert.Equal((4, 2, 0, 0), (counted.Count, counted.Workers["w-1"], counted.Users.Count, counted.Connections.Count));
    }

    [RelayTheory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_missing_connection_and_a_limit_are_reported_to_the_caller(bool isRemote)
    {
        var groups = SenderFor(isRemote).Host.Groups;
        var (peer, client) = await Two.ConnectAsync();
        var id = client.ConnectionId;
        foreach (var group in new[] { "a", "b", "c" })
            Assert.True(await groups.AddAsync(id, group));

        Assert.Contains("worker.groups.perClient", (await Assert.ThrowsAsync<InvalidOperationException>(() => groups.AddAsync(id, "d"))).Message, StringComparison.Ordinal);
        Assert.True(await groups.RemoveAsync(id, "never joined"));
        peer.Dispose();
        await Two.CountsAsync("a", found => found.Count == 0);
        await Eventually.HoldsAsync(() => Two.Door.Connections.Find(id) is null, "the id is forgotten");
        Assert.False(await groups.AddAsync(id, "a"));
        Assert.False(await groups.RemoveAsync(id, "a"));
        Assert.True(SenderFor(isRemote).Host.SendToConnection(id, "too late"));
    }

    [RelayTheory]
    [InlineData("")]
    [InlineData("17")]
    [InlineData($"~{Key}")]
    [InlineData($"w-2~{Key}A")]
    [InlineData($"w\n2~{Key}")]
    [InlineData("w-2~AAAAAAAAAAAAAAAAAAAAA/")]
    public async Task A_malformed_id_is_an_error(string id)
    {
        Assert.Contains("is not a connection id", Assert.Throws<ArgumentException>(() => One.Host.SendToConnection(id, "hello")).Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentException>(() => One.Host.Groups.AddAsync(id, "tea"));
    }

    [RelayFact]
    public async Task Members_with_encoders_get_their_own_format()
    {
        var (red, blue, plain) = (await Two.ConnectAsync("cy"), await Two.ConnectAsync(), await Two.ConnectAsync());
        (red.Client.Encoder, blue.Client.Encoder) = (new Prefixer("red"), new Prefixer("blue"));
        foreach (var member in new[] { red, blue, plain })
            await One.Host.Groups.AddAsync(member.Client.ConnectionId, "mixed");

        foreach (var text in new[] { "skip", "throw", "1" })
            One.Host.SendToGroup("mixed", text);
        One.Host.SendToUser("cy", "2");
        One.Host.SendToConnection(red.Client.ConnectionId, "3");

        await ExpectAsync(red.Peer, "red mixed 1", "red user 2", "red direct 3");
        await ExpectAsync(blue.Peer, "blue mixed 1");
        await ExpectAsync(plain.Peer, "skip", "throw", "1");
        Two.Host.SendToAll("everyone");
        Two.Host.SendToConnection(red.Client.ConnectionId, "4");
        await ExpectAsync(plain.Peer, "everyone");
        await ExpectAsync(red.Peer, "red direct 4");
        await Two.Node.HasLoggedAsync("A message encoder failed");
    }

    [RelayFact]
    public async Task The_object_from_the_gate_is_the_first_state_of_the_client() =>
        Assert.Equal("di", Assert.IsType<ClientRequest>((await One.ConnectAsync("di")).Client.State).Query["user"]);

    [RelayFact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Each_drain_cancels_the_token_of_the_host()
    {
        using var console = await FramePeer.OpenAsync(shared.Fleet.Manager.ClusterPort);
        for (var round = 0; round < 2; round++)
        {
            var draining = One.Host.Draining;
            Assert.False(draining.IsCancellationRequested);
            await DrainAsync(console, on: 1);
            Assert.Equal((true, false), (draining.IsCancellationRequested, Two.Host.Draining.IsCancellationRequested));
            await DrainAsync(console, on: 0);
        }
    }

    // A new leader needs ten seconds to know that its list of workers is complete. Until then, the call times out.
    [RelayFact]
    [Trait("Category", "Slow")]
    public async Task A_connection_of_a_worker_that_is_not_in_the_fleet_does_not_exist()
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        Task<bool> adding;
        do
            adding = One.Host.Groups.AddAsync($"gone~{Key}", "tea", limit.Token);
        while (await Record.ExceptionAsync(() => adding) is TimeoutException);

        Assert.False(await adding);
    }

    [RelayFact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_stream_waits_for_a_paused_reader_and_everything_arrives()
    {
        const int Pieces = 1000;
        var (peer, client) = await Two.ConnectAsync();
        var waits = 0;
        var streaming = Task.Run(async () =>
        {
            for (var piece = 0; piece < Pieces; piece++)
            {
                var room = client.WaitToSendAsync();
                Interlocked.Add(ref waits, room.IsCompleted ? 0 : 1);
                Assert.True(await room && client.Send(MessageKind.Text, Encoding.UTF8.GetBytes($"{piece}".PadRight(40_000))));
            }
        });
        await Eventually.HoldsAsync(() => ((ClientHandle)client).Connection.IsStuck && Volatile.Read(ref waits) > 0, "the sender waits");

        for (var piece = 0; piece < Pieces; piece++)
            Assert.Equal($"{piece}", (await peer.ReadTextAsync()).TrimEnd());
        await streaming;
    }

    [RelayFact]
    public async Task A_stalled_member_does_not_delay_others_and_its_WaitToSendAsync_ends_on_disconnect()
    {
        var (stalled, reader) = (await Two.ConnectAsync(), await Two.ConnectAsync());
        foreach (var member in new[] { stalled, reader })
            await One.Host.Groups.AddAsync(member.Client.ConnectionId, "stall");
        var filling = Task.Run(async () =>
        {
            while (await stalled.Client.WaitToSendAsync())
                stalled.Client.Send(MessageKind.Binary, new byte[64 * 1024]);
        });
        await Eventually.HoldsAsync(() => ((ClientHandle)stalled.Client).Connection.IsStuck, "the output is blocked");

        for (var number = 0; number < 100; number++)
        {
            await One.Host.SendToGroupExceptAsync("stall", [], $"{number}");
            await ExpectAsync(reader.Peer, $"{number}");
        }

        Assert.False(filling.IsCompleted);
        stalled.Peer.Dispose();
        await filling.WaitAsync(Eventually.Limit);
    }
}
