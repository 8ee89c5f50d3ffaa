using Akka.Event;
using ClusterActors.Actors.Backup.Rules;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Files;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup;

/// <summary>
/// The open store of a primary or a replica: the log, which is the source of truth, and the entries built from its committed
/// records. Only reads of the entries are thread-safe. Every method blocks on the disk.
/// </summary>
internal sealed class StoreDisk : IDisposable
{
    private const int ApplyBytes = 4 * 1024 * 1024;
    private const int PieceBytes = 128 * 1024;
    private const int MaxUnappliedBytes = 4 * PieceBytes;

    private readonly DurableFile _file;
    private readonly SpaceReclaimer _reclaimer;

    // Log segments that existed when the last flush of the entries started, and still exist.
    private int _segments;
    private bool _isFlushing;
    private long _unapplied;

    private StoreDisk(StoreDiskOptions options, StoreMetadata file, OriginLog log, EntryStore entries)
    {
        Options = options;
        _file = StoreFile.In(options.Directory);
        File = file;
        Log = log;
        Entries = entries;
        Applier = new EntryApplier(entries);
        _reclaimer = new SpaceReclaimer(entries, options.Directory);
    }

    public StoreDiskOptions Options { get; }

    /// <summary>The store's metadata.</summary>
    public StoreMetadata File { get; private set; }

    public OriginLog Log { get; }

    /// <summary>The committed records that have been applied.</summary>
    public EntryStore Entries { get; }

    /// <summary>Updates the entries on a background thread.</summary>
    public EntryApplier Applier { get; }

    /// <summary>Opens an existing store. Syncs its log but applies nothing.</summary>
    /// <returns><see langword="null"/> if there is no store.</returns>
    /// <exception cref="StoreBrokenException">The store is damaged. The message gives the location and remedy.</exception>
    /// <exception cref="IOException">A disk operation failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static StoreDisk? Open(StoreDiskOptions options, ILoggingAdapter log)
    {
        DirectoryMove.Discard(options.Directory);
        if (!EntryStore.Exists(options.Directory))
            return null;
        var file = Load(options.Directory);
        var entries = OpenEntries(options);
        OriginLog? records = null;
        try
        {
            records = OpenLog(options, entries.Applied, log);
            CheckConsistent(records.Index, entries.Applied);
            return new StoreDisk(options, file, records, entries);
        }
        catch
        {
            entries.Dispose();
            records?.Dispose();
            throw;
        }
    }

    /// <summary>Creates an empty store atomically, so that a store with missing parts never passes for a new one.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static StoreDisk Create(StoreDiskOptions options, StoreMetadata file)
    {
        using var incoming = new IncomingStore(options);
        incoming.EndEntries(LogPoint.Beginning);
        return incoming.Complete(file);
    }

    /// <summary>Opens a store that was just completed.</summary>
    internal static StoreDisk Reopen(StoreDiskOptions options, StoreMetadata file) =>
        new(options, file, ((LogOpening.Opened)OriginLog.Open(StoreDiskOptions.LogIn(options.Directory), options.Log, 0)).Log, OpenEntries(options));

    /// <summary>
    /// Creates another store, with its own id, that holds the applied entries and an empty log after them. On the same file
    /// system the entry files are hard links, so the time does not depend on their size. Does nothing if the store exists.
    /// </summary>
    /// <param name="target">Where the new store is created.</param>
    /// <exception cref="IOException">The disk failed.</exception>
    /// <exception cref="UnauthorizedAccessException">The directory is not writable.</exception>
    public void Seed(StoreDiskOptions target)
    {
        DirectoryMove.Discard(target.Directory);
        if (EntryStore.Exists(target.Directory))
            return;
        Checkpoint(target);
        var unfinished = DirectoryMove.UnfinishedOf(target.Directory);
        OriginLog.Create(StoreDiskOptions.LogIn(unfinished), target.Log, Entries.Applied).Dispose();
        StoreFile.Save(StoreFile.In(unfinished), StoreFile.New());
        DirectoryMove.Finish(target.Directory);
    }

    /// <summary>Links the applied entries into the unfinished directory of another store.</summary>
    /// <inheritdoc cref="Seed"/>
    public void Checkpoint(StoreDiskOptions target)
    {
        Applier.Wait();
        DirectoryMove.Discard(target.Directory);
        var unfinished = DirectoryMove.UnfinishedOf(target.Directory);
        DirectorySync.Create(unfinished);
        Entries.Checkpoint(StoreDiskOptions.EntriesIn(unfinished));
    }

    /// <summary>Replaces the metadata durably.</summary>
    /// <exception cref="IOException">The write failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public void Save(StoreMetadata file)
    {
        StoreFile.Save(_file, file);
        File = file;
    }

    /// <summary>Applies the log through a committed record.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    /// <exception cref="LogDamagedException">A log record is corrupt.</exception>
    public void ApplyThrough(long committed)
    {
        if (Entries.Applied.Sequence < committed)
            Applier.Wait();
        while (Entries.Applied.Sequence < committed && Log.ReadFrom(Entries.Applied.Sequence + 1, ApplyBytes) is { } batch)
            Entries.Apply(batch.Through(committed));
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
        else if (Entries.Applied.Sequence < committed && Log.ReadFrom(Entries.Applied.Sequence + 1, ApplyBytes) is { } batch)
            Applier.Begin([batch.Through(committed)]);
        _unapplied = 0;
    }

