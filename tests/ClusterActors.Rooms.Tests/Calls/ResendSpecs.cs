using System.Collections.Concurrent;
using Akka.Actor;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Sharding;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Types;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>When a caller repeats a call. The test is its router, and moves its clock.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class ResendSpecs : IRoomRouter, IAsyncLifetime
{
    private const int Step = 50;

    private readonly FakeTimeProvider _time = new(TimeProvider.System.GetUtcNow());
    private readonly ConcurrentQueue<RoomRequest> _sent = new();
    private readonly LossEvidence _losses;

    public ResendSpecs()
    {
        var clock = new RoomClock(_time);
        _losses = new LossEvidence(clock);
        Worker = new RoomHarness(route: _ => this, services: services => new Script().AddTo(services.AddSingleton(clock)));
    }

    private RoomHarness Worker { get; }

    private int Resends => _sent.Count(request => request.IsResend);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await Worker.DisposeAsync();

    bool IRoomRouter.MayHaveLost(RoomKey room, long sentAt) => _losses.MayHaveLost(room, sentAt);

    void IRoomRouter.Send(RoomRequest request) => _sent.Enqueue(request);

    [Fact]
    public async Task A_slow_read_is_sent_once_and_writes_nothing()
    {
        await using var host = new RoomHarness();
        await host.Room.CallAsync(new Increment());
        var writes = host.Store.Writes;

        var read = Worker.Room.CallAsync(new Count());
        Pass(9000);
        host.Router.Send(Assert.Single(_sent));

        Assert.Equal((1, writes), (await read, host.Store.Writes));
    }

    [Fact]
    public void Evidence_of_a_loss_repeats_a_call_immediately_and_only_during_its_aftermath()
    {
        Call("a");
        Pass(1000);

        _losses.NoteForAll();
        Pass(Step);
        Assert.Equal(1, Resends);
        Pass(9000);
        Assert.Equal(3, Resends);
    }

    [Fact]
    public void A_call_whose_reply_is_announced_is_repeated_only_after_a_break_of_that_route()
    {
        var route = new ReplyRoute();
        Call("a");
        Worker.Runtime.Caller.NoteAnnounced(_sent.Single().Id, route);

        _losses.NoteForAll();
        Worker.Runtime.Caller.ResendAll();
        Pass(20_000);
        Assert.Equal(0, Resends);
        route.IsBroken = true;
        Pass(Step);

        Assert.Equal(1, Resends);
    }

    [Fact]
    public void A_worker_that_joins_again_repeats_only_its_earlier_attempts()
    {
        Call("b");
        _losses.NoteForAll();
        _losses.NoteNewMembership();
        Pass(Step);

        Call("a");
        _losses.NoteNewHome(RoomShards.Of(RoomHarness.Key));
        Pass(9000);

        Assert.Equal(["b", "a", "b"], _sent.Select(request => request.Room.Id));
    }

    [Fact]
    public void A_move_repeats_only_the_calls_to_its_shard_and_within_a_short_timeout()
    {
        _losses.NoteForShard(RoomShards.Of(RoomHarness.Key));
        Call("a", timeout: 2000);
        Call("b", timeout: 2000);

        Pass(500);

        Assert.Equal(["a", "b", "a"], _sent.Select(request => request.Room.Id));
    }

    [Theory]
    [InlineData(1000, 400)]
    [InlineData(3000, 1000)]
    [InlineData(120_000, 10_000)]
    public void Calls_that_are_lost_without_evidence_are_resent_well_before_their_deadline(int timeout, int after)
    {
        for (var room = 0; room < 5; room++)
            Call($"{room}", timeout);
        Pass(after - Step);
        Assert.Equal(0, Resends);
        _sent.Clear();

        Pass(7 * Step, () =>
        {
            if (_sent.TryDequeue(out var request))
                Reply(request);
        });

        Assert.Empty(Worker.Runtime.Caller.ListInFlight());
    }

    [Fact]
    public void A_poll_that_is_lost_without_evidence_is_repeated_like_a_held_one()
    {
        Call("a", body: new WatchRequest(new WatchPoll(1, 1, [], [])));

        Pass(4000);
        Assert.Equal(0, Resends);
        Assert.True(Assert.Single(Worker.Runtime.Caller.ListInFlight()).IsHeld);
        Pass(2500);
        Assert.Equal(1, Resends);
    }

    [Theory]
    [InlineData(true, 120)]
    [InlineData(false, 30)]
    public void A_poll_waits_beyond_its_deadline_only_for_an_announced_reply(bool isAnnounced, int seconds)
    {
        Call("a", body: new WatchRequest(new WatchPoll(1, 1, [], [])));
        if (isAnnounced)
            Worker.Runtime.Caller.NoteAnnounced(_sent.Single().Id, new ReplyRoute());

        Pass((seconds - 1) * 1000);
        Assert.Single(Worker.Runtime.Caller.ListInFlight());
        Pass(2100);

        Assert.Empty(Worker.Runtime.Caller.ListInFlight());
        Assert.Equal(isAnnounced, Resends == 0);
    }

    /// <remarks>The reads use a fifth of the link, and a resend costs as much as ten of them.</remarks>
    [Theory]
    [InlineData(1, 30_000, 3000, false)]
    [InlineData(2, 30_000, 20_000, false)]
    [InlineData(3, 30_000, 3000, true)]
    [InlineData(4, 1000, 3000, false)]
    [InlineData(5, 3000, 3000, true)]
    public void A_narrow_link_catches_up_after_a_pause(int seed, int timeout, int pause, bool reconnects)
    {
        var random = new Random(seed);
        var capacity = 0;
        Pass(pause, Visit);
        if (reconnects)
            _losses.NoteForAll();

        Pass(60_000, () =>
        {
            Visit();
            for (capacity = Math.Min(capacity, 0) + 5; capacity > 0 && _sent.TryDequeue(out var request); capacity -= request.IsResend ? 10 : 1)
                Reply(request);
        });

        Assert.Empty(_sent);

        void Visit()
        {
            for (var count = random.Next(3); count > 0; count--)
                Call($"{random.Next(100)}", timeout);
        }
    }

    [Fact]
    public void A_call_to_an_actor_that_stops_at_that_moment_is_resent()
    {
        var live = Worker.Runtime.Types.Of(typeof(ScriptRoom)).Live;
        live["a"] = new LiveRoom(ActorRefs.Nobody, Worker.Runtime.Clock) { HasStopped = true };
        Call("a");
        live.Clear();

        Pass(Step);

        Assert.Equal(1, Resends);
    }

    [Fact]
    public async Task A_lone_node_returns_a_request_that_a_stopped_room_has_dropped()
    {
        await Worker.StopRoomsAsync();
        Call("a");
        RoomReply? reply = null;

        Worker.System.DeadLetters.Tell(_sent.Single() with { ReplyTo = new Relay(reply: arrived => reply = arrived) });

        await Eventually.HoldsAsync(() => reply?.Status == RoomStatus.Retry, "the caller is told to retry");
    }

    [Fact]
    public async Task A_cycle_that_closes_late_is_found_without_a_resend()
    {
        var script = new Script();
        await using var rooms = new RoomHarness(script: script, services: services => script.AddTo(services.AddSingleton(Worker.Runtime.Clock)));
        var (closing, closed) = (RoomHarness.Gate(), RoomHarness.Gate());
        var back = script.Step(async (room, cancel) => $"{await room.Other("a").CallAsync(new Count(), cancel)}");
        var outer = rooms.RunAsync(async (room, cancel) =>
        {
            var background = Task.Run(() => room.Other("b").CallAsync(back), CancellationToken.None);
            await closing.Task;
            var awaited = room.Other("b").CallAsync(new Count(), cancel);
            closed.SetResult();
            await awaited;
            return (await Assert.ThrowsAsync<RoomException>(() => background)).Message;
        });

        await PassWithCallsAsync(3);
        closing.SetResult();
        await closed.Task.WaitAsync(Eventually.Limit);
        await PassWithCallsAsync(4);

        Assert.Contains("would wait for itself", await outer.WaitAsync(Eventually.Limit), StringComparison.Ordinal);

        async Task PassWithCallsAsync(int calls)
        {
            await Eventually.EqualsAsync(calls, () => rooms.Runtime.Caller.ListInFlight().Count(call => call.Request is not null), "the calls in flight");
            for (var second = 0; second < 4; second++)
            {
                Pass(1000);
                await rooms.FinishMessagesAsync();
            }
        }
    }

    private static void Reply(RoomRequest request) => request.ReplyTo!.OnReply(RoomReply.Of(request, RoomStatus.Done) with { IsRecorded = request.IsResend });

    private void Call(string room, int timeout = 30_000, RequestBody? body = null)
    {
        var now = Worker.Runtime.Clock.Now;
        var call = new OutgoingCall(new RoomKey("script", room), body ?? new CallRequest(new(nameof(Count), [])), now, now + timeout);
        _ = Worker.Runtime.Caller.Start<NoReply>(call, CancellationToken.None);
    }

    private void Pass(int milliseconds, Action? afterStep = null)
    {
        for (; milliseconds > 0; milliseconds -= Step)
        {
            _time.Advance(TimeSpan.FromMilliseconds(Step));
            afterStep?.Invoke();
        }
    }
}
