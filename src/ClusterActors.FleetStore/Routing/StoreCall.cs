using ClusterActors.Protocol.Partitions;

namespace ClusterActors.FleetStore.Routing;

/// <summary>A request on its way through the <see cref="StoreRouterActor"/>, which owns it until it completes.</summary>
/// <param name="request">The request. With <see cref="StoreRequest.AnyPartition"/>, the router finds the partition by the key.</param>
internal abstract class StoreCall(StoreRequest request)
{
    private volatile bool _isAbandoned;

    public StoreRequest Request { get; set; } = request;

    /// <summary>When the router gives up, on the lease clock.</summary>
    public TimeSpan Deadline { get; set; } = TimeSpan.MaxValue;

    /// <summary>Why the last attempt did nothing; null before the first.</summary>
    public string? LastFailureReason { get; set; }

    /// <summary>When the last attempt was sent.</summary>
    public TimeSpan SentAt { get; set; }

    /// <summary>The bytes for which the <see cref="StoreRouter"/> admitted it; null if it does not count against those limits.</summary>
    public int? Admitted { get; set; }

    /// <summary>Whether its caller no longer waits, so that it need not be sent again. Any thread can set it.</summary>
    public bool IsAbandoned
    {
        get => _isAbandoned;
        set => _isAbandoned = value;
    }

    /// <summary>Whether it began after the last flush of a stopping node.</summary>
    public bool IsAfterFlush { get; set; }

    /// <summary>Whether an operator has sent it, as <c>backup import</c> does.</summary>
    public bool IsRelayed { get; init; }

    /// <summary>Whether it fails during an outage of the database, and does not wait for its end.</summary>
    public bool FailsFast { get; init; }

    public bool IsWrite => PartitionEndpoint.IsWrite(Request);

    public int Bytes => Request.Key.Length + Request.Value.Length;

    /// <summary>Receives the final response, once, on any thread. Must not block or throw.</summary>
    public abstract void Complete(StoreResponse response);
}

/// <summary>A call that is awaited.</summary>
internal class AwaitedCall(StoreRequest request) : StoreCall(request)
{
    private readonly TaskCompletionSource<StoreResponse> _response = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<StoreResponse> Response => _response.Task;

    public override void Complete(StoreResponse response) => _response.TrySetResult(response);
}

/// <summary>Completes as soon as the store exists, with the number of its partitions.</summary>
internal sealed class PartitionCountCall() : AwaitedCall(new StoreRequest(0, StoreOperation.ListKeys, 0, default));