    /// <summary>
    /// Deletes log segments that the entries have flushed and that no replica or reader needs. Call it periodically, also
    /// because it runs <see cref="OriginLog.Flush"/>. One call starts a background flush of the entries, and the next one
    /// deletes.
    /// </summary>
    /// <param name="needed">The first record that a replica or reader needs.</param>
    /// <param name="free">Free bytes on the disk. If they are too few for a flush, the log is kept so that the store does
    /// not fail.</param>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void DropBefore(long needed, long free)
    {
        Log.Flush();
        Applier.Wait();
        if (_isFlushing)
        {
            var before = Log.SegmentCount;
            Log.DropBefore(Math.Min(needed, Entries.Flushed.Sequence + 1));
            _segments -= before - Log.SegmentCount;
        }

        _isFlushing = Log.SegmentCount > Math.Max(_segments, 1) && free >= Options.MemoryBytes / 2;
        if (!_isFlushing)
            return;
        _segments = Log.SegmentCount;
        Applier.BeginFlush();
    }

    /// <summary>Starts to free the space of the entries that were removed so far. Call it while the disk is full.</summary>
    /// <param name="freeBytes">Returns the free bytes on the disk of a directory.</param>
    /// <param name="reserveBytes">The setting <c>store.reserve</c>.</param>
    /// <param name="log">Receives the result.</param>
    /// <exception cref="IOException">The disk failed.</exception>
    public void ReclaimSpace(Func<string, long> freeBytes, long reserveBytes, ILoggingAdapter log)
    {
        Applier.Wait();
        _reclaimer.Start(freeBytes, SpaceReclaimer.MinFreeBytes(reserveBytes, Options), log);
    }

    /// <summary>
    /// Deletes the store, because its data is now elsewhere. Records that the entries do not include are saved beside it:
    /// the last ones may be unacknowledged and exist nowhere else.
    /// </summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void Remove(string origin, ILoggingAdapter log)
    {
        var (applied, last) = (Entries.Applied.Sequence, Log.Index.Last);
        if (last.Sequence > applied)
        {
            var aside = Log.CutAfter(applied, $"{Options.Directory}~{last.Term}.unacknowledged");
            log.Warning(
                "Deleting the data of {Origin} on this server. Its last records, {First} to {Last}, may include unacknowledged writes and are saved in {File}",
                origin, applied + 1, last.Sequence, aside);
        }

        Dispose();
        DirectoryMove.Remove(Options.Directory);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _reclaimer.Dispose();
        Applier.Dispose();
        Entries.Dispose();
        Log.Dispose();
    }

    private static StoreMetadata Load(string directory)
    {
        var file = StoreFile.In(directory);
        return StoreFile.Load(file) switch
        {
            Stored<StoreMetadata>.Found found => found.Value,
            Stored<StoreMetadata>.Damaged { Newer: { } newer } => throw newer,
            Stored<StoreMetadata>.Damaged damaged => throw new StoreBrokenException(
                $"{file.FilePath} cannot be used: {damaged.Reason}. It records the store's term, so the store cannot be opened safely without it"),
            _ => throw new StoreBrokenException(
                $"{file.FilePath} is missing, but the directory contains data. Restore the file, or move {directory} away to start with an empty store"),
        };
    }

    /// <summary>Missing entries are rebuilt from the log, if it still has all records.</summary>
    private static EntryStore OpenEntries(StoreDiskOptions options)
    {
        var directory = StoreDiskOptions.EntriesIn(options.Directory);
        try
        {
            return EntryStore.Exists(directory) ? EntryStore.Open(directory, options.Entries) : EntryStore.Create(directory, options.Entries);
        }
        catch (EntriesDamagedException damage)
        {
            throw new StoreBrokenException($"{damage.Message}. The store is not served");
        }
    }

    private static OriginLog OpenLog(StoreDiskOptions options, LogPoint applied, ILoggingAdapter log)
    {
        var directory = StoreDiskOptions.LogIn(options.Directory);
        switch (OriginLog.Open(directory, options.Log, applied.Sequence))
        {
            case LogOpening.Opened opened:
                if (opened.Cut is { } cut)
                    log.Warning("The end of the log was torn by a crash and has been truncated: {Tail}", cut);
                return opened.Log;
            case LogOpening.Damaged damaged:
                throw new StoreBrokenException($"{damaged.Damage}. Acknowledged writes may be missing from there on, so the store is not served");
            default:
                throw new StoreBrokenException(
                    $"the store's log is missing from {directory}. Restore it, or move {options.Directory} away to start with an empty store");
        }
    }

    private static void CheckConsistent(LogIndex log, LogPoint applied)
    {
        if (applied.Sequence < log.Base.Sequence)
        {
            throw new StoreBrokenException(
                $"the entries include records through {applied.Sequence}, but the log starts after {log.Base.Sequence}; the records in between are missing");
        }

        if (applied.Sequence > log.Base.Sequence && log.TermAt(applied.Sequence) != applied.Term)
            throw new StoreBrokenException($"the entries come from another log: their last record is {applied}, which this log does not have");
    }
}
