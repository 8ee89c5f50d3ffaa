using ClusterActors.Rooms.Dispatch;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Time;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
public sealed class IdleHeapSpecs
{
    private const int Passes = 2000;

    [Fact]
    public async Task Periodic_tasks_leave_no_objects_behind()
    {
        var clock = new FakeTimeProvider();
        var script = new Script();
        using var stop = new CancellationTokenSource();
        await using var rooms = new RoomHarness(new RemoteStore(), clock: clock, script: script, services: services =>
        {
            script.AddTo(services.AddSingleton(new RoomClock(clock)).AddRoom<ClubRoom>().AddFleetSchedule<Yearly>("0 0 1 7 *"));
            new TallyTable().AddTo(services);
        });
        var tasks = PeriodicWork.TasksOf(rooms.Runtime, new StoreProbe(rooms.Runtime.Context, isAlone: true)).ToList();

        var before = await RunAsync(Passes / 10);
        var after = await RunAsync(Passes);

        // Pools and the work in flight vary by much less than a leak in every fourth pass.
        Assert.DoesNotContain(after, type => type.Value - before.GetValueOrDefault(type.Key) > Passes / 4);

        async Task<Dictionary<Type, int>> RunAsync(int passes)
        {
            for (var pass = 0; pass < passes; pass++)
            {
                // This makes the sweeps and the patrols due.
                clock.Advance(TimeSpan.FromSeconds(20));
                if (pass % 2 == 0)
                    rooms.Runtime.Recovery.NoteWorkerGone();

                // The passes begin outside the pool, so that they are sure to continue on another thread.
                var running = await Task.Factory.StartNew(
                    () => Task.WhenAll(tasks.Select(task => task.RunAsync(stop.Token))), stop.Token, TaskCreationOptions.LongRunning, TaskScheduler.Default);

                // Some passes pause on the clock.
                while (await Task.WhenAny(running, Task.Delay(10)) != running)
                    clock.Advance(TimeSpan.FromMilliseconds(10));
                await running;
            }

            return LiveObjects.ByType(rooms, tasks, stop, clock);
        }
    }

    [Fact]
    public async Task The_check_for_lost_writes_leaves_no_objects_behind()
    {
        var (clock, store) = (new FakeTimeProvider(), new RemoteStore());
        using var stop = new CancellationTokenSource();
        await using var rooms = new RoomHarness(store, clock: clock, services: services => ClubRoom.AddTo(services.AddSingleton(new RoomClock(clock))));
        await rooms.Runtime.Get<ClubRoom>("chess").AsServer().CallAsync(new ClubRoom.Add("ann"));
        var stale = new StaleRooms(rooms.Runtime.Context);
        var before = LiveObjects.ByType(rooms, stale, stop, clock);

        for (var pass = 0; pass < Passes; pass++)
            await stale.StopLostAsync(store, stop.Token);

        Assert.DoesNotContain(LiveObjects.ByType(rooms, stale, stop, clock), type => type.Value - before.GetValueOrDefault(type.Key) > Passes / 4);
    }

    public sealed class Yearly : IScheduledJob
    {
        public Task RunAsync(DateTimeOffset due, CancellationToken cancel) => Task.CompletedTask;
    }

    /// <summary>Continues a listing on another thread, as a database does.</summary>
    private sealed class RemoteStore : IFailoverRoomStore
    {
        private readonly MemoryRoomStore _inner = new();
        private int _checks;

        // Every second check finds a failover, and reads the records of the running rooms.
        public async Task<string> ReadContinuityAsync(CancellationToken cancellation)
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            return $"{_checks++ / 2}";
        }

        public async Task<string?> ReadVersionAsync(RoomKey room, CancellationToken cancellation) => (await ReadAsync(room, cancellation))?.Version;

        public async Task<IReadOnlyList<AlarmEntry>> ListAlarmsAsync(
            int shard, (long Due, long Token) after, long until, int limit, CancellationToken cancellation)
        {
            if (shard == AlarmIndex.Shards - 1)
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            return await _inner.ListAlarmsAsync(shard, after, until, limit, cancellation);
        }

        public Task<StoredRoom?> ReadAsync(RoomKey room, CancellationToken cancellation) => _inner.ReadAsync(room, cancellation);

        public Task<string?> TryWriteAsync(RoomKey room, ReadOnlyMemory<byte> json, string? expected, TimeSpan? lifetime, CancellationToken cancellation) =>
            _inner.TryWriteAsync(room, json, expected, lifetime, cancellation);

        public IAsyncEnumerable<KeyValuePair<string, StoredRoom>> ListRoomsAsync(string type, string prefix, string? after, CancellationToken cancellation) =>
            _inner.ListRoomsAsync(type, prefix, after, cancellation);

        public IAsyncEnumerable<string> ListTypesAsync(CancellationToken cancellation) => _inner.ListTypesAsync(cancellation);

        public Task AddAlarmAsync(AlarmEntry entry, CancellationToken cancellation) => _inner.AddAlarmAsync(entry, cancellation);

        public Task RemoveAlarmAsync(AlarmEntry entry, CancellationToken cancellation) => _inner.RemoveAlarmAsync(entry, cancellation);
    }
}
