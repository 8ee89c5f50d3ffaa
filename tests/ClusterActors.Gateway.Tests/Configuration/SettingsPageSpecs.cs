using ClusterActors.Core.Configuration;
using ClusterActors.Core.Configuration.Hocon;

namespace ClusterActors.Gateway.Tests.Configuration;

/// <summary>Generates the settings reference from reference.hocon, whose comments are Markdown.</summary>
public class SettingsPageSpecs
{
    private const string UpdateVariable = "CLUSTERACTORS_UPDATE_DOCS";
    private const string Source = "src/ClusterActors.Core/reference.hocon";
    private const string Page = "docs/reference/settings.md";
    private const string UpdateCommand = $"{UpdateVariable}=1 dotnet test tests/ClusterActors.Gateway.Tests --filter {nameof(SettingsPageSpecs)}";

    private const string Introduction = $"""
        <!-- Generated from {Source}. Edit the comments there, then run:
             {UpdateCommand} -->

        # Settings

        All keys are below `clusterActors`. [Configure a node](../operate/configure.md) explains where to put them.

        Write durations as `500ms`, `1s`, `10m`, `1h` or `1d`, and sizes as `1024`, `64KiB` or `1MiB`. `64MB` is 64,000,000 bytes.

        A running node can [reload](../operate/configure.md#reload-settings) the settings that are marked as reloadable. The others need a restart.
        """;

    private static readonly string Reference = File.ReadAllText(Repository.PathOf(Source)).ReplaceLineEndings("\n");

    [Fact]
    public void The_page_matches_the_reference_file()
    {
        var (path, expected) = (Repository.PathOf(Page), Render([.. Entries()]));
        if (Environment.GetEnvironmentVariable(UpdateVariable) == "1")
            File.WriteAllText(path, expected);

        Assert.True(
            File.Exists(path) && File.ReadAllText(path).ReplaceLineEndings("\n") == expected,
            $"{Page} does not match {Source}. To regenerate it, run: {UpdateCommand}");
    }

    [Fact]
    public void Every_key_and_section_is_listed_with_a_description()
    {
        var root = (HoconSection)HoconParser.Parse(Reference, Source, HoconContext.None).Members["clusterActors"];

        Assert.Equal(
            Paths(root, "").Order(StringComparer.Ordinal),
            Entries().Where(entry => entry.Description.Length > 0).Select(entry => entry.Path).Order(StringComparer.Ordinal));
    }

    private static IEnumerable<string> Paths(HoconSection section, string prefix) => section.Members.SelectMany(member =>
        (member.Value is HoconSection below ? Paths(below, $"{prefix}{member.Key}.") : []).Prepend(prefix + member.Key));

    private static string Render(Entry[] entries)
    {
        Entry[] sections = [.. entries.Where(entry => entry.Default is null)];
        var links = sections.Select(section => $"[{section.Path}](#{section.Path.Replace(".", "", StringComparison.Ordinal).ToLowerInvariant()})");
        string[] blocks =
        [
            Introduction.ReplaceLineEndings("\n"),
            "Sections:\n" + string.Join(",\n", links.Prepend("[general](#general)")) + ".",
            "## General",
            .. KeysOf(""),
            .. sections.SelectMany(section => KeysOf(section.Path).Prepend($"## {section.Path}\n\n{section.Description}")),
        ];
        return string.Join("\n\n", blocks) + "\n";

        IEnumerable<string> KeysOf(string section) => entries
            .Where(entry => entry.Default is not null && entry.Section == section)
            .Select(entry => $"### `{entry.Path}`\n\nDefault: `{entry.Default}`{(ReloadPlan.IsReloadable(entry.Path) ? " (reloadable)" : "")}\n\n{entry.Description}");
    }

    // The HOCON parser drops comments and sorts keys, so this reads the lines: one key per line, below its comment.
    private static IEnumerable<Entry> Entries()
    {
        var (sections, comment) = (new List<string>(), new List<string>());
        foreach (var line in Reference.Split('\n', StringSplitOptions.TrimEntries))
        {
            if (line.StartsWith('#'))
            {
                // Markdown needs a blank line before a list.
                if (line.StartsWith("# - ", StringComparison.Ordinal) && comment is [.., [not ('-' or ' '), ..]])
                    comment.Add("");
                comment.Add(line[Math.Min(2, line.Length)..]);
                continue;
            }

            if (line == "}")
            {
                sections.RemoveAt(sections.Count - 1);
            }
            else if (line.Split(' ', 2) is [var name, var value])
            {
                if (sections.Count > 0)
                    yield return new Entry(string.Join('.', sections.Skip(1)), name, value == "{" ? null : value.TrimStart('=', ' '), string.Join('\n', comment));
                if (value == "{")
                    sections.Add(name);
            }

            comment.Clear();
        }
    }

    /// <summary>A key, or a section if it has no default.</summary>
    private sealed record Entry(string Section, string Name, string? Default, string Description)
    {
        public string Path => Section.Length == 0 ? Name : $"{Section}.{Name}";
    }
}
