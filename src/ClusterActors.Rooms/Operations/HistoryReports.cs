using System.Text.Json;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Features;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Operations;

/// <summary>Describes histories for operators. It starts no room.</summary>
internal static class HistoryReports
{
    private const int MaxEntries = 10;

    /// <returns><see langword="null"/> if the room has never appended.</returns>
    public static async Task<RoomHistory?> HistoryOfAsync(RoomFeatures features, RoomKey room, HistoryLog log, CancellationToken cancellation)
    {
        if (log.Last == 0)
            return null;
        var newest = await HistoryPages.ReadAsync<JsonElement>(features, room, user: null, before: null, MaxEntries, isUrgent: true, cancellation)
            .ConfigureAwait(false);
        var texts = newest.ToDictionary(entry => entry.Number, entry => SetAsideCalls.StartOf(entry.Value.GetRawText()));
        var last = texts.Keys.Append(log.Last).Max();
        var count = (int)Math.Min(last - log.First + 1, MaxEntries);
        return new RoomHistory(log.First, last, [.. Enumerable.Range(0, count).Select(offset => texts.GetValueOrDefault(last - offset, "(erased)"))]);
    }
}
