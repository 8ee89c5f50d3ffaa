using Akka.Event;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Logs;
using ClusterActors.Protocol.Messages;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>The log levels of this node. A node that is only a manager needs this route, because it accepts no commands.</summary>
internal static class LogEndpoints
{
    private const string Path = "/api/v1/log";

    /// <summary>Maps the routes. <paramref name="node"/> is <see langword="null"/> in a standalone dashboard.</summary>
    public static void MapLog(this IEndpointRouteBuilder routes, NodeContext? node)
    {
        if (node is null)
        {
            routes.MapMethods(Path, [HttpMethods.Get, HttpMethods.Head, HttpMethods.Post], context => Problem.WriteAsync(
                context, StatusCodes.Status404NotFound, FailureCode.UnknownNode, "A standalone dashboard has no log levels. Use the HTTP port of the node."));
            return;
        }

        var levels = LogLevels.Of(node.System);
        routes.MapQuery(Path, new("showLogLevels", "Returns the log level of each component of this node."), _ => ShowAsync(levels));
        routes.MapCommand(Path, new("setLogLevel", "Sets the log level of a component until the node exits."), (HttpContext context, LogLevelBody body) =>
        {
            var (part, level) = body.ToCommand();
            if (!levels.TrySet(part, level, out _))
                throw Input.Invalid(nameof(body.Part), $"one of {string.Join(", ", levels.All.Keys)}");
            node.System.Log.Info("audit: log-level {Part} {Level} over http by {By}", part, level.ToWord(), ApiEndpoints.By(context));
            return ShowAsync(levels);
        });
    }

    private static Task<Dictionary<string, string>?> ShowAsync(LogLevels levels) =>
        Task.FromResult<Dictionary<string, string>?>(levels.All.ToDictionary(part => part.Key, part => part.Value.ToWord()));
}
