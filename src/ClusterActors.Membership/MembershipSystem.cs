using System.Net;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Logs;
using ClusterActors.Membership.Leases;
using ClusterActors.Membership.Remote;

namespace ClusterActors.Membership;

/// <summary>
/// Creates the actor system in which this node is an Akka.Cluster member. A member that was unreachable for too long must
/// terminate its actor system to rejoin. This system is separate from the node's own, so clients and links are not affected.
/// </summary>
internal sealed class MembershipSystem : IDisposable
{
    /// <summary>The name of every member's actor system, which Akka.Cluster requires to be the same.</summary>
    public const string Name = "cluster-actors";

    private const string Tcp = "akka.remote.dot-netty.tcp";

    private readonly ActorSystem _node;
    private readonly FleetTls? _tls;
    private readonly Config _config;
    private readonly IPEndPoint _configured;
    private readonly TimeSpan _lease;
    private readonly string[] _roles;
    private AkkaPort _held;

    /// <summary>Reserves the Akka.Remote port.</summary>
    /// <param name="node">The node's own actor system, whose loggers also write this system's log.</param>
    /// <param name="settings">The node's settings.</param>
    /// <param name="akka">The <c>akka</c> section of the user's file.</param>
    /// <exception cref="StartupException">The port cannot be opened, or a failure detector has an invalid setting.</exception>
    public MembershipSystem(ActorSystem node, NodeSettings settings, Config akka)
    {
        _node = node;
        _lease = settings.Authority.Lease;
        _roles = settings.RunsWorker ? [MemberRoles.Leases, MemberRoles.Activity] : [MemberRoles.Leases];
        _tls = settings.Security is { AsksForProof: true } security ? new FleetTls(security.Accepted(SecretKind.Fleet)) : null;
        _config = ConfigurationFactory.ParseString($"akka.loglevel = {node.Settings.LogLevel}")
            .WithFallback(akka)
            .WithFallback(AkkaClusterConfig.SetInCode(node))
            .WithFallback(AkkaClusterConfig.IdentityOf(settings));
        FailureDetectors.Check(_config, node);
        var address = IPAddress.TryParse(_config.GetString($"{Tcp}.hostname"), out var named) ? named : settings.ClustersBindAddress;
        _configured = ListenAddress.Endpoint(address, _config.GetInt($"{Tcp}.port"));
        _held = AkkaPort.Hold(_configured);
    }

    /// <summary>The Akka.Remote port. A dynamically chosen port is reused unless another process takes it.</summary>
    public int Port => _held.Port;

    /// <summary>Follows a rotation of the fleet's secret.</summary>
    public void UseSecrets(SecuritySettings security) => _tls?.Replace(security.Accepted(SecretKind.Fleet));

    /// <summary>Releases the port if no system was ever created.</summary>
    public void Dispose() => _held.Dispose();

    /// <summary>Creates the system and starts its actors. Blocks for a few tenths of a second.</summary>
    /// <param name="membership">Returns the actor that joins the cluster.</param>
    /// <param name="leader">Returns the current state of the election.</param>
    /// <param name="workload">The rooms and actors of this node, if it has any.</param>
    /// <exception cref="StartupException">The system cannot be created. The message is human-readable.</exception>
    public async Task<ActorSystem> CreateAsync(Func<MemberLease, Props> membership, Func<LeaderView> leader, MemberWorkload? workload)
    {
        _held.Dispose();
        _held = HoldAgain();
        _held.Dispose();
        var lease = new MemberLease(BootClock.Instance);
        var system = CreateSystem(lease, workload);
        try
        {
            // Users' actors can register a callback for the loss of the lease.
            var dispatcher = workload is { HasUsersActors: true } ? Dispatchers.DefaultDispatcherId : SleepingDispatcher.Name;
            var log = ((ExtendedActorSystem)system).SystemActorOf(LogRelayActor.Props(_node), "log-relay");
            system.EventStream.Subscribe(log, typeof(LogEvent));
            system.ActorOf(LeaseActor.Props(lease, leader).WithDispatcher(dispatcher), LeaseActor.Name);
            system.ActorOf(RemovedMembersActor.Props(checkFor: TimeSpan.FromSeconds(3)), "removed-members");
            if (workload is not null)
                await workload.Start(system).ConfigureAwait(false);
            system.ActorOf(membership(lease).WithDispatcher(dispatcher), "membership");

            // TestFleet needs the system to end it without a goodbye.
            _node.EventStream.Publish(system);
            return system;
        }
        catch (Exception failure)
        {
            await system.Terminate().ConfigureAwait(false);
            throw new StartupException($"its rooms or actors cannot start: {failure.GetBaseException().Message}");
        }
    }

