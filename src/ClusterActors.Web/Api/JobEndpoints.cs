using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Operations;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>Lets operators list and change the fleet's jobs and schedules.</summary>
internal sealed class JobEndpoints(RoomRequests requests)
{
    private static readonly QueryParameter
        State = new("state", $"Selects the jobs that are {JobsRequest.States}."),
        Type = new("type", "Selects the jobs of this room type."),
        Count = new("count", $"Page size. The default is {JobsRequest.UsualCount}. The jobs of one room share a page.", (1, JobsRequest.MaxCount)),
        After = new("after", "For the next page: the value of next in the previous page.");

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapQuery<JobListJson>(
            "/api/v1/jobs",
            new("listJobs", "Lists the jobs, and the one-way calls and alarms that are set aside. Requires operator access.", State, Type, Count, After),
            ListJobsAsync);
        MapJobOrder(routes, JobsOrder.Cancel, "Stops jobs of a room, and sets them aside.");
        MapJobOrder(routes, JobsOrder.Retry, "Runs work that a room has set aside again, and its failing jobs now.");
        MapJobOrder(routes, JobsOrder.Drop, "Deletes work that a room has set aside.");
        routes.MapQuery<ScheduleListJson>(
            "/api/v1/schedules",
            new("listSchedules", "Lists the schedules with their last errors. Requires operator access."),
            context => AskAsync(context, new JobsRequest { ListsSchedules = true }, ScheduleListJson.Of));
        MapScheduleOrder(routes, JobsOrder.Run, "Starts a run of a schedule now. Its next time stays.");
        MapScheduleOrder(routes, JobsOrder.Pause, "Pauses a schedule. A run in progress goes on.");
        MapScheduleOrder(routes, JobsOrder.Resume, "Resumes a schedule. The times during the pause are skipped.");
    }

    private Task<JobListJson?> ListJobsAsync(HttpContext context)
    {
        var request = new JobsRequest
        {
            State = State.TextIn(context) is { } state ? WireNames.Parse<JobState>(state) ?? throw Input.Invalid(State.Name, JobsRequest.States) : null,
            Type = Type.TextIn(context),
            Count = (int)(Count.NumberIn(context) ?? JobsRequest.UsualCount),
            After = After.TextIn(context),
        };
        return AskAsync(context, request, view => new JobListJson(view.Jobs ?? [], view.Next));
    }

    private void MapJobOrder(IEndpointRouteBuilder routes, JobsOrder order, string summary) => routes.MapCommand<JobsBody, ChangedJobsJson>(
        $"/api/v1/jobs/{WireNames.Of(order)}",
        new($"{WireNames.Of(order)}Jobs", summary),
        (context, body) => AskAsync(context, body.ToRequest(order, ApiEndpoints.By(context)), view => new ChangedJobsJson(view.Count ?? 0)));

    private void MapScheduleOrder(IEndpointRouteBuilder routes, JobsOrder order, string summary) => routes.MapCommand<ScheduleBody, RoomSchedule>(
        $"/api/v1/schedules/{WireNames.Of(order)}",
        new($"{WireNames.Of(order)}Schedule", summary),
        (context, body) => AskAsync(context, body.ToRequest(order, ApiEndpoints.By(context)), view => view.Schedules![0]));

    /// <returns>The response; <see langword="null"/> after it has written an error.</returns>
    private async Task<T?> AskAsync<T>(HttpContext context, JobsRequest request, Func<JobsView, T> respond)
        where T : class
    {
        var view = await requests.SendAsync(
            request.WhyNot(),
            client => client.JobsAsync(request, context.RequestAborted),
            rooms => rooms is null ? Task.FromResult(JobsView.WithoutRooms(request)) : JobOperations.RunAsync(rooms, request),
            context.RequestAborted);
        return await RoomRequests.RespondAsync(context, view.Failure, () => respond(view));
    }
}

internal sealed record JobListJson(
    [Description("One page of jobs. It can be short or empty although another follows.")] ListedJob[] Jobs,
    [Description("The value of after for the next page; missing on the last.")] string? Next);

internal sealed record ScheduleListJson([Description("All schedules, ordered by name.")] RoomSchedule[] Schedules)
{
    public static ScheduleListJson Of(JobsView view) => new(view.Schedules ?? []);
}

internal sealed record JobsBody(
    [Required, Description("The type of the room.")] Input<string> Type,
    [Required, Description("The room's id.")] Input<string> Id,
    [Description("The key or the name of one job.")] Input<string> Key,
    [Description("Selects all work of the room to which the order applies.")] Input<bool?> All)
{
    public JobsRequest ToRequest(JobsOrder order, string by) => Key.Optional() is null == All.IsSet()
        ? new JobsRequest { Order = order, Type = Type.Required(), Id = Id.Required(), Key = Key.Optional(), By = by }
        : throw new ArgumentException("Name either one job with key, or all with \"all\": true.");
}

internal sealed record ChangedJobsJson([Description("How many jobs, one-way calls and alarms were changed.")] int Count);

internal sealed record ScheduleBody(
    [Required, Description("The name of the schedule.")] Input<string> Name,
    [Description("For run: an id of your choice. A repeat with it starts no second run."), MaxLength(Message.MaxSeqLength)] Input<string> Seq)
{
    public JobsRequest ToRequest(JobsOrder order, string by) => new() { Order = order, Schedule = Name.Required(), Once = Seq.Optional(), By = by };
}
