using ClusterActors.Actors.Backup;

namespace ClusterActors.Actors.Tests.Backup;

/// <summary>How long a group of writes waits for more.</summary>
public class BatchPacingSpecs
{
    private static readonly TimeSpan Sync = TimeSpan.FromMicroseconds(200);
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);

    private static BatchPacing Answered(int count, int waiting) => default(BatchPacing).Synced(Sync).Committed(count, waiting, Sync, Now);

    [Fact]
    public void Nobody_is_waited_for_before_the_first_answer() => Assert.Equal(TimeSpan.Zero, default(BatchPacing).DelayAt(1, Now));

    [Fact]
    public void Those_who_were_answered_and_those_who_waited_are_waited_for_as_long_as_two_syncs_take()
    {
        var pace = Answered(8, 8);

        Assert.Equal(2 * Sync, pace.DelayAt(1, Now));
        Assert.Equal(2 * Sync, pace.DelayAt(13, Now));
        Assert.Equal(Sync, pace.DelayAt(13, Now + Sync));
        Assert.True(pace.DelayAt(13, Now + (2 * Sync)) <= TimeSpan.Zero);
    }

    [Fact]
    public void The_last_few_are_waited_for_a_moment_and_nobody_when_all_are_there_or_none()
    {
        var pace = Answered(8, 8);

        Assert.Equal(Sync / 4, pace.DelayAt(14, Now));
        Assert.Equal(Sync / 4, pace.DelayAt(15, Now));
        Assert.Equal(TimeSpan.Zero, pace.DelayAt(16, Now));
        Assert.Equal(TimeSpan.Zero, pace.DelayAt(0, Now));
    }

    [Fact]
    public void A_disk_that_is_done_before_the_others_have_come_waits_for_nobody()
    {
        var pace = Answered(128, 0);

        Assert.True(pace.DelayAt(20, Now) > TimeSpan.Zero);
        Assert.Equal(TimeSpan.Zero, pace.DelayAt(21, Now));
    }

    [Fact]
    public void A_slow_disk_makes_nobody_wait_long() =>
        Assert.Equal(TimeSpan.FromMilliseconds(10), default(BatchPacing).Synced(TimeSpan.FromSeconds(1)).Committed(8, 8, Sync, Now).DelayAt(8, Now));

    [Fact]
    public void After_waiting_in_vain_some_groups_wait_for_nobody()
    {
        var pace = Answered(8, 8).Waited(13);
        var hurried = 0;
        for (pace = pace.Synced(Sync); pace.DelayAt(8, Now) <= TimeSpan.Zero; pace = pace.Synced(Sync))
            hurried++;

        Assert.Equal(16, hurried);
        Assert.Equal(2 * Sync, pace.Waited(14).DelayAt(8, Now));
    }

    [Fact]
    public void Groups_follow_each_other_one_by_one_only_while_the_copies_are_near()
    {
        var near = Answered(8, 8);
        var far = near;
        for (var i = 0; i < 10; i++)
            far = far.Committed(8, 8, 10 * Sync, Now);

        Assert.True(near.WaitsForPreviousCommit);
        Assert.False(far.WaitsForPreviousCommit);
    }

    [Fact]
    public void One_slow_sync_does_not_count_for_much() => Assert.Equal(2 * Sync, Answered(1, 0).Synced(9 * Sync).SyncTime);
}
