using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace ClusterActors.Protocol.Messages;

/// <summary>
/// A <see cref="ServerView"/> as an element of <c>nodes</c> (PROTOCOL.md section 4): what the manager knows, then every
/// parameter of the report under its own name, numbers as numbers, lists as arrays.
/// </summary>
internal static class ServerViewJson
{
    public static void Write(Utf8JsonWriter json, ServerView view)
    {
        json.WriteString("node"u8, view.Node);
        json.WriteString("state"u8, WireNames.Of(view.State));
        json.WriteString("ip"u8, view.Ip);
        json.WriteNumber("clustersPort"u8, view.ClustersPort);
        json.WriteNumber("role"u8, view.Role);
        json.WriteNumber("lastReport"u8, view.LastReport);
        json.WriteIfAny("outstandingLeases"u8, view.OutstandingLeases);
        if (view.Member is { } member)
            json.WriteString("member"u8, WireNames.Of(member));
        if (view.Left is { } left)
            json.WriteBoolean("left"u8, left);
        if (view.Notes.Count > 0)
            json.WriteTexts("notes"u8, view.Notes.Take(ServerView.MaxNotes));

        var sink = new JsonSink(json);
        ReportFields.WriteFirstRow(view.Report, ref sink);
        ReportFields.WriteRest(view.Report, ref sink);
    }

    /// <summary>Reads a view; a report that lacks the identity takes it from the view.</summary>
    public static ServerView Read(JsonObjectReader members)
    {
        var view = new ServerView(
            members.Text("node"),
            members.State("state"),
            members.Text("ip"),
            (int)members.Whole("clustersPort", 65535, 0),
            (int)members.Whole("role", 3, 1),
            members.Whole("lastReport", long.MaxValue, 0),
            new ServerReport())
        {
            OutstandingLeases = (int?)members.OptionalInteger("outstandingLeases", int.MaxValue),
            Member = members.Member("member"),
            Left = members.FlagIfAny("left"),
            Notes = members.Texts("notes", ServerView.MaxNotes),
        };

        var report = new ReportReader();
        foreach (var member in members.Members)
        {
            if (!TryTake(ref report, member, out var reason))
                members.Refuse(reason!);
        }

        return view with { Report = report.ToReport() };
    }

    private static bool TryTake(ref ReportReader report, JsonProperty member, out string? reason)
    {
        // Convert the value to its parameter form, so that the same validation applies to both.
        reason = null;
        var name = JsonMarshal.GetRawUtf8PropertyName(member);
        switch (member.Value.ValueKind)
        {
            case JsonValueKind.Number:
                return report.TryTake(name, JsonMarshal.GetRawUtf8Value(member.Value), out reason);
            case JsonValueKind.String:
                var quoted = JsonMarshal.GetRawUtf8Value(member.Value);
                return report.TryTake(name, quoted.Contains((byte)'\\') ? Unescape(member.Value) : quoted[1..^1], out reason);
            case JsonValueKind.Array when name.SequenceEqual("origins"u8) || name.SequenceEqual("events"u8):
                return report.TryTake(name, JsonMarshal.GetRawUtf8Value(member.Value), out reason);
            case JsonValueKind.Array:
                var list = new ArrayBufferWriter<byte>();
                foreach (var element in member.Value.EnumerateArray())
                {
                    if (list.WrittenCount > 0)
                        list.Write(","u8);
                    var item = JsonMarshal.GetRawUtf8Value(element);
                    list.Write(element.ValueKind == JsonValueKind.String && item.Contains((byte)'\\') ? Unescape(element) : item.Trim((byte)'"'));
                }

                return report.TryTake(name, list.WrittenSpan, out reason);
            default:
                return true;
        }
    }

    private static byte[] Unescape(JsonElement value)
    {
        var reader = new Utf8JsonReader(JsonMarshal.GetRawUtf8Value(value));
        _ = reader.Read();
        var text = new byte[reader.ValueSpan.Length];
        try
        {
            return text[..reader.CopyString(text)];
        }
        catch (InvalidOperationException)
        {
            // An unpaired surrogate is invalid. The empty value is rejected wherever text is required.
            return [];
        }
    }

    private readonly ref struct JsonSink(Utf8JsonWriter json) : IReportSink
    {
        private readonly Utf8JsonWriter _json = json;

        public void Number(ReadOnlySpan<byte> name, long value) => _json.WriteNumber(name, value);

        public void Percent(ReadOnlySpan<byte> name, double value) => _json.WriteNumber(name, Math.Round(value, 2));

        public void Text(ReadOnlySpan<byte> name, string value) => _json.WriteString(name, value);

        public void Numbers(ReadOnlySpan<byte> name, IReadOnlyList<int> values)
        {
            _json.WriteStartArray(name);
            foreach (var value in values)
                _json.WriteNumberValue(value);
            _json.WriteEndArray();
        }

        public void Texts(ReadOnlySpan<byte> name, IReadOnlyList<string> values) => _json.WriteTexts(name, values);

        public void Objects<T>(ReadOnlySpan<byte> name, IReadOnlyList<T> items, Action<Utf8JsonWriter, T> writeMembers) =>
            _json.WriteObjects(name, items, writeMembers);
    }
}
