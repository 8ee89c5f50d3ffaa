using ClusterActors.Actors.Data;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Tables;

/// <summary>Reads, writes and removes the runs of a room for one of its actors (R22). Each request has a timeout of its own. Thread-safe.</summary>
/// <param name="context">The worker's rooms.</param>
/// <param name="room">The actor's right to write.</param>
/// <param name="mayAct">Whether the actor still needs the work. Otherwise the next request throws <see cref="OperationCanceledException"/>.</param>
internal sealed class RunStore(RoomContext context, RoomStorage room, Func<bool> mayAct)
{
    public StoredRows Rows => new(room.Key, ReadAsync);

    private IRoomStore Store => context.Node.Store;

    /// <inheritdoc cref="RoomStorage.RequireCurrentAsync"/>
    public async Task RequireCurrentAsync()
    {
        using var timeout = NewTimeout();
        await room.RequireCurrentAsync(timeout.Token).ConfigureAwait(false);
    }

    /// <summary>Writes the segments of a draft in their order, so that a removal finds them without knowing their number.</summary>
    public async Task<(int Segments, long Bytes)> WriteAsync(RunDraft draft)
    {
        // A flush only moves what the record has. A merge needs space before it frees some, and must leave enough for the removal of its segments.
        var store = Store.Using(draft.IsFlush ? ReserveUse.Full : ReserveUse.Half);
        List<StoredRow> rows = [];
        var (segments, written, waiting) = (0, 0L, 0);
        await foreach (var row in Rows.ReadAsync(draft).ConfigureAwait(false))
        {
            if (waiting + row.Entry.Length > RowSegment.MaxBytes)
                await WriteSegmentAsync().ConfigureAwait(false);
            rows.Add(row);
            waiting += row.Entry.Length;
        }

        await WriteSegmentAsync().ConfigureAwait(false);
        return (segments, written);

        async Task WriteSegmentAsync()
        {
            if (rows.Count == 0)
                return;
            using var timeout = NewTimeout();
            var key = SegmentRecords.KeyOf(room.Key, draft.Id, segments++);
            var version = await SegmentRecords.TryClaimAsync(store, key, RowSegment.Claim, timeout.Token).ConfigureAwait(false)
                ?? throw new InvalidOperationException(SegmentRecords.Contended);
            await SegmentRecords.WriteClaimedAsync(store, room, [new(key, RowSegment.Write(rows), version)], timeout.Token).ConfigureAwait(false);
            (written, waiting) = (written + waiting, 0);
            rows.Clear();
        }
    }

    /// <summary>Removes the segments of runs that the committed record has as garbage.</summary>
    public async Task RemoveAsync(IEnumerable<TableRun> garbage)
    {
        var runs = await Task.WhenAll(garbage.Select(FindAsync)).ConfigureAwait(false);

        // An import or a failover may have brought back a record that needs these segments.
        await RequireCurrentAsync().ConfigureAwait(false);
        await Task.WhenAll(runs.Select(RemoveAsync)).ConfigureAwait(false);
    }

    private async Task<StoredRoom?> ReadAsync(RoomKey key)
    {
        using var timeout = NewTimeout();
        return await Store.ReadAsync(key, timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false);
    }

    private async Task<Stack<(RoomKey Key, string Version)>> FindAsync(TableRun run)
    {
        Stack<(RoomKey, string)> found = [];
        for (var number = 0; run.Segments == 0 || number < run.Segments; number++)
        {
            var key = SegmentRecords.KeyOf(room.Key, run.Id, number);
            if (await ReadAsync(key).ConfigureAwait(false) is { } stored && !SegmentRecords.IsRemoved(stored))
                found.Push((key, stored.Version));
            else if (run.Segments == 0)
                break;
        }

        return found;
    }

    /// <summary>Begins with the last segment, so that another attempt still finds the rest.</summary>
    private async Task RemoveAsync(Stack<(RoomKey Key, string Version)> segments)
    {
        foreach (var (key, version) in segments)
        {
            using var timeout = NewTimeout();
            if (!await SegmentRecords.TryRemoveAsync(Store, key, version, timeout.Token).ConfigureAwait(false))
                throw new InvalidOperationException(SegmentRecords.Contended);
        }
    }

    private ClockTimeout NewTimeout() =>
        mayAct() ? context.Clock.NewTimeout(context.Options.CurrentCallTimeout) : throw new OperationCanceledException("The room is stopping.");
}
