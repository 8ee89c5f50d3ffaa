using ClusterActors.Actors.Tests.Gateway.Clients.Dispatch;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Gateway;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Gateway;

/// <summary>A node whose only event loop is in a call of the handler.</summary>
public sealed class StuckLoopSpecs : IAsyncLifetime
{
    private readonly TaskCompletionSource _release = new();
    private readonly FakeTimeProvider _time = new();
    private TestNode _node = null!;

    public async Task InitializeAsync()
    {
        var script = new DispatchScript { Message = (_, _) => _release.Task.Wait(Eventually.Limit) };
        _node = await script.StartAsync(Mode.Inline, time: _time);
        using var client = await FramePeer.UpgradeAsync(_node.BusinessPort);
        await client.SendAsync(Wire.Masked("block"));
        await script.HasSeenAsync("block");
        Assert.Null(CheckAfter(seconds: 0));
    }

    public async Task DisposeAsync()
    {
        _release.TrySetResult();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task After_a_minute_the_node_logs_the_loop_and_is_unready_until_it_continues()
    {
        for (var second = 1; second < 60; second++)
            Assert.Null(CheckAfter(seconds: 1));

        Assert.StartsWith("io-loop-0 has been stuck", CheckAfter(seconds: 1), StringComparison.Ordinal);
        await _node.HasLoggedAsync("This node is not ready (event loop): io-loop-0 has been stuck");

        _release.SetResult();
        await Eventually.HoldsAsync(() => CheckAfter(seconds: 0) is null, "the node is ready again");
    }

    [Theory]
    [InlineData(1, 3600)]
    [InlineData(20, 10)]
    public void Time_in_which_the_process_was_frozen_or_starved_does_not_count(int checks, int seconds)
    {
        for (var check = 0; check < checks; check++)
            Assert.Null(CheckAfter(seconds));
    }

    private string? CheckAfter(int seconds)
    {
        _time.Advance(TimeSpan.FromSeconds(seconds));
        HealthWatch.Of(_node.System).Check(_node.System.Scheduler.MonotonicClock);
        return Readiness.Of(_node.System).Verdict.NotReady.SingleOrDefault();
    }
}
