using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.SignalR.Kestrel;

/// <summary>Ends the service of hubs after the last callback of <c>ApplicationStopping</c>. Thread-safe.</summary>
/// <remarks>
/// An application may pause in such a callback, and keep serving until its load balancer has removed it. SignalR closes its connections only
/// once, in a callback of its own. A later connection would delay the stop until <c>HostOptions.ShutdownTimeout</c>.
/// </remarks>
internal sealed class HubShutdown
{
    // Longer than a session waits to write its close message.
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationToken _stopping;

    public HubShutdown(IHostApplicationLifetime? lifetime = null)
    {
        _stopping = lifetime?.ApplicationStopping ?? default;
        _stopping.Register(_stopped.SetResult);
    }

    public bool HasStopped => _stopped.Task.IsCompleted;

    // A token runs its first callback last. The host reads its options while it is built, which is before the application can register one.
    public static void AddTo(IServiceCollection services) => services.AddSingleton<HubShutdown>()
        .AddOptions<HostOptions>().Configure<IServiceProvider>((_, provider) => provider.GetRequiredService<HubShutdown>());

    /// <summary>Closes a new connection after the last callback, if it may have missed that of SignalR.</summary>
    public void CloseIfLate(KestrelSession session)
    {
        if (_stopping.IsCancellationRequested)
            _ = _stopped.Task.ContinueWith(_ => session.RequestClose(), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
    }

    /// <summary>Serves a request of a transport. If it may have missed SignalR's callback, it is aborted soon after the last one.</summary>
    /// <remarks>A connection has no session until its handshake. Without WebSockets, that is a second request, which Kestrel may no longer accept.</remarks>
    public Task ServeAsync(HttpContext http, RequestDelegate next) => _stopping.IsCancellationRequested ? ServeLateAsync(http, next) : next(http);

    private async Task ServeLateAsync(HttpContext http, RequestDelegate next)
    {
        var served = next(http);
        await Task.WhenAny(served, _stopped.Task).ConfigureAwait(false);
        await served.WaitAsync(CloseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!served.IsCompleted)
            http.Abort();
        await served.ConfigureAwait(false);
    }
}
