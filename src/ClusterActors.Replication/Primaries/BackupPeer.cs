using System.Collections.Immutable;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway;

namespace ClusterActors.Replication.Primaries;

/// <summary>Another worker that could hold a replica.</summary>
/// <param name="Node">Its node id.</param>
/// <param name="Address">Its cluster address.</param>
internal sealed record BackupPeer(string Node, HostAndPort Address)
{
    /// <summary>Whether it is leaving, so that it holds a replica only if no other worker can.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>Returns the workers in the leader's list that have a valid address.</summary>
    public static ImmutableArray<BackupPeer> Of(GatewayEvents.WorkersAnswered listed) =>
    [
        .. listed.Workers
            .Select(worker => HostAndPort.TryParse(worker.Address, out var address)
                ? new BackupPeer(worker.Node, address) { IsLeaving = worker.IsLeaving }
                : null)
            .OfType<BackupPeer>(),
    ];
}

/// <summary>Ranks workers as replicas of an origin.</summary>
internal static class BackupPeerOrder
{
    /// <summary>
    /// Uses rendezvous hashing, so that replicas spread over the fleet and few move when a worker joins or leaves. Workers
    /// on other machines come first, because processes on one machine fail together. Leaving workers come last.
    /// </summary>
    /// <param name="origin">The origin.</param>
    /// <param name="host">The host of its primary.</param>
    /// <param name="peers">The workers.</param>
    /// <param name="preferred">Workers that already have the data, best first. They come before other workers, but not before other machines.</param>
    public static ImmutableArray<string> Of(string origin, string host, IEnumerable<BackupPeer> peers, ImmutableArray<string> preferred)
    {
        var key = Rendezvous.Hash(origin);
        return
        [
            .. from peer in peers
               let preferredRank = preferred.IndexOf(peer.Node)
               orderby peer.IsLeaving, peer.Address.Host == host, preferredRank < 0, preferredRank, Rendezvous.Score(key, Rendezvous.Hash(peer.Node)) descending
               select peer.Node,
        ];
    }
}
