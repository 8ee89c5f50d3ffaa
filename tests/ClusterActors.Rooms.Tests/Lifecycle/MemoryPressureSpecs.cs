using System.Diagnostics.CodeAnalysis;
using ClusterActors.Core.Hosting;
using ClusterActors.Rooms.Memory;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

/// <summary>Rooms in a simulated container of 600 MiB, of which 100 MiB are the reserve.</summary>
[SuppressMessage("Design", "CA1001", Justification = "xUnit disposes of it through IAsyncLifetime.")]
public sealed class MemoryPressureSpecs : IAsyncLifetime
{
    /// <summary>The object of each room takes 10 MiB.</summary>
    private sealed class Container(Script script) : IProcessMemory
    {
        private int _collections;
        private long _allocated;

        public int OtherMiB { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public int GarbageMiB { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public int Collections => Volatile.Read(ref _collections);

        public long Allocated => Volatile.Read(ref _allocated) + (script.CountOf("start") * 10 * MiB);

        public void Allocate(int mebibytes)
        {
            OtherMiB += mebibytes;
            Interlocked.Add(ref _allocated, mebibytes * MiB);
        }

        public MemoryUse Read() => Use(OtherMiB + GarbageMiB + (10 * (script.CountOf("start") - script.CountOf("dispose"))));

        public void Collect()
        {
            GarbageMiB = 0;
            Interlocked.Increment(ref _collections);
        }
    }

    private const long MiB = 1 << 20;

    private readonly RoomHarness _rooms = new();
    private readonly Container _memory;

    public MemoryPressureSpecs()
    {
        _memory = new Container(_rooms.Script);
        _rooms.Runtime.Memory.Start(_memory);
    }

    private IEnumerable<string> Live => _rooms.Runtime.Types.LiveRooms.Select(room => room.Id);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _rooms.DisposeAsync();

    [Fact]
    public async Task With_memory_to_spare_nothing_is_collected_or_stopped()
    {
        await IncrementAsync(40, expected: 1);

        Assert.Equal((40, 0), (Live.Count(), _memory.Collections));
    }

    [Fact]
    public async Task Garbage_is_collected_before_any_room_is_stopped()
    {
        await IncrementAsync(10, expected: 1);

        _memory.GarbageMiB = 450;
        await Eventually.HoldsAsync(() => _memory.Collections > 0, "the garbage is collected");

        await IncrementAsync(10, expected: 2);
        Assert.Equal(10, _rooms.Script.CountOf("start"));
    }

    [Fact]
    public async Task More_rooms_than_fit_are_served_by_stopping_the_idle_ones_but_not_one_with_a_job()
    {
        _rooms.Script.OnJob = (_, cancel) => Task.Delay(Timeout.Infinite, cancel);
        await _rooms.RunAsync(room => room.Jobs.Start("long", new Work()));

        await IncrementAsync(80, expected: 1);

        Assert.InRange(Live.Count(), 2, 51);
        Assert.DoesNotContain("0", Live);
        await IncrementAsync(80, expected: 2);
        Assert.Contains(RoomHarness.Key.Id, Live);
        Assert.Equal(1, _rooms.Script.CountOf("job long 1"));
        Assert.Empty(_rooms.Failures);
    }

    [Fact]
    public async Task Only_as_many_rooms_load_at_a_time_as_there_is_memory_for()
    {
        var gate = RoomHarness.Gate();
        _rooms.Store.OnWrite = async write =>
        {
            await gate.Task;
            return await write();
        };

        // 500 MiB are spare, and a load may need 2.
        var calls = Enumerable.Range(0, 260).Select(room => _rooms[$"{room}"].CallAsync(new Count())).ToList();

        await Eventually.HoldsAsync(() => Live.Count() == 260 && _rooms.Store.Writes >= 250, "all rooms are loading or waiting");
        await _rooms.FinishMessagesAsync();
        Assert.Equal(250, _rooms.Store.Writes);
        _rooms.Runtime.Memory.Dispose();
        gate.SetResult();
        Assert.All(await Task.WhenAll(calls), count => Assert.Equal(0, count));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task When_nothing_can_be_stopped_new_work_is_refused_until_there_is_memory_again()
    {
        _rooms.Script.OnJob = (_, cancel) => Task.Delay(Timeout.Infinite, cancel);
        await _rooms.RunAsync(room => room.Jobs.Start("long", new Work()));

        _memory.Allocate(500);

        var refused = await Assert.ThrowsAsync<RoomException>(() => _rooms["new"].CallAsync(new Increment()));
        Assert.Equal((RoomError.Overloaded, false), (refused.Error, refused.MayHaveHappened));
        Assert.Contains("510 of the container's 600 MiB are in use", refused.Message, StringComparison.Ordinal);
        Assert.Equal(["admit"], _rooms.Failures);
        Assert.Equal(1, await _rooms.Room.CallAsync(new Increment()));

        _memory.Allocate(60);

        await Eventually.HoldsAsync(() => _rooms.Runtime.Memory.CheckCall() is not null, "half of the reserve is in use");
        Assert.Equal(RoomError.Overloaded, (await Assert.ThrowsAsync<RoomException>(() => _rooms.Room.CallAsync(new Increment()))).Error);

        _memory.OtherMiB = 0;

        await Eventually.HoldsAsync(() => !_rooms.Runtime.Memory.IsExhausted, "the worker has recovered");
        Assert.Equal((1, 2), (await _rooms["new"].CallAsync(new Increment()), await _rooms.Room.CallAsync(new Increment())));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_worker_that_is_full_refuses_new_watches_and_still_starts_rooms_and_serves_the_old_watches()
    {
        await using var old = _rooms.Room.WatchAsync<Tally>().Read();
        await old.NextAsync();

        // 20 MiB are spare, and watches must leave 25.
        _memory.Allocate(470);

        var view = await Assert.ThrowsAsync<RoomException>(async () => await _rooms.Room.WatchAsync<Tally>().FirstAsync());
        var history = await Assert.ThrowsAsync<RoomException>(() => _rooms.Room.WatchHistoryAsync<long>().FirstAsync().AsTask().WaitAsync(Eventually.Limit));
        var read = await Assert.ThrowsAsync<RoomException>(() => _rooms.Room.ReadHistoryAsync<long>());
        Assert.All([view, history, read], refusal => Assert.Equal((RoomError.Overloaded, "overloaded"), (refusal.Error, refusal.Code)));
        Assert.Equal(["admit", "admit", "admit"], _rooms.Failures);
        Assert.Equal((1, 1), (await _rooms["new"].CallAsync(new Increment()), await _rooms.Room.CallAsync(new Increment())));
        Assert.Equal(1, (await old.NextAsync()).Count);
        Assert.Equal("0", await _rooms.RunAsync(async (room, cancel) => $"{(await room.Other("b").ReadHistoryAsync<long>(cancellation: cancel)).Count}"));

        (_memory.GarbageMiB, _memory.OtherMiB) = (480, 0);

        await Eventually.HoldsAsync(
            async () => await Record.ExceptionAsync(async () => await _rooms.Room.WatchAsync<Tally>().FirstAsync()) is null, () => "a watch starts");
    }

    [Fact]
    public async Task A_watch_of_a_further_room_is_refused_while_the_polls_would_leave_too_few_slots_for_calls()
    {
        _rooms.Runtime.Feeds.MaxRooms = 1;
        await using var first = _rooms.Room.WatchAsync<Tally>().Read();
        await first.NextAsync();

        var refusal = await Assert.ThrowsAsync<RoomException>(async () => await _rooms["other"].WatchAsync<Tally>().FirstAsync());

        Assert.Equal((RoomError.Overloaded, "overloaded"), (refusal.Error, refusal.Code));
        Assert.Equal(0, (await _rooms.Room.WatchAsync<Tally>("ann").FirstAsync()).Count);
    }

    [Theory]
    [InlineData(464, 0, 40)]
    [InlineData(0, 464, null)]
    public async Task A_read_that_outgrows_the_spare_memory_is_whole_after_a_collection_or_refused(int garbageMiB, int otherMiB, int? entries)
    {
        for (var call = 0; call < 8; call++)
            await HistoryEditSpecs.AppendTextsAsync(_rooms, count: 5, size: 20_000);

        // Beside the room, this leaves one MiB for reads.
        (_memory.GarbageMiB, _memory.OtherMiB) = (garbageMiB, otherMiB);
        await SampledAsync();
        var read = _rooms.Room.ReadHistoryAsync<string>().WaitAsync(Eventually.Limit);

        if (entries is null)
            Assert.Equal(RoomError.Overloaded, (await Assert.ThrowsAsync<RoomException>(() => read)).Error);
        else
            Assert.Equal(entries, (await read).Count);
        Assert.NotEqual(0, _memory.Collections);
        Assert.Equal([40, 39], (await _rooms.Room.ReadHistoryAsync<string>(limit: 2)).Select(entry => entry.Number));
    }

    [Fact]
    public async Task A_watch_waits_for_the_garbage_to_be_collected()
    {
        _memory.GarbageMiB = 480;
        await SampledAsync();

        Assert.Equal(0, (await _rooms.Room.WatchAsync<Tally>().FirstAsync()).Count);

        Assert.Equal(1, _memory.Collections);
    }

    [Fact]
    public async Task A_room_is_refused_at_once_if_little_is_spare_and_the_waiting_ones_have_their_share_of_the_reserve()
    {
        _memory.Allocate(495);
        await SampledAsync();

        // Two rooms can load, and 25 MiB are for waiters of 8 KiB.
        var starts = Enumerable.Range(0, 4000).Select(_ => _rooms.Runtime.Memory.AdmitAsync().AsTask()).ToList();

        Assert.Equal(2 + 3200, starts.FindIndex(start => start is { IsCompletedSuccessfully: true, Result: null }));
    }

    [Fact]
    public void One_stall_or_a_few_quick_collections_do_not_exhaust_the_memory()
    {
        Assert.False(After(0, 60_000).IsExhausted);
        Assert.False(After(0, 100, 200, 300, 400).IsExhausted);
        Assert.True(After(0, 1000, 2000, 3000).IsExhausted);
        Assert.False(After(0, 1000, 2000, 3000).AfterSample(Use(490)).IsExhausted);

        static MemoryPressure After(params long[] times) =>
            times.Aggregate(MemoryPressure.None, (state, now) => state.AfterCollection(Use(510), now, duration: 10, stopsRooms: false));
    }

    [Theory]
    [InlineData(true, 1200)]
    [InlineData(false, 2000)]
    public void The_next_collection_waits_longer_if_it_has_nothing_to_free(bool stopsRooms, long next)
    {
        var state = MemoryPressure.None.AfterCollection(Use(510), now: 1000, duration: 100, stopsRooms);

        Assert.Equal((false, true), (state.ShouldCollect(Use(510), next - 1), state.ShouldCollect(Use(510), next)));
    }

    private static MemoryUse Use(long mebibytes) => new(mebibytes * MiB, 600 * MiB, "container");

    private Task SampledAsync() =>
        Eventually.HoldsAsync(() => _rooms.Runtime.Memory.Problem.Contains(_memory.Read().ToString(), StringComparison.Ordinal), "the guard has a sample");

    private async Task IncrementAsync(int rooms, int expected)
    {
        for (var room = 0; room < rooms; room++)
            Assert.Equal(expected, await _rooms[$"{room}"].CallAsync(new Increment()));
    }
}
