using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Logs;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Manager.Leadership;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Manager.Links;

/// <summary>
/// A link that this node dialed to a manager. After the handshake it sends reports, passes the manager's commands to the
/// executor, and sends the replies.
/// </summary>
internal sealed class DialedLinkActor : DialedActor
{
    /// <summary>The link carries no reports, so it must ping its peer to notice a loss.</summary>
    public sealed record PingWhenIdle : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // At this many unanswered commands, reading pauses and further ones wait in the socket.
    private const int MaxUnanswered = 16;

    // A manager that does not read gets no further reports. A command reply that is about to be flushed is smaller than this.
    private const int MaxPendingBytes = 4 * 1024;

    // Requests get a higher limit, because they are rare and a caller waits for each.
    private const int MaxPendingRequestBytes = 64 * 1024;

    private readonly ILoggingAdapter _log = Context.GetPartLogger();
    private readonly DialProtocol _protocol;
    private readonly HandshakeRequest _request;
    private readonly IActorRef? _leadership;
    private readonly LeadershipCodec _authority;
    private readonly string _manager;
    private IActorRef _requester = ActorRefs.Nobody;
    private readonly PendingReplyQueue _pendingReplies = new();
    private readonly ReleaseCheck _release = new();
    private bool _toCshBBrain;
    private bool _awaitsAnswer;
    private bool _isHeldBack;

    public DialedLinkActor(
        Connection connection, GatewaySettings settings, DialProtocol protocol, HandshakeRequest request, IActorRef dialer, IActorRef? authority, string name)
        : base(connection, settings with { IdleTimeout = settings.LinkTimeout, PingAfter = null }, request, "the manager", dialer)
    {
        _leadership = authority;
        _manager = name;
        _authority = new LeadershipCodec(authority, connection, accepted: false);
        _protocol = protocol;
        _request = request;
    }

    /// <param name="connection">The connection.</param>
    /// <param name="settings">Limits and timeouts.</param>
    /// <param name="protocol">The protocol to use with this manager.</param>
    /// <param name="dialer">Receives <see cref="LinkEvents"/>.</param>
    /// <param name="authority">Receives leadership messages and checks commands; null if this server accepts no commands.</param>
    /// <param name="name">The peer's name.</param>
    public static Props Props(
        Connection connection, GatewaySettings settings, DialProtocol protocol, IActorRef dialer, IActorRef? authority, string name) =>
        Akka.Actor.Props.Create(() => new DialedLinkActor(connection, settings, protocol, Request(settings, protocol), dialer, authority, name));

    protected override bool IsBusy => _pendingReplies.Count > 0;

    protected override bool ReadsWhileBusy => _pendingReplies.Count < MaxUnanswered;

    // The manager replies to every report, so pings begin only with PingWhenIdle.
    protected override bool ProbesIdle => false;

    protected override void OnAnswered(HandshakeResponse response)
    {
        if (_request.IsCshBBrain && !response.IsCshBBrain && !_protocol.TakesAnyEcho)
            RefuseEcho();
        else
            Open(response);
    }

    protected override void OnLinkFrame(FrameEventKind kind, ReadOnlySpan<byte> payload)
    {
        _awaitsAnswer = false;
        Connection.SetDeadline(null);
        if (kind == FrameEventKind.Binary)
            Connection.Output.WriteMessage(Reply.Failed(FailureCode.BadRequest, "commands must be text messages, not binary ones"));
        else if (MessageReader.TryRead(payload, out var message, out var refusal))
            HandleMessage(message!);
        else if (_toCshBBrain)
            LogFailure(payload);
        else if (refusal is not null)
            Connection.Output.WriteMessage(refusal);
    }

    protected override void OnDeadline()
    {
        if (IsOpen && _awaitsAnswer)
            CloseWith(CloseCode.GoingAway, $"the manager sent nothing for {Settings.LinkTimeout.TotalSeconds:0.#} s");
        else
            base.OnDeadline();
    }

    protected override void OnSilent()
    {
        // A ping would replace the deadline of the awaited reply.
        if (!_awaitsAnswer)
            base.OnSilent();
    }

