namespace ClusterActors.Store.Log;

/// <summary>
/// The write-ahead log of a primary or replica, from which all other state can be rebuilt. Records are appended in batches
/// and are durable once synced. Not thread-safe. Members other than <see cref="Index"/> and <see cref="Segments"/> may block
/// on the disk.
/// </summary>
internal sealed class OriginLog : IStoreLog, IDisposable
{
    private readonly ILogDisk _disk;
    private readonly LogOptions _options;
    private readonly List<Segment> _segments;
    private readonly LogTruncator _truncator;
    private readonly RecentBatches _newest = new(capacityBytes: 1 << 20);
    private ActiveSegment _active;

    internal OriginLog(ILogDisk disk, LogOptions options, List<Segment> segments, ActiveSegment active, LogIndex index)
    {
        _disk = disk;
        _options = options;
        _segments = segments;
        _active = active;
        _truncator = new LogTruncator(disk);
        Index = index;
    }

    /// <summary>Describes the records in the log.</summary>
    public LogIndex Index { get; private set; }

    /// <summary>The segments, oldest first.</summary>
    public IReadOnlyList<LogSegment> Segments => [.. _segments.Select(segment => segment.View)];

    /// <summary>The number of segments.</summary>
    public int SegmentCount => _segments.Count;

    /// <summary>The failure that made the log read-only, or <see langword="null"/>.</summary>
    public LogFailedException? Failure { get; private set; }

    /// <summary>The offset in the newest segment at which the next batch begins.</summary>
    internal long End => _active.Segment.End;

    /// <summary>The free bytes in the newest segment.</summary>
    internal long Room => _active.Room;

    /// <summary>Opens and fully verifies the log in a directory. It truncates a torn tail and syncs the rest.</summary>
    /// <param name="directory">Its directory, which holds nothing else.</param>
    /// <param name="options">The log options.</param>
    /// <param name="copiesMark">The last sequence known to have been durable, because replicas committed it or the entries
    /// include it. The log is never truncated below it.</param>
    /// <exception cref="LogFailedException">A disk operation failed.</exception>
    public static LogOpening Open(string directory, LogOptions options, long copiesMark) => Open(new LogDisk(directory), options, copiesMark);

    /// <summary>Durably creates an empty log.</summary>
    /// <param name="directory">Its directory, which is created if needed.</param>
    /// <param name="options">The log options.</param>
    /// <param name="after">The record before the first: <see cref="LogPoint.Beginning"/>, or the point of a snapshot.</param>
    /// <exception cref="InvalidOperationException">The directory already has a log.</exception>
    /// <exception cref="LogFailedException">A disk operation failed.</exception>
    public static OriginLog Create(string directory, LogOptions options, LogPoint after) => Create(new LogDisk(directory), options, after);

    internal static LogOpening Open(ILogDisk disk, LogOptions options, long copiesMark) => new LogRecovery(disk, options, copiesMark).Run();

    internal static OriginLog Create(ILogDisk disk, LogOptions options, LogPoint after)
    {
        disk.CreateDirectory();
        if (disk.Names().FirstOrDefault(SegmentHeader.IsName) is { } name)
            throw new InvalidOperationException($"the log {disk.PathOf(name)} exists already");
        var active = ActiveSegment.Create(disk, after, options.SegmentBytes, 0);
        return new OriginLog(disk, options, [active.Segment], active, LogIndex.After(after));
    }

    /// <summary>
    /// Appends a batch, which is durable after the next <see cref="Sync"/>. A batch never spans segments. If it does not
    /// fit, the current segment is synced and a new one starts.
    /// </summary>
    /// <exception cref="ArgumentException">The batch does not follow the last record, or has an older term.</exception>
    /// <exception cref="LogNoRoomException">There is no space for a new segment. The log is unchanged.</exception>
    /// <exception cref="LogFailedException">The write failed, and the log is now read-only. Unsynced records leave the
    /// index, but may reappear after a restart.</exception>
    public void Append(RecordGroup group)
    {
        ArgumentNullException.ThrowIfNull(group);
        Write(group);
        _newest.Add(group);
    }

    /// <summary>Whether a batch needs a new segment.</summary>
    /// <param name="bytes">The size of the batch.</param>
    public bool NeedsFile(int bytes) => !_active.Fits(bytes);

    /// <summary>
    /// Writes buffered data, including the last durable mark. Call it periodically, so that an idle log gets its mark too.
    /// </summary>
    /// <exception cref="LogFailedException">A disk operation failed, and the log is now read-only.</exception>
    public void Flush() => Change(() => _active.Flush());

    /// <summary>Makes all appended records durable.</summary>
    /// <returns>The last sequence.</returns>
    /// <exception cref="LogSyncException">The sync failed. The log is now read-only, and the sync is never retried.</exception>
    /// <exception cref="LogFailedException">The log is or has just become read-only.</exception>
    public long Sync()
    {
        Change(() =>
        {
            if (Index.Durable == Index.Last.Sequence)
                return;
            _active.Sync();
            Index = Index with { Durable = Index.Last.Sequence };
            _active.Mark(Index.Durable);
        });
        return Index.Durable;
    }

