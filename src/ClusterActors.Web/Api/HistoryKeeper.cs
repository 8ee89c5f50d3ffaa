using System.Text.Json;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>Has the last hour of the fleet at hand. Safe to share.</summary>
/// <param name="time">The clock.</param>
internal sealed class HistoryKeeper(TimeProvider time)
{
    private readonly TaskCompletionSource _wanted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile FleetHistory _history = FleetHistory.Empty;

    /// <summary>Keeps a sample, if one is due. Two at the same moment keep one of them.</summary>
    /// <param name="servers">The fleet as a manager sees it.</param>
    public void Add(IReadOnlyList<ServerView> servers)
    {
        var (history, now) = (_history, time.GetUtcNow());
        if (history.IsDue(now))
            _history = history.Add(servers, now);
    }

    /// <summary>Asks managers for samples from the first look on, where nobody else brings any.</summary>
    /// <param name="managers">Who is asked.</param>
    /// <param name="stop">Ends it.</param>
    public async Task RunAsync(ManagerPool managers, CancellationToken stop)
    {
        await _wanted.Task.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!stop.IsCancellationRequested)
        {
            if (_history.IsDue(time.GetUtcNow()))
                await LookAsync(managers, stop).ConfigureAwait(false);
            await Task.Delay(FleetHistory.Step, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Maps <c>/api/v1/history</c>.</summary>
    public void Map(IEndpointRouteBuilder routes) => routes.MapRead("/api/v1/history", async context =>
    {
        _wanted.TrySetResult();
        context.Response.ContentType = "application/json";
        await using var json = new Utf8JsonWriter(context.Response.BodyWriter);
        _history.Write(json);
    });

    private async Task LookAsync(ManagerPool managers, CancellationToken stop)
    {
        try
        {
            Add((await managers.ViewAsync(events: 0, stop).ConfigureAwait(false)).Nodes);
        }
        catch (Exception failure) when (failure is FleetException or OperationCanceledException)
        {
            // A gap in the plots tells it.
        }
    }
}
