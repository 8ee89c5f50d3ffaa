using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ClusterActors.Rooms.Json;

namespace ClusterActors.SignalR.Client;

/// <summary>The JSON of one stream's view. It applies JSON Patch (RFC 6902) with the extra operations <c>append</c> and <c>splice</c>.</summary>
/// <remarks>An <c>add</c> to an object can name the member that follows in <c>before</c>.</remarks>
internal sealed class ViewDocument
{
    // The view is the member with the empty name, which is the first key of every JSON Pointer.
    private readonly JsonObject _root = [];

    public TView Read<TView>(JsonSerializerOptions options) => ValueReader.Of<TView>(options).Read<TView>(JsonSerializer.SerializeToUtf8Bytes(_root[""]));

    /// <summary>Applies an item of the stream. After an exception, the document must not be used.</summary>
    public void Apply(object? item)
    {
        if (StreamItems.JsonOf(item) is not { ValueKind: JsonValueKind.Array } patch)
            throw new InvalidDataException("An item is not a patch. The hub method must return the result of WatchChangesAsync.");
        foreach (var operation in patch.EnumerateArray())
        {
            var op = operation.GetProperty("op").ToString();
            var path = operation.GetProperty("path").ToString();
            if (!TryApply(op, path, operation))
                throw new InvalidDataException($"The operation \"{op}\" at \"{path}\" does not fit the view.");
        }
    }

    private static JsonNode? ChildOf(JsonNode? parent, string key) => parent switch
    {
        JsonObject members => members[key],
        JsonArray items when IndexOf(key) < items.Count => items[IndexOf(key)],
        _ => null,
    };

    private static int IndexOf(string key) => int.TryParse(key, NumberStyles.None, CultureInfo.InvariantCulture, out var index) ? index : int.MaxValue;

    // The positions count UTF-16 code units.
    private static string? Spliced(string text, JsonElement operation, string? value)
    {
        var (at, remove) = (operation.GetProperty("at").GetInt32(), operation.GetProperty("remove").GetInt32());
        return at + remove <= text.Length ? string.Concat(text.AsSpan(0, at), value, text.AsSpan(at + remove)) : null;
    }

    private bool TryApply(string op, string path, JsonElement operation)
    {
        var value = operation.TryGetProperty("value", out var given) ? given.Deserialize<JsonNode>() : null;
        var before = operation.TryGetProperty("before", out var next) ? next.GetString() : null;
        string[] keys = [.. path.Split('/').Select(key => key.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal))];
        var parent = keys[..^1].Aggregate((JsonNode?)_root, ChildOf);
        var last = keys[^1];
        if (op is "append" or "splice" && ChildOf(parent, last) is JsonValue old && old.TryGetValue(out string? text))
        {
            value = op == "append" ? text + (string?)value : Spliced(text, operation, (string?)value);
            if (value is null)
                return false;
            op = "replace";
        }

        var index = IndexOf(last);
        switch (op, parent)
        {
            case ("add", JsonObject members) when before is not null:
                if (members.ContainsKey(last) || !members.ContainsKey(before))
                    return false;
                members.Insert(members.IndexOf(before), last, value);
                return true;
            case ("add" or "replace", JsonObject members):
                members[last] = value;
                return true;
            case ("remove", JsonObject members):
                return members.Remove(last);
            case ("add", JsonArray items) when last == "-" || index <= items.Count:
                items.Insert(Math.Min(index, items.Count), value);
                return true;
            case ("replace", JsonArray items) when index < items.Count:
                items[index] = value;
                return true;
            case ("remove", JsonArray items) when index < items.Count:
                items.RemoveAt(index);
                return true;
            default:
                return false;
        }
    }
}
