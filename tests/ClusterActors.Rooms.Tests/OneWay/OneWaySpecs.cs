using System.Text;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

public sealed class OneWaySpecs : IAsyncLifetime
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private readonly Script _script = new();
    private readonly TestRoom _room;

    public OneWaySpecs() => _room = TestRoom.Start<ScriptRoom>("a", services => services.AddSingleton(_script));

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _room.DisposeAsync().AsTask();

    [Fact]
    public async Task Calls_arrive_in_order_even_if_their_sender_deletes_itself()
    {
        await RunAsync(room => Array.ForEach(["1", "2"], text => room.Send("b", Append(text))));
        await RunAsync(room =>
        {
            room.Send("b", Append("3"));
            room.Delete();
        });

        Assert.Equal("123", await TextOfAsync(_room.Rooms.Get<ScriptRoom>("b")));
    }

    [Fact]
    public async Task The_target_can_call_its_sender_and_a_room_can_send_to_itself()
    {
        var back = _script.Step(async (room, cancel) => $"{await room.Other("a").CallAsync(new Increment(), cancel)}");

        await RunAsync(room => room.Send("b", back));
        await RunAsync(room => room.Send("a", _script.Step(self => self.Add())));

        Assert.Equal(2, await _room.CallAsync(new Count()));
    }

    [Fact]
    public async Task A_call_that_throws_sends_nothing()
    {
        await Assert.ThrowsAsync<RoomException>(() => RunAsync(room =>
        {
            room.Send("b", Append("lost"));
            throw new FormatException();
        }));
        await RunAsync(room => room.Send("b", Append("sent")));

        Assert.Equal("sent", await TextOfAsync(_room.Rooms.Get<ScriptRoom>("b")));
    }

    [Fact]
    public async Task A_failed_call_holds_back_only_its_own_target_and_is_repeated_after_a_restart()
    {
        var isBroken = true;
        var first = _script.Step(room => room.Save(isBroken ? throw new FormatException("broken") : new Tally { Text = "1" }));
        await RunAsync(room =>
        {
            room.Send("b", first);
            room.Send("b", Append("2"));
            room.Send("c", Append("3"));
        });
        Assert.Equal(("", "3"), (await TextOfAsync(_room.Rooms.Get<ScriptRoom>("b")), await TextOfAsync(_room.Rooms.Get<ScriptRoom>("c"))));
        Assert.Contains("broken", (await Assert.ThrowsAsync<InvalidOperationException>(() => _room.AdvanceAsync(RetryDelay))).Message);

        await _room.RestartAsync();
        isBroken = false;
        await _room.AdvanceAsync(RetryDelay);

        Assert.Equal("12", await TextOfAsync(_room.Rooms.Get<ScriptRoom>("b")));
    }

    [Theory]
    [InlineData(1001, 1, "1000 one-way calls")]
    [InlineData(10, 60_000, "the limit is 589824")]
    [InlineData(1, 70_000, "MaxCallBytes")]
    public async Task Too_many_or_too_large_calls_fail_their_sender(int count, int length, string limit)
    {
        var failure = await Assert.ThrowsAsync<RoomException>(() => RunAsync(room =>
        {
            for (var sent = 0; sent < count; sent++)
                room.Send("b", new Run(new string('x', length)));
        }));

        Assert.Contains(limit, failure.Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_call_takes_effect_once_if_its_sender_crashes_before_or_after_the_delivery(bool isDelivered)
    {
        var store = new MemoryRoomStore();
        await using (var first = new RoomHarness(store, script: _script))
        {
            await first.Room.CallAsync(new Count());
            await first["b"].CallAsync(new Count());

            // The sender saves the call, and then the target saves its effect. All later writes are lost in the crash.
            var left = isDelivered ? 2 : 1;
            first.Store.OnWrite = write => Interlocked.Decrement(ref left) >= 0 ? write() : new TaskCompletionSource<string?>().Task;
            await first.RunAsync(room => room.Send("b", Append("once")));
            await Eventually.HoldsAsync(() => Volatile.Read(ref left) < 0, "a write is lost");
        }

        Assert.Equal((1, isDelivered), (RelationsOf(store, "a").Outgoing.Length, RelationsOf(store, "b").IsInUse));
        await using var second = new RoomHarness(store, clock: new LaterClock(), script: _script).WithKeeper();

        await Eventually.HoldsAsync(() => !RelationsOf(store, "a").IsInUse && !RelationsOf(store, "b").IsInUse, "the stream has ended");
        Assert.Equal("once", await TextOfAsync(second["b"]));
        await Eventually.HoldsAsync(() => store.Alarms.Count == 0, "the index is empty");
    }

    [Fact]
    public async Task A_call_does_not_leave_before_its_sender_has_saved_it()
    {
        await using var rooms = new RoomHarness(script: _script);
        await rooms.Room.CallAsync(new Count());
        Assert.Equal("", await TextOfAsync(rooms["b"]));
        var (gate, writes) = (rooms.Store.HoldNextWrite(), rooms.Store.Writes);

        var call = rooms.RunAsync(room => room.Send("b", Append("1")));

        await Eventually.HoldsAsync(() => rooms.Store.Writes > writes, "the write has begun");
        Assert.Equal("", await TextOfAsync(rooms["b"]));
        gate.SetResult();
        await call;
        await Eventually.HoldsAsync(() => !rooms.Runtime.Features.IsBusy, "the call is delivered");
        Assert.Equal("1", await TextOfAsync(rooms["b"]));
    }

    [Fact]
    public void A_late_attempt_is_recognized_while_its_stream_is_known_and_refused_afterwards()
    {
        var call = new CallPosition(Stream: 7, Sequence: 1);
        var ended = RoomRelations.None.WithReceived(call).WithEnded(call, time: 2000);

        var forgotten = ended.Trimmed(now: 20_000);

        Assert.True(ended.Trimmed(now: 3000).HasReceived(call, sentAt: 1000));
        Assert.Empty(forgotten.Incoming);
        Assert.Null(forgotten.HasReceived(call, sentAt: 1000));
        Assert.False(forgotten.HasReceived(call with { Stream = 8 }, sentAt: 2001));
    }

    [Fact]
    public void Relations_keep_their_stored_form()
    {
        const string Stored = """
            {"format":5,"relations":{"outgoing":[{"type":"t","id":"b","call":"c","json":"e30=","stream":5,"sequence":1}],"incoming":[{"stream":6,"sequence":2,"endedAt":0}],"forgottenUpTo":3,"subscriptions":[{"connectionId":"w~1","user":null,"ticket":4}]},"calls":[]}
            """;

        var record = RoomRecordJson.Read(Encoding.UTF8.GetBytes(Stored), out var receipts);

        Assert.Equal(Stored, Encoding.UTF8.GetString(RoomRecordJson.Write(record, receipts).Span));
        Assert.False(record.Expires);
    }

    private static RoomRelations RelationsOf(MemoryRoomStore store, string id) =>
        store.ReadAsync(new RoomKey("script", id), default).Result is { } stored ? RoomRecordJson.Read(stored.Json, out _).Relations : RoomRelations.None;

    private Run Append(string text) => _script.Step(room => room.Save(new Tally { Text = room.State.Text + text }));

    private Task<string> RunAsync(Action<ScriptRoom> step) => _room.CallAsync(_script.Step(step));

    private Task<string> TextOfAsync(IRoomRef room) => room.CallAsync(_script.Step((target, _) => Task.FromResult(target.State.Text)));

    private sealed class LaterClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + (2 * RetryDelay);
    }
}
