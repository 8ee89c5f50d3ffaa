using System.Text;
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

    /// <summary>Returns a text that a room publishes. If a client could take it for a notice, it becomes a JSON string.</summary>
    public static byte[] Escape(byte[] text) => HasMember(text) ? JsonSerializer.SerializeToUtf8Bytes(Encoding.UTF8.GetString(text)) : text;

    // A handler's client has a parser of its own, so any spelling and position of the member counts.
    private static bool HasMember(ReadOnlySpan<byte> text)
    {
        if (text.TrimStart(" \t\r\n"u8) is not [(byte)'{', ..] || (!text.Contains((byte)'$') && text.IndexOf("\\u0024"u8) < 0))
            return false;
        var reader = new Utf8JsonReader(text, new JsonReaderOptions { MaxDepth = int.MaxValue });
        try
        {
            while (reader.Read())
            {
                var isTopLevelName = reader is { TokenType: JsonTokenType.PropertyName, CurrentDepth: 1 };
                if (isTopLevelName && Member.Equals(reader.GetString(), StringComparison.OrdinalIgnoreCase))
                    return true;
            }

            return false;
        }
        catch (JsonException)
        {
            return false;
        }
        catch (InvalidOperationException)
        {
            // A name is not valid Unicode, which would not stop a browser.
            return true;
        }
    }
}
