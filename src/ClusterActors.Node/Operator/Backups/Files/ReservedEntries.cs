using System.Text.Json;
using System.Xml;
using ClusterActors.Protocol.Data;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Projections;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Web.Applications;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>The order in which an import writes. Rooms run meanwhile, so an entry comes after all that it needs or sets going.</summary>
internal enum ImportStage
{
    /// <summary>The segments of histories and tables, and shapes. A room that lacks them reports lost data or unknown members.</summary>
    Segments,

    /// <summary>Rooms, and all other data.</summary>
    Data,

    /// <summary>Schedules, whose missed run can begin immediately.</summary>
    Schedules,

    /// <summary>The alarm index. An entry that is due wakes its room, which without its record would start empty and drop the entry.</summary>
    Alarms,
}

/// <summary>What an import must know about the entries that rooms and ASP.NET Core keep in the fleet store.</summary>
internal static class ReservedEntries
{
    public static ImportStage StageOf(ReadOnlySpan<byte> key) =>
        key.StartsWith("$rooms/state/~history/"u8) || IsShapes(key) ? ImportStage.Segments
        : key.StartsWith("$rooms/state/fleet.schedule/"u8) ? ImportStage.Schedules
        : key.StartsWith("$rooms/alarms/"u8) ? ImportStage.Alarms
        : ImportStage.Data;

    public static bool IsRecord(ReadOnlySpan<byte> key) => key.StartsWith("$rooms/state/"u8);

    /// <summary>Whether the entry is never replaced, because running instances rely on what it has.</summary>
    public static bool IsMerged(FileEntry entry) => entry.Key == FleetKeyRepository.Key || IsShapes(entry.Utf8Key.Span);

    /// <summary>Compares an entry of the file with the value that the fleet store has for its key.</summary>
    /// <remarks>What a fleet writes by itself never collides.</remarks>
    /// <param name="entry">The entry.</param>
    /// <param name="stored">The stored value.</param>
    /// <param name="isUnchanged">The condition that the store still has that value.</param>
    public static Comparison Compare(FileEntry entry, ReadOnlyMemory<byte> stored, EntryCondition isUnchanged)
    {
        var key = entry.Utf8Key.Span;
        try
        {
            if (IsShapes(key))
                return CompareShapes(entry, stored, isUnchanged);
            if (IsMerged(entry))
            {
                return FleetKeyRepository.Merge(stored, entry.Value) is { } merged
                    ? new(Presence.Absent, new ImportWrite(entry with { Value = merged }, isUnchanged))
                    : new(Presence.Identical, new ImportWrite(entry, isUnchanged));
            }

            var presence = stored.Span.SequenceEqual(entry.Value.Span) ? Presence.Identical
                : key.StartsWith("$rooms/state/~projection/"u8) ? CompareProjections(entry, stored)
                : StageOf(key) == ImportStage.Schedules ? CompareSchedules(entry.Value, stored)
                : IsRecord(key) && !key.StartsWith("$rooms/state/~"u8) ? CompareRooms(entry.Value, stored)
                : Presence.Different;
            return new(presence, new ImportWrite(entry, isUnchanged));
        }
        catch (Exception failure) when (failure is JsonException or XmlException or InvalidOperationException)
        {
            return new(Presence.Different, new ImportWrite(entry, isUnchanged));
        }
    }

    private static bool IsShapes(ReadOnlySpan<byte> key) => key.StartsWith("$rooms/state/~shape/"u8);

    /// <summary>Shapes collide only if the running release lacks something that the file's rooms can have.</summary>
    /// <remarks>The fleet then keeps its own shapes even with <c>--overwrite</c>, so that it refuses each room that has such a member.</remarks>
    private static Comparison CompareShapes(FileEntry entry, ReadOnlyMemory<byte> inFleet, EntryCondition isUnchanged)
    {
        var own = ShapeRecord.Parse(inFleet.Span) ?? ShapeRecord.Empty;
        var merged = own.Importing(ShapeRecord.Parse(entry.Value.Span) ?? ShapeRecord.Empty);
        var presence = merged is null ? Presence.Different : ReferenceEquals(merged, own) ? Presence.Identical : Presence.Absent;
        return new(presence, new ImportWrite(entry with { Value = (merged ?? own).ToJson() }, isUnchanged));
    }

    /// <summary>A rebuild follows the import, so a projection's progress does not matter. Its <see cref="HighestVersion"/> must not fall.</summary>
    private static Presence CompareProjections(FileEntry entry, ReadOnlyMemory<byte> inFleet)
    {
        return entry.Utf8Key.Span.EndsWith("/highest"u8) && VersionOf(entry.Value) > VersionOf(inFleet) ? Presence.Absent : Presence.Identical;

        static long VersionOf(ReadOnlyMemory<byte> record) => ProjectionPass.Parse<HighestVersion>(new StoredRoom(record, ""))?.Version ?? 0;
    }

    /// <summary>A room that is only read, or was deleted, has a record for a while. That counts as none, on either side.</summary>
    private static Presence CompareRooms(ReadOnlyMemory<byte> inFile, ReadOnlyMemory<byte> inFleet)
    {
        return IsVacant(inFile) ? Presence.Identical : IsVacant(inFleet) ? Presence.Absent : Presence.Different;

        static bool IsVacant(ReadOnlyMemory<byte> record) => RoomRecordJson.Read(record, out _) is { Expires: true, Keys: null };
    }

    /// <summary>
    /// Every fleet creates its schedules when it starts, and keeps changing them. One that the fleet has created by itself gives way to the
    /// file's. One that has the file's origin was restored earlier, and has gone on from there.
    /// </summary>
    private static Presence CompareSchedules(ReadOnlyMemory<byte> inFile, ReadOnlyMemory<byte> inFleet) =>
        OriginOf(inFile) is not { } origin || (OriginOf(inFleet) is { } own && (own == origin || own.Length == 0)) ? Presence.Identical : Presence.Placeholder;

    /// <returns>Empty for a schedule that version 0.9 has created, and null for a record without a schedule.</returns>
    private static string? OriginOf(ReadOnlyMemory<byte> record)
    {
        using var json = JsonDocument.Parse(record);
        return !json.RootElement.TryGetProperty("state", out var state) ? null : state.TryGetProperty("origin", out var origin) ? origin.GetString() ?? "" : "";
    }
}
