using ClusterActors.Rooms.Dispatch;
using ClusterActors.Rooms.Storage;
using ClusterActors.Testing;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

/// <summary>Running rooms after their store has lost acknowledged writes (R18).</summary>
public class StaleRoomsSpecs
{
    private readonly Replicated _server = new();

    [Fact]
    public async Task Only_the_rooms_whose_saves_are_lost_start_again_and_each_is_reported()
    {
        await using var rooms = new RoomHarness(_server.Primary);
        var stale = new StaleRooms(rooms.Runtime.Context);
        await Task.WhenAll(rooms["intact"].CallAsync(new Increment()), rooms["behind"].CallAsync(new Increment()));
        await stale.StopLostAsync(_server, default);
        var intact = rooms.Runtime.Types.Find("script")!.Live["intact"];
        var replicated = (await _server.ReadAsync(new RoomKey("script", "behind"), default))!;
        await Task.WhenAll(rooms["behind"].CallAsync(new Increment()), rooms["new"].CallAsync(new Increment()));

        await _server.LoseAsync("behind", replicated);
        await _server.LoseAsync("new", replicated: null);
        await stale.StopLostAsync(_server, default);

        Assert.Equal((1, 1, 0), (await CountAsync("intact"), await CountAsync("behind"), await CountAsync("new")));
        Assert.Same(intact, rooms.Runtime.Types.Find("script")!.Live["intact"]);
        Assert.Equal(["recheck", "recheck"], rooms.Failures);

        Task<int> CountAsync(string id) => rooms[id].CallAsync(new Count());
    }

    [Fact]
    public async Task A_check_that_has_failed_is_repeated_and_one_that_has_succeeded_is_not()
    {
        await using var rooms = new RoomHarness(_server.Primary);
        var stale = new StaleRooms(rooms.Runtime.Context);
        await rooms.Room.CallAsync(new Increment());
        await _server.LoseAsync(RoomHarness.Key.Id, replicated: null);

        rooms.Store.Outage = new IOException("The database is down.");
        await Assert.ThrowsAsync<IOException>(() => stale.StopLostAsync(_server, default));
        rooms.Store.Outage = null;
        await stale.StopLostAsync(_server, default);
        Assert.Equal(["recheck"], rooms.Failures);

        await rooms.Room.CallAsync(new Increment());
        rooms.Store.Outage = new IOException("No record may be read.");
        await stale.StopLostAsync(_server, default);
    }

    [Fact]
    public async Task A_room_that_has_loaded_a_lost_record_starts_again()
    {
        await using var rooms = new RoomHarness(_server.Primary);
        await rooms.Room.CallAsync(new Increment());
        await rooms.StopRoomsAsync();
        var (fenced, reply) = (RoomHarness.Gate(), RoomHarness.Gate());
        rooms.Store.OnNextWrite(async write =>
        {
            var version = await write();
            fenced.SetResult();
            await reply.Task;
            return version;
        });
        var call = rooms.Room.CallAsync(new Count());
        await fenced.Task.WaitAsync(Eventually.Limit);

        await _server.LoseAsync(RoomHarness.Key.Id, replicated: null);
        var check = new StaleRooms(rooms.Runtime.Context).StopLostAsync(_server, default);
        reply.SetResult();
        await Task.WhenAll(call, check);

        Assert.Equal(0, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    public async Task A_room_whose_lost_write_was_in_flight_during_the_check_starts_again()
    {
        await using var rooms = new RoomHarness(_server);
        await rooms.Room.CallAsync(new Count());
        var (written, reply) = (RoomHarness.Gate(), RoomHarness.Gate());
        var replicated = (await _server.ReadAsync(RoomHarness.Key, default))!;
        rooms.Store.OnNextWrite(async write =>
        {
            var version = await write();
            written.SetResult();
            await reply.Task;
            return version;
        });
        var call = rooms.Room.CallAsync(new Increment());
        await written.Task.WaitAsync(Eventually.Limit);

        await _server.LoseAsync(RoomHarness.Key.Id, replicated);
        var reads = _server.Reads;
        var check = new StaleRooms(rooms.Runtime.Context).StopLostAsync(_server, default);
        await Eventually.HoldsAsync(() => _server.Reads > reads, "the check has read the record");
        reply.SetResult();
        await Task.WhenAll(call, check);

        Assert.Equal(0, await rooms.Room.CallAsync(new Count()));
    }

    private sealed class Replicated : IFailoverRoomStore
    {
        private int _failovers;
        private int _reads;

        public int Reads => Volatile.Read(ref _reads);

        public MemoryRoomStore Primary { get; } = new();

        public async Task LoseAsync(string id, StoredRoom? replicated)
        {
            var key = new RoomKey("script", id);
            var lost = (await ReadAsync(key, default))!;
            await TryWriteAsync(key, (replicated ?? lost).Json, lost.Version, replicated is null ? TimeSpan.Zero : null, default);
            _failovers++;
        }

        public Task<string> ReadContinuityAsync(CancellationToken cancellation) => Task.FromResult($"{_failovers}");

        public async Task<string?> ReadVersionAsync(RoomKey room, CancellationToken cancellation) => (await ReadAsync(room, cancellation))?.Version;

        public Task<StoredRoom?> ReadAsync(RoomKey room, CancellationToken cancellation)
        {
            Interlocked.Increment(ref _reads);
            return Primary.ReadAsync(room, cancellation);
        }

        public Task<string?> TryWriteAsync(RoomKey room, ReadOnlyMemory<byte> json, string? expected, TimeSpan? lifetime, CancellationToken cancellation) =>
            Primary.TryWriteAsync(room, json, expected, lifetime, cancellation);

        public Task AddAlarmAsync(AlarmEntry entry, CancellationToken cancellation) => throw new NotSupportedException();

        public Task RemoveAlarmAsync(AlarmEntry entry, CancellationToken cancellation) => throw new NotSupportedException();

        public Task<IReadOnlyList<AlarmEntry>> ListAlarmsAsync(int shard, (long Due, long Token) after, long until, int limit, CancellationToken cancellation) =>
            throw new NotSupportedException();
    }
}
