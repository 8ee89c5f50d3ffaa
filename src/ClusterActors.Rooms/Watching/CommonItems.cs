namespace ClusterActors.Rooms.Watching;

/// <summary>Finds the items that two lists have in the same order, with the algorithm of Myers. Its time is linear, because it gives up early.</summary>
internal static class CommonItems
{
    // A move is two edits. Items that only one of the lists has are not counted.
    private const int MaxEdits = 1024;
    private const int MinSteps = 20_000;
    private const int StepsPerItem = 32;

    /// <summary>Returns the indexes of a longest common subsequence in ascending order, or none if the lists differ too much.</summary>
    public static List<(int Before, int After)> Find<T>(T[] before, T[] after, IEqualityComparer<T> comparer)
        where T : notnull
    {
        var numbers = new Dictionary<T, int>(comparer);
        var first = Array.ConvertAll(before, item => numbers.TryAdd(item, numbers.Count) ? numbers.Count - 1 : numbers[item]);
        var second = Array.ConvertAll(after, item => numbers.GetValueOrDefault(item, -1));
        var shared = second.ToHashSet();
        int[] firstIndexes = [.. Enumerable.Range(0, first.Length).Where(index => shared.Contains(first[index]))];
        int[] secondIndexes = [.. Enumerable.Range(0, second.Length).Where(index => second[index] >= 0)];
        var pairs = Search(Array.ConvertAll(firstIndexes, index => first[index]), Array.ConvertAll(secondIndexes, index => second[index]));
        return pairs.ConvertAll(pair => (firstIndexes[pair.Before], secondIndexes[pair.After]));
    }

    // rounds[edits][removals] is how far one gets in the first list with that many edits, of which that many are removals.
    private static List<(int Before, int After)> Search(int[] first, int[] second)
    {
        var steps = MinSteps + ((long)StepsPerItem * (first.Length + second.Length));
        List<int[]> rounds = [];
        for (var edits = 0; edits <= MaxEdits && steps > 0; edits++)
        {
            rounds.Add(new int[edits + 1]);
            for (var removals = 0; removals <= edits && steps > 0; removals++)
            {
                var start = StartOf(rounds, edits, removals);
                var other = start + edits - (2 * removals);
                var equal = start < first.Length && other < second.Length ? first.AsSpan(start).CommonPrefixLength(second.AsSpan(other)) : 0;
                rounds[edits][removals] = start + equal;
                steps -= 1 + equal;
                if (start + equal >= first.Length && other + equal >= second.Length)
                    return Trace(rounds, removals);
            }
        }

        return [];
    }

    private static bool EndsWithAddition(List<int[]> rounds, int edits, int removals) =>
        removals == 0 || (removals < edits && rounds[edits - 1][removals - 1] < rounds[edits - 1][removals]);

    /// <summary>Returns the index in the first list right after the last edit.</summary>
    private static int StartOf(List<int[]> rounds, int edits, int removals) => edits == 0
        ? 0
        : EndsWithAddition(rounds, edits, removals) ? rounds[edits - 1][removals] : rounds[edits - 1][removals - 1] + 1;

    private static List<(int Before, int After)> Trace(List<int[]> rounds, int removals)
    {
        List<(int Before, int After)> pairs = [];
        for (var edits = rounds.Count - 1; edits >= 0; edits--)
        {
            var start = StartOf(rounds, edits, removals);
            for (var index = rounds[edits][removals] - 1; index >= start; index--)
                pairs.Add((index, index + edits - (2 * removals)));
            if (!EndsWithAddition(rounds, edits, removals))
                removals--;
        }

        pairs.Reverse();
        return pairs;
    }
}
