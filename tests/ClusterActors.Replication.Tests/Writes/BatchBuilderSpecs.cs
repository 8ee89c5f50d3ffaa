using System.Text;
using ClusterActors.Actors.Data;
using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Writes;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Writes;

/// <summary>Which writes are done, and what those that are not rest on.</summary>
public class BatchBuilderSpecs
{
    private const long Time = 1_000_000;

    private static readonly ExpiryMoment Now = new(ExpiryClock.Begin(new LogTerm(0, 1), new ClockReading(Time, 0)), new ClockReading(Time, 0));

    private readonly Dictionary<string, PresentEntry> _committed = [];
    private readonly BatchBuilder _next;

    public BatchBuilderSpecs() => _next = new BatchBuilder(
        new InFlightBatches((_, _) => { }, () => []),
        () => new WriteBatch(new LogTerm(0, 1), 8),
        (key, _) => _committed.TryGetValue(Encoding.UTF8.GetString(key.Span), out var entry) ? entry : null);

    private sealed class Nobody : IDataWaiter
    {
        public void Told(in DataOutcome outcome)
        {
        }
    }

    private static EntryVersion Version(long sequence) => new(0, 1, sequence);

    private static ReadOnlyMemory<byte> Key(string key) => Encoding.UTF8.GetBytes(key);

    private static DataWrite Put(EntryCondition condition) => new(DataWriteKind.Put, Key("k"), default, condition, null);

    private static DataWrite Remove(EntryCondition condition = default) => new(DataWriteKind.Remove, Key("k"), default, condition, null);

    private void Commit(long sequence, long expiry = 0) => _committed["k"] = new PresentEntry(Version(sequence), expiry);

    /// <summary>A write that is not committed.</summary>
    private void Pend(DataWrite write) => _next.Submit(write, new Nobody(), Now);

    public class ABarrier : BatchBuilderSpecs
    {
        [Fact]
        public void Completes_immediately_when_no_write_is_pending() => Assert.Equal(0, _next.Evaluate(PrimaryWrite.Barrier, Now).DependsOn);

        [Fact]
        public void Waits_with_the_pending_writes_and_adds_none()
        {
            Pend(Put(EntryCondition.Any));

            Pend(PrimaryWrite.Barrier);

            var group = _next.TakeBatch()!;
            Assert.Equal((1, 2), (group.Changes.Count, group.Waiting));
        }
    }

    public class WithoutAnEntry : BatchBuilderSpecs
    {
        [Fact]
        public void An_unconditional_put_is_accepted() => Assert.Equal(WriteVerdict.Do, _next.Evaluate(Put(EntryCondition.Any), Now));

        [Fact]
        public void A_put_if_absent_is_accepted() => Assert.Equal(WriteVerdict.Do, _next.Evaluate(Put(EntryCondition.Absent), Now));

        [Fact]
        public void A_put_with_an_expected_version_conflicts_without_a_current_version() => Assert.Equal(
            new WriteVerdict(DataOutcome.Conflict(null), 0), _next.Evaluate(Put(EntryCondition.Of(Version(1))), Now));

        [Fact]
        public void A_remove_returns_NotFound() => Assert.Equal(new WriteVerdict(DataOutcome.NotFound, 0), _next.Evaluate(Remove(), Now));

        [Fact]
        public void A_remove_with_an_expected_version_conflicts() => Assert.Equal(
            new WriteVerdict(DataOutcome.Conflict(null), 0), _next.Evaluate(Remove(EntryCondition.Of(Version(1))), Now));
    }

    public class OverACommittedEntry : BatchBuilderSpecs
    {
        public OverACommittedEntry() => Commit(7);

        [Fact]
        public void A_put_if_absent_conflicts_and_returns_the_current_version() => Assert.Equal(
            new WriteVerdict(DataOutcome.Conflict(Version(7)), 0), _next.Evaluate(Put(EntryCondition.Absent), Now));

        [Fact]
        public void A_put_with_the_current_version_is_accepted() => Assert.Equal(WriteVerdict.Do, _next.Evaluate(Put(EntryCondition.Of(Version(7))), Now));

        [Fact]
        public void A_put_with_another_version_conflicts_and_returns_the_current_version() => Assert.Equal(
            new WriteVerdict(DataOutcome.Conflict(Version(7)), 0), _next.Evaluate(Put(EntryCondition.Of(Version(6))), Now));

        [Fact]
        public void An_unconditional_remove_is_accepted() => Assert.Equal(WriteVerdict.Do, _next.Evaluate(Remove(), Now));
    }

    public class WhenItsTimeIsOver : BatchBuilderSpecs
    {
        [Fact]
        public void An_expired_entry_is_treated_as_absent()
        {
            Commit(7, expiry: Time);

            Assert.Equal(WriteVerdict.Do, _next.Evaluate(Put(EntryCondition.Absent), Now));
            Assert.Equal(new WriteVerdict(DataOutcome.NotFound, 0), _next.Evaluate(Remove(), Now));
        }

        [Fact]
        public void An_entry_still_exists_one_millisecond_before_it_expires()
        {
            Commit(7, expiry: Time + 1);

            Assert.Equal(new WriteVerdict(DataOutcome.Conflict(Version(7)), 0), _next.Evaluate(Put(EntryCondition.Absent), Now));
        }

        [Fact]
        public void An_expired_entry_is_removed_once_unless_it_was_rewritten()
        {
            Commit(7, expiry: Time);
            _next.Expire(Key("k"), Version(6));
            Assert.Null(_next.TakeBatch());

            _next.Expire(Key("k"), Version(7));
            _next.Expire(Key("k"), Version(7));

            Assert.Equal(1, _next.TakeBatch()!.Finish().Count);
        }
    }

    public class BehindAWriteThatIsNotCommitted : BatchBuilderSpecs
    {
        [Fact]
        public void A_condition_is_checked_against_the_pending_write_and_a_conflict_depends_on_that_write()
        {
            Commit(7);
            Pend(Put(EntryCondition.Any));

            Assert.Equal(WriteVerdict.Do, _next.Evaluate(Put(EntryCondition.Of(Version(8))), Now));
            Assert.Equal(new WriteVerdict(DataOutcome.Conflict(Version(8)), 8), _next.Evaluate(Put(EntryCondition.Of(Version(7))), Now));
        }

        [Fact]
        public void An_entry_with_a_pending_remove_is_treated_as_absent()
        {
            Commit(7);
            Pend(Remove());

            Assert.Equal(WriteVerdict.Do, _next.Evaluate(Put(EntryCondition.Absent), Now));
            Assert.Equal(new WriteVerdict(DataOutcome.NotFound, 8), _next.Evaluate(Remove(), Now));
        }
    }
}
