using System.Collections;
using System.Text.Json;

namespace ClusterActors.SignalR.Client;

/// <summary>Finds the JSON in the items that the protocols give for a stream without a type.</summary>
internal static class StreamItems
{
    /// <summary>Returns the JSON that the server has written; null if the item has only the protocol's own format.</summary>
    /// <remarks>A server that does not use System.Text.Json can send it as a text in the member <c>Json</c>.</remarks>
    public static JsonElement? JsonOf(object? item) => item switch
    {
        JsonElement json => TextIn(json) ?? json,
        IDictionary map => map["Json"] is string text ? JsonElement.Parse(text) : null,
        _ when JsonOfToken(item) is { } json => json.ValueKind == JsonValueKind.Array ? json : TextIn(json),
        _ => null,
    };

    /// <summary>Returns the JSON of an array or object that Newtonsoft.Json has parsed; null for any other item.</summary>
    public static JsonElement? JsonOfToken(object? item) => item is IEnumerable && item.ToString() is ['[' or '{', ..] text ? JsonElement.Parse(text) : null;

    private static JsonElement? TextIn(JsonElement item) =>
        item.ValueKind == JsonValueKind.Object && item.TryGetProperty("Json", out var text) && text.ValueKind == JsonValueKind.String
            ? JsonElement.Parse(text.GetString()!)
            : null;
}
