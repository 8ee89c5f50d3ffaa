using System.Text.Json;

namespace ClusterActors.Rooms.Records;

/// <summary>What a room sends to the workers that follow its history. It is part of the wire format.</summary>
/// <remarks>
/// A history that has never been edited is sent as its bare <see cref="HistoryLog"/>. Any other is sent as this record.
/// Version 0.17 sends and reads both forms.
/// </remarks>
/// <param name="Log">The log, without its limits and its garbage.</param>
/// <param name="IsPartial">Whether edits are left out because of their size, so that a follower must read the room's record.</param>
internal sealed record HistoryHead(HistoryLog Log, bool IsPartial)
{
    private const int MaxBytes = 48 * 1024;

    /// <summary>Leaves out the entries that would make the head large, because those are about to be in segments.</summary>
    public static byte[] Write(HistoryLog log)
    {
        var bytes = 0;
        var head = new HistoryLog(log.Id, log.Origin, log.First, log.Archived, [.. log.Recent.TakeWhile(item => (bytes += item.Bytes) <= MaxBytes)]);
        if (log.Edits is not { } edits)
            return JsonSerializer.SerializeToUtf8Bytes(head, RoomRelations.Format);
        var isPartial = log.RecentBytes > MaxBytes;
        head = head with { Edits = isPartial ? edits with { Pending = HistoryEdits.None.Pending } : edits };
        return JsonSerializer.SerializeToUtf8Bytes(new HistoryHead(head, isPartial), RoomRelations.Format);
    }

    public static HistoryHead Read(ReadOnlySpan<byte> json) => json.StartsWith("{\"log\":"u8)
        ? JsonSerializer.Deserialize<HistoryHead>(json, RoomRelations.Format)!
        : new(JsonSerializer.Deserialize<HistoryLog>(json, RoomRelations.Format)!, IsPartial: false);
}
