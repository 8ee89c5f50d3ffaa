using ClusterActors.Actors.Worker;
using ClusterActors.Gateway;
using ClusterActors.Transport.Connections;
using ClusterActors.Worker.Clients.Dispatch;

namespace ClusterActors.Worker.Clients;

// The connection id, the encoder, and the wait for room in the output.
internal sealed partial class ClientHandle
{
    private string? _connectionId;
    private volatile IMessageEncoder? _encoder;
    private TaskCompletionSource<bool>? _sendCapacity;

    public string ConnectionId => Volatile.Read(ref _connectionId) ?? Register();

    public IMessageEncoder? Encoder
    {
        get => _encoder;
        set
        {
            if (value is not null)
                Context.Broadcaster.NoteEncoder();
            _encoder = value;
        }
    }

    public ValueTask<bool> WaitToSendAsync(CancellationToken cancellation = default)
    {
        if (cancellation.IsCancellationRequested)
            return ValueTask.FromCanceled<bool>(cancellation);
        var scope = HandlerScope.OfThisThread;
        var isFull = Connection.IsOnThisThread
            ? IsOutputHigh
            : HasBacklog || (scope.Client == this && scope.Replies is OutputBuffer replies && replies.Length > Context.OutputHighWater);
        if (!CanSend || !isFull)
            return new(CanSend);

        scope.Flush();
        var created = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var room = Interlocked.CompareExchange(ref _sendCapacity, created, null) ?? created;
        if (!CanSend)
            EndWait(false);
        else if (room == created)
            Present?.Wake();
        var waiting = room.Task.WaitAsync(cancellation);
        CallOutput.Of(this)?.NoteWait(waiting);
        return new(waiting);
    }

    /// <summary>Ends <see cref="WaitToSendAsync"/> if there is room, or has the check repeated. On the event loop only.</summary>
    internal void CheckSendCapacity()
    {
        if (Volatile.Read(ref _sendCapacity) is not null && !WaitForOutput())
            EndWait(CanSend);
    }

    public ExchangeMessage? Encode(IMessageEncoder? encoder, ExchangeMessage message, string? group, bool isDirect) =>
        Context.Failures.Encode(encoder, message, group, isDirect ? this : null);

    /// <summary>Writes a message that another worker has sent to this client's id. On the event loop only.</summary>
    internal void Deliver(ExchangeMessage message, string? group)
    {
        if (!CanSend || Encode(Encoder, message, group, isDirect: group is null) is not { } encoded || Connection.IsClosing)
            return;
        WritePushes();
        WriteFrame(Connection.Output, ToOpcode(encoded.Kind), encoded.Payload.Span);
        LaneClients.Counters.Sent(1, encoded.Payload.Length);
    }

    /// <summary>Closes the client on the request of a backend. On the event loop only.</summary>
    internal void Expel(FramedActor.CloseRequest goodbye)
    {
        try
        {
            (Context.Handler as IHubRouter)?.Disconnecting(this, goodbye.Reason);
        }
        catch (Exception failure)
        {
            Context.Failures.Client(failure, Id, Remote);
        }

        if (HasDiverted)
            Divert(() => Tell(goodbye));
        else
            Tell(goodbye);
    }

    private string Register()
    {
        var id = Context.Connections.CreateId(this);
        Context.Connections.Add(id, this);

        // The exchange is a full fence: either this thread sees that the client is gone, or Unregister sees the id.
        var first = Interlocked.CompareExchange(ref _connectionId, id, null) ?? id;
        if (_gone || first != id)
            Context.Connections.Remove(id, this);
        return first;
    }

    private void Unregister()
    {
        EndWait(false);
        if (Volatile.Read(ref _connectionId) is { } id)
            Context.Connections.Remove(id, this);
    }

    private void EndWait(bool hasRoom) => Interlocked.Exchange(ref _sendCapacity, null)?.TrySetResult(hasRoom);
}
