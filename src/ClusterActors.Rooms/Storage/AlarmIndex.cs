using System.Globalization;

namespace ClusterActors.Rooms.Storage;

/// <summary>The layout of the alarm index. Each shard has one scanner in the fleet, which is placed like a room.</summary>
internal static class AlarmIndex
{
    /// <summary>The number of shards. It is part of the stored format.</summary>
    public const int Shards = 16;

    /// <summary>The room type in the address of a scanner. No registered type can have this name.</summary>
    public const string ScannerType = "$alarms";

    // The high bits of the token of an entry that was due within minutes when it was added. They are part of the stored format.
    private const long ShortMark = 0x5A5A_5A00_0000_0000;
    private const long RandomBits = 0xFF_FFFF_FFFF;

    /// <summary>Returns a position with a new token.</summary>
    public static IndexPosition NewPosition(long due, long now) =>
        new(due, due - now <= RoomRecord.MaxRetryDelay ? ShortMark | (Random.Shared.NextInt64() & RandomBits) : Random.Shared.NextInt64(1, long.MaxValue));

    /// <summary>Whether an entry was due within <see cref="RoomRecord.MaxRetryDelay"/> when it was added. Version 0.10 does not mark its entries.</summary>
    public static bool WasDueSoon(AlarmEntry entry) => (entry.Token & ~RandomBits) == ShortMark;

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
