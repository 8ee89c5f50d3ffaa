using ClusterActors.Actors;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Replicas;

/// <summary>Makes a replica's log match its primary's.</summary>
internal static class ReplicaLog
{
    /// <summary>
    /// Appends the records of a batch that the log lacks, and sets conflicting ones aside. The log must have the record
    /// before the batch.
    /// </summary>
    /// <returns>The file with the conflicting records; null if none of them is a write.</returns>
    /// <exception cref="StoreBrokenException">See <see cref="ThrowIfContradicted"/>.</exception>
    /// <exception cref="LogNoRoomException">There is no space for a new segment. Nothing was written.</exception>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public static string? Write(StoreDisk disk, ReplicaState state, LogTerm term, RecordGroup batch)
    {
        var log = disk.Log;
        var first = ReplicaRules.FirstNew(log.Index, batch.Terms.AsSpan(), batch.Last);
        if (first > batch.Last.Sequence)
            return null;
        var aside = first <= log.Index.Last.Sequence ? Cut(disk, state, term, first - 1) : null;
        log.Append(batch.From(first));
        return aside;
    }

    /// <summary>
    /// Moves the records after <paramref name="kept"/> to a file. They were not acknowledged unless a disk has gone back in
    /// time or a takeover was forced, but a replica cannot know that (rule B3).
    /// </summary>
    /// <inheritdoc cref="Write"/>
    public static string? Cut(StoreDisk disk, ReplicaState state, LogTerm term, long kept)
    {
        ThrowIfContradicted(state, term, kept);
        return disk.Log.CutAfter(
            kept, ReplicaRules.HasWritesAfter(disk.Log.Index, kept) ? $"{disk.Place.Directory}~{disk.Log.Index.Last.Term}.diverged" : null);
    }

    /// <summary>
    /// Checks that truncating after <paramref name="kept"/> loses no committed record. A forced primary may lack some. The
    /// old replica is then set aside, so that an operator can recover them.
    /// </summary>
    /// <exception cref="StoreBrokenException">The primary contradicts committed records.</exception>
    private static void ThrowIfContradicted(ReplicaState state, LogTerm term, long kept)
    {
        if (ReplicaRules.IsContradicted(state, kept))
            throw new StoreBrokenException(
                $"it has committed records through {state.Committed}, but the primary in term {term} has different records after {kept}");
    }
}
