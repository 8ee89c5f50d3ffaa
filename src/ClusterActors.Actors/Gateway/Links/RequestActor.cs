using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Gateway.Certificates;
using ClusterActors.Actors.Leadership;
using ClusterActors.Actors.Logs;
using ClusterActors.Actors.Manager;
using ClusterActors.Actors.Membership;
using ClusterActors.Actors.Telemetry;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Actors.Gateway.Links;

/// <summary>
/// An accepted connection that carries requests for the manager: a link to the cluster port (PROTOCOL.md sections 1 to 5),
/// or a client on the client port of a manager-only server (section 7). Each request gets one reply, in order. On a
/// reporting link the manager's commands travel in the other direction, one at a time (section 4.4).
/// </summary>
internal sealed class RequestActor : AcceptedActor, IWithTimers
{
    /// <summary>The next report may be forwarded now.</summary>
    private sealed record ReportDue : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static ReportDue Instance { get; } = new();
    }

    /// <summary>The batching pause that this link started has ended.</summary>
    private sealed record PauseOver : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static PauseOver Instance { get; } = new();
    }

    /// <summary>The link has received nothing since it was opened.</summary>
    private sealed record StillSilent : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static StillSilent Instance { get; } = new();
    }

    // Old clients open a link in the same way as a Java server, but send a request immediately.
    private static readonly TimeSpan SilentAfter = TimeSpan.FromSeconds(1);

    // The largest anonymous request: an allocation with a 256-character key and 16 workers to avoid, fully escaped.
    private const int MaxAnonymousBytes = 16 * 1024;

    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(10);

    private readonly RequestContext _context;
    private readonly LeadershipCodec _authority;
    private readonly ManagerRequestHandler _requests;
    private readonly ReportRelay? _relay;
    private readonly ReportOutbox _reports;
    private readonly ClusterRequestHandler _cluster;
    private readonly RegisterRequestHandler _registers;
    private readonly ExchangeRequestHandler _exchanges;
    private readonly LinkAuthenticator _access;
    private LinkedServer? _server;
    private CommandRequest? _command;
    private bool _closeNotified;
    private bool _isUsed;
    private bool _isJava;
    private bool _linkNotified;
    private bool _keepsPause;
    private string? _warning;

    public RequestActor(Connection connection, RequestContext context)
        : base(connection, context.Settings, context.Slots, takesHttp: !context.IsClusterPort)
    {
        _context = context;
        _requests = new ManagerRequestHandler(context, connection);
        _authority = new LeadershipCodec(context.IsClusterPort ? context.Authority : null, connection, accepted: true);
        _cluster = new ClusterRequestHandler(context);
        _registers = new RegisterRequestHandler(context.Authority, context.Gate);
        _exchanges = new ExchangeRequestHandler(context, connection);
        _access = new LinkAuthenticator(context, connection, Log, LogThrottle.Of(Context.System));
        connection.Tls = context.IsClusterPort ? context.Settings.ClusterTls : context.Tls?.Role;
        _relay = context.IsClusterPort ? new ReportRelay(context.Time) : null;
        _reports = context.Reports.Of(connection.LaneNumber);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    // Not null once the link has reported, because only a manager accepts reports.
    private IActorRef Manager => _context.Manager.Current!;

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

    public static Props Props(Connection connection, RequestContext context) =>
        Akka.Actor.Props.Create(() => new RequestActor(connection, context));

    protected override bool IsBusy => _requests.IsWaiting || _exchanges.IsWaiting;

    // A CshBBrain server is silent for its first minute and fails on a ping (PROTOCOL.md section 5).
    protected override bool ProbesIdle => _server?.Kind != PeerKind.CshBBrain;

    protected override int MaxMessageBytes => _access.IsAnonymous ? Math.Min(MaxAnonymousBytes, Settings.MaxMessageBytes) : Settings.MaxMessageBytes;

    protected override AccessChallenge? Challenge => _access.Challenge;

    protected override void PostStop()
    {
        NotifyClosed();
        EndPause();
        base.PostStop();
    }

    protected override void OnAccepted(Peer peer)
    {
        var kind = peer.IsCshBBrain ? PeerKind.CshBBrain : PeerKind.ClusterActors;
        var request = (peer as Peer.Raw)?.Request;
        if (request is not null)
            _access.HandleHandshake(request);
        _isJava = request is { IsJavaServer: true };
        if (_isJava && _relay is not null)
            Timers.StartSingleTimer(nameof(StillSilent), StillSilent.Instance, SilentAfter);
        var host = request?.Host ?? "";
        var (ip, port) = PeerAddress.Of(host, Connection.Remote.Address);
        _server = new LinkedServer(new LinkId(Connection.Id.Value), kind, ip, port);
        Log.Debug("Link {Link} from {Remote} is open: {Kind} at {Host}", _server.Link, Connection.Remote, kind, host);
    }

    protected override void OnOpeningRefused(bool late, string reason)
    {
        // Other servers read the refusal and reconnect. A CshBBrain server does neither.
        if (late && _relay is not null)
        {
            const string Line = "Refused a connection from {Remote} to port {Port}: {Reason}. If it is an existing CshBBrain (Java) server, restart it: it does not dial again by itself";
            LogThrottle.Of(Context.System).Log(Log, LogLevel.InfoLevel, $"{Connection.LocalPort} late", Line, Connection.Remote, Connection.LocalPort, reason);
        }

        base.OnOpeningRefused(late, reason);
    }

    protected override void OnFrame(FrameEventKind kind, ReadOnlySpan<byte> payload)
    {
        if (_isJava && !_isUsed)
            Timers.Cancel(nameof(StillSilent));
        if (!_isUsed && !_context.IsClusterPort && ExplainedRefusals.TryRefuseHubHandshake(Connection.Output, kind, payload))
        {
            // At any other close code, Microsoft's .NET client discards the explanation.
            ReportRefusal(ExplainedRefusals.NegotiationSkipped, ClientCount.RefusedOpening);
            CloseWith(CloseCode.Normal, "a manager serves no hubs; turn off skipNegotiation");
            return;
        }

        Reply? refusal;
        var isRead = kind == FrameEventKind.Binary
            ? ExchangeCodec.TryReadBinary(payload, out var message, out refusal)
            : MessageReader.TryRead(payload, out message, out refusal);
        if (!isRead)
            HandleUnreadable(payload, refusal);
        else if (message is AuthenticateRequest proof)
            HandleProof(proof);
        else if (!_access.Refuses(message!, out var closeReason))
            HandleMessage(message!);
        else if (closeReason is not null)
            CloseWith(CloseCode.PolicyViolation, closeReason);
        _isUsed |= message is not (BackupStreamRequest or AuthenticateRequest);
    }

    protected override bool MayRead() => !_requests.IsWaiting && base.MayRead();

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
        if (_server.Kind == PeerKind.CshBBrain && (_linkNotified || _relay is { HasReported: true }))
            Log.Warning("Lost the CshBBrain server at {Remote}: {End} {Reason}; it does not dial again by itself, restart it", Connection.Remote, disconnected.End, EndReason);
        else
            Log.Debug("Link {Link} from {Remote} ended: {End} {Reason}", _server.Link, Connection.Remote, disconnected.End, EndReason);
    }

    protected override void OnDeadline()
    {
        if (!_requests.IsWaiting)
        {
            base.OnDeadline();
            return;
        }

        _requests.GiveUp(Connection.Output);
        CloseWith(CloseCode.InternalError, "this server did not answer");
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
            case StillSilent:
                NotifyLinked();
                break;
            case LeadershipQueries.RegisterAnswer answer:
                if (!Connection.IsClosing)
                    Connection.Output.WriteMessage(_registers.Answer(answer));
                break;
            case ExchangeLinkCommands.Answer answer:
                _exchanges.Answer(answer);
                CloseWhenIdle();
                break;
            case var outgoing when IsOpen && _authority.TrySend(outgoing, _server!.Kind == PeerKind.CshBBrain):
                break;
            case PeerLinkCommands.Accept accept when _requests.Open is BackupStreamRequest stream:
                Answer(accept);
                BeginStream(accept.Owner, stream.Node);
                break;
            case ManagerQueries.NotAuthority when _requests.TryForwardToLeader(Self):
                break;
            case var answer when _requests.IsWaiting && Answer(answer):
                break;
            default:
                base.OnMessage(message);
                break;
        }
    }

    private void HandleMessage(Message message)
    {
        if (message is ReportMessage report && _relay is not null && _context.Manager.Current is not null)
            HandleReport(report);
        else if (message is Reply reply)
            HandleReply(reply);
        else if (message is ClusterQuery query)
            _cluster.Answer(query, _server!.Link, Connection.Output);
        else if (message is RegisterRequest register)
            Ask(register);
        else if (message is PlacementRequest or InventoryRequest.Stopping && _registers.IsSecond)
            Connection.Output.WriteMessage(Reply.Failed(FailureCode.DuplicateNode, "another server already uses this name (node)") with { Seq = message.Seq });
        else if (message is ExchangeRequest exchange)
            _exchanges.Ask(exchange, Self);
        else if (!_authority.TryHandle(message, Self))
            Ask(message);
    }

    private void HandleProof(AuthenticateRequest proof)
    {
        _access.CheckProof(proof);
        Track(_access.Proven);
        AllowMessages();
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
        if (!_context.Gate.MayAct(command.Epoch))
        {
            Manager.Tell(new ManagerEvents.CommandAnswered(_server!.Link, LeadershipReplies.NotAuthority(_context.Gate) with { Seq = command.Seq }));
            return;
        }

        _command = _server!.Kind == PeerKind.CshBBrain ? command with { Epoch = null, From = null, Run = null } : command;
        Connection.Output.WriteMessage(_command);
        Connection.FlushOutput();
    }

    private void HandleUnreadable(ReadOnlySpan<byte> payload, Reply? refusal)
    {
        if ((_command is not null || _isJava) && _server!.Kind == PeerKind.CshBBrain && CshBBrainCompat.TryReadFailure(payload, out var reason))
            HandleReply(Reply.Failed(FailureCode.Internal, reason!));
        else if (refusal is not null)
            Connection.Output.WriteMessage(refusal);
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
        if (_relay is null || _server is null || _closeNotified)
            return;
        if (_relay.Next(out var wait) is { } report)
        {
            if (!_reports.Add(Manager, new ManagerEvents.ServerReported(_server, report), Self))
                return;
            _keepsPause = true;
            Timers.StartSingleTimer(nameof(PauseOver), PauseOver.Instance, ReportOutbox.Pause);
        }
        else if (wait is { } later)
        {
            Timers.StartSingleTimer(nameof(ReportDue), ReportDue.Instance, later);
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
        if (!IsOpen || Connection.IsClosing || _closeNotified || !_access.IsNode || _context.Manager.Current is null)
            return;
        _linkNotified = true;
        Manager.Tell(new ManagerEvents.ServerLinked(_server!));
    }

    private void NotifyClosed()
    {
        if (_closeNotified || !(_linkNotified || _relay is { HasReported: true }))
            return;
        _closeNotified = true;
        ManagerAfterReports.Tell(new ManagerEvents.LinkClosed(_server!.Link, HasPeerLeft, EndReason ?? "connection lost"));
    }

    private bool Answer(object answer)
    {
        if (!_requests.TryAnswer(answer, Connection.Output))
            return false;
        Connection.SetDeadline(null);
        Connection.ResumeReading();
        CloseWhenIdle();

        // Flush now, not at the end of the loop iteration. What passed the gate must not be buffered if the process is
        // paused (A4).
        if (answer is ManagerQueries.AllocationGranted)
            Connection.FlushOutput();
        return true;
    }

    private void Ask(RegisterRequest register)
    {
        if (_registers.Ask(register, Self) is { } refusal)
            Connection.Output.WriteMessage(refusal);
    }

    private void Ask(Message request)
    {
        if (request is BackupStreamRequest && _isUsed)
        {
            Connection.Output.WriteMessage(
                Reply.Failed(FailureCode.NotAuthorized, "a link for backups cannot carry other messages; open a new link for the backup stream") with { Seq = request.Seq });
            return;
        }

        // The manager must see this link's earlier reports before it answers the request.
        ForwardReport();
        if (_context.Manager.Current is { } manager)
            _reports.SendGathered(manager);
        _requests.Ask(request, Self, Connection.Output);
        if (!_requests.IsWaiting)
            return;
        Connection.PauseReading();
        Connection.SetDeadline(request is AllocateRequest or ViewRequest or BackupStreamRequest ? ReplyTimeout : Settings.CommandAnswerLimit);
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
            Log, LogLevel.WarningLevel, $"report {Connection.Remote.Address} {refused.Code}", "A report on link {Link} was refused: {Reason}", refused.Link, refused.Reason);
        CloseWith(refused.Code == FailureCode.NoCapacity ? CloseCode.TryAgainLater : CloseCode.PolicyViolation, refused.Reason);
    }
}

