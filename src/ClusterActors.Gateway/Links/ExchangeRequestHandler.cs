using Akka.Actor;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;
using ConnectionSettings = ClusterActors.Transport.Connections.ConnectionSettings;

namespace ClusterActors.Gateway.Links;

/// <summary>
/// Passes the exchange requests of an accepted link to this node's handler (PROTOCOL.md section 4.11), and writes the
/// replies as they complete. Reading continues meanwhile.
/// </summary>
/// <param name="exchange">Receives the requests; null if this node runs no handler.</param>
/// <param name="connection">The link's connection.</param>
/// <param name="maxMessageBytes">The size limit of a reply.</param>
internal sealed class ExchangeRequestHandler(IActorRef? exchange, Connection connection, int maxMessageBytes) : ILinkHandler
{
    private const int MaxPending = 64;

    private int _open;

    public bool IsBusy => _open > 0;

    /// <summary>Raises a connection's output limit so that it holds this many messages of the maximum size.</summary>
    public static ConnectionSettings Bounds(ConnectionSettings usual, int messages, int maxBytes) =>
        usual with { OutputLimit = (int)Math.Min(int.MaxValue, Math.Max(usual.OutputLimit, (long)messages * maxBytes)) };

    public bool TryReceive(Message message, IActorRef link)
    {
        if (message is not ExchangeRequest request)
            return false;
        Ask(request, link);
        return true;
    }

    public bool TryAnswer(object message)
    {
        if (message is not ExchangeLinkCommands.Answer answer)
            return false;
        Answer(answer);
        return true;
    }

    /// <summary>Forwards a request, or refuses it immediately.</summary>
    private void Ask(ExchangeRequest request, IActorRef self)
    {
        if (GetRefusal() is { } refusal)
        {
            connection.Output.WriteMessage(refusal with { Seq = request.Seq });
            return;
        }

        if (_open++ == 0)
            connection.Settings = Bounds(connection.Settings, MaxPending, maxMessageBytes);
        if (request is { Node: { } node, Address: { } address } && PeerAddress.Of(address, connection.Remote.Address) is { Port: > 0 } peer)
            exchange!.Tell(new ExchangeEvents.PeerConnected(node, new HostAndPort(peer.Ip, peer.Port)), self);
        exchange!.Tell(new ExchangeLinkEvents.RequestReceived(self, request.Node ?? connection.Remote.ToString(), request), self);
    }

    /// <summary>Writes a reply, unless the link is closing.</summary>
    private void Answer(ExchangeLinkCommands.Answer answer)
    {
        _open--;
        if (connection.IsClosing)
            return;
        var seq = answer.Request.Seq;
        if (answer.Reply.Answer is not { } content)
        {
            connection.Output.WriteMessage(Reply.Failed(answer.Reply.Code!, answer.Reply.Reason!) with { Seq = seq });
            return;
        }

        var size = connection.Output.WriteExchange(new ExchangeAnswer(content.Kind == MessageKind.Text, content.Payload) { Seq = seq }, maxMessageBytes);
        if (size > maxMessageBytes)
            connection.Output.WriteMessage(
                Reply.Failed(FailureCode.OutOfRange, $"the reply would have {size} bytes; the limit is {maxMessageBytes}") with { Seq = seq });
    }

    private Reply? GetRefusal() => exchange switch
    {
        null => Reply.Failed(FailureCode.UnknownAction, "this server runs no handler; send the request to a worker"),
        _ when _open >= MaxPending => Reply.Failed(FailureCode.NoCapacity, $"{MaxPending} requests of this link are already pending; wait for their replies"),
        _ => null,
    };
}
