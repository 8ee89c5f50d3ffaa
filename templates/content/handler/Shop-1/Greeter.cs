using ClusterActors.Actors.Worker;

namespace Shop_1;

/// <summary>Handles the messages that clients send.</summary>
public sealed class Greeter : IAsyncBusinessHandler
{
    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) =>
        client.Send($"Hello {message.Text}");
}
