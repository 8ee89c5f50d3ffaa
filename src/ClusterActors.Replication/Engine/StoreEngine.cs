using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Core;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Hosting;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Files;
using ClusterActors.Store.Log;
using ClusterActors.Store.Shared;

namespace ClusterActors.Replication.Engine;

/// <summary>
/// The one log and the one RocksDB that hold all partitions of a worker, as primaries and as replicas. It is opened on any
/// thread. From then on it is used on the store loop, except for the members that say otherwise.
/// </summary>
internal sealed class StoreEngine : IDisposable
{
    // No partition's name contains it.
    private const string AsideMark = "~damaged-";

    private readonly SharedLog _log;
    private readonly SharedEntries _entries;
    private readonly ILoggingAdapter _logger;
    private readonly LogTrimmer _trimmer;
    private readonly WorkThread _applier = new("entries");
    private readonly WorkThread _bulk = new("store-bulk");
    private readonly WakeUpEvent _loopWaits = new();
    private readonly HashSet<EngineStore> _exported = [];
    private volatile ImmutableDictionary<string, EngineStore> _stores = ImmutableDictionary<string, EngineStore>.Empty;
    private volatile bool _isDamaged;
    private bool _isDisposed;

    private StoreEngine(EngineOptions options, SharedLog log, SharedEntries entries, ILoggingAdapter logger)
    {
        Options = options;
        _log = log;
        _entries = entries;
        _logger = logger;
        Commit = new GroupCommit(log, options.Loop, _loopWaits, options.Synced);
        Reclaimer = new SpaceReclaimer(entries.Database, options.Directory);
        _trimmer = new LogTrimmer(log, entries, new BackgroundWork(_bulk, _loopWaits));
    }

    public EngineOptions Options { get; }

    public GroupCommit Commit { get; }

    public SpaceReclaimer Reclaimer { get; }

    /// <summary>The actors that receive <see cref="StoreTicks"/>, and whether each wants the beats too.</summary>
    public Dictionary<IActorRef, bool> Subscribers { get; } = [];

    /// <summary>Opens the engine, or creates it. It verifies all files.</summary>
    /// <exception cref="StoreBrokenException">The log or the entries are damaged.</exception>
    /// <exception cref="IOException">A disk operation failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static StoreEngine Open(EngineOptions options, ILoggingAdapter logger)
    {
        var files = options.Files;
        if (!files.HasStore())
        {
            // Both parts are built aside, so that a full disk leaves nothing that looks like damage.
            var unfinished = files with { Directory = DirectoryMove.UnfinishedOf(files.Directory) };
            OriginLog.Create(DirectoryPlace.LogIn(unfinished.Directory), files.Log, LogPoint.Beginning).Dispose();
            unfinished.OpenEntries().Dispose();
            DirectoryMove.Finish(files.Directory);
        }

        IDisposable? opened = null;
        try
        {
            var log = SharedLog.Open(files.OpenLog(LogPoint.Beginning, logger));
            opened = log;
            if (options.Required is { } required)
                CheckComplete(files, log, required);
            var engine = new StoreEngine(options, log, new SharedEntries(files.OpenEntries()), logger);
            opened = engine;
            engine.Load();
            opened = null;
            return engine;
        }
        catch (Exception damage) when (damage is LogDamagedException or EntriesDamagedException)
        {
            throw new StoreBrokenException(damage.Message);
        }
        finally
        {
            opened?.Dispose();
        }
    }

    /// <summary>Returns the place of a store. Thread-safe.</summary>
    public EnginePlace PlaceOf(string name) => new(this, name);

    /// <summary>Whether a store exists. Thread-safe.</summary>
    public bool Has(string name) => _stores.ContainsKey(name);

    public EngineStore? Find(string name) => _stores.GetValueOrDefault(name);

    /// <summary>Opens the entries of a new generation. Thread-safe.</summary>
    public EntryStore OpenEntries(long generation) => _entries.Open(generation);

    /// <summary>Runs long work on another thread, in order. Thread-safe.</summary>
    public void Offload(Action work) => _bulk.Run(work);

