using ClusterActors.Actors;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Hosting;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Health;

/// <summary>How the node is, for whatever looks after its process and sends clients to it.</summary>
internal static class HealthEndpoints
{
    /// <summary>Maps <c>/livez</c>, this process answers, and <c>/readyz</c>, clients are welcome.</summary>
    /// <param name="routes">The routes of the http port.</param>
    /// <param name="node">The node; <see langword="null"/> in a process that only shows the fleet.</param>
    public static void MapHealth(this IEndpointRouteBuilder routes, RunningNode? node)
    {
        routes.MapRead("/livez", static context => context.Response.WriteAsync("ok\n"));
        routes.MapRead("/readyz", context =>
        {
            string[] reasons = node is null ? [] : [.. WhyNotReady(node.Startup, Readiness.Of(node.System).WhyNot)];
            context.Response.StatusCode = reasons.Length == 0 ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
            return context.Response.WriteAsync(reasons.Length == 0 ? "ok\n" : string.Concat(reasons.Select(reason => reason + "\n")));
        });
    }

    /// <summary>Why no clients should be sent to a node, a line for each reason; none when it is ready.</summary>
    /// <param name="startup">What it has opened.</param>
    /// <param name="unwelcome">Why it wants no new clients.</param>
    public static IEnumerable<string> WhyNotReady(Startup startup, string? unwelcome)
    {
        if (!startup.Ready.IsCompletedSuccessfully)
            yield return startup.WaitsFor is { } reason ? $"the business ports are not open yet: {reason}" : "not all ports are open yet";
        if (unwelcome is not null)
            yield return unwelcome;
    }
}
