using System.Net;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Logs;
using ClusterActors.Gateway.Links;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Gateway;

/// <summary>
/// Connects the node to other servers. Opens the cluster port (and the client ports of a manager-only server), dials every
/// manager and voter, and routes their messages. It is created first, so that every feature can refer to it, and holds their
/// messages back until <see cref="GatewayCommands.Listen"/>. Its next states are Serving and, after
/// <see cref="GatewayCommands.Leave"/>, Leaving.
/// </summary>
internal sealed class GatewayActor : UntypedActor, IWithUnboundedStash
{
    private sealed class Factory(IManagerLinks managers, RequestContext context) : IConnectionFactory
    {
        public Props Props(Connection connection) => managers.Accept(connection, context);
    }

    private const string ClusterPort = "cluster-port";
    private const string PeerLinks = "peers";
    private const string ExchangeLinks = "exchanges";
    private const string ManagerPrefix = "manager-";

    // Other servers can announce new managers, as in a handover, so the number of links needs a bound.
    private const int MaxDials = 32;

    // A member of an Akka.Cluster queries only this many managers, the leader among them. The leader queries all, so two clusters still meet.
    private const int MaxQueried = 3;

    private readonly ILoggingAdapter _log = Context.GetPartLogger();
    private readonly GatewayOptions _options;
    private readonly GatewaySettings _settings;
    private readonly HashSet<HostAndPort> _linked = [];
    private readonly HashSet<IActorRef> _acceptors = [];
    private readonly List<IActorRef> _clientAcceptors = [];
    private readonly Dictionary<HostAndPort, IActorRef> _dials = [];
    private readonly HashSet<HostAndPort> _cshBBrain = [];
    private IActorRef _peers = ActorRefs.Nobody;
    private IActorRef _exchanges = ActorRefs.Nobody;
    private IManagerLinks _managers = null!;
    private GatewayOptions? _open;
    private VoterNames? _names;
    private HostAndPort? _self;
    private IActorRef _reporter = ActorRefs.Nobody;
    private IActorRef _membership = ActorRefs.Nobody;
    private IActorRef _withdrawRequester = ActorRefs.Nobody;
    private IActorRef _leaveRequester = ActorRefs.Nobody;
    private IActorRef _questions = ActorRefs.Nobody;
    private int _dialCount;
    private bool _hasReportedDrain;

    public GatewayActor(GatewayOptions options)
    {
        _options = options;
        _settings = options.Settings;
    }

    public IStash Stash { get; set; } = null!;

    private static IEnumerable<IActorRef> Dials =>
        Context.GetChildren().Where(child => child.Path.Name.StartsWith(ManagerPrefix, StringComparison.Ordinal));

    private SelfAddress Own => SelfAddress.Of(_open!.Settings);

    private int Links => _linked.Count + _options.Links.Taken - (_self is { } self && _linked.Contains(self) ? 1 : 0);

    /// <summary>The actor that maintains the link to the leader, which may be this node.</summary>
    private IActorRef? LeaderDial => _managers.Leader switch
    {
        null => null,
        var own when own == _names?.Own => _self is { } self ? _dials.GetValueOrDefault(self) : null,
        var other => HostAndPort.TryParse(other, out var address) ? _dials.GetValueOrDefault(address) : null,
    };

    public static Props Props(GatewayOptions options) => Akka.Actor.Props.Create(() => new GatewayActor(options));

    protected override SupervisorStrategy SupervisorStrategy() => new DutyStrategy(Directive.Restart);

    protected override void OnReceive(object message)
    {
        if (message is not GatewayCommands.Listen listen)
        {
            Stash.Stash();
            return;
        }

        _managers = listen.Managers;
        _questions = Context.StartVital(
            QuestionsActor.Props(_options.Time, QuestionsActor.RequestTimeout).WithDispatcher(Context.Props.Dispatcher), "questions");
        var links = new RequestContext(_settings, _options.Routes, _options.Links, IsClusterPort: true, _options.Time);
        if (_settings.ClusterEndpoint is { } own)
            Listen(own, links, ClusterPort);
        foreach (var (index, endpoint) in _settings.PortalEndpoints.Index())
            _clientAcceptors.Add(Listen(
                endpoint,
                links with { Slots = _options.PortalClients, IsClusterPort = false, Tls = _settings.ClientPortTls?.Of(endpoint.Port) },
                $"port-{index}"));
        Become(Serving);
        Stash.UnstashAll();
    }

