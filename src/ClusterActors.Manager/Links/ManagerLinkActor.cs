using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Logs;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Manager.Links;

/// <summary>
/// An accepted link as the manager sees it. Reports and leadership messages arrive on it. On a reporting link the manager's
/// commands travel in the other direction, one at a time (PROTOCOL.md section 4.4).
/// </summary>
internal sealed class ManagerLinkActor : RequestActor, IWithTimers
{
    /// <summary>The next report may be forwarded now.</summary>
    private sealed record ReportDue : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The batching pause that this link started has ended.</summary>
    private sealed record PauseOver : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The link has received nothing since it was opened.</summary>
    private sealed record StillSilent : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The database may list the peer by now.</summary>
    private sealed record CheckPeer : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private static readonly TimeSpan CheckPeerEvery = TimeSpan.FromMilliseconds(100);

    // Old clients open a link in the same way as a Java server, but send a request immediately.
    private static readonly TimeSpan SilentAfter = TimeSpan.FromSeconds(1);

    private readonly ManagerLinks _links;
    private readonly LeadershipCodec _authority;
    private readonly ReportRelay? _relay;
    private readonly ReportOutbox _reports;
    private readonly RegisterRequestHandler _registers;
    private readonly ListedPeerCheck _peer;
    private readonly ReleaseCheck _release = new();
    private LinkedServer? _server;
    private CommandRequest? _command;
    private bool _closeNotified;
    private bool _isJava;
    private bool _linkNotified;
    private bool _keepsPause;
    private string? _warning;

