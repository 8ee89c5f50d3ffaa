using ClusterActors.Client;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator;

/// <summary>A manager's view of the servers, and the leader's view of the data.</summary>
/// <param name="View">The servers.</param>
internal sealed record FleetStatus(ViewReply View)
{
    /// <summary>The data; null if the view announces none, or if <see cref="DataError"/> is set.</summary>
    public DataView? Data { get; init; }

    /// <summary>Why the leader's view is missing; otherwise null.</summary>
    public string? DataError { get; init; }

    public FleetHealth Health => FleetHealth.Of(View, Data, DataError);

    /// <summary>The partitions and local stores that accept no writes.</summary>
    public IReadOnlyList<StoreView> Unserved => [.. Data?.Stores.Where(store => !store.IsServed) ?? []];

    /// <summary>The warning for <see cref="DataError"/>, or null.</summary>
    public string? DataWarning => DataError is { } error ? $"The fleet store and the stores of lost workers are not shown: {error.TrimEnd('.')}" : null;
}

/// <summary>Reads a <see cref="FleetStatus"/>.</summary>
/// <remarks>The data has its own client, because that client follows redirects, and the view must stay with its manager.</remarks>
internal sealed class FleetReader(OperatorCall call) : IAsyncDisposable
{
    private readonly ManagerClient _leader = new(call.Client.Managers, call.Settings with { AuthorityWait = call.Settings.Timeout }, call.Console.Time);

    /// <exception cref="FleetException">No manager returned its view.</exception>
    public async Task<FleetStatus> ReadAsync(int events, CancellationToken cancellation)
    {
        var status = new FleetStatus(await call.Client.ViewAsync(events, cancellation));
        if (!status.View.HasDataView)
            return status;
        if (string.IsNullOrEmpty(status.View.Authority))
            return status with { DataError = status.View is { Voters.Count: 0, Why: { } why } ? $"there is no leader: {why}" : "there is no leader" };
        try
        {
            return status with { Data = await _leader.DataAsync(cancellation) };
        }
        catch (FleetException failure)
        {
            return status with { DataError = failure.Message };
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _leader.DisposeAsync();
}
