namespace ClusterActors.Store.Entries;

/// <summary>The keys of one store in a database: those with its prefix. The prefix is empty if the store has the database to itself.</summary>
internal sealed class KeySpace(Rocks rocks, byte[] prefix)
{
    /// <summary>The size of a buffer for <see cref="Prefixed"/>.</summary>
    public const int MaxKeyBytes = sizeof(long) + EntryLayout.MaxKeyBytes;

    public Rocks Rocks => rocks;

    public ReadOnlySpan<byte> Prefix => prefix;

    /// <summary>Returns a key as the database has it.</summary>
    public ReadOnlySpan<byte> Prefixed(ReadOnlySpan<byte> key, Span<byte> buffer)
    {
        if (prefix.Length == 0)
            return key;
        prefix.CopyTo(buffer);
        key.CopyTo(buffer[prefix.Length..]);
        return buffer[..(prefix.Length + key.Length)];
    }

    /// <summary>Returns the stored bytes of a key, or <see langword="null"/>. Read options of 0 read the current data.</summary>
    public byte[]? Get(ReadOnlySpan<byte> key, nint readOptions = 0) => rocks.Get(Prefixed(key, stackalloc byte[prefix.Length + key.Length]), readOptions);

    /// <summary>Returns the version and the expiry of an entry as they are stored, without its value; null if there is no entry.</summary>
    public byte[]? GetHeader(ReadOnlySpan<byte> key) =>
        rocks.Get(Prefixed(key, stackalloc byte[prefix.Length + key.Length]), maxBytes: EntryLayout.HeaderBytes);

    /// <inheritdoc cref="Rocks.TryGetCached"/>
    public bool TryGetCached(ReadOnlySpan<byte> key, out byte[]? stored) =>
        rocks.TryGetCached(Prefixed(key, stackalloc byte[prefix.Length + key.Length]), out stored);
}
