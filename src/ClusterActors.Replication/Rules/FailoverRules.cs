using System.Collections.Immutable;
using ClusterActors.Replication.Primaries;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Rules;

/// <summary>
/// Gives an origin a new primary, or its primary a new ownership number (rules B7 and B8). A number is issued, enough stores
/// are fenced that the old primary cannot commit, and the newest log among them is fetched. A primary that still serves is
/// fenced only after most of its data is fetched. Every attempt uses a new number. Pure: time is passed in.
/// </summary>
internal static class FailoverRules
{
    public static FailoverStep Start(FailoverState state, TimeSpan now) => Pass(FailoverStep.Of(state with { StartedAt = now, SeenAt = now }), now);

    /// <summary>Handles one input. Read <paramref name="now"/> before the call.</summary>
    public static FailoverStep Step(FailoverState state, FailoverInput input, TimeSpan now) => (state.Phase, input) switch
    {
        (FailoverPhase.Finished, _) => FailoverStep.Of(state),
        (_, FailoverInput.RegisterAnswered answered) => HandleRegisterAnswer(state, answered.Answer, now),
        (FailoverPhase.Reading or FailoverPhase.Checking or FailoverPhase.Surveying or FailoverPhase.Fencing, FailoverInput.Forced) when !state.IsForced =>
            Force(state, now),
        (FailoverPhase.Checking or FailoverPhase.Surveying, FailoverInput.Replied replied) =>
            Decide(
                state.With(replied.Node, replied.Store).WithObservedPromise(replied.Store, now) with { Remembered = state.Remembered.Union(replied.Remembers) },
                now),
        (FailoverPhase.Fencing, FailoverInput.Replied replied) when replied.Store is null || replied.Store.Promised == new LogTerm(state.Ownership, 0) =>
            Decide(state.With(replied.Node, replied.Store), now),
        (FailoverPhase.Fencing, FailoverInput.Replied replied) when replied.Store!.Promised.Ownership >= state.Ownership =>
            Wait(state.WithObservedPromise(replied.Store, now), now),
        (FailoverPhase.Surveying, FailoverInput.WorkersListed listed) when state.Surveyed is null || state.IsFounding =>
            RestartRules.HandleWorkers(state, listed, now),
        (FailoverPhase.Surveying, FailoverInput.Bootstrapped) => Decide(state with { IsFleetNew = true }, now),
        (FailoverPhase.Preparing, FailoverInput.NotFetched failed) when state is { Succession.IsPlanned: true, Own: null } =>
            GiveUp(state, $"the move was abandoned: {failed.Reason}", state.Register.Active),
        (FailoverPhase.Preparing, FailoverInput.Fetched or FailoverInput.NotFetched) =>
            Pass(FailoverStep.Of(state with { Phase = FailoverPhase.Reading, DueAt = now }), now),
        (FailoverPhase.Fetching, FailoverInput.Fetched) => BecomePrimary(FailoverStep.Of(state), FailoverSource.Fetched),
        (FailoverPhase.Fetching, FailoverInput.NotFetched) => Retry(state, now),
        (FailoverPhase.Promoting, FailoverInput.Fetched) => BecomePrimary(FailoverStep.Of(state), FailoverSource.Promoted),
        (FailoverPhase.Promoting, FailoverInput.NotFetched) => Retry(state with { MayPromote = false }, now, TimeSpan.Zero),
        (FailoverPhase.Extending, FailoverInput.Fetched) => RestartRules.Resume(FailoverStep.Of(state)),
        (FailoverPhase.Extending, FailoverInput.NotFetched) => Retry(state with { MayResume = false }, now, TimeSpan.Zero),
        (FailoverPhase.Checking or FailoverPhase.Surveying or FailoverPhase.Fencing, FailoverInput.Tick) when now >= state.DueAt => Wait(state, now),
        _ => Pass(FailoverStep.Of(state), now),
    };

    /// <summary>
    /// Returns the workers that already have the data: the in-sync replicas, then the old primary if it answered the fence.
    /// A new primary that replicates to them does not have to send all entries before it serves.
    /// </summary>
    public static ImmutableArray<string> PreferredReplicas(FailoverState state) => state.Register.Active is { } active
        ? [.. active.Set.Replicas.Concat(state.Accepted.Select(store => store.Id).Where(store => store == active.Primary)).Select(store => store.Node)]
        : [];

