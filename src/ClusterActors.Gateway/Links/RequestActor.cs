using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Certificates;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Telemetry;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Gateway.Links;

/// <summary>
/// An accepted connection that carries requests: a link to the cluster port (PROTOCOL.md sections 1 to 5), or a client on the
/// client port of a manager-only server (section 7). It authenticates the peer, and serves its requests through the
/// <see cref="RequestRoutes"/>, one at a time, so that replies keep their order (section 3).
/// </summary>
internal abstract class RequestActor : AcceptedActor
{
    private sealed record Pending(Message Request, Route Route);

    // The largest anonymous request: an allocation with a 256-character key and 16 workers to avoid, fully escaped.
    private const int MaxAnonymousBytes = 16 * 1024;

    private readonly RequestContext _context;
    private readonly LinkAuthenticator _access;
    private readonly ILinkHandler[] _handlers;
    private RequestSource? _source;
    private Pending? _pending;
    private bool _isUsed;

    protected RequestActor(Connection connection, RequestContext context)
        : base(connection, context.Settings, context.Slots, takesHttp: !context.IsClusterPort)
    {
        _context = context;
        _handlers = context.Routes.CreateHandlers(connection, context);
        _access = new LinkAuthenticator(context, connection, Log, LogThrottle.Of(Context.System));
        connection.Tls = context.IsClusterPort ? context.Settings.ClusterTls : context.Tls?.Role;
    }

    /// <summary>Whether the peer counts as a server of this fleet.</summary>
    protected bool IsNode => _access.IsNode;

    protected override bool IsBusy => _pending is not null || Array.Exists(_handlers, static handler => handler.IsBusy);

    protected override int MaxMessageBytes => _access.IsAnonymous ? Math.Min(MaxAnonymousBytes, Settings.MaxMessageBytes) : Settings.MaxMessageBytes;

    protected override AccessChallenge? Challenge => _access.Challenge;

    // An address outlives its node. A node that answered for its predecessor too would get each message twice.
    protected override void Admit(Peer peer, ReadOnlySpan<byte> opening)
    {
        if (peer is Peer.Raw { Request.ToNode: { } expected } && expected != Settings.Node)
            Reject(peer, HttpRefusal.BadRequest($"the link is for {Wording.Name(expected)}, but another node has this address"), ClientCount.RefusedOpening);
        else if (peer is Peer.Raw raw && FallbackKey.IsIn(raw.Request))
            Reject(peer, HttpRefusal.BadRequest("an earlier handshake was not answered in time; the node repeats it by itself"), ClientCount.RefusedOpening);
        else
            Accept(peer);
    }

    protected override void OnAccepted(Peer peer)
    {
        if (peer is Peer.Raw raw)
            _access.HandleHandshake(raw.Request);
    }

    protected override void OnOpeningRefused(bool late, string reason)
    {
        // This can be the only trace of a server that is overloaded or does not reconnect.
        if (late && _context.IsClusterPort)
        {
            const string Line = "Refused a connection from {Remote} to port {Port}: {Reason}";
            LogThrottle.Of(Context.System).Log(Log, LogLevel.InfoLevel, $"{Connection.LocalPort} late", Line, Connection.Remote, Connection.LocalPort, reason);
        }

        base.OnOpeningRefused(late, reason);
    }

    protected override void OnFrame(FrameEventKind kind, ReadOnlySpan<byte> payload)
    {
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
            : MessageReader.TryReadWith(payload, _context.Routes.FeatureActions, out message, out refusal);
        if (!isRead)
            OnUnreadable(payload, refusal);
        else if (message is AuthenticateRequest proof)
            HandleProof(proof);
        else if (!_access.Refuses(message!, out var closeReason))
            OnPeerMessage(message!);
        else if (closeReason is not null)
            CloseWith(CloseCode.PolicyViolation, closeReason);
        _isUsed |= message is not (BackupStreamRequest or AuthenticateRequest);
    }

