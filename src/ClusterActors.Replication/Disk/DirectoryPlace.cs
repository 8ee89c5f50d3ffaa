using System.Text.RegularExpressions;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Core.Hosting;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Files;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Disk;

/// <summary>
/// A directory that holds one store: <c>origin.json</c>, a log and a RocksDB. Local stores are kept like this, as are partitions stored by 0.7.
/// </summary>
internal sealed partial record DirectoryPlace(string Directory, long SegmentBytes, long MemoryBytes) : StorePlace(Directory, SegmentBytes, MemoryBytes)
{
    private sealed class Incoming(DirectoryPlace place, string unfinished) : IncomingStore(EntryStore.Create(EntriesIn(unfinished), place.Entries))
    {
        private OriginLog? _log;

        public override StoreDisk Complete(StoreMetadata file)
        {
            _log!.Sync();
            Dispose();
            StoreFile.Save(StoreFile.In(unfinished), file);
            DirectoryMove.Finish(place.Directory);
            return place.Open(NoLogger.Instance)!;
        }

        public override void Dispose()
        {
            Entries.Dispose();
            _log?.Dispose();
        }

        protected override void BeginLog(LogPoint after) => _log = OriginLog.Create(LogIn(unfinished), place.Log, after);

        protected override void Write(RecordGroup batch) => _log!.Append(batch);
    }

    public LogOptions Log => new() { SegmentBytes = SegmentBytes };

    private EntriesOptions Entries => new() { BlockCacheBytes = MemoryBytes / 2, WriteBufferBytes = MemoryBytes / 4 };

    /// <summary>Whether there is a store, after cleaning up what a crash left here.</summary>
    public bool HasStore()
    {
        DirectoryMove.Discard(Directory);
        return EntryStore.Exists(Directory);
    }

    public static string LogIn(string directory) => Path.Combine(directory, "log");

    public static string EntriesIn(string directory) => Path.Combine(directory, "entries");

    /// <summary>Checks that the process may read the store in a directory, if there is one. Other files in it do not matter.</summary>
    /// <exception cref="StartupException">It may not.</exception>
    public static void CheckAccess(string directory)
    {
        NodeFolderAccess.CheckFile(StoreFile.In(directory).FilePath);
        NodeFolderAccess.CheckDirectory(LogIn(directory), name => name.EndsWith(".log", StringComparison.Ordinal));
        NodeFolderAccess.CheckDirectory(EntriesIn(directory), EntryFiles().IsMatch);
    }

    [GeneratedRegex(@"^(CURRENT|MANIFEST-[0-9]+|[0-9]+\.sst)$")]
    private static partial Regex EntryFiles();

    public override StoreDisk? Open(ILoggingAdapter log)
    {
        if (!HasStore())
            return null;
        var file = Load();
        var entries = OpenEntries();
        OriginLog? records = null;
        try
        {
            records = OpenLog(entries.Applied, log);
            StoreDisk.CheckConsistent(records.Index, entries.Applied);
            return new DirectoryDisk(this, file, records, entries);
        }
        catch
        {
            entries.Dispose();
            records?.Dispose();
            throw;
        }
    }

    public override IncomingStore Receive()
    {
        DirectoryMove.Discard(Directory);
        return new Incoming(this, DirectoryMove.UnfinishedOf(Directory));
    }

    public override string SetAside() => DirectoryMove.SetAside(Directory);

    /// <summary>Missing entries are rebuilt from the log, if it still has all records.</summary>
    public EntryStore OpenEntries()
    {
        var directory = EntriesIn(Directory);
        try
        {
            return EntryStore.Exists(directory) ? EntryStore.Open(directory, Entries) : EntryStore.Create(directory, Entries);
        }
        catch (EntriesDamagedException damage)
        {
            throw new StoreBrokenException($"{damage.Message}. The store is not served");
        }
    }

    /// <summary>Opens the entries without changing a file; null if there are none.</summary>
    /// <exception cref="EntriesDamagedException">A file is corrupt or missing.</exception>
    public EntryStore? InspectEntries() => EntryStore.Exists(EntriesIn(Directory))
        ? EntryStore.Open(EntriesIn(Directory), Entries with { IsReadOnly = true, VerifyAtOpen = false })
        : null;

    /// <summary>Opens the log, which must reach the last applied record.</summary>
    public OriginLog OpenLog(LogPoint applied, ILoggingAdapter log)
    {
        var directory = LogIn(Directory);
        var opened = OriginLog.Open(directory, Log, applied.Sequence) switch
        {
            LogOpening.Opened found => found,
            LogOpening.Damaged damaged =>
                throw new StoreBrokenException($"{damaged.Damage}. Acknowledged writes may be missing from there on, so the store is not served"),
            LogOpening.Missing => throw new StoreBrokenException(
                $"the store's log is missing from {directory}. Restore it, or move {Directory} away to start with an empty store"),
        };
        if (opened.Cut is { } cut)
            log.Warning("The end of the log was torn by a crash and has been truncated: {Tail}", cut);
        return opened.Log;
    }

    private StoreMetadata Load()
    {
        var file = StoreFile.In(Directory);
        return StoreFile.Load(file) switch
        {
            Stored<StoreMetadata>.Found found => found.Value,
            Stored<StoreMetadata>.Damaged { Newer: { } newer } => throw newer,
            Stored<StoreMetadata>.Damaged damaged => throw new StoreBrokenException(
                $"{file.FilePath} cannot be used: {damaged.Reason}. It records the store's term, so the store cannot be opened safely without it"),
            Stored<StoreMetadata>.Missing => throw new StoreBrokenException(
                $"{file.FilePath} is missing, but the directory contains data. Restore the file, or move {Directory} away to start with an empty store"),
        };
    }
}
