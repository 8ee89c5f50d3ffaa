using Akka.Actor;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Tls;

namespace ClusterActors.Gateway;

/// <summary>
/// An outbound connection to another server. Sends the handshake and reads the response (PROTOCOL.md section 1).
/// </summary>
/// <remarks>
/// <paramref name="peerName"/> names the peer in messages. <paramref name="dialer"/> receives <see cref="LinkEvents"/>.
/// </remarks>
internal abstract class DialedActor(Connection connection, GatewaySettings settings, HandshakeRequest request, string peerName, IActorRef dialer)
    : FramedActor(connection, settings)
{
    private string _end = "connection lost";
    private bool _awaitsProofReply;

    /// <summary>How far the handshake got.</summary>
    protected HandshakeOutcome Handshake { get; set; } = HandshakeOutcome.Unanswered;

    /// <summary>Why the connection closed.</summary>
    protected string End => EndReason ?? _end;

    protected override void PreStart()
    {
        // CshBBrain servers do not support TLS.
        Connection.Tls = Settings.Access.RequiresAuthentication && !request.IsCshBBrain ? TlsRole.Dialer.Instance : null;
        base.PreStart();
        HandshakeWriter.WriteRequest(Connection.Output, request);
        dialer.Tell(new LinkEvents.Started(Self));

        // An event loop may adopt the socket after the attempt has already failed. The link must not open then.
        Context.WatchWith(dialer, new CloseRequest(CloseCode.GoingAway, "this server is leaving"));
    }

    /// <inheritdoc cref="LinkEvents.Ended.Refusal"/>
    protected Reply? Refusal { get; set; }

    protected override void PostStop()
    {
        dialer.Tell(new LinkEvents.Ended(End, Handshake) { Refusal = Refusal, IsAway = HasPeerLeft });
        base.PostStop();
    }

    /// <summary>Notifies the dialer that the link is open.</summary>
    /// <remarks>With <paramref name="hasOwner"/>, another actor owns the link from now on, and it outlives the dialer.</remarks>
    protected void NotifyOpened(bool isCshBBrain, bool hasOwner)
    {
        if (hasOwner)
            Context.Unwatch(dialer);
        dialer.Tell(new LinkEvents.Opened(Self, isCshBBrain));
    }

    /// <summary>Handles a valid handshake response. Calls <see cref="TryOpen"/> or <see cref="FramedActor.Refused"/>.</summary>
    protected abstract void OnAnswered(HandshakeResponse response);

    /// <summary>A whole message has arrived on the open link; <paramref name="payload"/> is valid during the call.</summary>
    protected abstract void OnLinkFrame(FrameEventKind kind, ReadOnlySpan<byte> payload);

    /// <summary>
    /// Opens the link and authenticates this server, unless the peer fails to authenticate (PROTOCOL.md section 6).
    /// </summary>
    protected bool TryOpen(HandshakeResponse response)
    {
        if (Settings.Access.VerifyPeer(request, response, Settings.Node, Connection, out var proof, out var proven) is { } reason)
        {
            // The peer accepted the CshBBrain handshake but is not such a server. Request its proof on the next attempt.
            if (request.IsCshBBrain && !response.IsCshBBrain)
                Handshake = HandshakeOutcome.NotCshBBrain;
            Refused(reason);
            return false;
        }

        // A limit that was lowered for clients must not cut off the leader's placement table.
        BeginFrames(FrameRules.Link with { MaxMessageBytes = Math.Max(Settings.MaxMessageBytes, GatewaySettings.DefaultMaxMessageBytes) });
        _awaitsProofReply = proof is not null;
        if (proof is not null)
            Connection.Output.WriteMessage(proof);
        Track(proven);
        return true;
    }

    protected sealed override void OnFrame(FrameEventKind kind, ReadOnlySpan<byte> payload)
    {
        if (_awaitsProofReply)
            HandleProofReply(payload);
        else
            OnLinkFrame(kind, payload);
    }

    protected sealed override int OnOpening(ReadOnlySpan<byte> bytes)
    {
        var status = HandshakeResponseReader.TryRead(
            bytes, request, Settings.MaxHandshakeBytes, out var response, out var consumed, out var reason);
        if (status == ReadStatus.NeedMore)
            return 0;
        Handshake = status == ReadStatus.Violation && request.IsCshBBrain ? HandshakeOutcome.NotCshBBrain : HandshakeOutcome.Understood;
        if (status == ReadStatus.Violation)
            Refused(reason!);
        else
            OnAnswered(response!);
        return consumed;
    }

    protected override void OnOpeningRefused(bool late, string reason) => _end = late ? "the handshake was not answered in time" : reason;

    protected override void OnDisconnected(ConnectionEvents.Disconnected disconnected)
    {
        base.OnDisconnected(disconnected);
        _end = DisconnectDescription.Of(disconnected.End, peerName) ?? _end;
        if (Connection.TlsOutcome?.Failure is { } reason)
            _end = $"the TLS handshake failed ({reason}); security.secretFile must contain the same secret on both servers";

        // Do not retry with the CshBBrain handshake if the address cannot be a CshBBrain server of this fleet.
        if (Handshake == HandshakeOutcome.Unanswered && !Settings.Access.Knows(Connection.Remote.Address))
            Handshake = HandshakeOutcome.Understood;
    }

    private void HandleProofReply(ReadOnlySpan<byte> payload)
    {
        _awaitsProofReply = false;
        if (!MessageReader.TryRead(payload, out var message, out _) || message is not Reply { Seq: AccessKey.Seq } reply)
            CloseWith(CloseCode.ProtocolError, "the first reply must be to the authentication proof");
        else if (!reply.IsDone)
            CloseWith(CloseCode.PolicyViolation, $"{reply.Code}: {Wording.Quote(reply.Msg ?? "", Wording.SentenceCharacters)}");
    }
}
