using ClusterActors.Node.Operator;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Operator;

public class CommandLineReferenceSpecs
{
    private const string Page = "docs/reference/command-line.md";
    private const string UpdateVariable = "CLUSTERACTORS_UPDATE_DOCS";

    [Fact]
    public void The_reference_page_matches_the_command_line()
    {
        var root = CommandLine.Tree(new RunCommand(), new CapturedConsole().Console, (_, _) => Task.FromResult(0));
        var expected = CommandLineReference.Render(root);
        var file = new FileInfo(Path.Combine(Repository.Root, Page));
        if (Environment.GetEnvironmentVariable(UpdateVariable) == "1")
        {
            file.Directory!.Create();
            File.WriteAllText(file.FullName, expected);
        }

        var actual = File.Exists(file.FullName) ? File.ReadAllText(file.FullName).ReplaceLineEndings("\n") : "";

        var line = expected[..expected.AsSpan().CommonPrefixLength(actual)].Count(character => character == '\n') + 1;
        Assert.True(expected == actual, $"{Page} is out of date from line {line}. Run this test with {UpdateVariable}=1 to rewrite it.");
    }
}
