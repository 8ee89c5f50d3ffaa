using Akka.Event;
using Akka.Hosting;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Telemetry;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Tls;

namespace ClusterActors.Gateway;

/// <summary>An inbound connection. Reads the handshake, enforces the connection limit, and accepts or refuses the peer.</summary>
/// <remarks><paramref name="takesHttp"/> enables WebSocket clients (PROTOCOL.md section 7).</remarks>
internal abstract class AcceptedActor(Connection connection, GatewaySettings settings, ConnectionLimit slots, bool takesHttp)
    : FramedActor(connection, settings)
{
    /// <summary>A negotiate request that waits for the leader. <c>Opening</c> is its head.</summary>
    private sealed record Allocating(Peer.Negotiating Peer, byte[] Opening);

    private const string SchemeHint = " The proxy did not report the client's scheme, so HTTPS is assumed. For plain HTTP, have it send X-Forwarded-Proto.";
    private const string Answered = "the request was answered without opening a connection";

    private bool _counted;
    private ClientNetwork? _from;
    private bool _isHttp;
    private ClientIntent _intent;
    private Allocating? _allocating;

    protected ILoggingAdapter Log { get; } = Context.GetPartLogger();

    /// <summary>The authentication fields of the response, if requested and a secret is set (PROTOCOL.md section 6).</summary>
    protected virtual AccessChallenge? Challenge => null;

    protected override void PreStart()
    {
        if (takesHttp)
            Settings.Proxies?.Prepare(Connection);
        base.PreStart();
    }

    protected override void PostStop()
    {
        ReleaseSlot();
        base.PostStop();
    }

    protected override void OnMessage(object message)
    {
        if (_allocating is { } allocating && message is GatewayEvents.AllocationAnswered or LinkEvents.Answered)
            Redirect(allocating, message is LinkEvents.Answered local ? local.Reply : ((GatewayEvents.AllocationAnswered)message).Reply);
        else if (message is not IdleConnectionProbe.Begun call)
            base.OnMessage(message);
        else if (_counted && (call.Slots == slots || call.Slots.Equals(_from)))
            ProbeSoon();
    }

    protected override void OnDisconnected(ConnectionEvents.Disconnected disconnected)
    {
        base.OnDisconnected(disconnected);
        if (takesHttp && !IsOpen && Connection.TlsOutcome?.Failure is { } failure)
            Refuse($"the TLS handshake failed: {failure}", ClientCount.RefusedTls);
    }

    // Free the slot now, because closing takes long when the peer does not respond.
    protected override void OnLost() => ReleaseSlot();

    /// <summary>Called when a peer is accepted, before the response is written.</summary>
    protected abstract void OnAccepted(Peer peer);

    /// <summary>
    /// Calls <see cref="Accept"/> or <see cref="Reject"/>, now or later, for a peer that has a connection slot.
    /// </summary>
    /// <remarks><paramref name="opening"/> is valid only during the call.</remarks>
    protected virtual void Admit(Peer peer, ReadOnlySpan<byte> opening) => Accept(peer);

    /// <summary>Called when the connection is refused, so that a subclass can count it.</summary>
    protected virtual void OnRefused(ClientCount why)
    {
    }

    /// <summary>Writes the handshake response and switches to frames.</summary>
    protected void Accept(Peer peer)
    {
        if (peer is Peer.Negotiating)
        {
            peer.WriteAccept(Connection.Output);
            EndNegotiation();
            return;
        }

        OnAccepted(peer);
        peer.WriteAccept(Connection.Output, Challenge);
        BeginFrames(peer.Rules(MaxMessageBytes));
    }

    /// <summary>Refuses a peer after a valid handshake. A raw client gets only the text of the refusal.</summary>
    protected void Reject(Peer peer, HttpRefusal refusal, ClientCount why)
    {
        if (_intent == ClientIntent.Connect)
            peer.WriteRefusal(Connection.Output, refusal);
        else
            ExplainedRefusals.Write(Connection.Output, peer, refusal);
        Refuse(refusal.Text, why);
    }

    /// <summary>Logs and counts a refusal.</summary>
    protected void ReportRefusal(string reason, ClientCount why)
    {
        OnRefused(why);
        const string Line = "Refused a connection from {Remote} to port {Port}: {Reason}";
        LogThrottle.Of(Context.System).Log(Log, LogLevel.InfoLevel, $"{Connection.LocalPort} {reason}", Line, Connection.Remote, Connection.LocalPort, reason);
    }

    protected override int OnOpening(ReadOnlySpan<byte> bytes)
    {
        _isHttp = takesHttp && OpeningDetector.Detect(bytes) == Opening.Http;
        if (takesHttp && ProxyHeader.IsBegun(bytes))
            return RefuseProxy(bytes);
        if (takesHttp && Connection.TlsOutcome is { IsEncrypted: false })
            return RefusePlain(bytes);
        if (takesHttp && Connection.Tls is null && OpeningDetector.IsTls(bytes))
        {
            // TLS libraries recognize a port without TLS by its plaintext reply.
            const string TlsNotEnabled = "the client uses TLS (wss:// or https://), but this port does not; use ws:// or http://, or set tls.certificate";
            HandshakeWriter.WriteRefusal(Connection.Output, TlsNotEnabled);
            Refuse(TlsNotEnabled, ClientCount.RefusedTls);
            return bytes.Length;
        }

        var status = OpeningReader().TryRead(bytes, out var peer, out var consumed, out var reason);
        if (status == ReadStatus.NeedMore)
            return 0;

        if (takesHttp && Settings.Proxies?.TrustsHttpHeadersOf(Connection.Remote.Address) == true && peer is not null)
            peer = peer with { IsFromTrustedProxy = true };

        // Health checks and the static page are already answered. They need no client address.
        var proxyError = takesHttp ? Settings.Proxies?.FindClient(Connection, _isHttp ? bytes : []) : null;
        if (status == ReadStatus.Done)
            HandleHandshake(peer!, bytes[..consumed], proxyError);
        else if (reason is null)
            Refused(Answered);
        else
            Refuse(reason, ClientCount.RefusedOpening);
        return consumed;
    }

    protected override void OnOpeningRefused(bool late, string reason)
    {
        OnRefused(late ? ClientCount.RefusedTimeout : ClientCount.RefusedLeaving);

        // A server that is about to begin TLS would conclude from plain text that this one has no secret.
        if (!late && !takesHttp && Connection.TlsOutcome is TlsChannel { IsUndecided: true })
            return;
        if (!_isHttp)
            HandshakeWriter.WriteRefusal(Connection.Output, reason);
        else if (late)
            WebSocketWriter.WriteRefusal(Connection.Output, new HttpRefusal(408, "Request Timeout", reason));
        else
            WebSocketWriter.WriteRefusal(Connection.Output, new HttpRefusal(503, "Service Unavailable", reason));
    }

    private PeerReader OpeningReader() => new(Settings, takesHttp ? Readiness.Of(Context.System) : null, Connection.Output);

    private int RefuseProxy(ReadOnlySpan<byte> bytes)
    {
        // Reply in HTTP, because most clients of a load balancer are browsers. The reason is also logged.
        var reason = TrustedProxies.DescribeRefusal(Settings.Proxies, Connection, bytes);
        WebSocketWriter.WriteRefusal(Connection.Output, HttpRefusal.BadRequest(reason));
        Refuse(reason, ClientCount.RefusedOpening);
        return bytes.Length;
    }

    private int RefusePlain(ReadOnlySpan<byte> bytes)
    {
        const string TlsRequired = "this port requires TLS; use https:// or wss://";
        var isHealthCheck = false;
        if (OpeningDetector.Detect(bytes) == Opening.NeedMore || (_isHttp && !OpeningReader().TryReadHealth(bytes, out isHealthCheck)))
            return 0;
        if (isHealthCheck)
        {
            Refused(Answered);
            return bytes.Length;
        }

        if (_isHttp)
            WebSocketWriter.WriteRefusal(Connection.Output, HttpRefusal.BadRequest(TlsRequired));
        else
            HandshakeWriter.WriteRefusal(Connection.Output, "this port requires TLS; enable it in the client");
        Refuse(TlsRequired, ClientCount.RefusedTls);
        return bytes.Length;
    }

    private void HandleHandshake(Peer peer, ReadOnlySpan<byte> opening, string? proxyError)
    {
        _intent = takesHttp ? ExplainedRefusals.IntentOf(peer, opening) : ClientIntent.Connect;
        if (proxyError is not null)
        {
            Reject(peer, HttpRefusal.BadRequest(proxyError), ClientCount.RefusedOpening);
        }
        else if (_intent == ClientIntent.AskManager && Settings.IsWorker)
        {
            ExplainedRefusals.Write(Connection.Output, peer, ExplainedRefusals.NotAManagerPort);
            Refused(Answered);
        }
        else
        {
            AcquireSlot(peer, opening);
        }
    }

    private void AcquireSlot(Peer peer, ReadOnlySpan<byte> opening)
    {
        var from = slots.NewConnections is null ? null : ClientNetwork.Of(Connection.Remote.Address);
        if (from is not null && !slots.NewConnections!.TryAdmit(from, out var reason))
        {
            Reject(peer, HttpRefusal.TryLater(reason, Peer.RetryAfterSeconds), ClientCount.RefusedLimit);
            return;
        }

        _counted = slots.TryAcquire();
        if (!_counted)
        {
            if (from is not null)
                slots.NewConnections!.Withdraw(from);
            var full = $"this server is full: {slots.Limit} connections are open; ask a manager for another server or try again later";
            if (_intent == ClientIntent.Connect)
                peer.WriteFull(Connection.Output, full);
            else
                ExplainedRefusals.Write(Connection.Output, peer, HttpRefusal.TryLater(full, Peer.RetryAfterSeconds));
            Refuse($"all {slots.Limit} connection slots are in use", ClientCount.RefusedFull);
            slots.IdleProbe?.Start(slots, IdleConnectionProbe.Interval);
            return;
        }

        _from = from;
        if (peer is Peer.Negotiating negotiating && NeedsAllocation(negotiating))
            Allocate(new Allocating(negotiating, opening.ToArray()));
        else
            Admit(peer, opening);
    }

    // A worker that should get no new clients redirects too, so that a drain also moves clients that know only its URL.
    private bool NeedsAllocation(Peer peer) => !Settings.IsWorker
        || (peer.Lease is null && Settings.ClusterEndpoint is not null && (Settings.IsManager || Readiness.Of(Context.System).NotReadyReason is not null));

    private void Allocate(Allocating allocating)
    {
        if (!ActorRegistry.For(Context.System).TryGet<GatewayActor>(out var gateway))
        {
            Redirect(allocating, reply: null);
            return;
        }

        _allocating = allocating;
        Connection.PauseReading();

        var request = new AllocateRequest { Secure = MayUseTls(allocating.Peer.Request) };
        gateway.Tell(new GatewayCommands.AskAllocation(request) { From = Connection.Remote.Address.ToString() }, Self);
    }

    // A client that uses TLS must not be sent to a port without it, because its token would follow.
    private bool MayUseTls(NegotiateRequest request) => Connection.TlsOutcome is { IsEncrypted: true } || request.IsForwardedHttps || request.IsSchemeUnknown;

    private void Redirect(Allocating allocating, Reply? reply)
    {
        _allocating = null;
        if (Connection.IsClosing)
            return;
        var request = allocating.Peer.Request;
        var worker = reply is { IsDone: true } && AllocationReply.TryRead(reply, out var allocation, out _) ? allocation : null;
        if (worker?.Node == Settings.Node && Settings is { IsWorker: true, IsManager: true, Managers.Count: <= 1 })
        {
            // The client's URL leads here again. Among several managers, a load balancer might send its WebSocket to another one.
            Admit(allocating.Peer with { OwnLease = worker.Lease }, allocating.Opening);
        }
        else if (worker is not null)
        {
            request.WriteRedirect(Connection.Output, worker);
            EndNegotiation();
        }
        else if (Settings.IsWorker && Readiness.Of(Context.System).Verdict.Refusal is null)
        {
            // The client has reached a worker that can serve it, so it does not have to wait for an election.
            Admit(allocating.Peer, allocating.Opening);
        }
        else
        {
            var reason = $"No worker could be allocated: {reply?.Msg ?? "the leader is not known or did not answer"}.";
            if (request.IsSchemeUnknown && reply?.Code == FailureCode.NoCapacity)
                reason += SchemeHint;
            Reject(allocating.Peer, HttpRefusal.TryLater(reason, Peer.RetryAfterSeconds), ClientCount.RefusedLeaving);
        }
    }

    // The client connects immediately, and may need this slot.
    private void EndNegotiation()
    {
        ReleaseSlot();
        Refused(Answered);
    }

    private void Refuse(string reason, ClientCount why)
    {
        ReportRefusal(reason, why);
        Refused(reason);
    }

    private void ReleaseSlot()
    {
        if (_counted && _from is not null)
            slots.NewConnections!.Leave(_from);
        if (_counted)
            slots.Release();
        _counted = false;
    }
}
