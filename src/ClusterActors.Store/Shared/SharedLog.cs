using System.Buffers;
using ClusterActors.Store.Log;

namespace ClusterActors.Store.Shared;

/// <summary>
/// One log for many stores, so that one sync covers them all. It gathers their frames in memory, and keeps them in an
/// <see cref="OriginLog"/>, which tells a torn tail from damage. Not thread-safe. While a background sync runs, appending
/// continues, and everything else waits for it.
/// </summary>
internal sealed class SharedLog : IDisposable
{
    private readonly record struct Gathered(LogPart Part, long First, FramePlace Place);

    // Marks may be written between the gathering of a frame and its turn.
    private const int SpareBytes = 3 * SegmentMark.Bytes;

    // A buffer that grew for a burst is not reused.
    private const int MaxRetainedBytes = 1024 * 1024;

    private readonly OriginLog _log;
    private readonly Dictionary<string, LogPart> _parts;
    private readonly List<Gathered> _gathered = [];
    private readonly HashSet<LogPart> _unsynced = [];
    private readonly List<(LogPart Part, long Last)> _syncing = [];
    private IBackgroundWork? _background;
    private ArrayBufferWriter<byte> _buffer = new();
    private GroupWriter? _batch;
    private long _next;
    private long _room;

    private SharedLog(OriginLog log)
    {
        _log = log;
        _next = log.Index.Last.Sequence + 1;
        _parts = new SharedLogRecovery(this).Run(log);
        Measure();
    }

    /// <summary>The stores, by name.</summary>
    public IReadOnlyDictionary<string, LogPart> Parts => _parts;

    public int SegmentCount { get; private set; }

    /// <summary>Whether the first segment that the log ever had is gone.</summary>
    public bool IsTrimmed => _log.Index.Base.Sequence > 0;

    /// <summary>Whether frames wait for a sync that has not begun.</summary>
    public bool HasUnsynced => _unsynced.Count > 0;

    /// <summary>Whether <see cref="BeginSync"/> awaits its <see cref="EndSync"/>.</summary>
    public bool IsSyncing => _background is not null;

    /// <summary>The failure that made the log read-only, or <see langword="null"/>.</summary>
    public LogFailedException? Failure { get; private set; }

    /// <summary>Called when a read finds a corrupt frame.</summary>
    public Action<string>? Damaged { get; set; }

