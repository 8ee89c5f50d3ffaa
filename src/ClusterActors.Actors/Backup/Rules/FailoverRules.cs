using System.Collections.Immutable;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup.Rules;

/// <summary>
/// Gives an origin a new primary, or its primary a new ownership number (rules B7 and B8). A number is issued, enough stores
/// are fenced that the old primary cannot commit, and the newest log among them is fetched. A primary that still serves is
/// fenced only after most of its data is fetched. Every attempt uses a new number. Pure: time is passed in.
/// </summary>
internal static class FailoverRules
{
    public static FailoverStep Start(FailoverState state, TimeSpan now) => Pass(FailoverStep.Of(state), now);

    /// <summary>Handles one input. Read <paramref name="now"/> before the call.</summary>
    public static FailoverStep Step(FailoverState state, FailoverInput input, TimeSpan now) => (state.Phase, input) switch
    {
        (FailoverPhase.Finished, _) => FailoverStep.Of(state),
        (_, FailoverInput.RegisterAnswered answered) => HandleRegisterAnswer(state, answered.Answer, now),
        (FailoverPhase.Reading or FailoverPhase.Fencing, FailoverInput.Forced) when !state.IsForced => Force(state, now),
        (FailoverPhase.Fencing, FailoverInput.Accepted accepted) when accepted.Ownership == state.Ownership =>
            Choose(state with { Accepted = state.Accepted.SetItem(accepted.Replica, accepted.Last) }, now),
        (FailoverPhase.Fencing, FailoverInput.Outbid outbid) when outbid.Promised > state.Ownership => Yield(state, now),
        (FailoverPhase.Preparing, FailoverInput.NotFetched failed) when state is { Succession.IsPlanned: true, Store: null } =>
            GiveUp(state, $"the move was abandoned: {failed.Reason}", state.Register.Active),
        (FailoverPhase.Preparing, FailoverInput.Fetched or FailoverInput.NotFetched) => Pass(FailoverStep.Of(state with { Phase = FailoverPhase.Reading, DueAt = now }), now),
        (FailoverPhase.Fetching, FailoverInput.Fetched) => BecomePrimary(FailoverStep.Of(state), FailoverSource.Fetched),
        (FailoverPhase.Fetching, FailoverInput.NotFetched) => Retry(state, now),
        (FailoverPhase.Fencing, FailoverInput.Tick) when now >= state.DueAt => Wait(state, now),
        _ => Pass(FailoverStep.Of(state), now),
    };

    /// <summary>
    /// Returns the workers that already have the data: the in-sync replicas, then the old primary if it answered the fence.
    /// A new primary that replicates to them does not have to send all entries before it serves.
    /// </summary>
    public static ImmutableArray<string> PreferredReplicas(FailoverState state) => state.Register.Active is { } active
        ? [.. active.Set.Replicas.Concat(state.Accepted.Keys.Where(store => store == active.Primary)).Select(store => store.Node)]
        : [];

    /// <summary>
    /// Returns the replica on this worker if a fetch can start from its committed entries. They are a prefix of every log that
    /// a takeover may choose, unless it is forced (rule B7).
    /// </summary>
    public static ReplicaId? LocalBase(FailoverState state) =>
        state is { IsForced: false, Register.Active.Set: var set } && set.Has(state.Node) ? set.Replicas.First(replica => replica.Node == state.Node) : null;

    private static FailoverStep Pass(FailoverStep step, TimeSpan now) =>
        step.State is { Phase: FailoverPhase.Reading, IsQueryInFlight: false } state && now >= state.DueAt
            ? new FailoverStep(state with { IsQueryInFlight = true }, step.Effects).Then(FailoverEffect.Read.Instance)
            : step;

    // A takeover that waits for stores keeps its number, and now asks all workers.
    private static FailoverStep Force(FailoverState state, TimeSpan now)
    {
        state = state with { IsOrdered = true, IsForced = true, Succession = null, YieldsUntil = default };
        return state.Phase == FailoverPhase.Fencing ? Fence(state, now) : Pass(FailoverStep.Of(state), now);
    }

