using ClusterActors.Actors;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Hosting;
using ClusterActors.SignalR.Delivery;
using ClusterActors.SignalR.RoomHubs;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace ClusterActors.SignalR.Kestrel;

/// <summary>Finds the application's hubs when its pipeline is built, and fails its start if they could not work.</summary>
internal sealed class KestrelStartup(IServiceProvider services, KestrelHubs hubs, HubMap ownTransport, ServiceCatalog catalog)
    : IStartupFilter, IHostedLifecycleService
{
    private WorkerLifetime? _lifetime;
    private HubShutdown? _shutdown;

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        next(app);
        TypesFile.CheckNotRequested(services);
        MapHubs();
    };

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        CheckBackplane();
        CheckHandler();

        // These need a logger, and a logger may resolve the startup filters.
        _lifetime = services.GetRequiredService<WorkerLifetime>();
        _shutdown = services.GetRequiredService<HubShutdown>();
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // A host without a web server builds no pipeline.
    public Task StartedAsync(CancellationToken cancellationToken)
    {
        hubs.CompleteMapping();
        return Task.CompletedTask;
    }

    // A host that stops right after its start may still be sending the operations from before it.
    public Task StoppingAsync(CancellationToken cancellationToken) => _lifetime?.WhenQueueIsEmptyAsync(cancellationToken) ?? Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken)
    {
        _shutdown?.OnServerStopping();
        return Task.CompletedTask;
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private void MapHubs()
    {
        foreach (var (hub, path) in hubs.ReadEndpoints())
        {
            if (ownTransport.Endpoints.FirstOrDefault(other => other.HubType == hub || other.Path == path) is { } twice)
            {
                throw new StartupException(
                    $"{hub.Name} is mapped at {path} with app.MapHub, and {twice.HubType.Name} at {twice.Path} in AddClusterActorsHubs. "
                        + "Map each hub and path in one way only.");
            }
        }

        if (!services.GetRequiredService<IOptions<KestrelHubOptions>>().Value.HasStickySessions)
        {
            foreach (var endpoint in services.GetService<EndpointDataSource>()?.Endpoints.Where(StatelessNegotiation.AppliesTo) ?? [])
                StatelessNegotiation.CheckOptions(endpoint);
        }

        hubs.CheckIdentities();
        hubs.CompleteMapping();
    }

    private void CheckBackplane()
    {
        var other = catalog.Services
            .Where(service => !service.IsKeyedService && service.ServiceType == typeof(HubLifetimeManager<>))
            .Select(service => service.ImplementationType)
            .FirstOrDefault(type => type != typeof(DefaultHubLifetimeManager<>) && type != typeof(KestrelLifetimeManager<>));
        if (other is not null)
        {
            throw new StartupException(
                $"SignalR has a second backplane, {other.Name.Split('`')[0]} from {other.Assembly.GetName().Name}. ClusterActors replaces it: remove the call "
                + "that adds it, such as AddStackExchangeRedis or AddAzureSignalR.");
        }
    }

    private void CheckHandler()
    {
        var node = NodeRegistration.NodeOf(services);
        if (node.Setup.Handler is null)
            throw new StartupException("This node has no worker, so it cannot serve hubs. Set clustersRole to 1 or 3.");
        if (!node.Setup.Handler.IsAssignableTo(typeof(IHubRouter)))
        {
            throw new StartupException(
                $"The node's handler is {node.Setup.Handler.Name}, but hubs need {nameof(HubHandler)}. "
                    + $"Remove AddClusterActors<{node.Setup.Handler.Name}>, or run that handler in a program of its own.");
        }
    }
}
