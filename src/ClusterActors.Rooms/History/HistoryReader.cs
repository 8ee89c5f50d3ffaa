using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.History;

/// <summary>Reads one page of a room's history from the store, without the room.</summary>
internal class HistoryReader(RoomRuntime runtime, RoomKey room)
{
    public const int MaxLimit = 1000;

    private readonly HistoryCursor _cursor = new(runtime.Segments, room);

    protected RoomRuntime Runtime => runtime;

    protected RoomKey Room => room;

    /// <summary>The log by which entries are read.</summary>
    protected HistoryLog Log { get; set; } = HistoryLog.Empty;

    /// <inheritdoc cref="IRoomRef.ReadHistoryAsync"/>
    public async Task<IReadOnlyList<HistoryEntry<T>>> ReadAsync<T>(long? before, int limit, CancellationToken cancellation)
    {
        Log = await ReadLogAsync(cancellation).ConfigureAwait(false);
        var page = await ReadPageAsync(before ?? long.MaxValue, limit, cancellation).ConfigureAwait(false);
        return before > 1 && before <= Log.First
            ? throw Trimmed()
            : [.. page.Select(each => new HistoryEntry<T>(each.Number, ValueOf<T>(each.Number, each.Item)))];
    }

    protected static RoomException Refusal(string reason) => new(RoomError.Refused, reason) { Code = "trimmed" };

    protected RoomException Trimmed() => Refusal($"The history of {room} begins at entry {Log.First}. The earlier entries were trimmed.");

    /// <summary>Reads the newest entries before a number that are not erased, newest first.</summary>
    protected async Task<List<(long Number, HistoryItem Item)>> ReadPageAsync(long before, int limit, CancellationToken cancellation)
    {
        var id = Log.Id;
        List<(long Number, HistoryItem Item)> page = [];
        for (var last = Math.Min(Log.Last, before - 1); page.Count < limit && last >= Log.First;)
        {
            // The segments of a block can be found only in ascending order.
            var first = Math.Max(Log.First, last > Log.Archived ? Log.Archived + 1 : HistoryLog.BlockOf(last));
            List<HistoryItem> run = [];
            while (first + run.Count <= last && await ReadFromAsync(first + run.Count, cancellation).ConfigureAwait(false) is [_, ..] items)
                run.AddRange(items);
            if (Log.Id != id)
                return await ReadPageAsync(before, limit, cancellation).ConfigureAwait(false);
            if (first + run.Count <= last)
                continue;
            for (; last >= first && page.Count < limit; last--)
            {
                if (run[(int)(last - first)] is { IsErased: false } item)
                    page.Add((last, item));
            }
        }

        return page;
    }

    /// <summary>Reads from an entry to the end of its segment.</summary>
    /// <returns>Nothing if a trim or a deletion has removed the segment. <see cref="Log"/> is then a newer one.</returns>
    protected async ValueTask<IReadOnlyList<HistoryItem>> ReadFromAsync(long number, CancellationToken cancellation)
    {
        var log = Log;
        if (number > log.Archived)
            return _cursor.RecentFrom(log, number);
        if (await RetryAsync(_ => _cursor.ReadFromAsync(log, number), cancellation).ConfigureAwait(false) is [_, ..] items)
            return items;
        Log = await ReadLogAsync(cancellation).ConfigureAwait(false);
        if ((Log.Id, Log.Origin) != (log.Id, log.Origin))
            return [];
        OnLost($"The store has lost entry {number}. Import a backup that has the records of the type {SegmentStore.Type}.");
        return [new HistoryItem(Time: 0)];
    }

    protected Task<HistoryLog> ReadLogAsync(CancellationToken cancellation) => RetryAsync(
        async token => await runtime.Node.Store.ReadAsync(room, token).ConfigureAwait(false) is { } stored
            ? RoomRecordJson.Read(stored.Json, out _).History
            : HistoryLog.Empty,
        cancellation);

    /// <exception cref="RoomException">The entry does not fit the type.</exception>
    protected T ValueOf<T>(long number, HistoryItem item)
    {
        try
        {
            return (T)runtime.Json.Dialects.Read(item.Value!, typeof(T)).Value!;
        }
        catch (Exception failure)
        {
            throw new RoomException(
                RoomError.UnreadableState, $"Entry {number} of the history of {room} cannot be read as {typeof(T).Name}: {failure.Message}");
        }
    }

    /// <summary>Reports an entry that is missing from the store. If this returns, the entry counts as erased.</summary>
    protected virtual void OnLost(string problem)
    {
        runtime.Monitor?.CallFailed(room.Type, RoomError.UnreadableState);
        throw new RoomException(RoomError.UnreadableState, $"Cannot read the history of {room}. {problem}");
    }

    protected virtual Task<TResult> RetryAsync<TResult>(Func<CancellationToken, Task<TResult>> read, CancellationToken cancellation) =>
        StoreReads.RetryAsync(runtime, room.Type, $"read the history of {room}", read, cancellation);
}
