using System.Runtime.InteropServices;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Simulation;

/// <summary>A log and the entries that come of it, without the bytes: each record is the number of one write. What was dropped from the log lives on in the entries.</summary>
internal sealed class SimulatedLog
{
    private readonly List<long> _writes = [];

    public LogIndex Index { get; private set; } = new() { Base = default, Terms = [], Last = default, Durable = 0 };

    /// <summary>Sequence through which the entries hold the writes.</summary>
    public long Applied { get; private set; }

    /// <summary>The same, of what is on the disk.</summary>
    public long Flushed { get; private set; }

    public LogPoint PointAt(long sequence) =>
        new(Index.TermAt(sequence) ?? throw new Violation($"record {sequence} is not in a log that goes from {Index.Base} to {Index.Last}"), sequence);

    public long WriteAt(long sequence) => _writes[(int)sequence - 1];

    public ReadOnlySpan<long> Through(long sequence) => CollectionsMarshal.AsSpan(_writes)[..(int)sequence];

    public void Append(LogTerm term, long write)
    {
        var point = new LogPoint(term, Index.Last.Sequence + 1);
        Index = Index with { Last = point, Terms = term == Index.Last.Term ? Index.Terms : Index.Terms.Add(point) };
        _writes.Add(write);
    }

    public void Sync(long through) => Index = Index with { Durable = Math.Max(Index.Durable, Math.Min(through, Index.Last.Sequence)) };

    public void CutAfter(long sequence)
    {
        Index = Index with
        {
            Last = PointAt(sequence),
            Terms = Index.Terms.RemoveAll(term => term.Sequence > sequence),
            Durable = Math.Min(Index.Durable, sequence),
        };
        _writes.RemoveRange((int)sequence, _writes.Count - (int)sequence);
    }

    public void Apply(long through) => Applied = Math.Max(Applied, through);

    public void Flush() => Flushed = Applied;

    /// <summary>Lets go of the records through that one.</summary>
    public void Drop(long through)
    {
        if (through > Index.Base.Sequence)
            Index = Index with { Base = PointAt(through), Terms = Index.Terms.RemoveAll(term => term.Sequence <= through) };
    }

    /// <summary>Becomes what somebody else's entries are.</summary>
    public void Load(ReadOnlySpan<long> writes, LogPoint point)
    {
        _writes.Clear();
        _writes.AddRange(writes);
        Index = new LogIndex { Base = point, Terms = [], Last = point, Durable = point.Sequence };
        (Applied, Flushed) = (point.Sequence, point.Sequence);
    }

    /// <summary>What a crash leaves: entries begin again from what was flushed, and of what was not synced any part may be gone.</summary>
    public void Crash(long kept)
    {
        if (kept < Index.Last.Sequence)
            CutAfter(Math.Max(kept, Index.Durable));

        // Records that were dropped before the entries had them on the disk are nowhere.
        for (var sequence = Flushed + 1; sequence <= Index.Base.Sequence; sequence++)
            _writes[(int)sequence - 1] = 0;
        Applied = Math.Max(Flushed, Index.Base.Sequence);
    }

    public SimulatedLog Copy()
    {
        var copy = new SimulatedLog { Index = Index with { Durable = Index.Last.Sequence }, Applied = Applied, Flushed = Applied };
        copy._writes.AddRange(_writes);
        return copy;
    }
}
