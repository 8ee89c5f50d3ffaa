using System.Collections.Immutable;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Rules;

/// <summary>How a replica catches up with the primary's log and stays current (rule B3).</summary>
internal static class Streaming
{
    /// <summary>A link has opened. Starts to probe for the point to continue from.</summary>
    public static ReplicaStream Linked(ReplicaStream stream, LogIndex log) =>
        Probe(stream with { IsLinked = true }, log.Last, stream.SentAt) with { HoldUntil = TimeSpan.MinValue };

    /// <summary>The link has closed.</summary>
    public static ReplicaStream Lost(ReplicaStream stream, TimeSpan now) =>
        stream with { IsLinked = false, UnreachableSince = stream.UnreachableSince ?? now, InFlight = [], BytesInFlight = 0 };

    /// <summary>Returns what to send now, or null. Call it through <see cref="PrimaryState.NextFor"/>.</summary>
    public static StreamStep? Next(ReplicaStream stream, LogIndex log, BackupRules rules, TimeSpan now)
    {
        if (!stream.IsLinked || now < stream.HoldUntil || stream.BytesInFlight >= ReplicaStream.WindowBytes)
            return null;
        if (stream.Phase == StreamPhase.Snapshot)
            return StreamStep.Entries;
        if (stream.Phase == StreamPhase.Sending && stream.Sent.Sequence < log.Last.Sequence)
            return stream.Sent.Sequence >= log.Base.Sequence ? StreamStep.Records : StreamStep.Entries;
        var isIdle = now >= stream.SentAt + rules.HeartbeatInterval || (stream.Phase == StreamPhase.Probing && stream.InFlight.IsEmpty);
        return isIdle ? StreamStep.Nothing : null;
    }

    /// <summary>Records a sent message.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="last">Its last record, or the preceding record if it has none.</param>
    /// <param name="bytes">Its length.</param>
    /// <param name="at">From <see cref="TimeOfNext"/>.</param>
    public static ReplicaStream Sent(ReplicaStream stream, LogPoint last, int bytes, TimeSpan at) => stream with
    {
        Sent = last,
        SentAt = at,
        InFlight = stream.InFlight.Enqueue(new SentItem(at, bytes)),
        BytesInFlight = stream.BytesInFlight + bytes,
    };

    /// <summary>Returns a unique timestamp for the next message. Read it before sending.</summary>
    public static TimeSpan TimeOfNext(ReplicaStream stream, TimeSpan now) => now > stream.SentAt ? now : stream.SentAt + TimeSpan.FromTicks(1);

    /// <summary>The replica has synced through a sequence, in reply to the message sent at <paramref name="sentAt"/>.</summary>
    public static ReplicaStream Acknowledged(ReplicaStream stream, string store, long through, TimeSpan sentAt)
    {
        // A wiped disk has a new store id, and the progress of the old store no longer counts.
        var known = stream.Store == store ? stream : stream with { Store = store, Through = 0, AcknowledgedAt = null };
        return Answered(known, sentAt) with
        {
            Phase = known.Phase == StreamPhase.Probing ? StreamPhase.Sending : known.Phase,
            Through = Math.Max(known.Through, through),
            AcknowledgedAt = known.AcknowledgedAt is { } before && before > sentAt ? before : sentAt,
        };
    }

    /// <summary>
    /// The replica lacks the preceding record or has a conflicting one. <paramref name="last"/> is its highest point before
    /// that record.
    /// </summary>
    public static ReplicaStream Behind(ReplicaStream stream, string store, LogPoint last, TimeSpan sentAt, LogIndex log)
    {
        var known = Answered(stream.Store == store ? stream : stream with { Store = store, Through = 0, AcknowledgedAt = null }, sentAt);
        if (sentAt < known.ProbedAt || known.Phase == StreamPhase.Snapshot)
            return known;

        // A disk that has gone back in time lacks records that it has acknowledged.
        known = known with { Through = Math.Min(known.Through, last.Sequence) };

        // Probing the same point again means that the two logs share no retained record.
        return Common(log, last) is { } common && common != known.Sent
            ? Probe(known, common, known.SentAt + TimeSpan.FromTicks(1))
            : known with { Phase = StreamPhase.Snapshot, ProbedAt = known.SentAt + TimeSpan.FromTicks(1), InFlight = [], BytesInFlight = 0 };
    }

    /// <summary>The replica cannot accept this term yet.</summary>
    public static ReplicaStream Held(ReplicaStream stream, LogIndex log, TimeSpan sentAt, TimeSpan until) =>
        Probe(Answered(stream, sentAt), log.Last, stream.SentAt + TimeSpan.FromTicks(1)) with { HoldUntil = until };

    /// <summary>The replica cannot write, for example because its disk is full. It counts as away, and is probed until it can.</summary>
    public static ReplicaStream Rejected(ReplicaStream stream, LogIndex log, TimeSpan sentAt, TimeSpan now, BackupRules rules) =>
        Held(stream, log, sentAt, now + rules.HeartbeatInterval) with { Store = null, UnreachableSince = stream.UnreachableSince ?? now };

