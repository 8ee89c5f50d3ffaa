using System.Text.Json;

namespace ClusterActors.FleetTests.Nodes;

/// <summary>The log of a real node as programs read it.</summary>
[Trait("Category", "Gate")]
public class LogSpecs
{
    [Fact]
    public async Task With_json_every_line_of_a_node_is_an_object()
    {
        await using var node = await NodeProcess.RunAsync("log.format=json", "clustersSwitch=0", "port=[0]", "node=logger");
        node.Send(Signal.Terminate);
        Assert.Equal(0, await node.EndAsync());

        var lines = node.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonElement.Parse(line)).ToList();
        var ready = Assert.Single(lines, line => line.GetProperty("message").GetString()!.StartsWith("ready:", StringComparison.Ordinal));
        Assert.Equal("logger", ready.GetProperty("values").GetProperty("node").GetString());
        Assert.All(lines, line => Assert.Contains(line.GetProperty("level").GetString(), (string[])["debug", "info", "warning", "error"]));
    }
}
