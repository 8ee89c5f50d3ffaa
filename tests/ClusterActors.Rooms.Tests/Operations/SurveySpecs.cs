using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Operations;

namespace ClusterActors.Rooms.Tests;

/// <summary>Which workers get an operator's request, and what the operator learns.</summary>
public sealed class SurveySpecs
{
    private static readonly JobsRequest Run = new() { Order = JobsOrder.Run, Schedule = "Billing" };
    private static readonly SurveyedWorker[] TwoLost = [new("gone", IsReachable: false), new("lost", IsReachable: false), new("w1"), new("w2")];
    private static readonly SurveyedWorker[] Mixed = [new("w0"), new("lost", IsReachable: false), new("w1"), new("w2")];

    [Fact]
    public void A_request_about_jobs_goes_to_the_oldest_reachable_worker()
    {
        var survey = Survey.Of(Run, TwoLost);
        var answered = survey.With(2, new JobsView(Count: 1).ToJson());

        Assert.Equal([2], survey.Open.Select(query => query.Worker));
        Assert.Empty(answered.Open);
        Assert.Equal("""{"count":1}""", JobsView.Read(answered.ToReply())!.ToJson());
    }

    [Theory]
    [InlineData(FailureCode.Unreachable, true)]
    [InlineData(FailureCode.Timeout, false)]
    [InlineData(FailureCode.Refused, false)]
    public void An_order_goes_to_the_next_worker_only_if_the_first_could_do_nothing(string code, bool isPassedOn)
    {
        var survey = Survey.Of(Run, TwoLost).With(2, JobsView.Failed(code, "Why.").ToJson());

        Assert.Equal(isPassedOn ? [3] : [], survey.Open.Select(query => query.Worker));
    }

    [Fact]
    public void The_outcome_of_an_order_is_unknown_while_its_worker_is_silent()
    {
        var survey = Survey.Of(Run, TwoLost).With(2, JobsView.Failed(FailureCode.Unreachable, "No lease.").ToJson());

        Assert.Equal(new JobsFailure(FailureCode.Timeout, $"The worker w2 did not reply. {JobOperations.MayStillHappen}"), FailureOf(survey));
    }

    [Fact]
    public void A_fleet_whose_workers_cannot_be_reached_says_so_instead_of_listing_none()
    {
        var list = new JobsRequest { Count = 10 };

        Assert.Contains("cannot be reached: gone, lost", FailureOf(Survey.Of(list, TwoLost[..2]))?.Problem, StringComparison.Ordinal);
        Assert.Null(FailureOf(Survey.Of(list, [])));
        Assert.NotNull(FailureOf(Survey.Of(Run, [])));
    }

    [Fact]
    public void All_reachable_workers_are_asked_about_a_room_and_its_state_is_unknown_until_the_oldest_has_replied()
    {
        var survey = Survey.Of(new RoomsRequest { Type = "cart", Id = "a" }, Mixed);
        var report = RoomsView.Empty.ToJson();

        Assert.Equal([new(0, ReadsStore: true), new(2, ReadsStore: false), new(3, ReadsStore: false)], survey.Open);
        Assert.Equal(FailureCode.Unreachable, survey.With(2, report).With(3, report).ToReply().Code);
        Assert.Equal(["lost", "w2"], RoomsView.Read(survey.With(0, report).With(2, report).ToReply())!.Silent);
    }

    [Fact]
    public void A_deletion_goes_only_to_the_worker_that_it_names() =>
        Assert.Equal([new(3, ReadsStore: true)], Survey.Of(new RoomsRequest { Type = "cart", Deletes = true, Node = "w2" }, Mixed).Open);

    private static JobsFailure? FailureOf(Survey survey) => JobsView.Read(survey.ToReply())!.Failure;
}