    /// <summary>Starts again by reading the register, by default after a pause.</summary>
    public static FailoverStep Retry(FailoverState state, TimeSpan now, TimeSpan? delay = null) => Pass(
        FailoverStep.Of(state with
        {
            Phase = FailoverPhase.Reading,
            Ownership = 0,
            MayLackWrites = false,
            IsLeaderless = false,
            WasBehind = state.IsBehind,
            Replies = state.Replies.Clear(),
            DueAt = now + (delay ?? (state.Failures > 0 ? state.Rules.RetryDelay(state.Failures) : state.Rules.RegisterPollInterval)),
        }),
        now);

    private static FailoverStep Pass(FailoverStep step, TimeSpan now) =>
        step.State is { Phase: FailoverPhase.Reading, IsQueryInFlight: false } state && now >= state.DueAt ? Read(step) : step;

    private static FailoverStep Read(FailoverStep step) => step.With(step.State with { IsQueryInFlight = true }).Then(FailoverEffect.Read.Instance);

    // A takeover that waits for stores keeps its number, and now asks all workers.
    private static FailoverStep Force(FailoverState state, TimeSpan now)
    {
        state = state with { IsOrdered = true, IsForced = true, MayResume = false, Succession = null, YieldsUntil = default, Surveyed = null };
        return state.Phase == FailoverPhase.Fencing ? Fence(state, now) : Retry(state, now, TimeSpan.Zero);
    }

    // Do not disturb a later takeover by issuing yet another number. The register's primary tries again, because that takeover
    // may be waiting for its store.
    private static FailoverStep Yield(FailoverState state, TimeSpan now) => state.IsOrdered && state.Register.Active?.Primary.Node != state.Node
        ? GiveUp(state, "another worker has since started a takeover", state.Register.Active)
        : Retry(state with { IsOrdered = false, IsForced = false, YieldsUntil = now + state.Rules.YieldTimeout }, now);

    private static FailoverStep Decide(FailoverState state, TimeSpan now) => state.Phase switch
    {
        FailoverPhase.Checking => RestartRules.Compare(FailoverStep.Of(state), now),
        FailoverPhase.Surveying => RestartRules.EndSurvey(FailoverStep.Of(state), now),
        _ => Choose(FailoverStep.Of(state), now),
    };

    // While stores are awaited, the register shows whether another worker has started a takeover.
    private static FailoverStep Wait(FailoverState state, TimeSpan now)
    {
        var step = Decide(state with { DueAt = now + state.Rules.RegisterPollInterval }, now);
        return step.State switch
        {
            { Phase: FailoverPhase.Surveying } and ({ Surveyed: null } or { IsFounding: true }) => step.Then(FailoverEffect.ListWorkers.Instance),
            { Phase: FailoverPhase.Checking or FailoverPhase.Fencing, IsQueryInFlight: false } => Read(step),
            _ => step,
        };
    }

    private static FailoverStep HandleRegisterAnswer(FailoverState state, RegisterAnswer answer, TimeSpan now)
    {
        if (!state.IsQueryInFlight)
            return FailoverStep.Of(state);
        state = state with { IsQueryInFlight = false, Failures = answer is RegisterAnswer.Unavailable ? state.Failures + 1 : 0 };
        return (state.Phase, answer) switch
        {
            (FailoverPhase.Reading, RegisterAnswer.Found found) => Begin(state with { Register = state.Restore(found.Value) }, found, now),
            (FailoverPhase.Reading, _) => RestartRules.CheckWithoutLeader(state, now) ?? Retry(state, now),
            (FailoverPhase.Checking, RegisterAnswer.Found found) when state.IsLeaderless || state.Restore(found.Value) != state.Register =>
                Retry(state, now, TimeSpan.Zero),
            (FailoverPhase.Leaving, RegisterAnswer.Found) => GiveUp(state, GetTakeoverRefusal(state, state.Register.Active!)!, state.Register.Active),
            (FailoverPhase.Issuing, RegisterAnswer.Found found) =>
                Fence(state with { Register = state.Restore(found.Value), Ownership = found.Value.Issued }, now),
            (FailoverPhase.Fencing, RegisterAnswer.Found found) when found.Value.Issued > state.Ownership => Yield(state with { Register = found.Value }, now),

            // The register has gone back, or was restored meanwhile.
            (FailoverPhase.Fencing, RegisterAnswer.Found found) when state.Restore(found.Value) != state.Register => Retry(state, now),
            (FailoverPhase.Fencing, RegisterAnswer.Found) when state.Seen >= state.Ownership =>
                Retry(state with { ForgottenAfter = state.ForgottenAfter ?? state.Ownership - 1 }, now),
            (FailoverPhase.Issuing or FailoverPhase.Leaving, _) => Retry(state, now), // A number that may have been issued is never used.
            _ => FailoverStep.Of(state),
        };
    }

