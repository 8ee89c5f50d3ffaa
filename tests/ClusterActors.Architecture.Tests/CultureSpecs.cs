using ClusterActors.Architecture.Tests.Rules;

namespace ClusterActors.Architecture.Tests;

public class CultureSpecs
{
    [Fact]
    public void The_product_orders_and_parses_text_alike_in_every_culture()
    {
        var violations = CultureRule.Violations(Assemblies.Product);

        Assert.True(violations.Count == 0, $"Pass StringComparer.Ordinal, StringComparison.Ordinal or CultureInfo.InvariantCulture:\n{string.Join('\n', violations)}");
    }

    [Theory]
    [InlineData("Order")]
    [InlineData("SmallestByTuple")]
    [InlineData("SortedSet")]
    [InlineData("EmptySorted")]
    [InlineData("StartsWith")]
    [InlineData("Lower")]
    [InlineData("Parse")]
    public void The_rule_reports_calls_that_depend_on_the_culture(string method) =>
        Assert.Contains(CultureRule.Violations([Assemblies.Sample("UserOfCurrentCulture")]), violation => violation.EndsWith($"(in {method})", StringComparison.Ordinal));

    [Fact]
    public void The_rule_accepts_ordinal_and_invariant_calls() => Assert.Empty(CultureRule.Violations([Assemblies.Sample("UserOfNoCulture")]));
}
