using ClusterActors.Actors;
using ClusterActors.Core.Hosting;
using ClusterActors.Gateway;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Health;

/// <summary>Health probes for supervisors and load balancers.</summary>
internal static class HealthEndpoints
{
    /// <summary>
    /// Maps <c>/livez</c> and <c>/readyz</c>. <paramref name="node"/> is <see langword="null"/> in a standalone dashboard.
    /// </summary>
    public static void MapHealth(this IEndpointRouteBuilder routes, NodeContext? node)
    {
        routes.MapRead("/livez", context => ReplyAsync(context, node is not null && ActorLostReason.Of(node.System) is { } lost ? [lost.Why] : []));
        routes.MapRead("/readyz", context => ReplyAsync(context, node is null ? [] : [.. WhyNotReady(node.Startup, Readiness.Of(node.System))]));
    }

    /// <summary>Returns the reasons why a node should get no new clients and a rollout should wait for it, or none if it is ready.</summary>
    public static IEnumerable<string> WhyNotReady(Startup startup, Readiness readiness)
    {
        var portProblem = startup.Ready.IsCompletedSuccessfully ? null
            : startup.WaitsFor is { } reason ? $"the client ports are not open yet: {reason}"
            : "not all ports are open yet";
        return ReadinessTable.Judge(readiness.Facts with { PortProblem = portProblem }).NotReady;
    }

    private static Task ReplyAsync(HttpContext context, string[] reasons)
    {
        context.Response.StatusCode = reasons.Length == 0 ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        return context.Response.WriteAsync(reasons.Length == 0 ? "ok\n" : string.Concat(reasons.Select(reason => reason + "\n")));
    }
}
