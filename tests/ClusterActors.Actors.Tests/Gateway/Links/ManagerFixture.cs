using ClusterActors.Actors.Tests.Harness;

namespace ClusterActors.Actors.Tests.Gateway.Links;

/// <summary>A manager that a class of specs shares; each spec uses links of its own.</summary>
public sealed class ManagerFixture : IAsyncLifetime
{
    private TestNode? _node;

    public int Port => _node!.ClusterPort;

    internal TestNode Node => _node!;

    // The workers that the tests play report once, and get no clients after three intervals.
    public async Task InitializeAsync() => _node = await TestNode.StartManagerAsync("worker.handler = echo, report.interval = 20s");

    public async Task DisposeAsync() => await _node!.DisposeAsync();
}
