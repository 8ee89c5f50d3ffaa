namespace ClusterActors.Architecture.Tests;

/// <summary>Scripts search a node's output for "ready:", so "not ready:" or "already:" in another line would end their wait too early.</summary>
public class ReadyLineSpecs
{
    [Fact]
    public void Only_the_code_that_writes_or_reads_the_ready_line_has_its_text()
    {
        var found =
            from type in Assemblies.Product
            from method in type.Bodies()
            from text in method.Body.Instructions.Select(instruction => instruction.Operand).OfType<string>()
            where text.Contains("ready:", StringComparison.OrdinalIgnoreCase)
            select $"{type.Name} {text.Split(' ')[0]}";

        Assert.Equal(["DevFleet ready:", "DevNode ready:", "OpenPorts ready:"], found.Order(StringComparer.Ordinal));
    }
}
