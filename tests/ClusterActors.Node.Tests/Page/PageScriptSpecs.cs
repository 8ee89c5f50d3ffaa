using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Page;

public sealed class PageScriptSpecs
{
    private static string Files { get; } = Path.Combine(Repository.Root, "src/ClusterActors.Web/Page/files");

    [SkippableFact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_JavaScript_tests_of_the_dashboard_pass()
    {
        Skip.IfNot(Tools.Has("node"), "needs Node.js");
        using var folder = new ScratchFolder();
        var tests = Directory.GetFiles(Path.Combine(Repository.Root, "tests/ClusterActors.Node.Tests/Page"), "*.test.mjs");
        foreach (var file in Directory.GetFiles(Files, "*.js").Concat(tests))
            File.Copy(file, Path.Combine(folder.Path, Path.GetFileName(file)));
        await File.WriteAllTextAsync(Path.Combine(folder.Path, "package.json"), """{"type":"module"}""");

        var (exitCode, output) = await Tools.RunNodeAsync(folder.Path, ["--test", .. tests.Select(test => Path.GetFileName(test))]);

        Assert.True(exitCode == 0, output);
    }
}
