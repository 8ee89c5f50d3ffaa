using System.Text;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Operations;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>Rooms whose code hangs, blocks or is gone, or whose state cannot be read.</summary>
public sealed class StuckRoomSpecs : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly ManualResetEventSlim _released = new();
    private readonly Script _script = new();
    private readonly FakeTimeProvider _clock = new();
    private readonly MemoryRoomStore _store = new();

    public void Dispose()
    {
        _released.Set();
        _released.Dispose();
    }

    [Fact]
    public async Task A_call_that_blocks_its_thread_is_cancelled_and_reported()
    {
        await using var rooms = Harness();
        await rooms.Room.CallAsync(new Count());
        await using var caller = new RoomHarness(route: _ => new Relay(request =>
        {
            // After a stall, the room refuses an expired attempt without running it. So each has a new deadline, until one has run.
            var start = rooms.Failures.Contains("call") ? request.SentAt : TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
            rooms.Router.Send(request with { Deadline = start + 200 });
        }));

        _ = caller.Room.CallAsync(_script.Step((room, cancel) =>
        {
            room.Add();
            _released.Wait(cancel);
            return Task.FromResult("");
        }));

        await Eventually.HoldsAsync(() => rooms.Failures.Contains("call"), "the call is cancelled");
        Assert.Equal(0, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_alarm_that_blocks_for_ever_is_abandoned_and_retried_after_a_delay()
    {
        await using var rooms = Harness(options => options.CallTimeout = Second);
        await using var caller = new RoomHarness(route: _ => rooms.Router);
        _script.OnDue = (room, _) =>
        {
            if (_script.CountOf("alarm close") == 1)
                _released.Wait();
            room.Add();
        };
        await caller.Room.CallAsync(_script.Step(room => room.Alarms.Set("close", TimeSpan.Zero)));

        Assert.Equal(0, await caller.Room.CallAsync(new Count()));
        Assert.Equal(_clock.GetUtcNow() + Second, (await rooms.Runtime.Operations.InspectAsync(RoomHarness.Key, default))!.Alarms["close"]);
        _released.Set();
        _clock.Advance(Second);

        await Eventually.EqualsAsync(2, () => _script.CountOf("alarm close"), "the alarm is retried");
        Assert.Equal((1, 2), (await caller.Room.CallAsync(new Count()), _script.CountOf("start")));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_room_whose_disposal_blocks_still_stops_and_starts_again()
    {
        await using var rooms = Harness();
        _script.OnDispose = _released.Wait;
        await rooms.Room.CallAsync(new Increment());

        await rooms.StopRoomsAsync();

        _script.OnDispose = () => { };
        Assert.Equal(2, await rooms.Room.CallAsync(new Increment()));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Hanging_alarms_do_not_block_other_alarms_and_stay_in_the_index()
    {
        // More rooms than the 16 scanners wake concurrently.
        const int Hanging = 1300;
        await using (var before = Harness())
        {
            var hang = _script.Step(room => room.Alarms.Set("hang", Second));
            await Task.WhenAll(Enumerable.Range(0, Hanging).Select(id => before[$"{id}"].CallAsync(hang)));
            var close = _script.Step(room => room.Alarms.Set("close", 2 * Second));
            await Task.WhenAll(Enumerable.Range(0, 20).Select(id => before[$"other-{id}"].CallAsync(close)));
        }

        _script.BeforeDue = (what, cancel) => what == "alarm hang" ? Task.Delay(Timeout.Infinite, cancel) : Task.CompletedTask;
        _clock.Advance(3 * Second);
        await using var rooms = Harness(options => options.CallTimeout = TimeSpan.FromMinutes(10)).WithKeeper();

        await Eventually.EqualsAsync(20, () => _script.CountOf("alarm close"), "the other alarms");
        var now = _clock.GetUtcNow().ToUnixTimeMilliseconds();
        await Eventually.HoldsAsync(() => _store.Alarms is { Count: Hanging } entries && entries.All(entry => entry.Due > now), "each hanging alarm has a later entry");
    }

    [Theory]
    [InlineData("""{"format":1,"state":{"count":"many"},"alarms":{"close":[1,0]}}""")]
    [InlineData("""{"format":1,"sta""")]
    public async Task A_room_that_cannot_be_read_can_be_deleted(string json)
    {
        await using var rooms = Harness();
        await _store.TryWriteAsync(RoomHarness.Key, Encoding.UTF8.GetBytes(json), null, null, default);
        await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallAsync(new Count()));

        await rooms.Room.DeleteAsync();

        Assert.Empty(_script.Events);
        Assert.Equal(1, await rooms.Room.CallAsync(new Increment()));
    }

    [Fact]
    public async Task An_operator_deletes_a_room_ahead_of_its_blocked_alarm()
    {
        await using var rooms = Harness();
        _script.OnDue = (_, _) => _released.Wait();
        await rooms.RunAsync(room => room.Alarms.Set($"{room.Add()}", TimeSpan.Zero));
        await Eventually.EqualsAsync(1, () => _script.CountOf("alarm 1"), "the alarm blocks");

        Assert.Equal(new DeletedRooms(1), await RoomDeletion.RunAsync(rooms.Runtime.Operations, new RoomsRequest { Type = "script", Id = "a" }));

        Assert.Equal(0, await rooms.Room.CallAsync(new Count()));
    }

    [Theory]
    [InlineData("script")]
    [InlineData("gone")]
    public async Task An_operator_deletes_all_rooms_of_a_type_without_starting_them(string type)
    {
        var kept = new RoomKey($"{type}2", "1");
        await _store.TryWriteAsync(kept, """{"format":1,"state":1}"""u8.ToArray(), null, null, default);
        for (var id = 1; id <= 150; id++)
        {
            var room = new RoomKey(type, $"{id}");
            await _store.TryWriteAsync(room, Encoding.UTF8.GetBytes($$"""{"format":1,"state":{},"alarms":{"close":[1,0]},"indexed":[1,{{16 * id}}]}"""), null, null, default);
            await _store.AddAlarmAsync(new AlarmEntry(0, Due: 1, Token: 16 * id, room), default);
        }

        await using var rooms = Harness();

        var first = await RoomDeletion.RunAsync(rooms.Runtime.Operations, new RoomsRequest { Type = type });
        var second = await RoomDeletion.RunAsync(rooms.Runtime.Operations, new RoomsRequest { Type = type, After = first.Next });

        Assert.Equal((100, new DeletedRooms(50)), (first.Count, second));
        Assert.Empty(_script.Events);
        Assert.Null(await rooms.Runtime.Operations.InspectAsync(new RoomKey(type, "7"), default));
        Assert.NotNull(await rooms.Runtime.Operations.InspectAsync(kept, default));
        await Eventually.EqualsAsync(0, () => _store.Alarms.Count, "index entries");
    }

    private RoomHarness Harness(Action<RoomOptions>? options = null) => new(_store, options, _clock, script: _script);
}

/// <summary>It blocks the process's thread pool, so it runs alone.</summary>
[CollectionDefinition(nameof(BlockedPoolSpecs), DisableParallelization = true)]
[Collection(nameof(BlockedPoolSpecs))]
public sealed class BlockedPoolSpecs
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task Rooms_that_block_all_pool_threads_do_not_starve_other_rooms()
    {
        // The pool adds at most two threads a second by itself, which is too slow for the deadline of the calls.
        ThreadPool.GetMinThreads(out var minimum, out _);
        var blocking = Math.Max(ThreadPool.ThreadCount, minimum) + 300;
        await using var rooms = new RoomHarness();
        using var stop = new CancellationTokenSource();
        var blocked = 0;
        new ThreadPoolGuard(rooms.Runtime.Context, rooms.Runtime.Jobs.LeaseBound).Start(stop.Token);
        var block = rooms.Script.Step(_ =>
        {
            Interlocked.Increment(ref blocked);
            stop.Token.WaitHandle.WaitOne();
        });
        try
        {
            var calls = Enumerable.Range(0, blocking).Select(id => rooms[$"{id}"].CallAsync(block)).ToList();
            await Eventually.EqualsAsync(blocking, () => Volatile.Read(ref blocked), "blocked rooms");

            Assert.Equal(1, await rooms.Room.CallAsync(new Increment()));
            Assert.DoesNotContain(calls, call => call.IsCompleted);
        }
        finally
        {
            await stop.CancelAsync();
        }
    }
}
