using System.ComponentModel;
using ClusterActors.Actors.Hosting;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Operations;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>Lets operators watch and rebuild the fleet's projections.</summary>
internal sealed class ProjectionEndpoints(ManagerPool managers, NodeContext? node)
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
        if (request.WhyNot() is { } wrong)
            throw new ArgumentException($"The request is invalid: {wrong}.");
        var view = await SendAsync(request, context.RequestAborted);
        if (view.Failure is not { } failure)
            return new ProjectionListJson(view.Projections, view.Silent ?? []);
        await Problem.Of(failure.Code, failure.Problem).WriteAsync(context);
        return null;
    }

    private async Task<ProjectionsView> SendAsync(ProjectionsRequest request, CancellationToken cancellation)
    {
        if (node is not { Settings.JoinsAkkaCluster: false })
            return await managers.AskAsync(client => client.ProjectionsAsync(request, cancellation), cancellation);
        return RoomsFeature.Find(node) is { } rooms ? await ProjectionOperations.RunAsync(rooms, request) : ProjectionsView.None(request);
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
