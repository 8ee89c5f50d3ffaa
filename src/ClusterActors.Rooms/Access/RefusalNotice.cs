using System.Text.Json;
using System.Text.Json.Nodes;
using ClusterActors.Actors.Worker;
using ClusterActors.Rooms.Context;

namespace ClusterActors.Rooms.Access;

/// <summary>The last message of a subscriber that has lost its right: <c>{"$refused":{"code":…,"detail":…,"room":…}}</c>.</summary>
internal static class RefusalNotice
{
    private const string Member = "$refused";

    public static Publication For(RoomKey room, string connectionId, RoomException denial)
    {
        // Only the message of a refusal is meant for the user.
        var detail = denial.Error == RoomError.Refused ? denial.Message : "The room could not check your access.";
        var refusal = new JsonObject { ["code"] = denial.Code ?? "failed", ["detail"] = detail, ["room"] = room.ToString() };
        return new Publication(MessageKind.Text, JsonSerializer.SerializeToUtf8Bytes(new JsonObject { [Member] = refusal }), connectionId);
    }

    /// <summary>Returns the refusal in a room's message; <see langword="null"/> for any other message.</summary>
    public static JsonElement? Read(ReadOnlySpan<byte> message)
    {
        try
        {
            return message.StartsWith("{\"$refused\":{\"code\":"u8) ? JsonElement.Parse(message).GetProperty(Member) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
