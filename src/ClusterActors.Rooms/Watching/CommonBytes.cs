namespace ClusterActors.Rooms.Watching;

/// <summary>Bytes that two values have in common.</summary>
/// <param name="Before">Their offset in the earlier value.</param>
/// <param name="After">Their offset in the later value.</param>
/// <param name="Length">Their number.</param>
internal readonly record struct ByteRun(int Before, int After, int Length);

/// <summary>Finds what has stayed the same between two values. Its time is linear, because it gives up after a few searches.</summary>
internal static class CommonBytes
{
    // A shorter piece of JSON would also match the punctuation and the names of other items.
    private const int AnchorBytes = 64;
    private const int MaxSearches = 12;

    /// <summary>Returns the length of the common end.</summary>
    public static int SuffixLength(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        var limit = Math.Min(first.Length, second.Length);
        var length = 0;
        while (length + AnchorBytes <= limit && first[..^length][^AnchorBytes..].SequenceEqual(second[..^length][^AnchorBytes..]))
            length += AnchorBytes;
        while (length < limit && first[^(length + 1)] == second[^(length + 1)])
            length++;
        return length;
    }

    /// <summary>Returns long runs that both values have, in the order of the later one. They do not overlap there.</summary>
    public static List<ByteRun> Find(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        List<ByteRun> runs = [];
        var unmatched = new Queue<(int Start, int End)>();
        unmatched.Enqueue((0, after.Length));
        for (var searches = 0; searches < MaxSearches && unmatched.TryDequeue(out var part);)
        {
            var (start, end) = part;
            if (end - start < 2 * AnchorBytes)
                continue;
            searches++;
            var anchor = (start + end - AnchorBytes) / 2;
            var run = new ByteRun(before.IndexOf(after.Slice(anchor, AnchorBytes)), anchor, Length: 0);
            if (run.Before >= 0)
            {
                var left = SuffixLength(before[..run.Before], after[start..anchor]);
                runs.Add(run = new ByteRun(run.Before - left, anchor - left, left + before[run.Before..].CommonPrefixLength(after[anchor..end])));
            }

            unmatched.Enqueue((start, run.After));
            unmatched.Enqueue((run.After + run.Length, end));
        }

        runs.Sort(static (first, second) => first.After.CompareTo(second.After));
        return runs;
    }
}
