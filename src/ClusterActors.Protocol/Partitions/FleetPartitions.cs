using System.Globalization;

namespace ClusterActors.Protocol.Partitions;

/// <summary>Maps keys to the partitions of the fleet store, and partitions to their origin names (PROTOCOL.md section 4.14).</summary>
internal static class FleetPartitions
{
    /// <summary>The maximum number of partitions.</summary>
    public const int MaxCount = 256;

    /// <summary>The origin of a link that carries requests for any partition.</summary>
    public const string Origin = "fleet";

    // A node id cannot contain the slash, so no worker is named like a partition.
    private const string Prefix = "fleet/";

    /// <summary>Returns the partition of a key. If the key has a <c>{tag}</c>, only the tag counts, as in Redis Cluster.</summary>
    /// <param name="key">The key, in UTF-8.</param>
    /// <param name="count">The number of partitions.</param>
    public static int Of(ReadOnlySpan<byte> key, int count) => Hash(TagOf(key) is { IsEmpty: false } tag ? tag : key, count);

    /// <summary>Returns the only partition that can have keys with a prefix; <see langword="null"/> if any partition can.</summary>
    public static int? OfPrefix(ReadOnlySpan<byte> prefix, int count) => TagOf(prefix) is { IsEmpty: false } tag ? Hash(tag, count) : null;

    /// <summary>Returns the origin name of a partition, such as <c>fleet/7</c>.</summary>
    public static string NameOf(int partition) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{partition}");

    /// <summary>Returns the partition that an origin names; <see langword="null"/> for a worker's local store.</summary>
    public static int? NumberOf(string? origin) =>
        origin is not null
        && origin.StartsWith(Prefix, StringComparison.Ordinal)
        && int.TryParse(origin.AsSpan(Prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var partition)
        && partition < MaxCount
        && origin == NameOf(partition)
            ? partition
            : null;

    private static ReadOnlySpan<byte> TagOf(ReadOnlySpan<byte> key) =>
        key.IndexOf((byte)'{') is >= 0 and var open && key[(open + 1)..].IndexOf((byte)'}') is >= 0 and var length ? key.Slice(open + 1, length) : default;

    // CRC is linear, so similar keys would share partitions without the multiplication.
    private static int Hash(ReadOnlySpan<byte> bytes, int count) => (int)((Crc32C.Of(bytes) * 2654435761u * (ulong)count) >> 32);
}
