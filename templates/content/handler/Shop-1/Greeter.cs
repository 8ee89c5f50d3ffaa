using ClusterActors;
using ClusterActors.Actors.Worker;

namespace Shop_1;

/// <summary>Handles the messages that clients send. All workers share the fleet store.</summary>
public sealed class Greeter(IFleetStore store) : IAsyncBusinessHandler
{
    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        var visits = await store.AddAsync($"visits/{message.Text}", 1, cancellation);
        client.Send(visits == 1 ? $"Hello {message.Text}" : $"Hello {message.Text}, this is visit {visits}");
    }
}
