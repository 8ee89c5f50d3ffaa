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

    [LibraryImport(Library, EntryPoint = "rocksdb_suggest_compact_range")]
    public static partial void SuggestCompactRange(
        nint database, ReadOnlySpan<byte> firstKey, nint firstLength, ReadOnlySpan<byte> lastKey, nint lastLength, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_disable_manual_compaction")]
    public static partial void DisableManualCompaction(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_enable_manual_compaction")]
    public static partial void EnableManualCompaction(nint database);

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

/// <summary>Loads the program's native RocksDB library by its full path. It never searches the current directory.</summary>
internal static class RocksLibrary
{
    /// <summary>The library name that <see cref="RocksApi"/> imports.</summary>
    public const string Name = "rocksdb";

    private static readonly Lazy<nint> Loaded = new(() => Load(Places()));

    static RocksLibrary() =>
        NativeLibrary.SetDllImportResolver(typeof(RocksLibrary).Assembly, (name, _, _) => name == Name ? Loaded.Value : 0);

    /// <summary>Candidate file names, most likely first. musl (Alpine) and glibc need different files.</summary>
    private static string[] FileNames =>
        OperatingSystem.IsWindows() ? ["rocksdb.dll"]
        : OperatingSystem.IsMacOS() ? ["librocksdb.dylib"]
        : RuntimeInformation.RuntimeIdentifier.Contains("musl", StringComparison.Ordinal) ? ["librocksdb-musl.so", "librocksdb.so"]
        : ["librocksdb.so", "librocksdb-musl.so"];

    /// <summary>The runtime identifier that packages use, such as <c>linux-x64</c>.</summary>
    private static string System =>
        (OperatingSystem.IsWindows() ? "win" : OperatingSystem.IsMacOS() ? "osx" : "linux") + $"-{RuntimeInformation.ProcessArchitecture}".ToLowerInvariant();

    /// <summary>Loads the library once.</summary>
    /// <exception cref="EntriesLibraryException">The library is missing or cannot be loaded.</exception>
    public static void Check() => _ = Loaded.Value;

    /// <summary>Loads the first usable library.</summary>
    /// <param name="places">Full paths to try.</param>
    /// <exception cref="EntriesLibraryException">None can be loaded. The message reports the first failure.</exception>
    internal static nint Load(IEnumerable<string> places)
    {
        string? reason = null;
        foreach (var path in places.Where(File.Exists))
        {
            try
            {
                return NativeLibrary.Load(path);
            }
            catch (Exception failure) when (failure is DllNotFoundException or BadImageFormatException)
            {
                reason ??= DescribeLoadError(path, failure.Message);
            }
        }

        return InSystem() is var found and not 0 ? found : throw new EntriesLibraryException(reason ?? DescribeMissing(System, FileNames[0]));
    }

    /// <summary>Explains why a platform, such as <c>win-arm64</c>, lacks its library.</summary>
    internal static string DescribeMissing(string system, string file) => system is "linux-x64" or "linux-arm64" or "osx-x64" or "osx-arm64" or "win-x64"
        ? $"RocksDB, which the embedded store needs, is missing: there is no {file} for {system} beside the program. A build has only the library "
            + "of its own platform. Use dotnet publish, for this platform or without a runtime identifier"
        : $"RocksDB, which the embedded store needs, has no library for {system}. Keep the data in PostgreSQL (postgreSql.connectionString), "
            + (system.StartsWith("win", StringComparison.Ordinal) ? "or build the program for win-x64" : $"or install {file} on this system");

    /// <summary>
    /// Returns paths in the runtime's native search directories, and beside the assemblies for a copied deployment.
    /// </summary>
    private static IEnumerable<string> Places()
    {
        var known = (AppContext.GetData("NATIVE_DLL_SEARCH_DIRECTORIES") as string)?.Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries) ?? [];
        var directories = known.Append(AppContext.BaseDirectory)
            .Where(Path.IsPathFullyQualified)
            .SelectMany(directory => new[] { directory, Path.Combine(directory, "runtimes", System, "native") });
        return from name in FileNames from directory in directories select Path.Combine(directory, name);
    }

    /// <summary>Loads the system's library, for platforms that the package does not cover. Returns 0 if there is none.</summary>
    private static nint InSystem()
    {
        var name = OperatingSystem.IsMacOS() ? "/opt/homebrew/lib/librocksdb.dylib" : "librocksdb.so";
        return !OperatingSystem.IsWindows() && NativeLibrary.TryLoad(name, out var found) ? found : 0;
    }

    private static string DescribeLoadError(string path, string message)
    {
        // .NET's message starts with advice and ends with the loader's error.
        var reason = message.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)[^1];
        return reason.Contains("GLIBC_", StringComparison.Ordinal)
            ? $"RocksDB, which the embedded store needs, requires glibc 2.34 or newer, but this system has an older one: {reason}"
            : $"RocksDB, which the embedded store needs, cannot be loaded from {path}: {reason}";
    }
}
