using System.Buffers;
using System.Text;
using ClusterActors.Store.Log;

namespace ClusterActors.Store.Shared;

/// <summary>
/// The records and the metadata of one store in a <see cref="SharedLog"/>. A store without a name does not survive a restart, so
/// that it can be built first and then replace another one with a single frame. Not thread-safe.
/// </summary>
/// <param name="log">The shared log.</param>
/// <param name="generation">A random number that no other store of that log ever has.</param>
/// <param name="after">The record before the first.</param>
internal sealed class LogPart(SharedLog log, long generation, LogPoint after) : IStoreLog
{
    /// <summary>A frame with the records from <c>First</c> up to the next frame's. It may have more, which were cut.</summary>
    private readonly record struct Extent(long First, FramePlace Place);

    private readonly List<Extent> _extents = [];

    // A replica applies a batch when the next one has arrived, and two of the largest must fit. Applied batches are evicted.
    private readonly RecentBatches _newest = new(capacityBytes: 10 << 20);

    // The frame in which the last read has ended. Reading a large frame in pieces would otherwise load it once for each.
    private (FramePlace Place, ReadOnlyMemory<byte> Body)? _partlyRead;

    public long Generation => generation;

    /// <summary>The name; null until the first <see cref="Save"/>.</summary>
    public string? Name { get; private set; }

    public ReadOnlyMemory<byte> Metadata { get; private set; }

    public LogIndex Index { get; private set; } = LogIndex.After(after);

    public int SegmentCount => log.SegmentCount;

    /// <summary>The sequence of the newest frame with the metadata.</summary>
    internal long MetadataAt { get; private set; }

    public bool NeedsFile(int bytes) => log.NeedsFile(bytes);

    public void Append(RecordGroup group)
    {
        if (RecordGroup.ValidateSuccessor(Index.Last, group.First) is { } wrong)
            throw new ArgumentException(wrong, nameof(group));
        log.Append(this, FrameKind.Records, Index.Last, group.Bytes.Span, group.First.Sequence);
        _newest.Add(group);
        Index = Index.With(group.Terms, group.Last);
    }

    public long Sync()
    {
        if (Index.Durable < Index.Last.Sequence)
            log.Sync();
        return Index.Durable;
    }

    public RecordGroup? ReadFrom(long sequence, int maxBytes)
    {
        Index.CheckReadable(sequence);
        if (sequence > Index.Last.Sequence)
            return null;
        if (_newest.From(sequence, maxBytes) is { } newest)
            return newest;
        log.Flush();
        var (reader, at) = (new LogReader(maxBytes, Index.Last.Sequence), ExtentOf(sequence));
        foreach (var body in BodiesFrom(at))
        {
            var place = _extents[at].Place;
            reader.Add(body.Span, sequence, through: ++at < _extents.Count ? _extents[at].First - 1 : Index.Last.Sequence);
            if (!reader.IsDone)
                continue;
            _partlyRead = (place, body);
            break;
        }

        return reader.Finish();
    }

    public List<RecordGroup> ReadCached(long sequence, int maxBytes) => _newest.BatchesFrom(sequence, maxBytes);

    public string? CutAfter(long sequence, string? setAside)
    {
        Index.CheckReadable(sequence + 1);
        if (sequence == Index.Last.Sequence)
            return null;
        var aside = setAside is null ? null : LogTruncator.SetAside(setAside, this.After(sequence));
        var point = new LogPoint(Index.TermAt(sequence)!.Value, sequence);
        log.Append(this, FrameKind.Cut, point, default);
        log.WriteGathered();
        Cut(point);
        log.Sync();
        return aside;
    }

    /// <summary>Durably sets the name and the metadata, after all records. Another store of that name is deleted.</summary>
    /// <exception cref="LogFailedException">A disk operation failed.</exception>
    public void Save(string name, ReadOnlyMemory<byte> metadata)
    {
        AppendMetadata(name, metadata);
        log.Rename(this, name);
        (Name, Metadata) = (name, metadata);
        log.Sync();
    }

    /// <summary>Durably deletes the store.</summary>
    /// <exception cref="LogFailedException">A disk operation failed.</exception>
    public void Drop()
    {
        log.Append(this, FrameKind.Drop, Index.Last, default);
        log.Rename(this, null);
        Name = null;
        log.Sync();
    }

    /// <summary>Returns the sequence of the frame with a record, or with the oldest one; unlimited if no frame has it or a later one.</summary>
    public long FrameOf(long sequence) => _extents.Count == 0 || sequence > Index.Last.Sequence ? long.MaxValue : _extents[ExtentOf(sequence)].Place.Sequence;