    /// <summary>Rebuilds the stores from an open log, and takes ownership of it.</summary>
    /// <exception cref="LogDamagedException">The frames contradict each other.</exception>
    /// <exception cref="LogFailedException">A disk operation failed.</exception>
    public static SharedLog Open(OriginLog log)
    {
        try
        {
            return new SharedLog(log);
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    /// <summary>Whether a body of this size needs a new segment.</summary>
    public bool NeedsFile(int bodyBytes) => (_batch?.Length ?? 0) + LogFrame.SizeOf(bodyBytes) > _room;

    /// <summary>Makes all frames durable.</summary>
    /// <exception cref="LogFailedException">The log is or has just become read-only.</exception>
    public void Sync()
    {
        PrepareSync();
        Change(static log => log.Sync());
        CompleteSync();
    }

    /// <summary>Starts to make the present frames durable on another thread.</summary>
    /// <param name="background">Runs the sync.</param>
    /// <param name="done">Called on that thread afterwards, also after a failure.</param>
    /// <inheritdoc cref="Sync"/>
    public void BeginSync(IBackgroundWork background, Action done)
    {
        PrepareSync();
        _background = background;
        background.Begin(() => _log.Sync(), done);
    }

    /// <summary>Waits for the background sync, if there is one, and advances the stores' durable points.</summary>
    /// <inheritdoc cref="Sync"/>
    public void EndSync()
    {
        if (_background is not { } background)
            return;
        _background = null;
        Change(_ => background.Wait());
        CompleteSync();
    }

    /// <inheritdoc cref="OriginLog.Flush"/>
    public void Flush()
    {
        WriteGathered();
        Change(static log => log.Flush());
    }

    /// <summary>Returns the sequence at which a segment begins, counted from the newest; 0 if there are fewer.</summary>
    public long StartOfNewest(int segments)
    {
        WriteGathered();
        return _log.Segments is var all && all.Count > segments ? all[^segments].First : 0;
    }

    /// <summary>Returns the bytes that <see cref="DropBefore"/> would free.</summary>
    public long BytesBefore(long sequence)
    {
        WriteGathered();
        return _log.Segments.TakeWhile(segment => segment.First <= sequence).SkipLast(1).Sum(segment => segment.Bytes);
    }

    /// <summary>
    /// Deletes the segments before a frame. The metadata in them is appended again first. No store may need their records.
    /// </summary>
    /// <exception cref="LogNoRoomException">There is no space for that metadata. Nothing was deleted.</exception>
    /// <exception cref="LogFailedException">A disk operation failed, and the log is now read-only.</exception>
    public void DropBefore(long sequence)
    {
        WriteGathered();
        var segments = _log.Segments;
        var kept = segments.LastOrDefault(segment => segment.First <= sequence)?.First ?? 0;
        if (kept <= segments[0].First)
            return;
        foreach (var part in _parts.Values.Where(part => part.MetadataAt < kept))
            part.AppendMetadata(part.Name!, part.Metadata);
        Sync();
        foreach (var part in _parts.Values)
            part.Forget(before: kept);
        Change(log => log.DropBefore(kept));
    }

    /// <summary>Closes the files without syncing.</summary>
    public void Dispose()
    {
        try
        {
            WriteGathered();
        }
        catch (LogFailedException)
        {
            // These frames were never reported as durable.
        }

        _log.Dispose();
    }

    /// <summary>Appends a frame, and returns its sequence. <paramref name="first"/> is the first record in its body, or 0.</summary>
    /// <exception cref="LogNoRoomException">There is no space for a new segment. The log is unchanged.</exception>
    /// <exception cref="LogFailedException">The log is or has just become read-only.</exception>
    internal long Append(LogPart part, FrameKind kind, LogPoint point, ReadOnlySpan<byte> body, long first = 0)
    {
        if (Failure is not null)
            throw Failure;

        // A frame that starts a segment is written at once, so that its store learns of a full disk before it relies on the frame.
        var needsFile = NeedsFile(body.Length);
        if (needsFile)
            WriteGathered();
        _batch ??= new GroupWriter(new LogPoint(default, _next), _buffer);
        var place = new FramePlace(_next + _batch.Count, _batch.Length, LogFrame.SizeOf(body.Length));
        new LogFrame(kind, part.Generation, point).Write(_batch, body);
        if (first > 0)
            _gathered.Add(new Gathered(part, first, place));
        if (needsFile)
            WriteGathered();
        _unsynced.Add(part);
        return place.Sequence;
    }

    /// <summary>Gives a store a name, or with null removes it. Another store of that name is removed.</summary>
    internal void Rename(LogPart part, string? name)
    {
        if (part.Name is not null)
            _parts.Remove(part.Name);
        if (name is not null)
            _parts[name] = part;
    }

    /// <summary>Reads the bodies of frames. Call <see cref="Flush"/> first. Each body is valid until the next one.</summary>
    /// <exception cref="LogDamagedException">A frame is corrupt.</exception>
    internal IEnumerable<ReadOnlyMemory<byte>> Read(IEnumerable<FramePlace> places)
    {
        var (bytes, body) = (new ArrayBufferWriter<byte>(), new ArrayBufferWriter<byte>());
        (ILogFile File, string Path, long Last)? segment = null;
        try
        {
            foreach (var place in places)
            {
                if (segment is null || place.Sequence > segment.Value.Last)
                {
                    segment?.File.Dispose();
                    segment = _log.OpenSegmentOf(place.Sequence);
                }

                var frame = bytes.GetSpan(place.Length)[..place.Length];
                if (Unwrap(frame[..segment.Value.File.Read(frame, place.Offset)], place, body) is { } wrong)
                {
                    var damage = new LogDamage(segment.Value.Path, place.Offset, wrong);
                    Damaged?.Invoke(damage.ToString());
                    throw new LogDamagedException(damage);
                }

                yield return body.WrittenMemory;
            }
        }
        finally
        {
            segment?.File.Dispose();
        }
    }

    /// <summary>Passes the gathered frames to the log, after any background sync.</summary>
    internal void WriteGathered()
    {
        EndSync();
        if (_batch?.Finish() is not { } batch)
            return;
        try
        {
            Change(log => log.AppendUncached(batch));
            var start = (int)_log.End - batch.Bytes.Length;
            foreach (var (part, first, place) in _gathered)
                part.Add(first, place with { Offset = start + place.Offset });
            _next = batch.Last.Sequence + 1;
        }
        finally
        {
            _batch = null;
            _gathered.Clear();
            _buffer.ResetWrittenCount();
            if (_buffer.Capacity > MaxRetainedBytes)
                _buffer = new ArrayBufferWriter<byte>();
        }
    }

    private static string? Unwrap(ReadOnlySpan<byte> frame, FramePlace place, ArrayBufferWriter<byte> body)
    {
        body.ResetWrittenCount();
        if (frame.Length < place.Length)
            return "the file ends inside a frame";
        for (var sequence = place.Sequence; !frame.IsEmpty; sequence++)
        {
            if (RecordReader.TryRead(ref frame, out var record, out var reason) != RecordStatus.Done || record.Point.Sequence != sequence)
                return reason ?? $"frame {sequence} is missing";
            body.Write(record.Value);
        }

        return null;
    }

    private void PrepareSync()
    {
        WriteGathered();
        foreach (var part in _unsynced)
            _syncing.Add((part, part.Index.Last.Sequence));
        _unsynced.Clear();
    }

    private void CompleteSync()
    {
        foreach (var (part, last) in _syncing)
            part.SetDurable(last);
        _syncing.Clear();
    }

    private void Change(Action<OriginLog> change)
    {
        if (Failure is not null)
            throw Failure;
        try
        {
            change(_log);
            Measure();
        }
        catch (LogFailedException failure) when (failure is not LogNoRoomException)
        {
            Failure = failure;
            throw;
        }
    }

    private void Measure() => (_room, SegmentCount) = (_log.Room - SpareBytes, _log.SegmentCount);
}

/// <summary>Runs one piece of work at a time on another thread, for one caller.</summary>
internal interface IBackgroundWork
{
    /// <summary>Starts work. <paramref name="done"/> is called on the other thread once <see cref="Wait"/> no longer blocks.</summary>
    void Begin(Action work, Action? done = null);

    /// <summary>Blocks until the work has ended, and throws its exception.</summary>
    void Wait();
}
