using System.Text.RegularExpressions;
using ClusterActors.Core.Configuration.Hocon;

namespace ClusterActors.Core.Configuration;

/// <summary>
/// Interprets the paths in settings. A relative path in a settings file starts at that file, so that it means the same wherever the node
/// starts. One on the command line or in a variable starts at the working directory, as it does for any program.
/// </summary>
/// <param name="start">The directory of the settings file; null if there is none.</param>
internal sealed partial class SettingPaths(string? start)
{
    public static SettingPaths WithoutFile { get; } = new(null);

    /// <summary>Returns the rules for a settings file. A pipe, as in <c>--config /dev/stdin</c>, has no directory.</summary>
    public static SettingPaths Of(string file) =>
        Path.GetDirectoryName(Path.GetFullPath(file)) is { } directory && !PipeDirectory().IsMatch(directory) ? new(directory) : WithoutFile;

    /// <summary>Whether a path starts at the settings file. The default of a setting does too.</summary>
    public bool StartsAtFile(string path, HoconOrigin origin) => start is not null && origin.Line > 0 && !Path.IsPathRooted(path);

    /// <summary>Returns a parser that gives <paramref name="parse"/> the path of a directory.</summary>
    public SettingParser<T> OfDirectory<T>(SettingParser<T> parse) => Resolving(parse, static _ => 0, isFile: false);

    /// <summary>Returns a parser that gives <paramref name="parse"/> the path of a file.</summary>
    /// <param name="parse">Parses the value.</param>
    /// <param name="indexOfPath">Finds the path at the end of a value, or returns -1. By default, the whole value is the path.</param>
    public SettingParser<T> OfFile<T>(SettingParser<T> parse, Func<string, int>? indexOfPath = null) =>
        Resolving(parse, indexOfPath ?? (static _ => 0), isFile: true);

    /// <summary>Whether a file is in the program's directory, and not beside the settings file.</summary>
    public bool IsOnlyWithProgram(string name) =>
        start is not null && !File.Exists(Path.Combine(start, name)) && File.Exists(Path.Combine(AppContext.BaseDirectory, name));

    [GeneratedRegex(@"^/dev(/fd)?$|^/proc/")]
    private static partial Regex PipeDirectory();

    [GeneratedRegex(@"\$[{(]|(^|[/\\])\$[A-Za-z_]|^%\w+%")]
    private static partial Regex Variable();

    // A shell or YAML would have expanded these. Here they would name a directory below the working directory.
    private static string? WhyMisspelt(string path) => path switch
    {
        ['\'' or '"', ..] => "the quotes would be a part of the path",
        ['~', ..] => "~ is not replaced by the home directory",
        _ when Variable().IsMatch(path) => "the variable in it is not replaced (in a settings file, put it outside the quotes: ${HOME}\"/data\")",
        _ => null,
    };

    private SettingParser<T> Resolving<T>(SettingParser<T> parse, Func<string, int> indexOfPath, bool isFile) => (HoconNode written, out T value) =>
    {
        if (written is not HoconScalar { Text: var text } scalar || string.IsNullOrWhiteSpace(text) || text.Contains('\0', StringComparison.Ordinal))
            return parse(written, out value);
        var index = indexOfPath(text);
        if (index < 0)
            return parse(written, out value);
        var path = text[index..];
        var resolved = StartsAtFile(path, written.Origin) ? Path.GetFullPath(path, start!) : path;
        var problem = parse(scalar with { Text = text[..index] + resolved }, out value);
        if (WhyMisspelt(path) is { } misspelt)
            return Directory.Exists(path) ? $"the data so far is in {Path.GetFullPath(path)}, because {misspelt}" : misspelt;
        return isFile && !File.Exists(resolved) && File.Exists(path)
            ? $"a relative path starts at the settings file, so write {Path.GetFullPath(path)}"
            : problem;
    };
}
