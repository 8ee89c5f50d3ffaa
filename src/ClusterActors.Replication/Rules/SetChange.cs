using System.Collections.Immutable;

namespace ClusterActors.Replication.Rules;

/// <summary>
/// Changes the in-sync set: choose it, persist it, write it to the register, and activate it. Until then both the old and
/// the new set must have every record (rule B10).
/// </summary>
internal static class SetChange
{
    public static PrimaryStep HandleRegisterAnswer(PrimaryStep step, RegisterAnswer answer, TimeSpan now)
    {
        var state = step.State with { IsQueryInFlight = false };
        var (revision, value) = answer switch
        {
            RegisterAnswer.Found found => (found.Revision, found.Value),
            RegisterAnswer.Conflict conflict => (conflict.Revision, conflict.Value),
            RegisterAnswer.Unavailable => (0, null),
        };
        if (value is null)
            return step.With(state with { Register = null, Failures = state.Failures + 1, NextQueryAt = now + state.Rules.RetryDelay(state.Failures + 1) });
        state = state with { Register = new RegisterAnswer.Found(revision, value), RegisterAt = now, NextQueryAt = now, Failures = 0 };
        if (value.Active is { } successor && successor.Number > state.Term.Ownership)
            return step.With(state with { HasEnded = true, Successor = successor }).Then(new PrimaryEffect.End(successor));

        // A primary that resumed without a leader finds that its disk had gone back in time.
        if (value.Active is { } named && named.Primary == state.Self && state.File.IsOlderThan(named))
            return Renew(step.With(state));

        var isPrimary = value.Active is { } active && active.Number == state.Term.Ownership && active.Primary == state.Self;
        state = state with
        {
            ConfirmedAt = isPrimary ? now : state.ConfirmedAt,
            ContestedSince = Math.Max(value.Issued, state.Outbid) > state.Term.Ownership
                || (value.Active is { } other && other.Number == state.Term.Ownership && !isPrimary)
                ? state.ContestedSince ?? now : null,
        };
        if (!isPrimary || state.Next is not { } next || value.Active!.Set.Version < next.Version)
            return step.With(state);
        var set = value.Active.Set;
        return step.Save(state with { Set = set, Next = null }).Then(new PrimaryEffect.Changed(state.Set, set, state.Rules.Replicas));
    }

    /// <summary>Takes the next step, if one can be taken now.</summary>
    public static PrimaryStep Pass(PrimaryStep step, TimeSpan now)
    {
        var state = step.State;
        if (state.ContestedSince is { } since && now >= since + state.Rules.TakeoverTimeout && state.Register is not null)
            return Renew(step);
        if (state.Register is not null && now >= state.RegisterAt + state.Rules.RegisterPollInterval)
            state = state with { Register = null };
        if (state is { IsQueryInFlight: false, Register: { } stored } && state.Outbid <= state.Term.Ownership
            && stored.Value.RestoredFrom(state.Self, state.File) is var restored && restored != stored.Value)
        {
            return step.With(state with { IsQueryInFlight = true, Register = null })
                .Then(new PrimaryEffect.Change(stored.Revision, restored) { Restores = true });
        }

        if (state.Next is null || state.Set is null)
            (step, state) = Open(step.With(state), now);
        if (state.IsQueryInFlight || now < state.NextQueryAt || !MustQuery(state, now))
            return step.With(state);
        if (state.Register is not { } register)
            return step.With(state with { IsQueryInFlight = true }).Then(PrimaryEffect.Read.Instance);
        if (Proposal(state, now) is not { } set || register.Value.Issued != state.Term.Ownership)
            return step.With(state);
        var value = register.Value with
        {
            Active = new Ownership(state.Term.Ownership, state.Self, set),
            FoundedAt = state.FoundedAt ?? register.Value.FoundedAt,
        };
        return step.With(state with { IsQueryInFlight = true, Register = null }).Then(new PrimaryEffect.Change(register.Revision, value));
    }

    private static PrimaryStep Renew(PrimaryStep step) => step.With(step.State with { HasEnded = true }).Then(PrimaryEffect.RenewOwnership.Instance);

    /// <summary>
    /// Proposes a better set, but only while the register is reachable: until it confirms, commits need both sets.
    /// </summary>
    private static (PrimaryStep Step, PrimaryState State) Open(PrimaryStep step, TimeSpan now)
    {
        var state = step.State;
        if (state.IsFenced || state.Register is not { } register || register.Value.Issued != state.Term.Ownership || Choose(state, now) is not { } replicas)
            return (step, state);
        var version = Math.Max(state.Next?.Version ?? 0, register.Value.Active?.Set.Version ?? 0) + 1;
        var next = new ReplicaSet(version, state.Rules.Needed(replicas.Length), replicas);
        if (state.Set is null && state.Next is { } before && before.IsEquivalentTo(next))
            return (step, state);
        state = state with { Next = next, NextFrom = state.Committed };
        return (step.Save(state), state);
    }

