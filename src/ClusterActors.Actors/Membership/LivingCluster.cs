using Akka.Actor;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Membership;

/// <summary>
/// Holds this node's reply to the query for the running Akka.Cluster (PROTOCOL.md section 4.7). The membership actor writes
/// it, and connections read it directly.
/// </summary>
[EditorBrowsable(Never)]
public sealed class LivingCluster
{
    private ClusterAnswer _current = ClusterAnswer.None;
    private IActorRef? _roomSurveys;

    /// <summary>The reply to a request about rooms while this node is outside the cluster.</summary>
    internal static Reply NotAMember { get; } = Reply.Failed(
        FailureCode.Unreachable, "this server is not in the Akka.Cluster, so it cannot see rooms; it may still be joining, or akkaMember is off");

    /// <summary>Replies to requests about rooms; null while this node has no membership system.</summary>
    internal IActorRef? RoomSurveys
    {
        get => Volatile.Read(ref _roomSurveys);
        set => Volatile.Write(ref _roomSurveys, value);
    }

    /// <summary>The newest reply. It names no cluster before the first update, and on a node without membership.</summary>
    public ClusterAnswer Current
    {
        get => Volatile.Read(ref _current);
        set => Volatile.Write(ref _current, value);
    }
}
