using System.Collections.Concurrent;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Sessions;
using ClusterActors.Replication.Writes;

namespace ClusterActors.FleetStore.Routing;

/// <summary>
/// One client of the <c>store</c> handler. Replies are sent in request order. Gets, puts and removes run concurrently, except
/// for those of one key. Any other request runs alone.
/// </summary>
internal sealed class StoreSession(IClient client, StoreRouter router) : IStoreWatcher
{
    private const int MaxPending = 256;

    // Each get may return 1 MiB, and their replies together must fit the default connection.outputLimit.
    private const int MaxPendingGets = 3;

    private static readonly DataFailure NoLocalStore = new(
        DataCode.BadRequest,
        "the request is for a local store, but this worker serves the fleet store, which has no origins; "
            + "use a client of the fleet store, or set worker.handler = data on the workers");

    private readonly List<ClientCall> _pending = [];
    private Dictionary<ReadOnlyMemory<byte>, ClientCall>? _lastByKey;

    // The message kind of each watch. The router's thread reads it.
    private ConcurrentDictionary<byte[], MessageKind>? _watches;
    private WatchCall? _starting;
    private int _gets;
    private bool _runsAlone;

    public void Handle(in ClientMessage message)
    {
        using var request = DataRequest.Read(message.Kind == MessageKind.Binary, message.Payload);
        var failure = request.Failure ?? ValidateRequest(request);
        var isByKey = failure is null && request.Operation is DataOperation.Get or DataOperation.Put or DataOperation.Remove;
        if (_pending.Count > 0 && (!isByKey || _runsAlone || _pending.Count >= MaxPending || _gets >= MaxPendingGets))
            client.Postpone();
        else if (failure is { } refusal)
            Reply(request, message.Kind, refusal);
        else if (_pending.Count == 0 && request.Operation == DataOperation.Get && router.TryGet(request.Key) is { } cached)
            SendEntry(request, message.Kind, cached);
        else if (isByKey)
            Start(request, message.Kind);
        else if (request.Operation == DataOperation.List)
            _ = ListAsync(Defer(
                request,
                message.Kind,
                new StoreRequest(0, StoreOperation.ListKeys, 0, request.Prefix.ToArray()) { Value = request.After.ToArray(), Number = request.Limit }));
        else if (request.Operation == DataOperation.Watch)
            Watch(request, message.Kind);
        else
            Unwatch(request, message.Kind);
    }

    /// <summary>Sends the replies once all pending calls have completed.</summary>
    public void SendReplies()
    {
        foreach (var call in _pending)
        {
            var reply = ReplyBuffer.Rent();
            client.Send(call.WriteReply(reply), reply.WrittenSpan);
        }

        if (_starting is { } watch && _pending[0].Response!.Status != StoreStatus.Done)
            Remove(watch.Name);
        _pending.Clear();
        _lastByKey?.Clear();
        (_gets, _runsAlone, _starting) = (0, false, null);
    }

    /// <summary>Removes the watches of a disconnected client. Its pending writes may still be committed.</summary>
    public void End()
    {
        _starting?.IsAbandoned = true;
        foreach (var name in _watches?.Keys ?? [])
            Remove(name);
    }

    /// <inheritdoc/>
    public void Changed(byte[] name, StoreResponse change)
    {
        if (!_watches!.TryGetValue(name, out var kind) || ReservedKeys.Contains(change.Key.Span))
            return;
        var isText = kind == MessageKind.Text && DataReplyWriter.IsText(change.Value.Span);
        var what = change.Status switch
        {
            StoreStatus.WasPut => DataChangeKind.Put,
            StoreStatus.WasRemoved => DataChangeKind.Remove,
            _ => DataChangeKind.Expire,
        };
        var push = ReplyBuffer.Rent();
        DataReplyWriter.WriteChange(push, what, change.Key.Span, change.Version!.Value, change.Value.Span, isText);
        client.Send(isText ? MessageKind.Text : MessageKind.Binary, push.WrittenSpan);
    }

    /// <inheritdoc/>
    public void Reset(byte[] name, string? interruption)
    {
        if (!_watches!.TryGetValue(name, out var kind))
            return;
        var push = ReplyBuffer.Rent();
        DataReplyWriter.WriteReset(push, name.AsSpan(1), isPrefix: name[0] == WatchTable.PrefixMark, interruption);
        client.Send(kind, push.WrittenSpan);
    }

    /// <inheritdoc/>
    public void Ended(string reason) => client.Close(reason);

    private static DataFailure? ValidateRequest(in DataRequest request) =>
        request.Store == DataStoreKind.Local ? NoLocalStore
        : ReservedKeys.Contains(request.Key) ? new DataFailure(DataCode.BadRequest, $"{ReservedKeys.Rule}; choose another key")
        : null;

