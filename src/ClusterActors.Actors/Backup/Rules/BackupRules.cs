using System.Collections.Immutable;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Actors.Backup.Rules;

/// <summary>What is configured of backups, and the times that follow from the lease L. All are counted on the clock of the server that uses them.</summary>
internal sealed record BackupRules
{
    private const double ValidityShare = 0.6;

    /// <summary>L: how long a copy that acknowledged an append lets no newer ownership in. The lease of management authority.</summary>
    public required TimeSpan Lease { get; init; }

    /// <summary>Copies that are wanted beside the owner, 0 to <see cref="ReplicaSet.Most"/>.</summary>
    public required int Copies { get; init; }

    /// <summary>Where a write must be before it is acknowledged.</summary>
    public required AckLevel Acks { get; init; }

    /// <summary>Whether fewer copies are made do with where there are too few; otherwise writes are refused.</summary>
    public required bool Degrades { get; init; }

    /// <summary>Whether there is no fleet: then there are no copies, and nobody else can own the data.</summary>
    public bool IsAlone { get; init; }

    /// <summary>f: how long after sending an append that was acknowledged the owner may serve reads on it; rule A2 says why clocks may drift.</summary>
    public TimeSpan Validity => Lease * ValidityShare;

    /// <summary>How often a copy hears from its owner, at least.</summary>
    public TimeSpan HeartbeatEvery => Lease / 10;

    /// <summary>How long a copy may be silent until it is done without.</summary>
    public TimeSpan DeadAfter => Lease * 0.3;

    /// <summary>How long a worker may be away until its copy is made somewhere else.</summary>
    public TimeSpan ReplaceAfter => Lease * 2;

    /// <summary>How often the authority is asked again.</summary>
    public TimeSpan AskEvery => Lease / 5;

    /// <summary>When it is asked again after it could not answer. The first times soon: a fleet that starts has elected somebody in a moment.</summary>
    /// <param name="failures">How many times running it could not, at least once.</param>
    public TimeSpan AskAgainAfter(int failures) => AskEvery / (1 << Math.Max(0, 5 - failures));

    /// <summary>How long an operator's forced owner waits for stores that may have more than those that answer.</summary>
    public TimeSpan ForcedAfter => Lease * 2;

    /// <summary>How long he waits for any store at all until he begins with nothing.</summary>
    public TimeSpan NothingAfter => Lease * 4;

    /// <summary>How long an owner waits for whoever fenced it and does not go on.</summary>
    public TimeSpan TakerWithin => Lease * 6;

    /// <summary>
    /// How long a new owner waits for the copies to have everything, before it begins with those that have. They let it in up to L after they heard the old one.
    /// </summary>
    public TimeSpan CopiesWithin => Lease * 1.5;

    /// <summary>How long a takeover waits for data from the old primary before it turns to the replicas.</summary>
    public TimeSpan PrepareTimeout => Lease * 2;

    /// <summary>How long a takeover waits for data from a fenced store before it starts again. Long, because a slow link must succeed too.</summary>
    public TimeSpan FetchTimeout => Lease * 12;

    /// <summary>How many of so many copies must have a record.</summary>
    public int Needed(int copies) => Acks switch
    {
        AckLevel.Local => 0,
        AckLevel.One => Math.Min(1, copies),
        _ => copies,
    };

    /// <summary>Whether so many copies are enough to take writes.</summary>
    public bool Suffice(int copies) => Degrades || copies >= (Acks == AckLevel.All ? Copies : Needed(Copies));

    /// <summary>What a set of copies gives, in the words of a reply.</summary>
    public AckLevel LevelOf(ReplicaSet set) => set.Needed switch
    {
        0 => AckLevel.Local,
        var needed when needed == set.Copies.Length && needed >= Copies && Acks == AckLevel.All => AckLevel.All,
        _ => AckLevel.One,
    };
}

/// <summary>Where the copies of an origin are to be, and which workers are linked for that.</summary>
internal static class Placement
{
    /// <summary>The workers that could hold copies are known: chooses the best of them. One that is away for a moment keeps its place.</summary>
    public static PrimaryState Choose(PrimaryState state, PrimaryInput.WorkersKnown known, TimeSpan now)
    {
        if (state is { MayLack: true, Set: null })
            return state;
        var rules = state.Rules;
        var missing = state.Wanted.Where(node => !known.Nodes.Contains(node)).ToImmutableDictionary(node => node, node => state.Missing.GetValueOrDefault(node, now));
        var kept = state.Wanted.Where(node => !known.IsSettled || (missing.TryGetValue(node, out var since) && now < since + rules.ReplaceAfter));
        var wanted = kept.Concat(known.Nodes.Where(node => !IsLost(state, node, now))).Distinct().Take(rules.Copies).ToImmutableArray();
        return state with { Missing = missing, Wanted = wanted };
    }

    /// <summary>Links the workers that are needed, and lets go of those that are not.</summary>
    public static PrimaryStep Link(PrimaryStep step, TimeSpan now)
    {
        var state = step.State;
        var needed = state.Wanted.Concat(NodesOf(state.Set)).Concat(NodesOf(state.Next)).ToHashSet();
        foreach (var node in needed.Where(node => !state.Streams.ContainsKey(node)).Order(StringComparer.Ordinal))
        {
            state = state.With(new ReplicaStream(node) { AwaySince = now });
            step = step.Then(new PrimaryEffect.Dial(node));
        }

        // As long as it is open which copies count, none is let go of.
        if (state.Set is null || state.Next is not null || state.IsFenced)
            return step.With(state);
        foreach (var stream in state.Streams.Values.Where(stream => !needed.Contains(stream.Node)))
        {
            state = state with { Streams = state.Streams.Remove(stream.Node) };
            step = step.Then(new PrimaryEffect.Release(stream.Node, stream.Copy));
        }

        return step.With(state);
    }

    private static bool IsLost(PrimaryState state, string node, TimeSpan now) =>
        state.Streams.TryGetValue(node, out var stream) && stream.AwayFor(now, state.Rules) >= state.Rules.ReplaceAfter;

    private static IEnumerable<string> NodesOf(ReplicaSet? set) => set?.Copies.Select(copy => copy.Node) ?? [];
}
