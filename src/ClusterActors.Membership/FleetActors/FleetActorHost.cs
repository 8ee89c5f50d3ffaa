using Akka.Actor;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Hosting;
using ClusterActors.Membership.Leases;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using ServiceProvider = Microsoft.Extensions.DependencyInjection.ServiceProvider;

namespace ClusterActors.Membership.FleetActors;

/// <summary>
/// Starts the user's actors in each membership system of the node. Akka.Hosting expects one actor system per container, so each
/// system gets a small container of its own. The actors' dependencies still come from the user's container.
/// </summary>
/// <param name="services">The user's container.</param>
/// <param name="registrations">One for each call of <see cref="FleetActorRegistration.AddFleetActors"/>.</param>
internal sealed class FleetActorHost(IServiceProvider services, IEnumerable<FleetActorHost.Registration> registrations)
{
    public sealed record Registration(Action<AkkaConfigurationBuilder> Configure);

    /// <summary>Carries the system's container from its creation to the start of its actors.</summary>
    private sealed class Hosted(Func<ServiceProvider> container) : Akka.Actor.Setup.Setup
    {
        public ServiceProvider Container => container();

        public TaskCompletionSource ActorsStarted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource NodeStarted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>Runs the user's code that starts actors. It leaves the report of a failure, and the end of the system, to its caller.</summary>
    private sealed class Starter(IServiceProvider container)
        : AkkaHostedService(container.GetRequiredService<AkkaConfigurationBuilder>(), container, NullLogger<AkkaHostedService>.Instance, null)
    {
        public override Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class StartupTaskFailed : CoordinatedShutdown.Reason
    {
        public override int ExitCode => 1;
    }

    /// <summary>Resolves the actor system and its registry from the system's container, and everything else from the user's.</summary>
    private sealed class ActorServices(Func<IServiceProvider> akka, IServiceProvider user) : IKeyedServiceProvider, IServiceProviderIsKeyedService
    {
        public object? GetService(Type serviceType) =>
            serviceType == typeof(IServiceProviderIsService) ? this : (IsOfAkka(serviceType) ? akka() : user).GetService(serviceType);

        public object? GetKeyedService(Type serviceType, object? serviceKey) => (user as IKeyedServiceProvider)?.GetKeyedService(serviceType, serviceKey);

        public object GetRequiredKeyedService(Type serviceType, object? serviceKey) => user.GetRequiredKeyedService(serviceType, serviceKey);

        public bool IsService(Type serviceType) => IsOfAkka(serviceType) || user.GetService<IServiceProviderIsService>()?.IsService(serviceType) != false;

        public bool IsKeyedService(Type serviceType, object? serviceKey) =>
            user.GetService<IServiceProviderIsKeyedService>()?.IsKeyedService(serviceType, serviceKey) != false;

        private static bool IsOfAkka(Type type) =>
            type == typeof(ActorSystem) || type.IsAssignableTo(typeof(IReadOnlyActorRegistry))
                || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IRequiredActor<>));
    }

    /// <summary>The Akka.Cluster role of the workers that have users' actors.</summary>
    public const string Role = "fleet:actors";

    /// <summary>How long a caller waits for this node to become a member.</summary>
    public static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private ActorSystem? _system;
    private ServiceProvider? _container;

    /// <summary>What to run in each membership system.</summary>
    public MemberWorkload Workload => new([Role], Defaults(), StartAsync)
    {
        CreateSystem = CreateSystem,
        Started = static system => system.Settings.Setup.Get<Hosted>().Value.NodeStarted.SetResult(),
        HasUsersActors = true,
    };

    private ILoggerFactory Loggers => services.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance;

    private ILogger Log => Loggers.CreateLogger("ClusterActors.Actors.Membership");

    /// <summary>Runs the user's code without an actor system, and returns the health checks that it adds.</summary>
    public IReadOnlyList<HealthCheckRegistration> ListChecks()
    {
        using var container = ContainerFor(AddUsersCode);
        return [.. ChecksIn(container)];
    }

    /// <summary>Creates a health check of the newest system, with the other services of a scope; null if there is none yet.</summary>
    public IHealthCheck? CreateCheck(string name, IServiceProvider scope) => Volatile.Read(ref _container) is { } container
        ? ChecksIn(container).FirstOrDefault(check => check.Name == name)?.Factory(new ActorServices(() => container, scope))
        : null;

    /// <summary>Returns the current system, once it is in the leader's cluster.</summary>
    public async ValueTask<ActorSystem> GetSystemAsync(CancellationToken cancellation)
    {
        for (var waited = TimeSpan.Zero; waited < JoinTimeout; waited += PollInterval)
        {
            if (Volatile.Read(ref _system) is { } system && MemberLease.Of(system).IsHeld)
                return system;
            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        }

        throw new TimeoutException(
            $"This node has not become a member of the fleet's Akka.Cluster within {JoinTimeout.TotalSeconds} s. "
                + "Check that it is a worker, that the fleet has a leader, and that akkaPort is open between all nodes.");
    }

