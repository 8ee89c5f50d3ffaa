using System.Collections.Immutable;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Replication.Rules;

/// <summary>
/// The replication settings and the timeouts derived from the lease L. Each server measures them on its own clock.
/// </summary>
internal sealed record BackupRules
{
    private const double ValidityShare = 0.6;

    /// <summary>
    /// L: how long a replica refuses a newer ownership after it acknowledges an append. Equal to the leader's lease.
    /// </summary>
    public required TimeSpan Lease { get; init; }

    /// <summary>The configured number of replicas, 0 to <see cref="ReplicaSet.MaxReplicas"/>.</summary>
    public required int Replicas { get; init; }

    /// <summary>The durability that a write needs before it is acknowledged.</summary>
    public required AckLevel Acks { get; init; }

    /// <summary>Whether writes continue with fewer replicas than configured. Otherwise they are refused.</summary>
    public required bool Degrades { get; init; }

    /// <summary>Whether the primary refuses writes rather than give up its last replica, although it <see cref="Degrades"/>.</summary>
    public bool KeepsReplica { get; init; }

    /// <summary>Whether the server is standalone, so that there are no replicas and no other primary.</summary>
    public bool IsStandalone { get; init; }

    /// <summary>Whether this worker is the only voter of a fleet that other machines can join (rule B19).</summary>
    public bool IsSoleVoter { get; init; }

    /// <summary>Whether the origin is a partition, whose replicas and takeovers the leader's planner chooses (rule B12).</summary>
    public bool IsPlaced { get; init; }

    /// <summary>Whether this primary replaces one that is lost, so that its new replicas must first receive all entries.</summary>
    public bool FollowsLoss { get; init; }

    /// <summary>
    /// f: how long after sending an acknowledged append the primary may serve reads. Rule A2 covers clock drift.
    /// </summary>
    public TimeSpan Validity => Lease * ValidityShare;

    /// <summary>The longest interval between two messages to a replica.</summary>
    public TimeSpan HeartbeatInterval => Lease / 10;

    /// <summary>How long a replica may be silent before the primary continues without it.</summary>
    public TimeSpan DeadAfter => Lease * 0.3;

    /// <summary>How long a worker may be away before its replica is placed elsewhere.</summary>
    public TimeSpan ReplaceAfter => Lease * 2;

    /// <summary>The interval between register reads.</summary>
    public TimeSpan RegisterPollInterval => Lease / 5;

    /// <summary>The interval at which a primary with replicas checks that the voters still have its register.</summary>
    public TimeSpan RegisterCheckInterval => Lease * 4;

    /// <summary>How long a restarted primary waits for a leader before it asks only its replicas.</summary>
    public TimeSpan LeaderlessAfter => Lease * 0.4;

    /// <summary>How long two unconfirmed stores wait for the others, which may be newer.</summary>
    public TimeSpan WitnessTimeout => Lease;

    /// <summary>How long a new origin waits for workers that may have a replica to connect to a manager that has just started.</summary>
    public TimeSpan SurveyDelay => Lease / 5;

    /// <summary>How long after its creation a store yields to an older one that the voters had lost.</summary>
    public TimeSpan YieldFor => Lease * 120;

    /// <summary>
    /// The backoff after a failed register query. It starts short, because a new fleet elects a leader quickly.
    /// </summary>
    /// <param name="failures">Consecutive failures, at least 1.</param>
    public TimeSpan RetryDelay(int failures) => RegisterPollInterval / (1 << Math.Max(0, 5 - failures));

    /// <summary>How long a forced takeover waits for stores that may be newer than those that have replied.</summary>
    public TimeSpan ForcedAfter => Lease * 2;

    /// <summary>How long a forced takeover waits for any store before it starts empty.</summary>
    public TimeSpan StartEmptyAfter => Lease * 4;

    /// <summary>How long a fenced primary waits for the takeover to complete.</summary>
    public TimeSpan TakeoverTimeout => Lease * (IsPlaced ? 2 : 6);

    /// <summary>How long a takeover yields to a later one. It exceeds <see cref="StartEmptyAfter"/>, so that a forced one can finish.</summary>
    public TimeSpan YieldTimeout => Lease * 6;

