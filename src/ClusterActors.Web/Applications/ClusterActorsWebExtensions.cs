using ClusterActors.Actors;
using ClusterActors.Actors.Hosting;
using ClusterActors.Core.Worker;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Web.Applications;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace ClusterActors;

/// <summary>Extension methods that connect the features of ASP.NET Core to an application's node.</summary>
public static class ClusterActorsWebExtensions
{
    /// <summary>
    /// Adds a readiness check. It fails while the node starts, drains or stops, waits for the fleet store, or is not a working part of its
    /// fleet. It is degraded while the node cannot do another of its jobs, as without memory. Its description has the reasons. This also adds the node.
    /// </summary>
    /// <param name="builder">The result of <c>AddHealthChecks</c>.</param>
    /// <param name="name">The name of the check.</param>
    /// <param name="failureStatus">The status of a node that is not ready. The default is <see cref="HealthStatus.Unhealthy"/>.</param>
    /// <param name="tags">Tags by which an endpoint can select the check.</param>
    public static IHealthChecksBuilder AddClusterActors(
        this IHealthChecksBuilder builder, string name = "clusteractors", HealthStatus? failureStatus = null, IEnumerable<string>? tags = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddClusterActors();
        return builder.Add(new HealthCheckRegistration(name, services => new NodeHealthCheck(NodeRegistration.NodeOf(services)), failureStatus, tags));
    }

    /// <summary>
    /// Maps the dashboard and its JSON API. Every user that the endpoint's authorization admits can command the fleet, so add a policy
    /// for operators: <c>.RequireAuthorization("admins")</c>.
    /// </summary>
    /// <remarks>Outside the environment Development, the application fails to start unless the dashboard names a policy or a role.</remarks>
    /// <param name="endpoints">The application, or a route group.</param>
    /// <param name="prefix">The path of the dashboard, such as <c>/fleet</c>.</param>
    /// <exception cref="StartupException">The application has no node, or no authorization outside Development.</exception>
    public static IEndpointConventionBuilder MapClusterActorsDashboard(this IEndpointRouteBuilder endpoints, string prefix)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentException.ThrowIfNullOrWhiteSpace(prefix);
        return DashboardEndpoints.Map(endpoints, prefix);
    }

    /// <summary>
    /// Stores the Data Protection keys in the fleet store, so that cookies and antiforgery tokens are valid on every instance. This also
    /// adds the node.
    /// </summary>
    /// <remarks>
    /// The keys are not encrypted unless you also call a method such as <c>ProtectKeysWithCertificate</c>. An instance that cannot read them
    /// within <c>fleetStore.timeout</c> at its start logs an error, and tries again when a request needs them. It never uses a key of its own.
    /// Instances notice a revoked or manually created key within 24 hours or at a restart, and the keys of a restored backup immediately.
    /// </remarks>
    /// <param name="builder">The result of <c>AddDataProtection</c>.</param>
    public static IDataProtectionBuilder PersistKeysToClusterActors(this IDataProtectionBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        AddStore(builder.Services).AddOptions<KeyManagementOptions>()
            .Configure<IServiceProvider, ILogger<FleetKeyRepository>>((options, provider, log) =>
                options.XmlRepository = new FleetKeyRepository(StoreOf(provider), log));
        KeyRingRefresher.AddTo(builder.Services);

        // Data Protection preloads its keys, which would log an error in every build that generates an OpenAPI document.
        builder.Services.AddOptions<LoggerFilterOptions>().Configure<EntryProgram>((filters, program) =>
        {
            if (program.IsTool)
                filters.AddFilter("Microsoft.AspNetCore.DataProtection", LogLevel.None);
        });
        return builder;
    }

    /// <summary>Adds an <see cref="IDistributedCache"/> in the fleet store, for values of almost 1 MiB. This also adds the node.</summary>
    /// <remarks>
    /// A key is any string. Absolute expiry follows the reader's clock. Sliding expiry is up to 10 % late, and at most one minute.
    /// While the store is unavailable, calls throw after <c>fleetStore.timeout</c>, and on PostgreSQL immediately after the first 3 seconds.
    /// If only writes fail, a read waits up to a second to renew a sliding expiry and still returns the value, but <c>Refresh</c> throws.
    /// </remarks>
    /// <param name="services">The services of the host.</param>
    public static IServiceCollection AddClusterActorsDistributedCache(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        return AddStore(services)
            .AddSingleton<IDistributedCache>(provider => ActivatorUtilities.CreateInstance<FleetCache>(provider, StoreOf(provider)));
    }

    // The application may have wrapped its IFleetStore, and a wrapper cannot reach the reserved keys.
    private static IFleetStore StoreOf(IServiceProvider provider) =>
        FleetStoreService.FailingFast(NodeRegistration.NodeOf(provider).Get<UseFleetStore>()().WithReservedKeys());

    private static IServiceCollection AddStore(IServiceCollection services) => services.AddClusterActors().AddHostedService<StoreDemand>();
}
