using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

public sealed record Order(string Item, int Count);

[JsonSerializable(typeof(Order))]
internal sealed partial class OrderJson : JsonSerializerContext;

/// <summary>Business code that awaits, begun on the loops or on worker threads with the same result.</summary>
public abstract class AsyncHandlerSpecs(string execution)
{
    private sealed class Handler : IAsyncBusinessHandler
    {
        public Func<IClient, CancellationToken, ValueTask> Connected { get; init; } = (_, _) => default;

        public required Func<IClient, ReceivedMessage, CancellationToken, ValueTask> Message { get; init; }

        public Func<IClient, ValueTask> Disconnected { get; init; } = _ => default;

        public ConcurrentQueue<string> Journal { get; } = new();

        public async ValueTask OnConnectedAsync(IClient client, CancellationToken cancellation)
        {
            await Connected(client, cancellation);
            Journal.Enqueue("connected");
        }

        public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
        {
            Journal.Enqueue($"begin {message.Text}");
            await Message(client, message, cancellation);
            Journal.Enqueue($"end {message.Text}");
        }

        public async ValueTask OnDisconnectedAsync(IClient client)
        {
            await Disconnected(client);
            Journal.Enqueue("disconnected");
        }
    }

    private Task<TestNode> StartAsync(IBusinessHandler handler, string hocon = "") => TestNode.StartAsync(
        $"clustersSwitch = 0, worker {{ execution = {execution}, readerWriters = 1, threads = 1 }}\n{hocon}", handler);

    private static async Task<string[]> ReadAsync(FramePeer client, int count)
    {
        var texts = new string[count];
        for (var i = 0; i < count; i++)
            texts[i] = await client.ReadTextAsync();
        return texts;
    }

    [Fact]
    public async Task Calls_for_one_client_run_in_sequence_whether_or_not_they_await()
    {
        var handler = new Handler
        {
            Connected = async (client, _) =>
            {
                await Task.Yield();
                client.Say("welcome");
            },
            Message = async (client, message, _) =>
            {
                client.Say($"{message.Text}?");
                if (message.Text.StartsWith("slow", StringComparison.Ordinal))
                    await Task.Yield();
                client.Say($"{message.Text}!");
            },
        };
        await using var node = await StartAsync(handler);
        string[] texts = [.. Enumerable.Range(0, 50).Select(i => i % 3 == 0 ? $"slow {i}" : $"{i}")];
        using (var client = await FramePeer.OpenAsync(node.BusinessPort))
        {
            await client.SendAsync([.. texts.Select(text => Wire.Text(text))]);

            var answers = await ReadAsync(client, 101);
            Assert.Equal(["welcome", .. texts.SelectMany(text => new[] { $"{text}?", $"{text}!" })], answers);
        }

        await Eventually.HoldsAsync(() => handler.Journal.Contains("disconnected"), "its end is told");
        Assert.Equal(["connected", .. texts.SelectMany(text => new[] { $"begin {text}", $"end {text}" }), "disconnected"], handler.Journal);
    }

    [Fact]
    public async Task An_awaiting_call_delays_the_next_message_of_its_client_but_not_other_clients()
    {
        var gate = new TaskCompletionSource();
        var handler = new Handler
        {
            Message = async (client, message, _) =>
            {
                if (message.Text == "wait")
                    await gate.Task;
                client.Say(message.Text);
            },
        };
        await using var node = await StartAsync(handler);
        using var waiting = await FramePeer.OpenAsync(node.BusinessPort);
        using var other = await FramePeer.OpenAsync(node.BusinessPort);
        await waiting.SendTextAsync("wait");
        await Eventually.HoldsAsync(() => handler.Journal.Contains("begin wait"), "the call has begun");
        await waiting.SendTextAsync("behind");

        await other.SendTextAsync("x");
        Assert.Equal("x", await other.ReadTextAsync());
        Assert.DoesNotContain("begin behind", handler.Journal);

        gate.SetResult();
        var answers = await ReadAsync(waiting, 2);
        Assert.Equal(["wait", "behind"], answers);
    }

