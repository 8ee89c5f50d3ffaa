using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Globalization;
using ClusterActors.Protocol;

namespace ClusterActors.Store.Log;

/// <summary>Reads the items of a segment in order, through a buffer that grows to fit the largest record.</summary>
/// <param name="file">The file; the caller disposes of it.</param>
/// <param name="id">The id of the segment.</param>
/// <param name="offset">Where to begin: at an item.</param>
internal sealed class SegmentReader(ILogFile file, UInt128 id, long offset) : IDisposable
{
    private const int FirstWindow = 64 * 1024;

    private byte[] _window = ArrayPool<byte>.Shared.Rent(FirstWindow);
    private int _start;
    private int _end;
    private int _length;
    private bool _isAtEnd;

    /// <summary>Where the item that was read last begins.</summary>
    public long Offset { get; private set; } = offset;

    /// <summary>Where it ends.</summary>
    public long Next => Offset + _length;

    /// <summary>The bytes of the last item, valid until the next read.</summary>
    public ReadOnlySpan<byte> Bytes => _window.AsSpan(_start, _length);

    /// <summary>Reads the next item.</summary>
    /// <param name="record">The record, valid until the next read.</param>
    /// <param name="durable">The sequence in a mark.</param>
    /// <param name="reason">Why the item is invalid.</param>
    public SegmentItem Read(out LogRecord record, out long durable, out string? reason)
    {
        _start += _length;
        Offset += _length;
        _length = 0;
        while (true)
        {
            var window = _window.AsSpan(_start, _end - _start);
            var item = Inspect(window, out record, out durable, out reason, out var isWhole);
            if (isWhole)
                return item;
            if (_isAtEnd)
                return window.ContainsAnyExcept((byte)0) ? Refuse("it is cut off by the end of the file", out reason) : SegmentItem.Nothing;
            Fill();
        }
    }

    public void Dispose() => ArrayPool<byte>.Shared.Return(_window);

    private SegmentItem Inspect(ReadOnlySpan<byte> window, out LogRecord record, out long durable, out string? reason, out bool isWhole)
    {
        record = default;
        durable = 0;
        reason = null;
        isWhole = window.Length >= sizeof(uint);
        var length = isWhole ? BinaryPrimitives.ReadUInt32LittleEndian(window) : 0;
        if (length == 0)
            return SegmentItem.Nothing;
        if (length == SegmentMark.Bytes)
        {
            isWhole = window.Length >= SegmentMark.Bytes;
            if (!isWhole || !SegmentMark.TryRead(window, id, out durable, out reason))
                return SegmentItem.Wrong;
            _length = SegmentMark.Bytes;
            return SegmentItem.Mark;
        }

        var rest = window;
        var status = RecordReader.TryRead(ref rest, out record, out reason);
        isWhole = status != RecordStatus.NeedMore;
        if (status != RecordStatus.Done)
            return SegmentItem.Wrong;
        _length = record.Length;
        return SegmentItem.Record;
    }

    private void Fill()
    {
        var kept = _end - _start;
        var window = _window;
        if (kept > _window.Length / 2)
            window = ArrayPool<byte>.Shared.Rent(_window.Length * 2);
        _window.AsSpan(_start, kept).CopyTo(window);
        if (window != _window)
        {
            ArrayPool<byte>.Shared.Return(_window);
            _window = window;
        }

        var read = file.Read(_window.AsSpan(kept), Offset + kept);
        _isAtEnd = read < _window.Length - kept;
        _start = 0;
        _end = kept + read;
    }

    private static SegmentItem Refuse(string wrong, out string? reason)
    {
        reason = wrong;
        return SegmentItem.Wrong;
    }
}

/// <summary>The kinds of item in a segment.</summary>
internal enum SegmentItem
{
    /// <summary>Nothing: zeros, or the end of the file.</summary>
    Nothing,

    /// <summary>A record.</summary>
    Record,

    /// <summary>A durable mark.</summary>
    Mark,

    /// <summary>Invalid data.</summary>
    Wrong,
}

/// <summary>
/// The durable mark, written after a batch once it is synced. If a mark at or above an unreadable record exists anywhere,
/// that record was durable, so it is damage and not a torn tail. Little-endian:
/// <code>
///  0  u32       length     32, which no record has
///  4  u32       crc32c     of bytes 0-3 and 8-31
///  8  i64       durable    sequence through which all was synced when this was written
/// 16  16 bytes  the id of its segment
/// </code>
/// Marks belong to their file and are not sent to replicas.
/// </summary>
internal static class SegmentMark
{
    public const int Bytes = 32;

    private const int ChecksumAt = 4;
    private const int DurableAt = 8;
    private const int IdAt = 16;