    private static FailoverStep Begin(FailoverState state, RegisterAnswer.Found found, TimeSpan now) =>
        RestartRules.Check(state, now) ?? RestartRules.Survey(state, now) ?? Issue(state with { MayResume = false }, found, now);

    private static FailoverStep Issue(FailoverState state, RegisterAnswer.Found found, TimeSpan now)
    {
        if (state.Register.Active is { } active && GetTakeoverRefusal(state, active) is { } reason)
        {
            // A change that names this store may still be in flight from before a crash. Rewriting the current value makes
            // that change fail.
            return state.Own is not { } own || active.Number > own.File.Term.Ownership
                ? GiveUp(state, reason, active)
                : Change(state, FailoverPhase.Leaving, found.Revision, found.Value);
        }

        if (state is { Succession: not null, Register.Active: null })
            return GiveUp(state, "its register names no primary to take over from", null);
        if (!state.IsPrepared && state.Succession is not { IsPlanned: false } && state.Register.Active is { Primary: var owner } && owner.Node != state.Node)
            return FailoverStep.Of(state with { Phase = FailoverPhase.Preparing, IsPrepared = true }).Then(new FailoverEffect.Prepare(owner));

        // The register has forgotten a number. Give the primary that holds it time to restore the register.
        if (state.Seen > state.Register.Issued)
            state = state with { ForgottenAfter = state.ForgottenAfter ?? state.Register.Issued };
        if (now < state.YieldsUntil || (state is { ForgottenAfter: not null, IsForced: false } && now < state.SeenAt + state.Rules.TakeoverTimeout))
            return Retry(state, now);

        // What a survey has found is not written, because it may be the leftover of an attempt that never served.
        var register = state.IsSurveyed ? found.Value : state.Register;
        register = register with { Issued = Math.Max(state.Register.Issued, state.Seen) };

        // A forced store must not pass for a founded one, which would yield to an older replica (rule B19).
        if (state is { IsForced: true, Rules.IsPlaced: false })
            register = register with { Issued = Math.Max(register.Issued, Ownership.First), FoundedAt = null };
        return Change(state, FailoverPhase.Issuing, found.Revision, register.Issue());
    }

    private static FailoverStep Change(FailoverState state, FailoverPhase phase, long revision, OriginRegister value) =>
        FailoverStep.Of(state with { Phase = phase, IsQueryInFlight = true }).Then(new FailoverEffect.Change(revision, value));

    private static FailoverStep Fence(FailoverState state, TimeSpan now)
    {
        if (state.Register.Active is not { } active)
            return BecomePrimary(FailoverStep.Of(state), state.Own is null ? FailoverSource.Nothing : FailoverSource.Kept);
        var step = Choose(
            FailoverStep.Of(state with { Phase = FailoverPhase.Fencing, FirstRequestAt = now, DueAt = now + state.Rules.RegisterPollInterval }), now);
        var asked = active.Members.Where(member => member.Node != state.Node || member != active.Primary || state.HasDemotedStore).ToImmutableArray();
        return step.State.Phase == FailoverPhase.Fencing ? step.Then(new FailoverEffect.Fence(state.Ownership, asked, state.IsForced)) : step;
    }

