using System.Text.Json.Serialization;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Records;

/// <summary>An entry as it is stored.</summary>
/// <param name="Time">When it was appended, in Unix milliseconds.</param>
/// <param name="Value">The entry as JSON; <see langword="null"/> if it is erased.</param>
internal sealed record HistoryItem(
    long Time, [property: JsonConverter(typeof(RawJson)), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] byte[]? Value = null)
{
    /// <summary>The <see cref="EntryClasses.NameOf"/> its class, if it has one. Version 0.16 drops it, so it must not move the end of a segment.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Class { get; init; }

    /// <summary>The <see cref="HistoryEdits.Revision"/> of its last edit; 0 if it has had none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Revision { get; init; }

    /// <summary>The <see cref="Bytes"/> by which its segment was cut, if it was edited after that and before the segment was stored; otherwise 0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int CutBytes { get; init; }

    [JsonIgnore]
    public bool IsErased => Value is null;

    /// <summary>About how many bytes it takes in a record, without its <see cref="Class"/>.</summary>
    [JsonIgnore]
    public int Bytes => (Revision == 0 ? 32 : 72) + (Value?.Length ?? 0);

    /// <summary>How much it counts towards the end of its segment.</summary>
    [JsonIgnore]
    public int Weight => CutBytes > 0 ? CutBytes : Bytes;

    /// <summary>Returns the entry after an edit. An erasure is final, and an edit that is repeated or late has no effect.</summary>
    public HistoryItem Edited(HistoryItem edit) =>
        IsErased || edit.Revision <= Revision ? this : this with { Value = edit.Value, Class = edit.Class, Revision = edit.Revision };
}

/// <summary>Consecutive entries that are stored in a record of their own.</summary>
internal sealed record HistorySegment(string Id, long First, IReadOnlyList<HistoryItem> Items)
{
    /// <summary>
    /// For a record without entries, how many are about to be written to it. See <see cref="History.SegmentStore"/>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Claimed { get; init; }

    [JsonIgnore]
    public long Last => First + Items.Count - 1;

    [JsonIgnore]
    public int Bytes => Items.Sum(item => item.Bytes);

    /// <summary>The revision of its last edit.</summary>
    [JsonIgnore]
    public long Revision => Items.Max(item => item.Revision);

    /// <summary>Returns the part that begins with an entry.</summary>
    public HistorySegment From(long number) => new(Id, number, [.. Items.Skip((int)(number - First))]);

    /// <summary>Returns the part that ends before an entry.</summary>
    public HistorySegment Before(long number) => new(Id, First, [.. Items.Take((int)(number - First))]);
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
