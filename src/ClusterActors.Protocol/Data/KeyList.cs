using System.Buffers;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Data;

/// <summary>
/// An explicit list of keys (PROTOCOL.md section 8.1, <c>keys</c>). Lists with the same keys in the same order are equal.
/// </summary>
internal sealed record KeyList
{
    private KeyList(ImmutableArray<string> keys, string text) => (Keys, Text) = (keys, text);

    /// <summary>The 1-1,000 distinct keys (<see cref="DataLimits.MaxListed"/>), in their original order.</summary>
    public ImmutableArray<string> Keys { get; }

    /// <summary>The comma-separated form, with <c>%</c> escaped as <c>%25</c> and a comma as <c>%2C</c>.</summary>
    public string Text { get; }

    /// <summary>Creates a list from unescaped keys.</summary>
    /// <param name="keys">1-1,000 keys of 1-1,024 bytes of UTF-8.</param>
    /// <exception cref="ArgumentException">A key is invalid, or the list is too large for a message.</exception>
    public static KeyList Create(IEnumerable<string> keys) =>
        Build(keys, out var reason) ?? throw new ArgumentException($"The list {reason}.", nameof(keys));

    /// <summary>Parses the form of <see cref="Text"/>.</summary>
    /// <param name="text">The text to parse.</param>
    /// <param name="keys">The list, on success.</param>
    /// <param name="reason">The error, as a fragment that follows the list's name: <c>contains ''; a key must ...</c>.</param>
    public static bool TryParse(string text, [NotNullWhen(true)] out KeyList? keys, out string? reason)
    {
        var parts = Split(text, out reason);
        keys = reason is null ? Build(parts, out reason) : null;
        return keys is not null;
    }

    /// <summary>Returns the keys after the given one, or all keys if it is not in the list.</summary>
    public ImmutableArray<string> Behind(string position) => Keys[(Keys.IndexOf(position) + 1)..];

    /// <inheritdoc/>
    public bool Equals(KeyList? other) => Text == other?.Text;

    /// <inheritdoc/>
    public override int GetHashCode() => Text.GetHashCode(StringComparison.Ordinal);

    /// <summary>Splits a list and decodes its keys, whatever their length.</summary>
    internal static List<string> Split(string text, out string? reason)
    {
        reason = null;
        var keys = new List<string>();
        foreach (var part in text.Split(',', DataLimits.MaxListed + 1))
        {
            var bytes = Encoding.UTF8.GetBytes(part);
            if (keys.Count == DataLimits.MaxListed)
                reason = $"contains more than {DataLimits.MaxListed} keys";
            else if (PercentCoding.IsWellFormed(bytes) && PercentCoding.DecodeText(bytes) is { } key)
                keys.Add(key);
            else
                reason = $"contains {Wording.Quote(part)}; in a key % must be written %25, and a comma %2C";
            if (reason is not null)
                break;
        }

        return keys;
    }

    private static KeyList? Build(IEnumerable<string> named, out string? reason)
    {
        ImmutableArray<string> keys = [.. named.Distinct(StringComparer.Ordinal)];
        var text = string.Join(',', keys.Select(Encode));
        reason = Validate(keys, PercentCoding.EncodedLength(Encoding.UTF8.GetBytes(text)));
        return reason is null ? new KeyList(keys, text) : null;
    }

    private static string? Validate(ImmutableArray<string> keys, int bytes)
    {
        if (keys.FirstOrDefault(key => Encoding.UTF8.GetByteCount(key) is 0 or > DataLimits.MaxKeyBytes) is { } wrong)
            return $"contains {Wording.Quote(wrong)}; a key must have 1-{DataLimits.MaxKeyBytes} bytes of UTF-8";
        if (keys.Length is 0 or > DataLimits.MaxListed)
            return $"contains {keys.Length} keys; it must contain 1-{DataLimits.MaxListed}";
        return bytes > DataLimits.MaxListedBytes ? $"has {bytes} bytes when escaped; it must have at most {DataLimits.MaxListedBytes}" : null;
    }

    private static string Encode(string key) => key.Replace("%", "%25", StringComparison.Ordinal).Replace(",", "%2C", StringComparison.Ordinal);
}

/// <summary>
/// Identifies the write that produced an entry: <c>ownership.start.sequence</c> on the wire (PROTOCOL.md section 8). Clients
/// compare versions for equality. A later write has a greater version, compared from left to right.
/// </summary>
/// <param name="Ownership">The term of the primary, assigned by the leader.</param>
/// <param name="Start">The start count of that primary.</param>
/// <param name="Sequence">The sequence number of the write in the log.</param>
public readonly record struct EntryVersion(long Ownership, long Start, long Sequence)
{
    /// <summary>The maximum length of a version on the wire, in bytes.</summary>
    public const int MaxBytes = (19 * 3) + 2;

    /// <summary>Parses a version: three dot-separated integers from 0 to 2^63-1, digits only.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out EntryVersion version)
    {
        version = default;
        var first = text.IndexOf((byte)'.');
        var last = text.LastIndexOf((byte)'.');
        if (text.Length > MaxBytes
            || first == last
            || !NumberReading.TryReadWhole(text[..first], long.MaxValue, out var ownership)
            || !NumberReading.TryReadWhole(text[(first + 1)..last], long.MaxValue, out var start)
            || !NumberReading.TryReadWhole(text[(last + 1)..], long.MaxValue, out var sequence))
            return false;
        version = new EntryVersion(ownership, start, sequence);
        return true;
    }

    /// <summary>Writes the wire form.</summary>
    public void Write(IBufferWriter<byte> writer)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.WriteNumber(Ownership);
        writer.Write("."u8);
        writer.WriteNumber(Start);
        writer.Write("."u8);
        writer.WriteNumber(Sequence);
    }

    /// <summary>Returns the wire form.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Ownership}.{Start}.{Sequence}");
}
