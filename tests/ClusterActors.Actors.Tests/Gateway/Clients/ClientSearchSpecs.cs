using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

/// <summary>Operators who look for clients of a worker, and close some.</summary>
public sealed class ClientSearchSpecs : IAsyncLifetime
{
    private sealed class Gated : IBusinessHandler, IClientGate
    {
        public bool NeverBlocks => true;

        public ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation) =>
            ValueTask.FromResult(ClientAdmission.Accept(request.Query.GetValueOrDefault("user")));

        public void OnMessage(IClient client, in ClientMessage message) => client.Send(message.Text);
    }

    private TestNode _node = null!;
    private ScriptedActor _asker = null!;

    public async Task InitializeAsync()
    {
        _node = await TestNode.StartAsync("port = [0, 0]", new Gated());
        _asker = new ScriptedActor(_node.System, "asker");
    }

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Clients_are_listed_newest_first_with_their_details_and_can_be_filtered()
    {
        using var ann = await WebSocketPeer.ConnectAsync(_node.BusinessPorts[0], "/?user=ann");
        using var raw = await FramePeer.OpenAsync(_node.BusinessPorts[1]);

        var page = await ListAsync(ClientFilter.All);

        Assert.Equal((2, false), (page.Count, page.HasMore));
        Assert.Equal([(null, _node.BusinessPorts[1], false), ("ann", _node.BusinessPorts[0], true)], page.Clients.Select(client => (client.User, client.Port, client.IsWebSocket)));
        Assert.True(page.Clients[0].Id > page.Clients[1].Id);
        Assert.All(page.Clients, client => Assert.StartsWith("127.0.0.1:", client.Address, StringComparison.Ordinal));
        Assert.Equal(page.Clients[1].Id, Assert.Single((await ListAsync(new ClientFilter { User = "ann", Address = "::ffff:127.0.0.1" })).Clients).Id);
        Assert.Equal(page.Clients[0].Id, Assert.Single((await ListAsync(new ClientFilter { Id = page.Clients[0].Id })).Clients).Id);
        Assert.Equal(0, (await ListAsync(new ClientFilter { User = "ann", Address = "10.0.0.7" })).Count);
    }

    [Fact]
    public async Task A_long_client_list_is_returned_in_pages()
    {
        var peers = await Task.WhenAll(Enumerable.Range(0, 25).Select(i => WebSocketPeer.ConnectAsync(_node.BusinessPort, $"/?user=u{i}")));
        var (seen, before) = (new List<ClientView>(), (long?)null);

        ClientPage page;
        do
        {
            page = await ListAsync(ClientFilter.All, before, most: 10);
            seen.AddRange(page.Clients);
            before = page.Clients[^1].Id;
            Assert.Equal(25, page.Count);
        }
        while (page.HasMore);

        Assert.Equal(Enumerable.Range(0, 25).Select(i => $"u{i}").Order(), seen.Select(client => client.User).Order());
        Assert.Equal(seen.OrderByDescending(client => client.Id), seen);
        foreach (var peer in peers)
            peer.Dispose();
    }

    [Fact]
    public async Task Disconnect_closes_only_the_matching_clients_and_sends_the_reason()
    {
        using var ann = await FramePeer.UpgradeAsync(_node.BusinessPort, "/?user=ann");
        using var again = await FramePeer.UpgradeAsync(_node.BusinessPort, "/?user=ann");
        using var bob = await WebSocketPeer.ConnectAsync(_node.BusinessPort, "/?user=bob");
        var disconnect = new ServerCommand.Disconnect(new ClientFilter { User = "ann" }, "go home, ann");

        var done = Assert.IsType<CommandOutcome.Done>(await OrderAsync(disconnect));

        Assert.Equal(("2", "0", new Parameter("closed", "2")), (done.Before, done.After, Assert.Single(done.Values)));
        foreach (var peer in new[] { ann, again })
        {
            var close = await peer.ReadAsync();
            Assert.Equal((Wire.CloseOpcode, 1008, "go home, ann"), (close.Opcode, close.CloseCode, close.CloseReason));
        }

        Assert.Equal("unknown-client", Assert.IsType<CommandOutcome.Refused>(await OrderAsync(disconnect)).Code);
        await bob.SendTextAsync("still here");
        Assert.Equal("still here", await bob.ReadTextAsync());
    }

    private async Task<ClientPage> ListAsync(ClientFilter which, long? before = null, int most = 100)
    {
        var done = Assert.IsType<CommandOutcome.Done>(await OrderAsync(new ServerCommand.ListClients(which, before, most)));
        Assert.True(ClientPage.TryRead(Reply.Done(done.Values), out var page, out var reason), reason);
        return page!;
    }

    private async Task<CommandOutcome> OrderAsync(ServerCommand command)
    {
        _node.System.ActorSelection("/user/clients").Tell(new WorkerCommands.Execute(7, command), _asker.Ref);
        var executed = (await _asker.NextAsync<WorkerEvents.Executed>()).Message;
        Assert.Equal(7, executed.Run);
        return executed.Outcome;
    }
}
