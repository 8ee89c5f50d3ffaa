using ClusterActors.Actors.Worker;

namespace ClusterActors.Worker.Clients.Dispatch;

/// <summary>Calls a synchronous handler that never blocks on the event loop, while the message is in the read buffer.</summary>
internal sealed class InlineDispatcher(ClientHandle client) : ClientDispatcher(client)
{
    private readonly IBusinessHandler _handler = client.Context.Handler;

    /// <inheritdoc/>
    public override void Connect()
    {
        if (Call(static (handler, client) => handler.OnConnected(client)) is { } failure)
            Fail(failure);
    }

    /// <inheritdoc/>
    public override bool Receive(MessageKind kind, ReadOnlySpan<byte> payload)
    {
        if (HandlerCall.Message(_handler, Client, EnterLoopScope(), new ClientMessage(kind, payload)) is { } failure)
            Fail(failure);
        return true;
    }

    /// <inheritdoc/>
    public override void EndRead() => LeaveLoopScope();

    /// <inheritdoc/>
    public override void Disconnect(bool wasExpelled)
    {
        if (Call(static (handler, client) => handler.OnDisconnected(client)) is { } failure)
            Context.Failures.LastCall(failure, Client.Id);
        LeaveLoopScope();
        Context.Work.End();
    }

    private Exception? Call(Action<IBusinessHandler, IClient> call) => HandlerCall.Event(_handler, Client, EnterLoopScope(), call);
}
