using System.Runtime.InteropServices;
using System.Text.Json;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Storage;

/// <summary>Reads and writes the property <c>tables</c> of a record.</summary>
/// <remarks>
/// <code>
/// { "sizes": { "table": [rows, bytes] }, "recent": [entry, ...], "hidesSince": time,
///   "runs": [[id, segments, bytes, hidesSince]], "garbage": [[id, segments]] }
/// </code>
/// <see cref="StoredRow"/> describes an entry.
/// </remarks>
internal static class TableLogJson
{
    public static void Write(Utf8JsonWriter json, TableLog log)
    {
        json.WriteStartObject("tables"u8);
        json.WriteStartObject("sizes"u8);
        foreach (var (table, size) in log.Sizes)
        {
            json.WriteStartArray(table);
            json.WriteNumberValue(size.Rows);
            json.WriteNumberValue(size.Bytes);
            json.WriteEndArray();
        }

        json.WriteEndObject();
        json.WriteStartArray("recent"u8);
        foreach (var change in log.Recent)
            json.WriteRawValue(change.Entry.Span, skipInputValidation: true);
        json.WriteEndArray();
        json.WriteNumber("hidesSince"u8, log.RecentHidesSince);
        json.WriteStartArray("runs"u8);
        foreach (var run in log.Runs)
            WriteRun(json, run.Id, run.Segments, run.Bytes, run.HidesSince);
        json.WriteEndArray();
        json.WriteStartArray("garbage"u8);
        foreach (var run in log.Garbage)
            WriteRun(json, run.Id, run.Segments);
        foreach (var draft in log.Drafts)
            WriteRun(json, draft.Id, 0);
        json.WriteEndArray();
        json.WriteEndObject();
    }

    public static TableLog Read(JsonElement json)
    {
        var recent = JsonMarshal.GetRawUtf8Value(json.GetProperty("recent")).ToArray();
        var reader = StoredRow.ReaderOf(recent);
        var changes = StoredRow.ReadAll(ref reader, recent);
        var since = json.GetProperty("hidesSince").GetInt64();
        var sizes = json.GetProperty("sizes").EnumerateObject()
            .Select(table => KeyValuePair.Create(table.Name, new TableSize(table.Value[0].GetInt32(), table.Value[1].GetInt64())));
        return new TableLog
        {
            Sizes = TableLog.Empty.Sizes.SetItems(sizes),
            Recent = [.. changes.Select(change => change.Hiding(since))],
            Runs = [.. json.GetProperty("runs").EnumerateArray().Select(run => RunOf(run) with { Bytes = run[2].GetInt64(), HidesSince = run[3].GetInt64() })],
            Garbage = [.. json.GetProperty("garbage").EnumerateArray().Select(RunOf)],
        };
    }

    private static TableRun RunOf(JsonElement run) => new(run[0].GetString() ?? throw new FormatException("A run has no id."), run[1].GetInt32());

    private static void WriteRun(Utf8JsonWriter json, string id, params ReadOnlySpan<long> numbers)
    {
        json.WriteStartArray();
        json.WriteStringValue(id);
        foreach (var number in numbers)
            json.WriteNumberValue(number);
        json.WriteEndArray();
    }
}
