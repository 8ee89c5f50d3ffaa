using System.Runtime.CompilerServices;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Checks;
using ClusterActors.RoomSimulation.Tests.Engine;

namespace ClusterActors.RoomSimulation.Tests.Fleet;

/// <summary>The way from one instance to the <see cref="SimulatedStore"/>. It does all that <see cref="IRoomStore"/> permits.</summary>
/// <remarks>An operation that was sent takes effect whatever becomes of its sender, unless its failure says that it has not.</remarks>
internal sealed class StoreConnection(World world, SimulatedStore store, Instance instance) : IRoomStore
{
    /// <summary>An operation of a room at which a fault can be aimed.</summary>
    private readonly record struct Aim(Moment Moment, RoomKey Room);

    private const int PageSize = 2;

    private static readonly Task<IReadOnlyList<AlarmEntry>> NoEntries = Task.FromResult<IReadOnlyList<AlarmEntry>>([]);

    // The versions of the records of rooms that this instance has written.
    private readonly HashSet<string> _written = [];

    // Its last write of each room, until it reads that room.
    private readonly Dictionary<RoomKey, (string? Expected, byte[] Json)> _lastWrites = [];

    // The segment of keys that it has sent for each room since that room's last write.
    private readonly Dictionary<RoomKey, (RoomKey Key, Task Sent)> _newKeys = [];

    // A restore replaces the store, and no check concerns the old one.
    private bool IsChecked => store == world.Store;

    public Task<StoredRoom?> ReadAsync(RoomKey room, CancellationToken cancellation)
    {
        _lastWrites.Remove(room);
        var aim = TableContents.IsOfRows(room)
            ? AimAt(Moment.ReadOfRows, world.Settings.RoomOfSegment(room)!.Value)
            : AimAt(IsForeign(store.Read(room)?.Version) ? Moment.ReadAfterMove : null, room);
        return SendAsync("read", room, aim, () => store.Read(room), cancellation);
    }

    public Task<string?> TryWriteAsync(RoomKey room, ReadOnlyMemory<byte> json, string? expected, TimeSpan? lifetime, CancellationToken cancellation)
    {
        var bytes = json.ToArray();
        if (instance.IsDead)
            return new TaskCompletionSource<string?>().Task;
        world.Faults.AimAtWrite();
        return room.Type[0] != '~' ? WriteRoomAsync(room, bytes, expected, lifetime, cancellation)
            : room.Type == SegmentRecords.Type && world.Settings.RoomOfSegment(room) is { } owner
                ? WriteSegmentAsync(owner, room, bytes, expected, lifetime, cancellation)
            : SendAsync("write", room, aim: null, () => store.TryWrite(room, bytes, expected, lifetime), cancellation);
    }

    public async IAsyncEnumerable<KeyValuePair<string, StoredRoom>> ListRoomsAsync(
        string type, string prefix, string? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        while (await SendAsync("list", new(type, prefix), null, () => store.List(type, prefix, after, PageSize), cancellation) is [.., var last] page)
        {
            after = last.Key;
            foreach (var room in page)
                yield return room;
        }
    }

    public Task AddAlarmAsync(AlarmEntry entry, CancellationToken cancellation)
    {
        var moment = IndexEntry.Of(entry) is IndexEntry.ProjectionMarker ? Moment.AdditionOfProjectionMarker : Moment.AdditionOfEntry;
        return SendAsync("indexing", entry.Room, AimAt(moment, entry.Room), () =>
        {
            world.Journal.Note($"store: {instance} adds {Describe(entry)}");
            world.Contents.NoteAdded(instance, entry);
            return store.Add(entry);
        }, cancellation);
    }

    public Task RemoveAlarmAsync(AlarmEntry entry, CancellationToken cancellation) =>
        SendAsync("unindexing", entry.Room, AimAt(Moment.RemovalOfEntry, entry.Room), () =>
        {
            world.Journal.Note($"store: {instance} removes {Describe(entry)}");
            var isRemoved = store.Remove(entry);
            if (isRemoved && IsChecked)
                world.Contents.NoteRemoved(instance, entry);
            return isRemoved;
        }, cancellation);

    public Task<IReadOnlyList<AlarmEntry>> ListAlarmsAsync(int shard, (long Due, long Token) after, long until, int limit, CancellationToken cancellation)
    {
        // Nearly all operations are scans that find nothing. Answering those immediately makes a run several times faster.
        return !world.Weather.IsStoreDown && !instance.IsDead && store.List(shard, after, until, limit).Count == 0
            ? NoEntries
            : SendAsync("scan", new RoomKey("index", ""), aim: null, () => store.List(shard, after, until, limit), cancellation);
    }

    public static string Describe(AlarmEntry entry) => entry.Due - MachineClock.Epoch is var due and > -100_000_000_000 and < 100_000_000_000
        ? $"the index entry {entry.Token & 0xFFFF:x4} of {entry.Room}, due at {due} ms"
        : $"the marker {entry.Token & 0xFFFF:x4} of {entry.Room}, at {entry.Due:x}";

    private bool IsForeign(string? version) => version is not null && !_written.Contains(version);

    private Aim? AimAt(Moment? moment, RoomKey room) => moment is not null && world.Settings.Rooms.Contains(room) ? new Aim(moment.Value, room) : null;