/// <summary>The dependencies shared by all connections that carry requests for the manager.</summary>
/// <param name="Settings">Limits and timeouts.</param>
/// <param name="Manager">This node's manager, which can be started on demand.</param>
/// <param name="Slots">Limits the number of concurrent connections.</param>
/// <param name="IsClusterPort">The cluster port accepts reports but not HTTP. A manager-only server's client port does the
/// reverse.</param>
/// <param name="Time">The clock.</param>
/// <param name="Gate">Checks whether this node may act as leader.</param>
/// <param name="Authority">The leadership actor; null for a standalone server.</param>
/// <param name="Cluster">The reply to a query for the running Akka.Cluster.</param>
/// <param name="Gateway">Receives <see cref="GatewayEvents.ClusterTold"/>.</param>
/// <param name="Backup">Receives <see cref="PeerLinkEvents.Offered"/>; null if this node stores no replicas.</param>
/// <param name="Exchange">Receives <see cref="ExchangeLinkEvents.Came"/>; null if this node runs no handler.</param>
internal sealed record RequestContext(
    GatewaySettings Settings,
    ManagerOnDemand Manager,
    ConnectionLimit Slots,
    bool IsClusterPort,
    TimeProvider Time,
    LeadershipGate Gate,
    IActorRef? Authority,
    LivingCluster? Cluster,
    IActorRef Gateway,
    IActorRef? Backup,
    IActorRef? Exchange)
{
    /// <summary>The TLS settings of the client port; null without TLS.</summary>
    public PortTls? Tls { get; init; }

    /// <summary>Receives <see cref="PeerLinkEvents.Offered"/> for the fleet store; null unless this is a worker's cluster port.</summary>
    public IActorRef? Partitions { get; init; }

    /// <summary>Receives <see cref="PlacementRequest"/>; null on a standalone server.</summary>
    public IActorRef? Planner { get; init; }

    /// <summary>Serves the requests about the data of the whole fleet; null on a standalone server.</summary>
    public IActorRef? Inventory { get; init; }

    /// <summary>The report batches for the manager.</summary>
    public ReportOutboxes Reports { get; } = new();
}
