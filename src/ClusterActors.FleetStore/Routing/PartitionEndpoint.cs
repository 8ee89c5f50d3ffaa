using System.Buffers;
using System.Text;
using System.Text.Unicode;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Data;
using ClusterActors.FleetStore.Partitions;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Sessions;
using ClusterActors.Replication.Writes;

namespace ClusterActors.FleetStore.Routing;

/// <summary>
/// Executes the requests of one caller on this worker's partitions. The caller is another worker's link or this worker's own
/// router. One actor uses it, and receives <see cref="Responded"/> when there are responses to <see cref="Take"/>.
/// </summary>
internal sealed class PartitionEndpoint(PartitionStores partitions, IActorRef owner) : IStoreEndpoint
{
    /// <summary>Responses are waiting.</summary>
    public sealed record Responded : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static Responded Instance { get; } = new();
    }

    private sealed class Write(PartitionEndpoint endpoint, StoreRequest request, Increment? increment) : IDataWaiter
    {
        public void Told(in DataOutcome outcome) => endpoint.Finish(outcome.Result switch
        {
            DataResult.Written =>
                new StoreResponse(request.Id, StoreStatus.Done) { Version = outcome.Version, Acks = outcome.Acks, Number = increment?.Sum ?? 0 },
            DataResult.NotFound => new StoreResponse(request.Id, StoreStatus.NotFound),
            DataResult.Conflict => new StoreResponse(request.Id, StoreStatus.Conflict) { Version = outcome.Version },
            _ => endpoint.Refusal(request, outcome.Refusal!),
        });
    }

    /// <summary>The caller's watches on one partition, until the primary's term ends or the caller falls behind.</summary>
    private sealed class Watches(PartitionEndpoint endpoint, int partition) : IDataListener
    {
        private int _hasEnded;

        public WatchedNames<Watches> Names { get; } = new();

        public bool HasEnded => Volatile.Read(ref _hasEnded) == 1;

        public void Changed(in DataChange change)
        {
            if (HasEnded || Names.Matching(change.Key) is null)
                return;
            if (endpoint.Backlog > MaxBacklogForChanges)
            {
                Ended("the watcher is too slow");
                return;
            }

            var status = change.Kind switch
            {
                DataChangeKind.Put => StoreStatus.WasPut,
                DataChangeKind.Remove => StoreStatus.WasRemoved,
                _ => StoreStatus.HasExpired,
            };
            endpoint.Respond(new StoreResponse(0, status) { Key = change.Key.ToArray(), Value = change.Value.ToArray(), Version = change.Version });
        }

        public void Ended(string why)
        {
            if (Interlocked.Exchange(ref _hasEnded, 1) == 1)
                return;
            endpoint.Partitions[partition].StopListening(this);
            endpoint.Respond(new StoreResponse(0, StoreStatus.WatchesEnded) { Number = partition });
        }
    }

    public const int MaxPageBytes = 256 * 1024;

    // A link closes at 32 MiB of pending output, so stop producing well before that.
    private const long MaxBacklogForReads = 8 << 20;
    private const long MaxBacklogForChanges = 16 << 20;

    // What a response costs besides its key and value.
    private const int ResponseBytes = 64;

    private readonly WakeUpQueue<StoreResponse> _responses = new();
    private readonly Dictionary<int, Watches> _watches = [];
    private readonly HashSet<int> _written = [];
    private List<StoreRequest> _reads = [];
    private long _backlog;
    private int _running;
    private bool _hasEndedWrites;

    /// <summary>Whether the caller is this worker's own router.</summary>
    public bool IsLocal { get; init; }

    private PartitionStores Partitions => partitions;

    /// <summary>Bytes of responses that the caller has not received yet.</summary>
    private long Backlog => Volatile.Read(ref _backlog);

    public static bool IsWrite(StoreRequest request) => request.Operation is StoreOperation.Put or StoreOperation.Remove or StoreOperation.Add;

    /// <summary>Returns the response to a get.</summary>
    public static StoreResponse ResponseTo(long id, DataEntry? entry) => entry is null
        ? new StoreResponse(id, StoreStatus.NotFound)
        : new StoreResponse(id, StoreStatus.Done) { Value = entry.Value, Version = entry.Version, Number = entry.ExpiresAt };

    /// <summary>Returns why a request is invalid, or null.</summary>
    public static string? WhyInvalid(StoreRequest request) => request switch
    {
        _ when !Enum.IsDefined(request.Operation) => $"operation {(int)request.Operation} is unknown to this version",
        { Key.Length: > DataLimits.MaxKeyBytes } or { Key.IsEmpty: true, Operation: <= StoreOperation.Add } =>
            $"a key must have 1 to {DataLimits.MaxKeyBytes} bytes",
        _ when !Utf8.IsValid(request.Key.Span) => "a key must be UTF-8",
        { Value.Length: > DataLimits.MaxValueBytes } => $"a value must have at most {DataLimits.MaxValueBytes} bytes",
        { LifetimeMs: < 0 or > DataLimits.MaxExpirySeconds * 1000L } => "a lifetime must be at most 10 years",
        { Operation: StoreOperation.ListKeys or StoreOperation.ListEntries } and ({ Number: < 1 or > DataLimits.MaxListed }
            or { Value.Length: > DataLimits.MaxKeyBytes }) =>
            $"a list needs a limit of 1 to {DataLimits.MaxListed}, and a key of at most {DataLimits.MaxKeyBytes} bytes to start after",
        _ => null,
    };

    /// <summary>Accepts a request. It may not start before <see cref="Submit"/>.</summary>
    public void Execute(StoreRequest request)
    {
        if (GetRefusal(request) is { } refusal)
        {
            Respond(refusal);
        }
        else if (request.Operation >= StoreOperation.WatchKey)
        {
            Watch(request);
        }
        else
        {
            Interlocked.Increment(ref _running);
            if (IsWrite(request))
                BeginWrite(request);
            else if (request.Operation == StoreOperation.Get && Backlog <= MaxBacklogForReads && Get(request, request.Key, mayBlock: false) is { } cached)
                Finish(cached);
            else
                _reads.Add(request);
        }
    }

    /// <summary>Starts the accepted requests: one batch of writes per partition, and on the thread pool the reads that may block.</summary>
    public void Submit()
    {
        foreach (var partition in _written)
            partitions[partition].Submit();
        _written.Clear();
        if (_reads.Count == 0)
            return;
        ThreadPool.UnsafeQueueUserWorkItem(static work => work.Reads.ForEach(work.Endpoint.Read), (Endpoint: this, Reads: _reads), preferLocal: false);
        _reads = [];
    }

    /// <summary>
    /// Promises the caller that no further write is executed, so that it can repeat those that cross the end of the link. Does
    /// nothing while a request is running.
    /// </summary>
    public void EndWrites()
    {
        if (_hasEndedWrites || Volatile.Read(ref _running) > 0)
            return;
        _hasEndedWrites = true;
        Respond(new StoreResponse(0, StoreStatus.WritesEnded));
    }

    /// <summary>Queues a response for the caller. Any thread can call it.</summary>
    public void Respond(StoreResponse response)
    {
        AddBacklog(SizeOf(response));
        _responses.Add(response);
        if (_responses.ClaimWakeUp())
            owner.Tell(Responded.Instance, ActorRefs.NoSender);
    }

    /// <summary>Takes the queued responses out of the backlog. Later ones wake the owner again.</summary>
    public IEnumerable<StoreResponse> Take()
    {
        foreach (var response in _responses.Drain())
        {
            AddBacklog(-SizeOf(response));
            yield return response;
        }
    }

    /// <summary>Counts bytes that are on their way to the caller, or subtracts those that have arrived.</summary>
    public void AddBacklog(long bytes) => Interlocked.Add(ref _backlog, bytes);

    public void Dispose()
    {
        foreach (var watches in _watches.Values)
            watches.Ended("the link has closed");
    }

    private static int SizeOf(StoreResponse response) => ResponseBytes + response.Key.Length + response.Value.Length;

    private StoreResponse? GetRefusal(StoreRequest request)
    {
        if (WhyInvalid(request) is { } wrong)
            return StoreResponse.Failed(request.Id, StoreStatus.Invalid, wrong);
        var count = partitions.Table.Rows.Length;
        if (count == 0)
            return StoreResponse.Failed(request.Id, StoreStatus.Retry, $"{partitions.Node} does not know the partitions yet");
        if (request.Partition < 0 || request.Partition >= count
            || (request.Operation <= StoreOperation.Add && FleetPartitions.Of(request.Key.Span, count) != request.Partition))
            return StoreResponse.Failed(request.Id, StoreStatus.Invalid, $"the key does not belong to partition {request.Partition} of {count}");
        if (request.Operation >= StoreOperation.UnwatchKey)
            return null;
        if (Volatile.Read(ref _running) > StoreRouter.MaxCalls)
            return StoreResponse.Failed(request.Id, StoreStatus.Retry, $"{partitions.Node} is overloaded");

        // A write to a primary without its lease could only end with an unknown outcome.
        if (!IsLastChance(request) && partitions[request.Partition].ReadRefusal is { } refusal)
            return Refusal(request, refusal);
        return _hasEndedWrites && IsWrite(request) ? StoreResponse.Failed(request.Id, StoreStatus.Retry, $"{partitions.Node} is stopping") : null;
    }

    // This worker ends before it could repeat the write elsewhere, so an unknown outcome is better than a certain loss (rule B4).
    private bool IsLastChance(StoreRequest request) =>
        IsLocal && partitions.HasEndedHandOver && request is { Operation: StoreOperation.Put, Condition.IsAny: true }
        && !ReservedKeys.Contains(request.Key.Span);

    private StoreResponse Refusal(StoreRequest request, DataRefusal refusal)
    {
        var status = refusal.Code switch
        {
            DataCode.Timeout => StoreStatus.Unknown,
            DataCode.BadRequest => StoreStatus.Invalid,
            DataCode.Unavailable when request.Operation != StoreOperation.Remove && partitions[request.Partition].FullReason is not null =>
                StoreStatus.Unavailable,
            _ => StoreStatus.Retry,
        };
        var response = StoreResponse.Failed(request.Id, status, status == StoreStatus.Invalid ? refusal.Msg : $"{partitions.Node}: {refusal.Msg}");

        // A fenced primary names its successor, which serves before any table says so.
        var row = partitions.Table.Rows[request.Partition];
        var primary = row.Primary == partitions.Node ? row.Successor ?? partitions[request.Partition].Successor : row.Primary;
        return refusal.Code == DataCode.NotOwner && primary is not null && primary != partitions.Node
            ? response with { Key = Encoding.UTF8.GetBytes(primary) }
            : response;
    }

    // In this order, so that the response precedes the notice of EndWrites.
    private void Finish(StoreResponse response)
    {
        Respond(response);
        Interlocked.Decrement(ref _running);
    }

    private void BeginWrite(StoreRequest request)
    {
        var isAdd = request.Operation == StoreOperation.Add;
        var write = new DataWrite(
            request.Operation == StoreOperation.Remove ? DataWriteKind.Remove : DataWriteKind.Put,
            request.Key,
            request.Operation == StoreOperation.Put ? request.Value : default,
            isAdd ? EntryCondition.Any : request.Condition,
            request.LifetimeMs == 0 ? null : TimeSpan.FromMilliseconds(request.LifetimeMs))
        {
            IsLastChance = IsLastChance(request),
            Increment = isAdd ? new Increment(request.Number) : null,
            Reserve = request is { Operation: StoreOperation.Put, Number: (long)ReserveUse.Half or (long)ReserveUse.Full }
                ? (ReserveUse)request.Number
                : ReserveUse.None,
        };
        partitions[request.Partition].Write(write, new Write(this, request, write.Increment), more: true);
        _written.Add(request.Partition);
    }

    private void Read(StoreRequest request)
    {
        try
        {
            Finish(Backlog > MaxBacklogForReads ? StoreResponse.Failed(request.Id, StoreStatus.Retry, $"{partitions.Node} has too many responses on their way")
                : request.Operation == StoreOperation.Get ? Get(request, request.Key, mayBlock: true)!
                : List(request));
        }
        catch (IOException failure)
        {
            Finish(StoreResponse.Failed(request.Id, StoreStatus.Unavailable, $"{partitions.Node} cannot read from its disk: {failure.Message}"));
        }
    }

    private StoreResponse? Get(StoreRequest request, ReadOnlyMemory<byte> key, bool mayBlock) => partitions[request.Partition].Get(key.Span, mayBlock) switch
    {
        null => null,
        { Refusal: { } refusal } => Refusal(request, refusal),
        { Entry: var entry } => ResponseTo(request.Id, entry),
    };

    /// <summary>Lists one page. An entry that was removed meanwhile appears as not found, so that the next page can start after it.</summary>
    private StoreResponse List(StoreRequest request)
    {
        var maxBytes = request.PageBytes is > 0 and < MaxPageBytes ? request.PageBytes : MaxPageBytes;
        var (page, count, after, hasMore) = (new ArrayBufferWriter<byte>(), 0, request.Value, true);

        // A scan reads the values too. For a small page, the first entry therefore shows how many are worth scanning.
        var limit = maxBytes < MaxPageBytes && request.Operation == StoreOperation.ListEntries ? 1 : request.Number;
        while (hasMore && limit > 0)
        {
            var listing = partitions[request.Partition].List(new DataRange(request.Key.Span, after.Span, (int)limit, MaxPageBytes));
            if (listing.Refusal is { } refusal)
                return Refusal(request, refusal);
            var taken = 0;
            for (; taken < listing.Keys.Count && page.WrittenCount < maxBytes; taken++)
            {
                after = listing.Keys[taken];
                var item = request.Operation == StoreOperation.ListKeys ? new StoreResponse(0, StoreStatus.Done) : Get(request, after, mayBlock: true)!;
                if (item.Status is not (StoreStatus.Done or StoreStatus.NotFound))
                    return item;
                StoreCodec.Write(page, item with { Id = 0, Key = after });
            }

            count += taken;
            hasMore = listing.More || taken < listing.Keys.Count;
            limit = taken == 0 ? 0 : Math.Min(request.Number - count, (maxBytes - page.WrittenCount) * count / page.WrittenCount);
        }

        return new StoreResponse(request.Id, StoreStatus.Done) { Value = page.WrittenMemory, Number = hasMore ? 1 : 0 };
    }

    private void Watch(StoreRequest request)
    {
        var name = WatchTable.NameOf(request.Key.Span, request.Operation is StoreOperation.WatchPrefix or StoreOperation.UnwatchPrefix);
        var watches = _watches.GetValueOrDefault(request.Partition);
        var store = partitions[request.Partition];
        if (request.Operation >= StoreOperation.UnwatchKey)
        {
            watches?.Names.Remove(name);
            Respond(new StoreResponse(request.Id, StoreStatus.Done));
            return;
        }

        if (watches is not { HasEnded: false })
            store.Listen(watches = _watches[request.Partition] = new Watches(this, request.Partition));
        watches.Names.Add(name, watches);

        // The term may have ended before the listener was added.
        if (store.ReadRefusal is { Code: DataCode.NotOwner } ended)
            watches.Ended(ended.Msg);
        Respond(
            watches.HasEnded
                ? StoreResponse.Failed(request.Id, StoreStatus.Retry, $"{partitions.Node} has just ended this link's watches")
                : new StoreResponse(request.Id, StoreStatus.Done));
    }
}
