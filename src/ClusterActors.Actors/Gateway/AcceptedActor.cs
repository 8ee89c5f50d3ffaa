using Akka.Event;
using ClusterActors.Actors.Logs;
using ClusterActors.Actors.Telemetry;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Actors.Gateway;

/// <summary>A connection that somebody opened to one of our ports: reads the opening, keeps to the limit, answers or refuses.</summary>
/// <param name="connection">The connection.</param>
/// <param name="settings">Limits and times.</param>
/// <param name="places">How many may be open at once.</param>
/// <param name="takesHttp">Whether WebSocket clients are served here too (PROTOCOL.md section 7).</param>
internal abstract class AcceptedActor(Connection connection, GatewaySettings settings, ConnectionLimit places, bool takesHttp)
    : FramedActor(connection, settings)
{
    private const string Answered = "it asked for something else than a connection, and got it";

    private bool _counted;
    private ClientNetwork? _from;
    private bool _isHttp;
    private ClientIntent _intent;

    protected ILoggingAdapter Log { get; } = Context.GetPartLogger();

    /// <summary>What the answer says about who each side is, where the far end asked and there is a secret (PROTOCOL.md section 6).</summary>
    protected virtual AccessChallenge? Challenge => null;

    protected override void PreStart()
    {
        if (takesHttp)
            Settings.Proxies?.Prepare(Connection);
        base.PreStart();
    }

    protected override void PostStop()
    {
        GiveUpPlace();
        base.PostStop();
    }

    protected override void OnMessage(object message)
    {
        if (message is not RollCall.Begun call)
            base.OnMessage(message);
        else if (_counted && (call.Places == places || call.Places.Equals(_from)))
            AskSoon(RollCall.Silence, RollCall.Patience);
    }

    protected override void OnDisconnected(ConnectionEvents.Disconnected disconnected)
    {
        base.OnDisconnected(disconnected);
        if (takesHttp && !IsOpen && Connection.TlsOutcome?.Failure is { } failure)
            Refuse($"no agreement on TLS: {failure}", ClientCount.RefusedTls);
    }

    // Not only when the connection has ended, which takes its time where nobody answers.
    protected override void OnLost() => GiveUpPlace();

    /// <summary>The opening is good and a place is taken; called before the answer is written.</summary>
    protected abstract void OnAccepted(Peer peer);

    /// <summary>The opening is good and a place is taken: says whether the peer may stay, by <see cref="Accept"/> or <see cref="TurnAway"/>, now or later.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="opening">Its opening, valid during the call.</param>
    protected virtual void Judge(Peer peer, ReadOnlySpan<byte> opening) => Accept(peer);

    /// <summary>The connection is refused, which may be counted.</summary>
    protected virtual void OnRefused(ClientCount why)
    {
    }

    /// <summary>Answers the opening: frames follow.</summary>
    protected void Accept(Peer peer)
    {
        OnAccepted(peer);
        peer.WriteAccept(Connection.Output, Challenge);
        BeginFrames(peer.Rules(MaxMessageBytes));
    }

    /// <summary>Refuses a peer whose opening was good.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="refusal">The answer to a WebSocket client; a raw one gets its text.</param>
    /// <param name="why">As what it counts.</param>
    protected void TurnAway(Peer peer, HttpRefusal refusal, ClientCount why)
    {
        if (_intent == ClientIntent.Connect)
            peer.WriteRefusal(Connection.Output, refusal);
        else
            ExplainedRefusals.Write(Connection.Output, peer, refusal);
        Refuse(refusal.Text, why);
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
            // In plain text, by which TLS libraries know a port that does not speak it.
            const string SpeaksNoTls = "it begins with TLS (wss:// or https://), which this port does not speak; use ws:// or http://, or give it a certificate (tls.certificate)";
            HandshakeWriter.WriteRefusal(Connection.Output, SpeaksNoTls);
            Refuse(SpeaksNoTls, ClientCount.RefusedTls);
            return bytes.Length;
        }

        var status = OpeningReader().TryRead(bytes, out var peer, out var consumed, out var reason);
        if (status == ReadStatus.NeedMore)
            return 0;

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
        if (!_isHttp)
            HandshakeWriter.WriteRefusal(Connection.Output, reason);
        else if (late)
            WebSocketWriter.WriteRefusal(Connection.Output, new HttpRefusal(408, "Request Timeout", reason));
        else
            WebSocketWriter.WriteRefusal(Connection.Output, new HttpRefusal(503, "Service Unavailable", reason));
    }

    private PeerReader OpeningReader() => new(Settings, Connection.LocalPort, takesHttp ? Readiness.Of(Context.System) : null, Connection.Output);

    private int RefuseProxy(ReadOnlySpan<byte> bytes)
    {
        // Most clients behind a load balancer are browsers, and all others read it in the log.
        var reason = TrustedProxies.WhyNot(Settings.Proxies, Connection, bytes);
        WebSocketWriter.WriteRefusal(Connection.Output, HttpRefusal.BadRequest(reason));
        Refuse(reason, ClientCount.RefusedOpening);
        return bytes.Length;
    }

    private int RefusePlain(ReadOnlySpan<byte> bytes)
    {
        const string SpeaksTls = "this port speaks TLS, use https:// or wss://";
        var isHealthCheck = false;
        if (OpeningDetector.Detect(bytes) == Opening.NeedMore || (_isHttp && !OpeningReader().TryReadHealth(bytes, out isHealthCheck)))
            return 0;
        if (isHealthCheck)
        {
            Refused(Answered);
            return bytes.Length;
        }

        if (_isHttp)
            WebSocketWriter.WriteRefusal(Connection.Output, HttpRefusal.BadRequest(SpeaksTls));
        else
            HandshakeWriter.WriteRefusal(Connection.Output, "this port speaks TLS, connect with it");
        Refuse(SpeaksTls, ClientCount.RefusedTls);
        return bytes.Length;
    }

    private void HandleHandshake(Peer peer, ReadOnlySpan<byte> opening, string? proxyError)
    {
        _intent = takesHttp ? ExplainedRefusals.IntentOf(peer, opening) : ClientIntent.Connect;
        if (proxyError is not null)
        {
            TurnAway(peer, HttpRefusal.BadRequest(proxyError), ClientCount.RefusedOpening);
        }
        else if (_intent == ClientIntent.AskManager && Settings.IsWorker)
        {
            ExplainedRefusals.Write(Connection.Output, peer, ExplainedRefusals.NotAManagerPort);
            Refused(Answered);
        }
        else
        {
            TakePlace(peer, opening);
        }
    }

    private void TakePlace(Peer peer, ReadOnlySpan<byte> opening)
    {
        var from = places.Newcomers is null ? null : ClientNetwork.Of(Connection.Remote.Address);
        if (from is not null && !places.Newcomers!.TryAdmit(from, out var reason))
        {
            TurnAway(peer, HttpRefusal.TryLater(reason, Peer.RetryAfterSeconds), ClientCount.RefusedLimit);
            return;
        }

        _counted = places.TryAcquire();
        if (!_counted)
        {
            if (from is not null)
                places.Newcomers!.Withdraw(from);
            var full = $"this server is full: {places.Limit} connections are open; ask a manager for another one or come back later";
            if (_intent == ClientIntent.Connect)
                peer.WriteFull(Connection.Output, full);
            else
                ExplainedRefusals.Write(Connection.Output, peer, HttpRefusal.TryLater(full, Peer.RetryAfterSeconds));
            Refuse($"all {places.Limit} places are taken", ClientCount.RefusedFull);
            places.RollCall?.Start(places, RollCall.Interval);
            return;
        }

        _from = from;
        Judge(peer, opening);
    }

    private void Refuse(string reason, ClientCount why)
    {
        OnRefused(why);
        const string Line = "Refused a connection from {Remote} to port {Port}: {Reason}";
        LogThrottle.Of(Context.System).Log(Log, LogLevel.InfoLevel, $"{Connection.LocalPort} {reason}", Line, Connection.Remote, Connection.LocalPort, reason);
        Refused(reason);
    }

    private void GiveUpPlace()
    {
        if (_counted && _from is not null)
            places.Newcomers!.Leave(_from);
        if (_counted)
            places.Release();
        _counted = false;
    }
}
