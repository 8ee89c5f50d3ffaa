using System.Text.Unicode;
using Akka.Actor;
using ClusterActors.Core;
using ClusterActors.Core.Worker;
using ClusterActors.FleetStore.Partitions;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Writes;

namespace ClusterActors.FleetStore.Routing;

/// <summary>
/// The entrance to the fleet store on one worker. It admits calls up to a limit, and queues them for the
/// <see cref="StoreRouterActor"/>. Thread-safe.
/// </summary>
/// <param name="partitions">This worker's partitions.</param>
/// <param name="timeout">How long a call may take.</param>
/// <param name="clock">The lease clock.</param>
internal sealed class StoreRouter(PartitionStores partitions, TimeSpan timeout, TimeProvider clock)
{
    public const int MaxCalls = 20_000;
    public static readonly long MaxBytes = MemoryLimit.Fit(64 << 20);

    // The actor ends overdue calls itself, unless the disk blocks the store loop.
    private static readonly TimeSpan StallMargin = TimeSpan.FromSeconds(5);

    private readonly WakeUpQueue<StoreCall> _submitted = new();
    private readonly StalledCalls _stalled = new(TimeProvider.System, call => EndStalled(call, partitions.Node));
    private readonly long[] _outcomes = new long[(int)StoreStatus.Unknown + 1];
    private volatile IDatabaseStore? _database;
    private volatile string? _closed;
    private volatile bool _hasHandedOver;
    private int _calls;
    private long _bytes;
    private long _startEndsAt;
    private long _delay;

    public PartitionStores Partitions => partitions;

    public TimeSpan Timeout => timeout;

    public TimeSpan Now => clock.GetElapsedTime(0);

    /// <summary>The <see cref="StoreRouterActor"/>. It is set before the router is handed out.</summary>
    public IActorRef Actor { get; set; } = ActorRefs.Nobody;

    /// <summary>Whether a database has the store, as its only partition.</summary>
    public bool HasDatabase { get; init; }

    /// <summary>The setting <c>authority.lease</c>.</summary>
    public TimeSpan Lease { get; init; } = TimeSpan.MaxValue;

    /// <summary>Starts the node of an application; null for other nodes. It is set before the router is handed out.</summary>
    public StartNode? StartNode { get; set; }

    /// <summary>Until when calls neither time out nor fail fast, because the application and its fleet are starting.</summary>
    public TimeSpan StartEndsAt
    {
        get => TimeSpan.FromTicks(Volatile.Read(ref _startEndsAt));
        set => Volatile.Write(ref _startEndsAt, value.Ticks);
    }

    /// <summary>The <see cref="StoreDelay"/>. It is zero once the leader has sent a table.</summary>
    public TimeSpan Delay
    {
        get => TimeSpan.FromTicks(Volatile.Read(ref _delay));
        set => Volatile.Write(ref _delay, value.Ticks);
    }

    /// <summary>The calls that are admitted and not complete.</summary>
    public int Pending => Volatile.Read(ref _calls);

    /// <summary>How often watchers were told that they may have missed changes. Only the actor counts it.</summary>
    public long Resets { get; set; }

    /// <summary>Whether this worker is stopping, and is the primary of no partition any more.</summary>
    public bool HasHandedOver
    {
        get => _hasHandedOver;
        set => _hasHandedOver = value;
    }

    /// <summary>Returns what a message calls a partition.</summary>
    public string NameOf(int partition) => HasDatabase ? "PostgreSQL" : $"partition {FleetPartitions.NameOf(partition)}";

    /// <summary>Returns how many calls have ended with a status.</summary>
    public long CountOf(StoreStatus status) => Volatile.Read(ref _outcomes[(int)status]);

    /// <summary>Returns why a call that <see cref="StoreCall.FailsFast"/> must fail now, or null.</summary>
    public string? OutageFor(StoreCall call) =>
        call.FailsFast && _database?.OutageOf(call.IsWrite) is { } outage && Now >= StartEndsAt ? $"{NameOf(0)} is unavailable: {outage}" : null;

    /// <summary>Names the database whose outages <see cref="OutageFor"/> reports.</summary>
    public void Follow(IDatabaseStore database) => _database = database;

