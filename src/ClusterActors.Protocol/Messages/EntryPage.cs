using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text.Unicode;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Protocol.Messages;

/// <summary>
/// A sequence of entries that one worker sends to another (PROTOCOL.md section 4.11). Each is
/// <c>key length (2) | seconds to live (4), 0: no expiry | value length (4) | key | value</c>, in network byte order.
/// </summary>
internal static class EntryPage
{
    /// <summary>The size of an entry's header in bytes.</summary>
    public const int HeadBytes = 10;

    /// <summary>Writes entries.</summary>
    public static byte[] Write(IReadOnlyList<PageEntry> entries)
    {
        ArgumentNullException.ThrowIfNull(entries);
        var page = new byte[entries.Sum(entry => HeadBytes + entry.Key.Length + entry.Value.Length)];
        var rest = page.AsSpan();
        foreach (var (key, value, seconds) in entries)
        {
            BinaryPrimitives.WriteUInt16BigEndian(rest, (ushort)key.Length);
            BinaryPrimitives.WriteInt32BigEndian(rest[2..], seconds);
            BinaryPrimitives.WriteInt32BigEndian(rest[6..], value.Length);
            key.Span.CopyTo(rest[HeadBytes..]);
            value.Span.CopyTo(rest[(HeadBytes + key.Length)..]);
            rest = rest[(HeadBytes + key.Length + value.Length)..];
        }

        return page;
    }

    /// <summary>Reads entries. Their keys and values point into the page.</summary>
    /// <param name="page">The page.</param>
    /// <param name="reason">The error, or <see langword="null"/>.</param>
    public static ImmutableArray<PageEntry> Read(ReadOnlyMemory<byte> page, out string? reason)
    {
        var entries = ImmutableArray.CreateBuilder<PageEntry>();
        reason = null;
        for (var at = 0; at < page.Length && reason is null;)
        {
            var rest = page[at..];
            if (rest.Length < HeadBytes)
            {
                reason = $"{rest.Length} bytes are left at byte {at}, too few for an entry";
                break;
            }

            var keyLength = BinaryPrimitives.ReadUInt16BigEndian(rest.Span);
            var seconds = BinaryPrimitives.ReadInt32BigEndian(rest.Span[2..]);
            var valueLength = BinaryPrimitives.ReadInt32BigEndian(rest.Span[6..]);
            if (keyLength is 0 or > DataLimits.MaxKeyBytes)
                reason = $"the entry at byte {at} has a key of {keyLength} bytes; it must have 1-{DataLimits.MaxKeyBytes}";
            else if (seconds is < 0 or > DataLimits.MaxExpirySeconds)
                reason = $"the entry at byte {at} has a lifetime of {seconds} s; it must be 0-{DataLimits.MaxExpirySeconds}";
            else if (valueLength is < 0 or > DataLimits.MaxValueBytes || valueLength > rest.Length - HeadBytes - keyLength)
                reason = $"the entry at byte {at} has a value of {valueLength} bytes; it must have 0-{DataLimits.MaxValueBytes} and fit in the page";
            else if (!Utf8.IsValid(rest.Span.Slice(HeadBytes, keyLength)))
                reason = $"the key of the entry at byte {at} is not UTF-8";
            else
                entries.Add(new PageEntry(rest.Slice(HeadBytes, keyLength), rest.Slice(HeadBytes + keyLength, valueLength), seconds));
            at += HeadBytes + keyLength + Math.Max(0, valueLength);
        }

        return reason is null ? entries.ToImmutable() : [];
    }

    /// <summary>Computes the checksum: the first 16 bytes of SHA-256 over lengths, keys and values, in lower-case hex.</summary>
    public static string Checksum(IEnumerable<PageEntry> entries)
    {
        ArgumentNullException.ThrowIfNull(entries);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Span<byte> lengths = stackalloc byte[6];
        foreach (var (key, value, _) in entries)
        {
            BinaryPrimitives.WriteUInt16BigEndian(lengths, (ushort)key.Length);
            BinaryPrimitives.WriteInt32BigEndian(lengths[2..], value.Length);
            hash.AppendData(lengths);
            hash.AppendData(key.Span);
            hash.AppendData(value.Span);
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset().AsSpan(0, 16));
    }
}

/// <summary>An entry of an <see cref="EntryPage"/>.</summary>
/// <param name="Key">1-1,024 bytes of UTF-8.</param>
/// <param name="Value">Up to 1 MiB.</param>
/// <param name="Seconds">The remaining time to live; 0 for no expiry.</param>
internal readonly record struct PageEntry(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, int Seconds);

/// <summary>Selects the entries that a worker transfers (PROTOCOL.md section 4.11).</summary>
internal closed record EntrySelection
{
    private EntrySelection()
    {
    }

    /// <summary>Parameter <c>prefix</c>: the entries whose keys start with a prefix.</summary>
    /// <param name="Prefix">At most 1,024 bytes of UTF-8; empty for all.</param>
    public sealed record ByPrefix(string Prefix) : EntrySelection;

    /// <summary>Parameter <c>keys</c>: the entries with the listed keys.</summary>
    /// <param name="Keys">Their keys.</param>
    public sealed record ByKeys(KeyList Keys) : EntrySelection;
}
