using System.Text;
using ClusterActors.Actors.Data;
using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Writes;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Writes;

/// <summary>What happens between the moment at which a group is written and the one at which it is committed.</summary>
public class InFlightBatchesSpecs
{
    /// <summary>Whoever is told notes it, in the one list in which everything is noted.</summary>
    private sealed class Noting(string name, List<string> told) : IDataWaiter, IDataListener
    {
        public void Told(in DataOutcome outcome) =>
            told.Add($"{name}: {outcome.Refusal?.Code ?? outcome.Result.ToString()} {outcome.Version} {outcome.Acks}".TrimEnd());

        public void Changed(in DataChange change) => told.Add($"{name} {change.Kind} {Encoding.UTF8.GetString(change.Key)} {change.Version}");

        public void Ended(string why) => told.Add(why);
    }

    private static readonly LogTerm Term = new(1, 1);
    private static readonly ExpiryMoment Now = new(ExpiryClock.Begin(Term, default), default);

    private readonly List<string> _told = [];
    private readonly InFlightBatches _underWay;
    private readonly BatchBuilder _group;
    private long _next = 1;

    public InFlightBatchesSpecs()
    {
        IDataListener[] listeners = [new Noting("watcher", _told)];
        _underWay = new InFlightBatches((_, records) => _told.Add($"readable {records.First.Sequence}-{records.Last.Sequence}"), () => listeners);
        _group = new BatchBuilder(_underWay, () => new WriteBatch(Term, _next), (_, _) => null);
    }

    private void Write(string name, DataWriteKind kind, EntryCondition condition = default, string key = "k") => _group.Submit(
        new DataWrite(kind, Encoding.UTF8.GetBytes(key), default, condition, null), new Noting(name, _told), Now);

    private void Put(string name, EntryCondition condition = default, string key = "k") => Write(name, DataWriteKind.Put, condition, key);

    /// <summary>What was gathered is written to the log.</summary>
    private void WriteGroup()
    {
        var group = _group.TakeBatch()!;
        var records = group.Finish();
        _next = records.Last.Sequence + 1;
        _underWay.Add(group, records, default);
    }

    private static EntryVersion Version(long sequence) => new(1, 1, sequence);

    private List<string> TakeTold()
    {
        var told = _told.ToList();
        _told.Clear();
        return told;
    }

    [Fact]
    public void No_writer_or_watcher_is_notified_before_the_whole_batch_is_committed()
    {
        Put("a");
        Put("b", key: "other");
        WriteGroup();

        _underWay.CommitThrough(1, AckLevel.One);
        Assert.Empty(_told);

        _underWay.CommitThrough(2, AckLevel.One);
        Assert.Equal(["readable 1-2", "a: Written 1.1.1 One", "b: Written 1.1.2 One", "watcher Put k 1.1.1", "watcher Put other 1.1.2"], _told);
        Assert.Equal(0, _underWay.Count);
    }

    [Fact]
    public void Batches_committed_together_are_readable_before_writers_and_watchers_are_notified()
    {
        for (var i = 0; i < 3; i++)
        {
            Put($"{i}");
            WriteGroup();
        }

        _underWay.CommitThrough(2, AckLevel.All);
        Assert.Equal(["readable 1-1", "readable 2-2", "0: Written 1.1.1 All", "1: Written 1.1.2 All", "watcher Put k 1.1.1", "watcher Put k 1.1.2"], TakeTold());

        _underWay.CommitThrough(2, AckLevel.All);
        Assert.Empty(_told);
        _underWay.CommitThrough(3, AckLevel.Local);
        Assert.Equal(["readable 3-3", "2: Written 1.1.3 Local", "watcher Put k 1.1.3"], _told);
    }

    [Fact]
    public void A_condition_is_checked_against_the_newest_write_in_any_batch()
    {
        Put("first");
        WriteGroup();
        Put("other", key: "other");
        WriteGroup();
        Put("over it", EntryCondition.Of(Version(1)));
        Put("over what was", EntryCondition.Of(Version(1)));
        Write("remove", DataWriteKind.Remove, EntryCondition.Of(Version(3)));
        Put("none there", EntryCondition.Absent);
        WriteGroup();
        Assert.Empty(_told);

        _underWay.CommitThrough(5, AckLevel.Local);

        Assert.Equal(
            ["over it: Written 1.1.3 Local", "over what was: Conflict 1.1.3 Local", "remove: Written 1.1.4 Local", "none there: Written 1.1.5 Local"],
            _told.Where(told => told.Contains(':', StringComparison.Ordinal)).Skip(2));
    }

    [Fact]
    public void A_conflict_with_an_in_flight_write_is_reported_as_soon_as_that_write_commits()
    {
        Put("first");
        WriteGroup();
        Put("second", key: "other");
        WriteGroup();
        Put("third", key: "third");
        Put("refused", EntryCondition.Absent);
        Assert.Empty(_told);

        _underWay.CommitThrough(1, AckLevel.One);

        Assert.Equal(["readable 1-1", "first: Written 1.1.1 One", "refused: Conflict 1.1.1 Local", "watcher Put k 1.1.1"], _told);
    }

    [Fact]
    public void A_batch_refused_before_it_was_written_does_not_affect_later_conditions()
    {
        Put("first");
        WriteGroup();
        Put("refused", EntryCondition.Of(Version(1)));
        _group.TakeBatch()!.GiveUp(DataRefusal.Unavailable("full"));
        Assert.Equal(["refused: unavailable  Local"], TakeTold());

        Put("again", EntryCondition.Of(Version(1)));
        WriteGroup();
        _underWay.CommitThrough(2, AckLevel.Local);

        Assert.Contains("again: Written 1.1.2 Local", _told);
    }

    [Fact]
    public void Abandoning_in_flight_batches_fails_each_waiting_writer_once()
    {
        Put("first");
        WriteGroup();
        Put("second", EntryCondition.Absent);

        _underWay.GiveUp(DataRefusal.Timeout("the disk failed"));
        _underWay.CommitThrough(9, AckLevel.Local);

        Assert.Equal(["first: timeout  Local", "second: timeout  Local"], _told);
    }
}
