using Akka.Dispatch;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using ClusterActors.Worker.Clients;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Gateway.Clients.Dispatch;

/// <summary>A client whose socket is gone while its messages wait for the handler.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class GoneClientSpecs
{
    // With their overhead, so many short messages overfill the dispatcher's queue, and still fit into the socket's buffer.
    private const int MoreThanQueue = 2500;

    private static readonly byte[] CloseFrame = Wire.Frame(Wire.CloseOpcode, Wire.ClosePayload(1000), masked: true);

    [Theory]
    [InlineData(Mode.Blocking, "auto", 10)]
    [InlineData(Mode.Blocking, "sockets", MoreThanQueue)]
    [InlineData(Mode.AsyncOnLoop, "auto", 10)]
    [InlineData(Mode.AsyncOnLoop, "auto", MoreThanQueue)]
    [InlineData(Mode.AsyncOnLoop, "sockets", MoreThanQueue)]
    [InlineData(Mode.AsyncOnThreads, "auto", MoreThanQueue)]
    public async Task Messages_before_a_close_frame_are_handled_although_their_replies_fail(Mode mode, string engine, int count)
    {
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var script = new DispatchScript
        {
            Message = mode == Mode.Blocking ? (_, _) => release.Task.Wait(Eventually.Limit) : null,
            MessageAsync = async (client, text, cancellation) =>
            {
                await release.Task;
                cancellation.ThrowIfCancellationRequested();
                client.Send(text);
            },
        };

        // The clock stands still, so that no grace period ends on a busy machine.
        await using var node = await script.StartAsync(mode, $"connection.engine = {engine}", time: new());

        await SendAndLeaveAsync(node, script, count, CloseFrame);
        await SendsFailAsync(script.Clients.Single());
        release.SetResult();

        await script.HasSeenAsync("disconnected");
        Assert.Equal(["first", .. Enumerable.Range(0, count).Select(number => $"{number}"), "disconnected"], script.Journal);
    }

    [Theory]
    [InlineData(Mode.Blocking, "auto")]
    [InlineData(Mode.AsyncOnLoop, "auto")]
    [InlineData(Mode.AsyncOnLoop, "sockets")]
    [InlineData(Mode.AsyncOnThreads, "auto")]
    public async Task A_backlog_before_a_close_frame_may_take_longer_than_the_grace_period(Mode mode, string engine)
    {
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var (time, stepsLeft) = (new FakeTimeProvider(), 80);
        var script = new DispatchScript
        {
            Message = mode == Mode.Blocking ? (client, _) => WorkAsync(client, default).Wait(Eventually.Limit) : null,
            MessageAsync = (client, _, cancellation) => new(WorkAsync(client, cancellation)),
        };
        await using var node = await script.StartAsync(mode, $"connection.engine = {engine}", time: time);
        using (var peer = await SendAsync(node, script, MoreThanQueue, []))
        {
            await Eventually.HoldsAsync(() => ((ClientHandle)script.Clients.Single()).Connection.IsPaused, "further input stays in the socket");
            await peer.SendAsync(Wire.Masked("last"), CloseFrame);
        }

        await SendsFailAsync(script.Clients.Single());
        release.SetResult();

        await script.HasSeenAsync("disconnected");
        Assert.Equal(["first", .. Enumerable.Range(0, MoreThanQueue).Select(number => $"{number}"), "last", "disconnected"], script.Journal);

        async Task WorkAsync(IClient client, CancellationToken cancellation)
        {
            await release.Task;

            // A blocking call has no time limit, and the close frame is read right after the first one.
            for (var steps = mode == Mode.Blocking ? stepsLeft : 1; steps > 0 && stepsLeft > 0; steps--, stepsLeft--)
            {
                await Task.Yield();
                time.Advance(TimeSpan.FromMilliseconds(100));
                await NextRoundAsync(client);
                cancellation.ThrowIfCancellationRequested();
            }
        }
    }

    [Fact]
    public async Task The_search_for_a_close_frame_stops_at_a_quarter_of_the_total_input_limit_and_loses_nothing()
    {
        var (time, held) = (new FakeTimeProvider(), new List<long>());
        var script = new DispatchScript { Message = (client, _) => held.Add(((ClientHandle)client).Connection.Group.Input.Held) };
        var backlog = Enumerable.Repeat(new string('x', 500), 80).ToList();
        await using var node = await script.StartAsync(
            Mode.Inline, "worker.limits.messagesPerSecond = 10, connection { maxMessageBytes = 16384, totalInputLimit = 65536 }", time: time);
        using (var peer = await SendAsync(node, script, 200, []))
        {
            await Eventually.HoldsAsync(() => ((ClientHandle)script.Clients.Single()).Connection.IsPaused, "further input stays in the socket");
            await peer.SendAsync([.. backlog.Select(text => Wire.Masked(text)), CloseFrame]);
        }

        await SendsFailAsync(script.Clients.Single());
        await AdvanceUntilDisconnectedAsync(script, time);

        Assert.Equal(["first", .. Enumerable.Range(0, 200).Select(number => $"{number}"), .. backlog, "disconnected"], script.Journal);
        Assert.InRange(held.Take(200).Max(), 0, 65536 / 4);
    }

    [Fact]
    public async Task Messages_before_a_close_frame_are_handled_at_the_rate_limit()
    {
        var (time, script) = (new FakeTimeProvider(), new DispatchScript());
        await using var node = await script.StartAsync(Mode.Inline, "worker.limits.messagesPerSecond = 10", time: time);
        await SendAndLeaveAsync(node, script, 200, CloseFrame);
        await SendsFailAsync(script.Clients.Single());
        var start = time.GetTimestamp();

        await AdvanceUntilDisconnectedAsync(script, time);

        Assert.Equal(["first", .. Enumerable.Range(0, 200).Select(number => $"{number}"), "disconnected"], script.Journal);
        Assert.InRange(time.GetElapsedTime(start), TimeSpan.FromSeconds(15), TimeSpan.MaxValue);
    }

    [Fact]
    public async Task A_call_that_does_not_complete_is_cancelled_before_an_unread_close_frame()
    {
        var time = new FakeTimeProvider();
        var script = new DispatchScript { MessageAsync = (_, _, cancellation) => new(Task.Delay(Timeout.Infinite, cancellation)) };
        await using var node = await script.StartAsync(Mode.AsyncOnLoop, time: time);
        await SendAndLeaveAsync(node, script, MoreThanQueue, CloseFrame);
        await SendsFailAsync(script.Clients.Single());

        await AdvanceUntilDisconnectedAsync(script, time);

        Assert.Equal(["first", "disconnected"], script.Journal);
    }

    [Fact]
    public async Task A_call_that_the_rate_limit_delays_beyond_the_grace_period_is_still_cancelled()
    {
        Requires.Linux("epoll");
        var time = new FakeTimeProvider();
        var script = new DispatchScript
        {
            MessageAsync = (_, text, cancellation) => text == "1500" ? new(Task.Delay(Timeout.Infinite, cancellation)) : default,
        };
        await using var node = await script.StartAsync(Mode.AsyncOnLoop, "worker.limits.messagesPerSecond = 200", time: time);
        await SendAndLeaveAsync(node, script, 1500 + MoreThanQueue, []);

        await AdvanceUntilDisconnectedAsync(script, time);

        Assert.Contains("1500", script.Journal);
    }

    [Theory]
    [InlineData(false, MoreThanQueue)]
    [InlineData(true, 10)]
    public async Task A_call_that_does_not_complete_is_cancelled(bool sendsCloseFrame, int count)
    {
        var script = new DispatchScript { MessageAsync = (_, _, cancellation) => new(Task.Delay(Timeout.Infinite, cancellation)) };
        var time = new FakeTimeProvider();
        await using var node = await script.StartAsync(Mode.AsyncOnLoop, time: time);

        await SendAndLeaveAsync(node, script, count, sendsCloseFrame ? CloseFrame : []);
        await SendsFailAsync(script.Clients.Single());

        await AdvanceUntilDisconnectedAsync(script, time);
    }

    [Theory]
    [MemberData(nameof(DispatchScript.AsyncModes), MemberType = typeof(DispatchScript))]
    public async Task There_is_no_room_to_send_once_sends_fail(Mode mode)
    {
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        bool? hasRoom = null;
        var script = new DispatchScript
        {
            MessageAsync = async (client, _, cancellation) =>
            {
                await release.Task;
                hasRoom = await client.WaitToSendAsync(cancellation);
            },
        };
        await using var node = await script.StartAsync(mode, time: new());

        await SendAndLeaveAsync(node, script, 1, CloseFrame);
        await SendsFailAsync(script.Clients.Single());
        release.SetResult();

        await script.HasSeenAsync("disconnected");
        Assert.False(hasRoom);
    }

    [Theory]
    [InlineData(Mode.AsyncOnLoop, "auto")]
    [InlineData(Mode.AsyncOnLoop, "sockets")]
    [InlineData(Mode.AsyncOnThreads, "auto")]
    public async Task Without_a_close_frame_all_calls_share_one_grace_period(Mode mode, string engine)
    {
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var time = new FakeTimeProvider();
        var script = new DispatchScript
        {
            MessageAsync = async (client, _, cancellation) =>
            {
                await release.Task;
                time.Advance(TimeSpan.FromMilliseconds(100));
                await NextRoundAsync(client);
                cancellation.ThrowIfCancellationRequested();
            },
        };
        await using var node = await script.StartAsync(mode, $"connection.engine = {engine}", time: time);

        await SendAndLeaveAsync(node, script, MoreThanQueue, []);
        await SendsFailAsync(script.Clients.Single());
        release.SetResult();

        await script.HasSeenAsync("disconnected");
        Assert.InRange(script.Journal.Count, 20, 40);
    }

    [Fact]
    public async Task Without_a_close_frame_the_backlog_of_a_blocking_handler_is_skipped_after_the_grace_period()
    {
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var time = new FakeTimeProvider();
        var script = new DispatchScript { Message = (_, _) => release.Task.Wait(Eventually.Limit) };
        await using var node = await script.StartAsync(Mode.Blocking, time: time);
        await SendAndLeaveAsync(node, script, MoreThanQueue, []);
        var client = script.Clients.Single();
        await SendsFailAsync(client);
        await NextRoundAsync(client);

        time.Advance(TimeSpan.FromSeconds(3));

        await Eventually.HoldsAsync(() => ((ClientHandle)client).IsGone, "the connection has ended");
        release.SetResult();
        await script.HasSeenAsync("disconnected");
        Assert.Equal(["first", "disconnected"], script.Journal);
        await node.HasLoggedAsync("is gone without a close frame");
    }

    private static Task NextRoundAsync(IClient client)
    {
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        ((ClientHandle)client).Connection.Loop.Post(new ActionRunnable(reached.SetResult));
        return reached.Task.WaitAsync(Eventually.Limit);
    }

    private static Task AdvanceUntilDisconnectedAsync(DispatchScript script, FakeTimeProvider time) => Eventually.HoldsAsync(
        async () =>
        {
            time.Advance(TimeSpan.FromMilliseconds(500));
            await NextRoundAsync(script.Clients.Single());
            return script.Journal.Contains("disconnected");
        },
        () => "the client is disconnected");

    private static async Task SendAndLeaveAsync(TestNode node, DispatchScript script, int count, byte[] end) =>
        (await SendAsync(node, script, count, end)).Dispose();

    private static async Task<FramePeer> SendAsync(TestNode node, DispatchScript script, int count, byte[] end)
    {
        var client = await FramePeer.UpgradeAsync(node.BusinessPort);
        await client.SendAsync(Wire.Masked("first"));
        await script.HasSeenAsync("first");
        await client.SendAsync([.. Enumerable.Range(0, count).Select(number => Wire.Masked($"{number}")), end]);
        return client;
    }

    private static Task SendsFailAsync(IClient client) => Eventually.HoldsAsync(() => !client.Send("news"), "a send has found the socket gone");
}
