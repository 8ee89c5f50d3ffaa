using System.Globalization;
using System.Text.Json;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Storage;

/// <summary>The segments of histories, tables and keys are records of a reserved room type, so that any <see cref="IRoomStore"/> and backup has them.</summary>
/// <remarks>
/// A write can arrive long after its actor was replaced, and must not bring back an entry or a row that was removed meanwhile (R4):
/// <list type="number">
/// <item>The writer claims the segment: it reads the version of its record, or creates one without content.</item>
/// <item>It checks that it still is the room's current actor. Any later actor therefore finds the claim.</item>
/// <item>It writes the content only if the record has that version. Writing or removing the segment changes the version.</item>
/// </list>
/// </remarks>
internal static class SegmentRecords
{
    /// <summary>A segment to write, and the version that its record must have.</summary>
    public sealed record Claim(RoomKey Key, byte[] Json, string Version);

    /// <summary>No room class can have this name.</summary>
    public const string Type = "~history";

    public const string Contended = "The room is also running elsewhere, and writes its segments there.";

    // The store has no operation that removes a record, so a segment is replaced with an empty one that expires.
    private static readonly byte[] Tombstone = JsonSerializer.SerializeToUtf8Bytes(new HistorySegment("", 0, []), RoomRelations.Format);
    private static readonly TimeSpan TombstoneLifetime = TimeSpan.FromSeconds(1);

    // A removal finds a segment only through the earlier ones, so the claim of one that a crash has left unwritten must last.
    private static readonly TimeSpan ClaimLifetime = TimeSpan.FromDays(30);

    /// <summary>Returns the key of a segment's record.</summary>
    /// <remarks>The id begins with the room's key as a tag. In the fleet store, one partition and one snapshot then has both.</remarks>
    public static RoomKey KeyOf(RoomKey room, string id, long first) =>
        new(Type, string.Create(CultureInfo.InvariantCulture, $"{{{FleetRoomStore.KeyOf(room)}}}/{id}/{first:x12}"));

    /// <summary>Returns the beginning of the ids of all segments of a room type.</summary>
    public static string PrefixOf(string roomType) => $"{{{FleetRoomStore.KeyOf(new RoomKey(roomType, ""))}";

    /// <summary>Creates the record of a segment without its content. Returns its version, or <see langword="null"/> if it exists.</summary>
    public static Task<string?> TryClaimAsync(IRoomStore store, RoomKey key, ReadOnlyMemory<byte> empty, CancellationToken cancellation) =>
        store.TryWriteAsync(key, empty, expected: null, ClaimLifetime, cancellation);

    /// <exception cref="RoomReplacedException">Another actor of the room has started. No segment was written then.</exception>
    public static async Task WriteClaimedAsync(IRoomStore store, RoomStorage room, IEnumerable<Claim> claims, CancellationToken cancellation)
    {
        await room.RequireCurrentAsync(cancellation).ConfigureAwait(false);
        await Task.WhenAll(claims.Select(claim => ReplaceAsync(store, claim.Key, claim.Json, claim.Version, cancellation))).ConfigureAwait(false);
    }

    /// <summary>Writes a segment, and throws if its record has changed.</summary>
    public static async Task ReplaceAsync(IRoomStore store, RoomKey key, byte[] json, string? version, CancellationToken cancellation)
    {
        if (await store.TryWriteAsync(key, json, version, lifetime: null, cancellation).ConfigureAwait(false) is null)
            throw new InvalidOperationException(Contended);
    }

    public static bool IsRemoved(StoredRoom record) => record.Json.Span.SequenceEqual(Tombstone);

    /// <summary>Removes one record, unless it has changed.</summary>
    public static async Task<bool> TryRemoveAsync(IRoomStore store, RoomKey key, string version, CancellationToken cancellation) =>
        await store.TryWriteAsync(key, Tombstone, version, TombstoneLifetime, cancellation).ConfigureAwait(false) is not null;
}