    /// <summary>Returns the bytes of the frames with the records after a sequence.</summary>
    public long BytesAfter(long sequence) => _extents.Skip(ExtentOf(sequence + 1)).Sum(extent => (long)extent.Place.Length);

    /// <summary>Appends the records after a sequence again, and gives up the others, so that the store needs no older segment.</summary>
    /// <exception cref="LogFailedException">A disk operation failed.</exception>
    /// <exception cref="LogDamagedException">A frame is corrupt.</exception>
    public void RewriteAfter(long sequence)
    {
        var records = new ArrayBufferWriter<byte>();
        foreach (var group in this.After(sequence))
            records.Write(group.Bytes.Span);
        var point = new LogPoint(Index.TermAt(sequence)!.Value, sequence);
        log.Append(this, FrameKind.Rewrite, point, records.WrittenSpan, sequence + 1);
        log.Sync();
        _extents.RemoveRange(0, _extents.Count - 1);
        Index = Index.DropThrough(point);
        _partlyRead = null;
    }

    /// <summary>Frees the cached copies of the records through a sequence.</summary>
    public void Evict(long sequence)
    {
        _newest.DropThrough(sequence);
        _partlyRead = null;
    }

    internal void AppendMetadata(string name, ReadOnlyMemory<byte> metadata) =>
        MetadataAt = log.Append(this, FrameKind.Metadata, Index.Last, [.. Encoding.UTF8.GetBytes(name), (byte)'\n', .. metadata.Span]);

    internal void Add(long first, FramePlace place) => _extents.Add(new Extent(first, place));

    internal void SetDurable(long sequence) => Index = Index with { Durable = sequence };

    /// <summary>Gives up the records in the frames before a sequence of the shared log.</summary>
    internal void Forget(long before)
    {
        if (_extents.RemoveAll(extent => extent.Place.Sequence < before) == 0)
            return;
        var last = _extents.Count > 0 ? _extents[0].First - 1 : Index.Last.Sequence;
        Index = Index.DropThrough(new LogPoint(Index.TermAt(last)!.Value, last));
        _extents.TrimExcess();
    }

    /// <summary>Repeats the effect of a frame that was found at opening. Returns what is wrong with it, or null.</summary>
    internal string? Replay(LogFrame frame, ReadOnlyMemory<byte> body, FramePlace place)
    {
        switch (frame.Kind)
        {
            case FrameKind.Metadata when body.Span.IndexOf((byte)'\n') is > 0 and var end:
                (Name, Metadata, MetadataAt) = (Encoding.UTF8.GetString(body.Span[..end]), body[(end + 1)..].ToArray(), place.Sequence);
                return null;
            case FrameKind.Cut:
                Cut(frame.Point);
                return null;
            case FrameKind.Rewrite:
                Restart(frame.Point);
                return Replay(frame with { Kind = FrameKind.Records }, body, place);
            case FrameKind.Records when frame.Point == Index.Last && RecordGroup.TryRead(body, out var group, out _):
                Add(group!.First.Sequence, place);
                Index = Index.With(group.Terms, group.Last) with { Durable = group.Last.Sequence };
                return null;
            default:
                return $"a frame of the kind {frame.Kind} at {frame.Point} is invalid after the record {Index.Last}";
        }
    }

    private IEnumerable<ReadOnlyMemory<byte>> BodiesFrom(int at)
    {
        var places = _extents.Skip(at).Select(extent => extent.Place);
        return _partlyRead is var (place, body) && place == _extents[at].Place ? log.Read(places.Skip(1)).Prepend(body) : log.Read(places);
    }

    // At opening, the point may be in a segment that was deleted.
    private void Cut(LogPoint point)
    {
        _newest.Clear();
        if (Index.TermAt(point.Sequence) != point.Term)
        {
            Restart(point);
            return;
        }

        _extents.RemoveAll(extent => extent.First > point.Sequence);
        Index = Index.CutAfter(point.Sequence);
    }

    private void Restart(LogPoint point)
    {
        _extents.Clear();
        Index = LogIndex.After(point);
    }

    private int ExtentOf(long sequence)
    {
        var low = 0;
        for (var high = _extents.Count; high - low > 1;)
        {
            var middle = (low + high) / 2;
            (low, high) = _extents[middle].First <= sequence ? (middle, high) : (low, middle);
        }

        return low;
    }
}
