using System.Diagnostics;
using System.Diagnostics.Metrics;
using ClusterActors.Rooms.Time;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

public class RoomCallSpecs
{
    private sealed record Unhandled : IRoomCall<int>;

    [Room("unregistered")]
    private sealed class UnregisteredRoom : Room<int>
    {
        protected override int Initial() => 0;
    }

    [Fact]
    public async Task Calls_run_one_at_a_time_also_across_await()
    {
        await using var rooms = new RoomHarness();
        var step = rooms.Script.Step(async (room, _) =>
        {
            var before = room.State.Count;
            await Task.Yield();
            room.Save(new Tally { Count = before + 1 });
            return "";
        });

        await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => rooms.Room.CallAsync(step)));

        Assert.Equal(200, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Concurrent_call_loops_get_a_fair_share_of_the_threads()
    {
        await using var rooms = new RoomHarness();
        var (calls, total) = (new int[256], 0);
        await Task.WhenAll(calls.Select((_, loop) => rooms[$"{loop}"].CallAsync(new Count())));

        await Task.WhenAll(calls.Select((_, loop) => Task.Run(async () =>
        {
            for (; Interlocked.Increment(ref total) < 100 * calls.Length; calls[loop]++)
                await rooms[$"{loop}"].CallAsync(new Count());
        })));

        Assert.InRange(calls.Order().ElementAt(calls.Length / 2), 10, 200);
    }

    [Fact]
    public async Task Replies_and_messages_wait_for_the_write_and_queued_calls_share_the_next_one()
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(new Count());
        var gate = rooms.Store.HoldNextWrite();
        var first = rooms.RunAsync(room => room.Publish($"{room.Add()}"));
        await Eventually.HoldsAsync(() => rooms.Store.Writes >= 2, "the write has begun");
        var writes = rooms.Store.Writes;

        var others = Enumerable.Range(0, 50).Select(_ => rooms.Room.CallAsync(new Increment())).ToList();
        var read = rooms.RunAsync(room => rooms.Script.Events.Enqueue("read"));
        await Eventually.EqualsAsync(1, () => rooms.Script.CountOf("read"), "the later calls have run");

        Assert.DoesNotContain([first, read, .. others], (Task call) => call.IsCompleted);
        Assert.Empty(rooms.Published);
        gate.SetResult();
        Assert.Equal(Enumerable.Range(2, 50), await Task.WhenAll(others));
        Assert.Equal(["1"], rooms.Published);

        // A resend that crosses a reply on a slow machine may add a write.
        Assert.InRange(rooms.Store.Writes - writes, 1, 2);
    }

    [Fact]
    public async Task A_call_that_only_reads_costs_no_write()
    {
        // The clock stands still, so no call is sent again. A room would store the reply to that.
        await using var rooms = new RoomHarness(services: services => new Script().AddTo(services.AddSingleton(new RoomClock(new FakeTimeProvider()))));
        await rooms.Room.CallAsync(new Increment());
        var writes = rooms.Store.Writes;

        Assert.Equal(1, await rooms.Room.CallAsync(new Count()));

        Assert.Equal(writes, rooms.Store.Writes);
    }

    [Fact]
    public async Task A_call_that_throws_saves_and_publishes_nothing()
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(new Increment());

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.RunAsync(room =>
        {
            room.State.Count = 99;
            room.Save(room.State);
            room.Alarms.Set("never", TimeSpan.Zero);
            room.Timers.Start("never", TimeSpan.Zero);
            room.Publish("never");
            throw new FormatException("bad bid");
        }));

        Assert.Equal((RoomError.Failed, false, "System.FormatException"), (failure.Error, failure.MayHaveHappened, failure.ExceptionType));
        Assert.Equal("The call Run to script/a failed. The room threw FormatException: bad bid. It has saved nothing.", failure.Message);
        Assert.Equal(1, await rooms.Room.CallAsync(new Count()));
        Assert.Empty(rooms.Published);
        Assert.Equal(["start", "increment"], rooms.Script.Events);
        Assert.Equal(["call"], rooms.Failures);
    }

    [Fact]
    public async Task A_failed_start_fails_the_call_and_the_next_call_starts_again()
    {
        await using var rooms = new RoomHarness();
        rooms.Script.OnStart = _ => throw new IOException("no catalog");

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallAsync(new Increment()));
        await rooms.StopRoomsAsync();
        rooms.Script.OnStart = _ => Task.CompletedTask;

        Assert.Contains("The room cannot start. The room threw IOException: no catalog", failure.Message, StringComparison.Ordinal);
        Assert.Equal(1, await rooms.Room.CallAsync(new Increment()));
    }

    [Fact]
    public async Task An_idle_room_stops_and_starts_again_with_its_state()
    {
        await using var rooms = new RoomHarness(options: options => options.IdleTimeout = TimeSpan.FromMilliseconds(100)).WithKeeper();
        await rooms.RunAsync(room => room.Timers.Start("tick", TimeSpan.FromDays(1)));
        await rooms.Room.CallAsync(new Increment());

        await Eventually.HoldsAsync(() => rooms.Script.Events.Last() == "dispose", "the room has stopped");

        Assert.Empty(rooms.Runtime.Types.LiveRooms);
        Assert.Equal(2, await rooms.Room.CallAsync(new Increment()));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Deletion_removes_state_alarms_and_the_object(bool fromInside)
    {
        await using var rooms = new RoomHarness();
        await rooms.RunAsync(room => room.Alarms.Set($"{room.Add()}", TimeSpan.FromDays(1)));

        await (fromInside ? rooms.RunAsync(room => room.Delete()) : rooms.Room.DeleteAsync());

        Assert.Null(await rooms.Runtime.Operations.InspectAsync(RoomHarness.Key, default));
        Assert.Equal(0, await rooms.Room.CallAsync(new Count()));
        Assert.Equal(["start", "dispose", "start"], rooms.Script.Events);
        await Eventually.HoldsAsync(() => ((Testing.MemoryRoomStore)rooms.Store.Inner).Alarms.Count == 0, "the index is empty");
    }

    [Fact]
    public async Task A_call_cycle_fails_with_its_path_in_the_error()
    {
        await using var rooms = new RoomHarness();
        var back = rooms.Script.Step((room, cancel) => room.Other("a").CallAsync(new Run("unreachable"), cancel));
        var forth = rooms.Script.Step(async (room, cancel) =>
        {
            await Task.Yield();
            return await room.Other("c").CallAsync(back, cancel);
        });

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.RunAsync((room, cancel) => room.Other("b").CallAsync(forth, cancel)));

        Assert.Contains("script/a -> script/b -> script/c -> script/a", failure.Message, StringComparison.Ordinal);
        Assert.Equal("1", await rooms.RunAsync(async (room, cancel) => $"{await room.Other("b").CallAsync(new Increment(), cancel)}"));
    }

    [Fact]
    public async Task A_room_can_be_called_back_after_a_call_that_it_has_not_awaited()
    {
        await using var rooms = new RoomHarness();
        var (returned, calls) = (RoomHarness.Gate(), new List<Task<string>>());
        var back = rooms.Script.Step(async (room, cancel) =>
        {
            await returned.Task;
            return $"{await room.Other("a").CallAsync(new Increment(), cancel)}";
        });

        await rooms.RunAsync(room => calls.Add(room.Other("b").CallAsync(back)));
        returned.SetResult();

        Assert.Equal("1", await calls[0]);
    }

    [Fact]
    public async Task A_room_that_awaits_a_call_to_itself_is_a_cycle()
    {
        await using var rooms = new RoomHarness();

        var outcome = await rooms.RunAsync(async (room, cancel) =>
        {
            await Task.Yield();
            return $"{(await Assert.ThrowsAsync<RoomException>(() => room.Other("a").CallAsync(new Increment(), cancel))).Error}";
        });

        Assert.Equal(("Cycle", 0), (outcome, await rooms.Room.CallAsync(new Count())));
    }

    [Fact]
    public async Task A_background_task_can_call_its_room_while_the_call_that_started_it_is_running()
    {
        await using var rooms = new RoomHarness();
        var (sent, calls) = (RoomHarness.Gate(), new List<Task>());
        var back = rooms.Script.Step(async (room, cancel) => $"{await room.Other("a").CallAsync(new Increment(), cancel)}");

        await rooms.RunAsync(async (room, cancel) =>
        {
            _ = Task.Run(() =>
            {
                calls.AddRange([room.Other("a").CallAsync(new Increment()), room.Other("b").CallAsync(back)]);
                sent.SetResult();
            }, CancellationToken.None);
            await sent.Task;

            // Longer than a real cycle lasts.
            await Task.Delay(1300, cancel);
            return "";
        });

        await Task.WhenAll(calls);
        Assert.Equal(2, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    public async Task A_cycle_through_the_start_of_a_room_is_found()
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(new Count());
        rooms.Script.OnStart = room => room.Other("a").CallAsync(new Count());

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.RunAsync(async (room, cancel) => $"{await room.Other("b").CallAsync(new Count(), cancel)}"));

        Assert.Contains("script/a -> script/b -> script/a", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_call_to_another_room_waits_for_the_saves_of_earlier_calls()
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(new Count());
        var gate = rooms.Store.HoldNextWrite();
        var save = rooms.Room.CallAsync(new Increment());
        await Eventually.HoldsAsync(() => rooms.Store.Writes >= 2, "the write has begun");

        var nested = rooms.RunAsync(async (room, cancel) =>
        {
            var call = room.Other("b").CallAsync(rooms.Script.Step((_, _) => Task.FromResult($"{gate.Task.IsCompleted}")), cancel);
            rooms.Script.Events.Enqueue("sent");
            return await call;
        });
        await Eventually.EqualsAsync(1, () => rooms.Script.CountOf("sent"), "the call is made");
        await rooms["c"].CallAsync(new Count());
        Assert.False(rooms.Runtime.Types.IsLive(new RoomKey("script", "b")));
        gate.SetResult();

        Assert.Equal(("True", 1), (await nested, await save));
    }

    [Fact]
    public async Task A_full_mailbox_refuses_local_and_remote_calls_immediately()
    {
        await using var rooms = new RoomHarness(options: options => options.MailboxSize = 2);
        await using var remote = new RoomHarness(route: _ => rooms.Router);
        var gate = RoomHarness.Gate();
        var running = rooms.RunAsync(async (_, _) =>
        {
            rooms.Script.Events.Enqueue("running");
            await gate.Task;
            return "";
        });
        await Eventually.EqualsAsync(1, () => rooms.Script.CountOf("running"), "the room is busy");
        Task[] queued = [rooms.Room.CallAsync(new Increment()), rooms.Room.CallAsync(new Increment())];

        foreach (var caller in new[] { rooms, remote })
        {
            var failure = await Assert.ThrowsAsync<RoomException>(() => caller.Room.CallAsync(new Increment()));
            Assert.Equal((RoomError.Overloaded, false), (failure.Error, failure.MayHaveHappened));
        }

        gate.SetResult();
        await Task.WhenAll([running, .. queued]);
        Assert.Equal(2, await remote.Room.CallAsync(new Count()));
    }

    [Fact]
    public async Task Oversized_calls_replies_states_and_messages_are_refused()
    {
        await using var rooms = new RoomHarness(options: options => (options.MaxCallBytes, options.MaxStateBytes) = (100, 200));
        var large = new string('x', 1001);

        await RefusedAsync(RoomError.TooLarge, "MaxCallBytes is 100", rooms.Room.CallAsync(new Run("", large)));
        await RefusedAsync(RoomError.TooLarge, "The reply has 1004 bytes", rooms.RunAsync((room, _) => Task.FromResult(large + room.Add())));
        await RefusedAsync(RoomError.TooLarge, "MaxStateBytes is 200", rooms.RunAsync(room => room.Save(new Tally { Count = 5, Text = large })));
        await RefusedAsync(RoomError.Failed, "The message has 1001 bytes", rooms.RunAsync(room => room.Publish(large)));
        Assert.Equal(0, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    public async Task Unknown_types_and_calls_are_refused_by_the_caller_and_by_the_room()
    {
        await using var rooms = new RoomHarness();
        await using var newerType = new RoomHarness(route: _ => new Relay(request => rooms.Router.Send(request with { Room = new RoomKey("newer", "a") })));
        await using var newerCall = new RoomHarness(route: _ => Relay.Changing(rooms.Router, wire => wire with { Call = "System.Diagnostics.Process" }));
        await using var badJson = new RoomHarness(route: _ => Relay.Changing(rooms.Router, wire => wire with { Payload = "null"u8.ToArray() }));

        Assert.Contains("AddRoom<UnregisteredRoom>()", Assert.Throws<RoomException>(() => rooms.Runtime.Get<UnregisteredRoom>("a")).Message, StringComparison.Ordinal);
        await RefusedAsync(RoomError.Unknown, "does not handle Unhandled", rooms.Room.CallAsync(new Unhandled()));
        await RefusedAsync(RoomError.Unknown, "not registered on the room's worker", newerType.Room.CallAsync(new Count()));
        await RefusedAsync(RoomError.Unknown, "does not handle this call", newerCall.Room.CallAsync(new Count()));
        await RefusedAsync(RoomError.Failed, "The call Count is null", badJson.Room.CallAsync(new Count()));
    }

    [Fact]
    public async Task Invalid_ids_are_refused()
    {
        await using var rooms = new RoomHarness();

        Assert.All(["", "a\nb", "\0", "\ud800", new string('a', 257), new string('é', 129)], id => Assert.Throws<ArgumentException>(() => rooms[id]));
        Assert.All(["a/b {c} %", "😀", new string('é', 128)], id => Assert.InRange(System.Text.Encoding.UTF8.GetByteCount(rooms[id].Group), 1, 128));
    }

    [Fact]
    public async Task A_room_cannot_save_after_its_call_has_completed()
    {
        await using var rooms = new RoomHarness();
        var gate = RoomHarness.Gate();
        Task? late = null;
        await rooms.RunAsync(room => late = gate.Task.ContinueWith(_ => room.Add(), TaskScheduler.Default));

        gate.SetResult();

        await Assert.ThrowsAsync<InvalidOperationException>(() => late!);
        Assert.Equal(0, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    public async Task Calls_are_measured_and_continue_the_callers_trace()
    {
        await using var rooms = new RoomHarness();
        var values = new System.Collections.Concurrent.ConcurrentDictionary<string, double>();
        using var meters = new MeterListener { InstrumentPublished = (instrument, listener) => Enable(instrument, listener, rooms.System) };
        meters.SetMeasurementEventCallback<long>((instrument, value, _, _) => values[instrument.Name] = value);
        meters.SetMeasurementEventCallback<double>((instrument, value, _, _) => values[instrument.Name] = value);
        meters.Start();
        using var caller = new Activity("caller").Start();
        using var traces = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "ClusterActors.Rooms",
            Sample = (ref options) => options.TraceId == caller.TraceId ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
        };
        ActivitySource.AddActivityListener(traces);

        Assert.Equal(caller.Id, await rooms.RunAsync((_, _) => Task.FromResult(Activity.Current!.ParentId!)));
        await Assert.ThrowsAsync<RoomException>(() => rooms.RunAsync(_ => throw new FormatException()));
        meters.RecordObservableInstruments();

        Assert.Equal([1, 2, 1, 1], "live calls failures call.errors".Split(' ').Select(name => values[$"clusteractors.rooms.{name}"]));
        Assert.True(values["clusteractors.rooms.call.duration"] > 0);

        static void Enable(Instrument instrument, MeterListener listener, object scope)
        {
            if (instrument.Meter.Scope == scope)
                listener.EnableMeasurementEvents(instrument);
        }
    }

    private static async Task RefusedAsync(RoomError error, string text, Task call)
    {
        var failure = await Assert.ThrowsAsync<RoomException>(() => call);
        Assert.Contains(text, failure.Message, StringComparison.Ordinal);
        Assert.Equal((error, false), (failure.Error, failure.MayHaveHappened));
    }
}
