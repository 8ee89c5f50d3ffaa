using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.History;

/// <summary>Keeps the segments of histories as records of a reserved room type, so that any <see cref="IRoomStore"/> and backup has them.</summary>
/// <remarks>Thread-safe. The id begins with the room's key as a tag. In the fleet store, one partition and one snapshot then has both.</remarks>
internal sealed class SegmentStore(RoomRuntime runtime)
{
    /// <summary>No room class can have this name.</summary>
    public const string Type = "~history";

    // The store has no operation that removes a record, so a segment is replaced with an empty one that expires.
    private static readonly byte[] Tombstone = JsonSerializer.SerializeToUtf8Bytes(new HistorySegment("", 0, []), RoomRelations.Format);
    private static readonly TimeSpan TombstoneLifetime = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<RoomKey, Lazy<Task<IReadOnlyList<HistoryItem>>>> _reading = new();

    private IRoomStore Store => runtime.Node.Store;

    /// <summary>Returns the entries of a segment; none if it does not exist. Readers that ask at the same time share one read.</summary>
    public Task<IReadOnlyList<HistoryItem>> ReadAsync(RoomKey room, string id, long first) =>
        _reading.GetOrAdd(KeyOf(room, id, first), key => new(() => ReadOnceAsync(key))).Value;

    public async Task WriteAsync(RoomKey room, HistorySegment segment, CancellationToken cancellation)
    {
        var key = KeyOf(room, segment.Id, segment.First);
        var json = JsonSerializer.SerializeToUtf8Bytes(segment, RoomRelations.Format);
        if (await Store.TryWriteAsync(key, json, expected: null, lifetime: null, cancellation).ConfigureAwait(false) is not null)
            return;

        // An earlier attempt has written the same segment, or the record was restored from a backup that is older than this segment.
        var stored = await Store.ReadAsync(key, cancellation).ConfigureAwait(false);
        await ReplaceAsync(key, json, stored?.Version, lifetime: null, cancellation).ConfigureAwait(false);
    }

    /// <summary>Removes the segments of one block. It begins with the last, so that another attempt still finds the rest.</summary>
    public async Task RemoveAsync(RoomKey room, HistoryRange block, CancellationToken cancellation)
    {
        var key = KeyOf(room, block.Id, block.From);
        if (block.From > block.To || await Store.ReadAsync(key, cancellation).ConfigureAwait(false) is not { } stored || ItemsOf(stored) is not [_, ..] items)
            return;
        await RemoveAsync(room, block with { From = block.From + items.Count }, cancellation).ConfigureAwait(false);
        await ReplaceAsync(key, Tombstone, stored.Version, TombstoneLifetime, cancellation).ConfigureAwait(false);
    }

    private static RoomKey KeyOf(RoomKey room, string id, long first) =>
        new(Type, string.Create(CultureInfo.InvariantCulture, $"{{{FleetRoomStore.KeyOf(room)}}}/{id}/{first:x12}"));

    private static IReadOnlyList<HistoryItem> ItemsOf(StoredRoom? stored)
    {
        try
        {
            return stored is null ? [] : JsonSerializer.Deserialize<HistorySegment>(stored.Json.Span, RoomRelations.Format)?.Items ?? [];
        }
        catch (JsonException)
        {
            // Readers report it as lost. It must not stop the room from writing and trimming the other segments.
            return [];
        }
    }

    private async Task ReplaceAsync(RoomKey key, byte[] json, string? version, TimeSpan? lifetime, CancellationToken cancellation)
    {
        if (await Store.TryWriteAsync(key, json, version, lifetime, cancellation).ConfigureAwait(false) is null)
            throw new InvalidOperationException("Another instance of the room is writing its history.");
    }

    private async Task<IReadOnlyList<HistoryItem>> ReadOnceAsync(RoomKey key)
    {
        try
        {
            using var timeout = new CancellationTokenSource(runtime.Options.CurrentCallTimeout);
            return ItemsOf(await Store.ReadAsync(key, timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false));
        }
        finally
        {
            _reading.TryRemove(key, out _);
        }
    }
}
