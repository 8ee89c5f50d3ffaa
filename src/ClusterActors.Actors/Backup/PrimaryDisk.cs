using Akka.Event;
using ClusterActors.Actors.Backup.Rules;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Files;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup;

/// <summary>
/// The store of an origin while it is open, at its owner or at a copy: the log, which is the truth, and the entries that it builds from what is
/// committed. One thread at a time but for reads of the entries; every method waits for the disk.
/// </summary>
internal sealed class PrimaryDisk : IDisposable
{
    private const int ApplyBytes = 4 * 1024 * 1024;
    private const int PieceBytes = 128 * 1024;
    private const int MostUnappliedBytes = 4 * PieceBytes;

    private readonly DurableFile _file;
    private readonly SpaceReclaimer _reclaimer;

    // Files of the log that were there when the last flush of the entries began, and still are.
    private int _segments;
    private bool _isFlushing;
    private long _unapplied;

    private PrimaryDisk(DiskPlan plan, PrimaryFile file, OriginLog log, EntryStore entries, bool isTorn = false)
    {
        IsTorn = isTorn;
        Plan = plan;
        _file = StoreFile.In(plan.Directory);
        File = file;
        Log = log;
        Entries = entries;
        Applier = new EntryApplier(entries);
        _reclaimer = new SpaceReclaimer(entries, plan.Directory);
    }

    /// <summary>Where it stands.</summary>
    public DiskPlan Plan { get; }

    /// <summary>
    /// Whether a torn end was cut when it was opened. As a rule nothing of that was ever acknowledged; if the disk has damaged the very last group since, it was, and
    /// the copies that had to have it still do.
    /// </summary>
    public bool IsTorn { get; }

    /// <summary>What it keeps about itself.</summary>
    public PrimaryFile File { get; private set; }

    /// <summary>Every record that was written and is still needed.</summary>
    public OriginLog Log { get; }

    /// <summary>What is committed, as far as it was applied.</summary>
    public EntryStore Entries { get; }

    /// <summary>Changes the entries beside the thread that writes the log.</summary>
    public EntryApplier Applier { get; }

    /// <summary>Opens what is there; everything found in the log is synced, and nothing of it applied.</summary>
    /// <returns><see langword="null"/> when there is nothing.</returns>
    /// <exception cref="StoreBrokenException">What is there cannot be believed; the message says what, where, and what can be done.</exception>
    /// <exception cref="IOException">The disk refused.</exception>
    /// <exception cref="UnauthorizedAccessException">The directory may not be used.</exception>
    public static PrimaryDisk? Open(DiskPlan plan, ILoggingAdapter log)
    {
        DirectoryMove.Discard(plan.Directory);
        if (!EntryStore.Exists(plan.Directory))
            return null;
        var file = Load(plan.Directory);
        var entries = OpenEntries(plan);
        OriginLog? records = null;
        try
        {
            (records, var isTorn) = OpenLog(plan, entries.Applied, log);
            CheckTogether(records.Index, entries.Applied);
            return new PrimaryDisk(plan, file, records, entries, isTorn);
        }
        catch
        {
            entries.Dispose();
            records?.Dispose();
            throw;
        }
    }

    /// <summary>Makes an empty store, which is there as a whole or not at all: one that has lost a part of itself is never taken for a new one.</summary>
    /// <exception cref="IOException">The disk refused.</exception>
    /// <exception cref="UnauthorizedAccessException">The directory may not be used.</exception>
    public static PrimaryDisk Create(DiskPlan plan, PrimaryFile file)
    {
        using var incoming = new IncomingStore(plan);
        incoming.EndEntries(LogPoint.Beginning);
        return incoming.Complete(file);
    }

    /// <summary>A store that was completed a moment ago.</summary>
    internal static PrimaryDisk Reopen(DiskPlan plan, PrimaryFile file) =>
        new(plan, file, ((LogOpening.Opened)OriginLog.Open(DiskPlan.LogIn(plan.Directory), plan.Log, 0)).Log, OpenEntries(plan));

    /// <summary>
    /// Creates another store, with its own id, that holds the applied entries and an empty log after them. On the same file
    /// system the entry files are hard links, so the time does not depend on their size. Does nothing if the store exists.
    /// </summary>
    /// <param name="target">Where the new store is created.</param>
    /// <exception cref="IOException">The disk failed.</exception>
    /// <exception cref="UnauthorizedAccessException">The directory is not writable.</exception>
    public void Seed(DiskPlan target)
    {
        DirectoryMove.Discard(target.Directory);
        if (EntryStore.Exists(target.Directory))
            return;
        Applier.Wait();
        var unfinished = DirectoryMove.UnfinishedOf(target.Directory);
        OriginLog.Create(DiskPlan.LogIn(unfinished), target.Log, Entries.Applied).Dispose();
        Entries.Checkpoint(DiskPlan.EntriesIn(unfinished));
        StoreFile.Save(StoreFile.In(unfinished), StoreFile.New());
        DirectoryMove.Finish(target.Directory);
    }

    /// <summary>Replaces what it keeps about itself, and returns when that is on the disk.</summary>
    /// <exception cref="IOException">It could not be written.</exception>
    /// <exception cref="UnauthorizedAccessException">It may not be written.</exception>
    public void Save(PrimaryFile file)
    {
        StoreFile.Save(_file, file);
        File = file;
    }

    /// <summary>Applies what the log has up to a committed record, as far as it has not been.</summary>
    /// <exception cref="IOException">The disk refused.</exception>
    /// <exception cref="LogDamagedException">A record that was whole is not any more.</exception>
    public void ApplyThrough(long committed)
    {
        if (Entries.Applied.Sequence < committed)
            Applier.Wait();
        while (Entries.Applied.Sequence < committed && Log.ReadFrom(Entries.Applied.Sequence + 1, ApplyBytes) is { } group)
            Entries.Apply(group.Through(committed));
    }

