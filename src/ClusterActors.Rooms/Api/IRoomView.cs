using System.Runtime.Serialization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms;

/// <summary>Gives a room a view, which is all that its watchers see. See <see cref="IRoomRef.WatchAsync"/>.</summary>
/// <typeparam name="TView">The view. It is serialized as a published value is, and is limited by <see cref="RoomOptions.MaxStateBytes"/>.</typeparam>
public interface IRoomView<out TView>
{
    /// <summary>
    /// Returns what a viewer sees. While there are watchers, it runs once for each distinct viewer after each call, alarm and timer.
    /// If its code never uses the viewer, one run may serve all. The result leaves when the changes before it are durable.
    /// </summary>
    /// <remarks>It can read the state and the room's fields, and cannot change the room. If it throws or refuses, the viewer's watches end.</remarks>
    /// <param name="viewer">What the server has passed to the watch, such as a user's name.</param>
    TView View(string? viewer);
}

/// <summary>A change of a room's view. Return these from a hub method, for the <c>watch</c> function of the clients.</summary>
/// <remarks>
/// It is serialized as a JSON Patch (RFC 6902) with the operations <c>add</c>, <c>remove</c> and <c>replace</c>, and with <c>append</c>,
/// which extends a string. A snapshot replaces the path <c>""</c>. An <c>add</c> to an object can name the member that follows in <c>before</c>.
/// </remarks>
[EditorBrowsable(Advanced)]
[DataContract]
[JsonConverter(typeof(Converter))]
public sealed class RoomChange
{
    private readonly byte[] _utf8;

    /// <summary>Creates a change from its operations.</summary>
    /// <param name="json">A JSON array.</param>
    /// <exception cref="JsonException">The text is not JSON.</exception>
    public RoomChange(string json) => _utf8 = Encoding.UTF8.GetBytes(JsonElement.Parse(json, RawJson.Deep).GetRawText());

    private RoomChange(byte[] utf8) => _utf8 = utf8;

    /// <summary>The operations, as a JSON array. Characters such as <c>&lt;</c> are escaped, so a text cannot end a script of a page.</summary>
    [DataMember]
    public string Json => field ??= Encoding.UTF8.GetString(JsonText.EscapeMarkup(_utf8).Span);

    /// <summary>Returns <see cref="Json"/>.</summary>
    public override string ToString() => Json;

    internal static RoomChange Of(byte[] utf8) => new(utf8);

    private sealed class Converter : JsonConverter<RoomChange>
    {
        public override RoomChange Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(RawJson.Read(ref reader));

        public override void Write(Utf8JsonWriter writer, RoomChange value, JsonSerializerOptions options)
        {
            // A raw value bypasses the writer's encoder, on which the application may rely to put JSON into a page.
            var isForPage = writer.Options.Encoder?.WillEncode('<') ?? true;
            writer.WriteRawValue(isForPage ? JsonText.EscapeMarkup(value._utf8).Span : value._utf8, skipInputValidation: true);
        }
    }
}
