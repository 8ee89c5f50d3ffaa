using System.Globalization;
using System.Text.Json;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Storage;

/// <summary>The segments of histories and of keys are records of a reserved room type, so that any <see cref="IRoomStore"/> and backup has them.</summary>
internal static class SegmentRecords
{
    /// <summary>No room class can have this name.</summary>
    public const string Type = "~history";

    // The store has no operation that removes a record, so a segment is replaced with an empty one that expires.
    private static readonly byte[] Tombstone = JsonSerializer.SerializeToUtf8Bytes(new HistorySegment("", 0, []), RoomRelations.Format);
    private static readonly TimeSpan TombstoneLifetime = TimeSpan.FromSeconds(1);

    /// <summary>Returns the key of a segment's record.</summary>
    /// <remarks>The id begins with the room's key as a tag. In the fleet store, one partition and one snapshot then has both.</remarks>
    public static RoomKey KeyOf(RoomKey room, string id, long first) =>
        new(Type, string.Create(CultureInfo.InvariantCulture, $"{{{FleetRoomStore.KeyOf(room)}}}/{id}/{first:x12}"));

    /// <summary>Returns the beginning of the ids of all segments of a room type.</summary>
    public static string PrefixOf(string roomType) => $"{{{FleetRoomStore.KeyOf(new RoomKey(roomType, ""))}";

    /// <summary>Removes one record, unless it has changed.</summary>
    public static async Task<bool> TryRemoveAsync(IRoomStore store, RoomKey key, string version, CancellationToken cancellation) =>
        await store.TryWriteAsync(key, Tombstone, version, TombstoneLifetime, cancellation).ConfigureAwait(false) is not null;
}
