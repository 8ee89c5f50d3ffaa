using System.Collections;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ClusterActors.SignalR.Client;

/// <summary>The JSON of one stream's view. It applies JSON Patch (RFC 6902) with the extra operation <c>append</c>.</summary>
internal sealed class ViewDocument
{
    // The view is the member with the empty name, which is the first key of every JSON Pointer.
    private readonly JsonObject _root = [];

    public TView Read<TView>(JsonSerializerOptions options) => _root[""].Deserialize<TView>(options)!;

    /// <summary>Applies an item of the stream. After an exception, the document must not be used.</summary>
    public void Apply(object? item)
    {
        // With MessagePack, the patch is a JSON text inside a map.
        var text = item is IDictionary map ? map["Json"] as string : item?.ToString();
        if (text is not ['[', ..])
            throw new InvalidDataException("An item is not a patch. The hub method must return the result of WatchChangesAsync.");
        foreach (var operation in JsonElement.Parse(text).EnumerateArray())
        {
            var (op, path) = (operation.GetProperty("op").ToString(), operation.GetProperty("path").ToString());
            if (!TryApply(op, path, operation.TryGetProperty("value", out var value) ? value.Deserialize<JsonNode>() : null))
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

    private bool TryApply(string op, string path, JsonNode? value)
    {
        string[] keys = [.. path.Split('/').Select(key => key.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal))];
        var (parent, last) = (keys[..^1].Aggregate((JsonNode?)_root, ChildOf), keys[^1]);
        if (op == "append" && ChildOf(parent, last) is JsonValue old && old.TryGetValue(out string? beginning))
            (op, value) = ("replace", beginning + (string?)value);

        var index = IndexOf(last);
        switch (op, parent)
        {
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
