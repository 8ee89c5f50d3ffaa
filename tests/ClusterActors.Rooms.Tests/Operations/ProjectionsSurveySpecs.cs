using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Operations;

namespace ClusterActors.Rooms.Tests;

public class ProjectionsSurveySpecs
{
    private static readonly SurveyedWorker[] Workers =
    [
        new("old"), new("cut-off", IsReachable: false, HasProjections: true), new("a", HasProjections: true), new("b", HasProjections: true),
    ];

    [Fact]
    public void A_list_adds_up_the_workers_with_a_projection_and_names_the_silent_ones()
    {
        var survey = Survey.Of(new ProjectionsRequest(), Workers);
        Assert.Equal([2, 3], survey.Open.Select(query => query.Worker));

        survey = survey.With(2, Report(pending: 2, new FailingRoom("7", 10, "Earlier."))).With(3, Report(pending: 5, new FailingRoom("7", 90, "No.")));

        var view = ProjectionsView.Read(survey.ToReply())!;
        var status = Assert.Single(view.Projections);
        Assert.Equal((7, 90, "No.", "cut-off"), (status.Pending, status.LagMs, Assert.Single(status.FailingRooms).Problem, Assert.Single(view.Silent!)));
        Assert.Empty(survey.Open);

        static string Report(int pending, FailingRoom room) => new ProjectionsView([new("account/Rows", pending, room.LagMs, 1, [room])]).ToJson();
    }

    [Fact]
    public void A_rebuild_goes_to_one_worker_and_fails_if_that_is_silent()
    {
        var survey = Survey.Of(new ProjectionsRequest { Rebuilds = true }, Workers);

        Assert.Equal(2, Assert.Single(survey.Open).Worker);
        Assert.Equal(FailureCode.Unreachable, ProjectionsView.Read(survey.ToReply())!.Failure!.Code);
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData("account/Rows", FailureCode.Refused)]
    public void Without_any_projection_only_the_rebuild_of_a_named_one_fails(string? name, string? code) => Assert.Equal(
        code, ProjectionsView.Read(Survey.Of(new ProjectionsRequest { Rebuilds = true, Name = name }, Workers[..1]).ToReply())!.Failure?.Code);
}
