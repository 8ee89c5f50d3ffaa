using System.Text.Json;
using Akka.Event;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Logs;
using ClusterActors.Protocol.Messages;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>How much the parts of this server log: <c>/api/v1/log</c>. For servers that only manage, which take no commands; workers have <c>command NODE log-level</c> too.</summary>
internal static class LogEndpoints
{
    private const string Path = "/api/v1/log";

    /// <summary>Maps GET, the level of each part; and POST with <c>part</c> and <c>level</c>, which answers the same.</summary>
    /// <param name="routes">The routes of the http port.</param>
    /// <param name="node">This server; <see langword="null"/>: the process only shows a fleet.</param>
    public static void MapLog(this IEndpointRouteBuilder routes, RunningNode? node)
    {
        routes.MapRead(Path, context => node is null ? RefuseAsync(context) : WriteAsync(context, LogLevels.Of(node.System)));
        routes.MapPost(Path, context => node is null ? RefuseAsync(context) : SetAsync(context, node));
    }

    private static async Task SetAsync(HttpContext context, RunningNode node)
    {
        if (await JsonBody.ReadAsync(context) is not { } body)
            return;
        var levels = LogLevels.Of(node.System);
        var part = body.Text("part");
        var level = PartLogLevelWords.FromWord(body.Text("level")) ?? body.Refuse("level", PartLogLevelWords.All, PartLogLevel.Configured);
        if (body.Mistake is null && !levels.TrySet(part, level, out _))
            _ = body.Refuse("part", $"one of {string.Join(", ", levels.All.Keys)}", part);
        if (body.Mistake is { } mistake)
        {
            await JsonBody.RefuseAsync(context, mistake);
            return;
        }

        node.System.Log.Info("audit: log-level {Part} {Level} over http by {By}", part, level.ToWord(), ApiEndpoints.By(context));
        await WriteAsync(context, levels);
    }

    private static async Task WriteAsync(HttpContext context, LogLevels levels)
    {
        context.Response.ContentType = "application/json";
        await using var json = new Utf8JsonWriter(context.Response.BodyWriter);
        json.WriteStartObject();
        foreach (var (part, level) in levels.All)
            json.WriteString(part, level.ToWord());
        json.WriteEndObject();
    }

    private static Task RefuseAsync(HttpContext context) =>
        Problem.WriteAsync(context, StatusCodes.Status404NotFound, FailureCode.UnknownNode, "This process only shows a fleet; ask the http port of the server itself.");
}
