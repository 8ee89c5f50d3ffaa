using Akka.Actor;
using ClusterActors.Core.Configuration;
using ClusterActors.Replication.Transfer;

namespace ClusterActors.Replication.Primaries;

/// <summary>The connection to a worker that holds, or will hold, a replica.</summary>
internal sealed class ReplicaConnection
{
    /// <summary>The link; <see cref="ActorRefs.Nobody"/> while disconnected.</summary>
    public IActorRef Link { get; set; } = ActorRefs.Nobody;

    /// <summary>The address of the dial in flight. The worker may have restarted on another one since.</summary>
    public HostAndPort? Dialing { get; set; }

    public bool IsDialing => Dialing is not null;

    /// <summary>The earliest time to dial again.</summary>
    public TimeSpan DialAt { get; set; }

    /// <summary>Whether the link is a channel of the shared link to that worker.</summary>
    public bool IsShared { get; set; }

    /// <summary>Until when the replica has a link of its own, because it needed too much at once; null otherwise.</summary>
    public TimeSpan? OwnLinkUntil { get; set; }

    /// <summary>The snapshot that is being sent, if any.</summary>
    public SnapshotSender? Snapshot { get; set; }

    /// <summary>Whether the replica's last reply said that it cannot write.</summary>
    public bool Rejects { get; set; }

    public void EndSnapshot()
    {
        Snapshot?.Dispose();
        Snapshot = null;
    }

    /// <summary>Resets the connection and abandons any snapshot.</summary>
    public void Clear()
    {
        EndSnapshot();
        Link = ActorRefs.Nobody;
        Dialing = null;
        IsShared = false;
    }
}
