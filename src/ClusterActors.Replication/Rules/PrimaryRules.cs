using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Rules;

/// <summary>How a primary manages its replicas and commits records (rules B2 to B6 and B10). Pure: time is passed in.</summary>
internal static class PrimaryRules
{
    /// <summary>Starts a primary whose log is synced and ends with the first record of its term.</summary>
    /// <param name="rules">The settings.</param>
    /// <param name="node">This worker.</param>
    /// <param name="file">The store's metadata, with the new term.</param>
    /// <param name="log">The log.</param>
    /// <param name="now">Read before the call.</param>
    /// <param name="mayLack">From <see cref="FailoverEffect.BecomePrimary"/>, after a failover.</param>
    public static PrimaryStep Start(BackupRules rules, string node, StoreMetadata file, LogIndex log, TimeSpan now, bool mayLack = false)
    {
        var state = new PrimaryState
        {
            Rules = rules,
            Self = new ReplicaId(node, file.Store),
            Term = file.Term,
            TermSequence = log.Last.Sequence,
            StartedAt = now,
            TickedAt = now,
            MayLackWrites = mayLack,
            Log = log,
            Promised = file.Promised,
            Set = rules.IsStandalone ? ReplicaSet.WithoutReplicas(0) : file.Set,
            Next = rules.IsStandalone ? null : file.Next,
            ConfirmedAt = rules.IsStandalone ? now : null,
        };
        return Pass(PrimaryStep.Of(state), now);
    }

    /// <summary>Handles one input. Read <paramref name="now"/> before the call.</summary>
    public static PrimaryStep Step(PrimaryState state, PrimaryInput input, TimeSpan now)
    {
        if (state.HasEnded)
            return PrimaryStep.Of(state);
        if (now - state.TickedAt > state.Rules.DeadAfter)
            state = Resume(state, now);
        return input switch
        {
            PrimaryInput.Tick => Pass(PrimaryStep.Of(state with { TickedAt = now }), now),

            // These two inputs arrive with every batch, and only advance the commit point.
            PrimaryInput.Wrote wrote => PrimaryStep.Of(Commit(state with { Log = wrote.Log })),
            PrimaryInput.Answered { Answer.Verdict: ReplicaVerdict.Accepted } has => PrimaryStep.Of(Commit(HandleReply(state, has, now))),
            PrimaryInput.Answered answered => Pass(PrimaryStep.Of(HandleReply(state, answered, now)), now),
            PrimaryInput.Linked linked when state.Streams.TryGetValue(linked.Node, out var stream) =>
                Pass(PrimaryStep.Of(state.With(Streaming.Linked(stream, state.Log))), now),
            PrimaryInput.Lost lost when state.Streams.TryGetValue(lost.Node, out var stream) =>
                Pass(PrimaryStep.Of(state.With(Streaming.Lost(stream, now))), now),
            PrimaryInput.Loaded loaded when state.Streams.TryGetValue(loaded.Node, out var stream) =>
                PrimaryStep.Of(state.With(Streaming.Loaded(stream, loaded.Point))),
            PrimaryInput.RegisterAnswered answered => Pass(SetChange.HandleRegisterAnswer(PrimaryStep.Of(state), answered.Answer, now), now),
            PrimaryInput.WorkersKnown known => Pass(PrimaryStep.Of(Placement.Choose(state, known, now)), now),
            PrimaryInput.Fenced fenced when fenced.Ownership > Math.Max(state.Promised, state.Term.Ownership) => PrimaryStep.Of(state)
                .Save(state with { Promised = fenced.Ownership, Outbid = Math.Max(state.Outbid, fenced.Ownership), ContestedSince = now }),
            PrimaryInput.Linked or PrimaryInput.Lost or PrimaryInput.Loaded or PrimaryInput.Fenced => Pass(PrimaryStep.Of(state), now),
        };
    }

    /// <summary>The primary was blocked and could not read replies. That time does not count against its replicas (rule B10).</summary>
    private static PrimaryState Resume(PrimaryState state, TimeSpan now) =>
        state.Streams.Values.Aggregate(state with { TickedAt = now }, (next, stream) => next.With(stream with { ListeningSince = now }));

    private static PrimaryStep Pass(PrimaryStep step, TimeSpan now)
    {
        step = step.With(Commit(step.State));
        if (step.State.Rules.IsStandalone)
            return step;
        step = SetChange.Pass(step, now);
        return step.State.HasEnded ? step : Placement.Link(step, now);
    }

    /// <summary>
    /// A record is committed when the primary and a quorum of both sets have it, and only through a record of this term
    /// (rule B4).
    /// </summary>
    private static PrimaryState Commit(PrimaryState state)
    {
        if (state.Set is not { } set || state.IsFenced || !state.Rules.HasEnoughReplicas(set.Replicas.Length))
            return state;
        var through = Math.Min(state.Log.Durable, Quorum.ThroughOf(set, state.Streams));
        if (state.Next is { } next)
            through = Math.Min(through, Quorum.ThroughOf(next, state.Streams));
        return through >= state.TermSequence && through > state.Committed ? state with { Committed = through } : state;
    }

    private static PrimaryState HandleReply(PrimaryState state, PrimaryInput.Answered answered, TimeSpan now)
    {
        // A reply to an earlier term proves nothing about the records of this one.
        var answer = answered.Answer;
        if (answer.Term != state.Term || !state.Streams.TryGetValue(answered.Node, out var stream))
            return state;
        switch (answer.Verdict)
        {
            case ReplicaVerdict.Accepted:
                return state.With(Streaming.Acknowledged(stream, answer.Store, answer.Through, answer.SentAt));
            case ReplicaVerdict.Behind:
                return state.With(Streaming.Behind(stream, answer.Store, answer.Last, answer.SentAt, state.Log));
            case ReplicaVerdict.Waits:
                return state.With(Streaming.Held(stream, state.Log, answer.SentAt, now + state.Rules.HeartbeatInterval));
            case ReplicaVerdict.Fenced:
                // A newer number was issued. The register shows whether that takeover has completed.
                return state.With(Streaming.Held(stream, state.Log, answer.SentAt, now + state.Rules.RegisterPollInterval)) with
                {
                    ContestedSince = answer.Promised.Ownership > state.Term.Ownership ? state.ContestedSince ?? now : state.ContestedSince,
                    Outbid = Math.Max(state.Outbid, answer.Promised.Ownership),
                    Register = null,
                };
            default:
                return state.With(Streaming.Rejected(stream, state.Log, answer.SentAt, now, state.Rules));
        }
    }
}