    /// <summary>Makes a generation whose entries are on disk a store, in place of any store of that name.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public EngineStore Add(long generation, EntryStore entries, IEnumerable<RecordGroup> tail, string name, StoreMetadata file)
    {
        var store = new EngineStore(new LogPart(_log, generation, entries.Applied), entries, new BackgroundWork(_applier, _loopWaits));
        foreach (var batch in tail)
            store.Log.Append(batch);
        Save(store, name, file);
        return store;
    }

    /// <summary>Durably sets the name and the metadata of a store. Another store of that name, which must be closed, is deleted.</summary>
    /// <inheritdoc cref="Add"/>
    public void Save(EngineStore store, string name, StoreMetadata file)
    {
        var before = store.Log.Name;
        var replaced = Find(name);
        store.Log.Save(name, StoreFile.Write(file));
        _stores = (before is null ? _stores : _stores.Remove(before)).SetItem(name, store);
        if (replaced is not null && replaced != store)
            Discard(replaced.Log.Generation, replaced.Entries);
    }

    /// <summary>Durably deletes a closed store.</summary>
    /// <inheritdoc cref="Add"/>
    public void Delete(EngineStore store)
    {
        var name = store.Log.Name!;
        store.Log.Drop();
        _stores = _stores.Remove(name);
        Discard(store.Log.Generation, store.Entries);
    }

    /// <summary>Closes and deletes entries that no store has. If that fails, the next opening deletes them. Thread-safe.</summary>
    public void Discard(long generation, EntryStore entries) => Offload(() =>
    {
        try
        {
            _entries.Delete(generation);
            _trimmer.Reclaim(generation);
        }
        catch (Exception failure) when (failure is IOException or EntriesDamagedException or ObjectDisposedException)
        {
            _logger.Debug("Entries that are no longer needed stay in {Directory} until the next start: {Reason}", Options.Directory, failure.Message);
        }
        finally
        {
            entries.Dispose();
        }
    });

    /// <summary>Renames a closed store at once. <see cref="Maintain"/> then moves it to the directory that this returns.</summary>
    /// <inheritdoc cref="Add"/>
    public string SetAside(string name)
    {
        var aside = Enumerable.Range(1, int.MaxValue - 1)
            .Select(number => PlaceOf(name + AsideMark + number.ToString(CultureInfo.InvariantCulture)))
            .First(place => !place.Exists && !Path.Exists(place.Directory));
        var store = Find(name)!;
        Save(store, aside.Name, StoreFile.Parse(store.Log.Metadata));
        return aside.Directory;
    }

    /// <summary>Trims the log, and exports the stores that were set aside. Call it periodically.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void Maintain()
    {
        if (_isDamaged || _isDisposed)
            return;
        var stores = _stores;
        _trimmer.Trim([.. stores.Values], mayFlush: Options.FreeBytes() >= Options.MemoryBytes / 2);
        foreach (var (name, store) in stores)
        {
            if (name.Contains(AsideMark, StringComparison.Ordinal) && _exported.Add(store))
                Export(store, new DirectoryPlace(PlaceOf(name).Directory, Options.SegmentBytes, Options.MemoryBytes));
        }
    }

    /// <exception cref="IOException">The log has failed, and is read-only.</exception>
    public void ThrowIfFailed()
    {
        if (_log.Failure is { } failure)
            throw failure;
    }

    /// <summary>Has the store loop call <see cref="Dispose"/>, and blocks until it has. Call it on another thread.</summary>
    public void Close()
    {
        using var closed = new ManualResetEventSlim();
        Options.Loop.Run(new ActionRunnable(() =>
        {
            Dispose();
            closed.Set();
        }));
        closed.Wait();
    }

