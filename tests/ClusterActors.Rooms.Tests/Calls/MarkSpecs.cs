using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

/// <summary>A resent call that changes nothing and has a large reply (R8).</summary>
public class MarkSpecs
{
    private sealed class SlowPath : IQueuedReplyTarget
    {
        public bool IsQueued { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public void OnReply(RoomReply reply) => IsQueued = true;
    }

    private static readonly string Large = new('x', 20_000);

    [Fact]
    public async Task A_resent_read_stores_only_a_mark_which_stops_its_late_first_attempt()
    {
        await using var caller = new RelayedCaller();
        var call = caller.Room.CallAsync(caller.Host.Script.Step((room, _) => Task.FromResult(room.State.Count == 0 ? Large : $"{room.Add()}")));
        var first = caller.NextAttempt();

        await caller.DeliverAsync(caller.NextAttempt());
        Assert.Equal(Large, await call.WaitAsync(Eventually.Limit));
        Assert.InRange(await caller.RecordBytesAsync(), 1, 1000);
        await caller.Host.Room.CallAsync(new Increment());
        await caller.Host.StopRoomsAsync();
        await caller.DeliverAsync(first);

        Assert.Equal(1, await caller.Host.Room.CallAsync(new Count()));
        Assert.False(caller.HasAttempt);
    }

    [Fact]
    public async Task A_call_starts_anew_if_its_reply_is_lost_and_the_room_has_moved()
    {
        await using var caller = new RelayedCaller();
        var call = caller.Room.CallAsync(caller.Host.Script.Step((_, _) => Task.FromResult(Large)));
        await caller.RunAsync(caller.NextAttempt());
        await caller.RunAsync(caller.NextAttempt());
        await caller.Host.StopRoomsAsync();

        await caller.DeliverAsync(caller.NextAttempt());
        Assert.False(call.IsCompleted);
        await caller.DeliverAsync(caller.NextAttempt());

        Assert.Equal(Large, await call.WaitAsync(Eventually.Limit));
    }

    [Fact]
    public async Task A_call_that_starts_anew_does_not_repeat_the_nested_call_of_its_first_run()
    {
        await using var caller = new RelayedCaller();
        var runs = 0;
        var call = caller.Room.CallAsync(
            caller.Host.Script.Step(async (room, cancel) => ++runs == 2 ? Large : $"{await room.Other("b").CallAsync(new Increment(), cancel)}"));
        for (var lost = 0; lost < 2; lost++)
        {
            await caller.RunAsync(caller.NextAttempt());
            await caller.Host.StopRoomsAsync();

            // Version 0.17 leaves no journal, which would make the second run fail.
            var stored = (await caller.Host.Store.ReadAsync(RoomHarness.Key, default))!;
            var json = RoomRecordJson.Write(RoomRecordJson.Read(stored.Json, out var receipts) with { Keys = null }, receipts);
            await caller.Host.Store.TryWriteAsync(RoomHarness.Key, json, stored.Version, lifetime: null, default);
        }

        await caller.DeliverAsync(caller.NextAttempt());
        await caller.DeliverAsync(caller.NextAttempt());

        Assert.Equal(("1", 3, 1), (await call.WaitAsync(Eventually.Limit), runs, await caller.Host["b"].CallAsync(new Count())));
    }

    [Fact]
    public async Task A_call_that_starts_anew_keeps_its_deadline_and_its_cancellation()
    {
        await using var caller = new RelayedCaller();
        using var cancel = new CancellationTokenSource();
        var call = caller.Room.CallAsync(new Count(), cancel.Token);
        var first = caller.NextAttempt();
        var resend = caller.NextAttempt();

        resend.ReplyTo!.OnReply(RoomReply.Of(resend, RoomStatus.Failed) with { ErrorType = RoomReply.MarkType, IsRecorded = true });
        var anew = caller.NextAttempt();
        await cancel.CancelAsync();

        Assert.Equal((first.Deadline, first.Id.Slot, false), (anew.Deadline, anew.Id.Slot, anew.Id == first.Id));
        await Assert.ThrowsAsync<TaskCanceledException>(() => call.WaitAsync(Eventually.Limit));
    }