    // Do not disturb a later takeover by issuing yet another number.
    private static FailoverStep Yield(FailoverState state, TimeSpan now) => state.IsOrdered
        ? GiveUp(state, "another worker has since started a takeover", state.Register.Active!)
        : Retry(state with { YieldsUntil = now + state.Rules.TakeoverTimeout }, now);

    private static FailoverStep Wait(FailoverState state, TimeSpan now)
    {
        var step = Choose(state with { DueAt = now + state.Rules.RegisterPollInterval }, now);
        return step.State is { Phase: FailoverPhase.Fencing, IsQueryInFlight: false } ? step.With(step.State with { IsQueryInFlight = true }).Then(FailoverEffect.Read.Instance) : step;
    }

    private static FailoverStep Retry(FailoverState state, TimeSpan now) => Pass(
        FailoverStep.Of(state with
        {
            Phase = FailoverPhase.Reading,
            Ownership = 0,
            MayLack = false,
            Accepted = ImmutableDictionary<ReplicaId, LogPoint>.Empty,
            DueAt = now + (state.Failures > 0 ? state.Rules.RetryDelay(state.Failures) : state.Rules.RegisterPollInterval),
        }),
        now);

    private static FailoverStep HandleRegisterAnswer(FailoverState state, RegisterAnswer answer, TimeSpan now)
    {
        if (!state.IsQueryInFlight)
            return FailoverStep.Of(state);
        state = state with { IsQueryInFlight = false, Failures = answer is RegisterAnswer.Unavailable ? state.Failures + 1 : 0 };
        return (state.Phase, answer) switch
        {
            (FailoverPhase.Reading, RegisterAnswer.Found found) => Issue(state, found, now),
            (FailoverPhase.Leaving, RegisterAnswer.Found found) => GiveUp(state, WhyNot(state, found.Value.Active!)!, found.Value.Active!),
            (FailoverPhase.Issuing, RegisterAnswer.Found found) => Fence(state with { Register = found.Value, Ownership = found.Value.Issued }, now),
            (FailoverPhase.Fencing, RegisterAnswer.Found found) when found.Value.Issued != state.Ownership => Yield(state with { Register = found.Value }, now),
            (FailoverPhase.Fencing or FailoverPhase.Fetching, _) => FailoverStep.Of(state),

            // The number may or may not have been issued. Either way, no attempt will use it.
            _ => Retry(state, now),
        };
    }

    private static FailoverStep Issue(FailoverState state, RegisterAnswer.Found found, TimeSpan now)
    {
        state = state with { Register = found.Value };
        if (found.Value.Active is { } active && WhyNot(state, active) is { } reason)
        {
            // A change that names this store may still be in flight from before a crash. Rewriting the current value makes
            // that change fail.
            return state.Store is null
                ? GiveUp(state, reason, active)
                : FailoverStep.Of(state with { Phase = FailoverPhase.Leaving, IsQueryInFlight = true }).Then(new FailoverEffect.Change(found.Revision, found.Value));
        }

        if (state is { Succession: not null, Register.Active: null })
            return GiveUp(state, "its register names no primary to take over from", null);
        if (!state.IsPrepared && state.Succession is not { IsPlanned: false } && found.Value.Active is { Primary: var owner } && owner.Node != state.Node)
            return FailoverStep.Of(state with { Phase = FailoverPhase.Preparing, IsPrepared = true }).Then(new FailoverEffect.Prepare(owner));
        return now < state.YieldsUntil
            ? Retry(state, now)
            : FailoverStep.Of(state with { Phase = FailoverPhase.Issuing, IsQueryInFlight = true }).Then(new FailoverEffect.Change(found.Revision, found.Value.Issue()));
    }

