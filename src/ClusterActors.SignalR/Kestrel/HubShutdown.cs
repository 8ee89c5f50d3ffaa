using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Http.Connections.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.SignalR.Kestrel;

/// <summary>Ends the service of hubs when the application's server stops. Thread-safe.</summary>
/// <remarks>
/// An application may pause in a callback of <c>ApplicationStopping</c> or in <c>StoppingAsync</c>, and keep serving until its load balancer has
/// removed it. SignalR closes its connections only once, in a callback of its own. A later connection would delay the stop until
/// <c>HostOptions.ShutdownTimeout</c>.
/// <para>
/// Kestrel stops after both kinds of pause, and asks its connections to close. Other servers give no such notice, so their hubs end after the last
/// callback. No hub ends before that, because middleware can also ask a connection to close.
/// </para>
/// </remarks>
internal sealed class HubShutdown
{
    // Longer than a session waits to write its close message.
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource _callbacksEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _serverStopping = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _stopped;
    private readonly CancellationToken _stopping;

    public HubShutdown(IHostApplicationLifetime? lifetime = null)
    {
        _stopped = Task.WhenAll(_callbacksEnded.Task, _serverStopping.Task);
        _stopping = lifetime?.ApplicationStopping ?? default;
        _stopping.Register(() => new Thread(() => WaitForCallbacks(lifetime!)) { IsBackground = true, Name = "hub-shutdown" }.Start());
    }

    /// <summary>Whether it is too late for a request to begin a connection.</summary>
    public bool HasStopped(HttpContext http) => _callbacksEnded.Task.IsCompleted && (_serverStopping.Task.IsCompleted || !NoticeOf(http).CanBeCanceled);

    /// <summary>Notes that the pauses are over. A client with long polling may have no request open that would have shown it.</summary>
    public void OnServerStopping() => _serverStopping.TrySetResult();

    /// <summary>Closes a new connection when the server stops, if it may have missed SignalR's callback.</summary>
    public void CloseIfLate(HubConnectionContext connection, KestrelSession session)
    {
        if (!_stopping.IsCancellationRequested)
            return;

        // A WebSocket's only request may have begun just before the stop. Other transports have made a further one for the handshake.
        if (connection.Features.Get<IHttpTransportFeature>()?.TransportType == HttpTransportType.WebSockets && connection.GetHttpContext() is { } http)
            Observe(http);
        _ = _stopped.ContinueWith(_ => session.RequestClose(), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
    }

    /// <summary>Serves a request of a transport. If it may have missed SignalR's callback, it is aborted soon after the server stops.</summary>
    /// <remarks>A connection has no session until its handshake. Without WebSockets, that is a second request, which Kestrel may no longer accept.</remarks>
    public Task ServeAsync(HttpContext http, RequestDelegate next) => _stopping.IsCancellationRequested ? ServeLateAsync(http, next) : next(http);

    // The test server lacks the feature. IIS and HTTP.sys have it, but with a token that cannot be cancelled.
    private static CancellationToken NoticeOf(HttpContext http) =>
        http.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;

    // A second request to stop returns when the callbacks of the first have ended. The host waits for them in the same way.
    private void WaitForCallbacks(IHostApplicationLifetime lifetime)
    {
        lifetime.StopApplication();
        _callbacksEnded.SetResult();
    }

    private CancellationTokenRegistration Observe(HttpContext http)
    {
        var notice = NoticeOf(http);
        if (!notice.CanBeCanceled)
            OnServerStopping();
        return notice.Register(OnServerStopping);
    }

    private async Task ServeLateAsync(HttpContext http, RequestDelegate next)
    {
        using var observing = Observe(http);
        var served = next(http);
        await Task.WhenAny(served, _stopped).ConfigureAwait(false);
        await served.WaitAsync(CloseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!served.IsCompleted)
            http.Abort();
        await served.ConfigureAwait(false);
    }
}
