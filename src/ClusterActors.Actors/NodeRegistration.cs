using System.Collections.Immutable;
using System.Net;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using ClusterActors.Actors.Backup;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Exchange;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Gateway.Certificates;
using ClusterActors.Actors.Gateway.Clients;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Leadership;
using ClusterActors.Actors.Logs;
using ClusterActors.Actors.Manager;
using ClusterActors.Actors.Membership;
using ClusterActors.Actors.Metrics;
using ClusterActors.Actors.Worker;
using ClusterActors.Actors.Worker.Commands;
using ClusterActors.Store.Entries;
using ClusterActors.Transport.Loops;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ClusterActors.Actors;

/// <summary>Puts a node into a host that runs Akka.NET: <c>services.AddAkka("name", builder => builder.AddClusterActors(...))</c>.</summary>
public static class NodeRegistration
{
    /// <summary>
    /// What the actor system is called by which a server is a member of the fleet's Akka.Cluster: the same at all of them. The node makes that one itself;
    /// the one that it is added to may have any name.
    /// </summary>
    public const string SystemName = "cluster-actors";

    private const string AkkaReference = "ClusterActors.reference-akka.hocon";

    private static readonly Config HostLog = ConfigurationFactory.ParseString($"akka.loggers = [\"{typeof(HostLogger).FullName}, ClusterActors.Actors\"]");

    private static readonly Config JsonLog = ConfigurationFactory.ParseString("akka.stdout-logger-class = \"ClusterActors.Actors.Logs.JsonLogger, ClusterActors.Actors\"");

    /// <summary>
    /// Adds a node: <c>services.AddAkka("shop", akka => akka.AddClusterActors(ConfigurationLoader.Load("shop.hocon", args), new Orders()))</c>. The host
    /// has started once its ports are open; when one cannot be opened its start fails with a <see cref="StartupException"/>.
    /// </summary>
    /// <param name="builder">The actor system to add it to.</param>
    /// <param name="configuration">What the node is to be.</param>
    /// <param name="handler">Business code; by default what <c>worker.handler</c> names.</param>
    /// <exception cref="ArgumentException"><c>worker.handler</c> names no handler.</exception>
    public static AkkaConfigurationBuilder AddClusterActors(
        this AkkaConfigurationBuilder builder, LoadedConfiguration configuration, IBusinessHandler? handler = null) =>
        builder.AddToHost(configuration, handler is null ? null : HandlerServices.Given(handler));

    /// <summary>
    /// Adds a node whose business code comes from the container of the host: its constructor gets what is registered there. It is disposed of when its clients
    /// are gone. Where a service is missing the start of the host fails with a <see cref="StartupException"/>, which names it.
    /// </summary>
    /// <typeparam name="THandler">The business code.</typeparam>
    /// <param name="builder">The actor system to add it to.</param>
    /// <param name="configuration">What the node is to be.</param>
    public static AkkaConfigurationBuilder AddClusterActors<THandler>(this AkkaConfigurationBuilder builder, LoadedConfiguration configuration)
        where THandler : class, IBusinessHandler => builder.AddToHost(configuration, HandlerServices.OfHost<THandler>());

    /// <summary>
    /// Adds a node to a host in one line: <c>builder.Services.AddClusterActors&lt;Orders&gt;(builder.Configuration)</c>. Settings are in section <c>ClusterActors</c>
    /// (<see cref="ConfigurationLoader.Load(IConfiguration)"/>).
    /// </summary>
    /// <remarks>
    /// This also registers <see cref="IBusinessHost"/> and <see cref="IDataOrigins"/>. If the application calls <c>AddAkka</c> too, before
    /// or after, the node runs in a separate actor system.
    /// </remarks>
    /// <typeparam name="THandler">The business code; its constructor gets what is registered at the host.</typeparam>
    /// <param name="services">The services of the host.</param>
    /// <param name="configuration">The configuration of the host.</param>
    /// <exception cref="Configuration.ConfigurationException">There are mistakes; all of them are in it.</exception>
    public static IServiceCollection AddClusterActors<THandler>(this IServiceCollection services, IConfiguration configuration)
        where THandler : class, IBusinessHandler
    {
        ArgumentNullException.ThrowIfNull(services);
        var loaded = ConfigurationLoader.Load(configuration);

        // Business code that is named in the settings has it as well.
        services.TryAddSingleton(TimeProvider.System);
        HostedNode.Register(services, (akka, provider) => akka.AddToHost(loaded, HandlerServices.OfHost<THandler>(provider)));
        return services.AddClusterActorsServices();
    }

