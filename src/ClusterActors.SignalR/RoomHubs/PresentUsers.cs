using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>One version of the users in a room. All streams of this instance share it, and the items that lead to it. Thread-safe.</summary>
internal sealed class PresentUsers(ImmutableHashSet<string> users)
{
    // Most streams have the version before this one, or none. Slow ones can each have another.
    private const int MaxSharedItems = 16;

    private readonly ConcurrentDictionary<ImmutableHashSet<string>, JsonElement?> _itemsBySeen = new(concurrencyLevel: 1, capacity: 1);

    public ImmutableHashSet<string> Users => users;

    /// <summary>Returns the item for a page that has seen other users; <see langword="null"/> if they are the same.</summary>
    public JsonElement? ChangeFrom(ImmutableHashSet<string> seen)
    {
        if (_itemsBySeen.TryGetValue(seen, out var item))
            return item;
        var (joined, left) = (Missing(users, seen), Missing(seen, users));
        item = joined.Count + left.Count == 0 ? null : ItemOf(joined, left);
        if (_itemsBySeen.Count < MaxSharedItems)
            _itemsBySeen.TryAdd(seen, item);
        return item;
    }

    /// <summary>Returns the first item of a stream.</summary>
    public JsonElement Everyone() => ChangeFrom([]) ?? ItemOf([], []);

    private static JsonArray Missing(ImmutableHashSet<string> all, ImmutableHashSet<string> others) =>
        [.. all.Where(user => !others.Contains(user)).Select(JsonNode (user) => JsonValue.Create(user))];

    // The application's options for JSON do not apply to an element.
    private static JsonElement ItemOf(JsonArray joined, JsonArray left) =>
        JsonElement.Parse(new JsonObject { ["joined"] = joined, ["left"] = left }.ToJsonString());
}
