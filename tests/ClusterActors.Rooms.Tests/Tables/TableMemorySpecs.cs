using ClusterActors.Core.Hosting;
using ClusterActors.Testing;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

/// <summary>Rooms in a simulated container of 24 MiB, of which 4 MiB are the reserve.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class TableMemorySpecs
{
    private sealed class Container(Func<int> usedMiB, int limitMiB = 24) : IProcessMemory
    {
        private int _reads;

        public int Reads => Volatile.Read(ref _reads);

        public long Allocated => 0;

        public MemoryUse Read()
        {
            Interlocked.Increment(ref _reads);
            return new((long)usedMiB() << 20, (long)limitMiB << 20, "container");
        }

        public void Collect()
        {
        }
    }

    [Fact]
    public async Task A_room_whose_rows_do_not_fit_is_refused_before_they_are_read_and_can_be_deleted()
    {
        var store = await FilledAsync(rows: 120, "a");
        await using var shelf = new Shelf(store);
        shelf.Rooms.Runtime.Memory.Start(new Container(() => 1));
        var reads = 0;
        shelf.Rooms.Store.OnRead = read =>
        {
            Interlocked.Increment(ref reads);
            return read();
        };

        var failure = await Assert.ThrowsAsync<RoomException>(() => shelf.ReadAsync(room => room.Books.Count));

        Assert.Equal((RoomError.Overloaded, 1), (failure.Error, reads));
        Assert.Contains("The room's tables need 22 MiB of memory.", failure.Message, StringComparison.Ordinal);
        await shelf.Room.DeleteAsync();
        await shelf.SettleAsync();
        Assert.Empty(await shelf.SegmentsAsync());
    }

    [Fact]
    public async Task A_new_watch_of_a_room_whose_rows_do_not_fit_is_refused()
    {
        await using var shelf = new Shelf(await FilledAsync(rows: 120, "a"));
        shelf.Rooms.Runtime.Memory.Start(new Container(() => 1));
        await using var watch = shelf.Room.WatchAsync(new Browse(Step: 0)).Read();

        var failure = await Assert.ThrowsAsync<RoomException>(watch.NextAsync);

        Assert.Equal((RoomError.Overloaded, "overloaded"), (failure.Error, failure.Code));
    }

    [Fact]
    public async Task A_large_room_waits_until_an_idle_one_has_stopped_and_holds_up_no_small_one()
    {
        var store = await FilledAsync(rows: 40, "a", "b");
        await using var shelf = new Shelf(store);
        var hasStopped = false;
        await shelf.ReadAsync(room => room.Books.Count);
        var container = new Container(() => shelf.Rooms.Runtime.Types.IsLive(Shelf.Key) || !Volatile.Read(ref hasStopped) ? 14 : 1);
        shelf.Rooms.Runtime.Memory.Start(container);

        var large = shelf.ReadAsync(room => room.Books.Count, id: "b");
        await Eventually.HoldsAsync(() => container.Reads > 2, "the large room waits");
        await shelf.RunAsync(room => room.Notes.Put("a", "note"), id: "small");
        Assert.False(large.IsCompleted);
        Volatile.Write(ref hasStopped, true);

        Assert.Equal(40, await large);
    }

    [Fact]
    public async Task A_room_cannot_grow_beyond_what_its_worker_could_load_again()
    {
        await using var shelf = new Shelf();
        shelf.Rooms.Runtime.Memory.Start(new Container(() => 1));

        var failure = await Assert.ThrowsAsync<RoomException>(() => shelf.FillAsync(100, bytes: 60_000));

        Assert.Equal(RoomError.TooLarge, failure.Error);
        Assert.Contains("cannot exceed 3 MiB on a worker with 24 MiB", failure.Message, StringComparison.Ordinal);
        await shelf.Rooms.StopRoomsAsync();
        Assert.Equal(54, await shelf.ReadAsync(room => room.Books.Count));
    }

    [Fact]
    public async Task Large_tables_stop_growing_while_small_rooms_can_still_start()
    {
        await using var shelf = new Shelf();
        await shelf.FillAsync(10, bytes: 60_000);
        shelf.Rooms.Runtime.Memory.Start(new Container(() => 460, limitMiB: 600));

        var (failure, count) = ((Exception?)null, 0);
        while (failure is null && count < 100_000)
            failure = await Record.ExceptionAsync(() => shelf.RunAsync(room => room.Notes.Put($"{count++}", "note")));

        Assert.Equal(RoomError.Overloaded, Assert.IsType<RoomException>(failure).Error);
        await shelf.RunAsync(room => room.Books.Remove("0000"));
        await shelf.RunAsync(room => room.Notes.Put("a", "note"), id: "small");
    }

    private static async Task<MemoryRoomStore> FilledAsync(int rows, params string[] ids)
    {
        var store = new MemoryRoomStore();
        await using var shelf = new Shelf(store);
        foreach (var id in ids)
            await shelf.FillAsync(rows, bytes: 60_000, id);
        await shelf.SettleAsync();
        return store;
    }
}