    private static ICollection<HealthCheckRegistration> ChecksIn(IServiceProvider container) =>
        container.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations;

    // Managers and workers without these actors are members too, so everything is confined to one role.
    private static Config Defaults() => ConfigurationFactory.ParseString($$"""
        cluster-actors.member-lease.lease-class = "{{typeof(AkkaMemberLease).FullName}}, ClusterActors.Membership"
        akka.actor.ask-timeout = 10s
        akka.cluster {
          singleton { role = "{{Role}}", use-lease = "cluster-actors.member-lease" }
          sharding { role = "{{Role}}", use-lease = "cluster-actors.member-lease" }
          singleton-proxy.role = "{{Role}}"
          distributed-data.role = "{{Role}}"
          pub-sub.role = "{{Role}}"
          client.receptionist.role = "{{Role}}"
        }
        """);

    private ActorSystem CreateSystem(MemberSetup setup)
    {
        ServiceProvider container = null!;
        var hosted = new Hosted(() => container);
        container = ContainerFor(akka => Configure(akka, setup, hosted));
        var system = container.GetRequiredService<ActorSystem>();
        if (Interlocked.Exchange(ref _container, container) is null && ChecksIn(container).Count > 0
            && services.GetService<IServiceProviderIsService>()?.IsService(typeof(HealthCheckService)) == false)
        {
            Log.LogWarning(
                "The health checks in AddFleetActors never run ({Names}), because the application has not called AddHealthChecks",
                string.Join(", ", ChecksIn(container).Select(check => check.Name)));
        }

        return system;
    }

    private ServiceProvider ContainerFor(Action<AkkaConfigurationBuilder> configure) =>
        new ServiceCollection().AddSingleton(Loggers).AddAkka(MembershipSystem.Name, configure).BuildServiceProvider();

    private void AddUsersCode(AkkaConfigurationBuilder akka)
    {
        foreach (var registration in registrations)
            registration.Configure(akka);
    }

    private void Configure(AkkaConfigurationBuilder akka, MemberSetup setup, Hosted hosted)
    {
        akka.AddHocon(setup.Defaults, HoconAddMode.Prepend);
        AddUsersCode(akka);
        akka.AddHocon(setup.Merge(akka.Configuration.Value), HoconAddMode.Prepend);

        // WithRemoting selects a provider without Akka.Cluster.
        if (akka.ActorRefProvider is { HasValue: true, Value: not ProviderSelection.Custom })
            akka.WithActorRefProvider(ProviderSelection.Cluster.Instance);
        foreach (var each in setup.Setups.Append(hosted))
            akka.AddSetup(each);

        // AddSetup ignores a resolver.
        akka.Setups.Add(DependencyResolverSetup.Create(new ActorServices(() => hosted.Container, services)));
        akka.WithActors((_, _) =>
        {
            hosted.ActorsStarted.SetResult();
            return hosted.NodeStarted.Task;
        });

        // Once its start has completed, Akka.Hosting sets the process's exit code when the system is downed. This node rejoins
        // instead, and the exit code belongs to the application. So the last startup task never ends.
        akka.AddStartup((_, _) => new TaskCompletionSource().Task);
    }

    private async Task StartAsync(ActorSystem system)
    {
        var hosted = system.Settings.Setup.Get<Hosted>().Value;

        // The user's startup tasks run after the node's actors have started. They may wait for the cluster, so the join must not wait for them.
        var starting = new Starter(hosted.Container).StartAsync(CancellationToken.None);
        await (await Task.WhenAny(starting, hosted.ActorsStarted.Task).ConfigureAwait(false)).ConfigureAwait(false);
        _ = starting.ContinueWith(StartAgain, CancellationToken.None, TaskContinuationOptions.NotOnRanToCompletion, TaskScheduler.Default);
        Volatile.Write(ref _system, system);

        void StartAgain(Task failed)
        {
            Log.LogError(failed.Exception?.GetBaseException(), "A startup task of AddFleetActors has failed, so the node starts its actors again");
            _ = CoordinatedShutdown.Get(system).Run(new StartupTaskFailed());
        }
    }
}

/// <summary>Looks up an actor in the registry of the current membership system.</summary>
internal sealed class FleetActor<TKey>(FleetActorHost host) : IFleetActor<TKey>
{
    public async ValueTask<IActorRef> GetAsync(CancellationToken cancellation = default) =>
        ActorRegistry.For(await host.GetSystemAsync(cancellation).ConfigureAwait(false)).TryGet<TKey>(out var actor)
            ? actor
            : throw new InvalidOperationException(
                $"No actor is registered with the key {typeof(TKey).Name}. "
                    + $"Add one in AddFleetActors, for example with WithShardRegion<{typeof(TKey).Name}> or WithSingleton<{typeof(TKey).Name}>.");

    public async Task<TReply> AskAsync<TReply>(object message, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(message);
        var actor = await GetAsync(cancellation).ConfigureAwait(false);
        return await actor.Ask<TReply>(message, cancellation).ConfigureAwait(false);
    }
}
