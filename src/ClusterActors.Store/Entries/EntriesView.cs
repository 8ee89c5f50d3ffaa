using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;
using ClusterActors.Store.Log;

namespace ClusterActors.Store.Entries;

/// <summary>A snapshot of the entries at a batch boundary. Use it on one thread at a time.</summary>
internal sealed class EntriesView : IDisposable
{
    private readonly KeySpace _keys;
    private readonly nint _snapshot;
    private readonly nint _options;
    private bool _isDisposed;

    internal EntriesView(string directory, KeySpace keys)
    {
        keys.Rocks.Enter();
        _keys = keys;
        (_snapshot, _options) = keys.Rocks.CreateSnapshot();
        try
        {
            Applied = EntryStore.ReadMark(keys, _options, directory).Point;
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The last record that the snapshot includes.</summary>
    public LogPoint Applied { get; }

    /// <summary>Reads a chunk of entries to send to a replica.</summary>
    /// <param name="after">The key to start after; empty to start with the first.</param>
    /// <param name="maxBytes">Maximum bytes. At least one entry is read, even if it is larger.</param>
    /// <exception cref="EntriesDamagedException">The entries are corrupt.</exception>
    public EntryChunk Read(ReadOnlySpan<byte> after, int maxBytes)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        var records = new ArrayBufferWriter<byte>();
        byte[] last = [];
        var count = 0;
        using var cursor = new EntryCursor(_keys, EntryListing.EndOf([]), _snapshot);
        for (var found = EntryListing.SeekAfter(cursor, default, after); found; found = cursor.Next())
        {
            var stored = cursor.Value;
            var record = new LogRecord
            {
                Point = EntryLayout.ReadVersion(stored),
                Operation = RecordOperation.Put,
                Expiry = EntryLayout.ReadExpiry(stored),
                Key = cursor.Key[1..],
                Value = stored[EntryLayout.HeaderBytes..],
            };
            if (count > 0 && records.WrittenCount + record.Length > maxBytes)
                break;
            RecordWriter.Write(records, record);
            last = record.Key.ToArray();
            count++;
        }

        return new EntryChunk(records.WrittenMemory, count, last);
    }

    /// <summary>Hashes the next entries and returns where they end.</summary>
    /// <param name="after">The key to start after; empty to start with the first.</param>
    /// <param name="maxEntries">Maximum number of entries.</param>
    /// <exception cref="EntriesDamagedException">The entries are corrupt.</exception>
    public RangeHash HashNext(ReadOnlySpan<byte> after, int maxEntries) => Hash(after, null, maxEntries);

    /// <summary>Hashes the entries of a given key range.</summary>
    /// <param name="after">The key to start after; empty to start with the first.</param>
    /// <param name="through">The last key; <see langword="null"/> for all remaining keys.</param>
    /// <exception cref="EntriesDamagedException">The entries are corrupt.</exception>
    public RangeHash HashRange(ReadOnlySpan<byte> after, ReadOnlyMemory<byte>? through) => Hash(after, through, long.MaxValue);

    /// <summary>Releases the snapshot.</summary>
    public void Dispose()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        _keys.Rocks.Release(_snapshot, _options);
        _keys.Rocks.Leave();
    }

    private RangeHash Hash(ReadOnlySpan<byte> after, ReadOnlyMemory<byte>? through, long maxEntries)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        var hash = new XxHash128();
        var count = 0L;
        byte[] last = [];
        Span<byte> lengths = stackalloc byte[2 * sizeof(int)];
        using var cursor = new EntryCursor(_keys, through is { } end ? EntryListing.After(end.Span) : EntryListing.EndOf([]), _snapshot);
        for (var found = EntryListing.SeekAfter(cursor, default, after); found; found = cursor.Next())
        {
            var key = cursor.Key[1..];
            if (count == maxEntries)
                return new RangeHash(last, count, hash.GetCurrentHashAsUInt128());
            BinaryPrimitives.WriteInt32LittleEndian(lengths, key.Length);
            BinaryPrimitives.WriteInt32LittleEndian(lengths[sizeof(int)..], cursor.Value.Length);
            hash.Append(lengths);
            hash.Append(key);
            hash.Append(cursor.Value);
            if (++count == maxEntries)
                last = key.ToArray();
        }

        return new RangeHash(through, count, hash.GetCurrentHashAsUInt128());
    }
}
