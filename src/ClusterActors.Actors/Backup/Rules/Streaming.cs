using System.Collections.Immutable;
using ClusterActors.Protocol.Data;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup.Rules;

/// <summary>How a copy is brought up to the owner's log, and kept there (rule B3).</summary>
internal static class Streaming
{
    /// <summary>A link to the copy is open: it is found out where to go on.</summary>
    public static ReplicaStream Linked(ReplicaStream stream, LogIndex log) =>
        Probe(stream with { IsLinked = true }, log.Last, stream.SentAt) with { HoldUntil = TimeSpan.MinValue };

    /// <summary>The link is over.</summary>
    public static ReplicaStream Lost(ReplicaStream stream, TimeSpan now) =>
        stream with { IsLinked = false, AwaySince = stream.AwaySince ?? now, OnTheWay = [], BytesOnTheWay = 0 };

    /// <summary>What is to be sent now; null when nothing is. Ask <see cref="PrimaryState.NextFor"/>.</summary>
    public static StreamStep? Next(ReplicaStream stream, LogIndex log, BackupRules rules, TimeSpan now)
    {
        if (!stream.IsLinked || now < stream.HoldUntil || stream.BytesOnTheWay >= ReplicaStream.WindowBytes)
            return null;
        if (stream.Phase == StreamPhase.Snapshot)
            return StreamStep.Entries;
        if (stream.Phase == StreamPhase.Sending && stream.Sent.Sequence < log.Last.Sequence)
            return stream.Sent.Sequence >= log.Base.Sequence ? StreamStep.Records : StreamStep.Entries;
        var isIdle = now >= stream.SentAt + rules.HeartbeatEvery || (stream.Phase == StreamPhase.Probing && stream.OnTheWay.IsEmpty);
        return isIdle ? StreamStep.Nothing : null;
    }

    /// <summary>Something was sent.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="last">The last record in it, or what it stood behind when there was none.</param>
    /// <param name="bytes">Its length.</param>
    /// <param name="at">From <see cref="TimeOfNext"/>.</param>
    public static ReplicaStream Sent(ReplicaStream stream, LogPoint last, int bytes, TimeSpan at) => stream with
    {
        Sent = last,
        SentAt = at,
        OnTheWay = stream.OnTheWay.Enqueue(new SentItem(at, bytes)),
        BytesOnTheWay = stream.BytesOnTheWay + bytes,
    };

    /// <summary>The time to send something under: read before it leaves, and never the same twice.</summary>
    public static TimeSpan TimeOfNext(ReplicaStream stream, TimeSpan now) => now > stream.SentAt ? now : stream.SentAt + TimeSpan.FromTicks(1);

    /// <summary>The copy has what was sent, on its disk.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="store">Which store said so.</param>
    /// <param name="through">Sequence through which it has it.</param>
    /// <param name="sentAt">What it answers.</param>
    public static ReplicaStream Acknowledged(ReplicaStream stream, string store, long through, TimeSpan sentAt)
    {
        // A worker whose disk was wiped begins anew: nothing that the old store had counts any more.
        var known = stream.Store == store ? stream : stream with { Store = store, Through = 0, AcknowledgedAt = null };
        return Answered(known, sentAt) with
        {
            Phase = known.Phase == StreamPhase.Probing ? StreamPhase.Sending : known.Phase,
            Through = Math.Max(known.Through, through),
            AcknowledgedAt = known.AcknowledgedAt is { } before && before > sentAt ? before : sentAt,
        };
    }

    /// <summary>The copy lacks what is in front of what was sent, or has something else there.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="store">Which store said so.</param>
    /// <param name="last">The highest point it has in front of that.</param>
    /// <param name="sentAt">What it answers.</param>
    /// <param name="log">The owner's log.</param>
    public static ReplicaStream Behind(ReplicaStream stream, string store, LogPoint last, TimeSpan sentAt, LogIndex log)
    {
        var known = Answered(stream.Store == store ? stream : stream with { Store = store, Through = 0, AcknowledgedAt = null }, sentAt);
        if (sentAt < known.ProbedAt || known.Phase == StreamPhase.Snapshot)
            return known;

        // Asked about the same point again, the two have nothing in common that both still hold.
        return Common(log, last) is { } common && common != known.Sent
            ? Probe(known, common, known.SentAt + TimeSpan.FromTicks(1))
            : known with { Phase = StreamPhase.Snapshot, ProbedAt = known.SentAt + TimeSpan.FromTicks(1), OnTheWay = [], BytesOnTheWay = 0 };
    }

    /// <summary>The copy may not take anything of this term yet.</summary>
    public static ReplicaStream Held(ReplicaStream stream, LogIndex log, TimeSpan sentAt, TimeSpan until) =>
        Probe(Answered(stream, sentAt), log.Last, stream.SentAt + TimeSpan.FromTicks(1)) with { HoldUntil = until };

