using System.Collections.Immutable;
using ClusterActors.Replication.Primaries;

namespace ClusterActors.Backup.LocalStores;

/// <summary>The other workers, as the primaries of local stores should see them. Immutable; time is passed in.</summary>
internal sealed record KnownPeers
{
    public static KnownPeers None { get; } = new();

    /// <summary>The workers in the leader's last list.</summary>
    public ImmutableArray<BackupPeer> Live { get; private init; } = [];

    /// <summary>Whether all workers have had time to register.</summary>
    public bool IsSettled { get; private init; }

    /// <summary>While this worker waits to stop, the workers that are leaving too; otherwise null.</summary>
    public IReadOnlyList<string>? Leaving { get; init; }

    /// <summary>The workers that have recently dropped out of the list, and when.</summary>
    private ImmutableDictionary<BackupPeer, TimeSpan> Missing { get; init; } = ImmutableDictionary<BackupPeer, TimeSpan>.Empty;

    /// <summary>The ids of the workers that are listed, or were until recently.</summary>
    public IReadOnlyList<string> Remembered => [.. Live.Concat(Missing.Keys).Select(peer => peer.Node).Distinct()];

    /// <summary>Applies a new list. A worker that has dropped out is remembered for <paramref name="memory"/>.</summary>
    public KnownPeers With(ImmutableArray<BackupPeer> live, bool isSettled, TimeSpan memory, TimeSpan now)
    {
        var nodes = live.Select(peer => peer.Node).ToHashSet();
        var missing = Missing.Where(peer => now < peer.Value + memory).Concat(Live.Select(peer => KeyValuePair.Create(peer, now)));
        return this with { Live = live, IsSettled = isSettled, Missing = missing.Where(peer => !nodes.Contains(peer.Key.Node)).ToImmutableDictionary() };
    }

    /// <summary>Returns the message for a primary.</summary>
    /// <param name="isTakingOver">
    /// Whether the register does not name that primary yet. It then uses a leaving worker that already has the data, so that
    /// it starts quickly and with the promised replicas, and moves that replica afterwards.
    /// </param>
    public BackupEvents.BackupPeersKnown For(bool isTakingOver)
    {
        if (isTakingOver)
            return new([.. Live.Select(peer => peer with { IsLeaving = false })], IsSettled);
        if (Leaving is not { } leaving)
            return new(Live, IsSettled);

        // A primary waits for a missing worker before it replaces its replica. Listing it as leaving ends that wait.
        return new(
            [
                .. Live.Select(peer => peer with { IsLeaving = peer.IsLeaving || leaving.Contains(peer.Node) }),
                .. Missing.Keys.Select(peer => peer with { IsLeaving = true }),
            ],
            IsSettled: true)
        {
            MustConfirm = true,
        };
    }
}
