using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Rules;

/// <summary>A primary whose log is trimmed through record 2 sends it to a replica. Ownership 1 has written the records up to 4, and 3 those up to 8.</summary>
public class StreamingSpecs
{
    private static readonly BackupRules Rules = PrimaryDriver.Rules;
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);
    private static readonly LogIndex Log = new() { Base = Point(1, 2), Terms = [Point(3, 5)], Last = Point(3, 8), Durable = 8 };
    private static readonly ReplicaStream Linked = Streaming.Linked(new ReplicaStream("a"), Log);
    private static readonly ReplicaStream Current = Streaming.Acknowledged(Streaming.Sent(Linked, Log.Last, 0, Now), "copy", 8, Now);

    [Fact]
    public void An_idle_replica_gets_several_heartbeats_within_the_read_lease_and_a_lost_one_gets_nothing()
    {
        Assert.Equal((null, StreamStep.Nothing), (Next(Current, Now + Moment), Next(Current, Now + (Rules.Validity / 4))));
        Assert.Null(Next(Streaming.Lost(Current, Now), Now + Rules.Lease));
    }

    [Fact]
    public void A_full_window_holds_messages_back_until_the_replica_replies()
    {
        var full = Streaming.Sent(Linked with { Phase = StreamPhase.Sending }, Point(3, 6), ReplicaStream.WindowBytes, Now);

        Assert.Equal((null, StreamStep.Records), (Next(full, Now), Next(Streaming.Acknowledged(full, "copy", 6, Now), Now)));
    }

    [Fact]
    public void Two_messages_of_one_moment_get_rising_times() => Assert.True(Streaming.TimeOfNext(Current, Now) > Now);

    [Fact]
    public void A_wiped_or_rolled_back_disk_no_longer_counts_for_what_it_had_acknowledged()
    {
        Assert.Equal(3, Streaming.Acknowledged(Current, "wiped", 3, Now).Through);
        Assert.True(Streaming.Behind(Current, "wiped", Point(1, 4), Now, Log) is { Store: "wiped", Through: 0, AcknowledgedAt: null });
        Assert.Equal(4, Streaming.Behind(Current, "copy", Point(1, 4), Now, Log).Through);
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(1, false)]
    public void The_refusals_of_messages_that_were_already_in_flight_do_not_restart_the_catch_up(long last, bool probes)
    {
        var behind = Streaming.Behind(Current, "copy", Point(1, last), Now, Log);
        Assert.Equal(probes ? StreamPhase.Probing : StreamPhase.Snapshot, behind.Phase);
        var sending = Streaming.Loaded(behind, Point(3, 6));

        Assert.Equal(StreamPhase.Sending, Streaming.Behind(sending, "copy", Point(1, last), Now, Log).Phase);
    }

    [Fact]
    public void The_acknowledgement_of_a_part_does_not_end_a_snapshot() =>
        Assert.Equal(StreamPhase.Snapshot, Streaming.Acknowledged(Current with { Phase = StreamPhase.Snapshot }, "copy", 0, Now).Phase);

    [Theory]
    [InlineData(2, 7, 4)]
    [InlineData(2, 5, 4)]
    [InlineData(1, 2, 2)]
    public void A_replica_continues_from_the_log_as_long_as_that_has_a_common_record(long ownership, long sequence, long common) =>
        Assert.Equal(Point(1, common), Streaming.Common(Log, Point(ownership, sequence)));

    [Fact]
    public void A_slow_replica_counts_as_away_only_after_the_read_lease()
    {
        var waiting = Streaming.Sent(Current, Log.Last, 0, Now);

        Assert.Null(waiting.UnreachableFor(Now + Rules.Validity - Moment, Rules));
        Assert.NotNull(waiting.UnreachableFor(Now + Rules.Validity + Moment, Rules));
    }

    [Fact]
    public void A_replica_stays_away_from_its_first_failure_through_rejections_and_late_replies()
    {
        var later = Now + Rules.Lease;
        var rejected = Streaming.Rejected(Streaming.Rejected(Current, Log, Now, Now, Rules), Log, Now, later, Rules);

        Assert.Equal((Now, null), (rejected.UnreachableSince, Next(rejected, later)));
        Assert.Equal(Now, Streaming.Acknowledged(Streaming.Lost(Current, Now), "copy", 8, Now).UnreachableSince);
    }

    private static LogPoint Point(long ownership, long sequence) => new(new LogTerm(ownership, 1), sequence);

    private static StreamStep? Next(ReplicaStream stream, TimeSpan now) => Streaming.Next(stream, Log, Rules, now);
}
