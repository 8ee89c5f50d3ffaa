using System.Text.Json;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>The order in which an import writes. Rooms run meanwhile, so an entry comes after all that it needs or sets going.</summary>
internal enum ImportStage
{
    /// <summary>The segments of histories. A room that lacks them reports lost entries, and would leave trimmed ones behind.</summary>
    Segments,

    /// <summary>Rooms, and all other data.</summary>
    Data,

    /// <summary>Schedules, whose missed run can begin immediately.</summary>
    Schedules,

    /// <summary>The alarm index. An entry that is due wakes its room, which without its record would start empty and drop the entry.</summary>
    Alarms,
}

/// <summary>What an import must know about the entries that rooms keep in the fleet store.</summary>
internal static class RoomEntries
{
    public static ImportStage StageOf(ReadOnlySpan<byte> key) =>
        key.StartsWith("$rooms/state/~history/"u8) ? ImportStage.Segments
        : key.StartsWith("$rooms/state/fleet.schedule/"u8) ? ImportStage.Schedules
        : key.StartsWith("$rooms/alarms/"u8) ? ImportStage.Alarms
        : ImportStage.Data;

    public static bool IsRecord(ReadOnlySpan<byte> key) => key.StartsWith("$rooms/state/"u8);

    /// <summary>Compares an entry of the file with the value that the fleet store has for its key.</summary>
    /// <remarks>
    /// Every fleet creates its schedules when it starts, and keeps changing them, so those never collide. One that the fleet has created by itself
    /// gives way to the file's. One that has the file's origin was restored earlier, and has gone on from there.
    /// The progress of a projection never collides either, because a rebuild follows the import.
    /// </remarks>
    public static Presence Compare(FileEntry entry, ReadOnlyMemory<byte> stored)
    {
        if (stored.Span.SequenceEqual(entry.Value.Span) || entry.Utf8Key.Span.StartsWith("$rooms/state/~projection/"u8))
            return Presence.Identical;
        if (StageOf(entry.Utf8Key.Span) != ImportStage.Schedules)
            return Presence.Different;
        try
        {
            var inFile = OriginOf(entry.Value);
            var inFleet = OriginOf(stored);
            return inFile is null || inFleet == inFile || inFleet is "" ? Presence.Identical : Presence.Placeholder;
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            return Presence.Different;
        }
    }

    /// <returns>Empty for a schedule that version 0.9 has created, and null for a record without a schedule.</returns>
    private static string? OriginOf(ReadOnlyMemory<byte> record)
    {
        using var json = JsonDocument.Parse(record);
        return !json.RootElement.TryGetProperty("state", out var state) ? null : state.TryGetProperty("origin", out var origin) ? origin.GetString() ?? "" : "";
    }
}
