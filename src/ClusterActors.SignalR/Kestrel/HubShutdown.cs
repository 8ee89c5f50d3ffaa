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
}
