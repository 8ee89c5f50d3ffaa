using System.Collections.Concurrent;
using ClusterActors.Store.Log;
using ClusterActors.Store.Shared;

namespace ClusterActors.Actors.Backup;

/// <summary>
/// Frees the engine's disk space. A segment of the shared log is deleted when the entries have been flushed past it and no store
/// needs it (rule B11). Used on the store loop.
/// </summary>
/// <param name="log">The log.</param>
/// <param name="entries">The entries.</param>
/// <param name="flush">Flushes the entries on another thread.</param>
internal sealed class LogTrimmer(SharedLog log, SharedEntries entries, BackgroundWork flush)
{
    // A replica that has just become the primary can then continue the log of another that lags a little.
    private const int KeptSegments = 2;

    // Records that are not committed after this many segments are appended again, if the log is far larger than they are.
    private const int StuckAfterSegments = 4;
    private const int StuckShare = 4;

    private readonly ConcurrentQueue<long> _deleted = new();
    private (EngineStore Store, long Applied)[] _flushing = [];

    /// <summary>Has the space of deleted entries freed soon. Thread-safe.</summary>
    public void Reclaim(long generation) => _deleted.Enqueue(generation);

    /// <summary>Takes the next step. One call starts a flush of the entries, and a later one deletes segments.</summary>
    /// <param name="stores">All stores.</param>
    /// <param name="mayFlush">Whether the disk has space for a flush. Otherwise the log is kept, so that the entries do not fail.</param>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void Trim(EngineStore[] stores, bool mayFlush)
    {
        // The newest durable mark must reach the disk on an idle worker too. A busy one writes it with its next sync.
        if (!log.IsSyncing && !log.HasUnsynced)
            log.Flush();
        if (flush.IsBusy)
            return;
        flush.ThrowIfFailed();
        foreach (var (store, applied) in _flushing)
            store.Flushed = applied;
        _flushing = [];

        var old = log.SegmentCount > KeptSegments ? log.StartOfNewest(KeptSegments) : 0;
        if (old > 0)
            TryDrop(stores, old);
        if (mayFlush && (!_deleted.IsEmpty || stores.Any(store => store.Entries.Applied.Sequence > store.Flushed && store.Log.FrameOf(store.Flushed + 1) < old)))
            BeginFlush(stores);
    }

    private static long FirstNeededFrame(EngineStore store) => store.Log.FrameOf(Math.Min(store.Needed, store.Flushed + 1));

    private void TryDrop(EngineStore[] stores, long old)
    {
        try
        {
            var (stuck, logBytes) = (log.StartOfNewest(StuckAfterSegments), log.Bytes);
            foreach (var store in stores.Where(store => store.Needed > store.Flushed && store.Entries.Applied.Sequence == store.Flushed && FirstNeededFrame(store) < stuck))
            {
                if (store.Log.Index.TermAt(store.Flushed) is not null && store.Log.BytesAfter(store.Flushed) * StuckShare < logBytes)
                    store.Log.RewriteAfter(store.Flushed);
            }

            log.DropBefore(stores.Select(FirstNeededFrame).Append(old).Min());
        }
        catch (LogNoRoomException)
        {
            // The stores report the full disk. The next call tries again.
        }
    }

    private void BeginFlush(EngineStore[] stores)
    {
        _flushing = [.. stores.Select(store => (store, store.Entries.Applied.Sequence))];
        flush.Begin(() =>
        {
            var deleted = _deleted.Count;
            entries.Flush();
            for (; deleted > 0 && _deleted.TryDequeue(out var generation); deleted--)
                entries.Reclaim(generation);
        });
    }
}
