using ClusterActors.Core;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Files;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Disk;

/// <summary>An open store with a log, a RocksDB and an applying thread of its own.</summary>
internal sealed class DirectoryDisk : StoreDisk
{
    private readonly OriginLog _log;
    private readonly WorkThread _thread;
    private readonly SpaceReclaimer _reclaimer;

    // Log segments that the entries had reached when their last flush started, and that still exist.
    private int _segments;
    private bool _isFlushing;

    public DirectoryDisk(DirectoryPlace place, StoreMetadata file, OriginLog log, EntryStore entries)
        : this(place, file, log, entries, new WorkThread("entries"))
    {
    }

    private DirectoryDisk(DirectoryPlace place, StoreMetadata file, OriginLog log, EntryStore entries, WorkThread thread)
        : base(place, file, log, entries, new BackgroundWork(thread, new WakeUpEvent()))
    {
        _log = log;
        _thread = thread;
        _reclaimer = new SpaceReclaimer(entries, place.Directory);
    }

    protected override SpaceReclaimer Reclaimer => _reclaimer;

    /// <summary>
    /// Creates another store, with its own id, that holds the applied entries and an empty log after them. On the same file
    /// system the entry files are hard links, so the time does not depend on their size. Does nothing if the store exists.
    /// </summary>
    /// <param name="target">Where the new store is created.</param>
    /// <exception cref="IOException">The disk failed.</exception>
    /// <exception cref="UnauthorizedAccessException">The directory is not writable.</exception>
    public void Seed(DirectoryPlace target)
    {
        if (target.HasStore())
            return;
        Applier.Wait();
        var unfinished = DirectoryMove.UnfinishedOf(target.Directory);
        DirectorySync.Create(unfinished);
        Entries.Checkpoint(DirectoryPlace.EntriesIn(unfinished));
        OriginLog.Create(DirectoryPlace.LogIn(unfinished), target.Log, Entries.Applied).Dispose();
        StoreFile.Save(StoreFile.In(unfinished), StoreFile.New());
        DirectoryMove.Finish(target.Directory);
    }

    /// <remarks>It also runs <see cref="OriginLog.Flush"/>. One call starts a background flush of the entries, and the next one deletes.</remarks>
    public override void DropBefore(long needed, long free)
    {
        _log.Flush();
        Applier.Wait();
        if (_isFlushing)
        {
            var before = Log.SegmentCount;
            _log.DropBefore(Math.Min(needed, Entries.Flushed.Sequence + 1));
            _segments -= before - Log.SegmentCount;
        }

        _isFlushing = Log.SegmentCount > Math.Max(_segments, 1) && free >= Place.MemoryBytes / 2;
        if (!_isFlushing)
            return;
        _segments = _log.Segments.Count(segment => segment.First <= Entries.Applied.Sequence + 1);
        Applier.Begin(() => Entries.Flush());
    }

    public override void Delete()
    {
        Dispose();
        DirectoryMove.Remove(Place.Directory);
    }

    public override void Dispose()
    {
        _reclaimer.Dispose();
        Applier.WaitUntilIdle();
        _thread.End();
        Entries.Dispose();
        _log.Dispose();
    }

    protected override void Write(StoreMetadata file) => StoreFile.Save(StoreFile.In(Place.Directory), file);
}
