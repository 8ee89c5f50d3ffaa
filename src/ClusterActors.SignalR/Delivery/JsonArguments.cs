using System.Text.Json;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace ClusterActors.SignalR.Delivery;

/// <summary>Converts arguments that a backend or a room gives as JSON into values that any hub protocol can serialize.</summary>
internal static class JsonArguments
{
    public static InvocationMessage CreateInvocation(IHubProtocol protocol, string method, IEnumerable<JsonElement> arguments) =>
        new(method, [.. arguments.Select(argument => Convert(protocol, argument))]);

    /// <summary>Converts one value. SignalR's JSON protocol gets it unchanged, so that numbers keep all their digits.</summary>
    public static object? Convert(IHubProtocol protocol, JsonElement value) => protocol is JsonHubProtocol ? value : ToPlain(value);

    private static object? ToPlain(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => ToDictionary(value),
        JsonValueKind.Array => value.EnumerateArray().Select(ToPlain).ToArray(),
        JsonValueKind.String => value.GetString(),
        JsonValueKind.Number when value.TryGetInt32(out var small) => small,
        JsonValueKind.Number when value.TryGetInt64(out var large) => large,
        JsonValueKind.Number => value.GetDouble(),
        JsonValueKind.True => true,
        JsonValueKind.False => false,
        _ => null,
    };

    // The last of two members with one name wins, as in JavaScript.
    private static Dictionary<string, object?> ToDictionary(JsonElement value)
    {
        var members = new Dictionary<string, object?>(StringComparer.Ordinal);
        foreach (var member in value.EnumerateObject())
            members[member.Name] = ToPlain(member.Value);
        return members;
    }
}
