using ClusterActors.Store.Files;
using ClusterActors.Store.Log;

namespace ClusterActors.Store.Entries;

/// <summary>
/// The current entries of an origin in RocksDB: the result of applying the log exactly through the applied mark. A crash can
/// only roll back the entries and the mark together, and the log is then replayed from there.
/// </summary>
/// <remarks>
/// One thread applies, flushes and queries expiries. Any thread can read, but only an <see cref="EntriesView"/> is sure to
/// see whole batches. After <see cref="Dispose"/>, reads throw <see cref="ObjectDisposedException"/>. RocksDB closes when
/// the last read and view have ended.
/// </remarks>
internal sealed class EntryStore : IDisposable
{
    private readonly string _directory;
    private readonly Rocks _rocks;
    private readonly EntryWriter _writer;
    private AppliedMark _mark;
    private LogPoint _flushed;
    private bool _isDisposed;

    private EntryStore(string directory, KeySpace keys, AppliedMark mark)
    {
        _directory = directory;
        Keys = keys;
        _rocks = keys.Rocks;
        _writer = new EntryWriter(keys) { HasExpiries = mark.HasExpiries };
        _mark = mark;
        _flushed = mark.Point;
    }

    /// <summary>The last record that was applied; <see cref="LogPoint.Beginning"/> before the first.</summary>
    public LogPoint Applied => Volatile.Read(ref _mark).Point;

    /// <summary>The last applied record known to be on disk. A restart does not need the log segments up to it.</summary>
    public LogPoint Flushed => _flushed;

    /// <summary>Number of removals that were applied since the database was opened.</summary>
    internal long Removals => _rocks.Removals;

    /// <summary>Whether any entry ever had an expiry.</summary>
    internal bool HasExpiries => Volatile.Read(ref _mark).HasExpiries;

    internal KeySpace Keys { get; }

    /// <summary>Checks that the native RocksDB library can be loaded.</summary>
    /// <exception cref="EntriesLibraryException">Loading failed. The message names the library and the reason.</exception>
    public static void CheckLibrary() => RocksLibrary.Check();

    /// <summary>Whether a directory exists and is not empty. Its contents are not validated.</summary>
    public static bool Exists(string directory) => Directory.Exists(directory) && Directory.EnumerateFileSystemEntries(directory).Any();

    /// <summary>Creates an empty store.</summary>
    /// <param name="directory">Its directory, which is created.</param>
    /// <param name="options">The memory limits.</param>
    /// <exception cref="InvalidOperationException">The directory is not empty.</exception>
    /// <exception cref="EntriesFailedException">A disk operation failed.</exception>
    public static EntryStore Create(string directory, EntriesOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        directory = Path.GetFullPath(directory);
        if (Exists(directory))
            throw new InvalidOperationException($"{directory} is not empty");
        try
        {
            DirectorySync.Create(directory);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new EntriesFailedException("create", directory, failure);
        }

        return new EntryStore(directory, new KeySpace(Rocks.Open(directory, options, create: true), []), new AppliedMark(LogPoint.Beginning, false));
    }

    /// <summary>Opens an existing store or checkpoint.</summary>
    /// <param name="directory">Its directory.</param>
    /// <param name="options">The memory limits, and whether to verify all files.</param>
    /// <exception cref="EntriesDamagedException">A file is corrupt or missing.</exception>
    /// <exception cref="EntriesFailedException">A disk operation failed, or another process has it open.</exception>
    public static EntryStore Open(string directory, EntriesOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        directory = Path.GetFullPath(directory);
        if (!Exists(directory))
            throw new EntriesDamagedException(directory, "it is missing or empty", null);
        var rocks = Rocks.Open(directory, options, create: false);
        try
        {
            if (options.VerifyAtOpen)
                rocks.Verify();
            var keys = new KeySpace(rocks, []);
            return new EntryStore(directory, keys, ReadMark(keys, 0, directory));
        }
        catch
        {
            rocks.Close();
            throw;
        }
    }

    /// <summary>Applies consecutive committed batches with one write, and skips those that were already applied.</summary>
    /// <exception cref="ArgumentException">There is a gap after the last applied record.</exception>
    /// <exception cref="EntriesFailedException">A disk operation failed. Nothing was applied.</exception>
    public void Apply(IReadOnlyCollection<RecordGroup> groups)
    {
        ArgumentNullException.ThrowIfNull(groups);
        var applied = _mark.Point;
        Begin();
        foreach (var group in groups)
        {
            if (group.First.Sequence > applied.Sequence + 1)
                throw new ArgumentException($"record {group.First} does not follow {applied}, which was applied last", nameof(groups));
            if (group.Last.Sequence <= applied.Sequence)
                continue;
            Add(group.Bytes, applied.Sequence, isSnapshot: false);
            applied = group.Last;
        }

        if (applied != _mark.Point)
            Write(applied);
    }

