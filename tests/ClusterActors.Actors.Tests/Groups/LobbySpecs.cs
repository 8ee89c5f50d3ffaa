using ClusterActors.Actors.Worker;
using ClusterActors.Testing;

namespace ClusterActors.Actors.Tests.Groups;

/// <summary>A handler that puts its clients into one group.</summary>
public class LobbySpecs
{
    private sealed class Lobby : IAsyncBusinessHandler
    {
        private IBusinessHost _host = null!;

        public void Start(IBusinessHost host) => _host = host;

        public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
        {
            if (message.Text == "enter")
                await _host.Groups.AddAsync(client, "lobby");
            else
                _host.SendToGroup("lobby", message.Text, keepAs: $"{Guid.NewGuid()}");
        }
    }

    [Fact]
    public async Task A_client_that_joins_gets_the_history_and_then_live_messages()
    {
        await using var worker = await TestWorker.StartAsync(new Lobby());
        await using var ann = await worker.ConnectAsync();
        await using var bo = await worker.ConnectAsync();
        await ann.SendAsync("enter");
        Assert.Equal("anybody?", await ann.AskAsync("anybody?"));

        Assert.Equal("anybody?", await bo.AskAsync("enter"));
        Assert.Equal("me", await bo.AskAsync("me"));
        Assert.Equal("me", await ann.ReceiveAsync());
    }
}
