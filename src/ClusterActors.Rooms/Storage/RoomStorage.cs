using ClusterActors.Actors.Data;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Storage;

/// <summary>A room's record as an instance found it, after that instance has fenced off all earlier ones.</summary>
/// <param name="Storage">Writes the later records of the instance.</param>
/// <param name="Record">The record.</param>
/// <param name="Receipts">Its receipts.</param>
/// <param name="State">The deserialized state; <see langword="null"/> for the initial state.</param>
internal sealed record LoadedRoom(RoomStorage Storage, RoomRecord Record, CallReceipts Receipts, LoadedState? State)
{
    /// <summary>Why the record or its state cannot be read. Nothing was written then, and only a deletion may be.</summary>
    public string? Problem { get; init; }

    /// <summary>The keys of the record with those of its segments; <see langword="null"/> if it has none.</summary>
    public RoomKeys? Keys { get; init; }
}

/// <summary>One instance's right to write a room's record. It lasts until another instance starts. Use it for one write at a time.</summary>
internal sealed class RoomStorage
{
    private const int MaxFenceAttempts = 3;

    // Longer than any call, so that a late attempt still finds the receipts of a deleted room.
    private static readonly TimeSpan EmptyLifetime = TimeSpan.FromMinutes(30);

    private readonly IRoomStore _store;
    private string _version;
    private bool _expires;

    private RoomStorage(IRoomStore store, string version, bool expires)
    {
        _store = store;
        _version = version;
        _expires = expires;
    }

    /// <summary>Reads a record and writes it back unchanged. A save that an earlier instance still has in flight then fails.</summary>
    public static async Task<LoadedRoom> LoadAsync(
        IRoomStore store, RoomKey room, StateFormat? format, RequestKind first, Func<bool> mayAct, CancellationToken cancellation)
    {
        for (var attempt = 0; attempt < MaxFenceAttempts; attempt++)
        {
            var stored = await store.ReadAsync(room, cancellation).ConfigureAwait(false);
            var (record, receipts, state, problem) = Parse(stored, format);
            if (problem is not null)
                return new LoadedRoom(new RoomStorage(store, stored!.Version, expires: false), record, receipts, null) { Problem = problem };
            if (!mayAct())
                throw new InvalidOperationException("This worker may have been removed from the cluster.");
            var json = stored?.Json ?? RoomRecordJson.Write(record, receipts);
            var fencing = store.Using(ReserveRules.ForLoad(first, record));
            if (await fencing.TryWriteAsync(room, json, stored?.Version, LifetimeOf(record), cancellation).ConfigureAwait(false) is { } version)
                return new LoadedRoom(new RoomStorage(store, version, record.Expires), record, receipts, state);
        }

        throw new InvalidOperationException("Another instance of the room keeps writing its state.");
    }

    /// <summary>Writes a record.</summary>
    /// <returns>False if another instance has started. Nothing was written then.</returns>
    public async Task<bool> TryWriteAsync(RoomKey room, RoomRecord record, ReadOnlyMemory<byte> json, ReserveUse reserve, CancellationToken cancellation)
    {
        var store = _store.Using(reserve);
        var version = await store.TryWriteAsync(room, json, _version, LifetimeOf(record), cancellation).ConfigureAwait(false);

        // An empty record may have expired under a live room. No record at all means the same state, so the history is intact.
        if (version is null && _expires)
            version = await store.TryWriteAsync(room, json, expected: null, LifetimeOf(record), cancellation).ConfigureAwait(false);
        if (version is null)
            return false;
        _version = version;
        _expires = record.Expires;
        return true;
    }

    private static TimeSpan? LifetimeOf(RoomRecord record) => record.Expires ? EmptyLifetime + TimeSpan.FromMilliseconds(record.Keys?.Lifetime ?? 0) : null;

    private static (RoomRecord Record, CallReceipts Receipts, LoadedState? State, string? Problem) Parse(StoredRoom? stored, StateFormat? format)
    {
        var record = RoomRecord.Empty;
        var receipts = new CallReceipts();
        try
        {
            if (stored is not null)
            {
                var read = RoomRecordJson.Read(stored.Json, out receipts);
                read.Keys?.Check();
                record = read;
            }

            return (record, receipts, format?.Read(record), null);
        }
        catch (Exception failure)
        {
            // The migrations, constructors and converters of the state's type can throw anything.
            return (record, receipts, null, failure.Message);
        }
    }
}
