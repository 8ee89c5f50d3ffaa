using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace ClusterActors.Protocol.Messages;

/// <summary>Reads <c>name=value&amp;name=value</c> without allocating. Splits first, then decodes (PROTOCOL.md section 3).</summary>
/// <param name="payload">Payload of a text message.</param>
[EditorBrowsable(Never)]
public ref struct ParameterReader(ReadOnlySpan<byte> payload)
{
    /// <summary>The maximum number of parameters in a message.</summary>
    public const int MaxParameters = 64;

    private readonly ReadOnlySpan<byte> _payload = payload;
    private int _position;
    private int _count;

    // One bit per name hash. Earlier names are compared only if the bit is already set.
    private ulong _seen;

    /// <summary>Whether any value has an escape. Few messages do, and one scan is cheaper than one per value.</summary>
    internal bool HasEscapes { get; } = payload.Contains((byte)'%');

    /// <summary>The error after <see cref="TryRead"/> returns false; <see langword="null"/> at the end of the message.</summary>
    public string? Error { get; private set; }

    /// <summary>Reads the next parameter.</summary>
    /// <param name="name">The name, which is non-empty and unique in the message. Names are not decoded.</param>
    /// <param name="value">The raw value, with well-formed escapes. Decode it with <see cref="TryDecode"/>.</param>
    /// <returns>False at the end and at an error; see <see cref="Error"/>.</returns>
    public bool TryRead(out ReadOnlySpan<byte> name, out ReadOnlySpan<byte> value)
    {
        var start = _position;
        var status = TrySplit(_payload, ref _position, out name, out value);
        if (Error is not null || (status == ReadStatus.NeedMore && _count > 0))
            return false;
        if (status == ReadStatus.NeedMore)
            Error = "the message is empty; it must be name=value&name=value";
        else if (++_count > MaxParameters)
            Error = $"there are more than {MaxParameters} parameters";
        else if (status == ReadStatus.Violation)
            Error = $"{Wording.Quote(name)} is not name=value";
        else if (HasEscapes && !PercentCoding.IsWellFormed(value))
            Error = $"{Encoding.UTF8.GetString(name)} {Wording.Quote(value)} has a malformed escape; % must be followed by two hex digits";
        else if (IsDuplicate(name, start))
            Error = $"parameter {Wording.Quote(name)} appears twice; send it once";
        return Error is null;
    }

    /// <summary>Decodes a value that <see cref="TryRead"/> gave.</summary>
    /// <returns>False when the decoded bytes are not UTF-8.</returns>
    public static bool TryDecode(ReadOnlySpan<byte> value, out string text)
    {
        var decoded = PercentCoding.DecodeText(value);
        text = decoded ?? "";
        return decoded is not null;
    }

    /// <summary>
    /// Splits off the next parameter and checks nothing but its form: <see cref="ReadStatus.NeedMore"/> at the end,
    /// <see cref="ReadStatus.Violation"/> with the whole part as name when it is not <c>name=value</c>.
    /// </summary>
    internal static ReadStatus TrySplit(
        ReadOnlySpan<byte> payload, scoped ref int position, out ReadOnlySpan<byte> name, out ReadOnlySpan<byte> value)
    {
        name = value = default;
        if (position > payload.Length || payload.IsEmpty)
            return ReadStatus.NeedMore;
        var rest = payload[position..];
        var ampersand = rest.IndexOf((byte)'&');
        var part = ampersand < 0 ? rest : rest[..ampersand];
        position += part.Length + 1;
        var equals = part.IndexOf((byte)'=');
        name = equals < 1 ? part : part[..equals];
        value = equals < 1 ? default : part[(equals + 1)..];
        return equals < 1 ? ReadStatus.Violation : ReadStatus.Done;
    }

    private bool IsDuplicate(scoped ReadOnlySpan<byte> name, int start)
    {
        // With these factors no two names of a report, or of any other message of the protocol, share a bit.
        var hash = (name.Length * 3) + (name[0] * 19) + (name[^1] * 9) + name[name.Length / 2];
        var bit = 1UL << (hash & 63);
        if ((_seen & bit) == 0)
        {
            _seen |= bit;
            return false;
        }

        var position = 0;
        while (position < start)
        {
            _ = TrySplit(_payload, ref position, out var earlier, out _);
            if (earlier.SequenceEqual(name))
                return true;
        }

        return false;
    }
}

/// <summary>One <c>name=value</c> of a reply or a note, decoded.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Value">Its value.</param>
[EditorBrowsable(Never)]
public readonly record struct Parameter(string Name, string Value);

/// <summary>Reads numbers from digits alone: no sign, no exponent, no white space, no culture.</summary>
internal static class NumberReading
{
    /// <summary>Reads a whole number from 0 to <paramref name="max"/>; leading zeros are allowed.</summary>
    public static bool TryReadWhole(ReadOnlySpan<byte> digits, long max, out long number)
    {
        number = 0;
        if (digits.IsEmpty)
            return false;
        foreach (var digit in digits)
        {
            var value = digit - '0';
            if ((uint)value > 9 || number > (long.MaxValue - value) / 10)
                return false;
            number = (number * 10) + value;
        }

        return number <= max;
    }