    /// <summary>Reads records, including unsynced ones.</summary>
    /// <param name="sequence">The first record to read.</param>
    /// <param name="maxBytes">Maximum bytes. At least one record is read, even if it is larger.</param>
    /// <returns>The records; <see langword="null"/> if the sequence directly follows the last record.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The record was dropped or never existed.</exception>
    /// <exception cref="LogDamagedException">A log record is corrupt.</exception>
    /// <exception cref="LogFailedException">A disk operation failed.</exception>
    public RecordGroup? ReadFrom(long sequence, int maxBytes)
    {
        Index.CheckReadable(sequence);
        if (sequence > Index.Last.Sequence)
            return null;
        if (_newest.From(sequence, maxBytes) is { } newest)
            return newest;
        if (Failure is null)
            Flush();
        var reading = new LogReader(maxBytes, Index.Last.Sequence);
        for (var i = SegmentOf(sequence); i < _segments.Count && !reading.IsDone; i++)
        {
            using var file = _disk.OpenRead(_segments[i].Name);
            reading.Add(file, _disk.PathOf(_segments[i].Name), _segments[i], Math.Max(sequence, _segments[i].Header.First));
        }

        return reading.Finish();
    }

    /// <summary>Durably removes all records after a sequence. None of them may be committed.</summary>
    /// <param name="sequence">The last record to keep.</param>
    /// <param name="setAside">A file in which to save the removed records, or <see langword="null"/>.</param>
    /// <returns>The file written, with <c>-2</c>, <c>-3</c>, ... appended if the name was taken; otherwise
    /// <see langword="null"/>.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The sequence is not in the log.</exception>
    /// <exception cref="LogDamagedException">A log record is corrupt. Nothing was removed.</exception>
    /// <exception cref="LogFailedException">A disk operation failed, and the log is now read-only.</exception>
    public string? CutAfter(long sequence, string? setAside)
    {
        if (sequence < Index.Base.Sequence || sequence > Index.Last.Sequence)
        {
            throw new ArgumentOutOfRangeException(
                nameof(sequence), sequence, $"the log can be truncated after {Index.Base.Sequence} to {Index.Last.Sequence}");
        }

        if (sequence == Index.Last.Sequence)
            return null;
        string? aside = null;
        Change(() =>
        {
            _active.Flush();
            _newest.Clear();
            var kept = Math.Max(0, SegmentOf(sequence));
            var end = _truncator.EndOf(_segments[kept], sequence);
            if (setAside is not null)
                aside = LogTruncator.SetAside(setAside, this.After(sequence));
            var newer = _segments.Skip(kept + 1).Select(segment => segment.Name).Reverse().ToArray();
            _active.Dispose();
            foreach (var segment in _segments.Skip(kept).SkipLast(1))
                SegmentSeal.Write(_disk, segment, isSet: false);
            _truncator.Delete(newer);
            _active = _truncator.Shorten(_segments[kept], end);
            _segments.RemoveRange(kept, _segments.Count - kept);
            _segments.Add(_active.Segment);
            Index = Index.CutAfter(sequence) with { Durable = sequence };
            _active.Mark(sequence);
        });
        return aside;
    }

    /// <summary>Deletes the segments that hold only records before a sequence. The newest segment always stays.</summary>
    /// <param name="sequence">The first record that is still needed.</param>
    /// <exception cref="LogFailedException">A disk operation failed, and the log is now read-only.</exception>
    public void DropBefore(long sequence) => Change(() =>
    {
        while (_segments.Count > 1 && _segments[0].Last.Sequence < sequence)
        {
            _truncator.Delete([_segments[0].Name]);
            Index = Index.DropThrough(_segments[0].Last);
            _segments.RemoveAt(0);
        }
    });

    /// <summary>Closes the files without syncing.</summary>
    public void Dispose() => _active.Dispose();

    List<RecordGroup> IStoreLog.ReadCached(long sequence, int maxBytes) => _newest.BatchesFrom(sequence, maxBytes);

    /// <summary>Like <see cref="Append"/>, but does not cache the batch, so that the caller can reuse its memory.</summary>
    internal void AppendUncached(RecordGroup group)
    {
        Write(group);
        _newest.Clear();
    }

    /// <summary>Opens the segment with a record for reading, and returns its path and last sequence too.</summary>
    internal (ILogFile File, string Path, long Last) OpenSegmentOf(long sequence)
    {
        var segment = _segments[SegmentOf(sequence)];
        return (_disk.OpenRead(segment.Name), _disk.PathOf(segment.Name), segment.Last.Sequence);
    }

