using Akka.Actor;
using ClusterActors.Actors.Hosting;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.SignalR.Tests;

/// <summary><c>WebApplicationFactory</c> stops a host while <c>app.Run()</c> does so too, and then disposes of it.</summary>
public sealed class RepeatedStopSpecs
{
    [Fact]
    public async Task A_second_stop_ends_only_when_the_node_has_stopped()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection([new("ClusterActors:clustersSwitch", "0")]);
        builder.Services.AddClusterActors();
        using var host = builder.Build();
        await host.StartAsync();
        var node = host.Services.GetRequiredService<HostedNode>();
        var release = new TaskCompletionSource<Akka.Done>(TaskCreationOptions.RunContinuationsAsynchronously);
        CoordinatedShutdown.Get(node.System).AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "slow", () => release.Task);

        var first = node.StoppedAsync(CancellationToken.None);
        var second = node.StoppedAsync(CancellationToken.None);
        var hasEndedEarly = second.IsCompleted && !node.System.WhenTerminated.IsCompleted;
        release.SetResult(Akka.Done.Instance);

        await Task.WhenAll(first, second).WaitAsync(Eventually.Limit);
        Assert.False(hasEndedEarly);
    }
}
