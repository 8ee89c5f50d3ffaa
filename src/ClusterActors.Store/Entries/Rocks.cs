using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using ClusterActors.Store.Files;

namespace ClusterActors.Store.Entries;

/// <summary>
/// A reference-counted RocksDB handle and its options. It closes after the last user has left, because a call into a closed
/// database crashes the process. Errors become <see cref="EntriesDamagedException"/>, <see cref="EntriesFailedException"/>
/// or <see cref="NewerFormatException"/>.
/// </summary>
internal sealed partial class Rocks
{
    private const int Closed = 1 << 30;
    private const int BufferParts = 8;
    private const int BlockCacheTier = 1;

    // rocksdb_internal_delete_skipped_count
    private const int SkippedTombstonesCounter = 11;

    // The default of max_compaction_bytes, in multiples of target_file_size_base.
    private const int UsualCompactionFiles = 25;
    private const int SmallCompactionFiles = 4;

    private static readonly TimeSpan StopCheckInterval = TimeSpan.FromMilliseconds(20);

    private readonly string _directory;
    private readonly long _fileBytes;
    private readonly nint _database;
    private readonly nint _options;
    private readonly nint _read = RocksApi.CreateReadOptions();
    private readonly nint _readCached = RocksApi.CreateReadOptions();
    private readonly nint _write = RocksApi.CreateWriteOptions();
    private readonly nint _flush = RocksApi.CreateFlushOptions();
    private int _users = 1;
    private long _removals;

    private Rocks(string directory, nint database, nint options, EntriesOptions settings)
    {
        _directory = directory;
        _database = database;
        _options = options;
        _fileBytes = settings.WriteBufferBytes;
        Sweeper = settings.IsReadOnly ? null : new TombstoneSweeper(database, directory, () => CompactionBytes);
        RocksApi.DisableLog(_write, 1);
        RocksApi.SetReadTier(_readCached, BlockCacheTier);
        RocksApi.SetWait(_flush, 1);

        // Otherwise a flush under load waits for a compaction, which takes seconds.
        RocksApi.SetAllowWriteStall(_flush, 1);
    }

    /// <summary>How many tombstones the iterators of this thread have stepped over.</summary>
    public static long SkippedTombstones
    {
        get
        {
            var counters = RocksApi.CreateCounters();
            var skipped = RocksApi.ReadCounter(counters, SkippedTombstonesCounter);
            RocksApi.DestroyCounters(counters);
            return (long)skipped;
        }
    }

    /// <summary>Null if the database is read-only.</summary>
    public TombstoneSweeper? Sweeper { get; }

    /// <summary>The number of removals since the database was opened.</summary>
    public long Removals => Interlocked.Read(ref _removals);

    /// <summary>Called on any thread before an <see cref="EntriesDamagedException"/> is thrown.</summary>
    public Action<string>? Damaged { get; set; }

    /// <summary>How many flushes and compactions have failed since the database was opened.</summary>
    private ulong BackgroundFailures => Property("rocksdb.background-errors");

    /// <summary>Twice the disk space that a flush and one step of a compaction can need.</summary>
    private long CompactionBytes => 2 * (_fileBytes + Math.Min((long)Property("rocksdb.live-sst-files-size"), _fileBytes * UsualCompactionFiles));

    /// <summary>Opens or creates the database in a directory.</summary>
    /// <exception cref="EntriesLibraryException">This system cannot load RocksDB.</exception>
    public static Rocks Open(string directory, EntriesOptions options, bool create)
    {
        RocksLibrary.Check();
        var defaults = RocksApi.CreateOptions();
        var chosen = RocksApi.CreateOptions();
        try
        {
            nint error = 0;
            RocksApi.ReadOptions(defaults, TextOf(options, create), chosen, ref error);
            Check("open", directory, error);
            var database = options.IsReadOnly ? RocksApi.OpenReadOnly(chosen, directory, 0, ref error) : RocksApi.Open(chosen, directory, ref error);
            Check("open", directory, error);
            return new Rocks(directory, database, chosen, options);
        }
        catch
        {
            RocksApi.DestroyOptions(chosen);
            throw;
        }
        finally
        {
            RocksApi.DestroyOptions(defaults);
        }
    }

