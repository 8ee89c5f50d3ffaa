using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>The result of a call: a value, with the room's version unless it is that of a query, or an error.</summary>
[JsonConverter(typeof(PageWire.OutcomeConverter))]
internal sealed record CallOutcome(object? Value, RoomVersion? Version, PageError? Error = null)
{
    public static CallOutcome Of(PageError error) => new(Value: null, Version: null, error);
}

/// <summary>The names and the JSON that a room hub shares with its clients. The application's options do not change them.</summary>
internal static class PageWire
{
    internal sealed class OutcomeConverter : JsonConverter<CallOutcome>
    {
        public override CallOutcome Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, CallOutcome value, JsonSerializerOptions options)
        {
            if (value.Error is { } error)
            {
                WriteError(writer, error);
                return;
            }

            writer.WriteStartObject();
            value.Version?.WriteTo(writer);
            writer.WritePropertyName("value"u8);
            if (value.Value is null)
                writer.WriteNullValue();
            else if (value.Value is JsonElement json)
                json.WriteTo(writer);
            else
                JsonSerializer.Serialize(writer, value.Value, value.Value.GetType(), options);
            writer.WriteEndObject();
        }
    }

    public const string Hello = "ClusterActors.Hello";
    public const string Call = "ClusterActors.Call";

    /// <summary>The last item of a complete read. SignalR also completes a stream that it has canceled.</summary>
    public static JsonElement End { get; } = JsonElement.Parse("""{"end":true}""");

    public static JsonElement HelloOf(string userTag, long? maxCallBytes) => ObjectOf(writer =>
    {
        writer.WriteString("userTag"u8, userTag);
        writer.WriteNumber("maxCalls"u8, CallLanes.MaxInFlight);
        if (maxCallBytes is { } bytes)
            writer.WriteNumber("maxCallBytes"u8, bytes);
        else
            writer.WriteNull("maxCallBytes"u8);
        writer.WriteNumber("maxQueries"u8, StreamLimit.MaxQueries);
    });

    /// <summary>Returns the last item of a stream that has failed.</summary>
    public static JsonElement ItemOf(PageError error) => ObjectOf(writer =>
    {
        writer.WritePropertyName("error"u8);
        WriteError(writer, error);
    });

    private static void WriteError(Utf8JsonWriter writer, PageError error)
    {
        writer.WriteStartObject();
        writer.WriteString("kind"u8, error.Kind switch
        {
            PageErrorKind.Refused => "refused",
            PageErrorKind.Unavailable => "unavailable",
            _ => "failed",
        });
        writer.WriteString("code"u8, error.Code);
        writer.WriteString("message"u8, error.Message);
        writer.WriteBoolean("mayHaveHappened"u8, error.MayHaveHappened);
        if (error.FirstEntry is { } first)
            writer.WriteNumber("first"u8, first);
        writer.WriteEndObject();
    }

    private static JsonElement ObjectOf(Action<Utf8JsonWriter> writeMembers)
    {
        var json = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(json))
        {
            writer.WriteStartObject();
            writeMembers(writer);
            writer.WriteEndObject();
        }

        return JsonElement.Parse(json.WrittenSpan);
    }
}
