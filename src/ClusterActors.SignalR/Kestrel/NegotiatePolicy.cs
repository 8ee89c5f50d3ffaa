using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Core.Telemetry;
using ClusterActors.SignalR.Connections;
using ClusterActors.Worker.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Options;

namespace ClusterActors.SignalR.Kestrel;

/// <summary>
/// Wraps the endpoints of hubs, inside all middleware. A negotiate reply gets the connection id of the fleet, which names this
/// worker. A worker that is full or draining refuses new connections with 503, so that the load balancer tries another one.
/// </summary>
internal sealed class NegotiatePolicy(BusinessHost host, HubSessions sessions, IOptions<KestrelHubOptions> options, HubShutdown shutdown)
    : MatcherPolicy, IEndpointSelectorPolicy
{
    public const string Full = "This server has no room for more connections (worker.maxClientCount).";

    private readonly ConditionalWeakTable<RouteEndpoint, RouteEndpoint> _wrapped = [];

    public override int Order => int.MaxValue;

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) => endpoints.Any(endpoint => endpoint.Metadata.GetMetadata<HubMetadata>() is not null);

    public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        for (var index = 0; index < candidates.Count; index++)
        {
            if (candidates.IsValidCandidate(index) && candidates[index] is { Endpoint: RouteEndpoint endpoint, Values: var values }
                && endpoint.Metadata.GetMetadata<HubMetadata>() is not null)
                candidates.ReplaceEndpoint(index, _wrapped.GetValue(endpoint, Wrap), values);
        }

        return Task.CompletedTask;
    }

    private RouteEndpoint Wrap(RouteEndpoint endpoint)
    {
        var negotiates = endpoint.Metadata.GetMetadata<NegotiateMetadata>() is not null;
        var next = negotiates ? endpoint.RequestDelegate! : http => shutdown.ServeAsync(http, endpoint.RequestDelegate!);
        var invoke = options.Value.HasStickySessions || !StatelessNegotiation.AppliesTo(endpoint) ? InvokeAsync : WrapStateless(endpoint, next);
        return new RouteEndpoint(invoke, endpoint.RoutePattern, endpoint.Order, endpoint.Metadata, endpoint.DisplayName);

        // A request with a token belongs to a connection that this server has accepted. An authentication refresh has it in a header.
        Task InvokeAsync(HttpContext http) =>
            !negotiates && (http.Request.Query.ContainsKey("id") || http.Request.Headers.ContainsKey("X-SignalR-Connection-Token")) ? next(http)
            : TryRefuse(http) ?? (negotiates ? NegotiateAsync(http, next) : next(http));
    }

    // A full or draining instance still negotiates, because the WebSocket may go to another one.
    private RequestDelegate WrapStateless(RouteEndpoint endpoint, RequestDelegate next)
    {
        if (endpoint.Metadata.GetMetadata<NegotiateMetadata>() is not null && StatelessNegotiation.CheckOptions(endpoint) is { } negotiation)
            return http => StatelessNegotiation.NegotiateAsync(http, negotiation, next);
        return http =>
        {
            StatelessNegotiation.RemoveToken(http.Request);
            return TryRefuse(http) ?? next(http);
        };
    }

    private Task? TryRefuse(HttpContext http)
    {
        var isDraining = sessions.IsMovingClients || shutdown.HasStopped(http);
        if (host.Hosted is not { } clients || (!isDraining && !clients.IsFull))
            return null;
        clients.CountRefusal(isDraining ? ClientCount.RefusedLeaving : ClientCount.RefusedFull);
        http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        http.Response.Headers.RetryAfter = "1";
        return http.Response.WriteAsync(isDraining ? "This server is draining. Connect to another one." : Full);
    }

    private async Task NegotiateAsync(HttpContext http, RequestDelegate next)
    {
        var body = http.Response.Body;
        using var buffer = new MemoryStream();
        http.Response.Body = buffer;
        try
        {
            await next(http).ConfigureAwait(false);
        }
        finally
        {
            http.Response.Body = body;
        }

        var reply = buffer.ToArray();

        // In version 0 of the negotiation there is no token. The client then sends the id back in its place, so it must not change.
        if (reply is [(byte)'{', ..] && JsonNode.Parse(reply) is { } json && json["connectionToken"] is not null)
        {
            json["connectionId"] = ConnectionIds.Of(host.Node, (string)json["connectionId"]!);
            reply = JsonSerializer.SerializeToUtf8Bytes(json);
            http.Response.ContentLength = reply.Length;
        }

        if (reply.Length > 0)
            await body.WriteAsync(reply).ConfigureAwait(false);
    }
}
