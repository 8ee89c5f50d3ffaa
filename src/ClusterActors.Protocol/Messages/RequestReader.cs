using System.Text;

namespace ClusterActors.Protocol.Messages;

/// <summary>
/// Reads the parameters of a well-formed request by name, and ignores those that are not asked for. A missing or invalid
/// parameter is returned as null. No value may be used once <see cref="Error"/> is set.
/// </summary>
internal ref struct RequestReader(ReadOnlySpan<byte> payload)
{
    private readonly ReadOnlySpan<byte> _payload = payload;
    private int _errorPosition = int.MaxValue;

    /// <summary>The error of the first invalid parameter in the message, or else the reason given to <see cref="Refuse"/>.</summary>
    public string? Error { get; private set; }

    /// <summary>Finds a value without decoding it.</summary>
    public readonly bool TryFind(string name, out ReadOnlySpan<byte> value) => Find(name, out value) >= 0;

    /// <summary>Decodes a value without checking it. Returns <paramref name="notUtf8"/> for a value that is not UTF-8.</summary>
    public readonly string? Text(string name, string? notUtf8) => TryFind(name, out var value) ? PercentCoding.DecodeText(value) ?? notUtf8 : null;

    /// <summary>Reads a text that must be valid. <paramref name="allowed"/> follows "must be" in the error.</summary>
    public string? Text(string name, string allowed, Func<string, bool> isValid)
    {
        if (!TryFind(name, out var value))
            return null;
        if (PercentCoding.DecodeText(value) is { } text && isValid(text))
            return text;
        Expect(name, allowed);
        return null;
    }

    /// <summary>Reads a name; see <see cref="CommandRequest.IsName"/>.</summary>
    public string? Name(string name) => Text(name, CommandRequest.NameForm, CommandRequest.IsName);

    /// <summary>Reads a name that is a node id.</summary>
    public string? NodeId(string name) => Text(name, $"a node id: {CommandRequest.NameForm}", CommandRequest.IsName);

    public bool? Flag(string name) => Text(name, "0 or 1", text => text is "0" or "1") is { } flag ? flag == "1" : null;

    /// <summary>Reads one of the <see cref="WireNames"/> of an enum.</summary>
    public T? Word<T>(string name, string allowed)
        where T : struct, Enum => WireNames.Parse<T>(Text(name, allowed, text => WireNames.Parse<T>(text) is not null));

    public int? Int32(string name, int min = 0, int max = int.MaxValue) => (int?)Int64(name, min, max);

    public long? Int64(string name, long min = 0, long max = long.MaxValue)
    {
        if (!TryFind(name, out var value))
            return null;
        if (NumberReading.TryReadWhole(PercentCoding.Decode(value), max, out var number) && number >= min)
            return number;
        Expect(name, $"a whole number from {min} to {max}");
        return null;
    }

    /// <summary>Records that a parameter's value is not what is <paramref name="allowed"/>.</summary>
    public void Expect(string name, string allowed)
    {
        _ = Find(name, out var value);
        Reject(name, $"{name} {Wording.Quote(value)} must be {allowed}");
    }

    /// <summary>Records an error of a parameter, unless an earlier parameter in the message has one.</summary>
    public void Reject(string name, string error)
    {
        if (Find(name, out _) is var position && position < _errorPosition)
            (Error, _errorPosition) = (error, position);
    }

    /// <summary>Records that parameters are missing or do not fit together, and returns no message.</summary>
    public Message? Refuse(string error)
    {
        Error ??= error;
        return null;
    }

    /// <summary>Returns the position after a parameter, or -1.</summary>
    private readonly int Find(string name, out ReadOnlySpan<byte> value)
    {
        var position = 0;
        while (ParameterReader.TrySplit(_payload, ref position, out var given, out value) == ReadStatus.Done)
        {
            if (Ascii.Equals(given, name))
                return position;
        }

        return -1;
    }
}