    [Theory]
    [InlineData("small")]
    [InlineData("saves")]
    [InlineData("publishes")]
    [InlineData("calls")]
    [InlineData("key")]
    public async Task Any_other_resent_call_stores_its_reply(string kind)
    {
        await using var caller = new RelayedCaller();
        var text = kind == "small" ? "small" : Large;
        var step = caller.Host.Script.Step(async (room, cancel) =>
        {
            if (kind == "saves")
                room.Add();
            if (kind == "publishes")
                room.Publish("hello");
            if (kind == "calls")
                await room.Other("b").CallAsync(new Count(), cancel);
            return text;
        });
        _ = kind == "key" ? caller.Room.CallOnceAsync(step, "key") : caller.Room.CallAsync(step);
        await caller.RunAsync(caller.NextAttempt());
        var resend = caller.NextAttempt();
        await caller.RunAsync(resend);
        await caller.Host.StopRoomsAsync();

        var stored = await caller.RunAsync(resend);

        Assert.Equal((RoomStatus.Done, text.Length + 2), (stored.Status, stored.Json.Length));
    }

    [Fact]
    public async Task A_resend_writes_nothing_while_the_first_reply_waits_for_the_network()
    {
        await using var caller = new RelayedCaller();
        _ = caller.Room.CallAsync(caller.Host.Script.Step((_, _) => Task.FromResult(Large)));
        var path = new SlowPath();
        caller.Host.Router.Send(caller.NextAttempt() with { ReplyTo = path });
        await Eventually.HoldsAsync(() => path.IsQueued, "the room replies");
        var (resend, writes) = (caller.NextAttempt(), caller.Host.Store.Writes);

        Assert.Equal((RoomStatus.InProgress, writes), ((await caller.RunAsync(resend)).Status, caller.Host.Store.Writes));
        path.IsQueued = false;
        Assert.Equal(RoomStatus.Done, (await caller.RunAsync(resend)).Status);
    }

    [Fact]
    public async Task The_late_reply_to_a_first_attempt_causes_no_third_one()
    {
        await using var caller = new RelayedCaller();
        var call = caller.Room.CallAsync(new Count());
        var (first, resend) = (caller.NextAttempt(), caller.NextAttempt());

        await caller.DeliverAsync(first);
        caller.Pass(300);
        Assert.False(caller.HasAttempt);
        await caller.DeliverAsync(resend);

        Assert.Equal(0, await call.WaitAsync(Eventually.Limit));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_finished_call_does_not_wait_for_a_resend_that_was_lost(bool isResultFirst)
    {
        await using var caller = new RelayedCaller();
        _ = caller.Room.CallAsync(new Count());
        var (first, _, latest) = (caller.NextAttempt(), caller.NextAttempt(), caller.NextAttempt());

        if (isResultFirst)
            await caller.DeliverAsync(first);
        latest.ReplyTo!.OnReply(RoomReply.Of(latest, RoomStatus.InProgress));
        if (!isResultFirst)
            await caller.DeliverAsync(first);
        caller.Pass(300);

        Assert.True(caller.HasAttempt);
    }

    [Fact]
    public async Task A_call_is_repeated_soon_if_all_its_attempts_have_ended_without_a_final_reply()
    {
        await using var caller = new RelayedCaller();
        _ = caller.Room.CallAsync(new Count());
        var (first, resend) = (caller.NextAttempt(), caller.NextAttempt());

        await caller.DeliverAsync(first);
        resend.ReplyTo!.OnReply(RoomReply.Of(resend, RoomStatus.InProgress));
        caller.Pass(300);

        Assert.True(caller.HasAttempt);
    }
}
