using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Rules;

/// <summary>
/// What a worker checks before it trusts its disk (rules B6 and B13). A restarted primary compares its store with the register
/// and its replicas, and resumes if it lacks at most the end of its log. A worker without a store asks the others before it
/// starts empty. Both only probe, so they change nothing elsewhere. <see cref="FailoverRules"/> handles all other cases.
/// </summary>
internal static class RestartRules
{
    /// <summary>Starts the comparison; null if the register rules out that this worker resumes.</summary>
    /// <param name="state">A state with an own store and the register.</param>
    /// <param name="now">Read before the call.</param>
    public static FailoverStep? Check(FailoverState state, TimeSpan now) =>
        state is { MayResume: true, Own: { } own, Register.Active: { } active, IsBehind: false }
        && active.Primary == own.Id && active.Number == own.File.Term.Ownership
            ? Compare(Ask(state, FailoverPhase.Checking, now).Then(new FailoverEffect.Probe([.. active.Set.Replicas.Select(replica => replica.Node)])), now)
            : null;

    /// <summary>Without a leader, all replicas must vouch for the store, and only those that had to confirm writes can.</summary>
    public static FailoverStep? CheckWithoutLeader(FailoverState state, TimeSpan now) =>
        state is { MayResume: true, Own: { File.Set.Needed: > 0 } own } && now >= state.StartedAt + state.Rules.LeaderlessAfter
            ? Check(state with { Register = OriginRegister.Empty.RestoredFrom(own.Id, own.File), IsLeaderless = true }, now)
            : null;

    /// <summary>Resumes as soon as enough replicas have replied.</summary>
    public static FailoverStep Compare(FailoverStep step, TimeSpan now)
    {
        var (state, own) = (step.State, step.State.Own!);
        var witnesses = state.Witnesses;
        if (state.IsBehind || state.Seen > state.Register.Issued || witnesses.Stores.Any(store => store.Last.Term > own.Last.Term))
            return FailoverRules.Retry(state with { MayResume = false }, now, TimeSpan.Zero);
        if (!(state.IsLeaderless
            ? witnesses.Stores.Length > witnesses.Active.Set.Replicas.Length
            : witnesses.AreSufficient(now >= state.FirstRequestAt + state.Rules.WitnessTimeout)))
            return step;
        var newest = Witnesses.Newest(witnesses.Stores, own.Id);
        return newest.Id == own.Id
            ? Resume(step)
            : step.With(state with { Phase = FailoverPhase.Extending }).Then(new FailoverEffect.Extend(newest.Id, own.Last));
    }

    public static FailoverStep Resume(FailoverStep step) => step.With(step.State with { Phase = FailoverPhase.Finished }).Then(FailoverEffect.Resume.Instance);

    /// <summary>
    /// Starts to search for replicas of an origin that the register does not know; null if that is not needed. The planner has
    /// done so before it orders a new partition.
    /// </summary>
    public static FailoverStep? Survey(FailoverState state, TimeSpan now) =>
        state is { Own: null or { File.Set: null }, Found: null, Register.Active: null }
            && (state.IsForced || state is { Rules.IsPlaced: false, Register.IsRetired: false })
            ? Ask(state, FailoverPhase.Surveying, now).Then(FailoverEffect.ListWorkers.Instance)
            : null;

    /// <summary>Probes the listed workers. A manager that has just started is asked again, because workers may still connect.</summary>
    public static FailoverStep HandleWorkers(FailoverState state, FailoverInput.WorkersListed listed, TimeSpan now)
    {
        if (!listed.IsSettled && now < state.FirstRequestAt + state.Rules.SurveyDelay)
            return FailoverStep.Of(state with { DueAt = state.FirstRequestAt + state.Rules.SurveyDelay });
        return EndSurvey(FailoverStep.Of(state with { Surveyed = listed.Nodes }).Then(new FailoverEffect.Probe(listed.Nodes)), now);
    }

    /// <summary>Ends the survey when all workers have replied. The stores that it has found stand in for the lost register.</summary>
    public static FailoverStep EndSurvey(FailoverStep step, TimeSpan now)
    {
        var state = step.State;
        if (state.Surveyed is not { } nodes || (!nodes.All(state.Replies.ContainsKey) && now < state.FirstRequestAt + state.Rules.ForcedAfter))
            return step;
        Witness[] stores = [.. state.Replies.Values.OfType<Witness>().Where(store => store.Last != LogPoint.Beginning).Take(ReplicaSet.MaxReplicas)];
        if (stores.Length == 0 && AwaitsWorkers(state))
            return step;
        var found = stores.Length == 0
            ? OriginRegister.Empty
            : new OriginRegister(
                state.Seen,
                new Ownership(
                    Math.Max(1, state.Seen), new ReplicaId(state.Node, Ownership.LostStore), new ReplicaSet(0, 1, [.. stores.Select(store => store.Id)])));
        return FailoverRules.Retry(state with { Found = found }, now, TimeSpan.Zero);
    }

    /// <summary>
    /// The only voter starts empty when every worker that is known to exist has replied. If it knows of none, it waits for one, or for
    /// an operator to say that the fleet is new (rule B19).
    /// </summary>
    private static bool AwaitsWorkers(FailoverState state) =>
        state.IsFounding && (state.Unsearched.Any() || (!state.IsFleetNew && state.Replies.Keys.All(node => node == state.Node)));

    private static FailoverStep Ask(FailoverState state, FailoverPhase phase, TimeSpan now) =>
        FailoverStep.Of(state with { Phase = phase, FirstRequestAt = now, DueAt = now + state.Rules.RegisterPollInterval });
}
