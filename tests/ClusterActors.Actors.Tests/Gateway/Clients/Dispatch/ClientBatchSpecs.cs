using System.Net;
using System.Net.Sockets;
using System.Text;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Telemetry;
using ClusterActors.Gateway;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;
using ClusterActors.Transport.Polling;
using ClusterActors.Worker;
using ClusterActors.Worker.Clients;
using ClusterActors.Worker.Clients.Dispatch;
using ClusterActors.Worker.Hosting;
using ClusterActors.Worker.Threads;

namespace ClusterActors.Actors.Tests.Gateway.Clients.Dispatch;

/// <summary>A client's messages on a worker thread, without one: the connection is real, the thread is the test's.</summary>
public sealed class ClientBatchSpecs : IAsyncLifetime
{
    /// <summary>Gives the test the connection that its loop would serve.</summary>
    private sealed class Factory(TaskCompletionSource<Connection> arrived, IActorRef listener) : IConnectionFactory
    {
        private sealed class Idle(Connection connection, IActorRef listener) : ConnectionActor(connection)
        {
            protected override void OnMessage(object message) => listener.Tell(message);

            protected override int OnBytes(Span<byte> bytes, out int needed)
            {
                needed = 0;
                return bytes.Length;
            }
        }

        public Props Props(Connection connection)
        {
            arrived.SetResult(connection);
            return Akka.Actor.Props.Create(() => new Idle(connection, listener));
        }
    }

    private sealed record Woken;

    /// <summary>Reports that a batch has woken it.</summary>
    private sealed class Dispatcher(ClientHandle client) : BlockingDispatcher(client)
    {
        protected override void Resume() => Client.Tell(new Woken());
    }

    private readonly ActorSystem _system = ActorSystem.Create("batch", "akka { loglevel = OFF, stdout-loglevel = OFF }");
    private readonly LoopGroup _loops = new(new Transport.Connections.ConnectionSettings());
    private readonly TcpPort _port = TcpPort.Open();
    private ScriptedActor? _actor;
    private Connection? _connection;
    private TcpPeer? _far;

    public async Task InitializeAsync()
    {
        var io = _system.ActorOf(IoActor.Props(_loops, 1, PollEngine.Auto, TimeProvider.System), "io");
        await io.Ask<IoActor.Ready>(IoActor.WhenReady.Instance, Eventually.Limit);
        var arrived = new TaskCompletionSource<Connection>(TaskCreationOptions.RunContinuationsAsynchronously);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(new IPEndPoint(IPAddress.Loopback, _port.Port));
        _far = await _port.AcceptAsync();
        _actor = new ScriptedActor(_system, "client");
        _loops.Adopt(socket, new Factory(arrived, _actor.Ref));
        _connection = await arrived.Task.WaitAsync(Eventually.Limit);
    }

    public async Task DisposeAsync()
    {
        _far!.Dispose();
        _port.Dispose();
        await _system.Terminate().WaitAsync(Eventually.Limit);
    }

    private ClientBatch Create(ScriptedHandler handler, bool isLast = false)
    {
        var hubs = new Broadcaster(_loops);
        var clients = new ConnectionLimit(10);
        var order = new DeliveryOrder(_loops, hubs);
        handler.Start(new BusinessHost(clients, order));
        var context = new ClientContext(
            LinkHost.Settings, clients, handler, client => new Dispatcher(client), new WorkerThreads(), hubs, ActorRefs.Nobody, new HandlerFailures(NoLogger.Instance, "test"), 1024, 512, new PortOpening(),
            NodeMetrics.Of(_system))
        { Order = order, Work = new HandlerWork(NoLogger.Instance, LogThrottle.Of(_system), NodeMetrics.Of(_system).Meter) };
        var handle = new ClientHandle(_connection!, _actor!.Ref, context);
        return new ClientBatch(handle, context.CreateDispatcher(handle)) { IsLast = isLast };
    }

    private static void Add(ClientBatch batch, params string[] messages)
    {
        foreach (var message in messages)
            batch.Add(MessageKind.Text, Encoding.UTF8.GetBytes(message));
    }

    private static IReadOnlyList<string> Calls(ScriptedHandler handler) =>
        [.. handler.Journal.Select(line => line[(line.IndexOf(' ', StringComparison.Ordinal) + 1)..])];

    [Fact]
    public void The_first_batch_calls_OnConnected_and_then_handles_its_messages_in_order()
    {
        var handler = new ScriptedHandler(neverBlocks: false) { Connected = client => client.Say("welcome") };
        var batch = Create(handler);
        batch.IsFirst = true;
        Add(batch, "a", "", "b");

        Assert.True(batch.Handle());

        Assert.Equal(["connected", "a", "", "b"], Calls(handler));
        Assert.Equal([.. Wire.Text("welcome"), .. Wire.Text("a"), .. Wire.Text(""), .. Wire.Text("b")], batch.Replies.Pending.ToArray());
        Assert.Null(batch.Failure);
    }

