using System.Security.Cryptography;
using System.Text.Json;
using Akka.Actor;
using ClusterActors.Actors.Backup.Rules;
using ClusterActors.Actors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Files;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup;

/// <summary>
/// Builds a store from another store's entries and the log records after them. It moves into place only when it is complete
/// and durable. Not thread-safe; every method blocks on the disk.
/// </summary>
internal sealed class IncomingStore : IDisposable
{
    private readonly StoreDiskOptions _options;
    private readonly string _unfinished;
    private readonly EntryStore _entries;
    private readonly bool _isCheckpoint;
    private OriginLog? _log;

    /// <summary>Starts an empty store and deletes leftovers of an earlier attempt.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public IncomingStore(StoreDiskOptions options)
    {
        _options = options;
        DirectoryMove.Discard(options.Directory);
        _unfinished = DirectoryMove.UnfinishedOf(options.Directory);
        _entries = EntryStore.Create(StoreDiskOptions.EntriesIn(_unfinished), options.Entries);
    }

    private IncomingStore(StoreDiskOptions options, EntryStore checkpoint)
    {
        (_options, _entries, _isCheckpoint) = (options, checkpoint, true);
        _unfinished = DirectoryMove.UnfinishedOf(options.Directory);
    }

    /// <summary>The last record received; null until the entries are complete.</summary>
    public LogPoint? Last => _log?.Index.Last;