    /// <summary>Visits each record of a log that was just opened, with its offset. The visitor returns what is wrong, or null.</summary>
    /// <exception cref="LogDamagedException">A record is corrupt, or the visitor has rejected it.</exception>
    internal void Scan(Func<LogRecord, long, string?> visit)
    {
        foreach (var segment in _segments)
        {
            using var file = _disk.OpenRead(segment.Name);
            using var reader = new SegmentReader(file, segment.Header.Id, SegmentHeader.Bytes);
            for (var next = segment.Header.First; next <= segment.Last.Sequence;)
            {
                var item = reader.Read(out var record, out _, out var wrong);
                if (item == SegmentItem.Mark)
                    continue;
                if ((item == SegmentItem.Record ? visit(record, reader.Offset) : wrong ?? $"record {next} is missing") is { } reason)
                    throw new LogDamagedException(new LogDamage(_disk.PathOf(segment.Name), reader.Offset, reason));
                next++;
            }
        }
    }

    private void Write(RecordGroup group)
    {
        if (RecordGroup.ValidateSuccessor(Index.Last, group.First) is { } wrong)
            throw new ArgumentException(wrong, nameof(group));
        Change(() =>
        {
            if (NeedsFile(group.Bytes.Length))
                Roll(group.Bytes.Length);
            _active.Write(group);
            Index = Index.With(group.Terms, group.Last);
        });
    }

    private void Change(Action change)
    {
        if (Failure is not null)
            throw Failure;
        try
        {
            change();
        }
        catch (LogFailedException failure) when (failure is not LogNoRoomException)
        {
            Failure = failure;

            // Unsynced records may never have left this process.
            Index = Index.CutAfter(Index.Durable);
            _newest.Clear();
            throw;
        }
    }

    // Sync first, so that a torn segment never has a successor. That tells a torn tail from damage.
    private void Roll(int groupBytes)
    {
        if (Index.Durable < Index.Last.Sequence)
        {
            _active.Sync();
            Index = Index with { Durable = Index.Last.Sequence };
        }

        var next = ActiveSegment.Create(_disk, Index.Last, _options.SegmentBytes, groupBytes, previous: _active);
        var previous = _active.Segment;
        _active = next;
        _segments.Add(next.Segment);

        // An empty segment was replaced, because the new one has the same name.
        if (previous.Last == previous.Header.Before)
            _segments.Remove(previous);
        else
            SegmentSeal.Write(_disk, previous, isSet: true);
    }

    private int SegmentOf(long sequence) => _segments.FindLastIndex(segment => segment.Header.First <= sequence);
}

/// <summary>Configures a log.</summary>
internal sealed record LogOptions
{
    /// <summary>The smallest segment.</summary>
    public const long MinSegmentBytes = 4 * 1024;

    /// <summary>The largest segment.</summary>
    public const long MaxSegmentBytes = 1024 * 1024 * 1024;

    private readonly long _segmentBytes = 64 * 1024 * 1024;

    /// <summary>
    /// Size of a segment file, 4 KiB to 1 GiB. Larger segments are created less often, and smaller ones free their space
    /// earlier. A batch that is larger gets a segment of its own size.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is out of range.</exception>
    public long SegmentBytes
    {
        get => _segmentBytes;
        init => _segmentBytes = value is >= MinSegmentBytes and <= MaxSegmentBytes
            ? value
            : throw new ArgumentOutOfRangeException(
                nameof(value), value, $"a segment must have {MinSegmentBytes} to {MaxSegmentBytes} bytes");
    }
}

/// <summary>
/// A record's position in a log, and the version of the entry that it writes. It identifies the record uniquely.
/// </summary>
/// <param name="Term">Its term.</param>
/// <param name="Sequence">Its sequence, counted from 1 without gaps; 0 before the first.</param>
internal readonly record struct LogPoint(LogTerm Term, long Sequence)
{
    /// <summary>The point before the first record of an origin.</summary>
    public static LogPoint Beginning => default;

    /// <summary>Formats the point as <c>ownership.start.sequence</c>.</summary>
    public override string ToString() => $"{Term}.{Sequence}";
}

/// <summary>The term a record was written in. Terms are compared as a pair, ownership first.</summary>
/// <param name="Ownership">The ownership number from the origin's register; 0 or more.</param>
/// <param name="Start">Counts the primary's starts within that ownership; 0 or more.</param>
internal readonly record struct LogTerm(long Ownership, long Start) : IComparable<LogTerm>
{
    /// <inheritdoc/>
    public int CompareTo(LogTerm other) =>
        Ownership != other.Ownership ? Ownership.CompareTo(other.Ownership) : Start.CompareTo(other.Start);

    /// <summary>Whether the first term is older.</summary>
    public static bool operator <(LogTerm one, LogTerm other) => one.CompareTo(other) < 0;

    /// <summary>Whether the first term is newer.</summary>
    public static bool operator >(LogTerm one, LogTerm other) => one.CompareTo(other) > 0;

    /// <summary>Whether the first term is older or equal.</summary>
    public static bool operator <=(LogTerm one, LogTerm other) => one.CompareTo(other) <= 0;

    /// <summary>Whether the first term is newer or equal.</summary>
    public static bool operator >=(LogTerm one, LogTerm other) => one.CompareTo(other) >= 0;

    /// <summary>Formats the term as <c>ownership.start</c>.</summary>
    public override string ToString() => $"{Ownership}.{Start}";
}
