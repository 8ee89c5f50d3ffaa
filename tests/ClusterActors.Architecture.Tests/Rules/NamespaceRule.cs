namespace ClusterActors.Architecture.Tests.Rules;

/// <summary>A file has the namespace of its project and folder, unless it has a public type.</summary>
internal static class NamespaceRule
{
    /// <param name="files">The files to check.</param>
    /// <param name="named">The full names of the types that must keep their namespace.</param>
    public static IReadOnlyList<string> Violations(IEnumerable<SourceFile> files, IReadOnlySet<string> named) =>
    [
        .. files.Where(file => SourceFileRule.NamespaceOf(file) is { Length: > 0 } declared && declared != file.Folder)
            .Where(file => !SourceFileRule.TypesOf(file).Any(named.Contains))
            .Select(file => $"{file.Path} must have the namespace {file.Folder}"),
    ];
}
