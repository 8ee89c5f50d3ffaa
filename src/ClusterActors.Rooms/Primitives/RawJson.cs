using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ClusterActors.Rooms.Primitives;

/// <summary>Embeds bytes that are JSON already, exactly as they are.</summary>
internal sealed class RawJson : JsonConverter<byte[]>
{
    /// <summary>Parses what the serializer has written. Its own limit applies when the nodes are converted.</summary>
    public static readonly JsonDocumentOptions Deep = new() { MaxDepth = 1024 };

    public override bool HandleNull => true;

    public static byte[] Read(ref Utf8JsonReader reader)
    {
        using var document = JsonDocument.ParseValue(ref reader);
        return JsonMarshal.GetRawUtf8Value(document.RootElement).ToArray();
    }

    public override byte[] Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => Read(ref reader);

    public override void Write(Utf8JsonWriter writer, byte[] value, JsonSerializerOptions options) => writer.WriteRawValue(value, skipInputValidation: true);
}