    [Fact]
    public void A_failed_batch_retains_the_exception_and_earlier_replies_and_skips_later_messages()
    {
        var handler = new ScriptedHandler(neverBlocks: false)
        {
            Message = (client, text) =>
            {
                client.Say(text);
                if (text == "bad")
                    throw new InvalidOperationException("no");
            },
        };
        var batch = Create(handler);
        Add(batch, "good", "bad", "behind");

        Assert.True(batch.Handle());

        Assert.Equal("no", batch.Failure?.Message);
        Assert.Equal(["good", "bad"], Calls(handler));
        Assert.Equal([.. Wire.Text("good"), .. Wire.Text("bad")], batch.Replies.Pending.ToArray());
    }

    [Fact]
    public void A_batch_can_be_reused_after_Reset()
    {
        var handler = new ScriptedHandler(neverBlocks: false)
        {
            Message = (client, text) => client.Say(text == "bad" ? throw new InvalidOperationException() : text),
        };
        var batch = Create(handler);
        batch.IsFirst = true;
        Add(batch, "bad");
        batch.Handle();

        batch.Reset();
        Assert.Equal(0, batch.Remaining);
        Add(batch, "again");
        batch.Handle();

        Assert.Null(batch.Failure);
        Assert.Equal(["connected", "bad", "again"], Calls(handler));
        Assert.Equal(Wire.Text("again"), batch.Replies.Pending.ToArray());
    }

    [Fact]
    public void The_last_batch_calls_OnDisconnected_and_records_its_exception()
    {
        var handler = new ScriptedHandler(neverBlocks: false) { Disconnected = _ => throw new InvalidOperationException("too late") };
        var batch = Create(handler, isLast: true);

        Assert.True(batch.Handle());

        Assert.Equal(["disconnected"], Calls(handler));
        Assert.Equal("too late", batch.Failure?.Message);
    }

    [Fact]
    public async Task A_batch_with_a_broadcast_completes_only_when_every_loop_has_received_it()
    {
        ScriptedHandler? handler = null;
        handler = new ScriptedHandler(neverBlocks: false) { Message = (_, text) => handler!.Host.SayToAll(text) };
        var batch = Create(handler);
        Add(batch, "hear me");
        using (await LoopHold.OfAsync(_system))
        {
            Assert.False(batch.Handle());
            Assert.Equal(0, _actor!.Waiting);
        }

        await _actor!.NextAsync<Woken>();
        Assert.True(batch.IsDone);
    }

    [Fact]
    public async Task A_send_outside_the_call_of_a_client_bypasses_the_batch_and_reaches_the_connection()
    {
        IClient? kept = null;
        var batch = Create(new ScriptedHandler(neverBlocks: false) { Message = (client, _) => kept = client });
        Add(batch, "keep me");
        batch.Handle();

        Assert.True(kept!.Say("later"));

        Assert.Equal(0, batch.Replies.Length);
        await _actor!.NextAsync<ClientHandle.PushesPending>();
        _loops.RunOnLane(_connection!.LaneNumber, _ => ((ClientHandle)kept!).WritePushes());
        Assert.Equal(Wire.Text("later"), await _far!.ReadExactlyAsync(Wire.Text("later").Length));
    }

    [Fact]
    public async Task Sends_over_the_pending_limit_fail_and_the_overrun_is_reported_once()
    {
        IClient? kept = null;
        var batch = Create(new ScriptedHandler(neverBlocks: false) { Message = (client, _) => kept = client });
        Add(batch, "keep me");
        batch.Handle();

        // The largest message does not count.
        Assert.True(kept!.Say(new string('x', 3000)));
        Assert.True(kept!.Say(new string('x', 2000)));
        Assert.False(kept!.Say("one more"));
        Assert.False(kept!.Say("and another"));

        await _actor!.NextAsync<ClientHandle.PushesPending>();
        await _actor.NextAsync<ClientHandle.Overrun>();
        Assert.Equal(0, _actor.Waiting);
    }

    [Fact]
    public async Task A_batch_with_deferrals_completes_only_when_the_last_deferral_is_done()
    {
        var owed = new List<IDeferral>();
        var handler = new ScriptedHandler(neverBlocks: false)
        {
            Message = (client, _) => owed.Add(client.Defer()),
            Settled = client => client.Say("both"),
        };
        var batch = Create(handler);
        Add(batch, "a", "b");

        Assert.False(batch.Handle());
        owed[1].Done();
        Assert.Equal(0, _actor!.Waiting);
        owed[0].Done();

        await _actor.NextAsync<Woken>();
        Assert.True(batch.IsDeferred);
        batch.Settle(batch.Replies);
        Assert.Equal(["a", "b", "settled"], Calls(handler));
        Assert.Equal(Wire.Text("both"), batch.Replies.Pending.ToArray());
    }

