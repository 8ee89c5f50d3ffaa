using ClusterActors.Actors.Data;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Storage;

/// <summary>A room's record as an actor found it, after that actor has fenced off all earlier ones.</summary>
/// <param name="Storage">Writes the later records of the actor.</param>
/// <param name="Record">The record.</param>
/// <param name="Receipts">Its receipts.</param>
/// <param name="State">The deserialized state; <see langword="null"/> for the initial state.</param>
internal sealed record LoadResult(RoomStorage Storage, RoomRecord Record, CallReceipts Receipts, LoadedState? State)
{
    /// <summary>Why the record or its state cannot be read. The record is unchanged then, and only a deletion may be written.</summary>
    public string? Problem { get; init; }

    /// <summary>Whether the <see cref="Problem"/> is that the worker has no memory for the room's rows.</summary>
    public bool LacksMemory { get; init; }

    /// <summary>Its rows; <see langword="null"/> if it has none, or they have not been read.</summary>
    public LoadedTables? Tables { get; init; }
}

/// <summary>Another actor of a room has started, so that this one must not write any more.</summary>
internal sealed class RoomReplacedException() : Exception(Problem)
{
    public const string Problem = "The room has started again, on this or another instance.";
}

/// <summary>One actor's right to write a room's record. It lasts until another actor starts. Use it for one write at a time.</summary>
internal sealed class RoomStorage
{
    /// <summary>The version of this actor's last write, and the number of its writes.</summary>
    private sealed record Written(string Version, long Count);

    private const int MaxFenceAttempts = 3;

    // Longer than any call, so that a late attempt still finds the receipts of a deleted room.
    private static readonly TimeSpan EmptyLifetime = TimeSpan.FromMinutes(30);

    private readonly IRoomStore _store;
    private volatile Written _written;
    private volatile Task _writing = Task.CompletedTask;
    private volatile bool _expires;

    private RoomStorage(IRoomStore store, RoomKey room, string version, bool expires)
    {
        _store = store;
        Key = room;
        _written = new Written(version, Count: 0);
        _expires = expires;
    }

    public RoomKey Key { get; }

    /// <summary>The version of the record that this actor has written last. Any thread may read it.</summary>
    public string Version => _written.Version;

    /// <summary>Whether that record is empty, and can expire. Any thread may read it.</summary>
    public bool Expires => _expires;

    /// <summary>Reads a record and writes it back unchanged. A save that an earlier actor still has in flight then fails (R1).</summary>
    public static async Task<LoadResult> LoadAsync(
        IRoomStore store, RoomKey room, StateFormat? format, RequestKind first, Func<bool> mayAct, CancellationToken cancellation)
    {
        for (var attempt = 0; attempt < MaxFenceAttempts; attempt++)
        {
            var stored = await store.ReadAsync(room, cancellation).ConfigureAwait(false);
            var (record, receipts, state, problem) = Parse(stored, format);
            if (problem is not null)
                return new LoadResult(new RoomStorage(store, room, stored!.Version, expires: false), record, receipts, null) { Problem = problem };
            if (!mayAct())
                throw new InvalidOperationException("This worker may have been removed from the cluster.");
            var json = stored?.Json ?? RoomRecordJson.Write(record, receipts);
            var fencing = store.Using(ReserveRules.ForLoad(first, record));
            if (await fencing.TryWriteAsync(room, json, stored?.Version, LifetimeOf(record), cancellation).ConfigureAwait(false) is { } version)
                return new LoadResult(new RoomStorage(store, room, version, record.Expires), record, receipts, state);
        }

        throw new InvalidOperationException("The room is still running elsewhere, and keeps writing its state.");
    }

    /// <summary>Writes a record, and expects the version of this actor's previous write (R1).</summary>
    /// <returns>False if another actor has started. Nothing was written then.</returns>
    public Task<bool> TryWriteAsync(RoomRecord record, ReadOnlyMemory<byte> json, ReserveUse reserve, CancellationToken cancellation)
    {
        var write = WriteAsync(record, json, _store.Using(reserve), cancellation);
        _writing = write;
        return write;
    }

    /// <summary>Makes sure that no other actor had started when this was called (R4). Thread-safe.</summary>
    /// <remarks>If it overlaps with a write, it can also throw for the current actor.</remarks>
    /// <exception cref="RoomReplacedException">The stored record is not this actor's.</exception>
    public async Task RequireCurrentAsync(CancellationToken cancellation)
    {
        var before = _written;
        var stored = await _store.ReadAsync(Key, cancellation).ConfigureAwait(false);
        if (stored?.Version == before.Version)
            return;
        await _writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Of two writes that have succeeded meanwhile, the second has begun after this call.
        if (_written is var after && stored?.Version != after.Version && after.Count < before.Count + 2)
            throw new RoomReplacedException();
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
                if (read.Keys is { } keys)
                    UsedKey.Check(keys);
                record = read;
            }

            return (record, receipts, format?.Read(record), null);
        }
        catch (Exception failure) when (!Primitives.OutOfMemory.HasCaused(failure))
        {
            // The migrations, constructors and converters of the state's type can throw anything.
            return (record, receipts, null, failure.Message);
        }
    }

    private async Task<bool> WriteAsync(RoomRecord record, ReadOnlyMemory<byte> json, IRoomStore store, CancellationToken cancellation)
    {
        var version = await store.TryWriteAsync(Key, json, _written.Version, LifetimeOf(record), cancellation).ConfigureAwait(false);

        // An empty record may have expired under a live room. No record at all means the same state, so the history is intact.
        if (version is null && _expires)
            version = await store.TryWriteAsync(Key, json, expected: null, LifetimeOf(record), cancellation).ConfigureAwait(false);
        if (version is null)
            return false;
        _written = new Written(version, _written.Count + 1);
        _expires = record.Expires;
        return true;
    }
}
