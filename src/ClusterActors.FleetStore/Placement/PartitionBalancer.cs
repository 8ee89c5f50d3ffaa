namespace ClusterActors.FleetStore.Placement;

/// <summary>
/// The last part of a <see cref="PartitionPlanner"/> run. It spreads each partition over machines, then evens the number of
/// partitions per worker, and then the number of primaries. Each step improves one of these and worsens no earlier one, so
/// the moves end.
/// </summary>
internal sealed class PartitionBalancer(PlannerFacts facts, PartitionDraft[] drafts, string[] eligible)
{
    private readonly string[] _workers = [.. eligible.Where(node => facts.Now - facts.Workers[node].LiveSince >= facts.Rules.BalanceAfter)];

    public void Run()
    {
        while (drafts.Count(draft => draft.IsChanging) < PlannerRules.MaxBalancingMoves)
        {
            PartitionDraft[] steady = [.. drafts.Where(draft => draft.IsSteady)];
            var copies = Count(drafts.SelectMany(draft => draft.Holders));
            if (!TrySpread(steady, copies) && !TryEvenCopies(steady, copies) && !TryEvenPrimaries(steady))
                return;
        }
    }

    private bool TrySpread(PartitionDraft[] steady, Dictionary<string, int> copies)
    {
        if (_workers.DistinctBy(facts.HostOf).Count() < 2)
            return false;
        var moves = from draft in steady
                    where draft.Holders.DistinctBy(facts.HostOf).Count() < draft.Holders.Count
                    from source in draft.Holders.Skip(1)
                    from target in _workers.OrderBy(node => copies[node])
                    where DistinctHostGain(draft, source, target) > 0
                    select (draft, source, target);
        return TryMove(moves);
    }

    private bool TryEvenCopies(PartitionDraft[] steady, Dictionary<string, int> copies)
    {
        var moves = from target in _workers.OrderBy(node => copies[node])
                    from source in _workers.Where(node => copies[node] > copies[target] + 1).OrderByDescending(node => copies[node])
                    from draft in steady.Where(draft => draft.Holders.Contains(source)).OrderBy(draft => draft.Primary == source)
                    where !draft.Holders.Contains(target) && DistinctHostGain(draft, source, target) >= 0
                    select (draft, source, target);
        return TryMove(moves);
    }

    private bool TryMove(IEnumerable<(PartitionDraft Draft, string Source, string Target)> moves)
    {
        // A primary first becomes a replica, which a later run moves. That does not show in the counts, so it happens only alone.
        var isAlone = !drafts.Any(draft => draft.IsChanging);
        foreach (var (draft, source, target) in moves)
        {
            if (source != draft.Primary)
                draft.Hold(draft.Holders.Where(node => node != source).Append(target));
            else if (facts.Rules.Copies == 0)
                draft.MovePrimaryTo(target);
            else if (isAlone && !draft.InSync.IsEmpty)
                draft.MovePrimaryTo(draft.InSync[0]);
            else
                continue;
            return true;
        }

        return false;
    }

    private bool TryEvenPrimaries(PartitionDraft[] steady)
    {
        // Wait until the replicas are where they belong. They decide which moves are possible.
        if (drafts.Any(draft => draft.Filling.Any()) || Array.Exists(drafts, draft => draft.Successor is not null))
            return false;
        var primaries = Count(drafts.SelectMany(draft => draft.Holders.Take(1)));
        var moves = 0;
        foreach (var source in _workers.OrderByDescending(node => primaries[node]))
        {
            while (moves < PlannerRules.MaxHandOvers && ChainFrom(source, steady, primaries) is { } chain)
            {
                primaries[source]--;
                primaries[chain[0].To]++;
                foreach (var (draft, to) in chain)
                    draft.MovePrimaryTo(to);
                moves += chain.Count;
            }
        }

        return moves > 0;
    }

    /// <summary>
    /// Finds the shortest chain of moves, last first, that takes one primary from a worker and gives one to a worker with at
    /// least two fewer. The workers in between keep their number.
    /// </summary>
    private static List<(PartitionDraft Draft, string To)>? ChainFrom(string source, PartitionDraft[] steady, Dictionary<string, int> primaries)
    {
        if (primaries[source] <= primaries.Values.Min() + 1)
            return null;
        var byPrimary = steady.Where(draft => draft.Successor is null).ToLookup(draft => draft.Primary!);
        var reachedBy = new Dictionary<string, PartitionDraft?> { [source] = null };
        var queue = new Queue<string>([source]);
        while (queue.TryDequeue(out var node))
        {
            if (primaries[node] < primaries[source] - 1)
            {
                var chain = new List<(PartitionDraft, string)>();
                for (; reachedBy[node] is { } draft; node = draft.Primary!)
                    chain.Add((draft, node));
                return chain;
            }

            foreach (var draft in byPrimary[node])
            {
                foreach (var replica in draft.InSync.Where(replica => primaries.ContainsKey(replica) && reachedBy.TryAdd(replica, draft)))
                    queue.Enqueue(replica);
            }
        }

        return null;
    }

    private int DistinctHostGain(PartitionDraft draft, string source, string target) =>
        draft.Holders.Select(node => node == source ? target : node).DistinctBy(facts.HostOf).Count() - draft.Holders.DistinctBy(facts.HostOf).Count();

    private Dictionary<string, int> Count(IEnumerable<string> nodes)
    {
        var counts = _workers.ToDictionary(node => node, _ => 0);
        foreach (var node in nodes.Where(counts.ContainsKey))
            counts[node]++;
        return counts;
    }
}