    /// <summary>Continues from the entries that <see cref="StoreDisk.Checkpoint"/> has linked. Only log records can follow.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    /// <exception cref="EntriesDamagedException">The checkpoint is incomplete.</exception>
    public static IncomingStore FromCheckpoint(StoreDiskOptions options)
    {
        var unfinished = DirectoryMove.UnfinishedOf(options.Directory);
        var store = new IncomingStore(options, EntryStore.Open(StoreDiskOptions.EntriesIn(unfinished), (options with { Verifies = false }).Entries));
        try
        {
            store._log = OriginLog.Create(StoreDiskOptions.LogIn(unfinished), options.Log, store._entries.Applied);
            return store;
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    /// <summary>Loads one chunk of entries.</summary>
    /// <param name="records">Put records.</param>
    /// <returns>The last key and the number of entries.</returns>
    /// <exception cref="ArgumentException">The bytes are not put records.</exception>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public (ReadOnlyMemory<byte> Last, int Count) Load(ReadOnlyMemory<byte> records)
    {
        if (records.IsEmpty)
            return default;
        _entries.Load(records);
        var rest = records.Span;
        var last = default(ReadOnlySpan<byte>);
        var count = 0;
        while (RecordReader.TryRead(ref rest, out var record, out _) == RecordStatus.Done)
        {
            last = record.Key;
            count++;
        }

        return (last.ToArray(), count);
    }

    /// <summary>Marks the entries as complete.</summary>
    /// <param name="point">The last record that they include.</param>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void EndEntries(LogPoint point)
    {
        if (point != LogPoint.Beginning)
            _entries.FinishLoad(point);
        _log = OriginLog.Create(StoreDiskOptions.LogIn(_unfinished), _options.Log, point);
    }

    /// <summary>Appends log records.</summary>
    /// <exception cref="ArgumentException">They do not follow the last record.</exception>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void Append(RecordGroup batch) => _log!.Append(batch);

    /// <summary>Saves the metadata, moves the store into place over any existing one, and opens it.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public StoreDisk Complete(StoreMetadata file)
    {
        _log!.Sync();
        Dispose();
        StoreFile.Save(StoreFile.In(_unfinished), file);
        DirectoryMove.Finish(_options.Directory);
        return StoreDisk.Reopen(_options with { Verifies = !_isCheckpoint }, file);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _entries.Dispose();
        _log?.Dispose();
    }
}

/// <summary>Sends a snapshot of all entries to a replica that is too far behind for the log. Not thread-safe.</summary>
internal sealed class SnapshotSender(EntriesView view, LogTerm term) : IDisposable
{
    private const int PartBytes = 1024 * 1024;

    private ReadOnlyMemory<byte> _after;
    private long _part;

    /// <summary>The last record that the snapshot includes.</summary>
    public LogPoint Point => view.Applied;

    /// <summary>When the final part was sent, on the primary's clock; null until then.</summary>
    public TimeSpan? EndedAt { get; private set; }

    /// <summary>Sends the next part.</summary>
    /// <returns>Its length.</returns>
    /// <exception cref="EntriesDamagedException">The entries are corrupt.</exception>
    public int SendNext(IActorRef link, TimeSpan at)
    {
        var chunk = view.Read(_after.Span, PartBytes);
        _after = chunk.LastKey;
        var isLast = chunk.Count == 0;
        link.Tell(new PeerLinkCommands.Send(new BackupMessage.Snapshot(term.ToPeer(), Point.ToPeer(), _part++, isLast, at.Ticks, chunk.Records)));
        if (isLast)
            EndedAt = at;
        return chunk.Records.Length;
    }

    /// <inheritdoc/>
    public void Dispose() => view.Dispose();
}

/// <summary>Builds a store from the parts that <see cref="SnapshotSender"/> sends. Not thread-safe.</summary>
internal sealed class SnapshotReceiver(StoreDiskOptions options) : IDisposable
{
    private IncomingStore? _store;
    private long _next;

    /// <summary>Accepts the snapshot whose first part comes next.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void Begin()
    {
        Dispose();
        _store = new IncomingStore(options);
    }

    /// <summary>Loads a part, unless its snapshot was not accepted.</summary>
    /// <returns>After the final part, the store, which the caller completes; otherwise null.</returns>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public IncomingStore? Append(BackupMessage.Snapshot part)
    {
        if (_store is not { } store || part.Part != _next)
            return null;
        store.Load(part.Records);
        _next++;
        if (!part.IsLast)
            return null;
        store.EndEntries(part.Point.ToLog());
        (_store, _next) = (null, 0);
        return store;
    }

    /// <summary>Abandons the current snapshot. Its remaining parts are ignored.</summary>
    public void Dispose()
    {
        _store?.Dispose();
        (_store, _next) = (null, 0);
    }
}

/// <summary>
/// Reads and writes a store's metadata in <c>origin.json</c>: its random id, which tells a wiped disk from the old one; the
/// newest term that it started or, as a replica, accepted; and the in-sync replicas (rules B1, B3, B6 and B10). Every method
/// blocks on the disk.
/// </summary>
internal static class StoreFile
{
    private const string Name = "origin.json";
    private const int MaxBytes = 16 * 1024;

    public static DurableFile In(string directory) => new(Path.Combine(directory, Name), MaxBytes);

    /// <summary>Creates the metadata of a new store.</summary>
    public static StoreMetadata New() => new(Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16)), default, 0, null, null);

    public static Stored<StoreMetadata> Load(DurableFile file) => SealedJson.Load(file, Read, Write);

    /// <summary>Writes the file durably.</summary>
    /// <exception cref="IOException">The write failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static void Save(DurableFile file, StoreMetadata metadata) => file.Write(Write(metadata));

    // Unused members are omitted, so that the file of a standalone server keeps its original format.
    private static byte[] Write(StoreMetadata metadata) => SealedJson.Write(json =>
    {
        json.WriteString("store", metadata.Store);
        json.WriteNumber("ownership", metadata.Term.Ownership);
        json.WriteNumber("start", metadata.Term.Start);
        if (metadata.Promised > 0)
            json.WriteNumber("promised", metadata.Promised);
        if (metadata.Set is not null || metadata.Next is not null)
        {
            json.WriteSet("set", metadata.Set);
            json.WriteSet("next", metadata.Next);
        }
    });

