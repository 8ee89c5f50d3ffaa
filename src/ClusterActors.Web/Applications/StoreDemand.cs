using Microsoft.Extensions.Hosting;

namespace ClusterActors.Web.Applications;

/// <summary>
/// Resolves the fleet store before the node starts. A node waits for the store to be ready only if something has resolved it, and a
/// cache is otherwise first resolved by a request.
/// </summary>
internal sealed class StoreDemand : IHostedService
{
    public StoreDemand(IFleetStore store) => ArgumentNullException.ThrowIfNull(store);

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
