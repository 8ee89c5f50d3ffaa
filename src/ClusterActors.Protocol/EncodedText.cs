using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;

namespace ClusterActors.Protocol;

/// <summary>
/// Reads text files in UTF-8, or in UTF-16 or UTF-32 with a byte-order mark, with any line endings. Other encodings are not
/// guessed. Invalid bytes stay in the text, where <see cref="ProblemAt"/> finds them, because a comment in another code page
/// is harmless.
/// </summary>
internal static class EncodedText
{
    private const char EndOfDosFile = '\x1A';

    // An invalid byte becomes an unpaired surrogate, which valid text never contains.
    private const int ForeignByte = 0xDC00;

    // Line endings of mainframes and some word processors; otherwise treated as white space.
    private static readonly char[] RareLineEnds = ['\u0085', '\u2028', '\u2029'];

    /// <summary>Decodes a whole file and converts its line endings to LF.</summary>
    /// <param name="bytes">The bytes of the file.</param>
    public static string Read(ReadOnlySpan<byte> bytes)
    {
        var text = bytes switch
        {
            [0xEF, 0xBB, 0xBF, ..] => FromUtf8(bytes[3..]),
            [0xFF, 0xFE, 0, 0, ..] => Encoding.UTF32.GetString(bytes[4..]),
            [0, 0, 0xFE, 0xFF, ..] => new UTF32Encoding(bigEndian: true, byteOrderMark: true).GetString(bytes[4..]),
            [0xFF, 0xFE, ..] => FromUtf16(bytes[2..], isBigEndian: false),
            [0xFE, 0xFF, ..] => FromUtf16(bytes[2..], isBigEndian: true),
            _ => FromUtf8(bytes),
        };
        return WithLineFeeds(text.TrimEnd(EndOfDosFile));
    }

    /// <summary>Returns an error message if a character from <see cref="Read"/> is invalid, otherwise <see langword="null"/>.</summary>
    /// <param name="text">The text.</param>
    /// <param name="index">The position of the character.</param>
    public static string? ProblemAt(string text, int index)
    {
        ArgumentNullException.ThrowIfNull(text);
        var character = text[index];
        if (character == '\0')
            return "there is a zero byte, so the file is damaged or not UTF-8 text; save it as UTF-8";
        var isPaired = char.IsLowSurrogate(character)
            ? index > 0 && char.IsHighSurrogate(text[index - 1])
            : !char.IsHighSurrogate(character) || (index + 1 < text.Length && char.IsLowSurrogate(text[index + 1]));
        return isPaired ? null : string.Create(CultureInfo.InvariantCulture, $"byte 0x{character & 0xFF:X2} is not valid UTF-8; save the file as UTF-8");
    }

    private static string FromUtf8(ReadOnlySpan<byte> bytes)
    {
        if (System.Text.Unicode.Utf8.IsValid(bytes))
            return Encoding.UTF8.GetString(bytes);
        var text = new StringBuilder(bytes.Length);
        while (!bytes.IsEmpty)
        {
            var isText = Rune.DecodeFromUtf8(bytes, out var rune, out var length) == OperationStatus.Done;
            if (isText)
                text.Append(rune.ToString());
            foreach (var foreign in isText ? [] : bytes[..length])
                text.Append((char)(ForeignByte + foreign));
            bytes = bytes[length..];
        }

        return text.ToString();
    }

    private static string FromUtf16(ReadOnlySpan<byte> bytes, bool isBigEndian)
    {
        var units = MemoryMarshal.Cast<byte, ushort>(bytes).ToArray();
        if (isBigEndian == BitConverter.IsLittleEndian)
            BinaryPrimitives.ReverseEndianness(units, units);
        var text = new string(MemoryMarshal.Cast<ushort, char>(units.AsSpan()));
        return bytes.Length % 2 == 0 ? text : text + (char)(ForeignByte + bytes[^1]);
    }

    private static string WithLineFeeds(string text)
    {
        if (text.Contains('\r', StringComparison.Ordinal))
            return text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
        return text.Contains('\n', StringComparison.Ordinal) ? text : string.Join('\n', text.Split(RareLineEnds));
    }
}

/// <summary>Helpers for writing text and numbers to an <see cref="IBufferWriter{T}"/>.</summary>
internal static class BufferWriting
{
    public static void WriteUtf8(this IBufferWriter<byte> writer, ReadOnlySpan<char> text) =>
        Encoding.UTF8.GetBytes(text, writer);

    public static void WriteNumber(this IBufferWriter<byte> writer, long value)
    {
        _ = value.TryFormat(writer.GetSpan(20), out var written, default, CultureInfo.InvariantCulture);
        writer.Advance(written);
    }
}
