using System.Text.Json;
using System.Xml.Linq;
using ClusterActors.TestSupport;

namespace ClusterActors.Architecture.Tests;

/// <summary>The source that these tests were built from.</summary>
internal static class SourceTree
{
    /// <summary>Every project under src.</summary>
    public static IReadOnlyList<Project> Projects { get; } =
        [.. Directory.GetFiles(Source, "*.csproj", SearchOption.AllDirectories).Select(ReadProject)];

    /// <summary>Every file of source under src.</summary>
    public static IReadOnlyList<SourceFile> Files { get; } =
    [
        .. Directory.GetFiles(Source, "*.cs", SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(Repository.Root, path))
            .Where(path => !path.Split(Path.DirectorySeparatorChar).Any(folder => folder is "bin" or "obj"))
            .Select(path => new SourceFile(path, File.ReadAllText(Path.Combine(Repository.Root, path)))),
    ];

    private static string Source => Path.Combine(Repository.Root, "src");

    private static Project ReadProject(string path)
    {
        var items = XDocument.Load(path).Descendants().ToLookup(
            element => element.Name.LocalName,
            element => element.Attribute("Include")?.Value ?? "");
        return new Project(
            Path.GetFileNameWithoutExtension(path),
            [.. items["ProjectReference"].Select(reference => Path.GetFileNameWithoutExtension(reference.Replace('\\', '/')))],
            [.. items["PackageReference"]],
            [.. ReadPinned(Path.Combine(Path.GetDirectoryName(path)!, "obj", "project.assets.json"))]);
    }

    // What the last restore wrote down.
    private static IEnumerable<string> ReadPinned(string path)
    {
        using var assets = JsonDocument.Parse(File.ReadAllText(path));
        return assets.RootElement.TryGetProperty("centralTransitiveDependencyGroups", out var groups)
            ? [.. groups.EnumerateObject().SelectMany(framework => framework.Value.EnumerateObject()).Select(package => package.Name)]
            : [];
    }
}
