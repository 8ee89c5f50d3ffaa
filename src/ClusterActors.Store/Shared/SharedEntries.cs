using System.Buffers.Binary;
using ClusterActors.Store.Entries;

namespace ClusterActors.Store.Shared;

/// <summary>
/// One RocksDB for the entries of many stores. The keys of a store begin with its generation (i64, big-endian). All stores are
/// flushed together. Thread-safe.
/// </summary>
/// <param name="database">The database, which this object disposes of. It has no entries of its own.</param>
internal sealed class SharedEntries(EntryStore database) : IDisposable
{
    // In the order of the keys, because all its bytes are 0xFF.
    private const long LastGeneration = -1;

    /// <summary>The database as a whole, to flush and compact it.</summary>
    public EntryStore Database => database;

    /// <summary>Called on any thread when a read or write finds corruption.</summary>
    public Action<string>? Damaged
    {
        get => Rocks.Damaged;
        set => Rocks.Damaged = value;
    }

    private Rocks Rocks => database.Keys.Rocks;

    /// <summary>Opens the entries of a generation. They keep the database open until they are disposed of.</summary>
    /// <exception cref="EntriesDamagedException">The entries are corrupt.</exception>
    public EntryStore Open(long generation) => database.Within(PrefixOf(generation));

    /// <summary>Lists the generations that have entries.</summary>
    /// <exception cref="EntriesDamagedException">The entries are corrupt.</exception>
    public List<long> Generations()
    {
        var generations = new List<long>();
        using var cursor = new EntryCursor(database.Keys, EndOf(LastGeneration));
        for (var found = cursor.Seek([]); found; found = cursor.Seek(EndOf(generations[^1])))
            generations.Add(BinaryPrimitives.ReadInt64BigEndian(cursor.Key));
        return generations;
    }

    /// <summary>Deletes the entries of a generation. A crash may bring them back.</summary>
    /// <exception cref="EntriesFailedException">A disk operation failed.</exception>
    public void Delete(long generation) => Use(() => Rocks.DeleteRange(PrefixOf(generation), EndOf(generation)));

    /// <summary>Has RocksDB free the space of a deleted generation in the background. Flush first.</summary>
    public void Reclaim(long generation) => Use(() => Rocks.SuggestCompaction(PrefixOf(generation), EndOf(generation)));

    /// <summary>Flushes all applied records to disk.</summary>
    /// <exception cref="EntriesFailedException">A disk operation failed.</exception>
    public void Flush() => Use(Rocks.Flush);

    public void Dispose() => database.Dispose();

    private static byte[] PrefixOf(long generation)
    {
        var prefix = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(prefix, generation);
        return prefix;
    }

    // No key of a store begins with this byte.
    private static byte[] EndOf(long generation) => [.. PrefixOf(generation), byte.MaxValue];

    private void Use(Action action)
    {
        Rocks.Enter();
        try
        {
            action();
        }
        finally
        {
            Rocks.Leave();
        }
    }
}
