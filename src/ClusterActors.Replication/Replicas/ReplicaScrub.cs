using ClusterActors.Protocol.Backup;
using ClusterActors.Replication.Transfer;
using ClusterActors.Store.Entries;

namespace ClusterActors.Replication.Replicas;

/// <summary>The replica's side of a scrub.</summary>
internal static class ReplicaScrub
{
    /// <summary>Compares a key range with the primary's hash. All ranges of one scrub use the same view.</summary>
    /// <returns>The reply, and a description of the damage or null.</returns>
    public static (BackupMessage.Scrubbed Answer, string? Damage) Compare(EntriesView view, string store, BackupMessage.Scrub scrub)
    {
        try
        {
            if (view.Applied != scrub.Point.ToLog())
                return (new BackupMessage.Scrubbed(store, view.Applied.ToPeer(), scrub.After, false, $"the replica is at {view.Applied}"), null);
            var range = view.HashRange(scrub.After.Span, scrub.Through.IsEmpty ? (ReadOnlyMemory<byte>?)null : scrub.Through);
            if (range.Hash == scrub.Hash && range.Count == scrub.Count)
                return (new BackupMessage.Scrubbed(store, scrub.Point, scrub.After, true, null), null);
            return Damaged(
                range.Count == scrub.Count ? "entries differ" : $"the replica has {range.Count} entries in the range, but the primary has {scrub.Count}");
        }
        catch (EntriesDamagedException damage)
        {
            return Damaged(damage.Message);
        }

        (BackupMessage.Scrubbed Answer, string? Damage) Damaged(string why) => (new BackupMessage.Scrubbed(store, scrub.Point, scrub.After, false, why), why);
    }
}
