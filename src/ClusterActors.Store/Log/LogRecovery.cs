using System.Collections.Immutable;
using System.Globalization;
using ClusterActors.Store.Files;

namespace ClusterActors.Store.Log;

/// <summary>
/// Reads a log as a crash, or the disk, has left it. What was not durable may be torn: only at the end of the newest segment, beyond the
/// last mark and beyond what the copies have committed. Everything else that is not as it was written is damage.
/// </summary>
/// <param name="disk">The directory.</param>
/// <param name="options">How the log is kept.</param>
/// <param name="committed">Sequence through which others know that the log was durable.</param>
internal sealed class LogRecovery(ILogDisk disk, LogOptions options, long committed)
{
    private readonly List<Segment> _segments = [];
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
                header.Name, scan.Segment.End, $"{scan.Wrong ?? "nothing stands there"}; the next file begins behind {next.Before}, and this reads up to {scan.Segment.Last}");
        }

        Add(scan);
        return null;
    }

    private LogOpening ReadNewest(ILogFile file, List<SegmentHeader> headers)
    {
        var header = headers[^1];
        var scan = SegmentScan.Run(file, header);
        var last = scan.Segment.Last;
        var tail = SegmentTail.Look(file, header.Id, scan.Segment.End);
        var reason = scan.Wrong ?? "nothing stands there";
        if (tail.Durable > last.Sequence)
            return Damaged(header.Name, scan.Segment.End, $"{reason}; records through {tail.Durable} were durable, and it reads up to {last}");
        if (committed > last.Sequence)
            return Damaged(header.Name, scan.Segment.End, $"{reason}; records through {committed} are committed, and it reads up to {last}");

        Add(scan);
        TornTail? cut = null;
        if (tail.End > scan.Segment.End)
        {
            cut = new TornTail(disk.PathOf(header.Name), scan.Segment.End, tail.End - scan.Segment.End, scan.Wrong ?? "zeros stand before it");
            SegmentTail.Clear(file, scan.Segment.End, tail.End);
        }

        // Whoever wrote it may have been ended before he synced it.
        file.Sync();
        disk.SyncNames();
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

/// <summary>What became of opening a log.</summary>
public abstract record LogOpening
{
    private LogOpening()
    {
    }

    /// <summary>There is no log in the directory.</summary>
    public sealed record Missing : LogOpening;

    /// <summary>Something that was durable is not there; nothing was changed.</summary>
    /// <param name="Damage">Where, and what is wrong.</param>
    public sealed record Damaged(LogDamage Damage) : LogOpening;

    /// <summary>It is whole, and all of it is on the disk.</summary>
    /// <param name="Log">The log; the caller disposes of it.</param>
    /// <param name="Cut">The torn tail that was cut, or <see langword="null"/>.</param>
    public sealed record Opened(OriginLog Log, TornTail? Cut) : LogOpening;
}

/// <summary>
/// Takes the newest records out of a log. A crash at any moment leaves a log that is whole and holds what stays: newer files go first,
/// newest of all, and the file that is cut in two is replaced by one that holds only what stays of it, with zeros behind.
/// </summary>
/// <param name="disk">The directory.</param>
internal sealed class LogCutting(ILogDisk disk)
{
    private const int CopyBytes = 1024 * 1024;

    /// <summary>Deletes files, so that after each step those that are left follow each other.</summary>
    public void Delete(IEnumerable<string> names)
    {
        foreach (var name in names)
        {
            disk.Delete(name);
            disk.SyncNames();
        }
    }

    /// <summary>Where a segment ends once it is cut.</summary>
    /// <param name="segment">The segment.</param>
    /// <param name="last">The last sequence that stays.</param>
    /// <exception cref="LogDamagedException">A record that was whole is not any more.</exception>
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
                throw new LogDamagedException(new LogDamage(disk.PathOf(segment.Name), reader.Offset, wrong ?? "nothing stands there"));
            if (item == SegmentItem.Record && record.Point.Sequence == last)
                return reader.Next;
        }
    }

    /// <summary>Replaces a segment by its beginning.</summary>
    /// <param name="segment">The segment, which nobody has open.</param>
    /// <param name="end">Where it ends.</param>
    public ActiveSegment Shorten(Segment segment, long end)
    {
        using var old = disk.OpenRead(segment.Name);
        var file = disk.Create(segment.Name + ActiveSegment.Unfinished, old.Length);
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

    /// <summary>Writes records to a file of their own, one behind the other; a file that is there already is left alone.</summary>
    /// <param name="path">The file; the first free of <c>path</c>, <c>path-2</c>, <c>path-3</c>, ...</param>
    /// <param name="groups">The records.</param>
    /// <returns>The file.</returns>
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

/// <summary>What a crash left behind the last whole record, and what was cut: nothing of it was ever acknowledged.</summary>
/// <param name="FilePath">The file.</param>
/// <param name="Offset">First byte that was cut.</param>
/// <param name="Length">Bytes that were cut.</param>
/// <param name="Reason">What was wrong with them, in words.</param>
public sealed record TornTail(string FilePath, long Offset, long Length, string Reason);
