using System.Runtime.InteropServices;

namespace ClusterActors.Store.Entries;

/// <summary>
/// Raw bindings for the RocksDB functions that the entries need (rocksdb/c.h). The caller must destroy every handle; the
/// garbage collector does not.
/// </summary>
/// <remarks>
/// Free an error string with <see cref="Free"/>. The error pointer must be 0 before a call, because RocksDB frees it.
/// </remarks>
internal static partial class RocksApi
{
    private const string Library = RocksLibrary.Name;

    [LibraryImport(Library, EntryPoint = "rocksdb_open", StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint Open(nint options, string path, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_open_for_read_only", StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint OpenReadOnly(nint options, string path, byte failIfLogExists, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_close")]
    public static partial void Close(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_free")]
    public static partial void Free(nint text);

    [LibraryImport(Library, EntryPoint = "rocksdb_get_pinned")]
    public static partial nint Get(nint database, nint readOptions, ReadOnlySpan<byte> key, nint length, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_pinnableslice_value")]
    public static partial nint FoundValue(nint found, out nint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_pinnableslice_destroy")]
    public static partial void DestroyFound(nint found);

    [LibraryImport(Library, EntryPoint = "rocksdb_write")]
    public static partial void Write(nint database, nint writeOptions, nint batch, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_flush")]
    public static partial void Flush(nint database, nint flushOptions, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_compact_range")]
    public static partial void CompactRange(nint database, nint firstKey, nint firstLength, nint lastKey, nint lastLength);

    [LibraryImport(Library, EntryPoint = "rocksdb_compact_range_opt")]
    public static partial void CompactRange(
        nint database, nint compactOptions, ReadOnlySpan<byte> firstKey, nint firstLength, ReadOnlySpan<byte> lastKey, nint lastLength);

    [LibraryImport(Library, EntryPoint = "rocksdb_compactoptions_create")]
    public static partial nint CreateCompactOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_compactoptions_set_bottommost_level_compaction")]
    public static partial void SetLastLevelCompaction(nint compactOptions, byte mode);

    [LibraryImport(Library, EntryPoint = "rocksdb_compactoptions_destroy")]
    public static partial void DestroyCompactOptions(nint compactOptions);

    [LibraryImport(Library, EntryPoint = "rocksdb_perfcontext_create")]
    public static partial nint CreateCounters();

    [LibraryImport(Library, EntryPoint = "rocksdb_perfcontext_metric")]
    public static partial ulong ReadCounter(nint counters, int counter);

    [LibraryImport(Library, EntryPoint = "rocksdb_perfcontext_destroy")]
    public static partial void DestroyCounters(nint counters);

    [LibraryImport(Library, EntryPoint = "rocksdb_suggest_compact_range")]
    public static partial void SuggestCompactRange(
        nint database, ReadOnlySpan<byte> firstKey, nint firstLength, ReadOnlySpan<byte> lastKey, nint lastLength, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_disable_manual_compaction")]
    public static partial void DisableManualCompaction(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_enable_manual_compaction")]
    public static partial void EnableManualCompaction(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_wait_for_compact")]
    public static partial void WaitForCompactions(nint database, nint waitOptions, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_wait_for_compact_options_create")]
    public static partial nint CreateWaitOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_wait_for_compact_options_set_timeout")]
    public static partial void SetWaitTimeout(nint waitOptions, ulong microseconds);

    [LibraryImport(Library, EntryPoint = "rocksdb_wait_for_compact_options_destroy")]
    public static partial void DestroyWaitOptions(nint waitOptions);

    [LibraryImport(Library, EntryPoint = "rocksdb_property_int", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int GetProperty(nint database, string name, out ulong value);

    [LibraryImport(Library, EntryPoint = "rocksdb_set_options", StringMarshalling = StringMarshalling.Utf8)]
    public static partial void SetOptions(nint database, int count, string[] names, string[] values, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_verify_checksum")]
    public static partial void Verify(nint database, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_checkpoint_object_create")]
    public static partial nint CreateCheckpoint(nint database, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_checkpoint_create", StringMarshalling = StringMarshalling.Utf8)]
    public static partial void SaveCheckpoint(nint checkpoint, string path, ulong logSizeForFlush, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_checkpoint_object_destroy")]
    public static partial void DestroyCheckpoint(nint checkpoint);

    [LibraryImport(Library, EntryPoint = "rocksdb_create_snapshot")]
    public static partial nint CreateSnapshot(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_release_snapshot")]
    public static partial void ReleaseSnapshot(nint database, nint snapshot);

    [LibraryImport(Library, EntryPoint = "rocksdb_create_iterator")]
    public static partial nint CreateIterator(nint database, nint readOptions);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_destroy")]
    public static partial void DestroyIterator(nint iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_valid")]
    public static partial byte IsValid(nint iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_get_error")]
    public static partial void GetError(nint iterator, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_seek")]
    public static partial void Seek(nint iterator, ReadOnlySpan<byte> key, nint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_next")]
    public static partial void Next(nint iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_key")]
    public static partial nint Key(nint iterator, out nint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_value")]
    public static partial nint Value(nint iterator, out nint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_create")]
    public static partial nint CreateBatch();

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_destroy")]
    public static partial void DestroyBatch(nint batch);

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_clear")]
    public static partial void Clear(nint batch);

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_put")]
    public static partial void Put(nint batch, ReadOnlySpan<byte> key, nint keyLength, ReadOnlySpan<byte> value, nint valueLength);

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_delete")]
    public static partial void Delete(nint batch, ReadOnlySpan<byte> key, nint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_delete_range")]
    public static partial void DeleteRange(nint batch, ReadOnlySpan<byte> firstKey, nint firstLength, ReadOnlySpan<byte> endKey, nint endLength);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_set_read_tier")]
    public static partial void SetReadTier(nint readOptions, int tier);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_create")]
    public static partial nint CreateReadOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_destroy")]
    public static partial void DestroyReadOptions(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_set_snapshot")]
    public static partial void SetSnapshot(nint readOptions, nint snapshot);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_set_iterate_upper_bound")]
    public static partial void SetUpperBound(nint readOptions, nint key, nint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_set_fill_cache")]
    public static partial void SetFillCache(nint readOptions, byte value);

    [LibraryImport(Library, EntryPoint = "rocksdb_writeoptions_create")]
    public static partial nint CreateWriteOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_writeoptions_destroy")]
    public static partial void DestroyWriteOptions(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_writeoptions_disable_WAL")]
    public static partial void DisableLog(nint writeOptions, int value);

    [LibraryImport(Library, EntryPoint = "rocksdb_flushoptions_create")]
    public static partial nint CreateFlushOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_flushoptions_destroy")]
    public static partial void DestroyFlushOptions(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_flushoptions_set_wait")]
    public static partial void SetWait(nint flushOptions, byte value);

    [LibraryImport(Library, EntryPoint = "rocksdb_flushoptions_set_allow_write_stall")]
    public static partial void SetAllowWriteStall(nint flushOptions, byte value);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_create")]
    public static partial nint CreateOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_options_destroy")]
    public static partial void DestroyOptions(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_get_options_from_string", StringMarshalling = StringMarshalling.Utf8)]
    public static partial void ReadOptions(nint defaults, string text, nint options, ref nint error);
}