    /// <summary>Returns the replicas that should be in sync; null if no change is due.</summary>
    private static ImmutableArray<ReplicaId>? Choose(PrimaryState state, TimeSpan now)
    {
        if (state is { MayLackWrites: true, Set: null })
            return [];
        var rules = state.Rules;
        var replicas = Members(state, now).Union(Ready(state, now)).OrderBy(replica => state.Rank(replica.Node)).Take(rules.Replicas).ToImmutableArray();
        if (rules.KeepsReplica && replicas.IsEmpty && state.Set is not { Replicas.IsEmpty: true })
            return null;
        if (state.Set is { } set)
            return rules.HasEnoughReplicas(replicas.Length) && !set.IsEquivalentTo(new ReplicaSet(0, rules.Needed(replicas.Length), replicas))
                ? replicas
                : null;

        // The first primary of a local store may not know the other workers yet. Any other waits briefly for its replicas.
        var isFirst = state.Register!.Value.Active is null && !rules.IsPlaced;
        var isEnough = replicas.Length >= Math.Min(rules.Replicas, state.Wanted.Length) && (rules.IsPlaced || !state.Wanted.IsEmpty);
        return rules.HasEnoughReplicas(replicas.Length) && (isFirst || isEnough || now >= state.StartedAt + rules.CatchUpTimeout) ? replicas : null;
    }

    // While a quorum responds, a silent replica gets more time.
    private static IEnumerable<ReplicaId> Members(PrimaryState state, TimeSpan now)
    {
        if (state.Set is not { } set)
            return [];
        var responding = set.Replicas.Where(replica => state.IsResponding(replica, state.Rules.DeadAfter, now)).ToArray();
        return responding.Length < set.Needed ? responding : set.Replicas.Where(replica => state.IsResponding(replica, state.Rules.ReplaceAfter, now));
    }

    // Replicas that are caught up, except for records in flight.
    private static IEnumerable<ReplicaId> Ready(PrimaryState state, TimeSpan now) =>
        from stream in state.Streams.Values
        where stream is { Replica: not null, Phase: StreamPhase.Sending, IsLinked: true, AcknowledgedAt: not null }
            && stream.Sent.Sequence >= state.Log.Last.Sequence
            && stream.UnreachableFor(now, state.Rules) is null
            && state.Wanted.Contains(stream.Node)
        select stream.Replica!.Value;

    private static bool MustQuery(PrimaryState state, TimeSpan now)
    {
        if (state.Next is not null || state.Set is null || state.ContestedSince is not null || now >= state.ServesUntil)
            return true;

        // Without a quorum of replicas, only the register reveals a takeover. Otherwise the voters may have lost it.
        if (!(now < state.ConfirmedAt + (state.Set.Needed == 0 ? state.Rules.RegisterPollInterval : state.Rules.RegisterCheckInterval)))
            return true;
        return state.Register is null && Choose(state, now) is not null;
    }

    /// <summary>Returns the set to write to the register; null while its replicas are catching up.</summary>
    private static ReplicaSet? Proposal(PrimaryState state, TimeSpan now)
    {
        if (state.Next is not { } next || state.IsFenced)
            return null;
        if (Quorum.ThroughOf(next, state.Streams) >= Math.Max(state.NextFrom, state.TermSequence))
            return next;

        // Too few proposed replicas remain. Rewrite the current set with a higher version, so that the proposal can never
        // take effect and can be dropped.
        var responding = next.Replicas.Count(replica => state.IsResponding(replica, state.Rules.DeadAfter, now));
        return state.Set is { } set && responding < next.Needed ? set with { Version = next.Version + 1 } : null;
    }
}

/// <summary>Computes what a quorum of a replica set has confirmed.</summary>
internal static class Quorum
{
    /// <summary>Returns the last sequence that a quorum has; unlimited if no replica is needed.</summary>
    public static long ThroughOf(ReplicaSet set, ReplicaStreams streams) =>
        Nth(set, streams, static stream => stream.Through, long.MinValue, long.MaxValue);

    /// <summary>Returns until when a quorum is certain to refuse a newer ownership.</summary>
    public static TimeSpan LeaseOf(ReplicaSet set, ReplicaStreams streams, BackupRules rules)
    {
        var sentAt = Nth(set, streams, static stream => stream.AcknowledgedAt ?? TimeSpan.MinValue, TimeSpan.MinValue, TimeSpan.MaxValue);
        return sentAt == TimeSpan.MinValue || sentAt == TimeSpan.MaxValue ? sentAt : sentAt + rules.Validity;
    }

    // The k-th largest value in the set. Another store on the same worker does not count.
    private static T Nth<T>(ReplicaSet set, ReplicaStreams streams, Func<ReplicaStream, T> value, T nothing, T unneeded)
        where T : unmanaged, IComparable<T>
    {
        if (set.Needed == 0)
            return unneeded;
        Span<T> values = stackalloc T[set.Replicas.Length];
        for (var i = 0; i < values.Length; i++)
        {
            var replica = set.Replicas[i];
            values[i] = streams.TryGetValue(replica.Node, out var stream) && stream.Store == replica.Store ? value(stream) : nothing;
        }

        values.Sort();
        return values[^set.Needed];
    }
}
