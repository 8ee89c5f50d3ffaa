using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.History;

/// <summary>An entry as it is stored.</summary>
/// <param name="Time">When it was appended, in Unix milliseconds.</param>
/// <param name="Value">The entry as JSON.</param>
internal sealed record HistoryItem(long Time, [property: JsonConverter(typeof(RawJson))] byte[] Value)
{
    /// <summary>About how many bytes it takes in a record.</summary>
    [JsonIgnore]
    public int Bytes => 32 + Value.Length;
}

/// <summary>Consecutive entries that are stored in a record of their own. It never changes.</summary>
internal sealed record HistorySegment(string Id, long First, IReadOnlyList<HistoryItem> Items)
{
    [JsonIgnore]
    public long Last => First + Items.Count - 1;
}

/// <summary>The segments that begin in a range of numbers. The first of them, if there is any, begins at <paramref name="From"/>.</summary>
internal sealed record HistoryRange(string Id, long From, long To)
{
    /// <summary>Splits the range at the ends of blocks.</summary>
    public IEnumerable<HistoryRange> Blocks()
    {
        for (var from = From; from <= To; from = HistoryLog.BlockOf(from) + HistoryLog.BlockSize)
            yield return new(Id, from, Math.Min(To, HistoryLog.BlockOf(from) + HistoryLog.BlockSize - 1));
    }
}

