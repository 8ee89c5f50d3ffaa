using System.Collections.Concurrent;
using System.Text.Json;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.History;

/// <summary>Keeps the segments of histories as <see cref="SegmentRecords"/>. Thread-safe.</summary>
internal sealed class SegmentStore(RoomContext context)
{
    /// <summary>A segment with the version of its record.</summary>
    private sealed record Found(HistorySegment Segment, string Version);

    /// <summary>A read that readers can share. One whose log no longer has an edit must not get a segment from before that edit.</summary>
    private readonly record struct SharedRead(RoomKey Key, long Revision, int PendingEdits);

    // Replacements can make a segment grow. Beyond this size, it is halved before it is changed again.
    private const int MaxBytes = 256 * 1024;

    private static readonly HistorySegment None = new("", 0, []);

    private readonly ConcurrentDictionary<SharedRead, Lazy<Task<IReadOnlyList<HistoryItem>>>> _reading = new();

    private IRoomStore Store => context.Node.Store;

    /// <summary>Returns the entries of a segment; none if it does not exist. Readers that ask at the same time share one read.</summary>
    public Task<IReadOnlyList<HistoryItem>> ReadAsync(RoomKey room, HistoryLog log, long first)
    {
        var key = new SharedRead(SegmentRecords.KeyOf(room, log.Id, first), log.Revision, log.Edits?.Pending.Count ?? 0);
        return _reading.GetOrAdd(key, read => new(() => ReadOnceAsync(read))).Value;
    }

    /// <exception cref="RoomReplacedException">Another actor of the room has started. No entry was written then.</exception>
    public async Task WriteAsync(RoomStorage room, IReadOnlyCollection<HistorySegment> segments, CancellationToken cancellation)
    {
        if (segments.Count == 0)
            return;
        var claims = await Task.WhenAll(segments.Select(segment => ClaimAsync(room.Key, segment, cancellation))).ConfigureAwait(false);
        await SegmentRecords.WriteClaimedAsync(Store, room, claims, cancellation).ConfigureAwait(false);
    }

    /// <summary>Makes edits in the segments of one block.</summary>
    /// <param name="room">The room.</param>
    /// <param name="log">Its log.</param>
    /// <param name="edits">The edits by the numbers of their entries, in ascending order.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>The numbers of the entries that the store has lost.</returns>
    /// <exception cref="RoomReplacedException">Another actor of the room has started.</exception>
    public async Task<List<long>> EditAsync(
        RoomStorage room, HistoryLog log, IEnumerable<KeyValuePair<long, HistoryItem>> edits, CancellationToken cancellation)
    {
        var waiting = new Queue<KeyValuePair<long, HistoryItem>>(edits);
        List<long> lost = [];
        for (var start = log.ChainOf(waiting.Peek().Key); waiting.Count > 0;)
        {
            if (await FindForChangeAsync(room, log.Id, start, waiting.Peek().Key, cancellation).ConfigureAwait(false) is not var (segment, version))
            {
                lost.Add(waiting.Dequeue().Key);
                start = lost[^1] + 1;
                continue;
            }

            start = segment.First;
            var items = segment.Items.ToArray();
            var edited = segment with { Items = items };
            do
            {
                var (number, edit) = waiting.Dequeue();
                items[number - start] = items[number - start].Edited(edit);
            }
            while (waiting.Count > 0 && waiting.Peek().Key <= segment.Last && MiddleOf(edited) is null);
            await SegmentRecords.ReplaceAsync(Store, SegmentRecords.KeyOf(room.Key, log.Id, start), JsonOf(edited), version, cancellation)
                .ConfigureAwait(false);
        }

        // A later actor may have trimmed or deleted those entries.
        if (lost.Count > 0)
            await room.RequireCurrentAsync(cancellation).ConfigureAwait(false);
        return lost;
    }

    /// <summary>Copies the entries from a number to the end of their segment, unless a segment begins with that number.</summary>
    public async Task BeginSegmentAtAsync(RoomStorage room, HistoryLog log, long number, CancellationToken cancellation)
    {
        var found = await FindForChangeAsync(room, log.Id, log.ChainOf(number), number, cancellation).ConfigureAwait(false);
        if (found?.Segment is { } segment && segment.First < number)
            await WriteAsync(room, [segment.From(number)], cancellation).ConfigureAwait(false);
    }

