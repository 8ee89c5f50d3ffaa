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
/// starts after the application's and stops before it. An <see cref="ApplicationNode"/> always has a system of its own, which
/// starts before all hosted services and stops after them.
/// </summary>
internal sealed class HostedNode : IHostedLifecycleService, IDisposable
{
    /// <summary>Adds the node to an actor system, with a handler from the given container.</summary>
    private sealed record Registration(Action<AkkaConfigurationBuilder, IServiceProvider> AddNode);

    /// <summary>Marks the registration of the actor system that was added for the node.</summary>
    private sealed record OwnAkka(ServiceDescriptor Descriptor);

    private readonly IServiceProvider _services;
    private readonly ServiceProvider? _second;
    private readonly bool _isOfApplication;

    public HostedNode(IServiceProvider services, ServiceCatalog catalog)
    {
        _services = services;
        if (services.GetServices<Registration>().Count() > 1)
            services.GetService<ILogger<HostedNode>>()?.LogWarning("AddClusterActors was called more than once. A host runs one node, so only the last call counts.");
        var (registration, application) = (services.GetService<Registration>(), services.GetService<ApplicationNode>());
        if (registration is not null && application is { HasOptions: true })
        {
            throw new StartupException(
                "ClusterActorsOptions have no effect, because AddClusterActors<THandler> or AddClusterActorsHubs adds this application's node. "
                + "Move them to the configuration section ClusterActors.");
        }

        _isOfApplication = registration is null;
        if (LastAkka(catalog.Services) is { } last && last == services.GetService<OwnAkka>()?.Descriptor)
            return;
        var second = new ServiceCollection()
            .AddSingleton(services.GetRequiredService<ILoggerFactory>())
            .AddSingleton(typeof(ILogger<>), typeof(Logger<>))
            .AddSingleton(services.GetRequiredService<IHostApplicationLifetime>())
            .AddAkka(NodeRegistration.SystemName, akka => (registration?.AddNode ?? ((builder, _) => application!.AddTo(builder)))(akka, services));
        _second = second.BuildServiceProvider();
    }

    /// <summary>The actor system that the node runs in.</summary>
    public ActorSystem System => (_second ?? _services).GetRequiredService<ActorSystem>();

    private IHostedService? Second => _second?.GetRequiredService<IHostedService>();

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

        Register(services);
    }

    /// <summary>Registers the service that runs the node, once.</summary>
    public static void Register(IServiceCollection services)
    {
        services.TryAddSingleton<HostedNode>();
        services.AddHostedService(provider => provider.GetRequiredService<HostedNode>());
    }

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => _isOfApplication ? Second!.StartAsync(cancellationToken) : Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (!_isOfApplication)
            return Second?.StartAsync(cancellationToken) ?? Task.CompletedTask;
        return _services.GetService<ActorSystem>() is { } other && NodeContext.In(other) is not null
            ? throw new StartupException("This application has two nodes. Remove AddClusterActors from AddAkka, and call it on the services instead.")
            : Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => (_isOfApplication ? null : Second)?.StopAsync(cancellationToken) ?? Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) => _isOfApplication ? Second!.StopAsync(cancellationToken) : Task.CompletedTask;

    /// <inheritdoc/>
    public void Dispose() => _second?.Dispose();

    private static ServiceDescriptor? LastAkka(IServiceCollection services) =>
        services.LastOrDefault(descriptor => descriptor.ServiceType == typeof(AkkaConfigurationBuilder) && !descriptor.IsKeyedService);
}