    /// <summary>Chooses the newest log as soon as enough stores have replied.</summary>
    private static FailoverStep Choose(FailoverStep step, TimeSpan now)
    {
        var (state, witnesses) = (step.State, step.State.Witnesses);
        var (active, waited) = (witnesses.Active, now - state.FirstRequestAt);
        if (witnesses.AreSufficient(waited >= state.Rules.WitnessTimeout))
        {
            if (state.Promotable is not null && !state.Replies.ContainsKey(state.Node) && waited < state.Rules.ForcedAfter)
                return step;

            // A primary that has served has every committed record, unless the register has forgotten its successor.
            var stores = witnesses.Stores.Concat(state.Accepted.Where(store => store.Last.Term.Ownership > state.ForgottenAfter));
            var primary = state.ForgottenAfter is null ? witnesses.Stores.FirstOrDefault(store => store.Id == active.Primary && store.IsConfirmed) : null;
            var source = primary ?? Witnesses.Newest(stores, active.Primary);
            return witnesses.Stores.FirstOrDefault(store => store.Id == state.Promotable) is { } local
                ? Promote(step, local, source)
                : Use(step, source, mayLack: false);
        }

        if (state is { IsSurveyed: true, IsForced: false } && !witnesses.Awaited.Any())
            return Retry(state with { Found = null, Surveyed = null }, now);
        Witness[] all = [.. state.Accepted, .. state.HasPrimaryStore ? [state.Own!.Witness] : Array.Empty<Witness>()];
        if (!state.IsForced || waited < (all.Length == 0 ? state.Rules.StartEmptyAfter : state.Rules.ForcedAfter))
            return step;
        if (all.Length == 0)
            return BecomePrimary(step.With(state with { MayLackWrites = true }), FailoverSource.Nothing);

        // Stores from an attempt that never became active come last, because they may have started empty.
        var proven = Array.FindAll(all, store => store.Last.Term.Ownership <= active.Number || store.Last.Term.Ownership > state.ForgottenAfter);
        return Use(step, Witnesses.Newest(proven.Length > 0 ? proven : all, active.Primary), mayLack: true);
    }

    private static FailoverStep Use(FailoverStep step, Witness source, bool mayLack)
    {
        step = step.With(step.State with { Phase = FailoverPhase.Fetching, MayLackWrites = mayLack });
        return source.Id == step.State.Own?.Id ? BecomePrimary(step, FailoverSource.Kept) : step.Then(new FailoverEffect.Fetch(source.Id));
    }

    // Logs that end in the same term differ only in length. Others are sure to share only what is committed.
    private static FailoverStep Promote(FailoverStep step, Witness local, Witness source) => step
        .With(step.State with { Phase = FailoverPhase.Promoting })
        .Then(new FailoverEffect.Promote(
            local.Id.Store,
            Witnesses.Newest([local, source], local.Id) == local ? null : source,
            local.Last.Term == source.Last.Term ? local.Last.Sequence : Math.Max(0, local.Committed - 1)));

    private static FailoverStep BecomePrimary(FailoverStep step, FailoverSource source) => step
        .With(step.State with { Phase = FailoverPhase.Finished })
        .Then(new FailoverEffect.BecomePrimary(step.State.Ownership, source, step.State.MayLackWrites)
        {
            KeepsId = step.State is { HasPrimaryStore: true, MayLackWrites: false },
        });

    private static FailoverStep GiveUp(FailoverState state, string reason, Ownership? owner) =>
        FailoverStep.Of(state with { Phase = FailoverPhase.Finished }).Then(new FailoverEffect.GiveUp(reason, owner));

    private static string? GetTakeoverRefusal(FailoverState state, Ownership active)
    {
        if (state.Own is { } own && active.Set.Has(own.Id))
            return $"the store on {state.Node} must first continue as a replica of {active.Primary.Node}";
        if (state is { Own: not null, IsSurveyed: false } && active.IsReclaimed)
            return "a replica has older data of this name";
        if (active.Primary.Node != state.Node && state.Succession is { } order)
        {
            var isDue = active.Primary.Node == order.Primary && (order.IsPlanned || (active.Set.Needed > 0 && active.Set.Has(state.Node)));
            return isDue ? null : "the primary or its replicas have changed since the takeover was ordered";
        }

        if (active.Primary.Node != state.Node)
            return state.IsOrdered ? null : $"{active.Primary.Node} is the primary{(state.Rules.IsPlaced ? "" : " for the data of this server")}";
        if (active.Set.Needed > 0 || state.IsForced || state.HasDemotedStore || state is { HasPrimaryStore: true, IsBehind: false })
            return null;
        return state.HasPrimaryStore
            ? $"its writes were confirmed only by the disk of {state.Node}, which is now older than it was. Using it, or a replica, requires --force"
            : $"its writes were confirmed only by the disk of {state.Node}, and that store is gone. "
                + $"A replica may lack the last writes, so using one requires --force. If another server is also named {state.Node}, rename this one (node)";
    }
}
