using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Worker;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Membership;
using ClusterActors.Membership.Configuration;
using ClusterActors.Replication.Stores;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ClusterActors.Actors;

/// <summary>Extension methods that add a ClusterActors node to a .NET host or an Akka.NET actor system.</summary>
public static class NodeRegistration
{
    /// <summary>
    /// The name of the actor system with which every node joins the fleet's Akka.Cluster. The node creates that system
    /// itself. The system that you add the node to can have any name.
    /// </summary>
    public const string SystemName = MembershipSystem.Name;

    private static readonly Config HostLog = ConfigurationFactory.ParseString($"akka.loggers = [\"{typeof(HostLogger).FullName}, ClusterActors.Core\"]");

    private static readonly Config JsonLog = ConfigurationFactory.ParseString(
        $"akka.stdout-logger-class = \"{typeof(JsonLogger).FullName}, ClusterActors.Core\"");

    /// <summary>
    /// Adds a node to an actor system. The host's start completes when the node's ports are open, and fails with a
    /// <see cref="StartupException"/> if a port cannot be opened.
    /// </summary>
    /// <remarks>
    /// Use this only for a HOCON file, the HTTP port or a shared actor system. Otherwise prefer <c>AddSignalR().AddClusterActors()</c> for hubs,
    /// and <c>services.AddClusterActors&lt;THandler&gt;</c> for a handler.
    /// </remarks>
    /// <example><c>services.AddAkka("shop", akka => akka.AddClusterActors(ConfigurationLoader.Load("shop.hocon", args), new
    /// Orders()))</c></example>
    /// <param name="builder">The builder of the actor system.</param>
    /// <param name="configuration">The node's configuration.</param>
    /// <param name="handler">The handler. The default is the one that <c>worker.handler</c> names.</param>
    /// <exception cref="ArgumentException"><c>worker.handler</c> does not name a valid handler.</exception>
    public static AkkaConfigurationBuilder AddClusterActors(
        this AkkaConfigurationBuilder builder, LoadedConfiguration configuration, IBusinessHandler? handler = null) =>
        builder.AddToHost(configuration, handler is null ? null : HandlerServices.Given(handler));

    /// <summary>
    /// Adds a node whose handler is created by the host's container and disposed after its clients have disconnected. If a
    /// dependency is missing, the host's start fails with a <see cref="StartupException"/> that names it.
    /// </summary>
    /// <typeparam name="THandler">The handler type.</typeparam>
    /// <param name="builder">The builder of the actor system.</param>
    /// <param name="configuration">The node's configuration.</param>
    public static AkkaConfigurationBuilder AddClusterActors<THandler>(this AkkaConfigurationBuilder builder, LoadedConfiguration configuration)
        where THandler : class, IBusinessHandler => builder.AddToHost(configuration, HandlerServices.OfHost<THandler>());

    /// <summary>
    /// Adds a node to a host: <c>builder.Services.AddClusterActors&lt;Orders&gt;(builder.Configuration)</c>. Settings are read
    /// from the <c>ClusterActors</c> section. See <see cref="ConfigurationLoader.Load(IConfiguration)"/>.
    /// </summary>
    /// <remarks>
    /// This is the recommended way to host a handler. For hubs, call <c>AddSignalR().AddClusterActors()</c> instead.
    /// It also registers <see cref="IBusinessHost"/>, <see cref="IFleetStore"/> and <see cref="IDataOrigins"/>. If the application
    /// calls <c>AddAkka</c> too, before or after, the node runs in a separate actor system, which starts after yours and stops before it.
    /// Register the node before your hosted services. Until it has started, sends return false, <see cref="IBusinessHost.Groups"/> throws,
    /// and a service must not await a store in <c>StartAsync</c>. Your host handles signals, and .NET exits immediately on SIGHUP.
    /// </remarks>
    /// <typeparam name="THandler">The handler type. Its constructor can take any service of the host.</typeparam>
    /// <param name="services">The services of the host.</param>
    /// <param name="configuration">The configuration of the host.</param>
    /// <exception cref="Configuration.ConfigurationException">The configuration is invalid. The exception lists all
    /// errors.</exception>
    public static IServiceCollection AddClusterActors<THandler>(this IServiceCollection services, IConfiguration configuration)
        where THandler : class, IBusinessHandler
    {
        ArgumentNullException.ThrowIfNull(services);
        var loaded = Load(NodeAddition.In(services));

        // A handler named in the settings gets a TimeProvider too.
        services.TryAddSingleton(TimeProvider.System);
        HostedNode.Register(services, (akka, provider) =>
        {
            var addition = provider.GetService<NodeAddition>();
            akka.AddToHost(addition is null ? loaded : Load(addition), HandlerServices.OfHost<THandler>(provider));
            addition?.AddFeatures(akka, provider);
        });
        return services.AddClusterActorsServices();

        LoadedConfiguration Load(NodeAddition? addition) => ConfigurationLoader.Load(configuration, (written, reference, _) =>
            addition is null ? written : written.Under(ApplicationSettings.SectionOf(addition.Settings, "the application's code", reference)));
    }

