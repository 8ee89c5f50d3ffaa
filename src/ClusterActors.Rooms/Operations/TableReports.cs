using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Operations;

/// <summary>Describes tables for operators. It starts no room.</summary>
internal static class TableReports
{
    // With one more row, a page is no larger than a state.
    private const int PageBytes = 256 * 1024;

    // The JSON of a reply can need that much for a character of a key.
    private const int BytesPerCharacter = 6;

    public static SavedTable[] TablesOf(TableLog log) => [.. log.Sizes.Select(table => new SavedTable(table.Key, table.Value.Rows, table.Value.Bytes))];

    /// <summary>Reads the page that a request asks for.</summary>
    public static async Task<SavedRows> RowsOfAsync(RoomContext context, RoomKey room, RoomsRequest request, CancellationToken cancellation)
    {
        var table = request.Table!;
        List<SavedRow> rows = [];
        var bytes = 0;
        var scan = new TableScan(room, key => context.Node.Store.ReadAsync(key, cancellation));
        await foreach (var row in scan.ReadAsync(table, request.After ?? "").ConfigureAwait(false))
        {
            if (rows.Count == request.Count || bytes >= PageBytes)
                return new([.. rows], Next: rows[^1].Key);
            rows.Add(new(row.Key, row.Version, row.Json));
            bytes += row.Json.Length + (BytesPerCharacter * row.Key.Length);
        }

        // A misspelled name must not look like an empty table.
        if (rows is not [] || request.After is not null || context.Types.Find(room.Type) is not { } type || type.Code.Tables.Any(each => each.Name == table))
            return new([.. rows]);
        var names = string.Join(", ", type.Code.Tables.Select(each => each.Name).DefaultIfEmpty("none"));
        return new([], Problem: $"The room type {room.Type} has no table \"{table}\". Its tables are: {names}.");
    }
}
