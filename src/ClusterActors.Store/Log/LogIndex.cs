using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;

namespace ClusterActors.Store.Log;

/// <summary>Describes the records of a log without their contents.</summary>
internal sealed record LogIndex
{
    /// <summary>
    /// The record before the first retained one: a dropped record, a snapshot point, or <see cref="LogPoint.Beginning"/>.
    /// </summary>
    public required LogPoint Base { get; init; }

    /// <summary>Each retained record that starts a new term, oldest first.</summary>
    public required ImmutableArray<LogPoint> Terms { get; init; }

    /// <summary>The last record; the base if the log is empty.</summary>
    public required LogPoint Last { get; init; }

    /// <summary>The last synced sequence.</summary>
    public required long Durable { get; init; }

    /// <summary>Returns the term of a retained record or the base; <see langword="null"/> for any other sequence.</summary>
    public LogTerm? TermAt(long sequence)
    {
        if (sequence < Base.Sequence || sequence > Last.Sequence)
            return null;
        for (var i = Terms.Length - 1; i >= 0; i--)
        {
            if (Terms[i].Sequence <= sequence)
                return Terms[i].Term;
        }

        return Base.Term;
    }

    internal static LogIndex After(LogPoint point) => new() { Base = point, Terms = [], Last = point, Durable = point.Sequence };

    /// <summary>Throws unless a sequence is that of a retained record, or directly follows the last.</summary>
    internal void CheckReadable(long sequence)
    {
        if (sequence <= Base.Sequence || sequence > Last.Sequence + 1)
            throw new ArgumentOutOfRangeException(nameof(sequence), sequence, $"the log has records {Base.Sequence + 1} to {Last.Sequence}");
    }

    internal LogIndex With(ImmutableArray<LogPoint> terms, LogPoint last) => this with
    {
        Terms = terms[0].Term == Last.Term ? Terms.AddRange(terms.AsSpan()[1..]) : Terms.AddRange(terms),
        Last = last,
    };

    internal LogIndex CutAfter(long sequence) => this with
    {
        Last = new LogPoint(TermAt(sequence)!.Value, sequence),
        Terms = Terms.RemoveAll(term => term.Sequence > sequence),
        Durable = Math.Min(Durable, sequence),
    };

    internal LogIndex DropThrough(LogPoint point) => this with
    {
        Base = point,
        Terms = Terms.RemoveAll(term => term.Sequence <= point.Sequence),
    };
}

/// <summary>Reads consecutive records from log segments and verifies their checksums.</summary>
/// <param name="maxBytes">Maximum bytes. The first record is read even if it is larger.</param>
/// <param name="last">Sequence of the last record to read.</param>
internal sealed class LogReader(int maxBytes, long last)
{
    private readonly ArrayBufferWriter<byte> _bytes = new();
    private readonly ImmutableArray<LogPoint>.Builder _terms = ImmutableArray.CreateBuilder<LogPoint>(1);
    private LogPoint _last;
    private int _count;
    private bool _isFull;

    public bool IsDone => _isFull || (_count > 0 && _last.Sequence >= last);

    /// <summary>Reads records from one segment, starting at a sequence in it.</summary>
    /// <exception cref="LogDamagedException">A log record is corrupt.</exception>
    public void Add(ILogFile file, string path, Segment segment, long from)
    {
        using var reader = new SegmentReader(file, segment.Header.Id, segment.Near(from));
        var end = Math.Min(last, segment.Last.Sequence);
        for (var next = from; next <= end && !IsDone;)
        {
            var item = reader.Read(out var record, out _, out var wrong);
            if (item == SegmentItem.Mark || (item == SegmentItem.Record && record.Point.Sequence < from))
                continue;
            if (item == SegmentItem.Record)
                wrong = record.Point.Sequence == next ? null : $"found record {record.Point} instead of {next}";
            else
                wrong ??= $"record {next} is missing";
            if (wrong is not null)
                throw new LogDamagedException(new LogDamage(path, reader.Offset, wrong));
            Add(record.Point, reader.Bytes);
            next++;
        }
    }

