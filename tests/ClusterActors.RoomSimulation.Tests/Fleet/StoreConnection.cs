using System.Runtime.CompilerServices;
using ClusterActors.Rooms;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Engine;

namespace ClusterActors.RoomSimulation.Tests.Fleet;

/// <summary>The way from one instance to the <see cref="SimulatedStore"/>. It does all that <see cref="IRoomStore"/> permits.</summary>
/// <remarks>An operation that was sent takes effect whatever becomes of its sender, unless its failure says that it has not.</remarks>
internal sealed class StoreConnection(World world, SimulatedStore store, Instance instance) : IRoomStore
{
    private const int PageSize = 2;

    private static readonly Task<IReadOnlyList<AlarmEntry>> NoEntries = Task.FromResult<IReadOnlyList<AlarmEntry>>([]);

    public Task<StoredRoom?> ReadAsync(RoomKey room, CancellationToken cancellation) => SendAsync("read", room, () => store.Read(room), cancellation);

    public Task<string?> TryWriteAsync(RoomKey room, ReadOnlyMemory<byte> json, string? expected, TimeSpan? lifetime, CancellationToken cancellation)
    {
        var bytes = json.ToArray();
        if (!instance.IsDead)
            world.Faults.AimAtWrite();
        return SendAsync("write", room, Write, cancellation);

        string? Write()
        {
            var version = store.TryWrite(room, bytes, expected, lifetime);
            if (version is not null && room.Type == AccountRoom.Type && !instance.Release.HasProjection)
            {
                instance.Unprojected.Add(room);
                world.Ledger[room].NeedsRebuild |= !instance.Member!.MayAct;
            }

            return version;
        }
    }

    public async IAsyncEnumerable<KeyValuePair<string, StoredRoom>> ListRoomsAsync(
        string type, string prefix, string? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        while (await SendAsync("list", new RoomKey(type, prefix), () => store.List(type, prefix, after, PageSize), cancellation) is [.., var last] page)
        {
            after = last.Key;
            foreach (var room in page)
                yield return room;
        }
    }

    public Task AddAlarmAsync(AlarmEntry entry, CancellationToken cancellation) => SendAsync("indexing", entry.Room, () =>
    {
        world.Journal.Note($"store: {instance} adds {Describe(entry)}");
        return store.Add(entry);
    }, cancellation);

    public Task RemoveAlarmAsync(AlarmEntry entry, CancellationToken cancellation) => SendAsync("unindexing", entry.Room, () =>
    {
        world.Journal.Note($"store: {instance} removes {Describe(entry)}");
        return store.Remove(entry);
    }, cancellation);

    public Task<IReadOnlyList<AlarmEntry>> ListAlarmsAsync(int shard, (long Due, long Token) after, long until, int limit, CancellationToken cancellation)
    {
        // Nearly all operations are scans that find nothing. Answering those immediately makes a run several times faster.
        return !world.Weather.IsStoreDown && !instance.IsDead && store.List(shard, after, until, limit).Count == 0
            ? NoEntries
            : SendAsync("scan", new RoomKey("index", ""), () => store.List(shard, after, until, limit), cancellation);
    }

    public static string Describe(AlarmEntry entry) => entry.Due - MachineClock.Epoch is var due and > -100_000_000_000 and < 100_000_000_000
        ? $"the index entry {entry.Token & 0xFFFF:x4} of {entry.Room}, due at {due} ms"
        : $"the marker {entry.Token & 0xFFFF:x4} of {entry.Room}, at {entry.Due:x}";

    private Task<T> SendAsync<T>(string operation, RoomKey room, Func<T> apply, CancellationToken cancellation)
    {
        var result = new TaskCompletionSource<T>();
        if (cancellation.IsCancellationRequested)
            return Task.FromCanceled<T>(cancellation);
        if (instance.IsDead)
            return result.Task;
        cancellation.UnsafeRegister(_ => result.TrySetCanceled(cancellation), null);
        var (scheduler, weather) = (world.Scheduler, world.Weather);
        var fault = weather.NextStoreFault();
        if (fault != StoreFault.None && !weather.IsStoreDown)
            world.Journal.Note($"fault: {fault} in the {operation} of {room} by {instance}");
        if (fault is StoreFault.Unavailable or StoreFault.TimeoutWithoutEffect or StoreFault.TimeoutWithEffect or StoreFault.TimeoutWithLateEffect)
        {
            var failure = new FleetStoreException(fault == StoreFault.Unavailable ? "unavailable" : "timeout", "The store has failed.");
            scheduler.After(weather.Latency(), instance.Machine, () => result.TrySetException(failure));
        }

        if (fault is StoreFault.Unavailable or StoreFault.TimeoutWithoutEffect)
            return result.Task;
        scheduler.After(fault is StoreFault.LateEffect or StoreFault.TimeoutWithLateEffect ? weather.LongDelay() : weather.Latency(), machine: null, () =>
        {
            var value = apply();
            if (fault is StoreFault.None or StoreFault.LateEffect or StoreFault.LateReply)
            {
                var delay = fault == StoreFault.LateReply ? weather.LongDelay() : weather.Latency();
                scheduler.After(delay, instance.Machine, () => result.TrySetResult(value));
            }
        });
        return result.Task;
    }
}
