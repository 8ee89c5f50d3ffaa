using ClusterActors.Actors;
using ClusterActors.Actors.Applications;
using ClusterActors.Actors.Worker;
using ClusterActors.SignalR.Connections;
using ClusterActors.SignalR.Delivery;
using ClusterActors.Worker.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ClusterActors.SignalR;

/// <summary>Extension methods that run SignalR hubs on a ClusterActors node.</summary>
public static class HubServices
{
    /// <summary>
    /// Adds a node whose worker serves SignalR hubs. Settings are read from the <c>ClusterActors</c> section. Configure
    /// SignalR, authentication and authorization as in any ASP.NET Core application.
    /// </summary>
    /// <remarks>
    /// Your middleware does not run for these hubs. Prefer <c>AddSignalR().AddClusterActors()</c>, which keeps them on Kestrel. To silence the
    /// warning about that, set the log level of <c>ClusterActors.SignalR.Middleware</c> to <c>Error</c>.
    /// <para>
    /// The worker serves no other clients, and <c>worker.limits</c> counts a negotiate request as a connection. Calls run on the thread pool.
    /// <c>IUserIdProvider</c> is called twice per connection, first without a protocol.
    /// </para>
    /// <para>
    /// Until the node has started, 1,000 sends and group changes are queued. Further ones wait, as do <c>InvokeAsync</c> and presence, so do
    /// not await them in the <c>StartAsync</c> of an earlier service. A send after the stop has no effect.
    /// </para>
    /// </remarks>
    /// <example><c>services.AddClusterActorsHubs(configuration, hubs => hubs.MapHub&lt;ChatHub&gt;("/chat"))</c></example>
    /// <param name="services">The services of the host.</param>
    /// <param name="configuration">The configuration of the host.</param>
    /// <param name="configure">Maps the hubs to paths. Use the same paths on every worker.</param>
    /// <exception cref="ArgumentException">No hub is mapped, or a path is invalid.</exception>
    /// <exception cref="Actors.Configuration.ConfigurationException">The configuration is invalid.</exception>
    public static IServiceCollection AddClusterActorsHubs(this IServiceCollection services, IConfiguration configuration, Action<HubMap> configure) =>
        services.AddHubHandler(configure).AddClusterActors<HubHandler>(configuration);

    /// <summary>
    /// Registers <see cref="HubHandler"/> and its hubs without adding a node. Use it where the node is added in another way, as in
    /// <c>TestFleet.StartAsync&lt;HubHandler&gt;</c> or inside <c>AddAkka</c>. A further call adds hubs.
    /// </summary>
    /// <param name="services">The services of the handler.</param>
    /// <param name="configure">Maps the hubs to paths.</param>
    /// <exception cref="ArgumentException">No hub is mapped, or a path is invalid.</exception>
    public static IServiceCollection AddHubHandler(this IServiceCollection services, Action<HubMap> configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configure);
        var map = AddShared(services);
        configure(map);
        if (map.Endpoints.Count == 0)
            throw new ArgumentException("No hub is mapped. Call hubs.MapHub<THub>(\"/path\").", nameof(configure));
        return services;
    }

    /// <summary>Registers what the hubs of both transports need.</summary>
    internal static HubMap AddShared(IServiceCollection services)
    {
        var map = services.FirstOrDefault(service => service.ServiceType == typeof(HubMap))?.ImplementationInstance as HubMap ?? new HubMap(services);
        services.AddSignalR();
        if (!services.Any(service => service.ServiceType == typeof(HubMap)))
        {
            HubFilters.AddTo(services);
            HistoryJson.AddTo(services);
            RoomProtocol.AddTo(services);
            WebHost.AddTo(services);
            RoomMessages.AddTo(services);
        }

        // The application may have decorated the interface.
        services.TryAddSingleton(provider =>
            provider.GetRequiredService<IBusinessHost>() as BusinessHost ?? NodeRegistration.NodeOf(provider).Get<BusinessHost>());
        services.TryAddSingleton(map);
        services.TryAddSingleton<HubSessions>();
        services.TryAddSingleton<WorkerLifetime>();
        services.TryAddSingleton<LargeMessages>();
        services.TryAddSingleton<ClientResults>();
        services.TryAddSingleton<HubHandler>();
        return map;
    }
}
