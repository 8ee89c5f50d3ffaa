using Akka.Dispatch;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using ClusterActors.Worker.Clients;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Gateway.Clients.Dispatch;

/// <summary>A client sends a close frame while a call for it is running, and waits for the reply.</summary>
public sealed class ClosingClientSpecs : IDisposable
{
    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly FakeTimeProvider _time = new();

    public void Dispose() => _release.TrySetResult();

    [Theory]
    [MemberData(nameof(DispatchScript.AsyncModes), MemberType = typeof(DispatchScript))]
    public async Task Its_messages_outlast_a_failover(Mode mode)
    {
        var script = new DispatchScript
        {
            MessageAsync = async (client, _, cancellation) =>
            {
                client.Send("received");
                await _release.Task.WaitAsync(cancellation);
            },
        };
        await using var node = await script.StartAsync(mode, time: _time);
        using var client = await CloseAsync(node, script, "next");

        await PassAsync(script, seconds: 14);
        _release.SetResult();

        Assert.Equal(1000, await ReadCloseCodeAsync(client));
        Assert.Equal(["first", "next"], script.Journal.Take(2));
    }

    [Theory]
    [MemberData(nameof(DispatchScript.AsyncModes), MemberType = typeof(DispatchScript))]
    public async Task A_call_that_does_not_complete_is_cancelled_and_reported(Mode mode)
    {
        var script = new DispatchScript { MessageAsync = (_, _, cancellation) => new(_release.Task.WaitAsync(cancellation)) };
        await using var node = await script.StartAsync(mode, time: _time);
        using var meter = new MeterReader(node.System);
        using var client = await CloseAsync(node, script, "next");

        await PassAsync(script, seconds: 30);

        Assert.Equal(1011, await ReadCloseCodeAsync(client));
        client.Dispose();
        await script.HasSeenAsync("disconnected");
        Assert.Equal(["first", "disconnected"], script.Journal);
        await meter.ShowsAsync("handler.skipped_messages", 1);
        await node.HasLoggedAsync("has not completed its last messages in time");
    }

    [Theory]
    [InlineData(Mode.Blocking)]
    [InlineData(Mode.AsyncOnLoop)]
    public async Task A_call_that_fails_is_reported(Mode mode)
    {
        var script = new DispatchScript
        {
            Message = mode == Mode.Blocking ? (_, _) => _release.Task.Wait(Eventually.Limit) : null,
            MessageAsync = (_, _, _) => new(_release.Task),
        };
        await using var node = await script.StartAsync(mode, time: _time);
        using var client = await CloseAsync(node, script);

        _release.SetException(new InvalidOperationException("The store is unavailable."));

        Assert.Equal(1011, await ReadCloseCodeAsync(client));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_call_that_keeps_sending_by_itself_is_a_stream_and_ends_early(bool isOwn)
    {
        var sent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var script = new DispatchScript
        {
            MessageAsync = async (client, _, cancellation) =>
            {
                if (isOwn)
                    await TickAsync(client);
                await _release.Task.WaitAsync(cancellation);
            },
        };
        await using var node = await script.StartAsync(Mode.AsyncOnLoop, time: _time);
        using var client = await CloseAsync(node, script);
        await (isOwn ? sent.Task : TickAsync(script.Clients.Single()));

        await PassAsync(script, seconds: 4);

        Assert.Equal(isOwn, ((ClientHandle)script.Clients.Single()).IsGone);
        _release.SetResult();
        Assert.Equal(1000, await ReadCloseCodeAsync(client));

        // The second that makes a stream is real time.
        async Task TickAsync(IClient to)
        {
            for (var tick = 0; tick < 3; tick++)
            {
                await Task.Delay(tick == 0 ? 1 : 550);
                to.Send("tick");
            }

            sent.SetResult();
        }
    }

    [Fact]
    public async Task A_call_that_waits_to_send_is_a_stream_and_ends_early()
    {
        var chunk = new byte[64 * 1024];
        var script = new DispatchScript
        {
            MessageAsync = async (client, _, cancellation) =>
            {
                while (await client.WaitToSendAsync(cancellation))
                    client.Send(MessageKind.Binary, chunk);
            },
        };
        await using var node = await script.StartAsync(Mode.AsyncOnLoop, time: _time);
        using var client = await CloseAsync(node, script);
        var handle = (ClientHandle)script.Clients.Single();
        await Eventually.HoldsAsync(() => handle.Connection.IsStuck && handle.HasBacklog, "the client's buffers are full");

        await PassAsync(script, seconds: 10);

        Assert.True(handle.IsGone);
    }

    private static async Task<FramePeer> CloseAsync(TestNode node, DispatchScript script, params string[] more)
    {
        var client = await FramePeer.UpgradeAsync(node.BusinessPort);
        await client.SendAsync(Wire.Masked("first"));
        await script.HasSeenAsync("first");
        await client.SendAsync([.. more.Select(text => Wire.Masked(text)), Wire.Frame(Wire.CloseOpcode, Wire.ClosePayload(1000), masked: true)]);
        await Eventually.HoldsAsync(() => ((ClientHandle)script.Clients.Single()).Connection.IsPaused, "the close frame has been read");
        return client;
    }

    private static async Task<int> ReadCloseCodeAsync(FramePeer client)
    {
        var frame = await client.ReadAsync();
        while (frame.Opcode != Wire.CloseOpcode)
            frame = await client.ReadAsync();
        return frame.CloseCode;
    }

    /// <summary>Moves the clock until the connection closes, for at most some seconds.</summary>
    private async Task PassAsync(DispatchScript script, int seconds)
    {
        var client = (ClientHandle)script.Clients.Single();
        for (var steps = 2 * seconds; steps > 0 && !client.IsGone; steps--)
        {
            _time.Advance(TimeSpan.FromMilliseconds(500));

            // The deadlines are checked after the posted work of a round.
            for (var round = 0; round < 2; round++)
            {
                var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                client.Connection.Loop.Post(new ActionRunnable(reached.SetResult));
                await reached.Task.WaitAsync(Eventually.Limit);
            }
        }
    }
}
