using System.Buffers;
using System.Globalization;
using Akka.Actor;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Actors.Gateway.Links;

/// <summary>
/// Passes the exchange requests of an accepted link to this node's handler (PROTOCOL.md section 4.11), and writes the
/// replies as they complete. Reading continues meanwhile.
/// </summary>
internal sealed class ExchangeRequestHandler(RequestContext context, Connection connection)
{
    private const int MaxPending = 64;

    private int _open;

    /// <summary>Whether replies are pending.</summary>
    public bool IsWaiting => _open > 0;

    /// <summary>Raises a connection's output limit so that it holds this many messages of the maximum size.</summary>
    public static ConnectionSettings Bounds(ConnectionSettings usual, int messages, int maxBytes) =>
        usual with { OutputLimit = (int)Math.Min(int.MaxValue, Math.Max(usual.OutputLimit, (long)messages * maxBytes)) };

    /// <summary>Forwards a request, or refuses it immediately.</summary>
    public void Ask(ExchangeRequest request, IActorRef self)
    {
        if (WhyNot() is { } refusal)
        {
            connection.Output.WriteMessage(refusal with { Seq = request.Seq });
            return;
        }

        if (_open++ == 0)
            connection.Settings = Bounds(connection.Settings, MaxPending, context.Settings.MaxMessageBytes);
        if (request is { Node: { } node, Address: { } address } && PeerAddress.Of(address, connection.Remote.Address) is { Port: > 0 } peer)
            context.Exchange!.Tell(new ExchangeEvents.PeerConnected(node, new Configuration.HostAndPort(peer.Ip, peer.Port)), self);
        context.Exchange!.Tell(new ExchangeLinkEvents.Came(self, request.Node ?? connection.Remote.ToString(), request), self);
    }

    /// <summary>Writes a reply, unless the link is closing.</summary>
    public void Answer(ExchangeLinkCommands.Answer answer)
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

        var limit = context.Settings.MaxMessageBytes;
        var size = connection.Output.WriteExchange(new ExchangeAnswer(content.Kind == MessageKind.Text, content.Payload) { Seq = seq }, limit);
        if (size > limit)
            connection.Output.WriteMessage(Reply.Failed(FailureCode.OutOfRange, $"the reply would have {size} bytes; the limit is {limit}") with { Seq = seq });
    }

    private Reply? WhyNot() => context switch
    {
        { Exchange: null } => Reply.Failed(FailureCode.UnknownAction, "this server runs no handler; send the request to a worker"),
        _ when _open >= MaxPending => Reply.Failed(FailureCode.NoCapacity, $"{MaxPending} requests of this link are already pending; wait for their replies"),
        _ => null,
    };
}
