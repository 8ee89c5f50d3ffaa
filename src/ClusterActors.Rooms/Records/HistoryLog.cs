using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Records;

/// <summary>The part of a history that is in the room's record. The names of all members are part of the stored format.</summary>
/// <remarks>
/// New entries are saved in <see cref="Recent"/>, together with the state. Once they are durable, they are copied to segments, and then
/// dropped from the record. A segment ends at the end of a block of 64 numbers, or with the entry that brings it to 8 KiB. Any actor
/// therefore cuts the same segments, and a reader finds an entry by going from the start of its block to each next segment.
/// <para>
/// Trimmed entries become garbage in whole blocks. Those that are left in the first block are purged: the rest of their segment is copied
/// to a segment that begins at the first entry that is kept, and that becomes the <see cref="Origin"/>.
/// </para>
/// </remarks>
/// <param name="Id">Part of the keys of the segments. It is random, so that the history after a deletion has other keys.</param>
/// <param name="Origin">The oldest entry that is not garbage. A segment or <see cref="Recent"/> begins with it.</param>
/// <param name="First">The oldest entry that is not trimmed.</param>
/// <param name="Archived">The entry before the first of <see cref="Recent"/>.</param>
/// <param name="Recent">The newest entries.</param>
internal sealed record HistoryLog(string Id, long Origin, long First, long Archived, ImmutableList<HistoryItem> Recent) : IJsonOnDeserialized
{
    public const int BlockSize = 64;

    private const int SegmentBytes = 8 * 1024;
    private const int MaxGarbage = 100;

    // A history that is limited by count trims an entry with each append. It waits for this many milliseconds, so that one purge covers many.
    private const long PurgeDelay = 30_000;

    public static HistoryLog Empty { get; } = new("", 1, 1, 0, []);

    /// <summary>How many entries are kept; 0 for all.</summary>
    public int KeepCount { get; init; }

    /// <summary>For how many milliseconds entries are kept; 0 for ever.</summary>
    public long KeepAge { get; init; }

    /// <summary>When to look for entries that are older than <see cref="KeepAge"/>, in Unix milliseconds.</summary>
    public long TrimAt { get; init; }

    /// <summary>The trimmed and deleted segments that are yet to be removed.</summary>
    public ImmutableList<HistoryRange> Garbage { get; init; } = [];

    /// <summary>When to purge the trimmed entries before <see cref="First"/> that are not garbage, in Unix milliseconds.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long PurgeAt { get; init; }

    /// <summary>Where a purge is writing its segment; 0 if none is. It is durable first, so that a crash leaves no segment that nothing knows.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long NextOrigin { get; init; }

    /// <summary>The edits; <see langword="null"/> if no entry has ever been replaced or erased.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HistoryEdits? Edits { get; init; }

    /// <inheritdoc cref="HistoryEdits.Revision"/>
    [JsonIgnore]
    public long Revision => Edits?.Revision ?? 0;

    [JsonIgnore]
    public long Last => Archived + Recent.Count;

    /// <summary>The size of the entries and edits that are in the record.</summary>
    [JsonIgnore]
    public int RecentBytes => (Recent.IsEmpty ? 0 : Recent.Sum(item => item.Bytes)) + (Edits?.PendingBytes ?? 0);

    /// <summary>Whether anything would be lost or left behind if the record expired.</summary>
    [JsonIgnore]
    public bool IsInUse => Last > 0 || !Garbage.IsEmpty;

    /// <summary>Whether there are entries that must be trimmed at some time.</summary>
    [JsonIgnore]
    public bool Ages => KeepAge > 0 && First <= Last;

    /// <summary>Whether the room has work to do even if nothing calls it.</summary>
    [JsonIgnore]
    public bool NeedsWake => Ages || !Garbage.IsEmpty || HasLeftovers || HasEditsToWrite;

    /// <summary>Whether so much waits to be written or removed that the room must not add more.</summary>
    [JsonIgnore]
    public bool IsLagging => Garbage.Count > MaxGarbage || RecentBytes > 4 * SegmentBytes;

    private bool HasSegmentsToWrite => Recent.Count > BlockSize || Recent.Sum(item => item.Bytes) >= SegmentBytes || HasEditedSegments;

    // The store may have an earlier form of such a segment.
    private bool HasEditedSegments => Edits is not null && Recent.Exists(item => item.CutBytes > 0);

