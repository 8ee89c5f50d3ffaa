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

    private async Task IncrementAsync(int rooms, int expected)
    {
        for (var room = 0; room < rooms; room++)
            Assert.Equal(expected, await _rooms[$"{room}"].CallAsync(new Increment()));
    }
}
