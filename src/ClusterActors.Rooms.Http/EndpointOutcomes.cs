using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.Rooms.Http;

/// <summary>Tells the <see cref="RequestOutcome"/> which exception leaves an endpoint. Only a policy of the router gets inside all middleware.</summary>
internal sealed class EndpointOutcomes(RoomProblems problems) : MatcherPolicy, IEndpointSelectorPolicy
{
    private readonly ConditionalWeakTable<RouteEndpoint, RouteEndpoint> _wrapped = [];

    public override int Order => int.MaxValue;

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) => problems.HasRooms;

    public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        for (var index = 0; index < candidates.Count; index++)
        {
            if (candidates.IsValidCandidate(index) && candidates[index].Endpoint is RouteEndpoint { RequestDelegate: not null } endpoint)
                candidates.ReplaceEndpoint(index, _wrapped.GetValue(endpoint, Wrap), candidates[index].Values);
        }

        return Task.CompletedTask;
    }

    private static RouteEndpoint Wrap(RouteEndpoint endpoint)
    {
        if (endpoint.Metadata.GetMetadata<HubMetadata>() is not null)
            return endpoint;
        RouteEndpoint wrapper = null!;
        return wrapper = new(http => InvokeAsync(http, endpoint, wrapper), endpoint.RoutePattern, endpoint.Order, endpoint.Metadata, endpoint.DisplayName);
    }

    private static async Task InvokeAsync(HttpContext http, RouteEndpoint endpoint, RouteEndpoint wrapper)
    {
        var outcome = http.Features.Get<RequestOutcome>();
        outcome?.Enter(endpoint);

        // The application finds its own endpoint in the request. After a failure the wrapper returns, because middleware may try again.
        var found = http.GetEndpoint();
        if (found == wrapper)
            http.SetEndpoint(endpoint);
        try
        {
            await endpoint.RequestDelegate!(http).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            outcome?.Note(failure);
            http.SetEndpoint(found);
            throw;
        }
    }
}
