using ClusterActors.FleetStore.Partitions;
using ClusterActors.FleetStore.Placement;

namespace ClusterActors.FleetStore.Tests.Partitions;

public class ReportScheduleSpecs
{
    private static readonly PlannerRules Rules = new(TimeSpan.FromSeconds(10), Copies: 1);
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);
    private static readonly ReportSchedule Asking = new ReportSchedule(AnsweredAt: Now).Sent(isHandingOver: false);

    [Theory]
    [InlineData(true, true, true, 1000)]
    [InlineData(true, true, false, 1000)]
    [InlineData(true, false, true, 1000)]
    [InlineData(true, false, false, 3000)]
    [InlineData(false, false, false, 500)]
    public void Reports_are_rare_while_the_store_is_unused_and_frequent_without_a_leader(bool isAnswered, bool hasStore, bool isStoreUsed, int milliseconds) =>
        Assert.Equal(
            Now + TimeSpan.FromMilliseconds(milliseconds),
            Asking.Replied().PlanNext(isAnswered, hasStore, isStoreUsed, Rules, Now).DueAt);

    [Fact]
    public void A_worker_that_wants_the_store_reports_quickly_until_it_exists()
    {
        var wanting = Asking with { IsStoreWanted = true };

        Assert.Equal(Now + ReportSchedule.ExpeditedInterval, Answer(wanting, hasStore: false).DueAt);
        Assert.Equal(Now + Rules.ReportInterval, Answer(wanting, hasStore: true).DueAt);
    }

    [Fact]
    public void News_brings_the_next_report_forward_to_shortly_after_the_last_answer() =>
        Assert.Equal(Now + ReportSchedule.ExpeditedInterval, Answer(Asking).Expedite().Expedite().DueAt);

    [Fact]
    public void News_during_a_report_waits_for_the_reply_and_hastens_one_report()
    {
        var expedited = Asking.Expedite();
        var answered = Answer(expedited);

        Assert.Equal(TimeSpan.MaxValue, expedited.DueAt);
        Assert.Equal(Now + ReportSchedule.ExpeditedInterval, answered.DueAt);
        Assert.Equal(Now + Rules.ReportInterval, Answer(answered.Sent(isHandingOver: false)).DueAt);
    }

    [Fact]
    public void A_hand_over_is_announced_only_by_a_report_that_was_sent_during_it()
    {
        var answered = Answer(Asking.Expedite());

        Assert.False(answered.HasAnnouncedHandOver);
        Assert.True(Answer(answered.Sent(isHandingOver: true)).HasAnnouncedHandOver);
    }

    private static ReportSchedule Answer(ReportSchedule schedule, bool hasStore = true) =>
        schedule.Replied().PlanNext(isAnswered: true, hasStore, isStoreUsed: true, Rules, Now);
}