    /// <summary>
    /// The same for a copy, in which nobody reads: in pieces, and on another thread, so that the owner does not wait. Where that falls behind, the owner waits a
    /// little at a time; if it waited once for all of it, it would take the copy for lost.
    /// </summary>
    /// <param name="committed">The last record that is committed.</param>
    /// <param name="written">Bytes that went to the log since the last call.</param>
    /// <inheritdoc cref="ApplyThrough"/>
    public void KeepUpWith(long committed, long written)
    {
        _unapplied += written;
        if (_unapplied >= MostUnappliedBytes)
            ApplyThrough(committed);
        else if (_unapplied < PieceBytes || Applier.IsBusy)
            return;
        else if (Entries.Applied.Sequence < committed && Log.ReadFrom(Entries.Applied.Sequence + 1, ApplyBytes) is { } group)
            Applier.Begin([group.Through(committed)]);
        _unapplied = 0;
    }

    /// <summary>
    /// Deletes the files of the log that hold only what the entries have on the disk, and nobody else needs; to be called every now and then, also for the sake
    /// of <see cref="OriginLog.Flush"/>. One call has the entries flushed on another thread, while writes go on, and the next one deletes.
    /// </summary>
    /// <param name="needed">The first record that somebody else needs.</param>
    /// <param name="free">Free bytes on the disk. The entries take some to be written; without them the log stays as it is, rather than that the store fails.</param>
    /// <exception cref="IOException">The disk refused.</exception>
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

        _isFlushing = Log.SegmentCount > Math.Max(_segments, 1) && free >= Plan.MemoryBytes / 2;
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
        _reclaimer.Start(freeBytes, SpaceReclaimer.MinFreeBytes(reserveBytes, Plan), log);
    }

    /// <summary>
    /// Deletes it, since the data is somewhere else. What was not applied to the entries, or not yet on the disk there, is kept beside it: the last of it was perhaps
    /// never acknowledged, and is nowhere else.
    /// </summary>
    /// <param name="origin">Whose data it is.</param>
    /// <param name="log">Where that is noted.</param>
    /// <exception cref="IOException">The disk refused.</exception>
    public void Remove(string origin, ILoggingAdapter log)
    {
        var (applied, last) = (Entries.Applied.Sequence, Log.Index.Last);
        if (last.Sequence > applied)
        {
            var aside = Log.CutAfter(applied, $"{Plan.Directory}~{last.Term}.unacknowledged");
            log.Warning(
                "What this server has of {Origin} is given up; its last records, {First} to {Last}, of which some were perhaps never acknowledged, are kept in {File}",
                origin, applied + 1, last.Sequence, aside);
        }

        Dispose();
        DirectoryMove.Remove(Plan.Directory);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _reclaimer.Dispose();
        Applier.Dispose();
        Entries.Dispose();
        Log.Dispose();
    }

    private static PrimaryFile Load(string directory)
    {
        var file = StoreFile.In(directory);
        return StoreFile.Load(file) switch
        {
            Stored<PrimaryFile>.Found found => found.Value,
            Stored<PrimaryFile>.Damaged { Newer: { } newer } => throw newer,
            Stored<PrimaryFile>.Damaged damaged => throw new StoreBrokenException(
                $"{file.FilePath} cannot be used: {damaged.Reason}. It counts the starts of this store; without it nothing can be promised"),
            _ => throw new StoreBrokenException(
                $"{file.FilePath} is missing, and there is data beside it: bring the file back, or move {directory} away to begin with an empty store"),
        };
    }

    /// <summary>Entries that are not there at all are made again from the log, if that still reaches back to its beginning.</summary>
    private static EntryStore OpenEntries(DiskPlan plan)
    {
        var directory = DiskPlan.EntriesIn(plan.Directory);
        try
        {
            return EntryStore.Exists(directory) ? EntryStore.Open(directory, plan.Entries) : EntryStore.Create(directory, plan.Entries);
        }
        catch (EntriesDamagedException damage)
        {
            throw new StoreBrokenException($"{damage.Message}. Nothing is served from it");
        }
    }

    private static (OriginLog Log, bool IsTorn) OpenLog(DiskPlan plan, LogPoint applied, ILoggingAdapter log)
    {
        var directory = DiskPlan.LogIn(plan.Directory);
        switch (OriginLog.Open(directory, plan.Log, applied.Sequence))
        {
            case LogOpening.Opened opened:
                if (opened.Cut is { } cut)
                    log.Warning("The end of the log was torn by a crash and is cut: {Tail}", cut);
                return (opened.Log, opened.Cut is not null);
            case LogOpening.Damaged damaged:
                throw new StoreBrokenException($"{damaged.Damage}. What was acknowledged may be missing from there on; nothing is served from it");
            default:
                throw new StoreBrokenException(
                    $"there is no log in {directory}, and the store beside it had one: bring it back, or move {plan.Directory} away to begin with an empty store");
        }
    }

    private static void CheckTogether(LogIndex log, LogPoint applied)
    {
        if (applied.Sequence < log.Base.Sequence)
        {
            throw new StoreBrokenException(
                $"the entries have the records through {applied.Sequence}, and the log begins only behind {log.Base.Sequence}: what is between them is missing");
        }

        if (applied.Sequence > log.Base.Sequence && log.TermAt(applied.Sequence) != applied.Term)
            throw new StoreBrokenException($"the entries come from another log: their last record is {applied}, which this log does not have");
    }
}