    private bool HasEditsToWrite => Edits is { Pending.IsEmpty: false } || HasEditedSegments;

    // Whether trimmed entries are stored, and are not garbage.
    private bool HasLeftovers => Origin < First;

    // A segment can be in the store before this log learns of it.
    private bool MayHaveSegments => Archived >= Origin || HasSegmentsToWrite;

    /// <summary>Returns the first number of the block that has a number.</summary>
    public static long BlockOf(long number) => number - ((number - 1) % BlockSize);

    /// <summary>Returns when the room must be woken for its history; <see cref="long.MaxValue"/> for never.</summary>
    public long NextWake(long now)
    {
        var due = Math.Min(Ages ? TrimAt : long.MaxValue, HasLeftovers ? PurgeAt : long.MaxValue);
        var soon = now + RoomRecord.OneWayRetryDelay;
        return Math.Min(due > now ? due : soon, HasEditsToWrite ? soon : Garbage.IsEmpty ? long.MaxValue : now + RoomRecord.SubscriberCheckDelay);
    }

    /// <summary>Returns where the first segment of an entry's block begins.</summary>
    public long ChainOf(long number) => Math.Max(Origin, BlockOf(number));

    /// <summary>Whether a purge is to begin. Leftovers in <see cref="Recent"/> are in a complete segment, which is written first.</summary>
    public bool IsPurgeDue(long now) => HasLeftovers && First <= Archived && NextOrigin == 0 && PurgeAt <= now;

    /// <summary>Returns when to trim an entry. That is a little after it expires, so that one write trims many.</summary>
    public long TrimTimeOf(HistoryItem item) => item.Time + KeepAge + Math.Min(KeepAge / 10, 45_000);

    public HistoryLog WithAppended(IReadOnlyList<HistoryItem> items)
    {
        if (items.Count == 0)
            return this;
        var longer = this with
        {
            Id = Id.Length > 0 ? Id : RandomId.Next(),
            Recent = Recent.AddRange(items),
            TrimAt = KeepAge > 0 && First > Last ? TrimTimeOf(items[0]) : TrimAt,
            PurgeAt = KeepCount > 0 && !HasLeftovers ? items[0].Time + PurgeDelay : PurgeAt,
        };
        return KeepCount == 0 ? longer : longer.TrimmedBefore(longer.Last - KeepCount + 1, MayHaveSegments);
    }

    public HistoryLog WithLimits(int count, long age) => (count, age) == (KeepCount, KeepAge)
        ? this
        : (this with { KeepCount = count, KeepAge = age, TrimAt = 0 }).TrimmedBefore(count == 0 ? 0 : Last - count + 1);

    /// <summary>Trims entries, and has them purged without a delay.</summary>
    public HistoryLog TrimmedBefore(long first) => first > First ? TrimmedBefore(first, MayHaveSegments) with { PurgeAt = 0 } : this;

    /// <summary>Replaces or erases entries. Those that are trimmed stay so.</summary>
    /// <param name="edits">The numbers, and items with the new values. An item without a value erases.</param>
    /// <param name="now">The current time.</param>
    public HistoryLog WithEdited(IReadOnlyList<(long Number, HistoryItem Value)> edits, long now)
    {
        if (edits.Count == 0)
            return this;
        var lastCut = CutSegments().LastOrDefault()?.Last ?? Archived;
        return edits.Where(edit => edit.Number >= First).Aggregate(this, (log, edit) => log.WithEdited(edit.Number, edit.Value, edit.Number <= lastCut, now));
    }

    public HistoryLog Deleted() => (MayHaveSegments ? GarbageUpTo(Last) : Garbage) is { IsEmpty: false } garbage ? Empty with { Garbage = garbage } : Empty;

    /// <summary>Returns the segments that are complete in <see cref="Recent"/>, once they are worth a write.</summary>
    public IEnumerable<HistorySegment> SegmentsToWrite() => HasSegmentsToWrite ? CutSegments() : [];

    /// <summary>Drops the entries of a segment that has been written.</summary>
    /// <remarks>If they were trimmed or deleted meanwhile, the segment is garbage already. If one was edited, the segment is written again.</remarks>
    public HistoryLog WithWritten(HistorySegment segment) =>
        segment.Id == Id && segment.First == Archived + 1 && Recent.Take(segment.Items.Count).SequenceEqual(segment.Items)
            ? this with { Archived = segment.Last, Recent = Recent.RemoveRange(0, segment.Items.Count) }
            : this;

