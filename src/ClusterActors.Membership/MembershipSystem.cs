using System.Net;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Membership.Configuration;
using ClusterActors.Membership.Leases;
using ClusterActors.Membership.Remote;
using InvalidSettingsException = Akka.Configuration.ConfigurationException;

namespace ClusterActors.Membership;

/// <summary>
/// Creates the actor system in which this node is an Akka.Cluster member. A member that was unreachable for too long must
/// terminate its actor system to rejoin. This system is separate from the node's own, so clients and links are not affected.
/// </summary>
internal sealed class MembershipSystem : IDisposable
{
    /// <summary>The name of every member's actor system, which Akka.Cluster requires to be the same.</summary>
    public const string Name = "cluster-actors";

    private readonly ActorSystem _node;
    private readonly FleetTls? _tls;
    private readonly MemberSettings _settings;
    private readonly IPEndPoint _configured;
    private readonly TimeSpan _lease;
    private readonly string[] _roles;
    private AkkaPort _held;

    /// <summary>Reserves the Akka.Remote port.</summary>
    /// <param name="node">The node's own actor system, whose loggers also write this system's log.</param>
    /// <param name="settings">The node's settings.</param>
    /// <param name="akka">The <c>akka</c> section of the user's file.</param>
    /// <exception cref="StartupException">The port cannot be opened, or a setting of the shared actor system is refused.</exception>
    public MembershipSystem(ActorSystem node, NodeSettings settings, Config akka)
    {
        _node = node;
        _lease = settings.Authority.Lease;
        _roles = settings.RunsWorker ? [MemberRoles.Activity] : [];
        _tls = settings.Security is { AsksForProof: true } security ? new FleetTls(security.Accepted(SecretKind.Fleet)) : null;
        try
        {
            _settings = new MemberSettings(settings, akka, node, warning => Logging.GetLogger(node, "membership").Warning("{Warning}", warning));
        }
        catch (Actors.Configuration.ConfigurationException failure)
        {
            throw new StartupException(failure.Message);
        }

        var transport = _settings.Transport;
        var address = IPAddress.TryParse(transport.GetString("hostname"), out var named) ? named : settings.ClustersBindAddress;
        _configured = ListenAddress.Endpoint(address, transport.GetInt("port"));
        _held = AkkaPort.Hold(_configured);
    }

    /// <summary>The Akka.Remote port. A dynamically chosen port is reused unless another process takes it.</summary>
    public int Port => _held.Port;

    /// <inheritdoc cref="MemberSettings.IsCustomized"/>
    public bool IsCustomized => _settings.IsCustomized;

    /// <summary>Follows a rotation of the fleet's secret.</summary>
    public void UseSecrets(SecuritySettings security) => _tls?.Replace(security.Accepted(SecretKind.Fleet));

    /// <summary>Releases the port if no system was ever created.</summary>
    public void Dispose() => _held.Dispose();

    /// <summary>Creates the system and starts its actors. Blocks for a few tenths of a second.</summary>
    /// <param name="membership">Returns the actor that joins the cluster.</param>
    /// <param name="leader">Returns the current state of the election.</param>
    /// <param name="workload">The rooms and actors of this node, if it has any.</param>
    /// <exception cref="StartupException">The system cannot be created now. The message is human-readable.</exception>
    /// <exception cref="InvalidSettingsException">It can never be created with these settings and names.</exception>
    public async Task<ActorSystem> CreateAsync(Func<MemberLease, Props> membership, Func<LeaderView> leader, MemberWorkload? workload)
    {
        _held.Dispose();
        _held = HoldAgain();
        _held.Dispose();
        var lease = new MemberLease(BootClock.Instance);
        var (system, config) = CreateSystem(lease, workload);
        try
        {
            TransportCheck.Run(system, config, hasSecret: _tls is not null);

            // Users' actors can register a callback for the loss of the lease.
            var dispatcher = workload is { HasUsersActors: true } ? Dispatchers.DefaultDispatcherId : SleepingDispatcher.Name;
            var log = ((ExtendedActorSystem)system).SystemActorOf(LogRelayActor.Props(_node, workload is { HasUsersActors: true }), "log-relay");
            system.EventStream.Subscribe(log, typeof(LogEvent));
            system.ActorOf(LeaseActor.Props(lease, leader).WithDispatcher(dispatcher), LeaseActor.Name);
            system.ActorOf(RemovedMembersActor.Props(checkFor: TimeSpan.FromSeconds(3)), "fleet-removed-members");
            if (workload is not null)
                await workload.Start(system).ConfigureAwait(false);
            system.ActorOf(membership(lease).WithDispatcher(dispatcher), "fleet-membership");
            return system;
        }
        catch (Exception failure)
        {
            await AbortAsync(system).ConfigureAwait(false);
            throw Explain(failure);
        }
    }

    /// <summary>Ends a system that has not joined. Right after its creation, a graceful leave would wait for a timeout.</summary>
    public static Task AbortAsync(ActorSystem system)
    {
        ((ExtendedActorSystem)system).Abort();
        return system.WhenTerminated;
    }

    /// <summary>Describes why the actors of a new system have not started.</summary>
    public static Exception Explain(Exception failure) => failure.GetBaseException() switch
    {
        InvalidActorNameException name => new InvalidSettingsException(
            $"An actor of AddFleetActors needs another name: {name.Message} "
            + $"The node itself uses {LeaseActor.Name}, rooms, guest-rooms, busy-shards, and names that begin with room- or fleet-."),
        InvalidSettingsException invalid => invalid,
        TaskCanceledException => new StartupException("the start of its rooms or actors has timed out, or was canceled"),
        var cause => new StartupException($"its rooms or actors cannot start: {cause.Message}"),
    };

    private (ActorSystem System, Config Intended) CreateSystem(MemberLease lease, MemberWorkload? workload)
    {
        var (defaults, intended) = (_settings.DefaultsOf(workload), Config.Empty);
        string[] roles = workload is null ? _roles : [.. _roles, MemberRoles.Host, MemberRoles.OfMaxLease(_lease), .. workload.Roles];
        var setup = new MemberSetup(defaults, code => intended = _settings.Merge(defaults, code, roles, Port), _tls is null ? [lease] : [lease, _tls]);
        try
        {
            var system = workload is null ? setup.CreateSystem() : workload.CreateSystem(setup);
            return (system, intended);
        }
        catch (Exception failure) when (failure is not StartupException)
        {
            var cause = failure.GetBaseException();
            if (AkkaPort.Explain(failure, new IPEndPoint(_configured.Address, Port)) is { } closed)
                throw new StartupException(closed);

            // A busy machine can miss one of Akka's timeouts.
            throw cause is TimeoutException or AskTimeoutException or OperationCanceledException
                ? new StartupException(cause is OperationCanceledException ? "the start of Akka.NET has timed out" : cause.Message)
                : new InvalidSettingsException($"Akka.NET cannot start with these settings: {cause.Message}");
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
