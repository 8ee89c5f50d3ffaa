using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Actors.Hosting;

/// <summary>A service with which another package extends the node of a host. The last one that was registered counts.</summary>
/// <param name="AddFeatures">Adds the package's features.</param>
/// <param name="Settings">Settings by key, which override the configuration.</param>
internal sealed record NodeAddition(Action<AkkaConfigurationBuilder, IServiceProvider> AddFeatures, IReadOnlyDictionary<string, string> Settings)
{
    /// <summary>Returns the addition that has been registered so far, if any.</summary>
    public static NodeAddition? In(IServiceCollection services) =>
        (NodeAddition?)services.LastOrDefault(service => service.ServiceType == typeof(NodeAddition))?.ImplementationInstance;
}