    public ManagerLinkActor(Connection connection, RequestContext context, ManagerLinks links)
        : base(connection, context)
    {
        _links = links;
        _authority = new LeadershipCodec(context.IsClusterPort ? links.Authority : null, connection, accepted: true);
        _registers = new RegisterRequestHandler(links.Authority, links.Gate);
        _peer = new ListedPeerCheck(links.Gate, links.HasDatabase);
        _relay = context.IsClusterPort ? new ReportRelay(context.Time) : null;
        _reports = links.ReportsOf(connection.LaneNumber);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    // A CshBBrain server has no database.
    private bool IsAdmitted => _peer.IsOpen || _server?.Kind == PeerKind.CshBBrain;

    // Not null once the link has reported, because only a manager accepts reports.
    private IActorRef Manager => _links.Manager.Current!;

    /// <summary>
    /// Flushes the batched reports and returns the manager. Use it for messages that must not overtake a report.
    /// </summary>
    private IActorRef ManagerAfterReports
    {
        get
        {
            _reports.SendGathered(Manager);
            return Manager;
        }
    }

    // A CshBBrain server is silent for its first minute and fails on a ping (PROTOCOL.md section 5).
    protected override bool ProbesIdle => _server?.Kind != PeerKind.CshBBrain;

    public static Props Props(Connection connection, RequestContext context, ManagerLinks links) =>
        Akka.Actor.Props.Create(() => new ManagerLinkActor(connection, context, links));

    protected override void PostStop()
    {
        NotifyClosed();
        EndPause();
        base.PostStop();
    }

    protected override void OnAccepted(Peer peer)
    {
        base.OnAccepted(peer);
        var kind = peer.IsCshBBrain ? PeerKind.CshBBrain : PeerKind.ClusterActors;
        var request = (peer as Peer.Raw)?.Request;
        _isJava = request is { IsJavaServer: true };
        if (_isJava && _relay is not null)
            Timers.StartSingleTimer(nameof(StillSilent), new StillSilent(), SilentAfter);
        var host = request?.Host ?? "";
        var (ip, port) = PeerAddress.Of(host, Connection.Remote.Address);
        _server = new LinkedServer(new LinkId(Connection.Id.Value), kind, ip, port);
        Log.Debug("Link {Link} from {Remote} is open: {Kind} at {Host}", _server.Link, Connection.Remote, kind, host);
    }

    protected override void OnFrame(FrameEventKind kind, ReadOnlySpan<byte> payload)
    {
        if (_isJava)
            Timers.Cancel(nameof(StillSilent));
        base.OnFrame(kind, payload);
    }

    protected override void OnReadEnd() => ForwardReport();

    // Notify the manager immediately, so that no client is allocated to a peer that is slow to finish closing.
    protected override void OnPeerClosed()
    {
        ForwardReport();
        NotifyClosed();
    }

    protected override void OnDisconnected(ConnectionEvents.Disconnected disconnected)
    {
        base.OnDisconnected(disconnected);
        if (_server is null)
            return;
        if (_isJava && (_linkNotified || _relay is { HasReported: true }))
            Log.Warning(
                "Lost the CshBBrain server at {Remote}: {End} {Reason}; it does not dial again by itself, restart it",
                Connection.Remote, disconnected.End, EndReason);
        else
            Log.Debug("Link {Link} from {Remote} ended: {End} {Reason}", _server.Link, Connection.Remote, disconnected.End, EndReason);
    }

    protected override void OnMessage(object message)
    {
        switch (message)
        {
            case LinkCommands.Send send:
                Send(send.Request);
                break;
            case ManagerEvents.ReportRefused refused:
                _relay!.Receipt();
                Refuse(refused);
                break;
            case ManagerEvents.IReportReceipt receipt:
                _relay!.Receipt();
                if (receipt is ManagerEvents.ReportTaken taken)
                    (_warning, _registers.IsSecond) = (taken.Warning ?? _warning, taken.IsSecond);
                ForwardReport();
                break;
            case ReportDue:
                _relay!.IsDue();
                ForwardReport();
                break;
            case PauseOver:
                EndPause();
                break;
            case CheckPeer:
                AdmitOrRefuse();
                break;
            case StillSilent:
                NotifyLinked();
                break;
            case LeadershipQueries.RegisterAnswer answer:
                if (!Connection.IsClosing)
                    Connection.Output.WriteMessage(_registers.Answer(answer));
                break;
            case var outgoing when IsOpen && _authority.TrySend(outgoing, _server!.Kind == PeerKind.CshBBrain):
                break;
            default:
                base.OnMessage(message);
                break;
        }
    }

    protected override void OnPeerMessage(Message message)
    {
        if (_relay is not null && !_release.Admits(message))
            RefuseRelease();
        else if (message is ReportMessage report && _relay is not null && _links.Manager.Current is not null)
            HandleReport(report);
        else if (message is Reply reply)
            HandleReply(reply);
        else if (message is ClusterQuery && _relay is not null && !(_release.HasPassed && IsAdmitted))
            Connection.Output.WriteMessage(ReleaseCheck.Undecided.ToReply(message.Seq));
        else if (!IsAdmitted && (_peer.Held is not null || message is AuthorityNote or AuthorityMove { Node: null }))
            HoldBack(message);
        else if (message is RegisterRequest register)
            Ask(register);
        else if (message is PlacementRequest or InventoryRequest.Stopping && _registers.IsSecond)
            Connection.Output.WriteMessage(Reply.Failed(FailureCode.DuplicateNode, "another server already uses this name (node)") with { Seq = message.Seq });
        else if (!_authority.TryHandle(message, Self))
            base.OnPeerMessage(message);
    }

    protected override void OnUnreadable(ReadOnlySpan<byte> payload, Reply? refusal)
    {
        if ((_command is not null || _isJava) && _server!.Kind == PeerKind.CshBBrain && CshBBrainCompat.TryReadFailure(payload, out var reason))
            HandleReply(Reply.Failed(FailureCode.Internal, reason!));
        else
            base.OnUnreadable(payload, refusal);
    }

    // The manager must see this link's earlier reports before it answers a request.
    protected override void OnRouting()
    {
        ForwardReport();
        if (_links.Manager.Current is { } manager)
            _reports.SendGathered(manager);
    }

    private void RefuseRelease()
    {
        LogThrottle.Of(Context.System).Log(
            Log, LogLevel.WarningLevel, $"release {Connection.Remote.Address}",
            "Refused the node at {Remote}: {Reason}", $"{_server!.Ip}:{_server.ClustersPort}", _release.Refusal!);
        CloseWith(CloseCode.PolicyViolation, _release.Refusal!);
    }

    private void HoldBack(Message message)
    {
        switch (message)
        {
            case AuthorityNote { Action: LeadershipCodec.StatusAction } status:
                _peer.Hold(status);
                AdmitOrRefuse();
                break;
            case not AuthorityNote:
                Connection.Output.WriteMessage(
                    Reply.Failed(FailureCode.NotAuthority, "this node has not seen the sender in its database yet") with { Seq = message.Seq });
                break;
        }
    }

    private void AdmitOrRefuse()
    {
        if (_peer.Held is null || Connection.IsClosing)
            return;
        if (_peer.TryPass() is { } status)
        {
            _authority.TryHandle(status, Self);
            ForwardReport();
        }
        else if (_peer.IsOverdue)
        {
            LogThrottle.Of(Context.System).Log(
                Log, LogLevel.WarningLevel, $"unlisted {Connection.Remote.Address}",
                "Refused the node at {Remote}: {Reason}", Connection.Remote, ListedPeerCheck.Unlisted);
            CloseWith(CloseCode.PolicyViolation, "the two nodes do not use the same database");
        }
        else
        {
            Timers.StartSingleTimer(nameof(CheckPeer), new CheckPeer(), CheckPeerEvery);
        }
    }

    private void HandleReport(ReportMessage report)
    {
        _relay!.Add(report.Report);

        // Java servers ignore the reply, and the oldest versions fail permanently at the frame after it (PROTOCOL.md section 5).
        if (_warning is { } warning)
            Connection.Output.WriteMessage(Reply.Failed(FailureCode.DuplicateNode, warning) with { Seq = report.Seq });
        else if (!_isJava || report.Seq is not null)
            Connection.Output.WriteDone(report.Seq);
        _warning = null;
    }

    private void Send(CommandRequest command)
    {
        // The manager is notified when the link closes, and then expects no reply.
        if (!IsOpen || Connection.IsClosing || _closeNotified)
            return;

        // The final check before sending (A4). The process may have been paused since the decision.
        if (!_links.Gate.MayAct(command.Epoch))
        {
            Manager.Tell(new ManagerEvents.CommandAnswered(_server!.Link, LeadershipReplies.NotAuthority(_links.Gate) with { Seq = command.Seq }));
            return;
        }

        _command = _server!.Kind == PeerKind.CshBBrain ? command with { Epoch = null, From = null, Run = null } : command;
        Connection.Output.WriteMessage(_command);
        Connection.FlushOutput();
    }

    private void HandleReply(Reply reply)
    {
        if (_command is not { } command || _closeNotified || (command.Seq is { } seq && seq != reply.Seq))
        {
            Log.Debug("A reply on link {Link} matches no pending command", _server!.Link);
            return;
        }

        _command = null;

        // A report from before the command must not arrive after the command's result.
        if (_relay!.Flush() is { } report)
            ManagerAfterReports.Tell(new ManagerEvents.ServerReported(_server!, report));
        ManagerAfterReports.Tell(new ManagerEvents.CommandAnswered(_server!.Link, reply));
    }

    private void ForwardReport()
    {
        if (_relay is null || _server is null || _closeNotified || !IsAdmitted)
            return;
        if (_relay.Next(out var wait) is { } report)
        {
            if (!_reports.Add(Manager, new ManagerEvents.ServerReported(_server, report), Self))
                return;
            _keepsPause = true;
            Timers.StartSingleTimer(nameof(PauseOver), new PauseOver(), ReportOutbox.Pause);
        }
        else if (wait is { } later)
        {
            Timers.StartSingleTimer(nameof(ReportDue), new ReportDue(), later);
        }
    }

    private void EndPause()
    {
        if (_keepsPause)
            _reports.EndPause(Manager);
        _keepsPause = false;
    }

    private void NotifyLinked()
    {
        if (!IsOpen || Connection.IsClosing || _closeNotified || !IsNode || _links.Manager.Current is null)
            return;
        _linkNotified = true;
        Manager.Tell(new ManagerEvents.ServerLinked(_server!));
    }

    private void NotifyClosed()
    {
        if (_closeNotified || !(_linkNotified || _relay is { HasReported: true }))
            return;
        _closeNotified = true;
        ManagerAfterReports.Tell(new ManagerEvents.LinkClosed(_server!.Link, HasPeerLeft, EndReason ?? "connection lost")
        {
            IsReleased = IsClosedByShutdown || (HasPeerLeft && EndReason == Wording.Quote(ManagerDialActor.ReleaseReason, Wording.SentenceCharacters)),
        });
    }

    private void Ask(RegisterRequest register)
    {
        if (_registers.Ask(register, Self) is { } refusal)
            Connection.Output.WriteMessage(refusal);
    }

    private void Refuse(ManagerEvents.ReportRefused refused)
    {
        // A CshBBrain server would never reconnect (PROTOCOL.md section 5), so keep the link and wait for its next report.
        if (_server!.Kind == PeerKind.CshBBrain)
        {
            Log.Debug("A report on link {Link} was refused: {Reason}", refused.Link, refused.Reason);
            return;
        }

        LogThrottle.Of(Context.System).Log(
            Log,
            LogLevel.WarningLevel,
            $"report {Connection.Remote.Address} {refused.Code}",
            "A report on link {Link} was refused: {Reason}",
            refused.Link,
            refused.Reason);
        CloseWith(refused.Code == FailureCode.NoCapacity ? CloseCode.TryAgainLater : CloseCode.PolicyViolation, refused.Reason);
    }
}
