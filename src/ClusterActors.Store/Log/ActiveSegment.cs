using System.Buffers.Binary;
using System.Security.Cryptography;

namespace ClusterActors.Store.Log;

/// <summary>The newest segment, to which the log appends.</summary>
internal sealed class ActiveSegment : IDisposable
{
    /// <summary>The suffix of an incomplete file. Such a file can be deleted after a crash.</summary>
    public const string Unfinished = ".new";

    private readonly ILogFile _file;
    private readonly long _capacity;

    /// <summary>Takes ownership of the file. <paramref name="durable"/> is its highest durable mark.</summary>
    public ActiveSegment(ILogFile file, Segment segment, long durable)
    {
        _file = file;
        _capacity = file.Length;
        Segment = segment;
        Marked = durable;
    }

    public Segment Segment { get; }

    /// <summary>The highest durable mark in the segment.</summary>
    public long Marked { get; private set; }

    /// <summary>The bytes after the data.</summary>
    public long Room => _capacity - Segment.End;

    /// <summary>Durably creates the next segment of a synced log.</summary>
    /// <param name="disk">The directory.</param>
    /// <param name="before">The last record of the log.</param>
    /// <param name="segmentBytes">The usual size.</param>
    /// <param name="batchBytes">The size of the batch that must fit.</param>
    /// <param name="previous">The active segment, which is closed once the new file has its space.</param>
    /// <exception cref="LogNoRoomException">There is no space for the segment. Nothing has changed.</exception>
    /// <exception cref="LogFailedException">A disk operation failed.</exception>
    public static ActiveSegment Create(ILogDisk disk, LogPoint before, long segmentBytes, int batchBytes, ActiveSegment? previous = null)
    {
        Span<byte> id = stackalloc byte[16];
        RandomNumberGenerator.Fill(id);
        var size = Math.Max(segmentBytes, (long)SegmentHeader.Bytes + batchBytes + SegmentMark.Bytes);
        var header = new SegmentHeader(before.Sequence + 1, before.Term, BinaryPrimitives.ReadUInt128LittleEndian(id), size);
        var unfinished = header.Name + Unfinished;
        var file = Reserve(disk, unfinished, size);
        try
        {
            file.Write(header.Write(), 0);
            file.Sync();

            // An empty previous segment has the same name, and Windows cannot replace an open file.
            previous?.Dispose();
            disk.Rename(unfinished, header.Name);
            disk.SyncNames();
            return new ActiveSegment(file, new Segment(header), before.Sequence);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Whether records of this size and a following mark fit.</summary>
    public bool Fits(int bytes) => Segment.End + bytes + SegmentMark.Bytes <= _capacity;

    /// <summary>Appends a batch that fits. Readers of the file see it after <see cref="Flush"/>.</summary>
    public void Write(RecordGroup batch)
    {
        var bytes = batch.Bytes.Span;
        _file.Append(bytes, Segment.End);

        // The points inside a batch are needed only for the sparse offset index.
        var sequence = batch.First.Sequence;
        var terms = batch.Terms;
        var term = 0;
        while (!bytes.IsEmpty)
        {
            while (term + 1 < terms.Length && terms[term + 1].Sequence <= sequence)
                term++;
            var length = BinaryPrimitives.ReadInt32LittleEndian(bytes);
            Segment.AddRecord(new LogPoint(terms[term].Term, sequence++), length);
            bytes = bytes[length..];
        }
    }

    public void Flush() => _file.Flush();

    public void Sync() => _file.Sync();

    /// <summary>Appends a durable mark if it is higher than the last. It is written with the next batch or flush.</summary>
    public void Mark(long durable)
    {
        if (durable <= Marked || !Fits(0))
            return;
        Span<byte> mark = stackalloc byte[SegmentMark.Bytes];
        SegmentMark.Write(mark, durable, Segment.Header.Id);
        _file.Append(mark, Segment.End);
        Segment.AddMark();
        Marked = durable;
    }

    public void Dispose() => _file.Dispose();

    private static ILogFile Reserve(ILogDisk disk, string name, long bytes)
    {
        try
        {
            return disk.Create(name, bytes);
        }
        catch (LogFailedException failure)
        {
            throw new LogNoRoomException(failure.FilePath, failure.InnerException!);
        }
    }
}

/// <summary>The in-memory index of a segment file: approximate record offsets, and the end of its data.</summary>
internal sealed class Segment(SegmentHeader header)
{
    // A reader skips at most this many bytes to find a record. Each index entry costs 16 bytes.
    private const int Stride = 64 * 1024;

    private readonly List<(long Sequence, long Offset)> _offsets = [(header.First, SegmentHeader.Bytes)];

    public SegmentHeader Header { get; } = header;

    public string Name { get; } = header.Name;

    /// <summary>The last record, or the record before the segment if it is empty.</summary>
    public LogPoint Last { get; private set; } = header.Before;

    /// <summary>Where the next item goes.</summary>
    public long End { get; private set; } = SegmentHeader.Bytes;

    /// <summary>The offset after the last record.</summary>
    public long RecordsEnd { get; private set; } = SegmentHeader.Bytes;

    public LogSegment View => new(Name, Header.First, Last.Sequence, End);

    /// <summary>Indexes a record at the end of the segment.</summary>
    public void AddRecord(LogPoint point, int bytes)
    {
        if (End - _offsets[^1].Offset >= Stride)
            _offsets.Add((point.Sequence, End));
        Last = point;
        RecordsEnd = End += bytes;
    }

    /// <summary>Accounts for a mark at the end of the segment.</summary>
    public void AddMark() => End += SegmentMark.Bytes;

    /// <summary>An offset where an item begins, at or before the record.</summary>
    public long Near(long sequence)
    {
        var low = 0;
        for (var high = _offsets.Count; high - low > 1;)
        {
            var middle = (low + high) / 2;
            if (_offsets[middle].Sequence <= sequence)
                low = middle;
            else
                high = middle;
        }

        return _offsets[low].Offset;
    }
}

/// <summary>A segment file of a log.</summary>
/// <param name="Name">Its name in the directory of the log.</param>
/// <param name="First">Sequence of the first record that is, or will be, in it.</param>
/// <param name="Last">Sequence of the last record in it; one less than the first when there is none yet.</param>
/// <param name="Bytes">Bytes that are in use in it; the file itself may be longer.</param>
internal sealed record LogSegment(string Name, long First, long Last, long Bytes);
