using Akka.Actor;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Registers;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Manager.Links;

/// <summary>Sends and receives the leadership messages of one link (PROTOCOL.md section 4.5).</summary>
/// <param name="authority">Receives incoming messages; null if this node takes no part in leadership.</param>
/// <param name="connection">The link's connection.</param>
/// <param name="accepted">Whether the peer dialed the link.</param>
internal sealed class LeadershipCodec(IActorRef? authority, Connection connection, bool accepted)
{
    public const int StatusAction = 69;

    // Messages to a peer that does not read are dropped. The protocol resends all of them.
    private const int MaxPendingBytes = 64 * 1024;

    // Distinguishes replies to these messages from command replies.
    private const string NotificationSeq = "authority";

    /// <summary>Sends a message if it is a leadership message.</summary>
    /// <param name="message">A message that the link's actor received.</param>
    /// <param name="isCshBBrain">Nothing is sent to a CshBBrain server. It would not reply, and the oldest versions fail at
    /// the frame after an unanswered one.</param>
    /// <returns>Whether it was a leadership message, even if it was dropped.</returns>
    public bool TrySend(object message, bool isCshBBrain)
    {
        Message? outgoing = message switch
        {
            PeerNotices.Notify { Message: RegisterReplicaRequest or RegisterReplicaReply } notify =>
                LeadershipMessageWriter.Write(notify.Message) with { Seq = NotificationSeq },
            PeerNotices.Notify notify => LeadershipMessageWriter.Write(notify.Message),
            PeerNotices.Introduce introduce => LeadershipMessageWriter.Write(introduce.OwnPeerStatus),
            PeerNotices.Announce announce => Move(announce),
            _ => null,
        };
        if (outgoing is null)
            return message is PeerNotices.Announce;
        if (isCshBBrain || connection.IsClosing || connection.PendingOutput >= MaxPendingBytes)
            return true;
        connection.Output.WriteMessage(outgoing);
        return true;
    }

    /// <summary>Forwards a received leadership message. Returns false for any other message.</summary>
    public bool TryHandle(Message message, IActorRef link)
    {
        switch (message)
        {
            case AuthorityNote note when authority is not null:
                HandleNote(note, link);
                return true;
            case AuthorityMove { Node: null } move when authority is not null:
                authority.Tell(new LeadershipEvents.Moved(new HostAndPort(move.Ip!, move.Port!.Value).ToString(), move.Epoch!.Value), link);
                connection.Output.WriteMessage(Reply.Done() with { Seq = move.Seq });
                return true;
            case Reply { Seq: NotificationSeq }:
                return true;
            default:
                return false;
        }
    }

    private static AuthorityMove? Move(PeerNotices.Announce announce) => HostAndPort.TryParse(announce.Leader, out var address)
        ? new AuthorityMove { Seq = NotificationSeq, Ip = address.Host, Port = address.Port, Epoch = announce.Epoch }
        : null;

    private void HandleNote(AuthorityNote note, IActorRef link)
    {
        string? reason;
        if (note.Action == StatusAction)
        {
            if (LeadershipMessageReader.ReadStatus(note, out reason) is { } status)
                authority!.Tell(new LeadershipEvents.StatusReceived(link, accepted, status), link);
        }
        else if (LeadershipMessageReader.Read(note, out reason) is { } message)
        {
            authority!.Tell(new LeadershipEvents.MessageReceived(link, message), link);
        }

        if (reason is not null)
            connection.Output.WriteMessage(Reply.Failed(FailureCode.BadRequest, reason) with { Seq = note.Seq });
    }
}
