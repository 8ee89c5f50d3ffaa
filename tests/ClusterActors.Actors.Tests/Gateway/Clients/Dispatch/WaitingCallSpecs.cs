using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Actors.Tests.Gateway.Clients.Dispatch;

/// <summary>The calls that have waited behind a call that awaits.</summary>
public sealed class WaitingCallSpecs : IDisposable
{
    private readonly TaskCompletionSource _release = new();

    public void Dispose() => _release.TrySetResult();

    private static byte[] Ping() => Wire.Frame(Wire.PingOpcode, [], masked: true);

    /// <summary>Sends "first" and further frames. The pong shows that the worker has read them.</summary>
    private static async Task<FramePeer> QueueAsync(TestNode node, DispatchScript script, params byte[][] frames)
    {
        var client = await FramePeer.UpgradeAsync(node.BusinessPort);
        await client.SendAsync(Wire.Masked("first"));
        await script.HasSeenAsync("first");
        await client.SendAsync([.. frames, Ping()]);
        Assert.Equal(Wire.PongOpcode, (await client.ReadAsync()).Opcode);
        return client;
    }

    private DispatchScript Script(Func<IClient, string, CancellationToken, ValueTask> later) => new()
    {
        MessageAsync = (client, text, cancellation) => text == "first" ? new(_release.Task) : later(client, text, cancellation),
    };

    [Theory]
    [InlineData(Mode.AsyncOnLoop, true)]
    [InlineData(Mode.AsyncOnThreads, false)]
    public async Task Waiting_calls_start_on_the_pool_or_their_worker_thread_without_ambient_state(Mode mode, bool isOnPool)
    {
        var tenant = new AsyncLocal<string>();
        var script = Script((client, text, _) =>
        {
            client.Send($"{text} {Thread.CurrentThread.IsThreadPoolThread} {tenant.Value}");
            tenant.Value = text;
            return text == "awaits" ? new(Task.Delay(1, CancellationToken.None)) : default;
        });
        await using var node = await script.StartAsync(mode);
        string[] texts = ["completes", "awaits", "last"];
        using var client = await QueueAsync(node, script, [.. texts.Select(Wire.Masked)]);

        tenant.Value = "the thread that completes the first call";
        _release.SetResult();

        foreach (var text in texts)
            Assert.Equal($"{text} {isOnPool} ", await client.ReadTextAsync());
    }

    [Fact]
    public async Task A_ping_behind_a_full_queue_is_answered_as_soon_as_the_queue_has_room()
    {
        var script = Script((_, _, cancellation) => new(Task.Delay(Timeout.Infinite, cancellation)));
        await using var node = await script.StartAsync(Mode.AsyncOnLoop);
        using var meter = new MeterReader(node.System);
        var half = Wire.Masked(new string('x', 32 * 1024));
        using var client = await QueueAsync(node, script, half);
        await client.SendAsync(half, Ping());
        await meter.ShowsAsync("client.messages receive", 3);

        _release.SetResult();

        Assert.Equal(Wire.PongOpcode, (await client.ReadAsync()).Opcode);
        client.Tcp.Reset();
        await script.HasSeenAsync("disconnected");
    }

    [Fact]
    public async Task After_a_close_frame_waiting_calls_start_on_the_event_loop_which_renews_their_grace_period()
    {
        var script = Script((client, _, _) =>
        {
            client.Send($"on the pool: {Thread.CurrentThread.IsThreadPoolThread}");
            return default;
        });
        await using var node = await script.StartAsync(Mode.AsyncOnLoop);
        using var client = await QueueAsync(node, script, Wire.Masked("last"));
        await client.SendAsync(Ping(), Wire.Frame(Wire.CloseOpcode, Wire.ClosePayload(1000), masked: true));
        Assert.Equal(Wire.PongOpcode, (await client.ReadAsync()).Opcode);

        _release.SetResult();

        Assert.Equal("on the pool: False", await client.ReadTextAsync());
        Assert.Equal(1000, (await client.ReadCloseAsync()).CloseCode);
    }
}
