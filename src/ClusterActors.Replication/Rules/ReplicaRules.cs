using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Rules;

/// <summary>How a replica responds to its primary and to takeovers (rules B3 and B5). Pure: time is passed in.</summary>
internal static class ReplicaRules
{
    /// <summary>
    /// Checks the term of a primary's message. Read <paramref name="now"/> before the call. If the promised term changes,
    /// persist it before replying.
    /// </summary>
    /// <returns>The verdict, <see cref="ReplicaVerdict.Accepted"/> if the message is accepted, and the new state.</returns>
    public static (ReplicaVerdict Verdict, ReplicaState State) AcceptTerm(ReplicaState state, LogTerm term, TimeSpan lease, TimeSpan now)
    {
        if (term < state.Promised)
            return (ReplicaVerdict.Fenced, state);
        if (term.Ownership > state.Promised.Ownership && now < state.LeaseUntil)
            return (ReplicaVerdict.Waits, state);
        return (ReplicaVerdict.Accepted, state with { Promised = term, LeaseUntil = now + lease });
    }

    /// <summary>Handles a fence, after which older primaries are refused. Persist the new state before replying.</summary>
    /// <param name="state">The replica.</param>
    /// <param name="ownership">The number issued to the takeover.</param>
    /// <param name="now">Read before the call.</param>
    /// <param name="by">The term of a fenced primary that forwards the fence itself, and so gives up its lease.</param>
    /// <returns>The verdict, <see cref="ReplicaVerdict.Accepted"/> if the fence is accepted, and the new state.</returns>
    public static (ReplicaVerdict Verdict, ReplicaState State) Fence(ReplicaState state, long ownership, TimeSpan now, LogTerm? by = null)
    {
        var term = new LogTerm(ownership, 0);
        if (term < state.Promised)
            return (ReplicaVerdict.Fenced, state);
        if (term == state.Promised)
            return (ReplicaVerdict.Accepted, state);
        return now < state.LeaseUntil && by != state.Promised ? (ReplicaVerdict.Waits, state) : (ReplicaVerdict.Accepted, state with { Promised = term });
    }

    /// <summary>
    /// Whether a release applies to this store rather than another of the same worker. Call it only for the primary's newest
    /// link: a release on an older link may be stale, and the primary may be using the store again.
    /// </summary>
    public static bool IsReleased(ReplicaState state, LogTerm term, string store) => store == state.Store && term >= state.Promised;

    /// <summary>
    /// Returns null if the log has the point <paramref name="after"/>, and otherwise an earlier point that may match.
    /// </summary>
    public static LogPoint? Missing(LogIndex log, LogPoint after)
    {
        if (log.TermAt(after.Sequence) == after.Term)
            return null;
        if (after.Sequence > log.Last.Sequence)
            return log.Last;
        if (after.Sequence < log.Base.Sequence)
            return log.Base;

        // The terms conflict, so the next candidate is the record before the conflicting term.
        var first = log.Terms.LastOrDefault(first => first.Sequence <= after.Sequence);
        return first == default ? log.Base : new LogPoint(log.TermAt(first.Sequence - 1)!.Value, first.Sequence - 1);
    }

    /// <summary>
    /// Returns the first sequence of a batch that is missing or conflicts; the one after the batch if all match.
    /// </summary>
    /// <param name="log">The replica's log, which has the record before the batch.</param>
    /// <param name="batch">The first record of the batch, and each one that starts a term.</param>
    /// <param name="last">The last record of the batch.</param>
    public static long FirstNew(LogIndex log, ReadOnlySpan<LogPoint> batch, LogPoint last)
    {
        for (var i = 0; i < batch.Length; i++)
        {
            var end = i + 1 < batch.Length ? batch[i + 1].Sequence - 1 : last.Sequence;

            // Two records with the same term and sequence are identical.
            for (var sequence = batch[i].Sequence; sequence <= end; sequence++)
            {
                if (log.TermAt(sequence) != batch[i].Term)
                    return sequence;
            }
        }

        return last.Sequence + 1;
    }

    /// <summary>
    /// Whether keeping only the records through <paramref name="kept"/> would lose committed ones. That happens only after a
    /// forced takeover. The replica is then set aside, and an empty store with a new id replaces it.
    /// </summary>
    public static bool IsContradicted(ReplicaState state, long kept) => kept < state.Committed;

    /// <summary>Whether a log has writes that were replicated before a store of the same name was founded (rule B19).</summary>
    public static bool Predates(LogIndex log, long? foundedAt) => log.Last.Term.Ownership > 0 && log.Last.Term.Start < foundedAt && HasWritesAfter(log, 0);