    private static FailoverStep Fence(FailoverState state, TimeSpan now)
    {
        // The current primary's own store has everything, so there is nothing to fence or fetch.
        if (state.HasAll || state is { HasPrimaryStore: true, IsForced: true })
            return BecomePrimary(FailoverStep.Of(state with { MayLack = !state.HasAll }), FailoverSource.Kept);
        if (state.Register.Active is not { } active)
            return BecomePrimary(FailoverStep.Of(state), FailoverSource.Nothing);
        var asked = active.Set.Replicas.Append(active.Primary).Where(replica => replica.Node != state.Node || replica != active.Primary).ToImmutableArray();
        return Choose(state with { Phase = FailoverPhase.Fencing, FencingSince = now, DueAt = now + state.Rules.RegisterPollInterval }, now, new FailoverEffect.Fence(state.Ownership, asked, state.IsForced));
    }

    /// <summary>Chooses the newest log as soon as enough stores have replied.</summary>
    private static FailoverStep Choose(FailoverState state, TimeSpan now, FailoverEffect? before = null)
    {
        var step = before is null ? FailoverStep.Of(state) : FailoverStep.Of(state).Then(before);
        var active = state.Register.Active!;

        // The current primary's store has every committed record. After a failed forced takeover, a replica may have a newer
        // term and still lack some.
        if (state.Accepted.ContainsKey(active.Primary))
            return Fetch(step, active.Primary, false);
        var replicas = state.Accepted.Where(store => active.Set.Has(store.Key)).ToArray();
        if (active.Set.Needed > 0 && replicas.Length >= active.Set.FencesNeeded)
            return Fetch(step, Newest(replicas), false);
        if (!state.IsForced || now < state.FencingSince + (state.Accepted.IsEmpty ? state.Rules.NothingAfter : state.Rules.ForcedAfter))
            return step;
        if (state.Accepted.IsEmpty)
            return BecomePrimary(step.With(state with { MayLack = true }), FailoverSource.Nothing);

        // Stores from an attempt that never became active come last, because they may have started empty.
        var proven = state.Accepted.Where(store => store.Value.Term.Ownership <= active.Number).ToArray();
        return Fetch(step, Newest(proven.Length > 0 ? proven : [.. state.Accepted]), true);
    }

    // Compare terms first: a longer log of an older term may hold uncommitted records.
    private static ReplicaId Newest(KeyValuePair<ReplicaId, LogPoint>[] stores) => stores
        .OrderByDescending(store => store.Value.Term)
        .ThenByDescending(store => store.Value.Sequence)
        .ThenBy(store => store.Key.Node, StringComparer.Ordinal)
        .First().Key;

    private static FailoverStep Fetch(FailoverStep step, ReplicaId from, bool mayLack) =>
        step.With(step.State with { Phase = FailoverPhase.Fetching, MayLack = mayLack }).Then(new FailoverEffect.Fetch(from));

    private static FailoverStep BecomePrimary(FailoverStep step, FailoverSource source) =>
        step.With(step.State with { Phase = FailoverPhase.Finished }).Then(new FailoverEffect.BecomePrimary(step.State.Ownership, source, step.State.MayLack));

    private static FailoverStep GiveUp(FailoverState state, string reason, Ownership? owner) =>
        FailoverStep.Of(state with { Phase = FailoverPhase.Finished }).Then(new FailoverEffect.GiveUp(reason, owner));

    private static string? WhyNot(FailoverState state, Ownership active)
    {
        if (active.Primary.Node != state.Node && state.Succession is { } order)
        {
            var isDue = active.Primary.Node == order.Primary && (order.IsPlanned || (active.Set.Needed > 0 && active.Set.Has(state.Node)));
            return isDue ? null : "the primary or its replicas have changed since the takeover was ordered";
        }

        if (active.Primary.Node != state.Node)
            return state.IsOrdered ? null : $"{active.Primary.Node} is the primary for the data of this server";
        return active.Set.Needed > 0 || state.HasAll || state.IsForced
            ? null
            : $"its writes were confirmed only by the disk of {active.Primary.Node}, and that store is gone. A replica may lack the last writes, so using one requires --force. If another server is also named {state.Node}, rename this one (node)";
    }
}
