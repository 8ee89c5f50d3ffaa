using System.Collections.Concurrent;
using System.Text;
using Akka.Actor;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Lifecycle;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;
using ClusterActors.Testing;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

public class RoomFailureSpecs
{
    private sealed class Lease : IRoomParent
    {
        public bool MayAct { get; set; } = true;

        public object Passivate => "passivate";
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public async Task A_save_with_an_unknown_outcome_takes_effect_once(bool isCommitted, int runs)
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(new Count());
        rooms.Store.OnNextWrite(async write => throw new TimeoutException(isCommitted ? await write() : "lost"));

        Assert.Equal(1, await rooms.Room.CallAsync(new Increment()));

        Assert.Equal(1, await rooms.Room.CallAsync(new Count()));
        Assert.Equal((runs, 2), (rooms.Script.CountOf("increment"), rooms.Script.CountOf("start")));
    }

    [Theory]
    [InlineData("unavailable", true)]
    [InlineData("timeout", false)]
    public async Task A_caller_gets_Retry_only_if_its_write_was_certainly_rejected(string failure, bool isRejected)
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(new Count());
        rooms.Store.OnNextWrite(_ => throw new FleetStoreException(failure, "The store has failed."));

        var reply = await SendAsync(rooms, sequence: 1, rooms.Script.Step(room => room.Add()), isResend: false);

        Assert.Equal(isRejected ? RoomStatus.Retry : RoomStatus.Interrupted, reply.Status);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_call_whose_reply_was_lost_gets_the_same_reply_from_the_next_actor()
    {
        var store = new MemoryRoomStore();
        await using var first = new RoomHarness(store);
        await using var second = new RoomHarness(store);
        var hasMoved = false;
        await using var caller = new RoomHarness(route: _ => new Relay(request =>
        {
            if (Volatile.Read(ref hasMoved))
                second.Router.Send(request);
            else
                first.Router.Send(request with { ReplyTo = new Relay(reply: reply => hasMoved |= reply.Status == RoomStatus.Done) });
        }));

        Assert.Equal(1, await caller.Room.CallAsync(new Increment()));

        Assert.Equal(0, second.Script.CountOf("increment"));
        Assert.Equal(2, await caller.Room.CallAsync(new Increment()));
    }

    [Fact]
    public async Task A_caller_waits_for_a_reply_that_the_next_actor_has_dropped()
    {
        RoomRequest? first = null;
        await using var caller = new RoomHarness(route: _ => new Relay(request =>
        {
            if ((first ??= request) == request)
                return;
            request.ReplyTo!.OnReply(RoomReply.Of(request, RoomStatus.Forgotten, "The room no longer has its reply."));
            request.ReplyTo.OnReply(new RoomReply(request.Id, RoomStatus.Done, "7"u8.ToArray()) { IsRecorded = true });
        }));

        Assert.Equal(7, await caller.Room.CallAsync(new Increment()));
    }

    [Fact]
    public async Task A_new_actor_fences_off_a_save_that_is_still_in_flight()
    {
        var store = new MemoryRoomStore();
        await using var old = new RoomHarness(store, route: local => new Relay(local.Send));
        await using var current = new RoomHarness(store);
        await old.Room.CallAsync(new Increment());
        var gate = old.Store.HoldNextWrite();
        var replies = new ConcurrentQueue<RoomReply>();
        old.Router.Send(Request(sequence: 1, old.Script.Step(room => room.Publish($"{room.Add()}")), replies.Enqueue));
        await Eventually.HoldsAsync(() => old.Store.Writes >= 3, "the save is in flight");

        Assert.Equal(1, await current.Room.CallAsync(new Count()));
        gate.SetResult();

        await Eventually.HoldsAsync(() => !replies.IsEmpty, "the old actor has replied");
        Assert.Equal(RoomStatus.Retry, replies.Single().Status);
        Assert.Empty(old.Published);
        Assert.Equal(2, await current.Room.CallAsync(new Increment()));
        await Eventually.EqualsAsync(1, () => old.Script.CountOf("dispose"), "the old actor is discarded");
    }

