using System.Globalization;
using Akka.Actor;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Gateway.Links;

/// <summary>
/// A link that this node dialed to exchange data with another worker (PROTOCOL.md section 4.11). After the handshake, it
/// sends the requests of the actor that owns it and returns the replies.
/// </summary>
internal sealed class ExchangeLinkActor : DialedActor
{
    private readonly string _to;
    private readonly IActorRef _owner;
    private bool _isOpenForOwner;
    private bool _hasSentAddress;
    private int _pendingReplies;

    public ExchangeLinkActor(Connection connection, GatewaySettings settings, ExchangeLinkCommands.Dial dial, IActorRef owner, IActorRef dialer)
        : base(connection, settings with { IdleTimeout = settings.LinkTimeout }, settings.ToPeer(NodeOf(dial)), "the peer", dialer)
    {
        _to = dial.To;
        _owner = owner;
    }

    /// <remarks>
    /// <paramref name="owner"/> receives <see cref="ExchangeLinkEvents"/>, with the peer's name from <paramref name="dial"/>.
    /// </remarks>
    public static Props Props(Connection connection, GatewaySettings settings, ExchangeLinkCommands.Dial dial, IActorRef owner, IActorRef dialer) =>
        Akka.Actor.Props.Create(() => new ExchangeLinkActor(connection, settings, dial, owner, dialer));

    // Shutdown waits for pending replies.
    protected override bool IsBusy => _pendingReplies > 0 && !State.HasPeerClosed;

    protected override bool ReadsWhileBusy => true;

    protected override void PreStart()
    {
        // What the handler sends while the node's clients are being closed still needs this link.
        Connection.EndLast();
        base.PreStart();
    }

    protected override void PostStop()
    {
        if (_isOpenForOwner && HasPeerLeft)
            _owner.Tell(new ExchangeEvents.PeerLeft(_to));
        if (_isOpenForOwner)
            _owner.Tell(new ExchangeLinkEvents.Ended(_to, Self, End));
        base.PostStop();
    }

    protected override void OnAnswered(HandshakeResponse response)
    {
        if (response.IsCshBBrain)
        {
            Refused("it is an existing CshBBrain (Java) server, which does not reply to an exchange");
            return;
        }

        if (!TryOpen(response))
            return;
        Connection.Settings = ExchangeRequestHandler.Bounds(Connection.Settings, ExchangeLinkCommands.Window, Settings.MaxMessageBytes);
        _isOpenForOwner = true;
        Context.WatchWith(_owner, new CloseRequest(CloseCode.GoingAway, "this server no longer uses the link", TimeSpan.Zero));
        NotifyOpened(isCshBBrain: false, hasOwner: true);
        _owner.Tell(new ExchangeLinkEvents.Opened(_to, Self));
    }

    protected override void OnLinkFrame(FrameEventKind kind, ReadOnlySpan<byte> payload)
    {
        var isRead = kind == FrameEventKind.Binary
            ? ExchangeCodec.TryReadBinary(payload, out var message, out _)
            : MessageReader.TryRead(payload, out message, out _);
        if (!isRead || message is not (Reply or ExchangeAnswer))
            CloseWith(CloseCode.ProtocolError, "only replies are expected on this link");
        else if (long.TryParse(message.Seq, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            HandleAnswer(number, message);
    }

    protected override void OnMessage(object message)
    {
        switch (message)
        {
            case ExchangeLinkCommands.Send send:
                Send(send);
                break;
            case ExchangeLinkCommands.Ask ask:
                Ask(ask.Action);
                break;
            case ExchangeLinkCommands.Close:
                CloseWith(CloseCode.Normal, "the link is no longer needed");
                break;
            default:
                base.OnMessage(message);
                break;
        }
    }

    private static string? NodeOf(ExchangeLinkCommands.Dial dial) => HostAndPort.TryParse(dial.To, out var named) && named == dial.Address ? null : dial.To;

    private static ExchangeReply ToReply(Message message)
    {
        if (message is Reply { IsDone: false } failed)
            return ExchangeReply.Failed(failed.Code!, failed.Msg!);
        var answer = message as ExchangeAnswer ?? ExchangeCodec.ToAnswer((Reply)message);
        return ExchangeReply.Of(new ExchangeMessage(answer.IsText ? MessageKind.Text : MessageKind.Binary, answer.Content));
    }

    private void HandleAnswer(long number, Message message)
    {
        _pendingReplies--;
        _owner.Tell(new ExchangeLinkEvents.Answered(_to, number, ToReply(message)), Self);
        CloseWhenIdle();
    }

    private void Ask(int action)
    {
        if (Connection.IsClosing || State.HasPeerClosed)
            return;
        _pendingReplies++;
        Connection.Output.WriteMessage(new FeatureRequest(action, []) { Seq = "0" });
    }

    private void Send(ExchangeLinkCommands.Send send)
    {
        if (Connection.IsClosing || State.HasPeerClosed)
        {
            Answer(send, FailureCode.Unreachable, "the link is being closed; it was not sent");
            return;
        }

        // With the address, the peer can dial back while no manager is running.
        var address = send.Request.Stream != 0 && !_hasSentAddress ? Settings.ToPeer().Host : null;
        var request = send.Request with { Seq = send.Number.ToString(CultureInfo.InvariantCulture), Address = address };
        var size = Connection.Output.WriteExchange(request, Settings.MaxMessageBytes);
        if (size <= Settings.MaxMessageBytes)
        {
            _pendingReplies++;
            _hasSentAddress |= address is not null;
            return;
        }

        Answer(
            send, FailureCode.OutOfRange, $"the message would have {size} bytes; the limit is {Settings.MaxMessageBytes} (connection.maxMessageBytes)");
    }

    private void Answer(ExchangeLinkCommands.Send send, string code, string reason) =>
        _owner.Tell(new ExchangeLinkEvents.Answered(_to, send.Number, ExchangeReply.Failed(code, reason)), Self);
}
