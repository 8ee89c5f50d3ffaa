using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace ClusterActors.Rooms.Primitives;

/// <summary>Changes how the strings in JSON are spelled, and not what they mean. A method may return its argument.</summary>
/// <remarks>
/// It works on finished JSON, and is no encoder. No encoder of .NET leaves emoji alone, and the keys of calls are hashes of the JSON
/// as the application's options write it.
/// <para>Stored and sent text escapes only quotation marks, backslashes, control characters, U+2028 and U+2029.</para>
/// </remarks>
internal static class JsonText
{
    private const int EscapeBytes = 6;

    // The default encoder escapes these for the sake of HTML. In JSON, all but the plus sign occur only in strings.
    private const string EscapedAscii = "<>&'`+";

    private static readonly SearchValues<byte> Markup = SearchValues.Create("<>&'`"u8);

    /// <summary>Replaces escapes with UTF-8. Those of control characters, line separators and halves of surrogate pairs stay.</summary>
    public static byte[] Compact(byte[] json)
    {
        if (json.AsSpan().IndexOf(@"\u"u8) < 0)
            return json;
        using var scratch = BinaryScratch.Rent();
        var output = scratch.Writer;
        Span<byte> utf8 = stackalloc byte[4];
        ReadOnlySpan<byte> rest = json;
        while (rest.IndexOf((byte)'\\') is >= 0 and var start)
        {
            output.Write(rest[..start]);
            rest = rest[start..];
            if (EscapeAt(rest) is not { } letter || StaysEscaped(letter))
            {
                // The second byte can be a backslash, which begins no escape.
                var kept = Math.Min(2, rest.Length);
                output.Write(rest[..kept]);
                rest = rest[kept..];
                continue;
            }

            output.Write(letter.Value == '"' ? "\\\""u8 : utf8[..letter.EncodeToUtf8(utf8)]);
            rest = rest[(EscapeBytes * letter.Utf16SequenceLength)..];
        }

        output.Write(rest);
        return scratch.Written.ToArray();
    }

    /// <summary>Restores escapes in JSON that the application will see, because it may put the raw text into a page.</summary>
    /// <param name="json">The result of <see cref="Compact"/>.</param>
    /// <param name="encoder">The application's encoder. Without one, only markup is escaped.</param>
    public static byte[] ForApplication(byte[] json, JavaScriptEncoder? encoder)
    {
        if (encoder is null)
            return json.AsSpan().ContainsAny(Markup) ? EscapeMarkup(json).ToArray() : json;
        if (encoder == JavaScriptEncoder.UnsafeRelaxedJsonEscaping)
            return json;
        using var document = JsonDocument.Parse(json, RawJson.Deep);
        var output = new ArrayBufferWriter<byte>(json.Length);
        using (var writer = new Utf8JsonWriter(output, new JsonWriterOptions { Encoder = encoder, MaxDepth = RawJson.Deep.MaxDepth }))
            document.WriteTo(writer);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Escapes the characters that could end a script or an attribute of a page.</summary>
    public static ReadOnlyMemory<byte> EscapeMarkup(ReadOnlyMemory<byte> json) => Escape(json, static rest => rest.IndexOfAny(Markup));

    /// <summary>Escapes all characters outside ASCII.</summary>
    public static ReadOnlyMemory<byte> ToAscii(ReadOnlyMemory<byte> json) => Escape(json, static rest => rest.IndexOfAnyExceptInRange((byte)0, (byte)0x7F));

    private static bool StaysEscaped(Rune letter) => letter.IsAscii
        ? letter.Value != '"' && !EscapedAscii.Contains((char)letter.Value, StringComparison.Ordinal)
        : Rune.IsControl(letter) || letter.Value is 0x2028 or 0x2029;

    /// <summary>Reads the character of one escape, or of two for a surrogate pair.</summary>
    private static Rune? EscapeAt(ReadOnlySpan<byte> json) =>
        UnitAt(json) is not { } first ? null
        : Rune.TryCreate(first, out var letter) || (UnitAt(json[EscapeBytes..]) is { } second && Rune.TryCreate(first, second, out letter)) ? letter
        : null;

    private static char? UnitAt(ReadOnlySpan<byte> json) =>
        json is [(byte)'\\', (byte)'u', _, _, _, _, ..]
        && ushort.TryParse(json[2..EscapeBytes], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var unit) ? (char)unit : null;

    private static ReadOnlyMemory<byte> Escape(ReadOnlyMemory<byte> json, Func<ReadOnlySpan<byte>, int> findNext)
    {
        var rest = json.Span;
        if (findNext(rest) < 0)
            return json;
        using var scratch = BinaryScratch.Rent();
        Span<char> units = stackalloc char[2];
        Span<byte> escape = [(byte)'\\', (byte)'u', 0, 0, 0, 0];
        while (findNext(rest) is >= 0 and var start)
        {
            scratch.Writer.Write(rest[..start]);
            Rune.DecodeFromUtf8(rest[start..], out var letter, out var length);
            foreach (var unit in units[..letter.EncodeToUtf16(units)])
            {
                ((ushort)unit).TryFormat(escape[2..], out _, "X4", CultureInfo.InvariantCulture);
                scratch.Writer.Write(escape);
            }

            rest = rest[(start + length)..];
        }

        scratch.Writer.Write(rest);
        return scratch.Written.ToArray();
    }
}
