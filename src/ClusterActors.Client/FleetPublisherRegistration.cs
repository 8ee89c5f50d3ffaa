using ClusterActors.Protocol.Access;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Client;

/// <summary>Registers <see cref="IFleetPublisher"/> as a singleton.</summary>
public static class FleetPublisherRegistration
{
    /// <summary>Registers a publisher.</summary>
    /// <param name="services">The services of your backend.</param>
    /// <param name="urls">The HTTP ports of one or more nodes, separated by commas, such as <c>http://manager-1:9280</c>.</param>
    /// <param name="secretFile">A copy of the fleet's <c>security.pushSecretFile</c>. A local fleet without secrets needs none.</param>
    /// <exception cref="ArgumentException">A URL is invalid.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static IServiceCollection AddFleetPublisher(this IServiceCollection services, string urls, string? secretFile = null)
    {
        ArgumentNullException.ThrowIfNull(urls);
        return services.AddFleetPublisher(new FleetPublisherOptions
        {
            Urls =
            [
                .. urls.Split(',', StringSplitOptions.TrimEntries)
                    .Select(url => Uri.TryCreate(url, UriKind.Absolute, out var parsed) ? parsed : throw FleetPublisher.InvalidUrl(url)),
            ],
            Secret = string.IsNullOrEmpty(secretFile) ? null : SharedSecret.TextOf(File.ReadAllBytes(secretFile)) ?? "",
            SecretFile = string.IsNullOrEmpty(secretFile) ? null : secretFile,
        });
    }

    /// <summary>Registers a publisher with all options.</summary>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    public static IServiceCollection AddFleetPublisher(this IServiceCollection services, FleetPublisherOptions options)
    {
        FleetPublisher.Validate(options);
        return services.AddSingleton<IFleetPublisher>(_ => new FleetPublisher(options));
    }
}
