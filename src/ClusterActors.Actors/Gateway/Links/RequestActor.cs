using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Gateway.Certificates;
using ClusterActors.Actors.Gateway.Links;
using ClusterActors.Actors.Leadership;
using ClusterActors.Actors.Logs;
using ClusterActors.Actors.Manager;
using ClusterActors.Actors.Membership;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Actors.Gateway.Links;

/// <summary>
/// An accepted connection that carries requests for the manager: a link to the cluster port (PROTOCOL.md sections 1 to 5), or a
/// client of a manager-only server's business port (section 7). Each request is answered once and in order. On a link that reports,
/// commands of the manager go the other way (section 4.4), one at a time.
/// </summary>
internal sealed class RequestActor : AcceptedActor, IWithTimers
{
    /// <summary>The next report may be handed on now.</summary>
    private sealed record ReportDue : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static ReportDue Instance { get; } = new();
    }

    /// <summary>Reports of other links were to wait for a moment, and that is over.</summary>
    private sealed record PauseOver : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static PauseOver Instance { get; } = new();
    }

    /// <summary>Nothing has come on the link since it was opened.</summary>
    private sealed record StillSilent : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static StillSilent Instance { get; } = new();
    }

    // Old clients open a link in the same way and ask at once.
    private static readonly TimeSpan SilentAfter = TimeSpan.FromSeconds(1);

    // The longest that who proves nothing may ask for: an allocation with a key of 256 characters and 16 workers to avoid, all of it written in escapes.
    private const int MostUnproven = 16 * 1024;

    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(10);

    private readonly RequestContext _context;
    private readonly LeadershipCodec _authority;
    private readonly ManagerRequestHandler _desk;
    private readonly ReportRelay? _relay;
    private readonly ReportOutbox _reports;
    private readonly ClusterRequestHandler _cluster;
    private readonly RegisterRequestHandler _registers;
    private readonly ExchangeRequestHandler _exchanges;
    private readonly LinkAuthenticator _access;
    private LinkedServer? _server;
    private CommandRequest? _command;
    private bool _toldClosed;
    private bool _isUsed;
    private bool _isJava;
    private bool _toldLinked;
    private bool _keepsPause;
    private string? _warning;

    public RequestActor(Connection connection, RequestContext context)
        : base(connection, context.Settings, context.Places, takesHttp: !context.IsClusterPort)
    {
        _context = context;
        _desk = new ManagerRequestHandler(context, connection);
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

    // Whoever has reported here has reported to a manager.
    private IActorRef Manager => _context.Manager.Current!;

    /// <summary>The manager, to be told something that must not overtake a report.</summary>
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

    protected override bool IsBusy => _desk.IsWaiting || _exchanges.IsWaiting;

    // An existing CshBBrain server is silent for a minute at first and chokes on a ping (PROTOCOL.md section 5).
    protected override bool ProbesIdle => _server?.Kind != PeerKind.CshBBrain;

    protected override int MaxMessageBytes => _access.IsAnonymous ? Math.Min(MostUnproven, Settings.MaxMessageBytes) : Settings.MaxMessageBytes;

    protected override AccessChallenge? Challenge => _access.Challenge;

    protected override void PostStop()
    {
        TellClosed();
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
        var (ip, port) = FarAddress.Of(host, Connection.Remote.Address);
        _server = new LinkedServer(new LinkId(Connection.Id.Value), kind, ip, port);
        Log.Debug("Link {Link} from {Remote} is open: {Kind} at {Host}", _server.Link, Connection.Remote, kind, host);
    }

    protected override void OnOpeningRefused(bool late, string reason)
    {
        // Other servers read the refusal and dial again; an existing CshBBrain server does neither.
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
        Reply? refusal;
        var isRead = kind == FrameEventKind.Binary
            ? ExchangeCodec.TryReadBinary(payload, out var message, out refusal)
            : MessageReader.TryRead(payload, out message, out refusal);
        if (!isRead)
            HandleUnreadable(payload, refusal);
        else if (message is AuthenticateRequest proof)
            HandleProof(proof);
        else if (!_access.Refuses(message!, out var goodbye))
            HandleMessage(message!);
        else if (goodbye is not null)
            CloseWith(CloseCode.PolicyViolation, goodbye);
        _isUsed |= message is not (BackupStreamRequest or AuthenticateRequest);
    }

    protected override bool MayRead() => !_desk.IsWaiting && base.MayRead();

    protected override void OnReadEnd() => HandOnReport();

    // At once, since a far end that is slow to close its side must not be allocated to until it has.
    protected override void OnFarEndClosed()
    {
        HandOnReport();
        TellClosed();
    }

    protected override void OnDisconnected(ConnectionEvents.Disconnected disconnected)
    {
        base.OnDisconnected(disconnected);
        if (_server is null)
            return;
        if (_server.Kind == PeerKind.CshBBrain && (_toldLinked || _relay is { HasReported: true }))
            Log.Warning("Lost the CshBBrain server at {Remote}: {End} {Reason}; it does not dial again by itself, restart it", Connection.Remote, disconnected.End, EndReason);
        else
            Log.Debug("Link {Link} from {Remote} ended: {End} {Reason}", _server.Link, Connection.Remote, disconnected.End, EndReason);
    }

    protected override void OnDeadline()
    {
        if (!_desk.IsWaiting)
        {
            base.OnDeadline();
            return;
        }

        _desk.GiveUp(Connection.Output);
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
                HandOnReport();
                break;
            case ReportDue:
                _relay!.IsDue();
                HandOnReport();
                break;
            case PauseOver:
                EndPause();
                break;
            case StillSilent:
                TellLinked();
                break;
            case LeadershipQueries.RegisterAnswer answer:
                if (!Connection.IsClosing)
                    Connection.Output.WriteMessage(_registers.Answer(answer));
                break;
            case ExchangeLinkCommands.Answer answer:
                _exchanges.Answer(answer);
                CloseWhenIdle();
                break;
            case var said when IsOpen && _authority.TrySend(said, _server!.Kind == PeerKind.CshBBrain):
                break;
            case PeerLinkCommands.Accept accept when _desk.Open is BackupStreamRequest stream:
                Answer(accept);
                BeginStream(accept.Owner, stream.Node);
                break;
            case ManagerQueries.NotAuthority when _desk.AsksHolder(Self):
                break;
            case var answer when _desk.IsWaiting && Answer(answer):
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
        else if (message is ExchangeRequest exchange)
            _exchanges.Ask(exchange, Self);
        else if (!_authority.TryHandle(message, Self))
            Ask(message);
    }

    private void HandleProof(AuthenticateRequest proof)
    {
        _access.CheckProof(proof);
        AllowMessages();
    }

    private void HandleReport(ReportMessage report)
    {
        _relay!.Add(report.Report);

        // They do not look at the answer, and the oldest of them fail for good at the next frame behind it (PROTOCOL.md section 5).
        if (_warning is { } warning)
            Connection.Output.WriteMessage(Reply.Failed(FailureCode.DuplicateNode, warning) with { Seq = report.Seq });
        else if (!_isJava || report.Seq is not null)
            Connection.Output.WriteDone(report.Seq);
        _warning = null;
    }

    private void Send(CommandRequest command)
    {
        // The manager hears of the end of a link, and knows then that no reply comes.
        if (!IsOpen || Connection.IsClosing || _toldClosed)
            return;

        // The last look before it leaves: this process may have slept since it was decided.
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
        if (_command is not { } command || _toldClosed || (command.Seq is { } seq && seq != reply.Seq))
        {
            Log.Debug("A reply on link {Link} answers nothing that was asked", _server!.Link);
            return;
        }

        _command = null;

        // A report from before the change must not come after the news of it.
        if (_relay!.Hurry() is { } report)
            ManagerAfterReports.Tell(new ManagerEvents.ServerReported(_server!, report));
        ManagerAfterReports.Tell(new ManagerEvents.CommandAnswered(_server!.Link, reply));
    }

    private void HandOnReport()
    {
        if (_relay is null || _server is null || _toldClosed)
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

    private void TellLinked()
    {
        if (!IsOpen || Connection.IsClosing || _toldClosed || !_access.IsNode || _context.Manager.Current is null)
            return;
        _toldLinked = true;
        Manager.Tell(new ManagerEvents.ServerLinked(_server!));
    }

    private void TellClosed()
    {
        if (_toldClosed || !(_toldLinked || _relay is { HasReported: true }))
            return;
        _toldClosed = true;
        ManagerAfterReports.Tell(new ManagerEvents.LinkClosed(_server!.Link, FarEndLeft, EndReason ?? "connection lost"));
    }

    private bool Answer(object answer)
    {
        if (!_desk.TryAnswer(answer, Connection.Output))
            return false;
        Connection.SetDeadline(null);
        Connection.ResumeReading();
        CloseWhenIdle();

        // Not with the end of the round: what the gate has let pass must not lie here when the process is stopped (A4).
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
                Reply.Failed(FailureCode.NotAuthorized, "a link for backups carries nothing else; open one for it") with { Seq = request.Seq });
            return;
        }

        // What the link said before its question is known when that is answered.
        HandOnReport();
        if (_context.Manager.Current is { } manager)
            _reports.SendGathered(manager);
        _desk.Ask(request, Self, Connection.Output);
        if (!_desk.IsWaiting)
            return;
        Connection.PauseReading();
        Connection.SetDeadline(request is AllocateRequest or ViewRequest or BackupStreamRequest ? AnswerLimit : Settings.CommandAnswerLimit);
    }

    private void Refuse(ManagerEvents.ReportRefused refused)
    {
        // An existing CshBBrain server would never come back (PROTOCOL.md section 5); its next report is another chance.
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

/// <summary>What every connection that carries requests for the manager shares.</summary>
/// <param name="Settings">Limits and times.</param>
/// <param name="Manager">The manager of this node, when it is one or becomes one.</param>
/// <param name="Places">How many such connections may be open at once.</param>
/// <param name="IsClusterPort">
/// The cluster port takes reports and no HTTP; the business port of a manager-only server takes HTTP and no reports.
/// </param>
/// <param name="Time">Clock.</param>
/// <param name="Gate">Says at any moment whether this node may act as holder of management authority.</param>
/// <param name="Authority">The authority of this node; null for a lone server.</param>
/// <param name="Cluster">What to answer when this node is asked which Akka.Cluster lives.</param>
/// <param name="Gateway">Hears <see cref="GatewayEvents.ClusterTold"/>.</param>
/// <param name="Backup">Hears <see cref="PeerLinkEvents.Offered"/>; null where no copies are kept.</param>
/// <param name="Exchange">Hears <see cref="ExchangeLinkEvents.Came"/>; null where no business code runs.</param>
internal sealed record RequestContext(
    GatewaySettings Settings,
    ManagerOnDemand Manager,
    ConnectionLimit Places,
    bool IsClusterPort,
    TimeProvider Time,
    LeadershipGate Gate,
    IActorRef? Authority,
    LivingCluster? Cluster,
    IActorRef Gateway,
    IActorRef? Backup,
    IActorRef? Exchange)
{
    /// <summary>How clients of the business port are encrypted; <see langword="null"/>: not at all.</summary>
    public PortTls? Tls { get; init; }

    /// <summary>What links have for the manager.</summary>
    public ReportOutboxes Reports { get; } = new();
}