    /// <summary>Reads <c>12</c> or <c>12.34</c>, at most 15 digits on either side, from 0 to 100.</summary>
    public static bool TryReadPercent(ReadOnlySpan<byte> text, out double percent)
    {
        percent = 0;
        var point = text.IndexOf((byte)'.');
        var whole = point < 0 ? text : text[..point];
        if (!TryReadWhole(whole, 100, out var number))
            return false;
        percent = number;
        if (point < 0)
            return true;
        var decimals = text[(point + 1)..];
        if (decimals.Length > 15 || !TryReadWhole(decimals, long.MaxValue, out var fraction))
            return false;

        // One division of two exact numbers gives the double that is nearest to the decimal.
        var scale = 1L;
        for (var i = 0; i < decimals.Length; i++)
            scale *= 10;
        percent = decimals.Length <= 12 ? ((number * scale) + fraction) / (double)scale : number + (fraction / (double)scale);
        return percent <= 100;
    }
}

/// <summary>
/// Percent-encoding of parameter values (PROTOCOL.md section 3): <c>&amp; = % +</c> and control characters as <c>%XX</c>,
/// everything else plain UTF-8. A reader decodes every escape and leaves <c>+</c> a plus.
/// </summary>
internal static class PercentCoding
{
    private static readonly SearchValues<char> Encoded = SearchValues.Create(
        ['&', '=', '%', '+', (char)0x7f, .. Enumerable.Range(0, 0x20).Select(c => (char)c)]);

    private static readonly SearchValues<byte> EncodedBytes = SearchValues.Create(
        [(byte)'&', (byte)'=', (byte)'%', (byte)'+', 0x7f, .. Enumerable.Range(0, 0x20).Select(c => (byte)c)]);

    public static void Encode(IBufferWriter<byte> writer, ReadOnlySpan<char> value)
    {
        while (true)
        {
            var plain = value.IndexOfAny(Encoded);
            writer.WriteUtf8(plain < 0 ? value : value[..plain]);
            if (plain < 0)
                return;
            WriteEscape(writer, value[plain]);
            value = value[(plain + 1)..];
        }
    }

    /// <summary>Encodes UTF-8 bytes.</summary>
    public static void Encode(IBufferWriter<byte> writer, ReadOnlySpan<byte> value)
    {
        while (true)
        {
            var plain = value.IndexOfAny(EncodedBytes);
            writer.Write(plain < 0 ? value : value[..plain]);
            if (plain < 0)
                return;
            WriteEscape(writer, value[plain]);
            value = value[(plain + 1)..];
        }
    }

    /// <summary>Bytes that <see cref="Encode(IBufferWriter{byte}, ReadOnlySpan{byte})"/> writes.</summary>
    public static int EncodedLength(ReadOnlySpan<byte> value)
    {
        var length = value.Length;
        int plain;
        while ((plain = value.IndexOfAny(EncodedBytes)) >= 0)
        {
            length += 2;
            value = value[(plain + 1)..];
        }

        return length;
    }

    /// <summary>Writes one byte as <c>%XX</c>.</summary>
    public static void WriteEscape(IBufferWriter<byte> writer, int value)
    {
        var escape = writer.GetSpan(3);
        escape[0] = (byte)'%';
        escape[1] = HexDigit(value >> 4);
        escape[2] = HexDigit(value & 0xf);
        writer.Advance(3);
    }

    /// <summary>Whether every <c>%</c> is followed by two hex digits.</summary>
    public static bool IsWellFormed(ReadOnlySpan<byte> value)
    {
        int at;
        while ((at = value.IndexOf((byte)'%')) >= 0)
        {
            if (at + 2 >= value.Length || !char.IsAsciiHexDigit((char)value[at + 1]) || !char.IsAsciiHexDigit((char)value[at + 2]))
                return false;
            value = value[(at + 3)..];
        }

        return true;
    }

    /// <summary>Decodes a well-formed value.</summary>
    /// <param name="value">The raw value.</param>
    /// <param name="scratch">At least as long as the value.</param>
    /// <returns>The value itself if it has no escape, otherwise the filled part of the scratch buffer.</returns>
    public static ReadOnlySpan<byte> Decode(ReadOnlySpan<byte> value, Span<byte> scratch)
    {
        var at = value.IndexOf((byte)'%');
        if (at < 0)
            return value;
        var length = 0;
        for (; at >= 0; at = value.IndexOf((byte)'%'))
        {
            value[..at].CopyTo(scratch[length..]);
            length += at;
            scratch[length++] = (byte)((HexValue(value[at + 1]) << 4) | HexValue(value[at + 2]));
            value = value[(at + 3)..];
        }

        value.CopyTo(scratch[length..]);
        return scratch[..(length + value.Length)];
    }

    /// <summary>Decodes a well-formed value to text; <see langword="null"/> when it is not UTF-8.</summary>
    public static string? DecodeText(ReadOnlySpan<byte> value)
    {
        if (!value.Contains((byte)'%'))
            return Utf8.IsValid(value) ? Encoding.UTF8.GetString(value) : null;
        var scratch = ArrayPool<byte>.Shared.Rent(value.Length);
        var decoded = Decode(value, scratch);
        var text = Utf8.IsValid(decoded) ? Encoding.UTF8.GetString(decoded) : null;
        ArrayPool<byte>.Shared.Return(scratch);
        return text;
    }

    private static byte HexDigit(int value) => (byte)(value < 10 ? '0' + value : 'A' + value - 10);

    private static int HexValue(byte digit) => digit <= '9' ? digit - '0' : (digit | 0x20) - 'a' + 10;
}