    /// <summary>Forgets the first block of a range of <see cref="Garbage"/>.</summary>
    public HistoryLog WithRemoved(HistoryRange block) => this with
    {
        Garbage = Garbage
            .ConvertAll(range => range.Id == block.Id && range.From == block.From ? range with { From = block.To + 1 } : range)
            .RemoveAll(range => range.From > range.To),
    };

    /// <summary>Decides to purge the entries that are trimmed now.</summary>
    public HistoryLog WithPurgeBegun(long now) => IsPurgeDue(now) ? this with { NextOrigin = First, PurgeAt = now + PurgeDelay } : this;

    /// <summary>Makes the segments before <see cref="NextOrigin"/> garbage, now that a segment begins there.</summary>
    public HistoryLog WithPurgeEnded(string id, long origin) => (id, origin) == (Id, NextOrigin)
        ? this with { Origin = origin, NextOrigin = 0, Garbage = Garbage.Add(new(Id, Origin, origin - 1)) }
        : this;

    void IJsonOnDeserialized.OnDeserialized()
    {
        if (Origin < 1 || First < Origin || Archived < Origin - 1 || First > Last + 1 || Recent.Contains(null!) || Garbage.Contains(null!))
            throw new FormatException("Its numbers contradict each other, or a list contains null.");
        if (NextOrigin != 0 && (NextOrigin <= Origin || NextOrigin > Archived))
            throw new FormatException("Its next origin is not in a segment.");
    }

    private IEnumerable<HistorySegment> CutSegments()
    {
        var items = new List<HistoryItem>();
        var number = Archived;
        var bytes = 0;
        foreach (var item in Recent)
        {
            items.Add(item);
            bytes += item.Weight;
            if (++number % BlockSize != 0 && bytes < SegmentBytes)
                continue;
            yield return new HistorySegment(Id, number - items.Count + 1, items);
            items = [];
            bytes = 0;
        }
    }

    /// <remarks>An entry whose segment is cut keeps its weight. That segment may be in the store, and must be replaced by one with the same ends.</remarks>
    private HistoryLog WithEdited(long number, HistoryItem value, bool isCut, long now)
    {
        var edits = (Edits ?? HistoryEdits.None).WithMark(number, Last, now);
        var edit = value with { Time = now, Revision = edits.Revision };
        if (number <= Archived)
            return this with { Edits = edits.WithPending(number, edit) };
        var index = (int)(number - Archived - 1);
        var item = Recent[index];
        return this with { Edits = edits, Recent = Recent.SetItem(index, item.Edited(edit) with { CutBytes = isCut ? item.Weight : 0 }) };
    }

    /// <summary>Adds the segments from the origin to the garbage, and the one that an unfinished purge may have written.</summary>
    private ImmutableList<HistoryRange> GarbageUpTo(long last)
    {
        var garbage = Garbage.Add(new(Id, Origin, last));
        return NextOrigin == 0 ? garbage : garbage.Add(new(Id, NextOrigin, Math.Min(last, BlockOf(NextOrigin) + BlockSize - 1)));
    }

    private HistoryLog TrimmedBefore(long first, bool mayHaveSegments)
    {
        if (first <= First)
            return this;

        // Segments go in whole blocks, because a reader needs those at the start of a block to find the later ones.
        var origin = first > Archived ? RecentOriginOf(first) : ChainOf(first);
        var dropped = (int)Math.Max(origin - 1 - Archived, 0);
        return this with
        {
            Origin = origin,
            First = first,
            Archived = Archived + dropped,
            Recent = Recent.RemoveRange(0, dropped),
            Garbage = mayHaveSegments && origin > Origin ? GarbageUpTo(origin - 1) : Garbage,
            NextOrigin = origin > Origin ? 0 : NextOrigin,
            Edits = Edits?.TrimmedBefore(first),
        };
    }

    /// <summary>Returns where <see cref="Recent"/> begins once the entries before one of its own are trimmed.</summary>
    /// <remarks>
    /// A segment that ends by its size stays whole. Cutting it anew would move the later ones of its block, and if those are being
    /// written, nothing would find them again to remove them.
    /// </remarks>
    private long RecentOriginOf(long first) =>
        SegmentsToWrite().FirstOrDefault(segment => segment.Last >= first) is { } kept && kept.Last % BlockSize != 0 ? kept.First : first;
}
