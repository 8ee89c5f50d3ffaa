using System.Buffers;
using System.Globalization;
using Akka.Actor;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Actors.Gateway.Links;

/// <summary>
/// Carries the content that other servers hand over on an accepted link (PROTOCOL.md section 4.11) to the business code of this node, and the answers back
/// as they come. The link is read meanwhile.
/// </summary>
internal sealed class ExchangeRequestHandler(RequestContext context, Connection connection)
{
    private const int MostOpen = 64;

    private int _open;

    /// <summary>Whether answers are owed.</summary>
    public bool IsWaiting => _open > 0;

    /// <summary>Bounds of a connection on which so many answers may come at once.</summary>
    /// <param name="usual">Those of every connection.</param>
    /// <param name="messages">How many.</param>
    /// <param name="maxBytes">Most bytes of each.</param>
    public static ConnectionSettings Bounds(ConnectionSettings usual, int messages, int maxBytes) =>
        usual with { OutputLimit = (int)Math.Min(int.MaxValue, Math.Max(usual.OutputLimit, (long)messages * maxBytes)) };

    /// <summary>Takes a request; one that is not for here is answered at once.</summary>
    /// <param name="request">It.</param>
    /// <param name="self">The link's actor.</param>
    public void Ask(ExchangeRequest request, IActorRef self)
    {
        if (WhyNot() is { } refusal)
        {
            connection.Output.WriteMessage(refusal with { Seq = request.Seq });
            return;
        }

        if (_open++ == 0)
            connection.Settings = Bounds(connection.Settings, MostOpen, context.Settings.MaxMessageBytes);
        if (request is { Node: { } node, Address: { } address } && FarAddress.Of(address, connection.Remote.Address) is { Port: > 0 } peer)
            context.Exchange!.Tell(new ExchangeEvents.PeerConnected(node, new Configuration.HostAndPort(peer.Ip, peer.Port)), self);
        context.Exchange!.Tell(new ExchangeLinkEvents.Came(self, request.Node ?? connection.Remote.ToString(), request), self);
    }

    /// <summary>Writes an answer, unless the link is ending.</summary>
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
            connection.Output.WriteMessage(Reply.Failed(FailureCode.OutOfRange, $"the answer would have {size} bytes; a message has at most {limit}") with { Seq = seq });
    }

    private Reply? WhyNot() => context switch
    {
        { Exchange: null } => Reply.Failed(FailureCode.UnknownAction, "this server does no business work; send it to a worker"),
        _ when _open >= MostOpen => Reply.Failed(FailureCode.NoCapacity, $"{MostOpen} requests of this link wait for an answer already; wait for these first"),
        _ => null,
    };
}
