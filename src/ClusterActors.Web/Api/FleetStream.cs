using System.Collections.Immutable;
using System.Threading.Channels;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>Streams the fleet as server-sent events. All listeners share one request per second to the managers.</summary>
internal sealed class FleetStream(ManagerPool managers, AccessRules access, TimeProvider time)
{
    private const string Summary = "Sends a server-sent event every second: fleet, whose data is a Fleet with the 50 newest events, "
        + "or lost, with the field detail, while no manager replies.";

    private const int MaxListeners = 64;
    private const int Events = 50;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    // The page takes four seconds of silence for the loss of this server.
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(2.5);

    private readonly Channel<bool> _listenerAdded = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private ImmutableList<Channel<FleetSnapshot>> _listeners = [];
    private bool _eventsRefused;

    /// <summary>The time after which a stream ends. The browser reconnects, and its access is then checked again.</summary>
    public TimeSpan MaxDuration { get; init; } = TimeSpan.FromMinutes(15);

    public void Map(IEndpointRouteBuilder routes, CancellationToken stop) => routes
        .MapRead("/api/v1/stream", context => ListenAsync(context, stop))
        .WithMetadata(new Operation("streamFleet", Summary) { Response = typeof(string), ContentType = "text/event-stream" });

    /// <summary>Polls the managers while there are listeners.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            Task added = _listenerAdded.Reader.WaitToReadAsync(stop).AsTask();
            await added.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _listenerAdded.Reader.TryRead(out _);
            while (!_listeners.IsEmpty && !stop.IsCancellationRequested)
            {
                var started = time.GetTimestamp();
                var poll = PollAsync(stop);
                while (!await EndsInTimeAsync(poll).ConfigureAwait(false))
                    Publish(FleetSnapshot.Lost(FormattableString.Invariant($"No reply for {time.GetElapsedTime(started).TotalSeconds:0} s.")));
                Publish(await poll.ConfigureAwait(false));
                if (Interval - time.GetElapsedTime(started) is var rest && rest > TimeSpan.Zero)
                    await Task.Delay(rest, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            _eventsRefused = false;
        }
    }

    private async Task<bool> EndsInTimeAsync(Task poll)
    {
        await poll.WaitAsync(MaxSilence, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return poll.IsCompleted;
    }

    private void Publish(FleetSnapshot snapshot)
    {
        foreach (var listener in _listeners)
            listener.Writer.TryWrite(snapshot);
    }

    private async Task<FleetSnapshot> PollAsync(CancellationToken stop)
    {
        try
        {
            var view = await managers.ViewAsync(_eventsRefused ? 0 : Events, stop).ConfigureAwait(false);
            managers.Learn(view);
            var health = await managers.HealthAsync(view, stop).ConfigureAwait(false);
            return _eventsRefused ? FleetSnapshot.WithoutEvents(view, health) : FleetSnapshot.Of(view, health);
        }
        catch (RequestRefusedException refusal) when (refusal.Code == FailureCode.NotAuthorized && !_eventsRefused)
        {
            // A dashboard that was started without the fleet's secret may still be allowed to see the servers.
            _eventsRefused = true;
            return await PollAsync(stop).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is FleetException or OperationCanceledException)
        {
            return FleetSnapshot.Lost(failure.Message);
        }
    }

    // Proxies must neither buffer nor compress the stream, or events arrive minutes late.
    private static void SetHeaders(HttpResponse response)
    {
        response.ContentType = "text/event-stream";
        response.Headers.CacheControl = "no-store, no-transform";
        response.Headers["X-Accel-Buffering"] = "no";
    }

    private async Task ListenAsync(HttpContext context, CancellationToken stop)
    {
        if (HttpMethods.IsHead(context.Request.Method))
        {
            SetHeaders(context.Response);
            return;
        }

        // A listener gets only fresh snapshots, because the page derives rates from their arrival. A slow one skips some.
        var listener = Channel.CreateBounded<FleetSnapshot>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
        if (!ImmutableInterlocked.Update(ref _listeners, static (all, one) => all.Count < MaxListeners ? all.Add(one) : all, listener))
        {
            context.Response.Headers.RetryAfter = "10";
            await Problem.WriteAsync(
                context,
                StatusCodes.Status503ServiceUnavailable,
                FailureCode.NoCapacity,
                $"The limit of {MaxListeners} open streams is reached. Close a dashboard.");
            return;
        }

        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stop);
        end.CancelAfter(MaxDuration);
        try
        {
            _listenerAdded.Writer.TryWrite(true);
            SetHeaders(context.Response);
            await context.Response.WriteAsync("retry: 500\n\n", end.Token);
            await context.Response.Body.FlushAsync(end.Token);
            var user = Guard.UserOf(context);
            var maySeeEvents = access.MaySeeEvents(user);
            await foreach (var snapshot in listener.Reader.ReadAllAsync(end.Token))
            {
                if (access.IsWithdrawn(user) || user.HasSessionEnded())
                    break;
                await context.Response.WriteAsync(maySeeEvents ? snapshot.Full : snapshot.Redacted, end.Token);
                await context.Response.Body.FlushAsync(end.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // The listener has disconnected, or must reconnect.
        }
        finally
        {
            ImmutableInterlocked.Update(ref _listeners, static (all, one) => all.Remove(one), listener);
        }
    }
}
