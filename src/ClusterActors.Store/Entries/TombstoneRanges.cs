using System.Collections.Immutable;

namespace ClusterActors.Store.Entries;

/// <summary>A range of keys, and how many tombstones the searches in it have stepped over in all.</summary>
internal sealed record TombstoneRange(byte[] First, byte[] Last, long Skipped)
{
    public bool Overlaps(TombstoneRange other) => !IsBefore(Last, other.First) && !IsBefore(other.Last, First);

    public TombstoneRange Join(TombstoneRange other) =>
        new(IsBefore(First, other.First) ? First : other.First, IsBefore(Last, other.Last) ? other.Last : Last, Skipped + other.Skipped);

    private static bool IsBefore(byte[] key, byte[] other) => key.AsSpan().SequenceCompareTo(other) < 0;
}

/// <summary>Decides which ranges to compact: those whose tombstones have already cost the searches about as much as a small compaction.</summary>
internal sealed record TombstoneRanges(ImmutableList<TombstoneRange> Ranges)
{
    /// <summary>After this many steps, which take some 20 ms, a range is due.</summary>
    public const int DueAfter = 50_000;

    public const int MaxRanges = 128;

    private const int MinSkipped = 100;

    public static readonly TombstoneRanges None = new([]);

    public IEnumerable<TombstoneRange> Due => Ranges.Where(range => range.Skipped >= DueAfter);

    /// <summary>Whether a search has spent most of its time on tombstones.</summary>
    public static bool AreWorthNoting(long skipped, long found) => skipped >= MinSkipped && skipped > found;

    /// <summary>Adds a search. If there are too many ranges, the cheapest of the earlier ones is forgotten.</summary>
    public TombstoneRanges With(TombstoneRange search)
    {
        var others = Ranges.RemoveAll(search.Overlaps);
        if (others.Count == MaxRanges)
            others = others.Remove(others.MinBy(range => range.Skipped)!);
        return new TombstoneRanges(others.Add(Ranges.Where(search.Overlaps).Aggregate(search, (joined, range) => joined.Join(range))));
    }

    /// <summary>Forgets the searches in ranges that were compacted.</summary>
    public TombstoneRanges Without(IReadOnlyCollection<TombstoneRange> compacted) => new(Ranges.RemoveAll(range => compacted.Any(range.Overlaps)));
}