    private void Serving(object message)
    {
        switch (message)
        {
            case GatewayCommands.SendReport report:
                SendReport(report);
                break;
            case GatewayCommands.Withdraw withdraw:
                Withdraw(withdraw);
                break;
            case GatewayCommands.Describe:
                Sender.Tell(new GatewayCommands.Status(Links, _options.Loops.Count, _acceptors.Count));
                break;
            case GatewayCommands.Subscribe:
                _reporter = Sender;
                foreach (var manager in _linked)
                    _reporter.Tell(new GatewayEvents.ManagerLinked(manager));
                break;
            case GatewayCommands.AskCluster ask:
                AskCluster(ask);
                break;
            case GatewayCommands.AskAllocation { From: { } from } own when _managers.IsLeader:
                Context.ActorOf(LocalRequestActor.Props(new LinkEvents.Ask(own.Request, Sender), from, _options.Routes));
                break;
            case GatewayCommands.ILeaderQuestion question:
                _questions.Forward(new QuestionsActor.AskLeader(question, LeaderDial));
                break;
            case GatewayCommands.FollowLeader:
                _questions.Tell(new QuestionsActor.LeaderChanged(LeaderDial));
                break;
            case GatewayCommands.RedialManagers:
                foreach (var dial in _dials.Values)
                    dial.Tell(message);
                break;
            case GatewayEvents.ClusterTold told:
                _membership.Tell(told);
                break;
            case GatewayEvents.ManagerLinked linked:
                HandleManagerLinked(linked);
                break;
            case GatewayEvents.ManagerLost lost:
                _linked.Remove(lost.Manager);
                break;
            case PortEvents.Opened opened:
                Opened(opened.Port, Sender);
                break;
            case PortEvents.Failed failed:
                _log.Error("A port could not be opened: {Reason}", failed.Reason);
                _options.Startup.Failed(failed.Reason);
                break;
            case Terminated ended:
                // An open port, or a link that the gateway has not hung up, must not stop.
                if (_acceptors.Remove(ended.ActorRef) || _dials.ContainsValue(ended.ActorRef))
                    Context.System.MarkVital(ended.ActorRef);
                ContinueWithdrawing();
                break;
            case GatewayCommands.DialManager dial when _open is not null:
                Dial(dial);
                break;
            case GatewayCommands.HangUp removed:
                HangUp(removed.Name, new LinkEvents.Leave());
                break;
            case GatewayCommands.ReleaseLink released:
                HangUp(released.Name, released);
                break;
            case GatewayCommands.StopReporting former:
                StopReporting(former);
                break;
            case PeerLinkCommands.Dial dial when _open is null:
                Sender.Tell(new PeerLinkEvents.Failed(dial.Address, "this node has no open cluster port yet"));
                break;
            case PeerLinkCommands.Dial dial:
                _peers.Forward(dial);
                break;
            case ExchangeLinkCommands.Dial dial when _open is null:
                Sender.Tell(new ExchangeLinkEvents.Failed(dial.To, "this node has no open cluster port"));
                break;
            case ExchangeLinkCommands.Dial dial:
                _exchanges.Forward(dial);
                break;
            case GatewayCommands.Leave:
                Leave();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Leaving(object message)
    {
        switch (message)
        {
            case Terminated ended:
                _acceptors.Remove(ended.ActorRef);
                ContinueLeaving(ended.ActorRef);
                break;
            case GatewayCommands.Describe:
                Sender.Tell(new GatewayCommands.Status(Links, _options.Loops.Count, _acceptors.Count));
                break;
            case GatewayEvents.ManagerLost lost:
                _linked.Remove(lost.Manager);
                break;
            case PeerLinkCommands.Dial dial:
                Sender.Tell(new PeerLinkEvents.Failed(dial.Address, "this server is leaving"));
                break;
            case ExchangeLinkCommands.Dial dial when _open is null:
                Sender.Tell(new ExchangeLinkEvents.Failed(dial.To, "this server is leaving"));
                break;
            case ExchangeLinkCommands.Dial dial:
                _exchanges.Forward(dial);
                break;
            case GatewayCommands.ILeaderQuestion question:
                _questions.Forward(new QuestionsActor.AskLeader(question, null));
                break;
            case GatewayCommands.DialManager or GatewayCommands.HangUp or GatewayCommands.ReleaseLink or GatewayCommands.AskCluster
                or GatewayCommands.RedialManagers or GatewayCommands.FollowLeader or GatewayCommands.StopReporting or GatewayEvents.ClusterTold:
                // A node that is shutting down joins nothing.
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void SendReport(GatewayCommands.SendReport send)
    {
        foreach (var dial in Dials)
            dial.Tell(new LinkEvents.SendReport(send.Report));
        _hasReportedDrain = send.Report.Draining && !send.Report.LastResort;
        ContinueWithdrawing();
    }

    private void Withdraw(GatewayCommands.Withdraw withdraw)
    {
        _withdrawRequester = Sender;
        foreach (var name in _linked.Where(manager => manager != _self).Select(manager => manager.ToString()).Except(withdraw.Kept).ToList())
            HangUp(name, new LinkEvents.Leave());
    }

    private void ContinueWithdrawing()
    {
        if (_withdrawRequester.IsNobody() || !_hasReportedDrain || Dials.Any(dial => !_dials.ContainsValue(dial)))
            return;
        _withdrawRequester.Tell(new GatewayEvents.Withdrawn());
        _withdrawRequester = ActorRefs.Nobody;
    }

    private void HandleManagerLinked(GatewayEvents.ManagerLinked linked)
    {
        // The link may have opened just before this node hung up.
        if (!_dials.ContainsKey(linked.Manager))
            return;
        _linked.Add(linked.Manager);
        _reporter.Tell(linked);
        if (!linked.IsCshBBrain)
            _cshBBrain.Remove(linked.Manager);
        else if (_cshBBrain.Add(linked.Manager) && _dials.Keys.All(other => other == _self || _cshBBrain.Contains(other)))
            Context.System.EventStream.Publish(new PeerLinkEvents.ServeAlone());
    }

    private void AskCluster(GatewayCommands.AskCluster ask)
    {
        _membership = Sender;
        var (leader, count) = (LeaderDial, ask.Known.Count == 0 || _managers.IsLeader ? _linked.Count : MaxQueried);
        HostAndPort[] managers = [.. _linked.Where(manager => manager != _self).OrderByDescending(manager => _dials[manager].Equals(leader)).Take(count)];
        Sender.Tell(new GatewayEvents.ClusterAsked(managers));
        _questions.Forward(new QuestionsActor.AskCluster(ask.Known, managers.ToDictionary(manager => manager, manager => _dials[manager])));
    }

    private IActorRef Listen(IPEndPoint endpoint, RequestContext context, string name) =>
        Context.Watch(Context.ActorOf(PortActor.Props(_options.Io, endpoint, _settings.Listen, _options.Loops, new Factory(_managers, context)), name));

    private void Opened(int port, IActorRef acceptor)
    {
        _acceptors.Add(acceptor);
        if (acceptor.Path.Name == ClusterPort)
            Join(port);
        else
            _options.Startup.BusinessPortOpened(_clientAcceptors.IndexOf(acceptor), port);
    }

    /// <summary>Starts the links to other servers. They advertise the cluster port, so it must be open first.</summary>
    private void Join(int port)
    {
        if (_open is not null)
            return;
        _options.Startup.ClusterPortOpened(port);
        _open = _options with { Settings = _settings with { ClusterEndpoint = new IPEndPoint(_settings.ClusterEndpoint!.Address, port) } };
        _peers = Context.StartVital(PeerLinksActor.Props(_open), PeerLinks);
        _exchanges = Context.StartVital(PeerLinksActor.Props(_open), ExchangeLinks);
        _names = VoterNames.Of(_settings, Own);
        _managers.Opened(_names, Self);
        if (_settings.IsWorker && _settings.IsManager)
            LinkSelf();
        foreach (var other in _settings.Managers.Concat(_settings.Witnesses).Where(other => !Own.Is(other)))
            Dial(other, _settings.Managers.Contains(other));
    }

    /// <summary>Links to a voter or manager that was not known at startup.</summary>
    private void Dial(GatewayCommands.DialManager dial)
    {
        if (dial.Name == _names?.Own)
            LinkSelf();
        else if (HostAndPort.TryParse(dial.Name, out var address) && !Own.Is(address))
            Dial(address, dial.Reports);
    }

    /// <summary>Links a server that is both manager and worker to itself, for reports and commands.</summary>
    private void LinkSelf()
    {
        if (_self is not null)
            return;
        _self = Own.Loopback;
        StartLink(Own.Loopback, _managers.LinkToSelf(Own.Loopback, _names!.Own, _open!));
    }

    private void Dial(HostAndPort address, bool reports)
    {
        if (_dials.TryGetValue(address, out var known))
        {
            if (reports)
                known.Tell(new LinkEvents.Reports());
        }
        else if (_dials.Count >= MaxDials)
        {
            _log.Warning("Cannot link to {Address}: the limit of {Count} linked servers is reached", address, _dials.Count);
        }
        else
        {
            StartLink(address, _managers.Dial(address, reports, _open!));
        }
    }

    private void StartLink(HostAndPort address, Props link) =>
        _dials[address] = Context.Watch(Context.ActorOf(link.WithDispatcher(Context.Props.Dispatcher), $"{ManagerPrefix}{_dialCount++}"));

    private void HangUp(string name, object order)
    {
        if (!HostAndPort.TryParse(name, out var address) || !_dials.Remove(address, out var dial))
            return;
        _linked.Remove(address);
        dial.Tell(order);
    }

    private void StopReporting(GatewayCommands.StopReporting former)
    {
        if (!HostAndPort.TryParse(former.Name, out var address) || _settings.Managers.Contains(address) || !_dials.TryGetValue(address, out var dial))
            return;
        _log.Info("No longer reporting to {Manager}, which has stopped or is no longer a manager", address);
        if (former.IsVoter)
            dial.Tell(former);
        else
            HangUp(former.Name, new GatewayCommands.ReleaseLink(former.Name));
    }

    private void Leave()
    {
        _leaveRequester = Sender;
        Become(Leaving);
        foreach (var dial in Dials)
            dial.Tell(new LinkEvents.Leave());
        ContinueLeaving(ActorRefs.Nobody);
    }

    /// <summary>Continues the shutdown. Ports stay open until every manager knows not to send more clients here.</summary>
    /// <param name="ended">A child that has stopped but may still be listed.</param>
    private void ContinueLeaving(IActorRef ended)
    {
        if (Dials.Any(dial => !dial.Equals(ended)))
            return;

        // A last call that has outlasted its time may still send to other workers.
        foreach (var child in Context.GetChildren().Except([_exchanges, _questions]))
            Context.Stop(child);
        if (_acceptors.Count == 0)
            _leaveRequester.Tell(GatewayEvents.Left.Instance);
    }
}

/// <summary>The settings and dependencies of a gateway.</summary>
/// <param name="Settings">Addresses, limits and timeouts.</param>
/// <param name="Io">The actor that owns the event loops.</param>
/// <param name="Loops">The event loops.</param>
/// <param name="Links">Limits the open links.</param>
/// <param name="PortalClients">Limits the connections on the client ports of a manager-only server.</param>
/// <param name="Routes">Finds the actor that serves a request.</param>
/// <param name="Startup">Is notified when ports open or fail.</param>
/// <param name="Time">The clock.</param>
/// <param name="Random">Adds jitter to redials. Must be thread-safe.</param>
internal sealed record GatewayOptions(
    GatewaySettings Settings,
    IActorRef Io,
    LoopGroup Loops,
    ConnectionLimit Links,
    ConnectionLimit PortalClients,
    RequestRoutes Routes,
    Startup Startup,
    TimeProvider Time,
    Random Random);
