using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Actors.Hosting;

/// <summary>
/// Runs the node that <c>services.AddClusterActors</c> adds. A container holds one actor system, and the last <c>AddAkka</c>
/// replaces all earlier ones. The node uses that system only if the application has none. Otherwise it runs a second system, which
/// starts after the application's and stops before it.
/// </summary>
internal sealed class HostedNode : IHostedService, IDisposable
{
    /// <summary>Adds the node to an actor system, with a handler from the given container.</summary>
    private sealed record Registration(Action<AkkaConfigurationBuilder, IServiceProvider> AddNode);

    /// <summary>Marks the registration of the actor system that was added for the node.</summary>
    private sealed record OwnAkka(ServiceDescriptor Descriptor);

    private readonly IServiceProvider _services;
    private readonly ServiceProvider? _second;

    public HostedNode(IServiceProvider services, ServiceCatalog catalog)
    {
        _services = services;
        if (services.GetServices<Registration>().Count() > 1)
            services.GetService<ILogger<HostedNode>>()?.LogWarning("AddClusterActors was called more than once. A host runs one node, so only the last call counts.");
        if (LastAkka(catalog.Services) is { } last && last == services.GetService<OwnAkka>()?.Descriptor)
            return;
        var second = new ServiceCollection()
            .AddSingleton(services.GetRequiredService<ILoggerFactory>())
            .AddSingleton(typeof(ILogger<>), typeof(Logger<>))
            .AddSingleton(services.GetRequiredService<IHostApplicationLifetime>())
            .AddAkka(NodeRegistration.SystemName, akka => services.GetRequiredService<Registration>().AddNode(akka, services));
        _second = second.BuildServiceProvider();
    }

    /// <summary>The actor system that the node runs in.</summary>
    public ActorSystem System => (_second ?? _services).GetRequiredService<ActorSystem>();

    /// <summary>Registers the node with a host.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="addNode">Adds the node to an actor system, with a handler from the given container.</param>
    public static void Register(IServiceCollection services, Action<AkkaConfigurationBuilder, IServiceProvider> addNode)
    {
        services.AddSingleton(new Registration(addNode));
        if (LastAkka(services) is null)
        {
            services.AddAkka(NodeRegistration.SystemName, (akka, provider) => provider.GetRequiredService<Registration>().AddNode(akka, provider));
            services.AddSingleton(new OwnAkka(LastAkka(services)!));
        }

        services.TryAddSingleton<HostedNode>();
        services.AddHostedService(provider => provider.GetRequiredService<HostedNode>());
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) =>
        _second?.GetRequiredService<IHostedService>().StartAsync(cancellationToken) ?? Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) =>
        _second?.GetRequiredService<IHostedService>().StopAsync(cancellationToken) ?? Task.CompletedTask;

    /// <inheritdoc/>
    public void Dispose() => _second?.Dispose();

    private static ServiceDescriptor? LastAkka(IServiceCollection services) =>
        services.LastOrDefault(descriptor => descriptor.ServiceType == typeof(AkkaConfigurationBuilder) && !descriptor.IsKeyedService);
}
