using System.Buffers;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Sessions;

namespace ClusterActors.Backup.Handler;

/// <summary>
/// One client of the <c>data</c> handler. Requests take effect and are answered in order. Writes are pipelined. Any other
/// request waits for all earlier writes to complete, and may then block.
/// </summary>
internal sealed class DataSession(IClient client, ServedData data)
{
    private static readonly DataFailure NoFleetStore = new(
        DataCode.BadRequest, "the request is for the fleet store, but this worker serves only local stores; set worker.handler = store on the workers");

    private readonly List<PendingWrite> _pending = [];
    private readonly Dictionary<WatchTable, ClientWatches> _watches = [];

    public void Handle(in ClientMessage message)
    {
        using var request = DataRequest.Read(message.Kind == MessageKind.Binary, message.Payload);
        var failure = request.Failure ?? (request.Store == DataStoreKind.Fleet ? NoFleetStore : (DataFailure?)null);
        if (failure is null && request.Operation is DataOperation.Put or DataOperation.Remove)
            Write(request, message.Kind);
        else if (_pending.Count > 0 || (failure is null && !client.MayBlock))
            client.Postpone();
        else
            SendReply(request, failure, message.Kind);
    }

    /// <summary>Sends the replies once all pending writes have completed.</summary>
    public void ReplyToWrites()
    {
        foreach (var write in _pending)
        {
            var reply = ReplyBuffer.Rent();
            write.WriteReply(reply);
            client.Send(write.Kind, reply.WrittenSpan);
        }

        _pending.Clear();
    }

    /// <summary>Removes the watches of a disconnected client. Its pending writes may still be committed.</summary>
    public void End()
    {
        foreach (var watches in _watches.Values)
            watches.RemoveAll();
    }

    private void Write(in DataRequest request, MessageKind kind)
    {
        // Key and value have the same lifetime, so they share one array.
        var memory = new byte[request.Key.Length + request.Value.Length];
        request.Key.CopyTo(memory);
        request.Value.CopyTo(memory.AsSpan(request.Key.Length));
        var write = new DataWrite(
            request.Operation == DataOperation.Put ? DataWriteKind.Put : DataWriteKind.Remove,
            memory.AsMemory(0, request.Key.Length),
            memory.AsMemory(request.Key.Length),
            request.Condition,
            request.Expires == 0 ? null : TimeSpan.FromSeconds(request.Expires));
        var pending = new PendingWrite(client.Defer(), kind, request.Mark.Keep());
        _pending.Add(pending);
        try
        {
            // Only the local store gets a Submit at the end of a round.
            data.StoreOf(request.Origin).Write(write, pending, more: !client.MayBlock && request.Origin is null);
        }
        catch
        {
            // The exception closes the client, but only after its deferred replies. The store will not complete this one.
            pending.Told(DataOutcome.Refused(DataRefusal.Timeout("the store failed; the outcome of the write is unknown")));
            throw;
        }
    }

    private void SendReply(in DataRequest request, DataFailure? refusal, MessageKind kind)
    {
        var reply = ReplyBuffer.Rent();
        if (refusal is { } failure)
            DataReplyWriter.WriteFailed(reply, request.Mark, failure.Code, failure.Msg);
        else if (request.Operation == DataOperation.Get)
            kind = Get(request, kind, reply);
        else if (request.Operation == DataOperation.List)
            List(request, reply);
        else
            Watch(request, kind, reply);
        client.Send(kind, reply.WrittenSpan);
    }

    private MessageKind Get(in DataRequest request, MessageKind kind, ArrayBufferWriter<byte> reply)
    {
        var read = data.StoreOf(request.Origin).Get(request.Key);
        if (read.Refusal is { } refusal)
        {
            DataReplyWriter.WriteFailed(reply, request.Mark, refusal.Code, refusal.Msg);
            return kind;
        }

        if (read.Entry is not { } entry)
        {
            DataReplyWriter.WriteFailed(reply, request.Mark, DataCode.NotFound, PendingWrite.NoEntry);
            return kind;
        }

        var isText = kind == MessageKind.Text && DataReplyWriter.IsText(entry.Value.Span);
        DataReplyWriter.WriteEntry(reply, request.Mark, entry.Version, entry.Value.Span, isText);
        return isText ? MessageKind.Text : MessageKind.Binary;
    }

    private void List(in DataRequest request, ArrayBufferWriter<byte> reply)
    {
        var listing = data.StoreOf(request.Origin).List(new DataRange(request.Prefix, request.After, request.Limit, DataLimits.MaxListedBytes));
        if (listing.Refusal is { } refusal)
            DataReplyWriter.WriteFailed(reply, request.Mark, refusal.Code, refusal.Msg);
        else
            DataReplyWriter.WriteKeys(reply, request.Mark, listing.Keys, listing.More);
    }

    private void Watch(in DataRequest request, MessageKind kind, ArrayBufferWriter<byte> reply)
    {
        var store = data.StoreOf(request.Origin);
        var table = data.WatchesOf(store, request.Origin);
        _watches.TryGetValue(table, out var watches);
        if (request.Operation == DataOperation.Unwatch)
        {
            Unwatch(request, watches);
            DataReplyWriter.WriteDone(reply, request.Mark);
            return;
        }

        if (store.ReadRefusal is { } refusal)
        {
            DataReplyWriter.WriteFailed(reply, request.Mark, refusal.Code, refusal.Msg);
            return;
        }

        if (watches is null)
            _watches.Add(table, watches = new ClientWatches(client, table));
        if (watches.TryAdd(request.HasKey ? request.Key : request.Prefix, request.HasPrefix, kind))
        {
            DataReplyWriter.WriteDone(reply, request.Mark);
        }
        else
        {
            DataReplyWriter.WriteFailed(reply, request.Mark, DataCode.TooMany, ClientWatches.TooMany);
        }

        // The store may have moved meanwhile, and closed its watchers before this one was added.
        if (store.ReadRefusal is { Code: DataCode.NotOwner } gone)
            client.Close(gone.Msg);
    }

    private static void Unwatch(in DataRequest request, ClientWatches? watches)
    {
        if (request.HasKey)
            watches?.Remove(request.Key, isPrefix: false);
        else if (request.HasPrefix)
            watches?.Remove(request.Prefix, isPrefix: true);
        else
            watches?.RemoveAll();
    }
}