    /// <summary>Starts a call. It completes exactly once, possibly before this returns. <paramref name="delay"/> extends its timeout.</summary>
    public void Submit(StoreCall call, TimeSpan delay = default)
    {
        call.Admitted = call.Bytes;
        var (calls, bytes) = (Interlocked.Increment(ref _calls), Interlocked.Add(ref _bytes, call.Bytes));
        if (calls > MaxCalls || bytes > MaxBytes)
        {
            Fail(
                call,
                StoreStatus.Unavailable,
                $"this worker already has {MaxCalls} calls or {MaxBytes >> 20} MiB waiting for the fleet store; try again later");
            return;
        }

        // A reply from the actor would need a free thread, and callers that block may have taken all.
        call.Deadline = Now + delay + timeout;
        if (OutageFor(call) is { } outage)
            Fail(call, StoreStatus.Unavailable, outage);
        else
            Enqueue(call);
    }

    /// <summary>Answers a get at once if this worker is the primary and has the entry in memory. Returns null otherwise.</summary>
    public StoreResponse? TryGet(ReadOnlySpan<byte> key)
    {
        if (partitions.Table.Rows.Length is not (> 0 and var count) || _closed is not null || !Utf8.IsValid(key)
            || partitions[FleetPartitions.Of(key, count)].Get(key, mayBlock: false) is not { Refusal: null } read)
        {
            return null;
        }

        var response = PartitionEndpoint.ResponseTo(0, read.Entry);
        Interlocked.Increment(ref _outcomes[(int)response.Status]);
        return response;
    }

    /// <summary>Ends a watch. If its <see cref="WatchCall"/> may be pending, mark that as abandoned first.</summary>
    public void Unwatch(byte[] name, IStoreWatcher watcher) => Enqueue(new UnwatchCall(name, watcher));

    /// <summary>Starts a call and waits for its response. A cancelled call is not sent again.</summary>
    public async Task<StoreResponse> CallAsync(AwaitedCall call, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (call.Request.Operation == StoreOperation.Get && TryGet(call.Request.Key.Span) is { } cached)
            return cached;
        if (StartNode?.Invoke() is { IsCompletedSuccessfully: false } starting)
            await starting.WaitAsync(cancellation).ConfigureAwait(false);
        var limit = StartEndsAt - Now is var left && left > timeout ? left : timeout;
        var delay = Delay;
        _stalled.Add(call, delay + limit + StallMargin);
        try
        {
            Submit(call, delay);
            return await call.Response.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            call.IsAbandoned = true;
            throw;
        }
        finally
        {
            _stalled.Remove(call);
        }
    }

    /// <summary>Completes when no write is pending.</summary>
    public Task FlushAsync()
    {
        var flushed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Actor.Tell(new RouterCommands.Flush(flushed), ActorRefs.NoSender);
        return flushed.Task;
    }

    /// <summary>Takes the submitted calls. Later ones wake the actor again.</summary>
    public IEnumerable<StoreCall> Take() => _submitted.Drain();

    public void Complete(StoreCall call, StoreResponse response)
    {
        if (call.Admitted is { } bytes)
        {
            Interlocked.Decrement(ref _calls);
            Interlocked.Add(ref _bytes, -bytes);
            Interlocked.Increment(ref _outcomes[(int)response.Status]);
        }

        call.Complete(response);
    }

    public void Fail(StoreCall call, StoreStatus status, string reason) => Complete(call, StoreResponse.Failed(call.Request.Id, status, reason));

    /// <summary>Refuses the queued calls and all later ones.</summary>
    public void Close(string reason)
    {
        _closed = reason;
        Interlocked.MemoryBarrier();
        while (_submitted.TryTake(out var call))
            Fail(call, StoreStatus.Unavailable, reason);
    }

    // The actor still has the call, and releases its admission when it continues.
    private static void EndStalled(AwaitedCall call, string node)
    {
        call.IsAbandoned = true;
        var status = call.IsWrite ? StoreStatus.Unknown : StoreStatus.Unavailable;
        call.Complete(StoreResponse.Failed(0, status, $"the store of {node} does not respond; its disk may be stalled"));
    }

    private void Enqueue(StoreCall call)
    {
        _submitted.Add(call);
        if (_submitted.ClaimWakeUp())
            Actor.Tell(RouterCommands.Submitted.Instance, ActorRefs.NoSender);
        if (_closed is { } reason)
            Close(reason);
    }
}
