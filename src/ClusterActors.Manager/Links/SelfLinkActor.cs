using System.Net;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Logs;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Links;

/// <summary>
/// The in-process link of a server that is both manager and worker. It passes reports to the manager, commands to the
/// worker, and this server's requests for the leader to this server itself.
/// </summary>
/// <remarks>After <see cref="LinkEvents.Leave"/> it stops as soon as the worker has replied to every command.</remarks>
internal sealed class SelfLinkActor : PartActor
{
    /// <summary>The next report may be forwarded now.</summary>
    private sealed record ReportDue : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private readonly HostAndPort _address;
    private readonly string _name;
    private readonly RequestRoutes _routes;
    private readonly LeadershipGate _gate;
    private readonly IActorRef _manager;
    private readonly IActorRef _authority;
    private readonly LinkedServer _server;
    private readonly ReportRelay _relay;
    private readonly RegisterRequestHandler _registers;
    private IActorRef _requester = ActorRefs.Nobody;
    private int _unanswered;
    private bool _isLeaving;

    public SelfLinkActor(HostAndPort address, string name, GatewayOptions options, ManagerLinks links)
    {
        _address = address;
        _name = name;
        _routes = options.Routes;
        _gate = links.Gate;
        _manager = links.Manager.Current!;
        _authority = links.Authority!;
        var (ip, port) = PeerAddress.Of(new HostAndPort(options.Settings.Host, address.Port).ToString(), IPAddress.Parse(address.Host));
        _server = new LinkedServer(new LinkId(options.Loops.NextId().Value), PeerKind.ClusterActors, ip, port);
        _relay = new ReportRelay(options.Time);
        _registers = new RegisterRequestHandler(_authority, _gate);
    }

    /// <param name="address">The address at which this server would dial itself. Used in the log.</param>
    /// <param name="name">This server's name among the voters.</param>
    /// <param name="options">The gateway's options.</param>
    /// <param name="links">Must include a manager and a leadership actor.</param>
    public static Props Props(HostAndPort address, string name, GatewayOptions options, ManagerLinks links) =>
        Akka.Actor.Props.Create(() => new SelfLinkActor(address, name, options, links));

    // A failed request gets no reply, and its caller times out.
    protected override SupervisorStrategy SupervisorStrategy() => new DutyStrategy(Directive.Stop);

    protected override void PreStart()
    {
        Log.Info("Reporting to the manager at {Manager}", _address);
        _authority.Tell(new LeadershipEvents.SelfLinked(Self));
        Context.Parent.Tell(new GatewayEvents.ManagerLinked(_address));
    }

    protected override void PostStop()
    {
        if (_relay.HasReported)
            _manager.Tell(new ManagerEvents.LinkClosed(_server.Link, _isLeaving, _isLeaving ? "'this server is leaving'" : "connection lost"));
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case LinkEvents.SendReport send:
                _relay.Add(send.Report);
                ForwardReport();
                break;
            case ReportDue:
                _relay.IsDue();
                ForwardReport();
                break;
            case ManagerEvents.IReportReceipt receipt:
                HandleReceipt(receipt);
                break;
            case LinkCommands.Send send:
                Send(send.Request);
                break;
            case CommandEvents.Answered answered:
                HandleAnswer(answered.Reply);
                break;
            case PeerNotices.Notify notify:
                _authority.Tell(new LeadershipEvents.MessageReceived(Self, notify.Message));
                break;
            case PeerNotices.Announce announce:
                _authority.Tell(new LeadershipEvents.Moved(announce.Leader, announce.Epoch));
                break;
            case LinkEvents.Ask ask:
                Ask(ask);
                break;
            case LeadershipQueries.RegisterAnswer answer:
                _requester.Tell(new LinkEvents.Answered(answer.Reply.Seq!, _registers.Answer(answer)));
                break;
            case LinkEvents.Leave:
                _isLeaving = true;
                StopIfDrained();
                break;
            case PeerNotices.Introduce or LinkEvents.Reports:
                // This server knows itself, and reports to itself from the start.
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void ForwardReport()
    {
        if (_relay.Next(out var wait) is { } report)
            _manager.Tell(new ManagerEvents.ServerReported(_server, report));
        else if (wait is { } later)
            Timers.StartSingleTimer(nameof(ReportDue), new ReportDue(), later);
    }

    private void HandleReceipt(ManagerEvents.IReportReceipt receipt)
    {
        _relay.Receipt();
        if (receipt is ManagerEvents.ReportTaken taken)
        {
            _registers.IsSecond = taken.IsSecond;
            if (taken.Warning is { } warning)
                Log.Warning("The manager at {Remote} reports: {Reason}", _address, Wording.Quote(warning, Wording.SentenceCharacters));
        }
        else if (receipt is ManagerEvents.ReportRefused refused)
        {
            const string Line = "A report on link {Link} was refused: {Reason}";
            LogThrottle.Of(Context.System).Log(Log, LogLevel.WarningLevel, $"report {refused.Link} {refused.Code}", Line, refused.Link, refused.Reason);
        }

        ForwardReport();
    }

    private void Send(CommandRequest command)
    {
        // The manager is notified when the link closes, and then expects no reply.
        if (_isLeaving)
            return;

        // The final check before sending (A4). The process may have been paused since the decision.
        if (!_gate.MayAct(command.Epoch))
        {
            _manager.Tell(new ManagerEvents.CommandAnswered(_server.Link, LeadershipReplies.NotAuthority(_gate) with { Seq = command.Seq }));
            return;
        }

        _unanswered++;
        _authority.Tell(new CommandEvents.Received(command, _name));
    }

    private void HandleAnswer(Reply reply)
    {
        // A report from before the command must not arrive after the command's result.
        if (_relay.Flush() is { } report)
            _manager.Tell(new ManagerEvents.ServerReported(_server, report));
        _manager.Tell(new ManagerEvents.CommandAnswered(_server.Link, reply));
        _unanswered--;
        StopIfDrained();
    }

    private void Ask(LinkEvents.Ask ask)
    {
        _requester = ask.ReplyTo;
        if (ask.Request is not RegisterRequest register)
            Context.ActorOf(LocalRequestActor.Props(ask, _address.Host, _routes));
        else if (_registers.Ask(register, Self) is { } refusal)
            ask.ReplyTo.Tell(new LinkEvents.Answered(register.Seq!, refusal));
    }

    private void StopIfDrained()
    {
        if (_isLeaving && _unanswered == 0)
            Context.Stop(Self);
    }
}