    [Fact]
    public async Task A_call_that_blocks_after_an_await_does_not_delay_other_clients()
    {
        using var gate = new ManualResetEventSlim();
        var handler = new Handler
        {
            Message = async (client, message, _) =>
            {
                await Task.Yield();
                if (message.Text == "block")
                    gate.Wait(TimeSpan.FromMinutes(1), CancellationToken.None);
                client.Say(message.Text);
            },
        };
        await using var node = await StartAsync(handler);
        var clients = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => FramePeer.OpenAsync(node.BusinessPort)));

        for (var round = 0; round < 3; round++)
        {
            await clients[0].SendAsync(Wire.Text("first"), Wire.Text(round == 2 ? "block" : "second"));
            foreach (var client in clients[1..])
                await client.SendAsync(Wire.Text("a"), Wire.Text("b"));
            Assert.Equal("first", await clients[0].ReadTextAsync());
            foreach (var client in clients[1..])
            {
                var answers = await ReadAsync(client, 2);
                Assert.Equal(["a", "b"], answers);
            }

            if (round < 2)
                Assert.Equal("second", await clients[0].ReadTextAsync());
        }

        Assert.False(gate.IsSet);
        gate.Set();
        Assert.Equal("block", await clients[0].ReadTextAsync());
        foreach (var client in clients)
            client.Dispose();
    }

    [Fact]
    public async Task A_reply_is_delivered_while_its_call_is_still_blocked()
    {
        using var turn = new SemaphoreSlim(0);
        var handler = new Handler
        {
            Message = async (client, message, cancellation) =>
            {
                await Task.Yield();
                client.Say(message.Text);
                turn.Wait(cancellation);
            },
        };
        await using var node = await StartAsync(handler);
        using var client = await FramePeer.OpenAsync(node.BusinessPort);
        string[] texts = ["1", "2", "3", "4"];

        await client.SendAsync([.. texts.Select(text => Wire.Text(text))]);

        foreach (var text in texts)
        {
            Assert.Equal(text, await client.ReadTextAsync());
            turn.Release();
        }
    }

    [Fact]
    public async Task A_call_that_yields_in_a_loop_does_not_starve_other_clients()
    {
        var spoken = new TaskCompletionSource();
        var handler = new Handler
        {
            Message = async (client, message, _) =>
            {
                do
                {
                    await Task.Yield();
                }
                while (message.Text == "wait" && !spoken.Task.IsCompleted);
                spoken.TrySetResult();
                client.Say(message.Text);
            },
        };
        await using var node = await StartAsync(handler);
        using var waiting = await FramePeer.OpenAsync(node.BusinessPort);
        using var other = await FramePeer.OpenAsync(node.BusinessPort);
        await waiting.SendTextAsync("wait");
        await Eventually.HoldsAsync(() => handler.Journal.Contains("begin wait"), "the call has begun");

        await other.SendTextAsync("now");

        Assert.Equal("wait", await waiting.ReadTextAsync());
    }

    [Fact]
    public async Task A_call_that_blocks_on_its_own_yielding_task_does_not_deadlock()
    {
        static async Task<string> AnswerAsync(string text)
        {
            await Task.Yield();
            return text;
        }

        var handler = new Handler
        {
            Message = async (client, message, _) =>
            {
                var before = AnswerAsync("before").GetAwaiter().GetResult();
                await Task.Yield();
                client.Say($"{before} {message.Text} {AnswerAsync("behind").GetAwaiter().GetResult()}");
            },
        };
        await using var node = await StartAsync(handler);
        using var client = await FramePeer.OpenAsync(node.BusinessPort);

        for (var i = 0; i < 3; i++)
        {
            await client.SendAsync(Wire.Text("1"), Wire.Text("2"), Wire.Text("3"));
            var answers = await ReadAsync(client, 3);
            Assert.Equal(["before 1 behind", "before 2 behind", "before 3 behind"], answers);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_handler_exception_closes_the_client_with_1011_after_the_earlier_replies(bool late)
    {
        var handler = new Handler
        {
            Message = async (client, message, _) =>
            {
                client.Say(message.Text);
                if (late)
                    await Task.Yield();
                if (message.Text == "bad")
                    throw new InvalidOperationException("no such thing");
            },
        };
        await using var node = await StartAsync(handler);
        using var client = await FramePeer.OpenAsync(node.BusinessPort);

        await client.SendAsync(Wire.Text("good"), Wire.Text("bad"), Wire.Text("not handled"));

        var answers = await ReadAsync(client, 2);
        Assert.Equal(["good", "bad"], answers);
        Assert.Equal(1011, (await client.ReadCloseAsync()).CloseCode);
        Assert.DoesNotContain("begin not handled", handler.Journal);
        await node.HasLoggedAsync("no such thing");
    }

    [Fact]
    public async Task A_disconnect_cancels_the_running_call_and_then_calls_OnDisconnectedAsync()
    {
        var handler = new Handler
        {
            Message = async (client, message, cancellation) =>
            {
                if (message.Text == "wait")
                    await Task.Delay(Timeout.Infinite, cancellation);
            },
        };
        await using var node = await StartAsync(handler);
        using (var client = await FramePeer.OpenAsync(node.BusinessPort))
        {
            await client.SendAsync(Wire.Text("wait"), Wire.Text("behind"));
            await Eventually.HoldsAsync(() => handler.Journal.Contains("begin wait"), "the call has begun");
            client.Tcp.Reset();
        }

        await Eventually.HoldsAsync(() => handler.Journal.Contains("disconnected"), "its end is told");
        Assert.Equal(["connected", "begin wait", "disconnected"], handler.Journal);
        Assert.DoesNotContain(node.Log, line => line.Contains("The handler failed", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_message_is_readable_after_an_await_and_invalid_after_its_call_completes()
    {
        var kept = new ConcurrentQueue<ReceivedMessage>();
        var handler = new Handler
        {
            Message = async (client, message, _) =>
            {
                kept.Enqueue(message);
                if (message.Text.Length % 2 == 0)
                    await Task.Yield();
                client.Send(message.Kind, message.Bytes);
            },
        };
        await using var node = await StartAsync(handler, "connection.maxMessageBytes = 1MiB");
        using var client = await FramePeer.OpenAsync(node.BusinessPort);
        string[] texts = ["a", "bb", "", new string('c', 200_001), new string('d', 200_000), "e"];

        await client.SendAsync([.. texts.Select(text => Wire.Text(text))]);

        Assert.Equal(texts, await ReadAsync(client, texts.Length));
        Assert.Contains("is no longer valid", Assert.Throws<InvalidOperationException>(() => kept.First().Text).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_handler_reads_and_sends_JSON_messages()
    {
        var handler = new Handler
        {
            Message = (client, message, _) =>
            {
                var order = message.Json(OrderJson.Default.Order)!;
                client.SendJson(order with { Count = order.Count + 1 });
                client.SendJson(message.Json<Order>(JsonSerializerOptions.Default)!, OrderJson.Default.Order);
                return default;
            },
        };
        await using var node = await StartAsync(handler);
        using var client = await FramePeer.OpenAsync(node.BusinessPort);

        await client.SendTextAsync("""{"Item":"tea","Count":1}""");

        var answers = await ReadAsync(client, 2);
        Assert.Equal(["""{"item":"tea","count":2}""", """{"Item":"tea","Count":1}"""], answers);
    }

    [Fact]
    public async Task Broadcasts_of_a_handler_arrive_in_order()
    {
        const int messages = 200;
        await using var node = await StartAsync(new Teller());
        using var speaker = await FramePeer.OpenAsync(node.BusinessPort);
        using var listener = await FramePeer.OpenAsync(node.BusinessPort);
        Assert.Equal("welcome", await listener.ReadTextAsync());

        await speaker.SendAsync([.. Enumerable.Range(0, messages).Select(i => Wire.Text($"{i}"))]);

        var heard = await ReadAsync(listener, messages);
        Assert.Equal(Enumerable.Range(0, messages).Select(i => $"{i}"), heard);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Large_replies_to_a_slow_client_apply_backpressure_and_all_arrive()
    {
        const int questions = 200;
        const int size = 256 * 1024;
        var answer = new string('x', size);
        var handler = new Handler
        {
            Message = async (client, _, _) =>
            {
                await Task.Yield();
                client.Say(answer);
            },
        };
        await using var node = await StartAsync(handler, "connection { maxMessageBytes = 256KiB, outputHighWater = 64KiB, outputLimit = 512KiB }");
        using var client = await FramePeer.OpenAsync(node.BusinessPort, receiveBuffer: 4096);

        await client.SendAsync([.. Enumerable.Repeat(Wire.Text("?"), questions)]);

        for (var i = 0; i < questions; i++)
            Assert.Equal(size, (await client.ReadAsync()).Payload.Length);
    }

    private sealed class Teller : IAsyncBusinessHandler
    {
        private IBusinessHost? _host;

        public void Start(IBusinessHost host) => _host = host;

        public ValueTask OnConnectedAsync(IClient client, CancellationToken cancellation)
        {
            client.Say("welcome");
            return default;
        }

        public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
        {
            _host!.SendToAll(message.Kind, message.Bytes);
            return default;
        }
    }
}

public sealed class AsyncHandlersOnLoopsSpecs() : AsyncHandlerSpecs("auto")
{
    private sealed class Blocking : IAsyncBusinessHandler
    {
        public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
        {
            Thread.Sleep(300);
            client.Say(message.Text);
            return default;
        }
    }

    private sealed class Meeting : IAsyncBusinessHandler
    {
        private readonly TaskCompletionSource _met = new();

        public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
        {
            client.Say(message.Text);
            if (message.Text == "meet")
                _met.SetResult();
            await _met.Task;
            client.Say($"in the pool: {Thread.CurrentThread.IsThreadPoolThread}");
        }
    }

    [Fact]
    public async Task A_call_continues_on_the_thread_pool_when_its_task_is_completed_on_the_event_loop()
    {
        await using var node = await TestNode.StartAsync("clustersSwitch = 0, worker.readerWriters = 1", new Meeting());
        using var waiting = await FramePeer.OpenAsync(node.BusinessPort);
        using var other = await FramePeer.OpenAsync(node.BusinessPort);
        await waiting.SendTextAsync("wait");
        Assert.Equal("wait", await waiting.ReadTextAsync());

        await other.SendTextAsync("meet");

        Assert.Equal("in the pool: True", await waiting.ReadTextAsync());
    }

    [Fact]
    public async Task A_handler_that_blocks_the_event_loop_is_logged_once()
    {
        await using var node = await TestNode.StartAsync("clustersSwitch = 0", new Blocking());
        using var client = await FramePeer.OpenAsync(node.BusinessPort);
        foreach (var text in new[] { "a", "b" })
        {
            await client.SendTextAsync(text);
            Assert.Equal(text, await client.ReadTextAsync());
        }

        await node.HasLoggedAsync("The handler blocked an event loop");
        Assert.Single(node.Log, line => line.Contains("The handler blocked an event loop", StringComparison.Ordinal));
    }
}

public sealed class AsyncHandlersOnThreadsSpecs() : AsyncHandlerSpecs("threads");