    /// <summary>Loads one part of a snapshot into a store that has applied no records.</summary>
    /// <param name="records">Put records, as in <see cref="EntryChunk.Records"/>.</param>
    /// <exception cref="ArgumentException">The bytes are not valid put records. Nothing was loaded.</exception>
    /// <exception cref="InvalidOperationException">Records were applied already.</exception>
    /// <exception cref="EntriesFailedException">A disk operation failed.</exception>
    public void Load(ReadOnlyMemory<byte> records)
    {
        CheckLoading();
        Begin();
        Add(records, 0, isSnapshot: true);
        Write(null);
    }

    /// <summary>Completes the loading of a snapshot and flushes it to disk.</summary>
    /// <param name="applied">The last record that the snapshot includes.</param>
    /// <exception cref="InvalidOperationException">Records were applied already.</exception>
    /// <exception cref="EntriesFailedException">A disk operation failed.</exception>
    public void FinishLoad(LogPoint applied)
    {
        CheckLoading();
        Begin();
        Write(applied);
        Flush();
    }

    /// <summary>Lists keys in byte order.</summary>
    /// <param name="prefix">The key prefix; empty for all keys.</param>
    /// <param name="after">The key to start after; empty to start with the first.</param>
    /// <param name="limit">Maximum number of keys.</param>
    /// <param name="maxBytes">Maximum total bytes of the keys. The first key is always listed.</param>
    /// <param name="isOver">Whether to skip an entry, given its version and expiry. Not called for entries without an
    /// expiry.</param>
    /// <exception cref="EntriesDamagedException">The entries are corrupt.</exception>
    /// <exception cref="ObjectDisposedException">The store is closed.</exception>
    public EntryPage List(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> after, int limit, int maxBytes, Func<LogPoint, long, bool> isOver)
    {
        ArgumentNullException.ThrowIfNull(isOver);
        return EntryListing.List(Keys, prefix, after, limit, maxBytes, isOver);
    }

    /// <summary>Lists expired entries, oldest expiry first. They stay until records remove them.</summary>
    /// <param name="until">The latest expiry to include, in Unix milliseconds.</param>
    /// <param name="limit">Maximum number of entries.</param>
    /// <param name="after">The entry to start after, or one without a key to start at its expiry; null for all.</param>
    /// <exception cref="EntriesDamagedException">The entries are corrupt.</exception>
    public IReadOnlyList<EntryName> Expired(long until, int limit, EntryName? after = null) => EntryListing.Expired(Keys, until, limit, after);

    /// <summary>
    /// Opens a snapshot at a batch boundary. Dispose of it promptly, because it keeps overwritten entries on disk.
    /// </summary>
    /// <exception cref="ObjectDisposedException">The store is closed.</exception>
    public EntriesView OpenView() => new(_directory, Keys);

