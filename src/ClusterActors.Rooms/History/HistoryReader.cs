using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Types;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.History;

/// <summary>Reads one page of a room's history, or follows it for one reader.</summary>
internal sealed class HistoryReader(RoomRuntime runtime, RoomType type, RoomKey room)
{
    private sealed record Boundary(string Id, long Number);

    public const int MaxLimit = 1000;

    // Where the next segment begins, which saves going through its block again.
    private Boundary _boundary = new("", 0);

    /// <inheritdoc cref="IRoomRef.ReadHistoryAsync"/>
    public async Task<IReadOnlyList<HistoryEntry<T>>> ReadAsync<T>(long? before, int limit, CancellationToken cancellation)
    {
        var log = await RetryAsync(ReadLogAsync, cancellation).ConfigureAwait(false);
        List<HistoryEntry<T>> page = [];
        while (true)
        {
            if (before > 1 && before <= log.First)
                throw Trimmed(log);
            var last = Math.Min(log.Last, (before ?? long.MaxValue) - 1);
            var next = Math.Max(log.First, last - limit + 1) + page.Count;
            if (next > last)
                return [.. Enumerable.Reverse(page)];
            var items = await RetryAsync(_ => ReadFromAsync(log, next), cancellation).ConfigureAwait(false);
            page.AddRange(items.Take((int)(last - next + 1)).Select((item, offset) => EntryOf<T>(next + offset, item)));
            if (items.Count == 0)
            {
                log = await RetryAsync(token => ReadLogAfterGapAsync(log, next, token), cancellation).ConfigureAwait(false);
                page = [];
            }
        }
    }

    /// <inheritdoc cref="IRoomRef.WatchHistoryAsync"/>
    public async IAsyncEnumerable<HistoryEntry<T>> FollowAsync<T>(long after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var id = "";
        await foreach (var version in runtime.Feeds.WatchAsync(room, Topics.History, cancellation).ConfigureAwait(false))
        {
            // The reader may come from an instance that is ahead of this one.
            var log = version.History;
            if (id.Length == 0 && after > log.Last)
                log = await KeepTryingAsync(ReadLogAsync, cancellation).ConfigureAwait(false);
            while (true)
            {
                if (id.Length == 0 ? after > log.Last : id != log.Id)
                    throw Refusal($"The history of {room} was deleted after the reader has seen entry {after}. It now begins at entry {log.First}.");
                id = log.Id;
                if (after + 1 < log.First)
                    throw Trimmed(log);
                if (after >= log.Last)
                    break;
                var items = after >= log.Archived
                    ? RecentFrom(log, after + 1)
                    : await KeepTryingAsync(_ => ReadFromAsync(log, after + 1), cancellation).ConfigureAwait(false);
                foreach (var item in items)
                    yield return EntryOf<T>(++after, item);
                if (items.Count == 0)
                    log = await KeepTryingAsync(token => ReadLogAfterGapAsync(log, after + 1, token), cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Reads once, from an entry to the end of its segment. It returns nothing if the segment is gone.</summary>
    public async Task<IReadOnlyList<HistoryItem>> ReadFromAsync(HistoryLog log, long number)
    {
        if (number > log.Archived)
            return RecentFrom(log, number);
        var known = _boundary is var (id, boundary) && id == log.Id && boundary <= number ? boundary : 0;
        var start = Math.Max(Math.Max(log.Origin, HistoryLog.BlockOf(number)), known);
        while (await runtime.Segments.ReadAsync(room, log.Id, start).ConfigureAwait(false) is [_, ..] items)
        {
            _boundary = new(log.Id, start + items.Count);
            if (number < start + items.Count)
                return [.. items.Skip((int)(number - start))];
            start += items.Count;
        }

        return [];
    }

    private static RoomException Refusal(string reason) => new(RoomError.Refused, reason) { Code = "trimmed" };

    private RoomException Trimmed(HistoryLog log) => Refusal($"The history of {room} begins at entry {log.First}. The earlier entries were trimmed.");

    private ImmutableList<HistoryItem> RecentFrom(HistoryLog log, long number)
    {
        _boundary = new(log.Id, log.Archived + 1);
        return log.Recent.GetRange((int)(number - log.Archived - 1), (int)(log.Last - number + 1));
    }

    private HistoryEntry<T> EntryOf<T>(long number, HistoryItem item)
    {
        try
        {
            return new(number, (T)runtime.Json.Dialects.Read(item.Value, typeof(T)).Value!);
        }
        catch (Exception failure)
        {
            throw new RoomException(
                RoomError.UnreadableState, $"Entry {number} of the history of {room} cannot be read as {typeof(T).Name}: {failure.Message}");
        }
    }

    private async Task<HistoryLog> ReadLogAsync(CancellationToken cancellation) =>
        await runtime.Node.Store.ReadAsync(room, cancellation).ConfigureAwait(false) is { } stored
            ? RoomRecordJson.Read(stored.Json, out _).History
            : HistoryLog.Empty;

    /// <summary>Reads the log again after a segment was not found. A trim or a deletion must explain that.</summary>
    private async Task<HistoryLog> ReadLogAfterGapAsync(HistoryLog before, long number, CancellationToken cancellation) =>
        await ReadLogAsync(cancellation).ConfigureAwait(false) is var log && (log.Id, log.Origin) != (before.Id, before.Origin)
            ? log
            : throw new InvalidDataException($"The store has lost entry {number}. Import a backup that has the records of the type {SegmentStore.Type}.");

    private Task<T> RetryAsync<T>(Func<CancellationToken, Task<T>> read, CancellationToken cancellation) =>
        StoreReads.RetryAsync(runtime, room.Type, $"read the history of {room}", read, cancellation);

    /// <summary>Reads through an outage of any length.</summary>
    private async Task<T> KeepTryingAsync<T>(Func<CancellationToken, Task<T>> read, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await RetryAsync(read, cancellation).ConfigureAwait(false);
            }
            catch (RoomException failure) when (failure.Error == RoomError.Timeout)
            {
                runtime.Monitor?.Failed(type, room.Id, "watch", $"{failure.Message} The watch waits.");
            }
        }
    }
}
