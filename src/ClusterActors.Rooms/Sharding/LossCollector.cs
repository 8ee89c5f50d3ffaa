using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;

namespace ClusterActors.Rooms.Sharding;

/// <summary>Turns the events of the cluster and of Akka.Remote into <see cref="LossEvidence"/>. It belongs to a <see cref="RoomLinkActor"/>.</summary>
/// <param name="losses">The evidence.</param>
/// <param name="self">This worker.</param>
internal sealed class LossCollector(LossEvidence losses, Address self)
{
    // The workers with which a connection of Akka.Remote has failed since this one last connected to them.
    private readonly HashSet<Address> _disconnected = [];

    public void NoteStart() => losses.NoteNewMembership();

    /// <summary>A worker that leaves takes calls with it. The others drop their replies to this one until they know that it has joined.</summary>
    public void NoteMember(Member member)
    {
        if (member.HasRole(ShardedRooms.Role) && member.Status is not (MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up))
            losses.NoteForAll();
        else if (member.Address.Equals(self))
            losses.NoteConnected();

        if (member.Status == MemberStatus.Removed)
            _disconnected.Remove(member.Address);
    }

    public void NoteShard(ShardMoved moved)
    {
        if (moved.IsHandOff)
            losses.NoteForShard(moved.Shard);
        else
            losses.NoteNewHome(moved.Shard);
    }

    /// <summary>Notes an event of Akka.Remote's connection with another worker.</summary>
    /// <returns>Whether this worker has reconnected, which it must report to all others.</returns>
    /// <remarks>
    /// If a firewall has reset only this end, the peer's Akka.Remote replaces the connection without an event. The lost messages can also
    /// include the forwarded requests of any other worker.
    /// </remarks>
    public bool NoteAssociation(AssociationEvent change)
    {
        if (change is not AssociatedEvent)
        {
            losses.NoteForAll();
            _disconnected.Add(change.RemoteAddress);
            return false;
        }

        losses.NoteConnected();
        return !change.IsInbound && _disconnected.Remove(change.RemoteAddress);
    }

    /// <summary>Notes that Akka.Remote has dropped a batch. It drops further ones for a while.</summary>
    public void NoteDroppedBatch() => losses.NoteForAll();

    /// <summary>Notes a loss that is over: another worker has reported it, or a connection for calls has broken, and later calls wait for the next.</summary>
    public void NoteEarlierLoss() => losses.NoteConnected();
}
