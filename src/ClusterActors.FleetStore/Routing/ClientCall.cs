using System.Buffers;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Sessions;

namespace ClusterActors.FleetStore.Routing;

/// <summary>A request of a client of handler <c>store</c> whose reply is deferred.</summary>
/// <param name="request">The request.</param>
/// <param name="router">Starts the call that follows.</param>
/// <param name="deferral">The deferred reply.</param>
/// <param name="kind">The message kind of the request.</param>
/// <param name="seq">The request's mark, if any.</param>
internal sealed class ClientCall(StoreRequest request, StoreRouter router, IDeferral deferral, MessageKind kind, byte[]? seq) : StoreCall(request)
{
    private static readonly object Completed = new();

    // The client's next call for the same key, or the mark that this one has completed.
    private object? _next;

    /// <summary>The response; null until the call has completed.</summary>
    public StoreResponse? Response { get; private set; }

    /// <summary>The result of a list.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Keys { get; set; } = [];

    /// <summary>Writes an entry, or that there is none, and returns the message kind.</summary>
    public static MessageKind WriteEntry(IBufferWriter<byte> reply, DataMark mark, MessageKind kind, StoreResponse response)
    {
        if (response.Status == StoreStatus.NotFound)
        {
            DataReplyWriter.WriteFailed(reply, mark, DataCode.NotFound, PendingWrite.NoEntry);
            return kind;
        }

        var isText = kind == MessageKind.Text && DataReplyWriter.IsText(response.Value.Span);
        DataReplyWriter.WriteEntry(reply, mark, response.Version!.Value, response.Value.Span, isText);
        return isText ? MessageKind.Text : MessageKind.Binary;
    }

    /// <summary>Starts another call after this one, so that a repeated request cannot be overtaken.</summary>
    public void Then(ClientCall next)
    {
        if (Interlocked.CompareExchange(ref _next, next, null) is not null)
            router.Submit(next);
    }

    public override void Complete(StoreResponse response)
    {
        Response = response;
        if (Interlocked.Exchange(ref _next, Completed) is ClientCall next)
            router.Submit(next);
        deferral.Done();
    }

    /// <summary>Writes the reply, and returns its message kind. Call it after the call has completed.</summary>
    public MessageKind WriteReply(IBufferWriter<byte> reply)
    {
        var mark = DataMark.Of(seq);
        var response = Response!;
        switch (response.Status)
        {
            case StoreStatus.Done when Request.Operation == StoreOperation.Get:
            case StoreStatus.NotFound:
                return WriteEntry(reply, mark, kind, response);
            case StoreStatus.Done when IsWrite:
                DataReplyWriter.WriteWritten(reply, mark, response.Version!.Value, response.Acks);
                break;
            case StoreStatus.Done when Request.Operation == StoreOperation.ListKeys:
                DataReplyWriter.WriteKeys(reply, mark, Keys, more: response.Number != 0);
                break;
            case StoreStatus.Done:
                DataReplyWriter.WriteDone(reply, mark);
                break;
            case StoreStatus.Conflict:
                DataReplyWriter.WriteConflict(reply, mark, response.Version);
                break;
            default:
                var code = response.Status switch
                {
                    StoreStatus.Unknown => DataCode.Timeout,
                    StoreStatus.Invalid => DataCode.BadRequest,
                    _ => DataCode.Unavailable,
                };
                DataReplyWriter.WriteFailed(reply, mark, code, response.Reason);
                break;
        }

        return kind;
    }
}
