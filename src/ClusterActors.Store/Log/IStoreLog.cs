namespace ClusterActors.Store.Log;

/// <summary>The records of one primary or replica, in a log of their own or in a shared one. <see cref="OriginLog"/> documents the members.</summary>
internal interface IStoreLog
{
    LogIndex Index { get; }

    /// <summary>The number of segments of the log that holds the records.</summary>
    int SegmentCount { get; }

    bool NeedsFile(int bytes);

    void Append(RecordGroup group);

    long Sync();

    RecordGroup? ReadFrom(long sequence, int maxBytes);

    /// <summary>Returns the batches from a sequence on that are in memory, as many as fit. It copies none of their records.</summary>
    List<RecordGroup> ReadCached(long sequence, int maxBytes);

    string? CutAfter(long sequence, string? setAside);
}

/// <summary>Reads whole ranges of an <see cref="IStoreLog"/>.</summary>
internal static class StoreLogs
{
    private const int ChunkBytes = 1024 * 1024;

    /// <summary>Returns all records after a sequence, in chunks.</summary>
    public static IEnumerable<RecordGroup> After(this IStoreLog log, long sequence)
    {
        while (log.ReadFrom(sequence + 1, ChunkBytes) is { } group)
        {
            yield return group;
            sequence = group.Last.Sequence;
        }
    }
}
