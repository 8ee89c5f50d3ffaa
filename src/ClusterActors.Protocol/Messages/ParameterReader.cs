using System.Text;

namespace ClusterActors.Protocol.Messages;

/// <summary>Reads <c>name=value&amp;name=value</c> without allocating. Splits first, then decodes (PROTOCOL.md section 3).</summary>
/// <param name="payload">Payload of a text message.</param>
internal ref struct ParameterReader(ReadOnlySpan<byte> payload)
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
internal readonly record struct Parameter(string Name, string Value);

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