    protected override bool MayRead() => base.MayRead() && _pendingReplies.Count < MaxUnanswered;

    protected override void OnReadEnd()
    {
        if (_pendingReplies.Count >= MaxUnanswered)
            Connection.PauseReading();
    }

    protected override void OnMessage(object message)
    {
        switch (message)
        {
            case LinkEvents.SendReport send:
                if (IsOpen && !Connection.IsClosing && Connection.PendingOutput < MaxPendingBytes)
                    Send(send.Report);
                break;
            case PingWhenIdle:
                // A CshBBrain server fails on a ping (PROTOCOL.md section 5).
                if (!_toCshBBrain)
                    Connection.SetIdleLimit(Settings.LinkTimeout / 2);
                break;
            case LinkEvents.Ask ask:
                Ask(ask);
                break;
            case CommandEvents.Answered answered:
                Answer(answered.Request, answered.Reply);
                Connection.ResumeReading();
                CloseWhenIdle();
                break;
            case var outgoing when IsOpen && _authority.TrySend(outgoing, _toCshBBrain):
                break;
            default:
                base.OnMessage(message);
                break;
        }
    }

    private static HandshakeRequest Request(GatewaySettings settings, DialProtocol protocol)
    {
        // If the peer is treated as a CshBBrain server, send the host in that server's form (PROTOCOL.md section 5).
        var host = protocol.IsCshBBrain || settings.ClusterEndpoint is not { } own
            ? settings.Host
            : new HostAndPort(settings.Host, own.Port).ToString();
        return settings.WithChallenge(
            new HandshakeRequest(host, protocol.IsCshBBrain ? FallbackKey.Create() : HandshakeKey.Create(), protocol.Name));
    }

    private void Open(HandshakeResponse response)
    {
        _toCshBBrain = response.IsCshBBrain || _request.IsCshBBrain;
        if (!TryOpen(response))
            return;
        NotifyOpened(_toCshBBrain, hasOwner: false);
        if (!_toCshBBrain)
            _leadership?.Tell(new LeadershipEvents.LinkOpened(Self, _manager));
    }

    private void RefuseEcho()
    {
        Handshake = HandshakeOutcome.NotCshBBrain;
        Refused("the manager is not a CshBBrain server, although it did not answer at first");
    }

    private void Send(ServerReport report)
    {
        // A CshBBrain manager sends clients to the worker that reports the fewest, even if its port is 0.
        if (_toCshBBrain && report.Port == 0)
        {
            if (!_isHeldBack)
                _log.Info(
                    "Not reporting to the existing CshBBrain (Java) manager at {Remote} until a client port is open, because it would send clients to port 0",
                    Connection.Remote);
            _isHeldBack = true;
            return;
        }

        _isHeldBack = false;
        Connection.Output.WriteReport(report, _toCshBBrain);
        ExpectAnswer();
    }

    private void Ask(LinkEvents.Ask ask)
    {
        if (!IsOpen || Connection.IsClosing || Connection.PendingOutput >= MaxPendingRequestBytes)
        {
            ask.ReplyTo.Tell(new LinkEvents.Answered(ask.Request.Seq!, null));
        }
        else if (_toCshBBrain)
        {
            // A CshBBrain server does not reply to unknown actions (PROTOCOL.md section 5).
            ask.ReplyTo.Tell(new LinkEvents.Answered(
                ask.Request.Seq!, Reply.Failed(FailureCode.UnknownAction, "an existing CshBBrain server does not support this request")));
        }
        else
        {
            _requester = ask.ReplyTo;

            // A manager could join the members that a query lists.
            Connection.Output.WriteMessage(ask.Request is ClusterQuery query && !_release.HasPassed ? query with { Known = [] } : ask.Request);
            ExpectAnswer();
        }
    }

    private void ExpectAnswer()
    {
        if (_awaitsAnswer || _pendingReplies.Count >= MaxUnanswered)
            return;
        _awaitsAnswer = true;
        Connection.SetDeadline(Settings.LinkTimeout);
    }

