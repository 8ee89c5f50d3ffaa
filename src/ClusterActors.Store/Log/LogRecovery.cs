using System.Collections.Immutable;
using System.Globalization;
using ClusterActors.Store.Files;

namespace ClusterActors.Store.Log;

/// <summary>
/// Opens a log after a shutdown or crash. A torn tail is allowed only at the end of the newest segment, after the last
/// durable mark and the last committed record. Any other invalid data is damage.
/// </summary>
/// <param name="disk">The directory.</param>
/// <param name="options">The log options.</param>
/// <param name="committed">The last sequence that is known from other sources to have been durable.</param>
internal sealed class LogRecovery(ILogDisk disk, LogOptions options, long committed)
{
    private readonly List<Segment> _segments = [];
    private readonly List<Segment> _unsealed = [];
    private readonly ImmutableArray<LogPoint>.Builder _terms = ImmutableArray.CreateBuilder<LogPoint>();

    public LogOpening Run()
    {
        var names = disk.Names();
        var headers = new List<SegmentHeader>();
        foreach (var name in names.Where(SegmentHeader.IsName).Order(StringComparer.Ordinal))
        {
            if (ReadHeader(name, out var header) is { } wrong)
                return Damaged(name, 0, wrong);
            headers.Add(header);
        }

        if (headers.Count == 0)
            return new LogOpening.Missing();
        for (var i = 0; i < headers.Count - 1; i++)
        {
            if (ReadOlder(headers[i], headers[i + 1]) is { } damage)
                return damage;
        }

        foreach (var name in names.Where(name => name.EndsWith(ActiveSegment.Unfinished, StringComparison.Ordinal)))
            disk.Delete(name);
        var file = disk.Open(headers[^1].Name);
        try
        {
            var opening = ReadNewest(file, headers);
            if (opening is not LogOpening.Opened)
                file.Dispose();
            return opening;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    private string? ReadHeader(string name, out SegmentHeader header)
    {
        using var file = disk.OpenRead(name);
        Span<byte> bytes = stackalloc byte[SegmentHeader.Bytes];
        bytes = bytes[..file.Read(bytes, 0)];
        if (SegmentHeader.WhyTooNew(bytes) is { } tooNew)
            throw new NewerFormatException(disk.PathOf(name), tooNew);
        if (!SegmentHeader.TryRead(bytes, out header, out var reason))
            return reason;
        return header.Name == name ? null : $"its header is that of {header.Name}";
    }

    private LogOpening.Damaged? ReadOlder(SegmentHeader header, SegmentHeader next)
    {
        using var file = disk.OpenRead(header.Name);
        var scan = SegmentScan.Run(file, header);
        if (scan.Segment.Last != next.Before)
        {
            return Damaged(
                header.Name,
                scan.Segment.End,
                $"{scan.Wrong ?? "data is missing"}; the next file starts after {next.Before}, but this one is readable only up to {scan.Segment.Last}");
        }

        if (!SegmentSeal.IsSet(file, scan.Segment))
            _unsealed.Add(scan.Segment);
        Add(scan);
        return null;
    }

    private LogOpening ReadNewest(ILogFile file, List<SegmentHeader> headers)
    {
        var header = headers[^1];
        var scan = SegmentScan.Run(file, header);
        var last = scan.Segment.Last;
        var tail = SegmentTail.Inspect(file, header.Id, scan.Segment.End);
        var reason = scan.Wrong ?? "data is missing";
        if (file.Length < header.Size)
            return Damaged(header.Name, file.Length, $"the file ends there, but was created with {header.Size} bytes");
        if (SegmentSeal.IsSet(file, scan.Segment))
            return Damaged(header.Name, scan.Segment.End, $"the next file, {(header with { First = last.Sequence + 1 }).Name}, is missing");
        if (tail.Durable > last.Sequence)
            return Damaged(header.Name, scan.Segment.End, $"{reason}; records through {tail.Durable} were durable, but the file is readable only up to {last}");
        if (committed > last.Sequence)
            return Damaged(header.Name, scan.Segment.End, $"{reason}; records through {committed} are committed, but the file is readable only up to {last}");

        Add(scan);
        TornTail? cut = null;
        if (tail.End > scan.Segment.End)
        {
            cut = new TornTail(disk.PathOf(header.Name), scan.Segment.End, tail.End - scan.Segment.End, scan.Wrong ?? "it follows a gap of zeros");
            SegmentTail.Clear(file, scan.Segment.End, tail.End);
        }

        // The previous process may have stopped before it synced the file.
        file.Sync();
        disk.SyncNames();
        foreach (var segment in _unsealed)
            SegmentSeal.Write(disk, segment, isSet: true);
        var active = new ActiveSegment(file, scan.Segment, scan.Durable);
        active.Mark(last.Sequence);
        var index = new LogIndex { Base = headers[0].Before, Terms = _terms.DrainToImmutable(), Last = last, Durable = last.Sequence };
        return new LogOpening.Opened(new OriginLog(disk, options, _segments, active, index), cut);
    }

    private void Add(SegmentScan scan)
    {
        _segments.Add(scan.Segment);
        _terms.AddRange(scan.Terms);
    }

    private LogOpening.Damaged Damaged(string name, long offset, string reason) => new(new LogDamage(disk.PathOf(name), offset, reason));
}

/// <summary>The result of opening a log.</summary>
internal closed record LogOpening
{
    private LogOpening()
    {
    }

    /// <summary>There is no log in the directory.</summary>
    public sealed record Missing : LogOpening;

    /// <summary>Durable data is corrupt or missing. Nothing was changed.</summary>
    /// <param name="Damage">The location and kind of the damage.</param>
    public sealed record Damaged(LogDamage Damage) : LogOpening;

    /// <summary>The log is intact and fully synced.</summary>
    /// <param name="Log">The log; the caller disposes of it.</param>
    /// <param name="Cut">The torn tail that was truncated, or <see langword="null"/>.</param>
    public sealed record Opened(OriginLog Log, TornTail? Cut) : LogOpening;
}

/// <summary>
/// Truncates a log so that a crash at any point leaves it valid, with all retained records. Later segments are deleted,
/// newest first. The last retained segment is then replaced by a copy of its retained part, padded with zeros.
/// </summary>
internal sealed class LogTruncator(ILogDisk disk)
{
    private const int CopyBytes = 1024 * 1024;

    /// <summary>Deletes files and syncs after each, so that a crash leaves no gap.</summary>
    public void Delete(IEnumerable<string> names)
    {
        foreach (var name in names)
        {
            disk.Delete(name);
            disk.SyncNames();
        }
    }

    /// <summary>Returns the offset at which a segment ends when it is truncated after <paramref name="last"/>.</summary>
    /// <exception cref="LogDamagedException">A log record is corrupt.</exception>
    public long EndOf(Segment segment, long last)
    {
        if (last < segment.Header.First)
            return SegmentHeader.Bytes;
        using var file = disk.OpenRead(segment.Name);
        using var reader = new SegmentReader(file, segment.Header.Id, segment.Near(last));
        while (true)
        {
            var item = reader.Read(out var record, out _, out var wrong);
            if (item is SegmentItem.Nothing or SegmentItem.Wrong)
                throw new LogDamagedException(new LogDamage(disk.PathOf(segment.Name), reader.Offset, wrong ?? "data is missing"));
            if (item == SegmentItem.Record && record.Point.Sequence == last)
                return reader.Next;
        }
    }

    /// <summary>Replaces a segment, which must not be open, with its first <paramref name="end"/> bytes.</summary>
    public ActiveSegment Shorten(Segment segment, long end)
    {
        using var old = disk.OpenRead(segment.Name);
        var file = disk.Create(segment.Name + ActiveSegment.Unfinished, Math.Max(old.Length, segment.Header.Size));
        try
        {
            Copy(old, file, end);

            // Windows cannot replace an open file.
            old.Dispose();
            file.Sync();
            disk.Rename(segment.Name + ActiveSegment.Unfinished, segment.Name);
            disk.SyncNames();
            var scan = SegmentScan.Run(file, segment.Header);
            return new ActiveSegment(file, scan.Segment, scan.Durable);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Saves records to the first free file of <c>path</c>, <c>path-2</c>, <c>path-3</c>, ... and returns its path.
    /// </summary>
    public static string SetAside(string path, IEnumerable<RecordGroup> groups)
    {
        var free = path;
        for (var number = 2; Path.Exists(free); number++)
            free = path + "-" + number.ToString(CultureInfo.InvariantCulture);
        var directory = new LogDisk(Path.GetDirectoryName(Path.GetFullPath(free))!);
        var name = Path.GetFileName(free);
        directory.CreateDirectory();
        using (var file = directory.Create(name + ActiveSegment.Unfinished, 0))
        {
            var offset = 0L;
            foreach (var group in groups)
            {
                file.Write(group.Bytes.Span, offset);
                offset += group.Bytes.Length;
            }

            file.Sync();
        }

        directory.Rename(name + ActiveSegment.Unfinished, name);
        directory.SyncNames();
        return free;
    }

    private static void Copy(ILogFile from, ILogFile to, long length)
    {
        var bytes = new byte[(int)Math.Min(CopyBytes, length)];
        for (var offset = 0L; offset < length;)
        {
            var read = from.Read(bytes.AsSpan(0, (int)Math.Min(bytes.Length, length - offset)), offset);
            to.Write(bytes.AsSpan(0, read), offset);
            offset += read;
        }
    }
}

/// <summary>
/// Incomplete data that a crash left after the last whole record. It was never acknowledged and has been truncated.
/// </summary>
/// <param name="FilePath">The file.</param>
/// <param name="Offset">The first truncated byte.</param>
/// <param name="Length">The number of truncated bytes.</param>
/// <param name="Reason">Why they were invalid.</param>
internal sealed record TornTail(string FilePath, long Offset, long Length, string Reason);