    /// <summary>
    /// Registers <see cref="IBusinessHost"/>, <see cref="IFleetStore"/> and <see cref="IDataOrigins"/> for a node that you add inside
    /// <c>AddAkka</c>, so that any service can depend on them. <c>services.AddClusterActors</c> does this itself.
    /// </summary>
    /// <remarks>
    /// They can be injected before the node has started. Until then, sends return false, the local store rejects requests, and calls
    /// to the fleet store wait.
    /// </remarks>
    /// <param name="services">The host's services.</param>
    public static IServiceCollection AddClusterActorsServices(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.TryAddSingleton(new ServiceCatalog(services));
        services.TryAddSingleton(provider => NodeOf(provider).Get<IBusinessHost>());
        services.TryAddSingleton(provider => NodeOf(provider).Get<IDataOrigins>());
        services.TryAddSingleton(provider => NodeOf(provider).Get<UseFleetStore>()());
        return services;
    }

    /// <summary>Returns the node of a host. It may not have started yet.</summary>
    /// <exception cref="InvalidOperationException">The host has no node.</exception>
    internal static NodeContext NodeOf(IServiceProvider provider) => NodeContext.Of(
        provider.GetService<HostedNode>()?.System ?? provider.GetService<ActorSystem>()
        ?? throw new InvalidOperationException("This application has no ClusterActors node. Call builder.Services.AddClusterActors()."));

    internal static AkkaConfigurationBuilder AddToHost(
        this AkkaConfigurationBuilder builder, LoadedConfiguration configuration, HandlerSource? handler)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        var settings = configuration.Settings;

        // A node without any port would count as ready before it has started, and could then no longer fail.
        var hasPorts = settings.ClustersSwitch || settings.Ports.Count > 0;
        var startup = new Startup(settings.ClustersSwitch, hasPorts ? settings.Ports.Count : 1);
        return builder
            .AddHocon(HostLog, HoconAddMode.Append)
            .AddNode(settings, startup, handler, TimeProvider.System, configuration.Akka)
            .AddStartup(async (system, _) =>
            {
                SharedSystemCheck.Run(system);
                if (!hasPorts)
                    startup.ExpectBusinessPorts(0);
                var ports = await startup.Ready.ConfigureAwait(false);
                ports.LogReady(system, settings.Node, WorkerPage.AddressOf(settings, ports));
            });
    }

    /// <summary>Adds the actors of a node's role.</summary>
    /// <param name="builder">The builder of the actor system.</param>
    /// <param name="settings">The node's settings.</param>
    /// <param name="startup">Notified when all ports are open or the start has failed.</param>
    /// <param name="handler">The handler. The default is the one that <c>worker.handler</c> names.</param>
    /// <param name="time">The clock for connection and server timeouts. The default is the system clock.</param>
    /// <param name="akka">The <c>akka</c> section of your configuration. Akka.Remote and Akka.Cluster settings apply to the
    /// fleet membership (<c>akkaMember</c>). All others apply to the actor system that the node is added to, and to the actors of
    /// <c>AddFleetActors</c>.</param>
    /// <exception cref="Configuration.ConfigurationException">A value in <paramref name="akka"/> is invalid, or the node owns its key. Or a
    /// built-in handler would serve its data to a network without authentication.</exception>
    /// <exception cref="ArgumentException"><c>worker.handler</c> does not name a valid handler.</exception>
    internal static AkkaConfigurationBuilder AddClusterActors(
        this AkkaConfigurationBuilder builder,
        NodeSettings settings,
        Startup startup,
        IBusinessHandler? handler = null,
        TimeProvider? time = null,
        Config? akka = null) =>
        builder.AddNode(settings, startup, handler is null ? null : HandlerServices.Given(handler), time ?? TimeProvider.System, akka ?? Config.Empty);

    /// <summary>Adds a node whose handler is created once the actor system exists.</summary>
    internal static AkkaConfigurationBuilder AddNode(
        this AkkaConfigurationBuilder builder,
        NodeSettings settings,
        Startup startup,
        HandlerSource? handler,
        TimeProvider time,
        Config akka)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(settings);
        PackageVersions.Check();
        var stores = new OriginStores(settings.Node, BootClock.Instance);
        if (handler is null && ClientExposure.FindOpenData(settings) is { } open)
            throw new Configuration.ConfigurationException([open]);
        handler = settings.RunsWorker ? handler ?? HandlerServices.Named(settings.Worker.Handler, stores) : null;

        // The section may name types of the handler, which is loaded by now.
        var code = builder.Configuration.GetOrElse(Config.Empty);
        MemberSettings.Check(settings, akka, code);
        settings.Source?.Check = read => MemberSettings.Check(read.Settings, read.Akka, code);
        var setup = new NodeSetup
        {
            Settings = settings,
            Startup = startup,
            Time = time,
            Handler = handler?.Type,
            Membership = akka,
            Features = NodeFeatures.Of(builder, stores),
        };
        return builder
            .AddHocon(settings.Log.IsJson ? JsonLog : Config.Empty, HoconAddMode.Append)
            .AddHocon(AkkaReference.Read(), HoconAddMode.Append)
            .AddHocon(SleepingDispatcher.Settings(settings.Authority.Lease), HoconAddMode.Append)
            .AddSetup(setup)
            .WithActors((system, _) => NodeFeatures.StartAsync(NodeContext.Of(system), handler))
            .AddHocon(MemberSettings.OfNode(settings, akka), HoconAddMode.Prepend);
    }
}
