using ClusterActors.TestSupport;

namespace ClusterActors.Architecture.Tests;

/// <summary>The versions of other libraries that we ship or permit fit together.</summary>
public class DependencySpecs
{
    [Fact]
    [Trait("Category", "Slow")]
    public void Every_reference_of_the_console_resolves_except_those_of_Akkas_durable_data()
    {
        var output = Path.GetRelativePath(Repository.PathOf("tests/ClusterActors.Architecture.Tests"), AppContext.BaseDirectory);
        using var console = new ProgramFolder(Repository.PathOf($"src/ClusterActors.Node/{output}"));

        var unresolved = console.FindUnresolved().ToLookup(line => line.StartsWith("Akka.DistributedData.LightningDB:", StringComparison.Ordinal));

        Assert.NotEmpty(console.ReferencesOf("LightningDB"));
        Assert.False(unresolved[false].Any(), string.Join('\n', unresolved[false]));
        Assert.True(unresolved[true].Any(), "Durable data may work now. Remove it from docs/reference/known-limitations.md and from this test.");
    }
}
