using System.Collections.Concurrent;
using ClusterActors.Replication.Disk;
using ClusterActors.Store.Log;
using ClusterActors.Store.Shared;

namespace ClusterActors.Replication.Engine;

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

    // Records that are not committed after this many segments are appended again, if that frees far more than it writes.
    private const int StuckAfterSegments = 4;
    private const int MinFreedPerRewritten = 4;

    // Rewriting blocks the loop, so the remaining stores wait for the next call.
    private const long RewriteBytesPerCall = 4 << 20;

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
        if (mayFlush
            && (!_deleted.IsEmpty || stores.Any(store => store.Entries.Applied.Sequence > store.Flushed && store.Log.FrameOf(store.Flushed + 1) < old)))
            BeginFlush(stores);
    }

    private static long FirstNeededFrame(EngineStore store) => store.Log.FrameOf(Math.Min(store.Needed, store.Flushed + 1));

    private static bool CanRewrite(EngineStore store) =>
        store.Needed > store.Flushed && store.Entries.Applied.Sequence == store.Flushed && store.Log.Index.TermAt(store.Flushed) is not null;

    private static long TailBytes(EngineStore store) => store.Log.BytesAfter(store.Flushed);

    private void TryDrop(EngineStore[] stores, long old)
    {
        try
        {
            RewriteStuck(stores);
            log.DropBefore(stores.Select(FirstNeededFrame).Append(old).Min());
        }
        catch (LogNoRoomException)
        {
            // The stores report the full disk. The next call tries again.
        }
    }

    // The stores are judged together. Otherwise the records that one appends would make those of the next look old, without end.
    private void RewriteStuck(EngineStore[] stores)
    {
        var kept = stores.Where(store => !CanRewrite(store)).Select(FirstNeededFrame).Append(log.StartOfNewest(StuckAfterSegments)).Min();
        var stuck = stores.Where(store => CanRewrite(store) && FirstNeededFrame(store) < kept).OrderBy(FirstNeededFrame).ToArray();
        if (stuck.Sum(TailBytes) * MinFreedPerRewritten >= log.BytesBefore(kept))
            return;
        var left = RewriteBytesPerCall;
        foreach (var store in stuck.TakeWhile(_ => left > 0))
        {
            left -= TailBytes(store);
            store.Log.RewriteAfter(store.Flushed);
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
