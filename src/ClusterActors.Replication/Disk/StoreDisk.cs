using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Disk;

/// <summary>
/// The open store of a primary or a replica: the log, which is the source of truth, and the entries built from its committed
/// records. Only reads of the entries are thread-safe. Every method blocks on the disk.
/// </summary>
internal abstract class StoreDisk(StorePlace place, StoreMetadata file, IStoreLog log, EntryStore entries, BackgroundWork applier) : IDisposable
{
    private const int ApplyBytes = 4 * 1024 * 1024;
    private const int PieceBytes = 128 * 1024;
    private const int MaxUnappliedBytes = 4 * PieceBytes;

    private long _unapplied;

    public StorePlace Place => place;

    /// <summary>The store's metadata.</summary>
    public StoreMetadata File { get; private set; } = file;

    public IStoreLog Log => log;

    /// <summary>The committed records that have been applied.</summary>
    public EntryStore Entries => entries;

    /// <summary>Updates the entries on another thread, because RocksDB may block. Nothing else may change them while it is busy.</summary>
    public BackgroundWork Applier => applier;

    protected abstract SpaceReclaimer Reclaimer { get; }

    /// <summary>Checks that a log continues the entries.</summary>
    /// <exception cref="StoreBrokenException">It does not.</exception>
    public static void CheckConsistent(LogIndex index, LogPoint applied)
    {
        if (applied.Sequence < index.Base.Sequence)
        {
            throw new StoreBrokenException(
                $"the entries include records through {applied.Sequence}, but the log starts after {index.Base.Sequence}; the records in between are missing");
        }

        if (applied.Sequence > index.Base.Sequence && index.TermAt(applied.Sequence) != applied.Term)
            throw new StoreBrokenException($"the entries come from another log: their last record is {applied}, which this log does not have");
    }

    /// <summary>Replaces the metadata durably.</summary>
    /// <exception cref="IOException">The write failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public void Save(StoreMetadata metadata)
    {
        Write(metadata);
        File = metadata;
    }

    /// <summary>Has the log synced together with that of other stores, once the pending output is sent.</summary>
    /// <param name="synced">Called afterwards on the store's thread, where <see cref="CheckSynced"/> reports a failure.</param>
    /// <returns>False if the store has a log of its own, which the caller must sync.</returns>
    public virtual bool SyncWithOthers(Action synced) => false;

    /// <exception cref="IOException">A sync with other stores has failed. The state of the log on disk is unknown.</exception>
    public virtual void CheckSynced()
    {
    }

    /// <summary>Applies the log through a committed record.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    /// <exception cref="LogDamagedException">A log record is corrupt.</exception>
    public void ApplyThrough(long committed)
    {
        if (Entries.Applied.Sequence >= committed)
            return;
        Applier.Wait();
        while (Entries.Applied.Sequence < committed && ReadUnapplied(committed) is [_, ..] batches)
            Entries.Apply(batches);
        Evict(Entries.Applied.Sequence);
    }

    /// <summary>
    /// Applies a replica's log in small pieces on another thread, so that the primary does not wait. If applying lags, this
    /// blocks briefly and often, because one long pause would look like a lost replica.
    /// </summary>
    /// <param name="committed">The last committed record.</param>
    /// <param name="written">Bytes appended to the log since the last call.</param>
    /// <inheritdoc cref="ApplyThrough"/>
    public void ApplyIfBacklogged(long committed, long written)
    {
        _unapplied += written;
        if (_unapplied >= MaxUnappliedBytes)
            ApplyThrough(committed);
        else if (_unapplied < PieceBytes || Applier.IsBusy)
            return;
        else
            BeginToApply(committed);
        _unapplied = 0;
    }

    /// <summary>Starts to apply the next committed records on another thread, unless that is busy.</summary>
    /// <inheritdoc cref="ApplyThrough"/>
    public void BeginToApply(long committed)
    {
        if (Applier.IsBusy || Entries.Applied.Sequence >= committed || ReadUnapplied(committed) is not [.., var last] batches)
            return;
        Applier.Begin(() => Entries.Apply(batches));
        Evict(last.Last.Sequence);
        _unapplied = 0;
    }

    /// <summary>Frees the log's cached copies of the records through a sequence. They can still be read from the disk.</summary>
    public virtual void Evict(long sequence)
    {
    }

    /// <summary>Lets go of the records that the entries have flushed and that no replica or reader needs. Call it periodically.</summary>
    /// <param name="needed">The first record that a replica or reader needs.</param>
    /// <param name="free">Free bytes on the disk. If they are too few for a flush, the log is kept so that the store does
    /// not fail.</param>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public abstract void DropBefore(long needed, long free);

    /// <summary>Starts to free the space of the entries that were removed so far. Call it while the disk is full.</summary>
    /// <param name="freeBytes">Returns the free bytes on the disk of a directory.</param>
    /// <param name="reserveBytes">The setting <c>store.reserve</c>.</param>
    /// <param name="logger">Receives the result.</param>
    /// <exception cref="IOException">The disk failed.</exception>
    public void ReclaimSpace(Func<string, long> freeBytes, long reserveBytes, ILoggingAdapter logger)
    {
        Applier.Wait();
        Reclaimer.Start(freeBytes, SpaceReclaimer.MinFreeBytes(reserveBytes, Place), logger);
    }

    /// <summary>
    /// Deletes the store, because its data is now elsewhere. Records that the entries do not include are saved beside it:
    /// the last ones may be unacknowledged and exist nowhere else.
    /// </summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void Remove(string origin, ILoggingAdapter logger)
    {
        var applied = Entries.Applied.Sequence;
        var last = Log.Index.Last;
        if (ReplicaRules.HasWritesAfter(Log.Index, applied))
        {
            var aside = Log.CutAfter(applied, $"{Place.Directory}~{last.Term}.unacknowledged");
            logger.Warning(
                "Deleting the data of {Origin} on this node. Its last records, {First} to {Last}, may include unacknowledged writes and are saved in {File}",
                origin, applied + 1, last.Sequence, aside);
        }

        Delete();
    }

    /// <summary>Closes and deletes the store.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public abstract void Delete();

    /// <inheritdoc/>
    public abstract void Dispose();

    protected abstract void Write(StoreMetadata file);

    /// <summary>Returns the next records to apply, at most through a committed one that is not applied.</summary>
    private List<RecordGroup> ReadUnapplied(long committed)
    {
        var first = Entries.Applied.Sequence + 1;
        var batches = Log.ReadCached(first, ApplyBytes);
        if (batches.Count == 0 && Log.ReadFrom(first, ApplyBytes) is { } read)
            batches.Add(read);
        batches.RemoveAll(batch => batch.First.Sequence > committed);
        if (batches.Count > 0)
            batches[^1] = batches[^1].Through(committed);
        return batches;
    }
}
