using System.Runtime.CompilerServices;
using ClusterActors.Actors.Rooms;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;

namespace ClusterActors.SignalR;

/// <summary>
/// Turns a room's refusal that an endpoint does not catch into a problem response (RFC 9457). It wraps the endpoints inside all
/// middleware, because an exception handler would log the refusal as a failure.
/// </summary>
internal sealed class RoomProblems(IEnumerable<RoomClass> rooms) : MatcherPolicy, IEndpointSelectorPolicy
{
    private readonly ConditionalWeakTable<RouteEndpoint, RouteEndpoint> _wrapped = [];

    public override int Order => int.MaxValue;

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) => rooms.Any();

    public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        for (var index = 0; index < candidates.Count; index++)
        {
            if (candidates.IsValidCandidate(index)
                && candidates[index] is { Endpoint: RouteEndpoint { RequestDelegate: not null } endpoint, Values: var values })
                candidates.ReplaceEndpoint(index, _wrapped.GetValue(endpoint, Wrap), values);
        }

        return Task.CompletedTask;
    }

    private static RouteEndpoint Wrap(RouteEndpoint endpoint) =>
        new(http => InvokeAsync(http, endpoint.RequestDelegate!), endpoint.RoutePattern, endpoint.Order, endpoint.Metadata, endpoint.DisplayName);

    private static async Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        try
        {
            await next(http).ConfigureAwait(false);
        }
        catch (RoomException refusal) when (refusal.Error == RoomError.Refused && !http.Response.HasStarted)
        {
            Dictionary<string, object?>? extensions = refusal.Code is null ? null : new() { ["code"] = refusal.Code };
            await Results.Problem(refusal.Message, statusCode: StatusCodes.Status409Conflict, extensions: extensions).ExecuteAsync(http).ConfigureAwait(false);
        }
    }
}