    /// <summary>Closes the files, after the work on other threads. All stores must be closed.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        Reclaimer.Dispose();
        _bulk.Join();
        _applier.Join();
        _log.Dispose();
        Commit.Dispose();
        foreach (var store in _stores.Values)
            store.Entries.Dispose();
        _entries.Dispose();
    }

    private static void CheckComplete(DirectoryPlace files, SharedLog log, IReadOnlyList<string[]> required)
    {
        using var entries = files.InspectEntries() is { } database ? new SharedEntries(database) : null;

        // The stores of a new engine are yet to be created, and a crash may have left the empty entries of one.
        var unnamed = entries?.Generations().Except(log.Parts.Values.Select(part => part.Generation)) ?? [];
        var isUsed = log.IsTrimmed || unnamed.Any(generation => AppliedOf(generation).Sequence > 0);
        if (isUsed && required.FirstOrDefault(names => !names.Any(log.Parts.ContainsKey)) is { } lost)
            throw new StoreBrokenException($"a file is missing from {DirectoryPlace.LogIn(files.Directory)}: the log does not have the store {lost[0]}");
        foreach (var part in required.SelectMany(names => names).Where(log.Parts.ContainsKey).Select(name => log.Parts[name]))
            StoreDisk.CheckConsistent(part.Index, AppliedOf(part.Generation));

        LogPoint AppliedOf(long generation)
        {
            using var store = entries?.Open(generation);
            return store?.Applied ?? LogPoint.Beginning;
        }
    }

    // Entries without a store are what a crash left of a snapshot, or of a deletion.
    private void Load()
    {
        foreach (var (name, part) in _log.Parts)
            _stores = _stores.Add(name, new EngineStore(part, _entries.Open(part.Generation), new BackgroundWork(_applier, _loopWaits)));
        foreach (var generation in _entries.Generations().Except(_log.Parts.Values.Select(part => part.Generation)))
        {
            _entries.Delete(generation);
            _trimmer.Reclaim(generation);
        }

        _log.Damaged = _entries.Damaged = reason =>
        {
            _isDamaged = true;
            Options.Damaged(this, reason);
        };
    }

    /// <summary>Copies a store to a directory, where an operator can reach it, and then deletes it here.</summary>
    private void Export(EngineStore store, DirectoryPlace target)
    {
        var view = store.Entries.OpenView();
        var file = StoreFile.Parse(store.Log.Metadata);
        RecordGroup[] tail = store.Log.Index.TermAt(view.Applied.Sequence) == view.Applied.Term ? [.. store.Log.After(view.Applied.Sequence)] : [];
        Offload(() => TryExport(target, () =>
        {
            using (view)
            using (var copy = target.Receive())
            {
                copy.Copy(view, tail);
                copy.Complete(file).Dispose();
            }

            Options.Loop.Run(new ActionRunnable(() => TryExport(target, () =>
            {
                if (!_isDisposed)
                    Delete(store);
            })));
        }));
    }

    private void TryExport(DirectoryPlace target, Action step)
    {
        try
        {
            step();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or EntriesDamagedException or StoreBrokenException)
        {
            _logger.Error(
                "Cannot write the store that was set aside to {Directory}. It stays in the engine, and the next start tries again: {Reason}",
                target.Directory,
                failure.Message);
        }
    }
}

/// <summary>Configures a <see cref="StoreEngine"/>.</summary>
/// <param name="Directory">The directory of the fleet store on this worker.</param>
/// <param name="SegmentBytes">Size of each log segment.</param>
/// <param name="MemoryBytes">Memory for the entries.</param>
/// <param name="Loop">The store loop.</param>
internal sealed record EngineOptions(string Directory, long SegmentBytes, long MemoryBytes, StoreLoopDispatcher Loop)
{
    /// <summary>The name of the directory of <see cref="Files"/>.</summary>
    public const string Folder = "engine";

    /// <summary>Returns the free bytes on the disk.</summary>
    public required Func<long> FreeBytes { get; init; }

    /// <summary>
    /// The stores that have no other copy, each with the names that it may have; null if all have one. The engine does not open,
    /// and deletes nothing, if its log has lost one of them or some of its records.
    /// </summary>
    public IReadOnlyList<string[]>? Required { get; init; }

    /// <summary>Receives the duration of each sync.</summary>
    public Action<TimeSpan> Synced { get; init; } = static _ => { };

    /// <summary>Called on any thread when corruption is found. It may affect every store of the engine.</summary>
    public Action<StoreEngine, string> Damaged { get; init; } = static (_, _) => { };

    /// <summary>Called on the store loop when a write or sync has failed. The engine must be closed, and can then be opened again.</summary>
    public Action<StoreEngine, string> Failed { get; init; } = static (_, _) => { };

    /// <summary>The directory with the log and the RocksDB.</summary>
    public DirectoryPlace Files => new(Path.Combine(Directory, Folder), SegmentBytes, MemoryBytes);
}
