using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Rules;

/// <summary>A replica whose log is trimmed through record 2. Ownership 1 has written the records up to 4, and ownership 2 those from 5 to 8.</summary>
public class ReplicaRulesSpecs
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);
    private static readonly LogIndex Log = new() { Base = Point(1, 2), Terms = [Point(2, 5)], Last = Point(2, 8), Durable = 8 };
    private static readonly ReplicaState Replica = new("copy", Term(2), Committed: 0, LeaseUntil: Now);

    [Fact]
    public void A_restarted_replica_assumes_a_whole_lease_before_it_accepts_another_primary()
    {
        var restarted = ReplicaState.Start("copy", Term(2), 8, Lease, Now);

        Assert.Equal(ReplicaVerdict.Waits, ReplicaRules.AcceptTerm(restarted, Term(3), Lease, Now + (Lease * 0.99)).Verdict);
        Assert.Equal(ReplicaVerdict.Accepted, ReplicaRules.AcceptTerm(restarted, Term(3), Lease, Now + Lease).Verdict);
        Assert.Equal(ReplicaVerdict.Accepted, ReplicaRules.AcceptTerm(restarted, new LogTerm(2, 7), Lease, Now).Verdict);
        Assert.Equal(ReplicaVerdict.Accepted, ReplicaRules.AcceptTerm(ReplicaState.Start("new", default, 0, Lease, Now), Term(3), Lease, Now).Verdict);
    }

    [Fact]
    public void A_fence_whose_reply_was_lost_is_accepted_again() =>
        Assert.Equal(ReplicaVerdict.Accepted, ReplicaRules.Fence(ReplicaRules.Fence(Replica, 3, Now).State, 3, Now).Verdict);

    [Theory]
    [InlineData("copy", 2, true)]
    [InlineData("copy", 3, true)]
    [InlineData("copy", 1, false)]
    [InlineData("other", 2, false)]
    public void Only_a_current_primary_can_release_a_store_and_only_by_its_id(string store, long ownership, bool isReleased) =>
        Assert.Equal(isReleased, ReplicaRules.IsReleased(Replica, Term(ownership), store));

    [Theory]
    [InlineData(10, 2, 8)]
    [InlineData(8, 1, 4)]
    [InlineData(5, 1, 4)]
    [InlineData(3, 1, 2)]
    [InlineData(1, 1, 2)]
    public void A_replica_that_lacks_a_point_names_the_last_one_that_may_match(long after, long ownership, long sequence) =>
        Assert.Equal(Point(ownership, sequence), ReplicaRules.Missing(Log, Point(3, after)));

    [Theory]
    [InlineData(5, 3, true)]
    [InlineData(5, 4, false)]
    [InlineData(5, 5, false)]
    [InlineData(6, 4, true)]
    [InlineData(6, 5, true)]
    [InlineData(8, 7, true)]
    [InlineData(8, 8, false)]
    public void The_first_record_of_a_term_is_no_write(long last, long after, bool hasWrites) =>
        Assert.Equal(hasWrites, ReplicaRules.HasWritesAfter(Log with { Last = Point(2, last) }, after));

    [Theory]
    [InlineData(3, 2, 6, false)]
    [InlineData(2, 2, 6, false)]
    [InlineData(3, 3, 20, false)]
    [InlineData(3, 3, 21, true)]
    [InlineData(2, 3, 10, true)]
    public void A_snapshot_is_not_loaded_over_records_that_are_as_new(long matchedWith, long ownership, long sequence, bool isNeeded) => Assert.Equal(
        isNeeded, ReplicaRules.NeedsSnapshot(Replica with { Shared = Point(matchedWith, 20) }, Log, Term(3), Point(ownership, sequence)));

    [Theory]
    [InlineData(2, 7)]
    [InlineData(1, 5)]
    public void The_commit_point_advances_only_as_far_as_the_log_matches_that_of_this_primary(long matchedWith, long committed) =>
        Assert.Equal(committed, ReplicaRules.Share(Replica with { Shared = Point(matchedWith, 7) }, commit: 9, through: 5).Committed);

    [Theory]
    [InlineData(6, 6, 6)]
    [InlineData(6, 0, 1)]
    [InlineData(6, 7, 0)]
    [InlineData(4, 4, 0)]
    public void A_replica_reports_a_commit_point_only_when_it_has_caught_up_with_the_current_term(long through, long commit, long reported) =>
        Assert.Equal(reported, ReplicaRules.Confirm(ReplicaRules.Share(Replica, commit, through), Log, commit).ReportedCommit);

    private static LogTerm Term(long ownership) => new(ownership, 1);

    private static LogPoint Point(long ownership, long sequence) => new(Term(ownership), sequence);
}
