using System.Globalization;
using System.Text.RegularExpressions;
using ClusterActors.TestSupport;

namespace ClusterActors.RoomSimulation.Tests;

/// <summary>Keeps the patches of <c>tests/faults</c> in step with the source and the rules. Only their script shows that each is still caught.</summary>
public partial class FaultPatchSpecs
{
    private static readonly (string Name, string Text)[] Patches =
    [
        .. Directory.GetFiles(Path.Combine(Repository.Root, "tests", "faults"), "*.patch").Select(path => (Path.GetFileName(path), File.ReadAllText(path))),
    ];

    [Fact]
    public void Each_rule_of_rooms_has_a_patch_and_each_patch_has_a_rule()
    {
        var rules = Rule().Matches(File.ReadAllText(Path.Combine(Repository.Root, "src", "ClusterActors.Rooms", "RULES.md")))
            .Select(rule => int.Parse(rule.Groups["number"].Value, CultureInfo.InvariantCulture))
            .Select(number => FormattableString.Invariant($"R{number:00}"))
            .Append("access")
            .ToList();

        Assert.Contains("R01", rules);
        Assert.Equal(rules.Order(StringComparer.Ordinal), Patches.Select(patch => patch.Name.Split('-')[0]).Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Each_patch_applies_to_exactly_one_place() => Assert.All(Patches, patch =>
    {
        var files = ChangedFile().Matches(patch.Text);

        Assert.True(files.Count > 0, $"{patch.Name} changes no file.");
        foreach (Match file in files)
        {
            var source = File.ReadAllText(Path.Combine(Repository.Root, file.Groups["path"].Value));
            foreach (Capture hunk in file.Groups["hunk"].Captures)
            {
                var lines = hunk.Value.Split('\n')[..^1].Where(line => !line.StartsWith('+'));
                var before = string.Concat(lines.Select(line => $"\n{line[Math.Min(line.Length, 1)..]}"));
                var places = source.AsSpan().Count(before + "\n");
                Assert.True(places == 1, $"{patch.Name} matches {places} places in {file.Groups["path"]}. Plant its fault again, and renew it with git diff.");
            }
        }
    });

    [Fact]
    public void Each_patch_says_what_it_breaks_and_names_a_test_that_exists() => Assert.All(Patches, patch =>
    {
        var header = Header().Match(patch.Text);
        Assert.True(header.Success, $"{patch.Name} must begin with the lines \"Breaks: SENTENCE\" and \"Test: PROJECT CLASS.METHOD\".");

        var project = Path.Combine(Repository.Root, "tests", $"ClusterActors.{header.Groups["project"]}");
        var sources = Directory.EnumerateFiles(project, $"{header.Groups["class"]}.cs", SearchOption.AllDirectories).Select(File.ReadAllText);

        Assert.True(
            sources.Any(source => source.Contains($" {header.Groups["method"]}(", StringComparison.Ordinal)), $"{patch.Name} names a test that is missing.");
    });

    [GeneratedRegex(@"^### R(?<number>\d+):", RegexOptions.Multiline)]
    private static partial Regex Rule();

    [GeneratedRegex(@"\ABreaks: .+\nTest: (?<project>[\w.]+) (?<class>\w+)\.(?<method>\w+)\n")]
    private static partial Regex Header();

    // An editor may have removed the space of an empty line.
    [GeneratedRegex(@"^\+\+\+ b/(?<path>\S+)\n(?:@@.*\n(?<hunk>(?:(?!--- )(?:[-+ ].*)?\n)+))+", RegexOptions.Multiline)]
    private static partial Regex ChangedFile();
}