    protected override bool MayRead() => _pending is null && base.MayRead();

    protected override void OnDeadline()
    {
        if (_pending is not var (request, route))
        {
            base.OnDeadline();
            return;
        }

        // The link closes, because a late answer must not be taken for that of the next request.
        _pending = null;
        Connection.Output.WriteMessage(Reply.Failed(FailureCode.Timeout, $"{route.Service} did not answer in time") with { Seq = request.Seq });
        CloseWith(CloseCode.InternalError, "this server did not answer");
    }

    protected override void OnMessage(object message)
    {
        if (message is PeerLinkCommands.Accept accept && _pending?.Request is BackupStreamRequest stream)
        {
            TryAnswer(accept);
            BeginStream(accept.Owner, new PeerLinkEvents.Opened(Self, stream.Node) { IsShared = accept.IsShared });
        }
        else if (_pending?.Route.TryForward(message) != true && !TryAnswer(message))
        {
            base.OnMessage(message);
        }
    }

    /// <summary>Handles a valid message that the peer is allowed to send.</summary>
    protected virtual void OnPeerMessage(Message message)
    {
        foreach (var handler in _handlers)
        {
            if (handler.TryReceive(message, Self))
                return;
        }

        Ask(message);
    }

    /// <summary>Handles an invalid message. <paramref name="refusal"/> is null if it must not be answered.</summary>
    protected virtual void OnUnreadable(ReadOnlySpan<byte> payload, Reply? refusal)
    {
        if (refusal is not null)
            Connection.Output.WriteMessage(refusal);
    }

    /// <summary>Called before a request is sent to its target.</summary>
    protected abstract void OnRouting();

    private void HandleProof(AuthenticateRequest proof)
    {
        _access.CheckProof(proof);
        Track(_access.Proven);
        AllowMessages();
    }

    private void Ask(Message request)
    {
        if (request is BackupStreamRequest && _isUsed)
        {
            Connection.Output.WriteMessage(
                Reply.Failed(
                    FailureCode.NotAuthorized,
                    "a link for backups cannot carry other messages; open a new link for the backup stream") with
                {
                    Seq = request.Seq,
                });
            return;
        }

        OnRouting();

        // The client's address is final only after the handshake.
        var route = _context.Routes.Find(request, _source ??= new RequestSource(Connection.Remote.Address.ToString(), _context.IsClusterPort, Self));
        if (route.Refusal is { } refusal)
        {
            Connection.Output.WriteMessage(refusal with { Seq = request.Seq });
            return;
        }

        _pending = new Pending(request, route);
        route.Target.Tell(route.Question);
        Connection.PauseReading();
        Connection.SetDeadline(route.Timeout ?? Settings.CommandAnswerLimit);
    }

    private bool TryAnswer(object answer)
    {
        foreach (var handler in _handlers)
        {
            if (!handler.TryAnswer(answer))
                continue;
            CloseWhenIdle();
            return true;
        }

        if (_pending is not var (request, route) || !route.TryWrite(answer, request, Connection.Output))
            return false;
        _pending = null;
        Connection.SetDeadline(null);
        Connection.ResumeReading();
        CloseWhenIdle();
        if (route.MustFlush(answer))
            Connection.FlushOutput();
        return true;
    }
}

/// <summary>The dependencies shared by the connections of a port that carries requests.</summary>
/// <param name="Settings">Limits and timeouts.</param>
/// <param name="Routes">Finds the actor that serves a request.</param>
/// <param name="Slots">Limits the number of concurrent connections.</param>
/// <param name="IsClusterPort">The cluster port accepts reports but not HTTP. A manager-only server's client port does the
/// reverse.</param>
/// <param name="Time">The clock.</param>
internal sealed record RequestContext(GatewaySettings Settings, RequestRoutes Routes, ConnectionLimit Slots, bool IsClusterPort, TimeProvider Time)
{
    /// <summary>The TLS settings of the client port; null without TLS.</summary>
    public PortTls? Tls { get; init; }
}
