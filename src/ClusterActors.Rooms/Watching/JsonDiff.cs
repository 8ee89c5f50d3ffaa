using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using ClusterActors.Rooms.Json;

namespace ClusterActors.Rooms.Watching;

/// <summary>Finds the operations of a <see cref="RoomChange"/>. Values are equal if their JSON is, because one serializer has written both.</summary>
internal sealed class JsonDiff
{
    private readonly Utf8JsonWriter _output;
    private readonly int _maxBytes;

    private JsonDiff(Utf8JsonWriter output, int maxBytes)
    {
        _output = output;
        _maxBytes = maxBytes;
    }

    private static ReadOnlySpan<byte> SnapshotStart => """[{"op":"replace","path":"","value":"""u8;

    private bool IsFull => _output.BytesCommitted + _output.BytesPending > _maxBytes;

    /// <summary>Returns a patch, or a snapshot if that is smaller or there is no earlier value.</summary>
    public static byte[] Between(byte[]? before, byte[] after) =>
        (before is null ? null : TryPatch(before, after)) ?? [.. SnapshotStart, .. after, .. "}]"u8];

    private static byte[]? TryPatch(byte[] before, byte[] after)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var output = new Utf8JsonWriter(buffer);
        using JsonDocument first = JsonDocument.Parse(before, RoomJson.Deep), second = JsonDocument.Parse(after, RoomJson.Deep);
        var diff = new JsonDiff(output, SnapshotStart.Length + after.Length);
        output.WriteStartArray();
        diff.Compare("", first.RootElement, second.RootElement);
        output.WriteEndArray();
        output.Flush();
        return diff.IsFull ? null : buffer.WrittenSpan.ToArray();
    }

    private static ReadOnlySpan<byte> Raw(JsonElement value) => JsonMarshal.GetRawUtf8Value(value);

    private static bool AreEqual(JsonElement first, JsonElement second) => Raw(first).SequenceEqual(Raw(second));

    private static string PathOf(string parent, string member) =>
        $"{parent}/{member.Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal)}";

    private static string PathOf(string parent, int index) => FormattableString.Invariant($"{parent}/{index}");

    private static Dictionary<string, JsonElement> MembersOf(JsonElement value)
    {
        var members = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
        foreach (var member in value.EnumerateObject())
            members[member.Name] = member.Value;
        return members;
    }

    /// <summary>Returns how many items a list has lost at its start, if it has only grown at its end besides.</summary>
    private static int ShiftOf(JsonElement[] before, JsonElement[] after)
    {
        var shift = after.Length == 0 ? -1 : Array.FindIndex(before, item => AreEqual(item, after[0]));
        return shift > 0 && before.Length - shift <= after.Length && before.Skip(shift).Zip(after).All(pair => AreEqual(pair.First, pair.Second)) ? shift : 0;
    }

    private void Compare(string path, JsonElement before, JsonElement after)
    {
        if (AreEqual(before, after))
            return;
        switch (before.ValueKind == after.ValueKind ? after.ValueKind : JsonValueKind.Undefined)
        {
            case JsonValueKind.Object:
                CompareObjects(path, MembersOf(before), MembersOf(after));
                break;
            case JsonValueKind.Array:
                CompareArrays(path, [.. before.EnumerateArray()], [.. after.EnumerateArray()]);
                break;
            case JsonValueKind.String when Raw(before)[..^1] is var start && Raw(after).StartsWith(start):
                Write("append", path, [(byte)'"', .. Raw(after)[start.Length..]]);
                break;
            default:
                Write("replace", path, Raw(after));
                break;
        }
    }

    private void CompareObjects(string path, Dictionary<string, JsonElement> before, Dictionary<string, JsonElement> after)
    {
        foreach (var name in before.Keys.Where(name => !IsFull && !after.ContainsKey(name)))
            Write("remove", PathOf(path, name), []);
        foreach (var (name, value) in after.Where(_ => !IsFull))
        {
            if (!before.TryGetValue(name, out var old))
                Write("add", PathOf(path, name), Raw(value));
            else if (!AreEqual(old, value))
                Compare(PathOf(path, name), old, value);
        }
    }

    private void CompareArrays(string path, JsonElement[] before, JsonElement[] after)
    {
        var shift = ShiftOf(before, after);
        for (var count = 0; count < shift && !IsFull; count++)
            Write("remove", PathOf(path, 0), []);
        before = before[shift..];

        // Equal items at the start and the end stay, so an insertion or a removal anywhere is one operation.
        var start = 0;
        var end = 0;
        var shorter = Math.Min(before.Length, after.Length);
        while (start < shorter && AreEqual(before[start], after[start]))
            start++;
        while (start + end < shorter && AreEqual(before[^(end + 1)], after[^(end + 1)]))
            end++;
        for (var index = start; index < Math.Max(before.Length, after.Length) - end && !IsFull; index++)
        {
            if (index >= before.Length - end)
                Write("add", PathOf(path, index), Raw(after[index]));
            else if (index >= after.Length - end)
                Write("remove", PathOf(path, after.Length - end), []);
            else if (!AreEqual(before[index], after[index]))
                Compare(PathOf(path, index), before[index], after[index]);
        }
    }

    private void Write(string operation, string path, ReadOnlySpan<byte> value)
    {
        _output.WriteStartObject();
        _output.WriteString("op"u8, operation);
        _output.WriteString("path"u8, path);
        if (!value.IsEmpty)
        {
            _output.WritePropertyName("value"u8);
            _output.WriteRawValue(value, skipInputValidation: true);
        }

        _output.WriteEndObject();
    }
}