    /// <summary>Adds those of some verified records that are in a range.</summary>
    public void Add(ReadOnlySpan<byte> records, long from, long through)
    {
        while (!records.IsEmpty && !IsDone)
        {
            var bytes = records[..BinaryPrimitives.ReadInt32LittleEndian(records)];
            if (RecordReader.Parse(bytes).Point is var point && point.Sequence >= from && point.Sequence <= through)
                Add(point, bytes);
            records = records[bytes.Length..];
        }
    }

    public RecordGroup Finish() => RecordGroup.Of(_bytes.WrittenMemory, _count, _terms.DrainToImmutable(), _last);

    private void Add(LogPoint point, ReadOnlySpan<byte> bytes)
    {
        _isFull = _count > 0 && _bytes.WrittenCount + bytes.Length > maxBytes;
        if (_isFull)
            return;
        if (_count == 0 || point.Term != _last.Term)
            _terms.Add(point);
        _bytes.Write(bytes);
        _last = point;
        _count++;
    }
}

/// <summary>Caches the most recently appended batches, so that reading them needs no disk access or checksum.</summary>
internal sealed class RecentBatches(int capacityBytes)
{
    private readonly Queue<RecordGroup> _batches = new();
    private int _bytes;

    /// <summary>Adds the next batch.</summary>
    public void Add(RecordGroup batch)
    {
        _batches.Enqueue(batch);
        _bytes += batch.Bytes.Length;
        while (_bytes > capacityBytes)
            _bytes -= _batches.Dequeue().Bytes.Length;
    }

    /// <summary>Removes the batches that end at or before a sequence.</summary>
    public void DropThrough(long sequence)
    {
        while (_batches.TryPeek(out var oldest) && oldest.Last.Sequence <= sequence)
            _bytes -= _batches.Dequeue().Bytes.Length;
    }

    /// <summary>Empties the cache after a truncation.</summary>
    public void Clear()
    {
        _batches.Clear();
        _bytes = 0;
    }

    /// <summary>
    /// Returns records from a sequence on, from as many whole batches as fit; <see langword="null"/> on a cache miss.
    /// </summary>
    public RecordGroup? From(long sequence, int maxBytes) => BatchesFrom(sequence, maxBytes) switch
    {
        [] => null,
        [var only] => only,
        var several => Join(several),
    };

    /// <summary>Like <see cref="From"/>, but does not join the batches. It returns none on a cache miss.</summary>
    public List<RecordGroup> BatchesFrom(long sequence, int maxBytes)
    {
        var found = new List<RecordGroup>();
        if (!_batches.TryPeek(out var oldest) || oldest.First.Sequence > sequence)
            return found;
        var bytes = 0;
        foreach (var batch in _batches)
        {
            if (batch.Last.Sequence < sequence)
                continue;
            var wanted = batch.From(sequence);
            bytes += wanted.Bytes.Length;
            if (bytes > maxBytes)
                break;
            found.Add(wanted);
        }

        return found;
    }

    private static RecordGroup Join(List<RecordGroup> batches)
    {
        var bytes = new byte[batches.Sum(batch => batch.Bytes.Length)];
        var terms = ImmutableArray.CreateBuilder<LogPoint>(1);
        var (length, count) = (0, 0);
        foreach (var batch in batches)
        {
            batch.Bytes.CopyTo(bytes.AsMemory(length));
            length += batch.Bytes.Length;
            count += batch.Count;
            terms.AddRange(terms.Count > 0 && terms[^1].Term == batch.First.Term ? batch.Terms.AsSpan()[1..] : batch.Terms.AsSpan());
        }

        return RecordGroup.Of(bytes, count, terms.DrainToImmutable(), batches[^1].Last);
    }
}
