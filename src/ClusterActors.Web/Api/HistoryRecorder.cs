using ClusterActors.Client;
using ClusterActors.Protocol.Messages;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>Stores and serves the last hour of the fleet. Thread-safe.</summary>
internal sealed class HistoryRecorder(TimeProvider time)
{
    private readonly TaskCompletionSource _requested = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile FleetHistory _history = FleetHistory.Empty;

    /// <summary>Adds a sample if one is due. Of two concurrent samples, only one is stored.</summary>
    public void Add(IReadOnlyList<ServerView> servers)
    {
        var (history, now) = (_history, time.GetUtcNow());
        if (history.IsDue(now))
            _history = history.Add(servers, now);
    }

    /// <summary>After the first request for the history, polls the managers whenever no local manager supplies samples.</summary>
    public async Task RunAsync(ManagerPool managers, CancellationToken stop)
    {
        await _requested.Task.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!stop.IsCancellationRequested)
        {
            if (_history.IsDue(time.GetUtcNow()))
                await PollAsync(managers, stop).ConfigureAwait(false);
            await Task.Delay(FleetHistory.Step, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Map(IEndpointRouteBuilder routes) => routes.MapQuery("/api/v1/history", new("getHistory", "Returns the load of the last hour."), _ =>
    {
        _requested.TrySetResult();
        return Task.FromResult<HistoryJson?>(_history.ToJson());
    });

    private async Task PollAsync(ManagerPool managers, CancellationToken stop)
    {
        try
        {
            Add((await managers.ViewAsync(events: 0, stop).ConfigureAwait(false)).Nodes);
        }
        catch (Exception failure) when (failure is FleetException or OperationCanceledException)
        {
            // The failure appears as a gap in the plots.
        }
    }
}