    /// <summary>Whether a log has writes after a sequence. The first record of a term is none, and a failed takeover leaves only that.</summary>
    public static bool HasWritesAfter(LogIndex log, long sequence) =>
        log.Last.Sequence - sequence > log.Terms.Count(first => first.Sequence > sequence && log.TermAt(first.Sequence - 1) < first.Term);

    /// <summary>
    /// Whether to load a snapshot through <paramref name="point"/>. It is stale if the replica has that point, or has
    /// matched this primary beyond it; a stale snapshot is acknowledged through its point. Call it only for the primary's
    /// newest link, because a restarted replica has forgotten how far it matched.
    /// </summary>
    public static bool NeedsSnapshot(ReplicaState state, LogIndex log, LogTerm term, LogPoint point) =>
        log.TermAt(point.Sequence) != point.Term && (state.Shared.Term != term || state.Shared.Sequence < point.Sequence);

    /// <summary>Advances the commit point, but only as far as the replica's log matches the primary's.</summary>
    /// <param name="state">The replica, which has accepted this primary.</param>
    /// <param name="commit">The primary's commit point.</param>
    /// <param name="through">The last sequence that matches the primary's log.</param>
    public static ReplicaState Share(ReplicaState state, long commit, long through)
    {
        var shared = state.Shared.Term == state.Promised ? Math.Max(through, state.Shared.Sequence) : through;
        return state with { Shared = new LogPoint(state.Promised, shared), Committed = Math.Max(state.Committed, Math.Min(commit, shared)) };
    }

    /// <summary>
    /// Confirms a replica that has the first record of the primary's term and everything that the primary has committed. Call
    /// it after <see cref="Share"/>, and only for the primary's newest link.
    /// </summary>
    public static ReplicaState Confirm(ReplicaState state, LogIndex log, long commit) =>
        !state.IsConfirmed && state.Shared.Sequence >= commit && log.TermAt(state.Shared.Sequence) == state.Promised
            ? state with { IsConfirmed = true }
            : state;
}

/// <summary>A replica's reply to an append or a snapshot part (PROTOCOL.md, action 42).</summary>
/// <param name="Term">The term of the request.</param>
/// <param name="Store">The replica's store id.</param>
/// <param name="SentAt">When the request was sent, on the primary's clock.</param>
/// <param name="Verdict">Whether the request was accepted.</param>
/// <param name="Through">The last synced sequence that matches the primary's log.</param>
/// <param name="Last">The point to continue from, if the replica is behind.</param>
/// <param name="Promised">The highest term accepted, if the replica refuses an older one.</param>
internal sealed record ReplicaAnswer(
    LogTerm Term, string Store, TimeSpan SentAt, ReplicaVerdict Verdict, long Through = 0, LogPoint Last = default, LogTerm Promised = default);

/// <summary>The term and lease that a replica has accepted, and its commit point.</summary>
/// <param name="Store">The store's random id.</param>
/// <param name="Promised">The highest term accepted, persisted before the reply; the default for a new replica.</param>
/// <param name="Committed">The last sequence known to be committed. The log is never truncated below it.</param>
/// <param name="LeaseUntil">The end of the lease. No newer ownership is accepted before it.</param>
internal sealed record ReplicaState(string Store, LogTerm Promised, long Committed, TimeSpan LeaseUntil)
{
    /// <summary>The term of the latest primary, and the last sequence that matches its log.</summary>
    public LogPoint Shared { get; init; }

    /// <summary>Whether it has caught up with a primary since it was opened. Until then its disk may be older than it was (rule B13).</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>The commit point to report to a takeover, for which 0 means that the store is not confirmed.</summary>
    public long ReportedCommit => IsConfirmed ? Math.Max(1, Committed) : 0;

    /// <summary>
    /// Creates the state from the stored term and the last applied record. It assumes a full lease, because a primary may
    /// still serve reads on an acknowledgement from before the restart.
    /// </summary>
    public static ReplicaState Start(string store, LogTerm promised, long committed, TimeSpan lease, TimeSpan now) =>
        new(store, promised, committed, promised == default ? now : now + lease);
}

/// <summary>How a replica responds to a primary.</summary>
internal enum ReplicaVerdict
{
    /// <summary>It accepted the message and has it on disk.</summary>
    Accepted,

    /// <summary>It lacks the preceding record.</summary>
    Behind,

    /// <summary>It is waiting for an older primary's lease to expire.</summary>
    Waits,

    /// <summary>It has accepted a newer term.</summary>
    Fenced,

    /// <summary>Its store is broken.</summary>
    Broken,
}