    /// <summary>Creates read options, which the caller destroys. A snapshot of 0 reads the current data.</summary>
    public static nint CreateReadOptions(nint snapshot)
    {
        var options = RocksApi.CreateReadOptions();
        if (snapshot == 0)
            return options;
        RocksApi.SetSnapshot(options, snapshot);
        RocksApi.SetFillCache(options, 0);
        return options;
    }

    /// <summary>Keeps the database open until <see cref="Leave"/>.</summary>
    /// <exception cref="ObjectDisposedException"><see cref="Close"/> was called.</exception>
    public void Enter()
    {
        int users;
        do
        {
            users = Volatile.Read(ref _users);
            ObjectDisposedException.ThrowIf((users & Closed) != 0, this);
        }
        while (Interlocked.CompareExchange(ref _users, users + 1, users) != users);
    }

    /// <summary>Refuses new users and releases the initial reference.</summary>
    public void Close()
    {
        Interlocked.Or(ref _users, Closed);
        Sweeper?.Stop();
        Leave();
    }

    /// <summary>Releases a reference. After <see cref="Close"/>, the last one frees the database.</summary>
    public void Leave()
    {
        if (Interlocked.Decrement(ref _users) != Closed)
            return;
        RocksApi.Close(_database);
        RocksApi.DestroyOptions(_options);
        RocksApi.DestroyReadOptions(_read);
        RocksApi.DestroyReadOptions(_readCached);
        RocksApi.DestroyWriteOptions(_write);
        RocksApi.DestroyFlushOptions(_flush);
    }

    /// <summary>Returns the stored bytes of a key, or <see langword="null"/>.</summary>
    /// <param name="key">The key.</param>
    /// <param name="readOptions">0 reads the current data.</param>
    /// <param name="maxBytes">How many of the first bytes to return.</param>
    public byte[]? Get(ReadOnlySpan<byte> key, nint readOptions = 0, int maxBytes = int.MaxValue)
    {
        nint error = 0;
        var found = RocksApi.Get(_database, readOptions == 0 ? _read : readOptions, key, key.Length, ref error);
        Check("read", error);
        return Take(found, maxBytes);
    }

    /// <summary>Reads a key without the disk. Returns false if that is not possible, or fails for any other reason.</summary>
    public bool TryGetCached(ReadOnlySpan<byte> key, out byte[]? stored)
    {
        nint error = 0;
        stored = Take(RocksApi.Get(_database, _readCached, key, key.Length, ref error), int.MaxValue);
        if (error != 0)
            RocksApi.Free(error);
        return error == 0;
    }

    /// <summary>Deletes the keys from one up to, but not including, another.</summary>
    public void DeleteRange(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end)
    {
        var batch = RocksApi.CreateBatch();
        try
        {
            RocksApi.DeleteRange(batch, first, first.Length, end, end.Length);
            Write(batch);
            CountRemoval();
        }
        finally
        {
            RocksApi.DestroyBatch(batch);
        }
    }

    /// <summary>Marks the files of a range for a background compaction.</summary>
    public void SuggestCompaction(ReadOnlySpan<byte> first, ReadOnlySpan<byte> last)
    {
        nint error = 0;
        RocksApi.SuggestCompactRange(_database, first, first.Length, last, last.Length, ref error);
        Check("compact", error);
    }

    public void CountRemoval() => Interlocked.Increment(ref _removals);

    /// <summary>Writes a batch atomically.</summary>
    public void Write(nint batch)
    {
        nint error = 0;
        RocksApi.Write(_database, _write, batch, ref error);
        Check("write", error);
    }

    /// <summary>Flushes the write buffers to disk.</summary>
    public void Flush()
    {
        nint error = 0;
        RocksApi.Flush(_database, _flush, ref error);
        Check("flush", error);
    }