    private Task<string?> WriteRoomAsync(RoomKey room, byte[] json, string? expected, TimeSpan? lifetime, CancellationToken cancellation)
    {
        if (IsForeign(expected) && !instance.Member!.MayAct)
            world.Scheduler.Fail($"An instance takes a room without a lease: {instance} writes {room}.");
        if (expected is not null && _lastWrites.TryGetValue(room, out var last) && last.Expected == expected && last.Json.AsSpan().SequenceEqual(json))
            world.Scheduler.Fail($"An instance repeats a write: {instance} sends the same record of {room} again.");
        _lastWrites[room] = (expected, json);
        if (_newKeys.Remove(room, out var keys) && !keys.Sent.IsCompleted)
            world.Paths.Add(RarePath.KeysInFlightAtCommit);
        var sentAt = instance.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var moment = IsForeign(expected) ? Moment.FenceAfterMove
            : world.Settings.IsAboutAccess && world.Ledger.RemovesAccess(room, RoomRecordJson.Read(json, out _)) ? Moment.RemovalOfAccess
            : Moment.WriteOfRecord;
        Task<string?>? sent = null;
        return sent = SendAsync("write", room, AimAt(moment, room), Write, cancellation);

        string? Write()
        {
            var isSame = store.Read(room)?.Json.Span.SequenceEqual(json) == true;
            if (store.TryWrite(room, json, expected, lifetime) is not { } version)
            {
                world.Paths.Add(RarePath.FencedWrite);
                return null;
            }

            _written.Add(version);
            if (room.Type == AccountRoom.Type && !instance.Release.HasProjection)
            {
                instance.Unprojected.Add(room);
                world.Ledger[room].NeedsRebuild |= !world.Cluster.Members.Contains(instance.Member!);
            }

            if (!IsChecked)
                return version;
            var record = world.Contents.RecordOf(room);
            if (sent!.IsFaulted && !isSame)
                world.Paths.Add(RarePath.CommitAfterTimeout);
            if (keys.Sent is not null && record.Keys?.Segments.Any(name => StoreContents.KeyOf(room, name) == keys.Key) == true)
                world.Paths.Add(RarePath.CommitWaitsForKeys);
            world.Ledger.NoteWritten(room, record);
            world.Contents.NoteWritten(room, lifetime, isSame ? null : sentAt);
            return version;
        }
    }

    private Task<string?> WriteSegmentAsync(RoomKey room, RoomKey key, byte[] json, string? expected, TimeSpan? lifetime, CancellationToken cancellation)
    {
        var isOfKeys = key.Id.Contains("/keys/", StringComparison.Ordinal);
        var isOfRows = TableContents.IsOfRows(key);
        Moment? moment = isOfKeys ? (expected is null ? Moment.WriteOfKeys : null)
            : isOfRows ? (lifetime is null ? Moment.WriteOfRows : expected is null ? Moment.ClaimOfRows : Moment.RemovalOfRows)
            : lifetime is null ? Moment.WriteOfSegment
            : expected is null ? Moment.ClaimOfSegment
            : null;
        var sent = SendAsync("write", key, AimAt(moment, room), () =>
        {
            var version = store.TryWrite(key, json, expected, lifetime);
            if (version is null && moment == Moment.WriteOfSegment)
                world.Paths.Add(RarePath.FencedSegment);
            if (version is null && moment == Moment.WriteOfRows)
                world.Paths.Add(RarePath.FencedRows);
            if (version is not null && isOfRows && IsChecked)
                world.TableContents.Check(room);
            if (version is not null && isOfKeys && IsChecked)
                world.Contents.NoteKeysWritten(room, lifetime);
            return version;
        }, cancellation);
        if (moment == Moment.WriteOfKeys)
            _newKeys[room] = (key, sent);
        return sent;
    }

    private Task<T> SendAsync<T>(string operation, RoomKey room, Aim? aim, Func<T> apply, CancellationToken cancellation)
    {
        var result = new TaskCompletionSource<T>();
        if (cancellation.IsCancellationRequested)
            return Task.FromCanceled<T>(cancellation);
        if (instance.IsDead)
            return result.Task;
        cancellation.UnsafeRegister(_ => result.TrySetCanceled(cancellation), null);
        var (scheduler, weather) = (world.Scheduler, world.Weather);
        var fault = weather.NextStoreFault();
        var isAmbushed = fault == StoreFault.None && aim is not null && world.Ambushes.Chooses(aim.Value.Moment);
        if (isAmbushed)
            fault = world.Dice.Pick(StoreFault.LateEffect, StoreFault.LateEffect, StoreFault.LateReply, StoreFault.TimeoutWithLateEffect);
        if (fault != StoreFault.None && !weather.IsStoreDown)
            world.Journal.Note($"fault: {fault} in the {operation} of {room} by {instance}");
        if (fault is StoreFault.Unavailable or StoreFault.TimeoutWithoutEffect or StoreFault.TimeoutWithEffect or StoreFault.TimeoutWithLateEffect)
        {
            var failure = new FleetStoreException(fault == StoreFault.Unavailable ? "unavailable" : "timeout", "The store has failed.");
            scheduler.After(weather.Latency(), instance.Machine, () => result.TrySetException(failure));
        }

        if (fault is StoreFault.Unavailable or StoreFault.TimeoutWithoutEffect)
            return result.Task;
        Carry(isLate: fault is StoreFault.LateEffect or StoreFault.TimeoutWithLateEffect, to: null, () =>
        {
            var value = apply();
            if (fault is StoreFault.None or StoreFault.LateEffect or StoreFault.LateReply)
                Carry(isLate: fault == StoreFault.LateReply, instance.Machine, () => result.TrySetResult(value));
        });
        return result.Task;

        void Carry(bool isLate, Machine? to, Action arrive)
        {
            if (isLate && isAmbushed)
                world.Ambushes.Begin(aim!.Value.Moment, instance, aim.Value.Room, () => scheduler.After(0, to, arrive));
            else
                scheduler.After(isLate ? weather.LongDelay() : weather.Latency(), to, arrive);
        }
    }
}