    /// <summary>The entries were sent as a whole.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="point">The last record they hold.</param>
    public static ReplicaStream Loaded(ReplicaStream stream, LogPoint point) => stream with { Phase = StreamPhase.Sending, Sent = point };

    /// <summary>The highest point in the owner's log that a copy with that last point may have too; null when the log does not reach back so far.</summary>
    public static LogPoint? Common(LogIndex log, LogPoint last)
    {
        var sequence = Math.Min(last.Sequence, log.Last.Sequence);
        while (sequence >= log.Base.Sequence && log.TermAt(sequence) is { } term)
        {
            if (term <= last.Term)
                return new LogPoint(term, sequence);

            // Nothing of a newer term can be there: in front of its first record, then.
            var first = log.Terms.LastOrDefault(first => first.Sequence <= sequence);
            if (first == default)
                return null;
            sequence = first.Sequence - 1;
        }

        return null;
    }

    private static ReplicaStream Probe(ReplicaStream stream, LogPoint at, TimeSpan since) =>
        stream with { Phase = StreamPhase.Probing, Sent = at, ProbedAt = since, OnTheWay = [], BytesOnTheWay = 0 };

    private static ReplicaStream Answered(ReplicaStream stream, TimeSpan sentAt)
    {
        var (waiting, bytes) = (stream.OnTheWay, stream.BytesOnTheWay);
        while (!waiting.IsEmpty && waiting.Peek().At <= sentAt)
        {
            bytes -= waiting.Peek().Bytes;
            waiting = waiting.Dequeue();
        }

        return stream with { AwaySince = stream.IsLinked ? null : stream.AwaySince, OnTheWay = waiting, BytesOnTheWay = bytes };
    }
}

/// <summary>How far a copy has come.</summary>
internal enum StreamPhase
{
    /// <summary>It is being found out up to where it has what the owner has.</summary>
    Probing,

    /// <summary>Records go to it as they come, and older ones from the log.</summary>
    Sending,

    /// <summary>The log does not reach back far enough: it gets the entries first.</summary>
    Snapshot,
}

/// <summary>What is sent to a copy next.</summary>
internal enum StreamStep
{
    /// <summary>No record: it is asked whether it has what was sent before, and shown that the owner lives.</summary>
    Nothing,

    /// <summary>The records behind what was sent last.</summary>
    Records,

    /// <summary>The next part of the entries.</summary>
    Entries,
}

/// <summary>What an owner knows of one worker that holds, or is to hold, a copy.</summary>
/// <param name="Node">Node id of the worker.</param>
internal sealed record ReplicaStream(string Node)
{
    /// <summary>Most bytes that are on their way to a copy.</summary>
    public const int WindowBytes = 16 * 1024 * 1024;

    /// <summary>The store of the copy; null until it has told.</summary>
    public string? Store { get; init; }

    /// <summary>Whether there is a link.</summary>
    public bool IsLinked { get; init; }

    /// <summary>Since when it cannot be reached; null while it can.</summary>
    public TimeSpan? AwaySince { get; init; }

    /// <summary>When the primary resumed after it was last blocked. Silence counts from then at the earliest.</summary>
    public TimeSpan ListeningSince { get; init; } = TimeSpan.MinValue;

    /// <summary>What is being done with it.</summary>
    public StreamPhase Phase { get; init; }

    /// <summary>The last record that was sent: what is sent next stands behind it.</summary>
    public LogPoint Sent { get; init; }

    /// <summary>Sequence through which it acknowledged records in this term.</summary>
    public long Through { get; init; }

    /// <summary>When the newest thing was sent that it has acknowledged: its lease counts from there.</summary>
    public TimeSpan? AcknowledgedAt { get; init; }

    /// <summary>When something was sent last.</summary>
    public TimeSpan SentAt { get; init; } = TimeSpan.MinValue;

    /// <summary>Nothing is sent before; it asked to wait.</summary>
    public TimeSpan HoldUntil { get; init; } = TimeSpan.MinValue;

    /// <summary>Refusals of what was sent before mean nothing any more.</summary>
    public TimeSpan ProbedAt { get; init; } = TimeSpan.MinValue;

    /// <summary>What is on its way.</summary>
    public ImmutableQueue<SentItem> OnTheWay { get; init; } = [];

    /// <summary>Bytes that are on their way.</summary>
    public int BytesOnTheWay { get; init; }

    /// <summary>The copy behind it; null until it has told its store.</summary>
    public ReplicaId? Copy => Store is { } store ? new ReplicaId(Node, store) : null;

    /// <summary>
    /// How long it has not been there: the link is lost, or nothing was answered for longer than a slow disk explains; null while it is there.
    /// </summary>
    public TimeSpan? AwayFor(TimeSpan now, BackupRules rules)
    {
        if (AwaySince is { } since)
            return now - since;
        if (OnTheWay.IsEmpty)
            return null;
        var sentAt = OnTheWay.Peek().At;
        var silence = now - (sentAt > ListeningSince ? sentAt : ListeningSince);
        return silence > rules.Validity ? silence : null;
    }
}