    public static void Write(Span<byte> bytes, long durable, UInt128 id)
    {
        BinaryPrimitives.WriteInt32LittleEndian(bytes, Bytes);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[DurableAt..], durable);
        BinaryPrimitives.WriteUInt128LittleEndian(bytes[IdAt..], id);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[ChecksumAt..], Crc32C.OfItem(bytes[..Bytes]));
    }

    /// <summary>Reads a mark from the start of the bytes, or returns the error.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, UInt128 id, out long durable, out string? reason)
    {
        durable = 0;
        if (bytes.Length < Bytes || BinaryPrimitives.ReadInt32LittleEndian(bytes) != Bytes)
            reason = "it is not a mark";
        else if (Crc32C.OfItem(bytes[..Bytes]) != BinaryPrimitives.ReadUInt32LittleEndian(bytes[ChecksumAt..]))
            reason = "the checksum of a mark does not match its content";
        else if (BinaryPrimitives.ReadUInt128LittleEndian(bytes[IdAt..]) != id)
            reason = "a mark of another segment";
        else
            reason = null;
        if (reason is not null)
            return false;
        durable = BinaryPrimitives.ReadInt64LittleEndian(bytes[DurableAt..]);
        return true;
    }

    /// <summary>Returns the highest valid mark anywhere in the bytes, even amid damage; -1 if there is none.</summary>
    public static long Highest(ReadOnlySpan<byte> bytes, UInt128 id)
    {
        Span<byte> wanted = stackalloc byte[Bytes - IdAt];
        BinaryPrimitives.WriteUInt128LittleEndian(wanted, id);
        var highest = -1L;
        for (var from = IdAt; from < bytes.Length;)
        {
            var found = bytes[from..].IndexOf(wanted);
            if (found < 0)
                break;
            if (TryRead(bytes[(from + found - IdAt)..], id, out var durable, out _))
                highest = Math.Max(highest, durable);
            from += found + 1;
        }

        return highest;
    }
}

/// <summary>
/// The header of a segment file, little-endian:
/// <code>
///  0  8 bytes  "CAlog", 0, and the format: u16, 1
///  8  u32      0
/// 12  u32      crc32c of bytes 0-11 and 16-63
/// 16  i64      sequence of the first record
/// 24  i64 i64  ownership and start of the record before it
/// 40  i64      size of the file; 0 if written before version 0.9
/// 48  16 bytes the segment's random id
/// </code>
/// Records (<see cref="RecordLayout"/>) and marks (<see cref="SegmentMark"/>) follow, then zeros to the end of the file. A
/// segment is created only after all earlier ones are synced.
/// </summary>
/// <param name="First">Sequence of the first record.</param>
/// <param name="Previous">Term of the record before it.</param>
/// <param name="Id">Random, so that a client cannot write a value that passes for a mark of this segment.</param>
/// <param name="Size">The size that the file was created with. No crash makes it shorter.</param>
internal readonly record struct SegmentHeader(long First, LogTerm Previous, UInt128 Id, long Size)
{
    public const int Bytes = 64;

    private const int ChecksumAt = 12;
    private const int FirstAt = 16;
    private const int OwnershipAt = 24;
    private const int StartAt = 32;
    private const int SizeAt = 40;
    private const int IdAt = 48;
    private const int FormatAt = 6;
    private const ushort Format = 1;
    private const string Extension = ".log";

    private static ReadOnlySpan<byte> Magic => "CAlog\0"u8;

    /// <summary>The file's name: the first sequence, so that names sort as the records do.</summary>
    public string Name => First.ToString("D20", CultureInfo.InvariantCulture) + Extension;

    /// <summary>The record before the first.</summary>
    public LogPoint Before => new(Previous, First - 1);

    /// <summary>Whether a file is a segment by its name.</summary>
    public static bool IsName(string name) => name.EndsWith(Extension, StringComparison.Ordinal);

    public byte[] Write()
    {
        var bytes = new byte[Bytes];
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(FormatAt), Format);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(FirstAt), First);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(OwnershipAt), Previous.Ownership);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(StartAt), Previous.Start);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(SizeAt), Size);
        BinaryPrimitives.WriteUInt128LittleEndian(bytes.AsSpan(IdAt), Id);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(ChecksumAt), Checksum(bytes));
        return bytes;
    }

    /// <summary>
    /// Returns why this version cannot read an intact header; <see langword="null"/> if it can, or the header is damaged.
    /// </summary>
    public static string? WhyTooNew(ReadOnlySpan<byte> bytes) =>
        Validate(bytes) is null && BinaryPrimitives.ReadUInt16LittleEndian(bytes[FormatAt..]) is var format && format != Format
            ? $"its format is {format}, but this version supports {Format}"
            : null;

    /// <summary>Reads a header, or returns the error.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out SegmentHeader header, out string? reason)
    {
        header = default;
        reason = Validate(bytes);
        if (reason is not null)
            return false;
        header = new SegmentHeader(
            BinaryPrimitives.ReadInt64LittleEndian(bytes[FirstAt..]),
            new LogTerm(BinaryPrimitives.ReadInt64LittleEndian(bytes[OwnershipAt..]), BinaryPrimitives.ReadInt64LittleEndian(bytes[StartAt..])),
            BinaryPrimitives.ReadUInt128LittleEndian(bytes[IdAt..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[SizeAt..]));
        return true;
    }

    private static string? Validate(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < Bytes)
            return $"it has {bytes.Length} bytes; a segment has at least {Bytes}";
        if (!bytes.StartsWith(Magic))
            return "it does not start with a segment header";
        return Checksum(bytes[..Bytes]) != BinaryPrimitives.ReadUInt32LittleEndian(bytes[ChecksumAt..])
            ? "the checksum of its header does not match its content"
            : null;
    }

    private static uint Checksum(ReadOnlySpan<byte> bytes) =>
        Crc32C.Of([.. bytes[..ChecksumAt], .. bytes[(ChecksumAt + sizeof(uint))..Bytes]]);
}