    [Fact]
    public async Task A_late_first_attempt_cannot_contradict_the_reply_to_its_resend()
    {
        await using var rooms = new RoomHarness();
        var step = rooms.Script.Step((room, _) => Task.FromResult(room.State.Count == 0 ? "refused" : $"{room.Add()}"));
        var resend = await SendAsync(rooms, sequence: 1, step, isResend: true);
        await rooms.Room.CallAsync(new Increment());
        await rooms.StopRoomsAsync();

        var late = await SendAsync(rooms, sequence: 1, step, isResend: false);

        Assert.Equal(["\"refused\"", "\"refused\""], new[] { resend, late }.Select(reply => Encoding.UTF8.GetString(reply.Json)));
        Assert.Equal(1, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    public async Task A_resent_call_does_not_run_again_after_the_room_was_deleted()
    {
        await using var rooms = new RoomHarness();
        var step = rooms.Script.Step(room => room.Add());
        await SendAsync(rooms, sequence: 1, step, isResend: false);
        await rooms.Room.DeleteAsync();
        await rooms.StopRoomsAsync();

        Assert.Equal(RoomStatus.Done, (await SendAsync(rooms, sequence: 1, step, isResend: true)).Status);
        Assert.Equal(0, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_slow_call_that_is_resent_runs_once()
    {
        await using var rooms = new RoomHarness();
        var (gate, attempts) = (RoomHarness.Gate(), 0);
        await using var caller = new RoomHarness(route: _ => new Relay(request =>
        {
            rooms.Router.Send(request);
            if (Interlocked.Increment(ref attempts) == 2)
                gate.SetResult();
        }));

        await caller.Room.CallAsync(rooms.Script.Step(async (room, _) =>
        {
            await gate.Task;
            room.Publish("once");
            return "";
        }));
        await rooms.Room.CallAsync(new Count());

        Assert.Equal(["once"], rooms.Published);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_timeout_reports_whether_the_call_may_have_taken_effect(bool isLost)
    {
        await using var rooms = new RoomHarness(
            options: options => options.CallTimeout = TimeSpan.FromMilliseconds(200),
            route: _ => new Relay(request => (isLost ? null : request.ReplyTo)?.OnReply(RoomReply.Of(request, RoomStatus.Retry, "There is no cluster."))));

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallAsync(new Increment()));

        Assert.Equal((RoomError.Timeout, isLost), (failure.Error, failure.MayHaveHappened));
        Assert.EndsWith(isLost ? "within 0.2 s. It may have taken effect." : "There is no cluster. It has saved nothing.", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cancellation_and_node_shutdown_fail_a_pending_call()
    {
        await using var rooms = new RoomHarness(route: _ => new Relay(_ => { }));
        using var cancellation = new CancellationTokenSource();
        var (cancelled, abandoned) = (rooms.Room.CallAsync(new Count(), cancellation.Token), rooms.Room.CallAsync(new Count()));

        await cancellation.CancelAsync();
        rooms.Runtime.Dispose();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        Assert.True((await Assert.ThrowsAsync<RoomException>(() => abandoned)).MayHaveHappened);
        Assert.False((await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallAsync(new Count()))).MayHaveHappened);
    }

    [Fact]
    public async Task A_call_is_cancelled_at_its_deadline_and_an_expired_one_does_not_run()
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(new Count());
        var endless = rooms.Script.Step(async (room, cancel) =>
        {
            room.Add();
            await Task.Delay(Timeout.Infinite, cancel);
            return "";
        });

        Assert.Equal(RoomStatus.Retry, (await SendAsync(rooms, sequence: 1, endless, isResend: false, timeLeft: 50)).Status);
        Assert.Equal(RoomStatus.Retry, (await SendAsync(rooms, sequence: 2, rooms.Script.Step(room => room.Add()), isResend: false, timeLeft: -60_000)).Status);

        Assert.Equal("0 False", await rooms.RunAsync((room, cancel) => Task.FromResult($"{room.State.Count} {cancel.IsCancellationRequested}")));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_call_that_ignores_cancellation_cannot_save_and_its_object_is_replaced()
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(new Count());
        var gate = RoomHarness.Gate();
        var stuck = rooms.Script.Step(async (room, _) =>
        {
            await gate.Task;
            rooms.Script.Events.Enqueue("resumed");
            return $"{room.Add()}";
        });

        Assert.Equal(RoomStatus.Retry, (await SendAsync(rooms, sequence: 1, stuck, isResend: false, timeLeft: 500)).Status);
        gate.SetResult();

        await Eventually.EqualsAsync(1, () => rooms.Script.CountOf("resumed"), "the call has resumed");
        Assert.Equal(0, await rooms.Room.CallAsync(new Count()));
        Assert.Equal(2, rooms.Script.CountOf("start"));
    }

    [Fact]
    public async Task A_request_that_is_turned_away_does_not_wait_for_the_write_in_flight()
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(new Count());
        var gate = rooms.Store.HoldNextWrite();
        var saving = rooms.Room.CallAsync(new Increment());
        await Eventually.HoldsAsync(() => rooms.Store.Writes >= 2, "the write has begun");

        RoomReply? expired = null;
        rooms.Router.Send(Request(sequence: 1, rooms.Script.Step(room => room.Add()), reply => expired = reply, timeLeft: -60_000));
        rooms.Router.Send(Request(sequence: 2, rooms.Script.Step(_ => rooms.Script.Events.Enqueue("next")), _ => { }));
        await Eventually.EqualsAsync(1, () => rooms.Script.CountOf("next"), "the runs of the next request");

        Assert.Equal(RoomStatus.Retry, expired?.Status);
        gate.SetResult();
        Assert.Equal(1, await saving);
    }

    [Fact]
    public async Task A_stop_lets_the_running_call_save_and_moves_the_queued_ones()
    {
        await using var rooms = new RoomHarness();
        var gate = RoomHarness.Gate();
        var running = rooms.RunAsync(async (room, _) =>
        {
            rooms.Script.Events.Enqueue("running");
            await gate.Task;
            return $"{room.Add()}";
        });
        await Eventually.EqualsAsync(1, () => rooms.Script.CountOf("running"), "the room is busy");
        var queued = rooms.Room.CallAsync(new Increment());

        var stopped = rooms.StopRoomsAsync();
        await Eventually.HoldsAsync(() => !rooms.Runtime.Types.IsLive(RoomHarness.Key), "the room is stopping");
        gate.SetResult();

        await stopped;
        Assert.Equal(("1", 2), (await running, await queued));
        Assert.Equal(["start", "running", "dispose", "start", "increment"], rooms.Script.Events);
    }

    [Fact]
    public async Task A_worker_without_its_lease_neither_runs_calls_nor_fences()
    {
        await using var rooms = new RoomHarness();
        var lease = new Lease();
        var props = RoomActor.EntityProps(rooms.Runtime.Features, lease)(RoomHarness.Key.ToString());
        var (live, fresh) = (rooms.System.ActorOf(props), rooms.System.ActorOf(props));
        var request = Request(sequence: 1, rooms.Script.Step(room => room.Add()), _ => { }) with { ReplyTo = null };
        Assert.Equal(RoomStatus.Done, (await live.Ask<RoomReply>(request)).Status);
        var writes = rooms.Store.Writes;

        lease.MayAct = false;

        foreach (var actor in new[] { live, fresh })
            Assert.Equal(RoomStatus.Retry, (await actor.Ask<RoomReply>(request with { Id = request.Id with { Sequence = 2 } })).Status);
        Assert.Equal(writes, rooms.Store.Writes);
        Assert.Empty(rooms.Runtime.Types.LiveRooms);
    }

    [Theory]
    [InlineData("""{"format":1,"state":{"count":"many"}}""", "count")]
    [InlineData("""{"format":1,"state":null}""", "null")]
    [InlineData("""{"format":99,"state":{}}""", "format 99")]
    [InlineData("""{"state":{}}""", "\"format\"")]
    [InlineData("""{"format":1,"alarms":{"a":[-1,0]}}""", "\"alarms\"")]
    [InlineData("""{"format":1,"indexed":[1]}""", "\"indexed\"")]
    [InlineData("""{"format":1,"calls":[[1,2]]}""", "\"calls\"")]
    [InlineData("""{"format":1,"sta""", "end of data")]
    [InlineData("[]", "\"format\"")]
    [InlineData("", "JSON")]
    public async Task An_unreadable_record_is_reported_and_never_overwritten(string json, string hint)
    {
        await using var rooms = new RoomHarness();
        await rooms.Store.Inner.TryWriteAsync(RoomHarness.Key, Encoding.UTF8.GetBytes(json), null, null, default);

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallAsync(new Increment()));

        Assert.Equal(RoomError.UnreadableState, failure.Error);
        Assert.Contains(hint, failure.Message, StringComparison.Ordinal);
        Assert.Equal(0, rooms.Store.Writes);
        Assert.Contains("read", rooms.Failures);
        Assert.Contains(hint, (await rooms.Runtime.Operations.InspectAsync(RoomHarness.Key, default))!.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_room_that_has_never_saved_outlives_the_expiry_of_its_record()
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(new Count());
        var stored = await rooms.Store.ReadAsync(RoomHarness.Key, default);
        await rooms.Store.Inner.TryWriteAsync(RoomHarness.Key, stored!.Json, stored.Version, TimeSpan.Zero, default);

        Assert.Equal(1, await rooms.Room.CallAsync(new Increment()));
        Assert.Equal(1, rooms.Script.CountOf("start"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Every_increment_counts_once_with_two_instances_a_lossy_network_and_a_failing_store()
    {
        var store = new MemoryRoomStore();
        await using var first = new RoomHarness(store);
        await using var second = new RoomHarness(store);
        first.Store.OnWrite = second.Store.OnWrite = async write =>
        {
            await Task.Yield();
            var version = Random.Shared.Next(20) == 0 ? throw new IOException("before") : await write();
            return Random.Shared.Next(20) == 0 ? throw new IOException("after") : version;
        };
        await using var caller = new RoomHarness(route: _ => new Relay(request => Sometimes(() =>
            (Random.Shared.Next(5) == 0 ? second : first).Router.Send(
                request with { ReplyTo = new Relay(reply: reply => Sometimes(() => request.ReplyTo!.OnReply(reply))) }))));

        var work = Task.WhenAll(Enumerable.Range(0, 100).Select(async client =>
        {
            var replies = new List<int>();
            for (var call = 0; call < 5; call++)
                replies.Add(await caller[$"{client % 10}"].CallAsync(new Increment()));
            return replies.Select(reply => (Room: client % 10, reply));
        }));
        while (await Task.WhenAny(work, Task.Delay(20)) != work)
            caller.Runtime.Caller.ResendAll();

        Assert.All((await work).SelectMany(replies => replies).GroupBy(each => each.Room), room => Assert.Equal(Enumerable.Range(1, 50), room.Select(each => each.reply).Order()));
        await Task.WhenAll(first.StopRoomsAsync(), second.StopRoomsAsync());
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 10).Select(id => first[$"{id}"].CallAsync(new Count()))), count => Assert.Equal(50, count));

        // One message in ten is lost, and one is overtaken.
        static void Sometimes(Action deliver)
        {
            var luck = Random.Shared.Next(10);
            if (luck == 1)
                _ = Task.Delay(Random.Shared.Next(200)).ContinueWith(_ => deliver(), TaskScheduler.Default);
            else if (luck > 1)
                deliver();
        }
    }

    private static RoomRequest Request(long sequence, Run call, Action<RoomReply> reply, long timeLeft = 120_000) => new(
        RoomHarness.Key, new CallRequest(new(nameof(Run), System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(call))),
        new RoomCallId(1, 0, sequence), RoomClock.System.Now, RoomClock.System.Now + timeLeft)
    {
        ReplyTo = new Relay(reply: reply),
    };

    private static Task<RoomReply> SendAsync(RoomHarness rooms, long sequence, Run call, bool isResend, long timeLeft = 120_000)
    {
        var reply = new TaskCompletionSource<RoomReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        rooms.Router.Send(Request(sequence, call, reply.SetResult, timeLeft) with { IsResend = isResend });
        return reply.Task.WaitAsync(Eventually.Limit);
    }
}