    /// <summary>
    /// How long a new primary waits for all replicas to catch up before it starts with those that have. A replica may refuse
    /// it for up to L after the old primary's last append. After a loss, a partition waits only for replicas that fill quickly.
    /// </summary>
    public TimeSpan CatchUpTimeout => Lease * (FollowsLoss ? 0.2 : 1.5);

    /// <summary>How long a takeover waits for data from the old primary before it turns to the replicas.</summary>
    public TimeSpan PrepareTimeout => Lease * 2;

    /// <summary>How long a takeover waits for data from a fenced store before it starts again. Long, because a slow link must succeed too.</summary>
    public TimeSpan FetchTimeout => Lease * 12;

    /// <summary>Returns how many replicas of a set of this size must confirm a record.</summary>
    public int Needed(int replicas) => Acks switch
    {
        AckLevel.Local => 0,
        AckLevel.One => Math.Min(1, replicas),
        _ => replicas,
    };

    /// <summary>Whether this many replicas are enough to accept writes.</summary>
    public bool HasEnoughReplicas(int replicas) => Degrades || replicas >= (Acks == AckLevel.All ? Replicas : Needed(Replicas));

    /// <summary>Returns the durability that a replica set provides, as reported to clients.</summary>
    public AckLevel LevelOf(ReplicaSet set) => set.Needed switch
    {
        0 => AckLevel.Local,
        var needed when needed == set.Replicas.Length && needed >= Replicas && Acks == AckLevel.All => AckLevel.All,
        _ => AckLevel.One,
    };
}

/// <summary>Chooses the workers for an origin's replicas, and which links to keep.</summary>
internal static class Placement
{
    /// <summary>Chooses the best of the known workers. A worker that is briefly away keeps its replica.</summary>
    public static PrimaryState Choose(PrimaryState state, PrimaryInput.WorkersKnown known, TimeSpan now)
    {
        if (state is { MayLackWrites: true, Set: null })
            return state;
        var rules = state.Rules;
        if (rules.IsPlaced)
            return state with { Wanted = [.. known.Nodes.Take(rules.Replicas)] };
        var missing = state.Wanted.Where(node => !known.Nodes.Contains(node))
            .ToImmutableDictionary(node => node, node => state.Missing.GetValueOrDefault(node, now));
        var kept = state.Wanted.Where(node => !known.IsSettled || (missing.TryGetValue(node, out var since) && now < since + rules.ReplaceAfter));
        var wanted = kept.Concat(known.Nodes.Where(node => !IsLost(state, node, now))).Distinct().Take(rules.Replicas).ToImmutableArray();
        return state with { Missing = missing, Wanted = wanted };
    }

    /// <summary>Dials the workers that are needed and releases the others.</summary>
    public static PrimaryStep Link(PrimaryStep step, TimeSpan now)
    {
        var state = step.State;
        var needed = state.Wanted.Concat(NodesOf(state.Set)).Concat(NodesOf(state.Next)).ToHashSet();
        foreach (var node in needed.Where(node => !state.Streams.ContainsKey(node)).Order(StringComparer.Ordinal))
        {
            state = state.With(new ReplicaStream(node) { UnreachableSince = now });
            step = step.Then(new PrimaryEffect.Dial(node));
        }

        // Release no replica while the in-sync set is undecided.
        if (state.Set is null || state.Next is not null || state.IsFenced)
            return step.With(state);
        foreach (var stream in state.Streams.Values.Where(stream => !needed.Contains(stream.Node)))
        {
            state = state with { Streams = state.Streams.Remove(stream.Node) };
            step = step.Then(new PrimaryEffect.Release(stream.Node, stream.Replica));
        }

        return step.With(state);
    }

    private static bool IsLost(PrimaryState state, string node, TimeSpan now) =>
        state.Streams.TryGetValue(node, out var stream) && stream.UnreachableFor(now, state.Rules) >= state.Rules.ReplaceAfter;

    private static IEnumerable<string> NodesOf(ReplicaSet? set) => set?.Replicas.Select(replica => replica.Node) ?? [];
}