    /// <summary>Merges all levels, in small steps because each step writes its output before it deletes its input.</summary>
    /// <param name="mustStop">Polled on the calling thread.</param>
    /// <returns>False if the compaction was stopped.</returns>
    public bool Compact(Func<bool> mustStop)
    {
        var earlierFailures = BackgroundFailures;
        LimitCompactions(SmallCompactionFiles);
        var compaction = new Thread(() => RocksApi.CompactRange(_database, 0, 0, 0, 0)) { Name = "compaction", IsBackground = true };
        compaction.Start();
        try
        {
            while (!mustStop())
            {
                if (!compaction.Join(StopCheckInterval))
                    continue;
                CheckCompaction(earlierFailures);
                return true;
            }

            return false;
        }
        finally
        {
            RocksApi.DisableManualCompaction(_database);
            compaction.Join();
            RocksApi.EnableManualCompaction(_database);
            LimitCompactions(UsualCompactionFiles);
        }
    }

    /// <summary>Reads every file and compares checksums.</summary>
    public void Verify()
    {
        nint error = 0;
        RocksApi.Verify(_database, ref error);
        Check("verify", error);
    }

    /// <summary>Writes a copy to another directory of the same file system.</summary>
    public void Checkpoint(string target)
    {
        nint error = 0;
        var checkpoint = RocksApi.CreateCheckpoint(_database, ref error);
        Check("copy", error);
        try
        {
            RocksApi.SaveCheckpoint(checkpoint, target, 0, ref error);
            Check("copy", error);
            DirectorySync.Sync(Path.GetDirectoryName(Path.GetFullPath(target))!);
        }
        catch (Exception failure) when (failure is IOException and not EntriesFailedException)
        {
            throw new EntriesFailedException("copy", _directory, failure);
        }
        finally
        {
            RocksApi.DestroyCheckpoint(checkpoint);
        }
    }

    /// <summary>Creates a snapshot and its read options. Both are valid until <see cref="Release"/>.</summary>
    public (nint Snapshot, nint ReadOptions) CreateSnapshot()
    {
        var snapshot = RocksApi.CreateSnapshot(_database);
        return (snapshot, CreateReadOptions(snapshot));
    }

    public void Release(nint snapshot, nint readOptions)
    {
        RocksApi.ReleaseSnapshot(_database, snapshot);
        RocksApi.DestroyReadOptions(readOptions);
    }

    /// <summary>Creates an iterator, which the caller destroys.</summary>
    public nint Iterate(nint readOptions) => RocksApi.CreateIterator(_database, readOptions);

    /// <summary>Whether an iterator is at an entry. Throws on corruption, which would otherwise look like the end.</summary>
    public bool IsValid(nint iterator)
    {
        if (RocksApi.IsValid(iterator) != 0)
            return true;
        nint error = 0;
        RocksApi.GetError(iterator, ref error);
        Check("read", error);
        return false;
    }

    /// <summary>Maps a RocksDB error message to an exception.</summary>
    internal static Exception Translate(string operation, string directory, string message)
    {
        var file = FileName().Match(message);
        var path = file.Success ? Path.Combine(directory, file.Value) : directory;
        if (Newer().IsMatch(message))
            return new NewerFormatException(path, message);
        var isMissingFile = message.Contains("No such file", StringComparison.Ordinal) || message.Contains("does not exist", StringComparison.Ordinal);
        return isMissingFile || message.Contains("Corruption", StringComparison.Ordinal)
            ? new EntriesDamagedException(path, message, null)
            : new EntriesFailedException(operation, directory, new IOException(message));
    }