    private static StoreMetadata Read(JsonElement root) => new(
        root.Text("store"),
        new LogTerm(root.Whole("ownership", 0, long.MaxValue), root.Whole("start", 0, long.MaxValue)),
        root.TryGetProperty("promised", out _) ? root.Whole("promised", 1, long.MaxValue) : 0,
        ReadSet(root, "set"),
        ReadSet(root, "next"));

    private static ReplicaSet? ReadSet(JsonElement root, string name) =>
        root.TryGetProperty(name, out _) && root.OrNull(name) is { } set ? set.ReadSet() : null;
}

/// <summary>
/// Serves a store to readers on links: first a consistent snapshot of the entries, however long that takes, then the records
/// after it. Not thread-safe.
/// </summary>
internal sealed class StoreReader(StoreDisk disk) : IDisposable
{
    private readonly Dictionary<IActorRef, EntriesView> _views = [];

    // The record after which each link last read the log.
    private readonly Dictionary<IActorRef, long> _positions = [];

    /// <summary>The first log record that a reader may still request.</summary>
    public long NeededFrom => _views.Values.Select(view => view.Applied.Sequence).Concat(_positions.Values).DefaultIfEmpty(long.MaxValue - 1).Min() + 1;

    /// <summary>Handles a fetch request.</summary>
    /// <returns>The reply; <see langword="null"/> if the message is not a fetch request.</returns>
    /// <exception cref="IOException">A disk operation failed.</exception>
    /// <exception cref="EntriesDamagedException">The entries are corrupt.</exception>
    /// <exception cref="LogDamagedException">The log is corrupt.</exception>
    public BackupMessage.Fetched? Answer(IActorRef link, BackupMessage request) => request switch
    {
        BackupMessage.FetchEntries entries => Read(link, entries),
        BackupMessage.FetchLog log => Read(link, log),
        _ => null,
    };

    /// <summary>Returns the snapshot that a link is reading, or opens a new one.</summary>
    public EntriesView ViewOf(IActorRef link, bool reopen)
    {
        if (reopen)
            End(link);
        if (!_views.TryGetValue(link, out var view))
            _views[link] = view = disk.Entries.OpenView();
        return view;
    }

    /// <summary>Releases the snapshot of a link.</summary>
    public void End(IActorRef link)
    {
        _positions.Remove(link);
        if (_views.Remove(link, out var view))
            view.Dispose();
    }

    /// <summary>Closes the readers' links, so that none continues a partial read on another store.</summary>
    public void Dispose()
    {
        foreach (var link in _views.Keys.Union(_positions.Keys).ToArray())
        {
            link.Tell(new PeerLinkCommands.Close("the store was closed during the read"));
            End(link);
        }
    }

    private BackupMessage.Fetched Read(IActorRef link, BackupMessage.FetchEntries request)
    {
        var view = ViewOf(link, reopen: request.After.IsEmpty);
        var maxBytes = Math.Clamp(request.Most, 1, BackupMessage.MaxBodyBytes - RecordLimits.MaxRecordBytes);
        var chunk = view.Read(request.After.Span, maxBytes);
        return new BackupMessage.Fetched(FetchKind.Entries, view.Applied.ToPeer(), chunk.Count > 0, chunk.Records);
    }

    private BackupMessage.Fetched Read(IActorRef link, BackupMessage.FetchLog request)
    {
        var index = disk.Log.Index;
        _positions[link] = Math.Min(request.After, index.Last.Sequence);
        var maxBytes = Math.Clamp(request.Most, 1, BackupMessage.MaxBodyBytes - RecordLimits.MaxRecordBytes);
        var batch = request.After >= index.Base.Sequence && request.After < index.Last.Sequence ? disk.Log.ReadFrom(request.After + 1, maxBytes) : null;
        return new BackupMessage.Fetched(FetchKind.Log, index.Last.ToPeer(), batch is not null && batch.Last.Sequence < index.Last.Sequence, batch?.Bytes ?? default);
    }
}
