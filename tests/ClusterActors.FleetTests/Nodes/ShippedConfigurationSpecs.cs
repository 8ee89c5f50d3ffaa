namespace ClusterActors.FleetTests.Nodes;

/// <summary>Every file in hocon/ starts a node that gets ready, on ports that are free here and with a manager that runs.</summary>
public sealed class ShippedConfigurationSpecs(ShippedConfigurationSpecs.Fixture fleet) : IClassFixture<ShippedConfigurationSpecs.Fixture>
{
    public static TheoryData<string> Files =>
        [.. Directory.GetFiles(Path.Combine(Repository.Root, "hocon"), "*.hocon").Select(file => Path.GetFileName(file)).Order()];

    [Theory]
    [MemberData(nameof(Files))]
    public async Task Every_shipped_configuration_starts_a_node(string file)
    {
        await using var node = NodeProcess.Start(
            "run", "--config", $"hocon/{file}", "--set", "port=[0]", "--set", "clustersPort=0", "--set", "worker.handler=echo",
            "--set", $"clustersServer=[\"127.0.0.1:{fleet.Manager.ClusterPort}\"]");

        await NodeProcess.ReadyAsync(node);
        node.Send(Signal.Terminate);

        Assert.Equal(0, await node.EndAsync());
    }

    public sealed class Fixture : IAsyncLifetime
    {
        public NodeProcess Manager { get; private set; } = null!;

        public async Task InitializeAsync() => Manager = await NodeProcess.RunManagerAsync();

        public Task DisposeAsync() => Manager?.DisposeAsync().AsTask() ?? Task.CompletedTask;
    }
}
