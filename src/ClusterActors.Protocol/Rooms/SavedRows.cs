namespace ClusterActors.Protocol.Rooms;

/// <summary>A table that has rows. The HTTP API returns it as it is.</summary>
internal sealed record SavedTable(
    [Description("Its name.")] string Name,
    [Description("The number of its rows.")] int Rows,
    [Description("How much they count towards RoomOptions.MaxTableBytes.")] long Bytes);

/// <summary>One page of a table.</summary>
/// <param name="Rows">The rows, in the order of their keys.</param>
/// <param name="Next">Where the next page begins; null after the last.</param>
/// <param name="Problem">Why the table cannot be read.</param>
internal sealed record SavedRows(SavedRow[] Rows, string? Next = null, string? Problem = null)
{
    /// <summary>Stands for the page that is missing from a reply.</summary>
    public static SavedRows NotRead { get; } = new([], Problem: "No worker has read the rows. That needs a worker with rooms, and version 0.18 on all nodes.");
}

/// <summary>A row as it is stored.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Version">The state version that has written it.</param>
/// <param name="Json">The row in UTF-8. It is base64 on the wire, which bounds its size there.</param>
internal sealed record SavedRow(string Key, int Version, ReadOnlyMemory<byte> Json);
