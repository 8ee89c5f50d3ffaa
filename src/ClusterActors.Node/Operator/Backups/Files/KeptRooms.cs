using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>
/// Leaves out the segments that a room has given up since the backup, if an import keeps that room. They would bring removed rows and
/// history entries back into the store, where not even a deletion finds them.
/// </summary>
/// <param name="target">The store.</param>
internal sealed partial class KeptRooms(ImportTarget target)
{
    // The records of these rooms stay out too. A room that is deleted during the import would otherwise come back without its segments.
    private readonly HashSet<string> _incomplete = new(StringComparer.Ordinal);

    /// <summary>Returns the entries of a batch that may be written. All segments must come before the rooms.</summary>
    public async Task<FileEntry[]> FilterAsync(FileEntry[] entries, CancellationToken cancellation)
    {
        // The claims, the tombstones and the segments of keys expire by themselves.
        Match[] segments = [.. entries.Where(entry => entry.Expiry == 0).Select(entry => SegmentKey().Match(entry.Key)).Where(key => key.Success)];
        var isGivenUp = await target.TestAsync([.. segments.Select(RoomOf)], (index, record) => HasGivenUp(record, segments[index]), cancellation);
        Match[] givenUp = [.. segments.Where((_, index) => isGivenUp[index])];
        _incomplete.UnionWith(givenUp.Select(RoomOf));
        return [.. entries.ExceptBy(givenUp.Select(key => key.Value), entry => entry.Key).Where(entry => !_incomplete.Contains(entry.Key))];
    }

    private static string RoomOf(Match segment) => segment.Groups["room"].Value;

    private static bool HasGivenUp(ReadOnlyMemory<byte> record, Match segment)
    {
        var (id, first) = (segment.Groups["id"].Value, long.Parse(segment.Groups["first"].ValueSpan, NumberStyles.HexNumber, CultureInfo.InvariantCulture));
        try
        {
            // The import replaces a vacant record. Any other one gets back the segments that it names, if the store has lost them.
            var room = RoomRecordJson.Read(record, out _);
            return room is not { Expires: true, Keys: null }
                && !room.Tables.Runs.Any(run => run.Id == id)
                && (room.History.Id != id || first < room.History.Origin);
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>See <see cref="SegmentRecords.KeyOf"/>.</summary>
    [GeneratedRegex($$"""^\$rooms/state/{{SegmentRecords.Type}}/\{(?<room>.+)\}/(?<id>[^}]+)/(?<first>[0-9a-f]{12})$""")]
    private static partial Regex SegmentKey();
}