/// <summary>The result of reading a segment up to the first empty or invalid item.</summary>
/// <param name="Segment">The valid part of the segment.</param>
/// <param name="Terms">Each record that starts a new term.</param>
/// <param name="Durable">The highest mark. Records before the segment are always durable.</param>
/// <param name="Wrong">Why the next item is invalid; <see langword="null"/> if it is empty.</param>
internal sealed record SegmentScan(Segment Segment, ImmutableArray<LogPoint> Terms, long Durable, string? Wrong)
{
    /// <summary>Reads a segment; changes nothing.</summary>
    public static SegmentScan Run(ILogFile file, SegmentHeader header)
    {
        var segment = new Segment(header);
        var terms = ImmutableArray.CreateBuilder<LogPoint>();
        var durable = header.First - 1;
        string? wrong = null;
        using var reader = new SegmentReader(file, header.Id, segment.End);
        while (wrong is null)
        {
            var item = reader.Read(out var record, out var mark, out wrong);
            if (item == SegmentItem.Nothing)
                break;
            if (item == SegmentItem.Mark)
            {
                wrong = mark < durable || mark > segment.Last.Sequence
                    ? $"a durable mark has sequence {mark}, which is not between {durable} and {segment.Last.Sequence}"
                    : null;
                if (wrong is not null)
                    break;
                durable = mark;
                segment.AddMark();
            }
            else if (item == SegmentItem.Record && (wrong = RecordGroup.ValidateSuccessor(segment.Last, record.Point)) is null)
            {
                if (record.Point.Term != segment.Last.Term)
                    terms.Add(record.Point);
                segment.AddRecord(record.Point, record.Length);
            }
        }

        return new SegmentScan(segment, terms.DrainToImmutable(), durable, wrong);
    }
}

/// <summary>The bytes after the last valid item of a segment.</summary>
/// <param name="End">The offset after the last non-zero byte; the start offset if there is none.</param>
/// <param name="Durable">The highest mark among them; -1 if there is none.</param>
internal readonly record struct SegmentTail(long End, long Durable)
{
    private const int Window = 1024 * 1024;

    // Windows overlap, so that a mark on a boundary is found.
    private const int Overlap = SegmentMark.Bytes - 1;

    /// <summary>Scans all bytes from an offset on.</summary>
    public static SegmentTail Inspect(ILogFile file, UInt128 id, long from)
    {
        var window = new byte[(int)Math.Clamp(file.Length - from + 1, SegmentMark.Bytes, Window)];
        var end = from;
        var durable = -1L;
        for (var offset = from; ; offset += window.Length - Overlap)
        {
            var read = file.Read(window, offset);
            var bytes = window.AsSpan(0, read);
            var last = bytes.LastIndexOfAnyExcept((byte)0);
            if (last >= 0)
            {
                end = offset + last + 1;
                durable = Math.Max(durable, SegmentMark.Highest(bytes, id));
            }

            if (read < window.Length)
                return new SegmentTail(end, durable);
        }
    }

    /// <summary>Writes zeros.</summary>
    public static void Clear(ILogFile file, long from, long to)
    {
        var zeros = new byte[Math.Min(Window, to - from)];
        for (var offset = from; offset < to; offset += zeros.Length)
            file.Write(zeros.AsSpan(0, (int)Math.Min(zeros.Length, to - offset)), offset);
    }
}