    /// <summary>Removes the segments of one block. It begins with the last, so that another attempt still finds the rest.</summary>
    public async Task RemoveAsync(RoomKey room, HistoryRange block, CancellationToken cancellation)
    {
        var key = SegmentRecords.KeyOf(room, block.Id, block.From);
        if (block.From > block.To || await Store.ReadAsync(key, cancellation).ConfigureAwait(false) is not { } stored)
            return;
        var segment = SegmentOf(stored);
        var length = Math.Max(segment.Items.Count, segment.Claimed);
        if (length == 0)
            return;
        await RemoveAsync(room, block with { From = block.From + length }, cancellation).ConfigureAwait(false);

        // A crash may have left the second half of a segment that was being halved.
        if (MiddleOf(segment with { First = block.From }) is { } middle)
            await RemoveAsync(room, block with { From = middle }, cancellation).ConfigureAwait(false);
        if (!await SegmentRecords.TryRemoveAsync(Store, key, stored.Version, cancellation).ConfigureAwait(false))
            throw new InvalidOperationException(SegmentRecords.Contended);
    }

    private static byte[] JsonOf(HistorySegment segment) => JsonSerializer.SerializeToUtf8Bytes(segment, RoomRelations.Format);

    /// <summary>Returns where the second half of a segment begins, if the segment is too large.</summary>
    private static long? MiddleOf(HistorySegment segment) =>
        segment.Items.Count > 1 && segment.Bytes > MaxBytes ? segment.First + (segment.Items.Count / 2) : null;

    private static IReadOnlyList<HistoryItem> ItemsOf(StoredRoom? stored) => SegmentOf(stored).Items;

    private static HistorySegment SegmentOf(StoredRoom? stored)
    {
        try
        {
            return stored is null ? None : JsonSerializer.Deserialize<HistorySegment>(stored.Json.Span, RoomRelations.Format) ?? None;
        }
        catch (JsonException)
        {
            // Readers report it as lost. It must not stop the room from writing and trimming the other segments.
            return None;
        }
    }

    private async Task<SegmentRecords.Claim> ClaimAsync(RoomKey room, HistorySegment segment, CancellationToken cancellation)
    {
        var key = SegmentRecords.KeyOf(room, segment.Id, segment.First);
        var empty = JsonOf(segment with { Items = [], Claimed = segment.Items.Count });
        if (await SegmentRecords.TryClaimAsync(Store, key, empty, cancellation).ConfigureAwait(false) is { } version)
            return new(key, JsonOf(segment), version);

        // An earlier attempt has claimed or written the same segment, or the room was restored from a backup that is older than this segment.
        // The edits in it then stay. The time tells whether an entry is the same.
        var stored = await Store.ReadAsync(key, cancellation).ConfigureAwait(false) ?? throw new InvalidOperationException(SegmentRecords.Contended);
        var others = ItemsOf(stored);
        var items = segment.Items.Select((item, index) => others.ElementAtOrDefault(index) is { } other && other.Time == item.Time ? item.Edited(other) : item);
        return new(key, JsonOf(segment with { Items = [.. items] }), stored.Version);
    }

    /// <summary>Goes from the start of a segment to the segment that has an entry, and halves that until it has room to grow.</summary>
    /// <returns><see langword="null"/> if the store has lost the entry.</returns>
    private async Task<Found?> FindForChangeAsync(RoomStorage room, string id, long start, long number, CancellationToken cancellation)
    {
        while (start <= number)
        {
            var key = SegmentRecords.KeyOf(room.Key, id, start);
            var stored = await Store.ReadAsync(key, cancellation).ConfigureAwait(false);
            var segment = new HistorySegment(id, start, ItemsOf(stored));
            if (MiddleOf(segment) is { } middle)
            {
                await WriteAsync(room, [segment.From(middle)], cancellation).ConfigureAwait(false);
                await SegmentRecords.ReplaceAsync(Store, key, JsonOf(segment.Before(middle)), stored!.Version, cancellation).ConfigureAwait(false);
            }
            else if (number <= segment.Last)
            {
                return new Found(segment, stored!.Version);
            }
            else
            {
                start += Math.Max(segment.Items.Count, 1);
            }
        }

        return null;
    }

    private async Task<IReadOnlyList<HistoryItem>> ReadOnceAsync(SharedRead read)
    {
        try
        {
            using var timeout = context.Clock.NewTimeout(context.Options.CurrentCallTimeout);
            var stored = await Store.ReadAsync(read.Key, timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false);
            return await ReadLane.RunAsync(() => ItemsOf(stored)).ConfigureAwait(false);
        }
        finally
        {
            _reading.TryRemove(read, out _);
        }
    }
}
