using System.ComponentModel;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Operations;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>Lets operators watch and rebuild the fleet's projections.</summary>
internal sealed class ProjectionEndpoints(RoomRequests requests)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapQuery<ProjectionListJson>(
            "/api/v1/projections",
            new("listProjections", "Lists the projections with their lag, their failing rooms and their last rebuild. Requires operator access."),
            context => AskAsync(context, new ProjectionsRequest()));
        routes.MapCommand<RebuildProjectionsBody, ProjectionListJson>(
            "/api/v1/projections/rebuild",
            new("rebuildProjections", "Begins to deliver all existing rooms to a projection again. It is safe to repeat."),
            (context, body) => AskAsync(context, body.ToRequest(ApiEndpoints.By(context))));
    }

    /// <returns>The response; <see langword="null"/> after it has written an error.</returns>
    private async Task<ProjectionListJson?> AskAsync(HttpContext context, ProjectionsRequest request)
    {
        var view = await requests.SendAsync(
            request.WhyNot(),
            client => client.ProjectionsAsync(request, context.RequestAborted),
            rooms => rooms is null
                ? Task.FromResult(ProjectionsView.None(request))
                : ProjectionOperations.RunAsync(rooms.Context, rooms.Features.Projections, request),
            context.RequestAborted);
        return await RoomRequests.RespondAsync(context, view.Failure, () => new ProjectionListJson(view.Projections, view.Silent ?? []));
    }
}

internal sealed record ProjectionListJson(
    [Description("The projections, ordered by name.")] ProjectionStatus[] Projections,
    [Description("Node ids of the workers that have not replied. What waits there is missing.")] string[] Silent);

internal sealed record RebuildProjectionsBody(
    [Description("The name of one projection.")] Input<string> Name,
    [Description("Selects all projections.")] Input<bool?> All)
{
    public ProjectionsRequest ToRequest(string by) => Name.Optional() is null == All.IsSet()
        ? new ProjectionsRequest { Rebuilds = true, Name = Name.Optional(), By = by }
        : throw new ArgumentException("Name either one projection with name, or all with \"all\": true.");
}
