using ClusterActors.Client;
using ClusterActors.Protocol.Activity;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Node.Operator;

/// <summary>A manager's view of the servers, and the leader's view of the data.</summary>
/// <param name="View">The servers.</param>
internal sealed record FleetStatus(ViewReply View)
{
    /// <summary>The data; null if the view announces none, or if <see cref="DataError"/> is set.</summary>
    public DataView? Data { get; init; }

    /// <summary>Why the leader's view is missing; otherwise null.</summary>
    public string? DataError { get; init; }

    /// <summary>The hubs, rooms, jobs and projections; null if they were not requested.</summary>
    public ApplicationHealth? Application { get; init; }

    public FleetHealth Health => FleetHealth.Of(View, Data, DataError, Application);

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

    // A worker that has just failed delays both requests about the application, so they run concurrently.
    private readonly ManagerClient _activity = new(call.Client.Managers, call.Settings, call.Console.Time);

    /// <summary>Whether to read all that the verdict needs, and not only the servers and the data.</summary>
    public bool ReadsApplication { get; init; }

    /// <exception cref="FleetException">No manager returned its view.</exception>
    public async Task<FleetStatus> ReadAsync(int events, CancellationToken cancellation)
    {
        var status = new FleetStatus(await call.Client.ViewAsync(events, cancellation));
        var data = WithDataAsync(status, cancellation);
        if (!ReadsApplication || !ApplicationHealth.IsReportedIn(status.View))
            return await data;
        var application = ApplicationHealth.ReadAsync(
            call.Client.RoomsAsync(new RoomsRequest(), cancellation), _activity.ActivityAsync(new ActivityRequest(WithDetails: false), cancellation));
        await Task.WhenAll(data, application);
        return await data with { Application = await application };
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _leader.DisposeAsync();
        await _activity.DisposeAsync();
    }

    private async Task<FleetStatus> WithDataAsync(FleetStatus status, CancellationToken cancellation)
    {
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
}
