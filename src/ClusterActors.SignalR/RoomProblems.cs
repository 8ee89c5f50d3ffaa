using System.Runtime.CompilerServices;
using System.Text.Json;
using ClusterActors.Actors.Rooms;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Watching;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.SignalR;

/// <summary>
/// Turns a room's refusal that an endpoint does not catch into a problem response (RFC 9457), and ends the watches in responses when the
/// application stops. It wraps the endpoints inside all middleware, because an exception handler would log both as failures.
/// </summary>
internal sealed class RoomProblems(IEnumerable<RoomClass> rooms, IHostApplicationLifetime lifetime) : MatcherPolicy, IEndpointSelectorPolicy
{
    private readonly ConditionalWeakTable<RouteEndpoint, RouteEndpoint> _wrapped = [];

    // An application without access rules may have a code of that name of its own, whose status is 409 like that of any other.
    private readonly bool _hasAccessRules = rooms.Any(room => room.Type.IsAssignableTo(typeof(IRoomAccess)));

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

    private async Task EndAsync(HttpContext http, RoomException reason)
    {
        var isRefusal = reason.Error == RoomError.Refused;
        if (!http.Response.HasStarted)
        {
            Dictionary<string, object?> extensions = [];
            if (reason.Code is not null)
                extensions["code"] = reason.Code;
            if (reason.MayHaveHappened)
                extensions["mayHaveHappened"] = true;
            var status = !isRefusal ? StatusCodes.Status503ServiceUnavailable
                : reason.IsDenial || (_hasAccessRules && reason.Code == RoomException.ForbiddenCode) ? StatusCodes.Status403Forbidden
                : StatusCodes.Status409Conflict;
            await Results.Problem(reason.Message, statusCode: status, extensions: extensions).ExecuteAsync(http).ConfigureAwait(false);
        }
        else if (http.Response.ContentType?.StartsWith("text/event-stream", StringComparison.OrdinalIgnoreCase) != true)
        {
            // The format has no place for a reason, and a normal end would make the body look complete.
            http.Abort();
        }
        else if (isRefusal)
        {
            var problem = JsonSerializer.Serialize(new { detail = reason.Message, code = reason.Code });
            await http.Response.WriteAsync($"event: refused\ndata: {problem}\n\n").ConfigureAwait(false);
        }
    }

    // The connections of a hub are closed at a stop. Their clients then watch again, which they might not after an error of a stream.
    private RouteEndpoint Wrap(RouteEndpoint endpoint) => endpoint.Metadata.GetMetadata<HubMetadata>() is not null
        ? endpoint
        : new(http => InvokeAsync(http, endpoint.RequestDelegate!), endpoint.RoutePattern, endpoint.Order, endpoint.Metadata, endpoint.DisplayName);

    private async Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        using var response = ResponseScope.Current = new ResponseScope(http.Abort, lifetime.ApplicationStopping);
        try
        {
            await next(http).ConfigureAwait(false);
        }
        catch (RoomException reason) when (reason.Error == RoomError.Refused || (reason.Error == RoomError.Unavailable && response.HasStopped))
        {
            await EndAsync(http, reason).ConfigureAwait(false);
        }
        catch (ArgumentException failure) when (!http.Response.HasStarted && KeyText.ProblemOf(failure) is { } problem)
        {
            Dictionary<string, object?> extensions = new() { ["code"] = KeyText.InvalidCode };
            await Results.Problem(problem, statusCode: StatusCodes.Status400BadRequest, extensions: extensions).ExecuteAsync(http).ConfigureAwait(false);
        }
    }
}
