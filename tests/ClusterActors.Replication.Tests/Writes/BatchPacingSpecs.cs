using ClusterActors.Replication.Writes;

namespace ClusterActors.Replication.Tests.Writes;

/// <summary>How long a group of writes waits for more.</summary>
public class BatchPacingSpecs
{
    private static readonly TimeSpan Sync = TimeSpan.FromMicroseconds(200);
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);

    private static BatchPacing Answered(int count, int waiting) => default(BatchPacing).Synced(Sync).Committed(count, waiting, Sync, Now);

    [Fact]
    public void There_is_no_delay_before_the_first_commit() => Assert.Equal(TimeSpan.Zero, default(BatchPacing).DelayAt(1, Now));

    [Fact]
    public void A_batch_waits_up_to_two_sync_times_for_the_expected_writers()
    {
        var pace = Answered(8, 8);

        Assert.Equal(2 * Sync, pace.DelayAt(1, Now));
        Assert.Equal(2 * Sync, pace.DelayAt(13, Now));
        Assert.Equal(Sync, pace.DelayAt(13, Now + Sync));
        Assert.True(pace.DelayAt(13, Now + (2 * Sync)) <= TimeSpan.Zero);
    }

    [Fact]
    public void The_delay_is_short_for_the_last_few_writers_and_zero_when_all_or_none_have_arrived()
    {
        var pace = Answered(8, 8);

        Assert.Equal(Sync / 4, pace.DelayAt(14, Now));
        Assert.Equal(Sync / 4, pace.DelayAt(15, Now));
        Assert.Equal(TimeSpan.Zero, pace.DelayAt(16, Now));
        Assert.Equal(TimeSpan.Zero, pace.DelayAt(0, Now));
    }

    [Fact]
    public void There_is_no_delay_when_the_sync_would_finish_before_the_other_writers_arrive()
    {
        var pace = Answered(128, 0);

        Assert.True(pace.DelayAt(20, Now) > TimeSpan.Zero);
        Assert.Equal(TimeSpan.Zero, pace.DelayAt(21, Now));
    }

    [Fact]
    public void The_delay_is_capped_at_10_ms_on_a_slow_disk() =>
        Assert.Equal(TimeSpan.FromMilliseconds(10), default(BatchPacing).Synced(TimeSpan.FromSeconds(1)).Committed(8, 8, Sync, Now).DelayAt(8, Now));

    [Fact]
    public void After_a_useless_wait_the_next_16_batches_are_not_delayed()
    {
        var pace = Answered(8, 8).Waited(13);
        var hurried = 0;
        for (pace = pace.Synced(Sync); pace.DelayAt(8, Now) <= TimeSpan.Zero; pace = pace.Synced(Sync))
            hurried++;

        Assert.Equal(16, hurried);
        Assert.Equal(2 * Sync, pace.Waited(14).DelayAt(8, Now));
    }

    [Fact]
    public void Batches_are_written_one_at_a_time_only_while_replica_latency_is_low()
    {
        var near = Answered(8, 8);
        var far = near;
        for (var i = 0; i < 10; i++)
            far = far.Committed(8, 8, 10 * Sync, Now);

        Assert.True(near.WaitsForPreviousCommit);
        Assert.False(far.WaitsForPreviousCommit);
    }

    [Fact]
    public void One_slow_sync_raises_the_sync_time_estimate_only_slightly() => Assert.Equal(2 * Sync, Answered(1, 0).Synced(9 * Sync).SyncTime);
}
