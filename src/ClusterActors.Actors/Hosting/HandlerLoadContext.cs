using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Reflection;
using System.Runtime.Loader;

namespace ClusterActors.Actors.Hosting;

/// <summary>
/// Loads a handler's assembly that the program was not built with. The handler gets the versions and the native libraries that its
/// <c>deps.json</c> lists, including those under <c>runtimes/</c>. It shares with the node only .NET itself and the assemblies
/// whose types pass between the two.
/// </summary>
/// <remarks>
/// The handler's own libraries are loaded with it, so that a scan of the loaded assemblies finds their types. A package is loaded at
/// its first use, because such a scan fails on some, such as the driver for SQL Server.
/// </remarks>
internal sealed class HandlerLoadContext : AssemblyLoadContext
{
    // Reactive.Streams is part of the API of Akka.Streams.
    private static readonly string[] SharedPrefixes = ["ClusterActors.", "Akka.", "Reactive.Streams.", "Microsoft.Extensions.", "Microsoft.AspNetCore."];
    private static readonly string? RuntimeFolder = Path.GetDirectoryName(typeof(object).Assembly.Location);

    /// <summary>The files of the assemblies that the program was built with, by their names.</summary>
    private static readonly FrozenDictionary<string, string> OfProgram = (AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") as string ?? "")
        .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .DistinctBy(Path.GetFileNameWithoutExtension, StringComparer.OrdinalIgnoreCase)
        .ToFrozenDictionary(file => Path.GetFileNameWithoutExtension(file), StringComparer.OrdinalIgnoreCase);

    // A node that restarts within its process keeps its handler's assemblies.
    private static readonly ConcurrentDictionary<string, HandlerLoadContext> ByFile = new(StringComparer.Ordinal);

    private readonly string _folder;
    private readonly AssemblyDependencyResolver? _resolver;
    private readonly string? _problem;
    private volatile Assembly? _handler;

    // Akka finds loggers and serializers by name in the default context, and they may be beside the handler or the program.
    static HandlerLoadContext() => Default.Resolving += (_, name) => FindUnlisted(name);

    private HandlerLoadContext(string file)
        : base(Path.GetFileNameWithoutExtension(file))
    {
        _folder = Path.GetDirectoryName(file)!;
        try
        {
            _resolver = new AssemblyDependencyResolver(file);
        }
        catch (InvalidOperationException failure)
        {
            _problem = failure.Message.Trim();
        }
    }

    /// <summary>Finds a type by its assembly-qualified name, also in an assembly beside the program.</summary>
    public static Type? FindType(string name) => Type.GetType(name, throwOnError: false);

    /// <summary>Loads an assembly by its path.</summary>
    /// <exception cref="FileNotFoundException">There is no such file.</exception>
    /// <exception cref="BadImageFormatException">The file is not an assembly.</exception>
    public static Assembly LoadFile(string file)
    {
        var path = Path.GetFullPath(file);
        if (ByFile.GetValueOrDefault(path)?._handler is { } loaded)
            return loaded;
        var name = AssemblyName.GetAssemblyName(path).Name!;
        var context = ByFile.GetOrAdd(path, static path => new HandlerLoadContext(path));

        // A second copy of an assembly that the program has would have its own types and static fields.
        var isOfProgram = OfProgram.ContainsKey(name) || Default.Assemblies.Any(assembly => assembly.GetName().Name == name);
        return context._handler = isOfProgram ? Default.LoadFromAssemblyPath(path) : context.LoadWithLibraries(path, skipped: DepsFile.PackagesOf(path));
    }

    /// <summary>Returns why the <c>deps.json</c> of a handler's assembly cannot be read; <see langword="null"/> if it can, or if there is none.</summary>
    public static string? ProblemOf(Assembly assembly) => (GetLoadContext(assembly) as HandlerLoadContext)?._problem;

    /// <summary>Describes a failure to load a dependency, with the remedy. Returns <see langword="null"/> for any other exception.</summary>
    public static string? ExplainMissingAssembly(Exception failure)
    {
        var missing = failure switch
        {
            FileNotFoundException notFound => notFound.FileName,
            FileLoadException notLoaded => notLoaded.FileName,
            _ => null,
        };
        if (missing?.Contains(", Version=", StringComparison.Ordinal) != true)
            return null;
        var name = new AssemblyName(missing);
        return OfProgram.TryGetValue(name.Name!, out var file)
            ? $"The handler needs {name.Name} {name.Version}, but it shares this assembly with the node, "
                + $"which has {AssemblyName.GetAssemblyName(file).Version}. "
                + "Build the handler with that version, or run the node in a host of your own."
            : $"The handler needs {name.Name} {name.Version}, which was not found beside it. "
                + "Use the output of dotnet publish, or set EnableDynamicLoading to true in the handler's project.";
    }

    /// <inheritdoc/>
    protected override Assembly? Load(AssemblyName assemblyName) => FindOwn(assemblyName) is { } file ? LoadFromAssemblyPath(file) : null;

    /// <inheritdoc/>
    protected override nint LoadUnmanagedDll(string unmanagedDllName) =>
        _resolver?.ResolveUnmanagedDllToPath(unmanagedDllName) is { } file ? LoadUnmanagedDllFromPath(file) : 0;

    private static bool IsShared(AssemblyName name) =>
        OfProgram.TryGetValue(name.Name!, out var file)
        && (SharedPrefixes.Any(prefix => $"{name.Name}.".StartsWith(prefix, StringComparison.Ordinal))
            || (Path.GetDirectoryName(file) == RuntimeFolder && AssemblyName.GetAssemblyName(file).Version >= name.Version));

    /// <summary>Looks for an assembly that the program's own <c>deps.json</c> does not list: beside each handler, then beside the program.</summary>
    private static Assembly? FindUnlisted(AssemblyName name)
    {
        if (name.Name is null || OfProgram.ContainsKey(name.Name))
            return null;
        foreach (var context in ByFile.Values)
        {
            if ((context._resolver?.ResolveAssemblyToPath(name) ?? FileIn(context._folder)) is { } file)
                return context.LoadFromAssemblyPath(file);
        }

        return FileIn(AppContext.BaseDirectory) is { } beside ? LoadFile(beside) : null;

        string? FileIn(string folder) => Path.Combine(folder, $"{name.Name}.dll") is var file && File.Exists(file) ? file : null;
    }

    private string? FindOwn(AssemblyName name) => _resolver?.ResolveAssemblyToPath(name) is { } file && !IsShared(name) ? file : null;

    private Assembly LoadWithLibraries(string file, HashSet<string> skipped)
    {
        var assembly = LoadFromAssemblyPath(file);
        foreach (var library in assembly.GetReferencedAssemblies().Where(name => skipped.Add(name.Name!)).Select(FindOwn).OfType<string>())
        {
            try
            {
                LoadWithLibraries(library, skipped);
            }
            catch (Exception failure) when (failure is IOException or BadImageFormatException or UnauthorizedAccessException)
            {
                // The handler may never use it. Otherwise, that use fails with the same exception.
            }
        }

        return assembly;
    }
}
