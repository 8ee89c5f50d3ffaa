using ClusterActors.Core;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Replicas;
using ClusterActors.Replication.Stores;

namespace ClusterActors.Backup.LocalStores;

/// <summary>Checks the orders of an operator or the leader against what this worker has of a local store.</summary>
internal static class OrderChecks
{
    /// <summary>Returns why an order cannot begin, or null.</summary>
    public static string? RefusalOf(ServerCommand.Backup order, string origin, HeldStore held, StoreOptions options, CustodyStores custody, KnownPeers known)
    {
        var (node, isServed) = (options.Node, options.Origins.IsPrimary(options.Node, origin));

        // A fenced primary counts as the primary until it has read the register, although its successor may serve by then.
        var isMovingAway = origin == node && held.IsDemoted;
        return order.What switch
        {
            _ when !NodeFolder.IsNode(origin) => $"origin must be a node id: {NodeFolder.Allowed}",
            _ when held.Ending is not null => $"{node} is closing the store of {origin}; try again in a moment",
            BackupOrder.Scrub when !isServed && !custody.Status.IsPrimary(node, origin) =>
                $"{node} is not the primary of {origin}; 'backup status' shows which worker is",
            BackupOrder.Restore or BackupOrder.Adopt when isServed && !isMovingAway => $"{node} is already the primary of {origin}",
            BackupOrder.Keep or BackupOrder.Adopt when !order.Force && EarlierStore.IsReported(options.Origins, origin) =>
                $"{node} has older data of {origin}, which a takeover would delete; 'backup status' shows what you can do",
            BackupOrder.Keep when held.Primary is not null => $"{node} already has the store of {origin}",

            // Only the leader has lost that primary. Custody would take the store away from its clients.
            BackupOrder.Keep when held.Feed is { EndedAt: null } feed && !known.Live.Any(peer => peer.Node == feed.Node) =>
                $"{feed.Node} still replicates {origin} to {node}",
            BackupOrder.Discard when !custody.Contains(origin) => $"{node} is not the custodian of {origin}",
            _ => null,
        };
    }
}
