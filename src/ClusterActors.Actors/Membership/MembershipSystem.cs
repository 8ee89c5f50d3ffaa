using System.Net;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Gateway.Remote;
using ClusterActors.Actors.Logs;

namespace ClusterActors.Actors.Membership;

/// <summary>
/// Creates the actor system in which this node is an Akka.Cluster member. A member that was unreachable for too long must
/// terminate its actor system to rejoin. This system is separate from the node's own, so clients and links are not affected.
/// </summary>
internal sealed class MembershipSystem : IDisposable
{
    private const string Tcp = "akka.remote.dot-netty.tcp";

    private readonly ActorSystem _node;
    private readonly FleetTls? _tls;
    private readonly Config _config;
    private readonly IPEndPoint _configured;
    private AkkaPort _held;

    /// <summary>Reserves the Akka.Remote port.</summary>
    /// <param name="node">The node's own actor system, whose loggers also write this system's log.</param>
    /// <param name="settings">The node's settings.</param>
    /// <param name="akka">The <c>akka</c> section of the user's file.</param>
    /// <exception cref="StartupException">The port cannot be opened.</exception>
    public MembershipSystem(ActorSystem node, NodeSettings settings, Config akka)
    {
        _node = node;
        _tls = settings.Security is { AsksForProof: true, Secret: { } secret } ? new FleetTls(secret) : null;
        _config = ConfigurationFactory.ParseString($"akka.loglevel = {node.Settings.LogLevel}")
            .WithFallback(akka)
            .WithFallback(AkkaClusterConfig.SetInCode(node))
            .WithFallback(AkkaClusterConfig.Of(settings))
            .WithFallback(AkkaReference.Read());
        var address = IPAddress.TryParse(_config.GetString($"{Tcp}.hostname"), out var named) ? named : settings.ClustersBindAddress;
        _configured = ListenAddress.Endpoint(address, _config.GetInt($"{Tcp}.port"));
        _held = AkkaPort.Hold(_configured);
    }

    /// <summary>The Akka.Remote port. A dynamically chosen port is reused unless another process takes it.</summary>
    public int Port => _held.Port;

    /// <summary>Releases the port if no system was ever created.</summary>
    public void Dispose() => _held.Dispose();

    /// <summary>Creates the system and starts the membership actor in it. Blocks for a few tenths of a second.</summary>
    /// <param name="membership">The actor that joins the cluster.</param>
    /// <exception cref="StartupException">The system cannot be created. The message is human-readable.</exception>
    public ActorSystem Create(Props membership)
    {
        _held.Dispose();
        _held = HoldAgain();
        _held.Dispose();
        var setup = ActorSystemSetup.Create(
            BootstrapSetup.Create().WithConfig(ConfigurationFactory.ParseString(FormattableString.Invariant($"{Tcp}.port = {Port}")).WithFallback(_config)));
        try
        {
            var system = ActorSystem.Create(NodeRegistration.SystemName, _tls is null ? setup : setup.And(_tls));
            var log = ((ExtendedActorSystem)system).SystemActorOf(LogRelayActor.Props(_node), "log-relay");
            system.EventStream.Subscribe(log, typeof(LogEvent));
            system.ActorOf(membership, "membership");

            // TestFleet needs the system to kill a worker without a goodbye.
            _node.EventStream.Publish(system);
            return system;
        }
        catch (Exception failure)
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
/// until the member is removed. So its endpoints' lines are forwarded only at DEBUG level, and its own once a minute. This
/// actor has no children and no state.
/// </remarks>
internal sealed class LogRelayActor : UntypedActor
{
    private const string Remoting = "remoting";
    private const string Endpoints = "/system/endpointManager/";

    private readonly ActorSystem _node;
    private readonly ILoggingAdapter _remoting;

    public LogRelayActor(ActorSystem node)
    {
        _node = node;
        _remoting = Logging.GetLogger(node, Remoting);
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
            case LogEvent line when line.LogSource.Contains(Endpoints, StringComparison.Ordinal):
                break;
            case Warning line when line.LogSource.StartsWith(Remoting, StringComparison.Ordinal):
                var text = line.Message.ToString()!;
                LogThrottle.Of(_node).Log(_remoting, LogLevel.WarningLevel, text, "{Text}", text);
                break;
            default:
                _node.EventStream.Publish(message);
                break;
        }
    }
}
