namespace ClusterActors.FleetTests.Nodes;

/// <summary>The shipped alert rules, checked by Prometheus's own tool.</summary>
public sealed class AlertRulesSpecs
{
    [SkippableTheory]
    [InlineData("check", "alerts.yml")]
    [InlineData("test", "alerts.test.yml")]
    public async Task Promtool_accepts_the_rules(string command, string file)
    {
        Skip.IfNot(Tools.Has("promtool"), "needs promtool, from the package prometheus");

        var (code, output) = await Tools.RunAsync("promtool", Path.Combine(Repository.Root, "monitoring"), command, "rules", file);

        Assert.True(code == 0 && !output.Contains("FAILED", StringComparison.Ordinal), output);
    }
}