/// <summary>The part of a history that is in the room's record. The names of all members are part of the stored format.</summary>
/// <remarks>
/// New entries are saved in <see cref="Recent"/>, together with the state. Once they are durable, they are copied to segments, and then
/// dropped from the record. A segment ends at the end of a block of 64 numbers, or with the entry that brings it to 8 KiB. Any instance
/// therefore cuts the same segments, and a reader finds an entry by going from the start of its block to each next segment.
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
    private const int MaxHeadBytes = 48 * 1024;
    private const int MaxGarbage = 100;

    public static HistoryLog Empty { get; } = new("", 1, 1, 0, []);

    /// <summary>How many entries are kept; 0 for all.</summary>
    public int KeepCount { get; init; }

    /// <summary>For how many milliseconds entries are kept; 0 for ever.</summary>
    public long KeepAge { get; init; }

    /// <summary>When to look for entries that are older than <see cref="KeepAge"/>, in Unix milliseconds.</summary>
    public long TrimAt { get; init; }

    /// <summary>The trimmed and deleted segments that are yet to be removed.</summary>
    public ImmutableList<HistoryRange> Garbage { get; init; } = [];

    [JsonIgnore]
    public long Last => Archived + Recent.Count;

    [JsonIgnore]
    public int RecentBytes => Recent.IsEmpty ? 0 : Recent.Sum(item => item.Bytes);

    /// <summary>Whether anything would be lost or left behind if the record expired.</summary>
    [JsonIgnore]
    public bool IsInUse => Last > 0 || !Garbage.IsEmpty;

    /// <summary>Whether there are entries that must be trimmed at some time.</summary>
    [JsonIgnore]
    public bool Ages => KeepAge > 0 && First <= Last;

    /// <summary>Whether the room has work to do even if nothing calls it.</summary>
    [JsonIgnore]
    public bool NeedsWake => Ages || !Garbage.IsEmpty;

    /// <summary>Whether so much waits to be written or removed that the room must not add more.</summary>
    [JsonIgnore]
    public bool IsLagging => Garbage.Count > MaxGarbage || RecentBytes > 4 * SegmentBytes;

    private bool HasSegmentsToWrite => Recent.Count > BlockSize || RecentBytes >= SegmentBytes;

    // A segment can be in the store before this log learns of it.
    private bool MayHaveSegments => Archived >= Origin || HasSegmentsToWrite;

    /// <summary>Returns the first number of the block that has a number.</summary>
    public static long BlockOf(long number) => number - ((number - 1) % BlockSize);

    /// <summary>Returns when the room must be woken for its history; <see cref="long.MaxValue"/> for never.</summary>
    public long NextWake(long now) => Math.Min(
        Garbage.IsEmpty ? long.MaxValue : now + RoomRecord.SubscriberCheckDelay,
        !Ages ? long.MaxValue : TrimAt > now ? TrimAt : now + RoomRecord.OneWayRetryDelay);

    /// <summary>Returns when to trim an entry. That is a little after it expires, so that one write trims many.</summary>
    public long TrimTimeOf(HistoryItem item) => item.Time + KeepAge + Math.Min(KeepAge / 10, 45_000);

    public HistoryLog WithAppended(IReadOnlyList<HistoryItem> items)
    {
        if (items.Count == 0)
            return this;
        var longer = this with
        {
            Id = Id.Length > 0 ? Id : Guid.NewGuid().ToString("N"),
            Recent = Recent.AddRange(items),
            TrimAt = KeepAge > 0 && First > Last ? TrimTimeOf(items[0]) : TrimAt,
        };
        return KeepCount == 0 ? longer : longer.TrimmedBefore(longer.Last - KeepCount + 1, MayHaveSegments);
    }

    public HistoryLog WithLimits(int count, long age) => (count, age) == (KeepCount, KeepAge)
        ? this
        : (this with { KeepCount = count, KeepAge = age, TrimAt = 0 }).TrimmedBefore(count == 0 ? 0 : Last - count + 1);

    public HistoryLog TrimmedBefore(long first) => TrimmedBefore(first, MayHaveSegments);

    public HistoryLog Deleted() => (MayHaveSegments ? Garbage.Add(new(Id, Origin, Last)) : Garbage) is { IsEmpty: false } garbage
        ? Empty with { Garbage = garbage }
        : Empty;

    /// <summary>Cuts the segments that are complete from <see cref="Recent"/>.</summary>
    public IEnumerable<HistorySegment> SegmentsToWrite()
    {
        if (!HasSegmentsToWrite)
            yield break;
        var items = new List<HistoryItem>();
        var number = Archived;
        var bytes = 0;
        foreach (var item in Recent)
        {
            items.Add(item);
            bytes += item.Bytes;
            if (++number % BlockSize != 0 && bytes < SegmentBytes)
                continue;
            yield return new HistorySegment(Id, number - items.Count + 1, items);
            items = [];
            bytes = 0;
        }
    }

    /// <summary>Drops the entries of a segment that has been written. If they were trimmed or deleted meanwhile, the segment is garbage already.</summary>
    public HistoryLog WithWritten(HistorySegment segment) => segment.Id == Id && segment.First == Archived + 1
        ? this with { Archived = segment.Last, Recent = Recent.RemoveRange(0, segment.Items.Count) }
        : this;

    /// <summary>Forgets the first block of a range of <see cref="Garbage"/>.</summary>
    public HistoryLog WithRemoved(HistoryRange block) => this with
    {
        Garbage = Garbage
            .ConvertAll(range => range.Id == block.Id && range.From == block.From ? range with { From = block.To + 1 } : range)
            .RemoveAll(range => range.From > range.To),
    };

    /// <summary>Returns what followers need. It leaves out the entries that would make it large, because those are about to be in segments.</summary>
    public HistoryLog Head()
    {
        var bytes = 0;
        return new(Id, Origin, First, Archived, [.. Recent.TakeWhile(item => (bytes += item.Bytes) <= MaxHeadBytes)]);
    }

    void IJsonOnDeserialized.OnDeserialized()
    {
        if (Origin < 1 || First < Origin || Archived < Origin - 1 || First > Last + 1 || Recent.Contains(null!) || Garbage.Contains(null!))
            throw new FormatException("Its numbers contradict each other, or a list contains null.");
    }

    private HistoryLog TrimmedBefore(long first, bool mayHaveSegments)
    {
        if (first <= First)
            return this;

        // Segments go in whole blocks, because a reader needs those at the start of a block to find the later ones.
        var origin = first > Archived ? RecentOriginOf(first) : Math.Max(Origin, BlockOf(first));
        var dropped = (int)Math.Max(origin - 1 - Archived, 0);
        return this with
        {
            Origin = origin,
            First = first,
            Archived = Archived + dropped,
            Recent = Recent.RemoveRange(0, dropped),
            Garbage = mayHaveSegments && origin > Origin ? Garbage.Add(new(Id, Origin, origin - 1)) : Garbage,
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
