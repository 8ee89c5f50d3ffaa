using System.Buffers;
using ClusterActors.Store.Log;

namespace ClusterActors.Store.Entries;

/// <summary>
/// Turns records into one RocksDB batch and maintains the expiry index. It writes only the last record of each key, in key
/// order, so that each insert is close to the previous one. Not thread-safe.
/// </summary>
internal sealed class EntryWriter(KeySpace keys) : IDisposable
{
    private readonly record struct Change(ReadOnlyMemory<byte> Record, int KeyLength, long Sequence) : IComparable<Change>
    {
        public ReadOnlySpan<byte> Key => Record.Span.Slice(RecordLimits.HeaderBytes, KeyLength);

        public int CompareTo(Change other) => Key.SequenceCompareTo(other.Key) is not 0 and var order ? order : Sequence.CompareTo(other.Sequence);
    }

    private readonly nint _batch = RocksApi.CreateBatch();
    private readonly ArrayBufferWriter<byte> _value = new();
    private readonly byte[] _key = new byte[KeySpace.MaxKeyBytes];
    private readonly List<Change> _changes = [];

    /// <summary>Whether there may be entries with an expiry.</summary>
    public bool HasExpiries { get; set; }

    /// <summary>Adds a record. Its bytes must not change before <see cref="Clear"/>.</summary>
    public void Add(in LogRecord record, ReadOnlyMemory<byte> bytes)
    {
        if (record.Operation == RecordOperation.Remove)
            keys.Rocks.CountRemoval();
        if (record.Operation != RecordOperation.Term)
            _changes.Add(new Change(bytes, record.Key.Length, record.Point.Sequence));
    }

    /// <summary>Writes the added records together with the applied mark, if one is given, and returns that mark.</summary>
    public AppliedMark? Write(LogPoint? applied)
    {
        _changes.Sort();
        for (var i = 0; i < _changes.Count; i++)
        {
            if (i + 1 == _changes.Count || !_changes[i].Key.SequenceEqual(_changes[i + 1].Key))
                Add(RecordReader.Parse(_changes[i].Record.Span));
        }

        var mark = applied is { } point ? new AppliedMark(point, HasExpiries) : null;
        if (mark is not null)
        {
            Span<byte> bytes = stackalloc byte[EntryLayout.AppliedBytes];
            EntryLayout.WriteApplied(bytes, mark);
            Put(EntryLayout.AppliedKey, bytes);
        }

        keys.Rocks.Write(_batch);
        return mark;
    }

    public void Clear()
    {
        RocksApi.Clear(_batch);
        _changes.Clear();
    }

    public void Dispose() => RocksApi.DestroyBatch(_batch);

    private void Add(in LogRecord record)
    {
        Span<byte> buffer = stackalloc byte[EntryLayout.MaxKeyBytes];
        if (HasExpiries && ExpiryOf(record.Key) is > 0 and var expiry)
            Delete(EntryLayout.WriteExpiryKey(buffer, expiry, record.Key));
        if (record.Expiry > 0)
        {
            HasExpiries = true;
            Put(EntryLayout.WriteExpiryKey(buffer, record.Expiry, record.Key), default);
        }

        var key = EntryLayout.WriteKey(buffer, record.Key);
        if (record.Operation == RecordOperation.Remove)
            Delete(key);
        else
            Put(key, Value(record));
    }

    private void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var stored = keys.Prefixed(key, _key);
        RocksApi.Put(_batch, stored, stored.Length, value, value.Length);
    }

    private void Delete(ReadOnlySpan<byte> key)
    {
        var stored = keys.Prefixed(key, _key);
        RocksApi.Delete(_batch, stored, stored.Length);
    }

    private long ExpiryOf(ReadOnlySpan<byte> key)
    {
        Span<byte> buffer = stackalloc byte[EntryLayout.MaxKeyBytes];
        return keys.GetHeader(EntryLayout.WriteKey(buffer, key)) is { } stored ? EntryLayout.ReadExpiry(stored) : 0;
    }

    private ReadOnlySpan<byte> Value(in LogRecord record)
    {
        _value.ResetWrittenCount();
        EntryLayout.WriteHeader(_value.GetSpan(EntryLayout.HeaderBytes), record.Point, record.Expiry);
        _value.Advance(EntryLayout.HeaderBytes);
        _value.Write(record.Value);
        return _value.WrittenSpan;
    }
}
