using System.Runtime.InteropServices;
using System.Text;

namespace ClusterActors.Store.Entries;

/// <summary>Loads the program's native RocksDB library by its full path. It never searches the current directory.</summary>
internal static class RocksLibrary
{
    /// <summary>The library name that <see cref="RocksApi"/> imports.</summary>
    public const string Name = "rocksdb";

    /// <summary>The version of the package. Another one may lack a function, or write files that this one cannot read.</summary>
    public const string Version = "11.12";

    /// <summary>The name under which a system installs this version of the library, and no other.</summary>
    private const string SystemFileName = $"librocksdb.so.{Version}";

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
                reason ??= DescribeLoadError(path, OperatingSystem.IsWindows() ? failure.Message : AskLoader(path) ?? failure.Message);
            }
        }

        return InSystem() is var found and not 0 ? found : throw new EntriesLibraryException(reason ?? DescribeMissing(System, FileNames[0]));
    }

    /// <summary>Explains why a platform, such as <c>win-arm64</c>, lacks its library.</summary>
    internal static string DescribeMissing(string system, string file) => IsPackaged(system)
        ? $"RocksDB, which the embedded store needs, is missing: there is no {file} for {system} beside the program. A build has only the library "
            + "of its own platform. Use dotnet publish, for this platform or without a runtime identifier"
        : $"RocksDB, which the embedded store needs, has no library for {system}. Keep the data in PostgreSQL (postgreSql.connectionString), "
            + (system.StartsWith("win", StringComparison.Ordinal) ? "or build the program for win-x64" : $"or install RocksDB {Version} on this system");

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

    private static bool IsPackaged(string system) => system is "linux-x64" or "linux-arm64" or "osx-x64" or "osx-arm64" or "win-x64";

    /// <summary>Loads the system's library of the same version, for platforms that the package does not cover. Returns 0 if there is none.</summary>
    private static nint InSystem() => !IsPackaged(System) && !OperatingSystem.IsWindows() && NativeLibrary.TryLoad(SystemFileName, out var found) ? found : 0;

    /// <summary>Returns why the system's loader refuses a file. The exception of .NET 11.0 omits that.</summary>
    private static unsafe string? AskLoader(string path)
    {
        const int Lazily = 1;
        var process = NativeLibrary.GetMainProgramHandle();
        var open = (delegate* unmanaged<byte*, int, nint>)NativeLibrary.GetExport(process, "dlopen");
        var error = (delegate* unmanaged<nint>)NativeLibrary.GetExport(process, "dlerror");
        fixed (byte* name = Encoding.UTF8.GetBytes(path + '\0'))
            return open(name, Lazily) == 0 ? Marshal.PtrToStringUTF8(error()) : null;
    }

    private static string DescribeLoadError(string path, string reason) => reason.Contains("GLIBC_", StringComparison.Ordinal)
        ? $"RocksDB, which the embedded store needs, requires glibc 2.34 or newer, but this system has an older one: {reason}"
        : $"RocksDB, which the embedded store needs, cannot be loaded from {path}: {reason}";
}