    /// <summary>Flushes the applied records to disk.</summary>
    /// <returns>The last flushed record.</returns>
    /// <exception cref="EntriesFailedException">A disk operation failed.</exception>
    public LogPoint Flush()
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        var applied = _mark.Point;
        _rocks.Flush();
        return _flushed = applied;
    }

    /// <summary>
    /// Copies the store to another directory on the same file system. This is fast, because immutable files are shared.
    /// </summary>
    /// <param name="target">The directory, which must not exist.</param>
    /// <exception cref="EntriesFailedException">A disk operation failed, or the directory exists.</exception>
    public void Checkpoint(string target)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        _rocks.Checkpoint(target);
        _flushed = _mark.Point;
    }

    /// <summary>Closes the store. RocksDB flushes what it can, and the rest is replayed from the log at the next start.</summary>
    public void Dispose()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        _writer.Dispose();
        if (Keys.Prefix.IsEmpty)
            _rocks.Close();
        else
            _rocks.Leave();
    }

    /// <summary>Opens another store in this database, whose keys have a prefix.</summary>
    internal EntryStore Within(byte[] prefix)
    {
        var keys = new KeySpace(_rocks, prefix);
        _rocks.Enter();
        try
        {
            return new EntryStore(_directory, keys, ReadMark(keys, 0, _directory));
        }
        catch
        {
            _rocks.Leave();
            throw;
        }
    }

    /// <summary>Reads an entry, even if it has expired. Returns false if the read needs the disk, but must not block.</summary>
    internal bool TryGet(ReadOnlySpan<byte> key, bool mayBlock, out Entry? entry)
    {
        entry = null;
        if (key.Length is 0 or > RecordLimits.MaxKeyBytes)
            return true;
        var name = EntryLayout.WriteKey(stackalloc byte[1 + key.Length], key);
        _rocks.Enter();
        try
        {
            byte[]? stored;
            if (mayBlock)
                stored = Keys.Get(name);
            else if (!Keys.TryGetCached(name, out stored))
                return false;
            if (stored is not null)
                entry = new Entry(EntryLayout.ReadVersion(stored), EntryLayout.ReadExpiry(stored), stored.AsMemory(EntryLayout.HeaderBytes));
            return true;
        }
        finally
        {
            _rocks.Leave();
        }
    }

    /// <summary>Like <see cref="TryGet"/>, but does not copy the value.</summary>
    internal (LogPoint Version, long Expiry)? GetHeader(ReadOnlySpan<byte> key)
    {
        if (key.Length is 0 or > RecordLimits.MaxKeyBytes)
            return null;
        var name = EntryLayout.WriteKey(stackalloc byte[1 + key.Length], key);
        _rocks.Enter();
        try
        {
            return Keys.GetHeader(name) is { } header ? (EntryLayout.ReadVersion(header), EntryLayout.ReadExpiry(header)) : null;
        }
        finally
        {
            _rocks.Leave();
        }
    }

    /// <summary>
    /// Frees the disk space of removed and overwritten entries. Blocks until done. May run on any thread, beside reads and writes.
    /// </summary>
    /// <param name="mustStop">Polled every few milliseconds. Stopping deletes the files of the unfinished step.</param>
    /// <returns>False if the compaction was stopped.</returns>
    /// <exception cref="EntriesFailedException">The disk failed or is full.</exception>
    /// <exception cref="EntriesDamagedException">A file is damaged.</exception>
    /// <exception cref="ObjectDisposedException">The store is closed.</exception>
    internal bool Compact(Func<bool> mustStop)
    {
        _rocks.Enter();
        try
        {
            return _rocks.Compact(mustStop);
        }
        finally
        {
            _rocks.Leave();
        }
    }

    internal static AppliedMark ReadMark(KeySpace keys, nint readOptions, string directory)
    {
        if (keys.Get(EntryLayout.AppliedKey, readOptions) is not { } bytes)
            return new AppliedMark(LogPoint.Beginning, false);
        return bytes.Length == EntryLayout.AppliedBytes
            ? EntryLayout.ReadApplied(bytes)
            : throw new EntriesDamagedException(directory, $"its applied mark has {bytes.Length} bytes instead of {EntryLayout.AppliedBytes}", null);
    }

    private void CheckLoading()
    {
        if (_mark.Point.Sequence > 0)
            throw new InvalidOperationException($"records through {_mark.Point} were applied already");
    }

    private void Begin()
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        _writer.Clear();
    }

    private void Add(ReadOnlyMemory<byte> records, long after, bool isSnapshot)
    {
        for (var rest = records.Span; !rest.IsEmpty;)
        {
            var start = records.Length - rest.Length;
            if (RecordReader.TryRead(ref rest, out var record, out var reason) != RecordStatus.Done)
                throw new ArgumentException($"not a whole record: {reason ?? "its end is missing"}", nameof(records));
            if (isSnapshot && record.Operation != RecordOperation.Put)
                throw new ArgumentException($"a snapshot may hold only put records; {record.Point} is not a put", nameof(records));
            if (record.Point.Sequence > after)
                _writer.Add(record, records.Slice(start, record.Length));
        }
    }

    private void Write(LogPoint? applied)
    {
        if (_writer.Write(applied) is { } mark)
            Volatile.Write(ref _mark, mark);
    }
}

/// <summary>Configures the entries. They use the block cache, plus 1.5 times the write buffer, plus a few MB of memory.</summary>
internal sealed record EntriesOptions
{
    /// <summary>Size of the block cache, including indexes and filters.</summary>
    public long BlockCacheBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>
    /// Bytes buffered before they are flushed to a file. Applying blocks if half as much again arrives during the flush.
    /// </summary>
    public long WriteBufferBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>Maximum number of open files. Others are opened on demand.</summary>
    public int MaxOpenFiles { get; init; } = 256;

    /// <summary>Whether to verify all checksums at opening. Otherwise corruption is found when the data is read.</summary>
    public bool VerifyAtOpen { get; init; } = true;

    /// <summary>Whether to leave all files as they are. Otherwise RocksDB deletes the tables that a truncated manifest does not list.</summary>
    internal bool IsReadOnly { get; init; }
}
