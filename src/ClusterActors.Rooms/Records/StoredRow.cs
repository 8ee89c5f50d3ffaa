using System.Globalization;
using System.Text.Json;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Records;

/// <summary>A row as it is stored, or the removal of one.</summary>
/// <remarks>
/// A row is stored as <c>["table", "key", version, row]</c>, and a removal as <c>["table", "key"]</c>. The removal of the empty key removes all
/// older rows of its table. The order is ordinal, by table and then by key.
/// </remarks>
/// <param name="table">The name of its table.</param>
/// <param name="key">Its key.</param>
/// <param name="entry">The stored form.</param>
/// <param name="version">The state version that has written it.</param>
/// <param name="json">The row within <paramref name="entry"/>; empty for a removal.</param>
internal sealed class StoredRow(string table, string key, ReadOnlyMemory<byte> entry, int version, ReadOnlyMemory<byte> json) : IComparable<StoredRow>
{
    /// <summary>The limit for the JSON of a row.</summary>
    public const int MaxJsonBytes = 64 * 1024;

    // Stands for what even the smallest row takes in memory.
    private const int OverheadBytes = 32;

    public string Table => table;

    public string Key => key;

    public ReadOnlyMemory<byte> Entry => entry;

    public int Version => version;

    public ReadOnlyMemory<byte> Json => json;

    public bool IsRemoval => json.IsEmpty;

    public bool ClearsTable => key.Length == 0;

    /// <summary>How much it counts towards <see cref="RoomOptions.MaxTableBytes"/>.</summary>
    public int Bytes => entry.Length + OverheadBytes;

    /// <summary>For a recent change, since when it has hidden a row that may still be in a run, in Unix milliseconds; otherwise 0.</summary>
    public long HidesSince { get; private init; }

    public static StoredRow Of(string table, string key, int version, ReadOnlySpan<byte> json)
    {
        Span<byte> digits = stackalloc byte[11];
        version.TryFormat(digits, out var length, provider: CultureInfo.InvariantCulture);
        byte[] entry = [.. "[\""u8, .. Encoded(table), .. "\",\""u8, .. Encoded(key), .. "\","u8, .. digits[..length], (byte)',', .. json, (byte)']'];
        return new(table, key, entry, version, entry.AsMemory(entry.Length - 1 - json.Length, json.Length));
    }

    public static StoredRow Removal(string table, string key) =>
        new(table, key, (byte[])[.. "[\""u8, .. Encoded(table), .. "\",\""u8, .. Encoded(key), .. "\"]"u8], version: 0, json: default);

    /// <summary>Returns the change that removes all rows of a table.</summary>
    public static StoredRow Clearing(string table) => Removal(table, "");

    /// <summary>Reads the array that is the reader's next value. The rows share the memory.</summary>
    /// <param name="reader">A reader that began at the start of <paramref name="source"/>.</param>
    /// <param name="source">The JSON.</param>
    /// <exception cref="JsonException">The value is not an array of rows in their order.</exception>
    public static List<StoredRow> ReadAll(ref Utf8JsonReader reader, ReadOnlyMemory<byte> source)
    {
        List<StoredRow> rows = [];
        Expect(ref reader, JsonTokenType.StartArray);
        for (StoredRow? last = null; reader.Read() && reader.TokenType == JsonTokenType.StartArray; rows.Add(last))
        {
            var row = Read(ref reader, source, last?.Table);
            last = row.CompareTo(last) > 0 ? row : throw new JsonException($"The row {row.Key} of the table {row.Table} is out of order.");
        }

        return reader.TokenType == JsonTokenType.EndArray ? rows : throw Invalid(reader);
    }

    public static Utf8JsonReader ReaderOf(ReadOnlySpan<byte> json) => new(json, new JsonReaderOptions { MaxDepth = RawJson.Deep.MaxDepth });

    public StoredRow Hiding(long since) => since == HidesSince ? this : new(table, key, entry, version, json) { HidesSince = since };

    public int CompareTo(StoredRow? other) =>
        other is null ? 1 : string.CompareOrdinal(table, other.Table) is not 0 and var order ? order : string.CompareOrdinal(key, other.Key);

    private static ReadOnlySpan<byte> Encoded(string text) => JsonEncodedText.Encode(text, RoomRelations.Format.Encoder).EncodedUtf8Bytes;

    private static StoredRow Read(ref Utf8JsonReader reader, ReadOnlyMemory<byte> source, string? lastTable)
    {
        var start = (int)reader.TokenStartIndex;
        Expect(ref reader, JsonTokenType.String);
        var table = lastTable is not null && reader.ValueTextEquals(lastTable) ? lastTable : reader.GetString()!;
        Expect(ref reader, JsonTokenType.String);
        var key = reader.GetString()!;
        if (reader.Read() && reader.TokenType == JsonTokenType.EndArray)
            return new(table, key, source[start..(int)reader.BytesConsumed], version: 0, json: default);
        if (reader.TokenType != JsonTokenType.Number || !reader.TryGetInt32(out var version) || key.Length == 0 || !reader.Read())
            throw Invalid(reader);
        var rowStart = (int)reader.TokenStartIndex;
        reader.Skip();
        var json = source[rowStart..(int)reader.BytesConsumed];
        Expect(ref reader, JsonTokenType.EndArray);
        return new(table, key, source[start..(int)reader.BytesConsumed], version, json);
    }

    private static void Expect(ref Utf8JsonReader reader, JsonTokenType token)
    {
        if (!reader.Read() || reader.TokenType != token)
            throw Invalid(reader);
    }

    private static JsonException Invalid(Utf8JsonReader reader) => new($"The stored rows are invalid at byte {reader.TokenStartIndex}.");
}