    /// <summary>A complete snapshot through <paramref name="point"/> was sent.</summary>
    public static ReplicaStream Loaded(ReplicaStream stream, LogPoint point) => stream with { Phase = StreamPhase.Sending, Sent = point };

    /// <summary>
    /// Returns the highest point of the primary's log that the replica may share; null if the log is trimmed past it.
    /// </summary>
    public static LogPoint? Common(LogIndex log, LogPoint last)
    {
        var sequence = Math.Min(last.Sequence, log.Last.Sequence);
        while (sequence >= log.Base.Sequence && log.TermAt(sequence) is { } term)
        {
            if (term <= last.Term)
                return new LogPoint(term, sequence);

            // The replica has no record of this newer term, so continue before the term's first record.
            var first = log.Terms.LastOrDefault(first => first.Sequence <= sequence);
            if (first == default)
                return null;
            sequence = first.Sequence - 1;
        }

        return null;
    }

    private static ReplicaStream Probe(ReplicaStream stream, LogPoint at, TimeSpan since) =>
        stream with { Phase = StreamPhase.Probing, Sent = at, ProbedAt = since, InFlight = [], BytesInFlight = 0 };

    private static ReplicaStream Answered(ReplicaStream stream, TimeSpan sentAt)
    {
        var (waiting, bytes) = (stream.InFlight, stream.BytesInFlight);
        while (!waiting.IsEmpty && waiting.Peek().At <= sentAt)
        {
            bytes -= waiting.Peek().Bytes;
            waiting = waiting.Dequeue();
        }

        return stream with { UnreachableSince = stream.IsLinked ? null : stream.UnreachableSince, InFlight = waiting, BytesInFlight = bytes };
    }
}

/// <summary>The phases of a replica stream.</summary>
internal enum StreamPhase
{
    /// <summary>Searching for the last record that both logs share.</summary>
    Probing,

    /// <summary>Sending log records.</summary>
    Sending,

    /// <summary>Sending a snapshot, because the log does not reach back far enough.</summary>
    Snapshot,
}

/// <summary>What to send to a replica next.</summary>
internal enum StreamStep
{
    /// <summary>An empty append, as a probe and heartbeat.</summary>
    Nothing,

    /// <summary>The records after the last one sent.</summary>
    Records,

    /// <summary>The next part of the snapshot.</summary>
    Entries,
}

/// <summary>A primary's view of one current or future replica.</summary>
/// <param name="Node">Node id of the worker.</param>
internal sealed record ReplicaStream(string Node)
{
    /// <summary>Maximum bytes in flight to a replica.</summary>
    public const int WindowBytes = 16 * 1024 * 1024;

    /// <summary>The replica's store id; null until it has replied.</summary>
    public string? Store { get; init; }

    public bool IsLinked { get; init; }

    /// <summary>When the replica became unreachable; null while it is reachable.</summary>
    public TimeSpan? UnreachableSince { get; init; }

    /// <summary>When the primary resumed after it was last blocked. Silence counts from then at the earliest.</summary>
    public TimeSpan ListeningSince { get; init; } = TimeSpan.MinValue;

    public StreamPhase Phase { get; init; }

    /// <summary>The last record sent.</summary>
    public LogPoint Sent { get; init; }

    /// <summary>The last sequence acknowledged in this term.</summary>
    public long Through { get; init; }

    /// <summary>When the newest acknowledged message was sent. The lease counts from then.</summary>
    public TimeSpan? AcknowledgedAt { get; init; }

    /// <summary>When the last message was sent.</summary>
    public TimeSpan SentAt { get; init; } = TimeSpan.MinValue;

    /// <summary>Nothing is sent before this time, because the replica asked to wait.</summary>
    public TimeSpan HoldUntil { get; init; } = TimeSpan.MinValue;

    /// <summary>Refusals of messages sent before this time are stale.</summary>
    public TimeSpan ProbedAt { get; init; } = TimeSpan.MinValue;

    /// <summary>The unacknowledged messages.</summary>
    public ImmutableQueue<SentItem> InFlight { get; init; } = [];

    public int BytesInFlight { get; init; }

    /// <summary>The replica's identity; null until it has replied.</summary>
    public ReplicaId? Replica => Store is { } store ? new ReplicaId(Node, store) : null;

    /// <summary>
    /// Returns how long the replica has been disconnected, or silent beyond what a slow disk explains; null while it
    /// responds.
    /// </summary>
    public TimeSpan? UnreachableFor(TimeSpan now, BackupRules rules)
    {
        if (UnreachableSince is { } since)
            return now - since;
        if (InFlight.IsEmpty)
            return null;
        var sentAt = InFlight.Peek().At;
        var silence = now - (sentAt > ListeningSince ? sentAt : ListeningSince);
        return silence > rules.Validity ? silence : null;
    }
}
