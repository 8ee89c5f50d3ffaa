using System.Text.Json;
using System.Text.Json.Nodes;
using ClusterActors.Worker.Groups;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Turns the changes of a group's connections into those of its distinct users, for one stream of a page.</summary>
/// <param name="self">The page's own user, who is present from the first item on. The group may report that connection later.</param>
internal sealed class PresentUsers(string? self)
{
    private readonly Dictionary<string, int> _connections = new(StringComparer.Ordinal);
    private bool _hasBegun;

    /// <summary>Returns the item for the page; <see langword="null"/> if the users stay the same. The first change always has one.</summary>
    public JsonElement? Apply(MemberChange change)
    {
        JsonArray joined = [], left = [];

        // Arrivals count first, so that a user whose one connection replaces another stays.
        foreach (var user in change.Joined.Select(member => member.User).Prepend(_hasBegun ? null : self).OfType<string>())
        {
            if ((_connections[user] = _connections.GetValueOrDefault(user) + 1) == 1)
                joined.Add(JsonValue.Create(user));
        }

        foreach (var user in change.Left.Select(member => member.User).OfType<string>())
        {
            if (--_connections[user] == 0 && _connections.Remove(user))
                left.Add(JsonValue.Create(user));
        }

        if (_hasBegun && joined.Count + left.Count == 0)
            return null;
        _hasBegun = true;

        // The application's options for JSON do not apply to an element.
        return JsonElement.Parse(new JsonObject { ["joined"] = joined, ["left"] = left }.ToJsonString());
    }
}
