using ClusterActors.Actors;
using ClusterActors.Actors.Hosting;
using ClusterActors.Core.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ClusterActors;

/// <summary>Extension methods that make an application a node of a fleet.</summary>
public static class ClusterActorsServices
{
    /// <summary>
    /// Gives the application rooms and the fleet store, without a handler. Settings are read from the configuration section
    /// <c>ClusterActors</c>. Without any, the application runs as a single instance.
    /// </summary>
    /// <remarks>
    /// Use this in an application without hubs. With hubs, call <c>AddSignalR().AddClusterActors()</c>, which includes it.
    /// The node starts before the application's hosted services, or earlier at its first use, and stops after them. You can call this
    /// more than once. If you also add a node with a handler, as with <c>AddClusterActors&lt;THandler&gt;</c>, the application
    /// uses that node. Resolving services opens no file and no port. While the application starts, calls to the embedded store wait for the
    /// other instances for up to three times <c>fleetStore.timeout</c>.
    /// </remarks>
    /// <param name="services">The services of the host.</param>
    /// <param name="configure">Sets options in code.</param>
    public static IServiceCollection AddClusterActors(this IServiceCollection services, Action<ClusterActorsOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddOptions();
        if (configure is not null)
            services.Configure(configure);
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<ApplicationNode>();
        services.TryAddSingleton<StartNode>(provider => provider.GetRequiredService<HostedNode>().StartOnUseAsync);
        services.TryAddSingleton<StoreDelay>(provider => provider.GetRequiredService<HostedNode>().GetStoreDelay);
        HostedNode.Register(services);
        return services.AddClusterActorsServices();
    }
}
