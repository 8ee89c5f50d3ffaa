using System.Runtime.InteropServices;

namespace ClusterActors.Store.Entries;

/// <summary>Iterates over a range of RocksDB keys in order. Create, use and dispose of it on one thread.</summary>
/// <remarks>
/// RocksDB steps over a tombstone for each removed key until it finds a live one. The end of the range keeps it from doing so beyond the
/// range. The tombstones inside the range are reported to the <see cref="TombstoneSweeper"/>.
/// </remarks>
internal sealed unsafe class EntryCursor : IDisposable
{
    private readonly KeySpace _keys;
    private readonly bool _hasEntered;
    private readonly nint _options;
    private readonly long _skippedBefore;
    private readonly byte[] _end;

    // RocksDB keeps the address of the end.
    private GCHandle _pinnedEnd;
    private byte[]? _start;
    private nint _iterator;
    private long _found;

    /// <summary>Creates a cursor.</summary>
    /// <param name="keys">The store.</param>
    /// <param name="end">The first key after the range, without the prefix of the store.</param>
    /// <param name="snapshot">A snapshot that outlives the cursor. With 0, the cursor reads the current data and keeps the database open.</param>
    /// <exception cref="ObjectDisposedException">The database is closed.</exception>
    public EntryCursor(KeySpace keys, ReadOnlySpan<byte> end, nint snapshot = 0)
    {
        _hasEntered = snapshot == 0;
        if (_hasEntered)
            keys.Rocks.Enter();
        _keys = keys;
        _end = [.. keys.Prefix, .. end];
        _pinnedEnd = GCHandle.Alloc(_end, GCHandleType.Pinned);
        _options = Rocks.CreateReadOptions(snapshot);
        RocksApi.SetUpperBound(_options, _pinnedEnd.AddrOfPinnedObject(), _end.Length);
        _iterator = keys.Rocks.Iterate(_options);
        _skippedBefore = Rocks.SkippedTombstones;
    }

    /// <summary>The current key without the prefix of its store, valid until the cursor moves.</summary>
    public ReadOnlySpan<byte> Key => WholeKey[_keys.Prefix.Length..];

    /// <summary>The current stored bytes, valid until the cursor moves.</summary>
    public ReadOnlySpan<byte> Value => new((void*)RocksApi.Value(_iterator, out var length), checked((int)length));

    private ReadOnlySpan<byte> WholeKey => new((void*)RocksApi.Key(_iterator, out var length), checked((int)length));

    /// <summary>Moves forward to the first key at or after <paramref name="key"/>. Returns whether the range has one.</summary>
    public bool Seek(ReadOnlySpan<byte> key)
    {
        byte[] whole = [.. _keys.Prefix, .. key];
        _start ??= whole;
        RocksApi.Seek(_iterator, whole, whole.Length);
        return _keys.Rocks.IsValid(_iterator);
    }

    /// <summary>Moves to the next key. Returns whether the range has one.</summary>
    public bool Next()
    {
        _found++;
        RocksApi.Next(_iterator);
        return _keys.Rocks.IsValid(_iterator);
    }

    public void Dispose()
    {
        if (_iterator == 0)
            return;
        var skipped = Rocks.SkippedTombstones - _skippedBefore;
        if (TombstoneRanges.AreWorthNoting(skipped, _found))
            _keys.Rocks.Sweeper?.Note(new TombstoneRange(_start!, RocksApi.IsValid(_iterator) != 0 ? WholeKey.ToArray() : _end, skipped));
        RocksApi.DestroyIterator(_iterator);
        RocksApi.DestroyReadOptions(_options);
        _pinnedEnd.Free();
        _iterator = 0;
        if (_hasEntered)
            _keys.Rocks.Leave();
    }
}