    [Fact]
    public void A_deferral_completed_inside_its_call_does_not_wake_the_dispatcher()
    {
        var batch = Create(new ScriptedHandler(neverBlocks: false) { Message = (client, _) => client.Defer().Done() });
        Add(batch, "a", "b");

        Assert.True(batch.Handle());

        Assert.Equal(0, _actor!.Waiting);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Deferrals_completed_concurrently_wake_the_dispatcher_at_most_once()
    {
        for (var round = 0; round < 300; round++)
        {
            var done = new List<Task>();
            using var together = new Barrier(3);
            var batch = Create(new ScriptedHandler(neverBlocks: false)
            {
                Message = (client, _) =>
                {
                    var owed = client.Defer();
                    done.Add(Task.Run(() =>
                    {
                        together.SignalAndWait();
                        owed.Done();
                    }));
                    if (done.Count == 2)
                        together.SignalAndWait();
                },
            });
            Add(batch, "a", "b");

            var isDone = batch.Handle();
            await Task.WhenAll(done);

            if (!isDone)
                await _actor!.NextAsync<Woken>();
            Assert.Equal(0, _actor!.Waiting);
        }
    }

    [Fact]
    public void A_postponed_message_and_later_messages_are_handled_after_the_deferral_settles()
    {
        IDeferral? owed = null;
        var handler = new ScriptedHandler(neverBlocks: false)
        {
            Message = (client, text) =>
            {
                if (text == "write")
                    owed = client.Defer();
                else if (owed is not null)
                    client.Postpone();
                else
                    client.Say(text);
            },
            Settled = client =>
            {
                owed = null;
                client.Say("written");
            },
        };
        var batch = Create(handler);
        Add(batch, "early", "write", "read", "behind");

        Assert.False(batch.Handle());
        Assert.Equal(["early", "write", "read"], Calls(handler));
        owed!.Done();
        batch.Settle(batch.Replies);
        Assert.True(batch.IsUnfinished);
        Assert.Equal([.. Wire.Text("early"), .. Wire.Text("written")], batch.Replies.Pending.ToArray());
        batch.Continue();

        Assert.True(batch.Handle());
        Assert.False(batch.IsUnfinished || batch.IsDeferred);
        Assert.Equal(["early", "write", "read", "settled", "read", "behind"], Calls(handler));
        Assert.Equal([.. Wire.Text("read"), .. Wire.Text("behind")], batch.Replies.Pending.ToArray());
    }

    [Fact]
    public void Postpone_fails_without_a_pending_deferral()
    {
        var batch = Create(new ScriptedHandler(neverBlocks: false) { Message = (client, _) => client.Postpone() });
        Add(batch, "a");

        Assert.True(batch.Handle());

        Assert.Contains("none is", batch.Failure?.Message, StringComparison.Ordinal);
        Assert.False(batch.IsUnfinished);
    }

    [Fact]
    public void Defer_and_Postpone_throw_outside_the_call_of_the_client()
    {
        IClient? kept = null;
        var batch = Create(new ScriptedHandler(neverBlocks: false) { Message = (client, _) => kept = client });
        Add(batch, "keep me");
        batch.Handle();

        Assert.Throws<InvalidOperationException>(() => kept!.Defer());
        Assert.Throws<InvalidOperationException>(() => kept!.Postpone());
    }

    [Fact]
    public void A_failure_after_a_deferral_waits_for_it_and_drops_the_remaining_messages()
    {
        IDeferral? owed = null;
        var handler = new ScriptedHandler(neverBlocks: false)
        {
            Message = (client, text) => owed = text == "bad" ? throw new InvalidOperationException("no") : client.Defer(),
            Settled = client => client.Say("written"),
        };
        var batch = Create(handler);
        Add(batch, "write", "bad", "behind");

        Assert.False(batch.Handle());
        owed!.Done();
        batch.Settle(batch.Replies);

        Assert.Equal("no", batch.Failure?.Message);
        Assert.False(batch.IsUnfinished);
        Assert.Equal(Wire.Text("written"), batch.Replies.Pending.ToArray());
    }

    [Fact]
    public void An_exception_while_settling_is_recorded_as_the_failure_of_the_batch()
    {
        var batch = Create(new ScriptedHandler(neverBlocks: false)
        {
            Message = (client, _) => client.Defer().Done(),
            Settled = _ => throw new InvalidOperationException("no"),
        });
        Add(batch, "a");
        batch.Handle();

        batch.Settle(batch.Replies);

        Assert.Equal("no", batch.Failure?.Message);
    }

    [Fact]
    public void A_batch_pauses_at_the_reply_size_limit_and_continues_with_the_remaining_messages()
    {
        var batch = Create(new ScriptedHandler(neverBlocks: false) { Message = (client, text) => client.Say(text + new string('x', 300)) });
        Add(batch, "a", "b", "c", "d");

        Assert.True(batch.Handle());
        Assert.True(batch.IsUnfinished);
        Assert.Equal(2, batch.Replies.Pending.Count((byte)0x81));
        batch.Continue();

        Assert.True(batch.Handle());
        Assert.False(batch.IsUnfinished);
        Assert.Equal(2, batch.Replies.Pending.Count((byte)0x81));
    }
}
