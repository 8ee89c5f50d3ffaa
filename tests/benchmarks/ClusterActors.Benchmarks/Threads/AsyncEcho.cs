using ClusterActors.Actors.Worker;

namespace ClusterActors.Benchmarks.Threads;

/// <summary>Asynchronous business code that returns every message at once.</summary>
public sealed class AsyncEcho : IAsyncBusinessHandler
{
    public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        client.Send(message.Kind, message.Bytes);
        return ValueTask.CompletedTask;
    }
}

/// <summary>Asynchronous business code that returns every message from another thread.</summary>
public sealed class YieldingEcho : IAsyncBusinessHandler
{
    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        await Task.Yield();
        client.Send(message.Kind, message.Bytes);
    }
}

/// <summary>An asynchronous handler that returns every message through a group whose only member is the sender.</summary>
public sealed class GroupEcho : IAsyncBusinessHandler
{
    private IBusinessHost? _host;

    public void Start(IBusinessHost host) => _host = host;

    public ValueTask OnConnectedAsync(IClient client, CancellationToken cancellation)
    {
        client.State = $"client {client.Id}";
        _host!.Groups.Add(client, (string)client.State);
        return ValueTask.CompletedTask;
    }

    public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        _host!.SendToGroup((string)client.State!, message.Kind, message.Bytes);
        return ValueTask.CompletedTask;
    }
}
