using System.Buffers;
using System.Text.Json;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Watching;

/// <summary>One value within the JSON that a serializer has written. Slices are equal if their bytes are.</summary>
/// <remarks>
/// A change leaves most of a view alone, and <see cref="JsonDocument"/> would read each token of it. A slice finds only where its direct
/// children end. It does not validate them, but throws a <see cref="JsonException"/> if one has no end.
/// </remarks>
internal readonly struct JsonSlice(ReadOnlyMemory<byte> json) : IEquatable<JsonSlice>
{
    private static readonly SearchValues<byte> Separators = SearchValues.Create(",: \t\r\n"u8);
    private static readonly SearchValues<byte> LiteralEnds = SearchValues.Create(",]} \t\r\n"u8);
    private static readonly SearchValues<byte> BracketsAndEscape = SearchValues.Create(@"[]{}\"u8);

    /// <summary>The JSON, which is empty for the default.</summary>
    public ReadOnlySpan<byte> Bytes => json.Span;

    public bool IsObject => Bytes is [(byte)'{', ..];

    public bool IsList => Bytes is [(byte)'[', ..];

    public bool IsText => Bytes is [(byte)'"', ..];

    /// <summary>Returns the value of a whole document.</summary>
    public static JsonSlice Of(ReadOnlyMemory<byte> document) => new(document.Trim(" \t\r\n"u8));

    /// <summary>Returns the items of a list.</summary>
    public IEnumerable<JsonSlice> Items()
    {
        for (var rest = json[1..^1]; HasValue(ref rest);)
            yield return Take(ref rest);
    }

    /// <summary>Returns the members of an object.</summary>
    public IEnumerable<JsonMember> Members()
    {
        for (var rest = json[1..^1]; HasValue(ref rest);)
            yield return new JsonMember(Take(ref rest), HasValue(ref rest) ? Take(ref rest) : throw Malformed());
    }

    /// <summary>Returns a text without its quotes and escapes.</summary>
    public string ReadText()
    {
        var reader = new Utf8JsonReader(Bytes);
        reader.Read();
        return reader.GetString()!;
    }

    public bool Equals(JsonSlice other) => Bytes.SequenceEqual(other.Bytes);

    public override bool Equals(object? obj) => obj is JsonSlice other && Equals(other);

    public override int GetHashCode()
    {
        var hash = default(HashCode);
        hash.AddBytes(Bytes);
        return hash.ToHashCode();
    }

    private static JsonException Malformed() => new("The view is not valid JSON. Check the converters that write raw values.");

    /// <summary>Skips to the next value, if there is one.</summary>
    private static bool HasValue(ref ReadOnlyMemory<byte> rest)
    {
        var start = rest.Span.IndexOfAnyExcept(Separators);
        rest = start < 0 ? default : rest[start..];
        return start >= 0;
    }

    private static JsonSlice Take(ref ReadOnlyMemory<byte> rest)
    {
        var bytes = rest.Span;
        var length = (char)bytes[0] switch
        {
            '"' => TextLength(bytes),
            '[' or '{' => ContainerLength(bytes),
            ']' or '}' or '/' => throw Malformed(),
            _ => bytes.IndexOfAny(LiteralEnds) is >= 0 and var end ? end : bytes.Length,
        };
        var value = new JsonSlice(rest[..length]);
        rest = rest[length..];
        return value;
    }

    private static int TextLength(ReadOnlySpan<byte> bytes)
    {
        for (var position = 1; position < bytes.Length && bytes[position..].IndexOfAny((byte)'"', (byte)'\\') is >= 0 and var skipped; position += 2)
        {
            position += skipped;
            if (bytes[position] == '"')
                return position + 1;
        }

        throw Malformed();
    }

    private static int ContainerLength(ReadOnlySpan<byte> bytes)
    {
        var depth = 1;
        var quotes = 0;
        for (var position = 1; position < bytes.Length && bytes[position..].IndexOfAny(BracketsAndEscape) is >= 0 and var skipped; position++)
        {
            // A bracket after an odd number of quotes is part of a text.
            quotes += bytes.Slice(position, skipped).Count((byte)'"');
            position += skipped;
            if (bytes[position] == '\\')
                position++;
            else if (int.IsEvenInteger(quotes))
                depth += (char)bytes[position] is '[' or '{' ? 1 : -1;
            if (depth == 0)
                return position + 1;
            if (depth > RawJson.Deep.MaxDepth)
                break;
        }

        throw Malformed();
    }
}

/// <summary>A member of an object.</summary>
/// <param name="Name">Its name, with the quotes.</param>
/// <param name="Value">Its value.</param>
internal readonly record struct JsonMember(JsonSlice Name, JsonSlice Value);
