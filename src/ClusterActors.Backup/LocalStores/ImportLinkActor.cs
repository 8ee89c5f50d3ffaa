using System.Buffers;
using System.Text.Unicode;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Data;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Hosting;

namespace ClusterActors.Backup.LocalStores;

/// <summary>
/// Executes the gets and puts of an operator's import on a local store, one message at a time (PROTOCOL.md section 4.10). It has one
/// behavior, and stops when its link ends.
/// </summary>
internal sealed class ImportLinkActor(PeerLinkEvents.Offered offer, string node, IDataOrigins stores) : RequestLinkActor(offer, node)
{
    private sealed record Executed(ReadOnlyMemory<byte> Responses) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // The link limits how many bytes wait here.
    private readonly Queue<PeerLinkEvents.Came> _requests = new();

    public static Props Props(PeerLinkEvents.Offered offer, string node, IDataOrigins stores) =>
        Akka.Actor.Props.Create(() => new ImportLinkActor(offer, node, stores));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case PeerLinkEvents.Came request:
                _requests.Enqueue(request);
                if (_requests.Count == 1)
                    Begin(request);
                break;
            case Executed executed:
                if (!executed.Responses.IsEmpty)
                    Offer.Link.Tell(new PeerLinkCommands.Send(new BackupMessage.Forwarded(0, executed.Responses)));
                _requests.Dequeue().Taken();
                if (_requests.TryPeek(out var next))
                    Begin(next);
                break;
            case Status.Failure failure:
                Close($"the store has failed: {failure.Cause.GetBaseException().Message}");
                break;
            default:
                base.OnReceive(message);
                break;
        }
    }

    private void Begin(PeerLinkEvents.Came request)
    {
        if (ReadOrClose(request.Message) is { } requests)
            ImportRequests.ExecuteAsync(stores.Find(Offer.Origin), requests).PipeTo(Self, success: responses => new Executed(responses));
    }
}

/// <summary>Executes the requests of one message of an import.</summary>
internal static class ImportRequests
{
    // Later gets are refused, so that the responses fit into one message.
    private const int MaxReadBytes = 4 * 1024 * 1024;

    /// <summary>Returns the encoded responses. Reads may block, so they run on the thread pool.</summary>
    public static Task<ReadOnlyMemory<byte>> ExecuteAsync(IDataStore store, IReadOnlyList<StoreRequest> requests) => Task.Run(async () =>
    {
        var (responses, writes) = (new ArrayBufferWriter<byte>(), new List<Task<StoreResponse>>());
        foreach (var request in requests)
        {
            if (!IsValid(request))
                StoreCodec.Write(responses, StoreResponse.Failed(request.Id, StoreStatus.Invalid, "an import has only gets and puts of valid entries"));
            else if (request.Operation == StoreOperation.Put)
                writes.Add(PutAsync(store, request));
            else
                StoreCodec.Write(responses, responses.WrittenCount < MaxReadBytes ? Get(store, request) : Retry(request, "too much was read at once"));
        }

        foreach (var response in await Task.WhenAll(writes).ConfigureAwait(false))
            StoreCodec.Write(responses, response);
        return responses.WrittenMemory;
    });

    private static bool IsValid(StoreRequest request) => Utf8.IsValid(request.Key.Span) && request is
    {
        Operation: StoreOperation.Get or StoreOperation.Put,
        Key.Length: > 0 and <= DataLimits.MaxKeyBytes,
        Value.Length: <= DataLimits.MaxValueBytes,
        LifetimeMs: >= 0 and <= DataLimits.MaxExpirySeconds * 1000L,
    };

    private static StoreResponse Get(IDataStore store, StoreRequest request) => store.Get(request.Key.Span) switch
    {
        { Refusal: { } refusal } => Retry(request, refusal.Msg),
        { Entry: { } entry } => new StoreResponse(request.Id, StoreStatus.Done) { Value = entry.Value, Version = entry.Version },
        _ => new StoreResponse(request.Id, StoreStatus.NotFound),
    };

    private static async Task<StoreResponse> PutAsync(IDataStore store, StoreRequest request)
    {
        TimeSpan? lifetime = request.LifetimeMs == 0 ? null : TimeSpan.FromMilliseconds(request.LifetimeMs);
        var outcome = await DataExtensions.WriteAsync(store, new DataWrite(DataWriteKind.Put, request.Key, request.Value, request.Condition, lifetime))
            .ConfigureAwait(false);
        return outcome switch
        {
            { Refusal: { Code: DataCode.BadRequest } refusal } => StoreResponse.Failed(request.Id, StoreStatus.Invalid, refusal.Msg),
            { Refusal: { Code: DataCode.Timeout } refusal } => StoreResponse.Failed(request.Id, StoreStatus.Unknown, refusal.Msg),
            { Refusal: { } refusal } => Retry(request, refusal.Msg),
            { Result: DataResult.Written } => new StoreResponse(request.Id, StoreStatus.Done) { Version = outcome.Version, Acks = outcome.Acks },
            _ => new StoreResponse(request.Id, StoreStatus.Conflict) { Version = outcome.Version },
        };
    }

    private static StoreResponse Retry(StoreRequest request, string reason) => StoreResponse.Failed(request.Id, StoreStatus.Retry, reason);
}
