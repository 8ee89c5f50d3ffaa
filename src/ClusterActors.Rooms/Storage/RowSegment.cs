using System.Text.Json;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Storage;

/// <summary>Reads and writes the segments of a <see cref="TableRun"/>. Each is <c>{"rows":[entry,...]}</c>.</summary>
internal static class RowSegment
{
    /// <summary>A segment ends before its entries exceed this. Even a store that escapes all text then stays below the limit of a record.</summary>
    public const int MaxBytes = 256 * 1024;

    /// <summary>The record that claims a segment.</summary>
    public static ReadOnlyMemory<byte> Claim { get; } = "{}"u8.ToArray();

    private static ReadOnlySpan<byte> Start => "{\"rows\":["u8;

    /// <param name="rows">At least one row.</param>
    public static byte[] Write(IReadOnlyList<StoredRow> rows)
    {
        var json = new byte[Start.Length + rows.Sum(row => row.Entry.Length + 1) + 1];
        Start.CopyTo(json);
        var length = Start.Length;
        foreach (var row in rows)
        {
            row.Entry.Span.CopyTo(json.AsSpan(length));
            length += row.Entry.Length;
            json[length++] = (byte)',';
        }

        "]}"u8.CopyTo(json.AsSpan(length - 1));
        return json;
    }

    /// <summary>Returns the rows of a record; none if it is a claim, has been removed, or is another kind of segment.</summary>
    /// <exception cref="JsonException">The record is damaged.</exception>
    public static List<StoredRow> Read(ReadOnlyMemory<byte> json)
    {
        var reader = StoredRow.ReaderOf(json.Span);
        var hasRows = reader.Read() && reader.Read() && reader.TokenType == JsonTokenType.PropertyName && reader.ValueTextEquals("rows"u8);
        return hasRows ? StoredRow.ReadAll(ref reader, json) : [];
    }
}