    /// <summary>
    /// Registers <see cref="IBusinessHost"/> and <see cref="IDataOrigins"/> for a node that you add inside <c>AddAkka</c>, so that any
    /// service can depend on them. <c>services.AddClusterActors</c> does this itself.
    /// </summary>
    /// <remarks>Both can be injected before the node has started. Until then, sends return false and the store rejects requests.</remarks>
    /// <param name="services">The host's services.</param>
    public static IServiceCollection AddClusterActorsServices(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.TryAddSingleton(new ServiceCatalog(services));
        services.TryAddSingleton<IBusinessHost>(provider => PartsOf(provider).Host);
        services.TryAddSingleton<IDataOrigins>(provider => PartsOf(provider).Stores);
        return services;

        static NodeParts PartsOf(IServiceProvider provider) =>
            NodeParts.Of(provider.GetService<HostedNode>()?.System ?? provider.GetRequiredService<ActorSystem>());
    }

    private static AkkaConfigurationBuilder AddToHost(
        this AkkaConfigurationBuilder builder, LoadedConfiguration configuration, HandlerSource? handler)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        var settings = configuration.Settings;
        var startup = new Startup(settings.ClustersSwitch, settings.Ports.Count);
        return builder
            .AddHocon(HostLog, HoconAddMode.Append)
            .AddNode(settings, startup, handler, TimeProvider.System, configuration.Akka)
            .AddStartup(async (system, _) =>
            {
                SharedSystemCheck.Run(system);
                var ports = await startup.Ready.ConfigureAwait(false);
                ports.LogReady(system, settings.Node, WorkerPage.AddressOf(settings, ports));
            });
    }

    /// <summary>Adds the actors of a node's role.</summary>
    /// <param name="builder">The actor system to add them to.</param>
    /// <param name="settings">What the node is to be.</param>
    /// <param name="startup">Hears when every port is open, or why one cannot be.</param>
    /// <param name="handler">Business code; by default what <c>worker.handler</c> names.</param>
    /// <param name="time">Clock of every time limit of connections and servers; by default the system's.</param>
    /// <param name="akka">Section <c>akka</c> of the user's file: what is about Akka.Remote and Akka.Cluster is for the membership in the fleet's Akka.Cluster
    /// (<c>akkaMember</c>), everything else for the actor system that the node is added to.</param>
    /// <exception cref="ArgumentException"><c>worker.handler</c> names no handler.</exception>
    public static AkkaConfigurationBuilder AddClusterActors(
        this AkkaConfigurationBuilder builder,
        NodeSettings settings,
        Startup startup,
        IBusinessHandler? handler = null,
        TimeProvider? time = null,
        Config? akka = null) =>
        builder.AddNode(settings, startup, handler is null ? null : HandlerServices.Given(handler), time ?? TimeProvider.System, akka ?? Config.Empty);

    /// <summary>The same with business code that is made when the actor system is there.</summary>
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
        var stores = new OriginStores(settings.Node, BootClock.Instance);
        handler = settings.RunsWorker ? handler ?? HandlerServices.Named(settings.Worker.Handler, stores) : null;
        var (ofNode, ofMembership) = settings.JoinsAkkaCluster ? AkkaClusterConfig.Divide(akka) : (akka, Config.Empty);
        return builder
            .AddHocon(settings.Log.IsJson ? JsonLog : Config.Empty, HoconAddMode.Append)
            .AddHocon(ReadAkkaReference(), HoconAddMode.Append)
            .AddSetup(new NodeSetup(settings, handler?.Type, stores, time))
            .WithActors(StartAsync)
            .AddHocon(ofNode, HoconAddMode.Prepend);

        async Task StartAsync(ActorSystem system, IActorRegistry registry)
        {
            RunningNode.Register(system, settings, startup, time);
            IBusinessHandler? created;
            try
            {
                created = handler is null ? null : await handler.CreateAsync(system).ConfigureAwait(false);
            }
            catch (StartupException failure)
            {
                startup.Failed(failure.Message);
                return;
            }

            if (created is not { UsesData: true })
                stores.Own.Refuse(DataRefusal.Unavailable("this node has no store; it needs a worker whose handler returns true from UsesData"));
            Start(system, registry, settings, ofMembership, startup, created, stores, time);
        }
    }

    private static void Start(
        ActorSystem system,
        IActorRegistry registry,
        NodeSettings settings,
        Config akka,
        Startup startup,
        IBusinessHandler? handler,
        OriginStores stores,
        TimeProvider time)
    {
        var file = KeptChanges.FileOf(settings);
        var changes = WorkerChanges.None;
        MembershipSystem? member = null;
        try
        {
            if (handler is { UsesData: true })
                EntryStore.CheckLibrary();
            if (settings.JoinsAkkaCluster)
            {
                member = new MembershipSystem(system, settings, akka);
                startup.AkkaPort = member.Port;
                system.RegisterOnTermination(member.Dispose);
            }

            if (settings.ClustersSwitch || handler is { UsesData: true })
            {
                var folder = NodeFolderLock.Acquire(settings.DataDirectory, settings.Node, system.Log);
                system.RegisterOnTermination(folder.Dispose);
            }

            if (file is not null)
            {
                changes = file.Load(SettingsMapping.ToLimits(settings.Worker), settings.ClustersSwitch ? settings.ClustersPort : 0);
                settings = KeptChanges.Over(settings, changes, file, system.Log);
                startup.ExpectBusinessPorts(settings.Ports.Count);
            }
        }
        catch (Exception failure) when (failure is StartupException or EntriesLibraryException)
        {
            startup.Failed(failure.Message);
            return;
        }

        LogThrottle.Install(system, time);
        var metrics = NodeMetrics.Install(system, settings.Node);
        var gatewaySettings = SettingsMapping.ToGateway(settings);
        var loops = NodeParts.Of(system).Loops;
        var io = system.ActorOf(
            IoActor.Props(
                loops, SettingsMapping.ReaderWriters(settings), SettingsMapping.ToEngine(settings.Connection.Engine), time, reserves: handler is { UsesData: true }),
            "io");
        registry.Register<IoActor>(io);
        system.ActorOf(HeapActor.Props(), "heap");
        if (gatewaySettings.BusinessTls is { All.Count: > 0 } tls)
            system.ActorOf(CertificateActor.Props(tls.All, time), "certificates");

        var gate = new LeadershipGate(BootClock.Instance);
        var origins = new OriginStatusTable();
        NodeInstruments.ShowNode(metrics.Meter, SettingsMapping.ToFigures(loops, gatewaySettings.BusinessTls, time));
        IActorRef? worker = null, commands = null, authority = null, backup = null, exchange = null, clients = null;
        LeavingWorker? leaving = null;
        if (settings.RunsWorker)
        {
            backup = handler!.UsesData ? WorkerRegistration.StartBackup(system, settings, stores, origins, io, startup, time) : null;
            (leaving, exchange, clients) = WorkerRegistration.StartWorker(
                system, settings, gatewaySettings, handler, handler.UsesData ? stores.Own : null, io, loops, backup, startup, time);
            worker = leaving.Actor;
            registry.Register<WorkerActor>(worker);
        }

        if (worker is not null && settings.ClustersSwitch)
        {
            commands = WorkerRegistration.StartCommands(system, settings, worker, backup, exchange!, clients!, io, loops, file, changes, time, gate);
            registry.Register<CommandActor>(commands);
        }

        // A worker becomes a manager when authority is handed over to it.
        var manager = new ManagerOnDemand(() => system.ActorOf(
            ManagerActor.Props(SettingsMapping.ToManager(settings), time, Random.Shared, gate, authority!), "manager"));
        if (settings.ClustersSwitch)
        {
            authority = system.ActorOf(LeadershipActor.Props(SettingsMapping.ToAuthority(settings, manager, commands, gate)), "authority");
            registry.Register<LeadershipActor>(authority);
            NodeInstruments.ShowManager(metrics.Meter, metrics.Manager);
            NodeInstruments.ShowAuthority(metrics.Meter, gate);
        }

        if (settings.RunsManager)
            registry.Register<ManagerActor>(manager.Begin());

        var cluster = new LivingCluster();
        var links = new ConnectionLimit(settings.Links.MaxCount) { RollCall = new RollCall(loops, time) };
        var portalClients = new ConnectionLimit(settings.Worker.MaxClientCount) { RollCall = new RollCall(loops, time) };
        var gateway = system.ActorOf(
            GatewayActor.Props(new GatewayPlan(
                gatewaySettings, io, loops, links, portalClients, manager, startup, time, Random.Shared, gate, authority, cluster, backup, exchange)),
            "gateway");
        registry.Register<GatewayActor>(gateway);
        backup?.Tell(new BackupCommands.Begin(gateway));
        exchange?.Tell(new ExchangeCommands.Begin(gateway));

        IActorRef? membership = null;
        if (member is not null)
        {
            var joining = MembershipActor.Props(gateway, manager, cluster, () => gate.Epoch is not null, time);
            membership = system.ActorOf(MembershipSystemActor.Props(startup, () => member.Create(joining), time), "membership");
            registry.Register<MembershipSystemActor>(membership);
        }

        if (worker is not null && commands is not null)
        {
            var reporter = system.ActorOf(
                MetricsReporterActor.Props(
                    SettingsMapping.ToReporter(settings),
                    MachineSampler.Create(time),
                    worker,
                    gateway,
                    commands,
                    gate,
                    manager,
                    origins),
                "metrics-reporter");
            registry.Register<MetricsReporterActor>(reporter);
        }

        Leave.Register(system, io, authority, gateway, leaving, membership, loops);
    }

    /// <summary>What a node sets in the configuration of Akka itself, below what its user sets.</summary>
    internal static Config ReadAkkaReference()
    {
        using var resource = typeof(NodeRegistration).Assembly.GetManifestResourceStream(AkkaReference)
            ?? throw new InvalidOperationException($"The assembly lacks {AkkaReference}.");
        using var reader = new StreamReader(resource);
        return ConfigurationFactory.ParseString(reader.ReadToEnd());
    }
}

/// <summary>
/// What becomes of a duty at the top of the node (<c>/user/manager</c>, <c>/user/worker</c>, ...) that fails at a message: it goes on
/// with the state it had, so that one bad message does not empty a registry or close a port. One that cannot start is stopped.
/// </summary>
public sealed class DutySupervision : SupervisorStrategyConfigurator
{
    /// <inheritdoc/>
    public override SupervisorStrategy Create() =>
        new OneForOneStrategy(failure => failure is ActorInitializationException ? Directive.Stop : Directive.Resume);
}

/// <summary>
/// The manager of a node, if it has one: from its start on by its role, or since management authority was handed over to it. Safe to share.
/// </summary>
/// <param name="start">Starts the manager; called at most once.</param>
internal sealed class ManagerOnDemand(Func<IActorRef> start)
{
    private IActorRef? _manager;

    /// <summary>The manager; null while this node is none.</summary>
    public IActorRef? Current => Volatile.Read(ref _manager);

    /// <summary>Begins to manage, if this node does not yet. To be called by one thread at a time.</summary>
    /// <returns>The manager.</returns>
    public IActorRef Begin()
    {
        if (_manager is null)
            Volatile.Write(ref _manager, start());
        return _manager!;
    }
}