    private ActorSystem CreateSystem(MemberLease lease, MemberWorkload? workload)
    {
        var defaults = AkkaClusterConfig.Defaults().WithFallback(AkkaReference.Read()).WithFallback(SleepingDispatcher.Settings(_lease));
        if (workload is not { HasUsersActors: true })
            defaults = RefusingSerializer.Settings().WithFallback(AkkaClusterConfig.WithoutUsersCode()).WithFallback(defaults);
        var setup = new MemberSetup(
            ConfigurationFactory.ParseString(FormattableString.Invariant($"{Tcp}.port = {Port}")).WithFallback(_config),
            workload is null ? defaults : workload.Defaults.WithFallback(AkkaClusterConfig.HostDefaults(_lease)).WithFallback(defaults),
            workload is null ? [.. _roles] : [.. _roles, MemberRoles.Host, MemberRoles.OfMaxLease(_lease), .. workload.Roles],
            _tls is null ? [lease] : [lease, _tls]);
        try
        {
            return workload is null ? setup.CreateSystem() : workload.CreateSystem(setup);
        }
        catch (Exception failure) when (failure is not StartupException)
        {
            throw new StartupException(AkkaPort.Explain(failure, new IPEndPoint(_configured.Address, Port)));
        }
    }

    private AkkaPort HoldAgain()
    {
        try
        {
            return AkkaPort.Hold(new IPEndPoint(_configured.Address, Port));
        }
        catch (StartupException) when (_configured.Port == 0)
        {
            return AkkaPort.Hold(_configured);
        }
    }
}

/// <summary>Forwards the membership system's log to the node's own loggers, so that all lines have the same format.</summary>
/// <remarks>
/// <see cref="MembershipActor"/> logs one line when a member dies. Akka.Remote adds several per second, with stack traces,
/// until the member is removed. So its endpoints' lines are forwarded only at DEBUG level, and its own once a minute. Sharding
/// and singletons report each of their retries, and are treated likewise. <see cref="PassingWarnings"/> are
/// information until they last. This actor has no children.
/// </remarks>
internal sealed class LogRelayActor : UntypedActor
{
    /// <summary>The log source whose warnings are throttled.</summary>
    public const string Remoting = "remoting";

    private const string Endpoints = "/system/endpointManager/";

    private readonly ActorSystem _node;
    private readonly ILoggingAdapter _remoting;
    private readonly ILoggingAdapter _sharding;
    private readonly ILoggingAdapter _membership;
    private PassingWarnings _passing = new();

    public LogRelayActor(ActorSystem node)
    {
        _node = node;
        _remoting = Logging.GetLogger(node, Remoting);
        _sharding = Logging.GetLogger(node, "sharding");
        _membership = Logging.GetLogger(node, "membership");
    }

    public static Props Props(ActorSystem node) => Akka.Actor.Props.Create(() => new LogRelayActor(node));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            // The code that stopped this system logs the reason. Akka's line would read as if the node had stopped.
            case Info { LogClass: var source } when source == typeof(CoordinatedShutdown):
                break;
            case LogEvent line when _remoting.IsDebugEnabled:
                _node.EventStream.Publish(line);
                break;
            case LogEvent line when line.LogSource.Contains(Endpoints, StringComparison.Ordinal) || AkkaWording.IsRedundant(line):
                break;
            case Warning line when IsAboutDeparture(line) && CoordinatedShutdown.Get(_node).ShutdownReason is not null:
                _membership.Info("{Text}", AkkaWording.OfRemoting(line.Message.ToString()!));
                break;
            case LogEvent line and (Warning or Error { Cause: null })
                when line.Message?.ToString() is { } warning && PassingWarnings.KindOf(warning) is { } kind:
                _passing = _passing.With(kind, Context.System.Scheduler.MonotonicClock);
                LogPassing(kind, warning);
                break;
            case Warning line when line.LogSource.StartsWith(Remoting, StringComparison.Ordinal):
                var text = AkkaWording.OfRemoting(line.Message.ToString()!);
                LogThrottle.Of(_node).Log(_remoting, LogLevel.WarningLevel, text, "{Text}", text);
                break;
            case Info line when IsShardingEvent(line):
                break;
            case LogEvent line when IsShardingEvent(line) && line.Cause is null:
                var template = (line.Message as LogMessage)?.Format ?? line.LogClass.Name;
                LogThrottle.Of(_node).Log(_sharding, LogLevel.WarningLevel, template, "{Text}", line.Message.ToString()!);
                break;
            default:
                _node.EventStream.Publish(message);
                break;
        }
    }

    private void LogPassing(string kind, string warning)
    {
        if (_passing.Lasts(kind))
        {
            LogThrottle.Of(_node).Log(_membership, LogLevel.WarningLevel, kind, "{Text}", warning);
            return;
        }

        // Several kinds share one wording, and so one line a minute.
        var text = AkkaWording.OfPassing(warning);
        LogThrottle.Of(_node).Log(_membership, LogLevel.InfoLevel, text == warning ? $"passing {kind}" : text, "{Text}", text);
    }

    // When a whole fleet stops, the other members may be gone before they have confirmed that this one leaves.
    private static bool IsAboutDeparture(Warning line) => line.LogSource.StartsWith(Remoting, StringComparison.Ordinal)
        || line.Message?.ToString()?.StartsWith("Coordinated shutdown phase [cluster-exiting", StringComparison.Ordinal) == true;

    private static bool IsShardingEvent(LogEvent line) =>
        line.LogClass?.Namespace is "Akka.Cluster.Sharding" or "Akka.Cluster.Tools.Singleton" or "Akka.DistributedData";
}
