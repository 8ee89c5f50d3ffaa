using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ClusterActors.Rooms.Records;

/// <summary>Tells followers which entries to read again, for one edit or for several consecutive ones.</summary>
/// <param name="From">The lowest number that was edited.</param>
/// <param name="To">The highest number that was edited.</param>
/// <param name="Revision">The revision of the last of these edits.</param>
/// <param name="Newest">The number of the history's newest entry at that time.</param>
internal sealed record EditMark(long From, long To, long Revision, long Newest)
{
    public EditMark Including(EditMark earlier) => this with { From = Math.Min(From, earlier.From), To = Math.Max(To, earlier.To) };
}

/// <summary>What the record of a room knows about replaced and erased entries. The names of all members are part of the stored format.</summary>
/// <remarks>
/// A follower gets the edits that were made before an entry no later than that entry. The number of its last entry therefore tells which
/// edits it may have missed, and it needs no other position.
/// </remarks>
/// <param name="Revision">Grows with each edit. It is at least the time of the edit, so that it also grows after an older backup is restored.</param>
/// <param name="Marks">Cover all edits of the entries that are not trimmed, oldest first. Neighbors are merged to keep the list short.</param>
/// <param name="Pending">The edits that are yet to be made in segments, by the numbers of their entries. Readers lay them over the segments.</param>
internal sealed record HistoryEdits(long Revision, ImmutableList<EditMark> Marks, ImmutableSortedDictionary<long, HistoryItem> Pending) : IJsonOnDeserialized
{
    private const int MaxMarks = 32;

    public static HistoryEdits None { get; } = new(0, [], ImmutableSortedDictionary<long, HistoryItem>.Empty);

    [JsonIgnore]
    public int PendingBytes => Pending.Values.Sum(edit => edit.Bytes);

    /// <summary>Notes an edit, and gives it the next revision.</summary>
    public HistoryEdits WithMark(long number, long newest, long now)
    {
        var revision = Math.Max(Revision + 1, now);
        var marks = Marks.Add(new(number, number, revision, newest));
        if (marks.Count > MaxMarks)
        {
            var (index, merged) = marks.Skip(1).Zip(marks, (later, earlier) => later.Including(earlier)).Index().MinBy(each => each.Item.To - each.Item.From);
            marks = marks.SetItem(index + 1, merged).RemoveAt(index);
        }

        return this with { Revision = revision, Marks = marks };
    }

    public HistoryEdits WithPending(long number, HistoryItem edit) =>
        this with { Pending = Pending.SetItem(number, Pending.GetValueOrDefault(number)?.Edited(edit) ?? edit) };

    /// <summary>Forgets edits that have been made in their segments, unless their entries were edited again meanwhile.</summary>
    public HistoryEdits WithApplied(IEnumerable<KeyValuePair<long, HistoryItem>> edits) => this with
    {
        Pending = Pending.RemoveRange(edits.Where(edit => Pending.GetValueOrDefault(edit.Key)?.Revision == edit.Value.Revision).Select(edit => edit.Key)),
    };

    public HistoryEdits TrimmedBefore(long first) =>
        new(Revision, Marks.RemoveAll(mark => mark.To < first), Pending.RemoveRange(Pending.Keys.TakeWhile(number => number < first)));

    /// <summary>Returns an entry of a segment as it is now.</summary>
    public HistoryItem Current(long number, HistoryItem stored) => Pending.TryGetValue(number, out var edit) ? stored.Edited(edit) : stored;

    /// <summary>Returns a revision that a follower with an entry has certainly been told.</summary>
    public long RevisionKnownWith(long number) =>
        Marks.Exists(mark => mark.Newest >= number) ? Marks.FindLast(mark => mark.Newest < number)?.Revision ?? 0 : Revision;

    /// <summary>Lists the ranges of numbers that have the edits after a revision, by their beginnings. They can overlap.</summary>
    public IEnumerable<EditMark> MarksAfter(long revision) => Marks.Where(mark => mark.Revision > revision).OrderBy(mark => mark.From);

    void IJsonOnDeserialized.OnDeserialized()
    {
        if (Marks.Contains(null!) || Pending.Values.Any(edit => edit is null))
            throw new FormatException("A list of its edits contains null.");
    }
}
