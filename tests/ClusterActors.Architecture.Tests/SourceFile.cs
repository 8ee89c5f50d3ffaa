namespace ClusterActors.Architecture.Tests;

/// <summary>A file of source, its path relative to the root of the repository.</summary>
internal sealed record SourceFile(string Path, string Text)
{
    /// <summary>Its project and folders, joined by dots.</summary>
    public string Folder => string.Join('.', Path.Split('/', '\\')[1..^1]);
}
