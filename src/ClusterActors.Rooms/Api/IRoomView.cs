using System.Runtime.Serialization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms;

/// <summary>Gives a room a view, which is all that its watchers see. See <see cref="IRoomRef.WatchAsync{TView}(string, CancellationToken)"/>.</summary>
/// <remarks>
/// The declared type of a value decides which members leave the room. An abstract class, a type without members or a type with
/// <c>[JsonDerivedType]</c> sends the whole value and the name of its type. Any other type sends only its own members.
/// <para>
/// A member that one of the instance's hub protocols hides is left out for all readers. One that a protocol writes with a converter of your own
/// fails the view, unless the view's options convert it too. <c>[JsonInclude]</c> sends either member as it is.
/// </para>
/// <para>.NET readers restore fields, private setters and derived types. They cannot create an interface that has members.</para>
/// <para>A view is written in the room, so a converter knows neither the reader nor its culture. Use the viewer for that.</para>
/// </remarks>
/// <typeparam name="TView">The view. It is serialized as a published value is, and is limited by <see cref="RoomOptions.MaxStateBytes"/>.</typeparam>
public interface IRoomView<out TView>
{
    /// <summary>
    /// Returns what a viewer sees. While there are watchers, it runs once for each distinct viewer after each alarm, timer and call
    /// other than a query.
    /// If its code never uses the viewer, one run may serve all. The result leaves when the changes before it are durable.
    /// </summary>
    /// <remarks>It can read the state and the room's fields, and cannot change the room. If it throws or refuses, the viewer's watches end.
    /// If it changes the state in place, that is undone, and all watches end.</remarks>
    /// <param name="viewer">What the server has passed to the watch, such as a user's name.</param>
    TView View(string? viewer);
}

/// <summary>A change of a room's view. Return these from a hub method, for the <c>watch</c> function of the clients.</summary>
/// <remarks>
/// It is serialized as a JSON Patch (RFC 6902) with the operations <c>add</c>, <c>remove</c> and <c>replace</c>, and with <c>append</c>,
/// which extends a string. A snapshot replaces the path <c>""</c>. An <c>add</c> to an object can name the member that follows in <c>before</c>.
/// <para>
/// A snapshot can come at any time, and a patch is never larger. A moved item is removed and added, and a list whose order has mostly changed
/// is sent whole. Give items an <c>Id</c>, <c>Key</c> or <c>Name</c>, so that a changed item is recognized among added and removed ones.
/// </para>
/// <para>
/// Return the stream unwrapped. A wrapper in your method or a hub filter costs a thread switch per client and change. A source-generated JSON
/// context need not list this type, but a MessagePack resolver must include the standard one.
/// </para>
/// </remarks>
[EditorBrowsable(Advanced)]
[DataContract]
[JsonConverter(typeof(Converter))]
public sealed class RoomChange
{
    private readonly byte[] _utf8;
    private readonly RoomVersion? _version;

    /// <summary>Creates a change from its operations.</summary>
    /// <param name="json">A JSON array.</param>
    /// <exception cref="JsonException">The text is not JSON.</exception>
    public RoomChange(string json) => _utf8 = Encoding.UTF8.GetBytes(JsonElement.Parse(json, RawJson.Deep).GetRawText());

    private RoomChange(byte[] utf8, RoomVersion? version) => (_utf8, _version) = (utf8, version);

    /// <summary>The operations, as a JSON array. Characters such as <c>&lt;</c> are escaped, so a text cannot end a script of a page.</summary>
    [DataMember]
    public string Json => field ??= Encoding.UTF8.GetString(JsonText.EscapeMarkup(_utf8).Span);

    internal ReadOnlySpan<byte> Utf8 => _utf8;

    /// <summary>Returns <see cref="Json"/>.</summary>
    public override string ToString() => Json;

    internal static RoomChange Of(byte[] utf8) => new(utf8, version: null);

    /// <summary>Returns a change that is serialized as an object, with the version of its view and with the operations in <c>patch</c>.</summary>
    internal RoomChange With(RoomVersion? version) => version is null ? this : new(_utf8, version);

    private sealed class Converter : JsonConverter<RoomChange>
    {
        public override RoomChange Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => Of(RawJson.Read(ref reader));

        public override void Write(Utf8JsonWriter writer, RoomChange value, JsonSerializerOptions options)
        {
            if (value._version is { } version)
            {
                writer.WriteStartObject();
                version.WriteTo(writer);
                writer.WritePropertyName("patch"u8);
            }

            // A raw value bypasses the writer's encoder, on which the application may rely to put JSON into a page.
            var isForPage = writer.Options.Encoder?.WillEncode('<') ?? true;
            writer.WriteRawValue(isForPage ? JsonText.EscapeMarkup(value._utf8).Span : value._utf8, skipInputValidation: true);
            if (value._version is not null)
                writer.WriteEndObject();
        }
    }
}
