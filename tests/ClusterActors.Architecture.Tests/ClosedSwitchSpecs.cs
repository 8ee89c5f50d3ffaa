using ClusterActors.Architecture.Tests.Rules;

namespace ClusterActors.Architecture.Tests;

// Loading the compiler takes seconds.
[Trait("Category", "Slow")]
public class ClosedSwitchSpecs
{
    private static readonly string[] Libraries =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => !Path.GetFileName(path).StartsWith("ClusterActors", StringComparison.OrdinalIgnoreCase)),
    ];

    [Fact]
    public void Each_switch_statement_on_a_closed_type_names_all_cases()
    {
        var violations = ClosedSwitchRule.Violations(SourceTree.Files, Libraries).ToList();

        Assert.True(violations.Count == 0, string.Join(Environment.NewLine, violations));
    }

    [Theory]
    [InlineData("case Save: case Send: break;", null)]
    [InlineData("case Save: break; case var other: break;", null)]
    [InlineData("case Save: break;", "'Send' is not covered")]
    [InlineData("case Save: break; default: break;", "'Send' is not covered")]
    [InlineData("case Save: case Send when isOpen: break;", "'Send' is not covered")]
    public void The_rule_reports_a_case_that_is_missing_or_guarded(string sections, string? violation)
    {
        var source = $$"""
            closed record Effect; sealed record Save : Effect; sealed record Send : Effect;
            class Actor { void Run(Effect effect, bool isOpen) { switch (effect) { {{sections}} } } }
            """;

        var found = ClosedSwitchRule.Violations([new("Actor.cs", source)], Libraries).SingleOrDefault();

        Assert.Matches(violation is null ? "^$" : $"^Actor.cs:2: .*{violation}", found ?? "");
    }
}
