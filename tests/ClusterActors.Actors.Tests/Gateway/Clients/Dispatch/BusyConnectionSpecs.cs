using System.Net.Sockets;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Actors.Tests.Gateway.Clients.Dispatch;

/// <summary>A connection while a call for it is running.</summary>
public sealed class BusyConnectionSpecs : IDisposable
{
    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static TheoryData<Mode> WaitingModes => [Mode.Blocking, Mode.AsyncOnLoop, Mode.AsyncOnThreads];

    public void Dispose() => _release.TrySetResult();

    private static byte[] Masked(int opcode, byte[] payload) => Wire.Frame(opcode, payload, masked: true);

    /// <summary>Echoes each message. The call for "wait" first waits until it is released or cancelled.</summary>
    private DispatchScript Echo(Mode mode, Func<ClientAdmission>? admit = null)
    {
        var script = new DispatchScript { Admit = admit };
        if (mode == Mode.Blocking)
        {
            script.Message = (client, text) =>
            {
                if (text == "wait")
                    _release.Task.Wait(Eventually.Limit);
                client.Send(text);
            };
        }

        script.MessageAsync = async (client, text, cancellation) =>
        {
            if (text == "wait")
                await _release.Task.WaitAsync(cancellation);
            client.Send(text);
        };
        return script;
    }

    private static async Task<FramePeer> BeginWaitAsync(TestNode node, DispatchScript script)
    {
        var client = await FramePeer.UpgradeAsync(node.BusinessPort);
        await client.SendAsync(Wire.Masked("wait"));
        await script.HasSeenAsync("wait");
        return client;
    }

    [Theory]
    [MemberData(nameof(WaitingModes))]
    public async Task During_a_call_a_ping_is_answered_and_further_messages_are_queued(Mode mode)
    {
        var script = Echo(mode);
        await using var node = await script.StartAsync(mode);
        using var client = await BeginWaitAsync(node, script);

        await client.SendAsync(Wire.Masked("next"), Masked(Wire.PingOpcode, "there?"u8.ToArray()));

        var pong = await client.ReadAsync();
        Assert.Equal((Wire.PongOpcode, "there?"), (pong.Opcode, pong.Text));
        Assert.Equal(["wait"], script.Journal);
        _release.SetResult();
        Assert.Equal(("wait", "next"), (await client.ReadTextAsync(), await client.ReadTextAsync()));
    }

    [Theory]
    [MemberData(nameof(WaitingModes))]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Read_ahead_is_bounded_and_loses_nothing(Mode mode)
    {
        const int Messages = 3000;
        var script = Echo(mode);
        await using var node = await script.StartAsync(mode);
        using var meter = new MeterReader(node.System);
        using var client = await BeginWaitAsync(node, script);

        var sending = client.SendAsync([.. Enumerable.Range(0, Messages).Select(i => Wire.Masked($"{i}".PadRight(992)))]);

        // 64 messages of 1 KiB each, with their overhead, fill the queue. A round trip of another client shows that no more are read.
        await meter.ShowsAsync("client.messages receive", 65);
        using (await FramePeer.UpgradeAsync(node.BusinessPort))
            await meter.ShowsAsync("client.messages receive", 65);
        _release.SetResult();
        Assert.Equal("wait", await client.ReadTextAsync());
        for (var i = 0; i < Messages; i++)
            Assert.Equal($"{i}", (await client.ReadTextAsync()).TrimEnd());
        await sending;
    }

    [Theory]
    [MemberData(nameof(WaitingModes))]
    public async Task Messages_before_a_close_frame_are_handled_and_answered(Mode mode)
    {
        var script = Echo(mode);
        await using var node = await script.StartAsync(mode);
        using var client = await BeginWaitAsync(node, script);

        await client.SendAsync(Wire.Masked("last"), Masked(Wire.PingOpcode, []), Masked(Wire.CloseOpcode, Wire.ClosePayload(1000)));
        Assert.Equal(Wire.PongOpcode, (await client.ReadAsync()).Opcode);
        _release.SetResult();

        Assert.Equal(("wait", "last"), (await client.ReadTextAsync(), await client.ReadTextAsync()));
        Assert.Equal(1000, (await client.ReadCloseAsync()).CloseCode);
    }

    [Theory]
    [MemberData(nameof(WaitingModes))]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Close_ends_the_connection_without_waiting_for_the_call(Mode mode)
    {
        var script = Echo(mode);
        await using var node = await script.StartAsync(mode);
        using var client = await BeginWaitAsync(node, script);

        script.Clients.Single().Close("banned");

        var close = await client.ReadCloseAsync();
        Assert.Equal((1000, "banned"), (close.CloseCode, close.CloseReason));
        client.Dispose();
        if (mode == Mode.Blocking)
            _release.SetResult();
        await script.HasSeenAsync("disconnected");
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task An_expired_admission_ends_the_connection_and_cancels_the_call()
    {
        var script = Echo(Mode.AsyncOnLoop, () => ClientAdmission.Accept("ann") with { Until = TimeProvider.System.GetUtcNow().AddSeconds(1) });

        // The message arrives with the opening, so its call begins before the admission can expire.
        await using var node = await script.StartAsync(Mode.AsyncOnLoop);
        using var client = await FramePeer.ConnectAsync(node.BusinessPort);
        await client.SendAsync(Wire.Upgrade(), Wire.Masked("wait"));
        await client.ReadHeadAsync();

        Assert.Equal(1008, (await client.ReadCloseAsync()).CloseCode);
        client.Dispose();
        await script.HasSeenAsync("disconnected");
    }

    [Theory]
    [InlineData(Mode.Blocking, "auto")]
    [InlineData(Mode.AsyncOnLoop, "auto")]
    [InlineData(Mode.AsyncOnLoop, "sockets")]
    public async Task A_raw_client_that_has_closed_its_side_still_gets_its_replies(Mode mode, string engine)
    {
        var script = Echo(mode);
        await using var node = await script.StartAsync(mode, $"connection.engine = {engine}");
        using var client = await FramePeer.OpenAsync(node.BusinessPort);

        await client.SendAsync(Wire.Text("wait"), Wire.Text("last"));
        client.Tcp.FinishSending();
        await script.HasSeenAsync("wait");
        using (await FramePeer.OpenAsync(node.BusinessPort))
            _release.SetResult();

        Assert.Equal(("wait", "last"), (await client.ReadTextAsync(), await client.ReadTextAsync()));
        Assert.True(await client.Tcp.IsEndedAsync());
    }

    [Theory]
    [InlineData("auto")]
    [InlineData("sockets")]
    public async Task A_WebSocket_that_ends_without_a_close_frame_cancels_its_call(string engine)
    {
        var script = Echo(Mode.AsyncOnLoop);
        await using var node = await script.StartAsync(Mode.AsyncOnLoop, $"connection.engine = {engine}");
        using var client = await BeginWaitAsync(node, script);

        client.Tcp.Socket.Shutdown(SocketShutdown.Send);

        await script.HasSeenAsync("disconnected");
        Assert.False(_release.Task.IsCompleted);
    }
}
