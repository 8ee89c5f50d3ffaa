using System.Globalization;
using ClusterActors.Protocol;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Operations;

/// <summary>One page of a <see cref="WorkListing"/>. It can be short or empty, and still have a successor.</summary>
/// <param name="Items">The items. Those of one room are never split, so there can be more than the limit.</param>
/// <param name="Next">Where the next page begins; <see langword="null"/> after the last.</param>
internal sealed record WorkPage(IReadOnlyList<WorkItem> Items, string? Next);

/// <summary>Lists the fleet's jobs and set-aside work. It reads only the rooms with a <see cref="IndexEntry.WorkMarker"/>, and starts none.</summary>
/// <param name="Phase">The phase to list; <see langword="null"/> for all.</param>
/// <param name="RoomType">The room type to list; <see langword="null"/> for all.</param>
/// <param name="After">The <see cref="WorkPage.Next"/> of the previous page.</param>
/// <param name="Limit">The number of items at which a page ends.</param>
internal sealed record WorkListing(WorkPhase? Phase = null, string? RoomType = null, string? After = null, int Limit = 100)
{
    // A page ends after this many markers, so that a filter that matches little cannot make it time out.
    private const int MaxMarkers = 1000;
    private const int ConcurrentReads = 25;

    /// <summary>Counts the fleet's set-aside work by room type. It reads no room.</summary>
    public static async Task<IReadOnlyDictionary<string, SetAsideCounts>> CountSetAsideAsync(RoomContext context, CancellationToken cancellation)
    {
        Dictionary<string, SetAsideCounts> counts = [];
        HashSet<RoomKey> seen = [];
        var markers = Markers(context, IndexEntry.WorkMarker.WithSetAside, after: null, mayLag: true);
        await foreach (var marker in markers.WithCancellation(cancellation).ConfigureAwait(false))
        {
            if (IndexEntry.Of(marker) is IndexEntry.WorkMarker work && seen.Add(marker.Room))
                counts[marker.Room.Type] = counts.GetValueOrDefault(marker.Room.Type) + work.SetAside;
        }

        return counts;
    }

    /// <exception cref="FormatException"><see cref="After"/> is not from a page.</exception>
    public async Task<WorkPage> ReadAsync(RoomContext context, CancellationToken cancellation)
    {
        var range = Phase switch
        {
            null => IndexEntry.WorkMarker.All,
            WorkPhase.SetAside => IndexEntry.WorkMarker.WithSetAside,
            _ => IndexEntry.WorkMarker.WithActiveJobs,
        };
        List<WorkItem> items = [];
        HashSet<RoomKey> listed = [];
        AlarmEntry? last = null;
        var count = 0;
        var chunks = Markers(context, range, ParseAfter(), mayLag: false).Chunk(ConcurrentReads);
        await foreach (var markers in chunks.WithCancellation(cancellation).ConfigureAwait(false))
        {
            var rooms = await Task.WhenAll(markers.Select(marker => ItemsOfAsync(context, marker, cancellation))).ConfigureAwait(false);
            foreach (var (marker, found) in markers.Zip(rooms))
            {
                if (last is { } end && (count >= MaxMarkers || (items.Count >= Limit && found.Length > 0)))
                    return new WorkPage(items, string.Create(CultureInfo.InvariantCulture, $"{end.Due:x}-{end.Token:x}"));
                if (found.Length > 0 && listed.Add(marker.Room))
                    items.AddRange(found);
                last = marker;
                count++;
            }
        }

        return new WorkPage(items, Next: null);
    }

    private static IAsyncEnumerable<AlarmEntry> Markers(RoomContext context, IndexRange range, AlarmEntry? after, bool mayLag) =>
        context.Hosting.State.Conflict is { } conflict
            ? throw new InvalidOperationException(conflict)
            : MarkerListing.ListAsync(context.Node.Store, range, after, mayLag, context.Options.CurrentCallTimeout, context.Clock);

    private AlarmEntry? ParseAfter()
    {
        if (string.IsNullOrEmpty(After))
            return null;
        return After.Split('-') is [{ Length: 12 } dueText, var tokenText]
            && long.TryParse(dueText, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var due)
            && long.TryParse(tokenText, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var token)
            && token > 0
                ? AlarmIndex.EntryOf(default, new IndexPosition(due, token))
                : throw new FormatException($"{Wording.Quote(After)} is not a position in the list of jobs. Use the one from the previous page.");
    }

    private async Task<WorkItem[]> ItemsOfAsync(RoomContext context, AlarmEntry marker, CancellationToken cancellation)
    {
        if ((RoomType ?? marker.Room.Type) != marker.Room.Type
            || await context.Node.Store.ReadAsync(marker.Room, cancellation).ConfigureAwait(false) is not { } stored)
        {
            return [];
        }

        // A record that version 0.9 has written names no marker. One that names another marker is listed with that one.
        var record = InspectedRoom.Of(marker.Room.Id, stored, type: null).Record;
        return (record.Marker?.Token ?? marker.Token) == marker.Token
            ? [.. WorkItem.AllOf(marker.Room, record, context.Node.Now).Where(item => (Phase ?? item.Phase) == item.Phase)]
            : [];
    }
}
