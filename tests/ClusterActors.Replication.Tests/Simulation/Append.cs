using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Simulation;

/// <summary>What an owner sends to a copy: records, or all of its entries.</summary>
internal sealed record Append(LogTerm Term, LogPoint After, long Commit, TimeSpan SentAt, LogTerm[] Terms, long[] Writes, bool IsSnapshot)
{
    private const int MostRecords = 6;

    public LogPoint Last => IsSnapshot || Terms.Length == 0 ? After : new LogPoint(Terms[^1], After.Sequence + Terms.Length);

    /// <summary>The next records behind a point.</summary>
    public static Append Records(PrimaryState owner, SimulatedLog log, LogPoint after, TimeSpan at)
    {
        var count = (int)Math.Min(MostRecords, log.Index.Last.Sequence - after.Sequence);
        var terms = new LogTerm[count];
        var writes = new long[count];
        for (var i = 0; i < count; i++)
            (terms[i], writes[i]) = (log.Index.TermAt(after.Sequence + 1 + i)!.Value, log.WriteAt(after.Sequence + 1 + i));
        return new Append(owner.Term, after, owner.Committed, at, terms, writes, false);
    }

    /// <summary>All entries, as they were at a point.</summary>
    public static Append Entries(PrimaryState owner, SimulatedLog log, long through, TimeSpan at) =>
        new(owner.Term, log.PointAt(through), through, at, [], log.Through(through).ToArray(), true);

    /// <summary>The first record, and each that begins a term.</summary>
    public LogPoint[] Beginnings()
    {
        List<LogPoint> points = [];
        for (var i = 0; i < Terms.Length; i++)
        {
            if (i == 0 || Terms[i] != Terms[i - 1])
                points.Add(new LogPoint(Terms[i], After.Sequence + 1 + i));
        }

        return [.. points];
    }
}