    private void HandleMessage(Message message)
    {
        if (!_release.Admits(message))
        {
            CloseWith(CloseCode.PolicyViolation, _release.Refusal!);
            return;
        }

        if (_authority.TryHandle(message, Self))
            return;
        if (message is Reply { Seq: { } seq } answer && seq.StartsWith(QuestionsActor.SeqPrefix, StringComparison.Ordinal))
            _requester.Tell(new LinkEvents.Answered(seq, _release.HasPassed || answer.Find("cluster") is null ? answer : ReleaseCheck.Undecided.ToReply(seq)));
        else if (message is Reply { Code: FailureCode.DuplicateNode } duplicate)
            _log.Warning("The manager at {Remote} reports: {Reason}", Connection.Remote, Wording.Quote(duplicate.Msg ?? "", Wording.SentenceCharacters));
        else if (message is Reply { IsDone: false } failed)
            WarnThrottled(
                "The manager at {Remote} refused a report: {Code} {Reason}",
                Connection.Remote, failed.Code!, Wording.Quote(failed.Msg ?? "", Wording.SentenceCharacters));
        else if (message is not Reply)
            HandleRequest(message);
    }

    private void HandleRequest(Message request)
    {
        _pendingReplies.Add(request);
        if (request is CommandRequest command && _leadership is not null)
            _leadership.Tell(new CommandEvents.Received(command, _manager, _toCshBBrain));
        else
            Answer(request, Reply.Failed(FailureCode.UnknownAction, "this server does not support this command") with { Seq = request.Seq });
    }

    private void Answer(Message request, Reply reply)
    {
        foreach (var ready in _pendingReplies.Complete(request, reply))
        {
            if (_toCshBBrain)
                Connection.Output.WriteCshBBrainMessage(ready);
            else
                Connection.Output.WriteMessage(ready);
        }
    }

    private void LogFailure(ReadOnlySpan<byte> payload)
    {
        if (CshBBrainCompat.TryReadFailure(payload, out var reason))
            WarnThrottled("The manager at {Remote} refused a report: {Reason}", Connection.Remote, Wording.Quote(reason!, Wording.SentenceCharacters));
        else
            WarnThrottled("The manager at {Remote} sent an invalid message", Connection.Remote);
    }

    // Throttled, because a manager that refuses one report refuses one every second.
    private void WarnThrottled(string line, params object[] values) =>
        LogThrottle.Of(Context.System).Log(_log, LogLevel.WarningLevel, $"{line} {Connection.Remote}", line, values);
}

/// <summary>
/// The protocol of the next handshake with a manager: <c>Protocol:Clusters</c>, or <c>Protocol:Protocol</c> if that got no
/// response (PROTOCOL.md section 5). A manager that was only slow must not be treated as a CshBBrain server for the life of
/// the link, so if its echo shows that it is not one, <c>Clusters</c> is tried again first.
/// </summary>
/// <param name="Name">The protocol name to send.</param>
/// <param name="TakesAnyEcho">Whether to accept a peer that responds only to <c>Protocol</c> but does not echo like a
/// CshBBrain server.</param>
internal sealed record DialProtocol(string Name, bool TakesAnyEcho)
{
    /// <summary>The protocol of the first attempt.</summary>
    public static DialProtocol First { get; } = new(HandshakeRequest.Clusters, TakesAnyEcho: false);

    /// <summary>Whether the peer is assumed to be a CshBBrain server.</summary>
    public bool IsCshBBrain => Name == HandshakeRequest.CshBBrain;

    /// <summary>Returns the protocol to use after a failed handshake.</summary>
    public DialProtocol After(HandshakeOutcome end) => end switch
    {
        HandshakeOutcome.Unanswered => this with { Name = IsCshBBrain ? HandshakeRequest.Clusters : HandshakeRequest.CshBBrain },
        HandshakeOutcome.NotCshBBrain => new DialProtocol(HandshakeRequest.Clusters, TakesAnyEcho: true),
        _ => this,
    };

    /// <summary>Returns the protocol to use after a link is lost. Another server may have the address by then.</summary>
    public DialProtocol AfterLink() => this with { TakesAnyEcho = false };
}