    /// <summary>Throws if the compaction has failed or could not start. RocksDB's C function for it returns no result.</summary>
    private void CheckCompaction(ulong earlierFailures)
    {
        // The wait returns the error that has stopped the background work. A timeout only means that other work is running.
        nint error = 0;
        var wait = RocksApi.CreateWaitOptions();
        RocksApi.SetWaitTimeout(wait, microseconds: 1);
        RocksApi.WaitForCompactions(_database, wait, ref error);
        RocksApi.DestroyWaitOptions(wait);
        if (Marshal.PtrToStringUTF8(error)?.StartsWith("Operation timed out", StringComparison.Ordinal) == true)
            RocksApi.Free(error);
        else
            Check("compact", error);
        if (BackgroundFailures > earlierFailures)
            throw new EntriesFailedException("compact", _directory, new IOException("RocksDB has abandoned the compaction. Its file LOG has the reason"));
    }

    private ulong Property(string name) => RocksApi.GetProperty(_database, name, out var value) == 0 ? value : 0;

    private void LimitCompactions(int files)
    {
        nint error = 0;
        RocksApi.SetOptions(_database, 1, ["max_compaction_bytes"], [$"{_fileBytes * files}"], ref error);
        Check("compact", error);
    }

    private void Check(string operation, nint error) => Check(operation, _directory, error, Damaged);

    private static unsafe byte[]? Take(nint found, int maxBytes)
    {
        if (found == 0)
            return null;
        try
        {
            var value = RocksApi.FoundValue(found, out var length);
            return new ReadOnlySpan<byte>((void*)value, Math.Min(checked((int)length), maxBytes)).ToArray();
        }
        finally
        {
            RocksApi.DestroyFound(found);
        }
    }

    private static void Check(string operation, string directory, nint error, Action<string>? damaged = null)
    {
        if (error == 0)
            return;
        var message = Marshal.PtrToStringUTF8(error)!;
        RocksApi.Free(error);
        var failure = Translate(operation, directory, message);
        if (failure is EntriesDamagedException)
            damaged?.Invoke(failure.Message);
        throw failure;
    }

    private static string TextOf(EntriesOptions options, bool create) => string.Join(';', [
        create ? "create_if_missing=true;error_if_exists=true" : "create_if_missing=false",
        "paranoid_checks=true",
        "compression=kLZ4Compression",

        // Preallocating a whole output file can take the last free byte before a compaction is stopped.
        "allow_fallocate=false",

        // Small memtables fit in the CPU cache, where an insert takes two thirds of the time.
        $"write_buffer_size={options.WriteBufferBytes / BufferParts}",
        $"min_write_buffer_number_to_merge={BufferParts}",
        $"max_write_buffer_number={BufferParts * 3 / 2}",

        // Each level 0 compaction rewrites much of the next level. A quarter as many compactions are worth more filter checks.
        "level0_file_num_compaction_trigger=16",
        "level0_slowdown_writes_trigger=32",
        "level0_stop_writes_trigger=48",

        // Sized in proportion to level 0, so that a compaction takes no longer in a large store than in a small one.
        $"max_bytes_for_level_base={options.WriteBufferBytes * 8}",
        $"target_file_size_base={options.WriteBufferBytes}",
        "target_file_size_multiplier=2",
        $"max_open_files={options.MaxOpenFiles}",
        "info_log_level=WARN_LEVEL",
        $"max_log_file_size={1024 * 1024}",
        "keep_log_file_num=2",
        "stats_dump_period_sec=0",

        // Partitioned, because a whole index or filter exceeds a cache shard and would be read again for every key.
        $$"""block_based_table_factory={block_cache={{options.BlockCacheBytes}};index_type=kTwoLevelIndexSearch;cache_index_and_filter_blocks=true""",
        "filter_policy=bloomfilter:10:false;partition_filters=true;pin_top_level_index_and_filter=true}",
    ]);

    // The first file name in a message is the file that was read.
    [GeneratedRegex(@"\d+\.sst|MANIFEST-\d+|CURRENT")]
    private static partial Regex FileName();

    // RocksDB also reports files from newer versions as "Corruption". The version is in a file's last bytes, so an
    // implausibly high one means damage.
    [GeneratedRegex(@"newer version of RocksDB|future (version|feature)|unsupported format_version \d{1,2}\b|"
        + "Unrecognized feature|Forward incompatible|custom field not supported")]
    private static partial Regex Newer();
}
