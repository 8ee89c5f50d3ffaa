using ClusterActors.Actors.Hosting;
using ClusterActors.SignalR;
using ClusterActors.SignalR.Kestrel;
using ClusterActors.SignalR.RoomHubs;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ClusterActors;

/// <summary>Extension methods that scale SignalR out over a ClusterActors fleet.</summary>
public static class SignalRBuilderExtensions
{
    /// <summary>
    /// Makes the hubs that you map with <c>app.MapHub</c> work across all instances of the application. Their connections stay with
    /// its own server. The application also gets <see cref="IHubPresence{THub}"/>, <see cref="IHubUsers{THub}"/>, rooms and the fleet store.
    /// </summary>
    /// <remarks>
    /// This is the recommended way to add ClusterActors to a web application. Settings are read from the configuration section
    /// <c>ClusterActors</c>. Without any, the application runs as a single instance.
    /// <para>
    /// Until the application has started, the first 1,000 sends are queued. In a fleet, further sends wait for the start, as do presence,
    /// user commands and <c>InvokeAsync</c>. They throw if it has not begun within <c>fleetStore.timeout</c>. In <c>dotnet ef</c> and
    /// build-time OpenAPI generation, a send does nothing.
    /// </para>
    /// </remarks>
    /// <param name="builder">The result of <c>AddSignalR</c>.</param>
    /// <param name="configure">Sets options in code.</param>
    public static ISignalRServerBuilder AddClusterActors(this ISignalRServerBuilder builder, Action<ClusterActorsOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services.AddClusterActors(configure);
        if (services.Any(service => service.ServiceType == typeof(KestrelHubs)))
            return builder;
        HubServices.AddShared(services);
        services.AddSingleton<HubShutdown>();
        services.AddSingleton(new ApplicationHandler(provider => HandlerServices.OfHost<HubHandler>(provider)));
        services.AddSingleton<KestrelHubs>();
        services.AddSingleton(typeof(HubLifetimeManager<>), typeof(KestrelLifetimeManager<>));
        services.AddSingleton(typeof(IHubPresence<>), typeof(KestrelPresence<>));
        services.AddSingleton(typeof(IHubUsers<>), typeof(KestrelUsers<>));
        services.AddSingleton<KestrelStartup>();
        services.AddSingleton<IStartupFilter>(provider => provider.GetRequiredService<KestrelStartup>());
        services.AddHostedService(provider => provider.GetRequiredService<KestrelStartup>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<MatcherPolicy, NegotiatePolicy>());
        services.AddSingleton<IAuthorizationHandler, FallbackExemption>();
        services.AddSingleton<IAuthorizationHandler, HubChallenges>();
        services.AddSingleton<PresenceLists>();
        return builder;
    }

    /// <summary>
    /// Lets clients connect through a load balancer without sticky sessions. Hubs then offer only WebSockets, and a client can
    /// negotiate with one instance and connect to another. Call it on every instance.
    /// </summary>
    /// <remarks>
    /// The client's <c>connectionId</c> then differs from <see cref="HubCallerContext.ConnectionId"/>. The application does not start if a
    /// hub allows stateful reconnect or excludes WebSockets. Blazor Server is not affected, and still needs sticky sessions.
    /// So does authentication refresh.
    /// </remarks>
    /// <param name="builder">The result of <see cref="AddClusterActors"/>.</param>
    /// <exception cref="InvalidOperationException"><see cref="AddClusterActors"/> has not been called.</exception>
    public static ISignalRServerBuilder WithoutStickySessions(this ISignalRServerBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (!builder.Services.Any(service => service.ServiceType == typeof(KestrelHubs)))
        {
            throw new InvalidOperationException(
                "Call AddClusterActors first: AddSignalR().AddClusterActors().WithoutStickySessions(). The hubs of AddClusterActorsHubs need neither.");
        }

        builder.Services.Configure<KestrelHubOptions>(options => options.HasStickySessions = false);
        return builder;
    }

    /// <summary>
    /// Sets the path that identifies a hub in the fleet. By default that is the first path at which this application maps it. Use this
    /// for a hub with several paths, for two hubs at one path, and in an application that sends to a hub without mapping it.
    /// </summary>
    /// <remarks>
    /// Clients keep their address. Without this call, a hub with several paths logs a warning, and two hubs at one path fail the start.
    /// </remarks>
    /// <typeparam name="THub">The hub.</typeparam>
    /// <param name="builder">The result of <c>AddSignalR</c>.</param>
    /// <param name="path">The path at which the other instances map the hub, such as <c>/chat</c>.</param>
    public static ISignalRServerBuilder AddHubPath<THub>(this ISignalRServerBuilder builder, string path)
        where THub : Hub
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        builder.Services.AddSingleton(new HubPath(typeof(THub), KestrelHubs.Normalize(path)));
        return builder;
    }
}
