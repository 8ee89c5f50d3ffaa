using System.Globalization;

namespace ClusterActors.Rooms.Records;

/// <summary>The shards of the alarm index. Each has one scanner in the fleet, which is placed like a room.</summary>
/// <remarks><see cref="IndexEntry"/> decodes the entries.</remarks>
internal static class AlarmIndex
{
    /// <summary>The number of shards. It is part of the stored format.</summary>
    public const int Shards = 16;

    /// <summary>The room type in the address of a scanner. No registered type can have this name.</summary>
    public const string ScannerType = "$alarms";

    /// <summary>Returns the address of a shard's scanner.</summary>
    public static RoomKey ScannerOf(int shard) => new(ScannerType, shard.ToString(CultureInfo.InvariantCulture));

    /// <summary>Returns the shard of a scanner; <see langword="null"/> if the address is not that of a scanner.</summary>
    public static int? ShardOf(RoomKey scanner) =>
        int.TryParse(scanner.Id, NumberStyles.None, CultureInfo.InvariantCulture, out var shard) && shard < Shards && scanner == ScannerOf(shard)
            ? shard
            : null;

    /// <summary>Returns the entry at a position. The random token chooses the shard.</summary>
    public static AlarmEntry EntryOf(RoomKey room, IndexPosition position) => new((int)(position.Token & (Shards - 1)), position.Due, position.Token, room);
}
