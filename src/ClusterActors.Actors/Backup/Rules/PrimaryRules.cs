using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup.Rules;

/// <summary>
/// How an owner keeps its copies, and what counts as committed (rules B2 to B6 and B10). Pure: time is passed in.
/// </summary>
internal static class PrimaryRules
{
    /// <summary>An owner begins: its log is synced as it was found, and the record of its term is written.</summary>
    /// <param name="rules">What is configured.</param>
    /// <param name="node">This worker.</param>
    /// <param name="file">What it knows of itself; the term in it is the one that has begun.</param>
    /// <param name="log">The log, whose last record began the term.</param>
    /// <param name="now">Read before the call.</param>
    /// <param name="mayLack">What <see cref="FailoverEffect.Own"/> said, when that came before.</param>
    public static PrimaryStep Start(BackupRules rules, string node, PrimaryFile file, LogIndex log, TimeSpan now, bool mayLack = false)
    {
        var state = new PrimaryState
        {
            Rules = rules,
            Self = new ReplicaId(node, file.Store),
            Term = file.Term,
            TermSequence = log.Last.Sequence,
            StartedAt = now,
            TickedAt = now,
            MayLack = mayLack,
            Log = log,
            Promised = file.Promised,
            Set = rules.IsAlone ? ReplicaSet.Alone(0) : file.Set,
            Next = rules.IsAlone ? null : file.Next,
            ConfirmedAt = rules.IsAlone ? now : null,
        };
        return Pass(PrimaryStep.Of(state), now);
    }

    /// <summary>Something happened.</summary>
    /// <param name="state">The state before.</param>
    /// <param name="input">What happened.</param>
    /// <param name="now">Read before the call.</param>
    public static PrimaryStep Step(PrimaryState state, PrimaryInput input, TimeSpan now)
    {
        if (state.IsOver)
            return PrimaryStep.Of(state);
        if (now - state.TickedAt > state.Rules.DeadAfter)
            state = Resume(state, now);
        switch (input)
        {
            case PrimaryInput.Tick:
                return Pass(PrimaryStep.Of(state with { TickedAt = now }), now);

            // These two come with every group of writes, and change nothing but what is committed.
            case PrimaryInput.Wrote wrote:
                return PrimaryStep.Of(Commit(state with { Log = wrote.Log }));
            case PrimaryInput.Answered { Answer.Verdict: ReplicaVerdict.Has } has:
                return PrimaryStep.Of(Commit(Heed(state, has, now)));
            case PrimaryInput.Answered answered:
                return Pass(PrimaryStep.Of(Heed(state, answered, now)), now);
            case PrimaryInput.Linked linked when state.Streams.TryGetValue(linked.Node, out var stream):
                return Pass(PrimaryStep.Of(state.With(Streaming.Linked(stream, state.Log))), now);
            case PrimaryInput.Lost lost when state.Streams.TryGetValue(lost.Node, out var stream):
                return Pass(PrimaryStep.Of(state.With(Streaming.Lost(stream, now))), now);
            case PrimaryInput.Loaded loaded when state.Streams.TryGetValue(loaded.Node, out var stream):
                return PrimaryStep.Of(state.With(Streaming.Loaded(stream, loaded.Point)));
            case PrimaryInput.RegisterAnswered answered:
                return Pass(SetChange.HandleRegisterAnswer(PrimaryStep.Of(state), answered.Answer, now), now);
            case PrimaryInput.WorkersKnown known:
                return Pass(PrimaryStep.Of(Placement.Choose(state, known, now)), now);
            case PrimaryInput.Fenced fenced when fenced.Ownership > Math.Max(state.Promised, state.Term.Ownership):
                return PrimaryStep.Of(state).Save(state with { Promised = fenced.Ownership, ContestedSince = now });
            default:
                return Pass(PrimaryStep.Of(state), now);
        }
    }

    /// <summary>The primary was blocked and could not read replies. That time does not count against its replicas (rule B10).</summary>
    private static PrimaryState Resume(PrimaryState state, TimeSpan now) =>
        state.Streams.Values.Aggregate(state with { TickedAt = now }, (next, stream) => next.With(stream with { ListeningSince = now }));

    private static PrimaryStep Pass(PrimaryStep step, TimeSpan now)
    {
        step = step.With(Commit(step.State));
        if (step.State.Rules.IsAlone)
            return step;
        step = SetChange.Pass(step, now);
        return step.State.IsOver ? step : Placement.Link(step, now);
    }

    /// <summary>A record counts once the owner and the copies of both sets have it, and only through one of this term (rule 4).</summary>
    private static PrimaryState Commit(PrimaryState state)
    {
        if (state.Set is not { } set || state.IsFenced || !state.Rules.Suffice(set.Copies.Length))
            return state;
        var through = Math.Min(state.Log.Durable, Quorum.ThroughOf(set, state.Streams));
        if (state.Next is { } next)
            through = Math.Min(through, Quorum.ThroughOf(next, state.Streams));
        return through >= state.TermSequence && through > state.Committed ? state with { Committed = through } : state;
    }

    private static PrimaryState Heed(PrimaryState state, PrimaryInput.Answered answered, TimeSpan now)
    {
        // What was said to an older start of this owner proves nothing about what this one has written.
        var answer = answered.Answer;
        if (answer.Term != state.Term || !state.Streams.TryGetValue(answered.Node, out var stream))
            return state;
        switch (answer.Verdict)
        {
            case ReplicaVerdict.Has:
                return state.With(Streaming.Acknowledged(stream, answer.Store, answer.Through, answer.SentAt));
            case ReplicaVerdict.Behind:
                return state.With(Streaming.Behind(stream, answer.Store, answer.Last, answer.SentAt, state.Log));
            case ReplicaVerdict.Waits:
                return state.With(Streaming.Held(stream, state.Log, answer.SentAt, now + state.Rules.HeartbeatEvery));
            case ReplicaVerdict.Fenced:
                // Somebody was issued a newer number; the register tells whether he owns the data by now.
                return state.With(Streaming.Held(stream, state.Log, answer.SentAt, now + state.Rules.AskEvery)) with
                {
                    ContestedSince = answer.Promised.Ownership > state.Term.Ownership ? state.ContestedSince ?? now : state.ContestedSince,
                    Register = null,
                };
            default:
                return state.With(Streaming.Lost(stream, now) with { Store = null });
        }
    }
}
