using System.Text.RegularExpressions;

namespace ClusterActors.Architecture.Tests.Rules;

/// <summary>
/// One idea per file: it has the name of the type that it is about (<c>Name.cs</c>, or <c>Name.Part.cs</c> for a part) and may hold the small types
/// (below 100 lines) that only that type and its callers use; file-scoped namespaces; no file of more than 600 lines; no line of
/// more than 160 columns; no region.
/// </summary>
/// <remarks>
/// Reads text, no syntax: the formatting is checked elsewhere, so a type at the top level starts in the first column.
/// </remarks>
internal static partial class SourceFileRule
{
    private const int MaxLines = 600;
    private const int MaxColumns = 160;
    private const int MaxLinesOfOtherType = 99;

    private static readonly string[] WithoutType = ["Program.cs", "GlobalUsings.cs", "AssemblyInfo.cs"];

    public static IReadOnlyList<string> Violations(IEnumerable<SourceFile> files) => [.. files.SelectMany(Violations)];

    /// <summary>The namespace that a file declares, or an empty string.</summary>
    public static string NamespaceOf(SourceFile file) => FileScopedNamespace().Match(file.Text).Groups["name"].Value;

    /// <summary>The full names of the types at the top level of a file, without type parameters.</summary>
    public static IEnumerable<string> TypesOf(SourceFile file) =>
        TopLevelType().Matches(file.Text).Select(match => $"{NamespaceOf(file)}.{match.Groups["name"].Value}");

    private static IEnumerable<string> Violations(SourceFile file)
    {
        var name = Path.GetFileName(file.Path);
        if (file.Text.Split('\n').Length - 1 is > MaxLines and var lines)
            yield return $"{file.Path} has {lines} lines";
        foreach (var (index, _) in file.Text.Split('\n').Index().Where(line => line.Item.TrimEnd('\r').Length > MaxColumns))
            yield return $"{file.Path}:{index + 1} has more than {MaxColumns} columns";
        if (Region().IsMatch(file.Text))
            yield return $"{file.Path} has a region";
        if (WithoutType.Contains(name))
            yield break;
        if (!FileScopedNamespace().IsMatch(file.Text))
            yield return $"{file.Path} has no file-scoped namespace";
        var matches = TopLevelType().Matches(file.Text);
        var types = matches.Select(match => match.Groups["name"].Value).ToArray();
        foreach (var (match, type) in matches.Zip(types).Where(each => each.Second != name.Split('.')[0]))
        {
            var declaration = file.Text[match.Index..(match.NextMatch() is { Success: true } next ? next.Index : file.Text.Length)];
            if (declaration.Split('\n').TakeWhile(line => line != "}").Count() >= MaxLinesOfOtherType)
                yield return $"{file.Path} hides the large type {type}";
        }

        if (!types.Contains(name.Split('.')[0]))
            yield return types.Length == 0 ? $"{file.Path} holds no type" : $"{file.Path} holds {string.Join(", ", types)}";
    }

    [GeneratedRegex(@"^namespace (?<name>[\w.]+);", RegexOptions.Multiline)]
    private static partial Regex FileScopedNamespace();

    [GeneratedRegex(@"^\s*#region", RegexOptions.Multiline)]
    private static partial Regex Region();

    [GeneratedRegex(
        @"^(?:(?:public|internal|file|static|sealed|abstract|closed|readonly|ref|unsafe|partial) )*(?:(?:class|struct|interface|enum|record(?: struct| class)?) (?<name>\w+)|delegate [^\s(]+ (?<name>\w+))",
        RegexOptions.Multiline)]
    private static partial Regex TopLevelType();
}