    private void Reply(in DataRequest request, MessageKind kind, DataFailure? failure)
    {
        var reply = ReplyBuffer.Rent();
        if (failure is { } refusal)
            DataReplyWriter.WriteFailed(reply, request.Mark, refusal.Code, refusal.Msg);
        else
            DataReplyWriter.WriteDone(reply, request.Mark);
        client.Send(kind, reply.WrittenSpan);
    }

    private void SendEntry(in DataRequest request, MessageKind kind, StoreResponse read)
    {
        var reply = ReplyBuffer.Rent();
        client.Send(ClientCall.WriteEntry(reply, request.Mark, kind, read), reply.WrittenSpan);
    }

    private ClientCall Defer(in DataRequest request, MessageKind kind, StoreRequest forwarded)
    {
        var call = new ClientCall(forwarded, router, client.Defer(), kind, request.Mark.Keep());
        _pending.Add(call);
        _runsAlone = forwarded.Partition != StoreRequest.AnyPartition;
        return call;
    }

    private void Start(in DataRequest request, MessageKind kind)
    {
        // Key and value have the same lifetime, so they share one array.
        byte[] memory = [.. request.Key, .. request.Value];
        var key = memory.AsMemory(0, request.Key.Length);
        var operation = request.Operation switch
        {
            DataOperation.Get => StoreOperation.Get,
            DataOperation.Put => StoreOperation.Put,
            _ => StoreOperation.Remove,
        };
        var call = Defer(request, kind, new StoreRequest(0, operation, StoreRequest.AnyPartition, key)
        {
            Value = memory.AsMemory(key.Length),
            Condition = request.Condition,
            LifetimeMs = request.Expires * 1000L,
        });
        _gets += operation == StoreOperation.Get ? 1 : 0;

        // Most clients have one request at a time, and never need the table.
        if (_pending.Count == 1)
        {
            router.Submit(call);
            return;
        }

        _lastByKey ??= new Dictionary<ReadOnlyMemory<byte>, ClientCall>(ByteKeys.Instance);
        _lastByKey.TryAdd(_pending[0].Request.Key, _pending[0]);
        if (_lastByKey.GetValueOrDefault(key) is { } earlier)
            earlier.Then(call);
        else
            router.Submit(call);
        _lastByKey[key] = call;
    }

    private async Task ListAsync(ClientCall call)
    {
        var (keys, bytes, hasMore) = (new List<ReadOnlyMemory<byte>>(), 0, false);
        try
        {
            await foreach (var item in ReservedKeys.ListOthersAsync(router, call.Request, CancellationToken.None).ConfigureAwait(false))
            {
                hasMore = keys.Count == call.Request.Number || bytes >= DataLimits.MaxListedBytes;
                if (hasMore)
                    break;
                keys.Add(item.Key);
                bytes += item.Key.Length;
            }

            call.Keys = keys;
            call.Complete(new StoreResponse(0, StoreStatus.Done) { Number = hasMore ? 1 : 0 });
        }
        catch (FleetStoreException failure)
        {
            call.Complete(StoreResponse.Failed(0, StoreStatus.Unavailable, failure.Message));
        }
    }

    private void Watch(in DataRequest request, MessageKind kind)
    {
        var name = WatchTable.NameOf(request.HasKey ? request.Key : request.Prefix, request.HasPrefix);
        _watches ??= new ConcurrentDictionary<byte[], MessageKind>(concurrencyLevel: 1, capacity: 1, BytesComparer.Instance);
        var isNew = !_watches.ContainsKey(name);
        if (isNew && _watches.Count >= ClientWatches.MaxWatches)
        {
            Reply(request, kind, new DataFailure(DataCode.TooMany, ClientWatches.TooMany));
            return;
        }

        _watches[name] = kind;
        if (isNew)
            _ = WatchAsync(_starting = new WatchCall(name, this), Defer(request, kind, _starting.Request));
        else
            Reply(request, kind, null);
    }

    private async Task WatchAsync(WatchCall watch, ClientCall call) =>
        call.Complete(await router.CallAsync(watch, CancellationToken.None).ConfigureAwait(false));

    private void Unwatch(in DataRequest request, MessageKind kind)
    {
        if (request.HasKey || request.HasPrefix)
            Remove(WatchTable.NameOf(request.HasKey ? request.Key : request.Prefix, request.HasPrefix));
        else
            End();
        Reply(request, kind, null);
    }

    private void Remove(byte[] name)
    {
        if (_watches?.TryRemove(name, out _) == true)
            router.Unwatch(name, this);
    }
}
