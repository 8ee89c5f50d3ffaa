using System.Globalization;
using System.Text.Json;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>
/// What the console can do, as JSON with the members of <c>--json</c>. What changes something also says the line of the console that does the same. <c>openapi.json</c> describes it.
/// </summary>
/// <param name="managers">Who is asked.</param>
/// <param name="access">Decides who may see events.</param>
internal sealed class ApiEndpoints(ManagerPool managers, AccessRules access)
{
    private const string Document = "ClusterActors.openapi.json";

    /// <summary>Maps it below <c>/api/v1</c>.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapRead("/api/v1/fleet", context => AnswerAsync(context, ShowFleetAsync));
        routes.MapRead("/api/v1/backups", context => AnswerAsync(context, ShowBackupsAsync));
        routes.MapPost("/api/v1/allocations", context => AnswerAsync(context, AllocateAsync));
        routes.MapPost("/api/v1/authority", context => AnswerAsync(context, HandOverAsync));
        routes.MapPost("/api/v1/servers/{node}/commands", context => AnswerAsync(context, CommandAsync));
        routes.MapPost("/api/v1/servers/{node}/disconnect", context => AnswerAsync(context, DisconnectAsync));
        routes.MapRead("/api/v1/servers/{node}/clients", context => AnswerAsync(context, ShowClientsAsync));
        routes.MapRead("/api/v1/openapi.json", ShowDocumentAsync);
        routes.MapFallback("/api/{**path}", context => Problem.WriteAsync(
            context, StatusCodes.Status404NotFound, FailureCode.UnknownAction, $"There is no {context.Request.Method} {context.Request.Path} here; /api/v1/openapi.json says what there is."));
    }

    /// <summary>Who orders a command, for the audit trail: <c>bo@10.0.0.7</c>.</summary>
    public static string By(HttpContext context)
    {
        var address = context.Connection.RemoteIpAddress;
        return $"{Guard.UserOf(context).Name}@{(address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address)}";
    }

    private static async Task AnswerAsync(HttpContext context, Func<HttpContext, Task<string?>> ask)
    {
        try
        {
            if (await ask(context) is not { } json)
                return;
            context.Response.ContentType = "application/json";
            await context.Response.WriteAsync(json, context.RequestAborted);
        }
        catch (FleetException failure)
        {
            await Refusal.WriteAsync(context, failure);
        }
        catch (ArgumentException failure)
        {
            await JsonBody.RefuseAsync(context, failure.Message);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // Nobody waits for the answer.
        }
    }

    private async Task<string?> ShowFleetAsync(HttpContext context)
    {
        var events = (int)(NumberOf(context, "events", 0, FleetEvent.MaxEvents) ?? 0);
        if (events > 0 && !access.MaySeeEvents(Guard.UserOf(context)))
        {
            context.Response.Headers.WWWAuthenticate = "Bearer";
            await Problem.WriteAsync(context, StatusCodes.Status401Unauthorized, FailureCode.NotAuthorized,
                "Events name operators, so they require a secret. Send it as Authorization: Bearer, or omit the parameter events.");
            return null;
        }

        return ReplyJson.Of(await managers.ViewAsync(events, context.RequestAborted));
    }

    private async Task<string?> ShowBackupsAsync(HttpContext context)
    {
        var view = await managers.ViewAsync(events: 0, context.RequestAborted);
        return ReplyJson.Of(view, FleetData.Of(view, TextOf(context, "node")));
    }

    private async Task<string?> AllocateAsync(HttpContext context)
    {
        if (await JsonBody.ReadAsync(context) is not { } body)
            return null;
        var (key, origin, explain) = (body.TextIfAny("key"), body.TextIfAny("origin"), body.Flag("explain"));
        body.ThrowIfMistaken();
        var allocation = await managers.AskAsync(client => client.AllocateAsync(key, explain, origin, context.RequestAborted), context.RequestAborted);
        return ReplyJson.With(ReplyJson.Of(allocation), "commandLine", ConsoleLine.Allocate(key, origin, explain));
    }

    private async Task<string?> HandOverAsync(HttpContext context)
    {
        if (await JsonBody.ReadAsync(context) is not { } body)
            return null;
        var node = body.Text("node");
        body.ThrowIfMistaken();
        var outcome = await managers.AskAsync(client => client.HandOverAsync(node, By(context), context.RequestAborted), context.RequestAborted);
        return ReplyJson.With(ReplyJson.Of(outcome), "commandLine", ConsoleLine.HandOver(node));
    }

    private Task<string?> CommandAsync(HttpContext context) => OrderAsync(context, CommandBody.Read);

    private Task<string?> DisconnectAsync(HttpContext context) => OrderAsync(context, CommandBody.ReadDisconnect);

    private async Task<string?> OrderAsync(HttpContext context, Func<JsonBody, ServerCommand> read)
    {
        if (await JsonBody.ReadAsync(context) is not { } body)
            return null;
        var (node, seq) = ((string)context.Request.RouteValues["node"]!, body.TextIfAny("seq"));
        var command = read(body);
        body.ThrowIfMistaken();
        var outcome = await managers.AskAsync(client => client.CommandAsync(node, command, seq, By(context), context.RequestAborted), context.RequestAborted);
        return ReplyJson.With(ReplyJson.Of(outcome), "commandLine", ConsoleLine.Of(node, command));
    }

    private async Task<string?> ShowClientsAsync(HttpContext context)
    {
        var node = (string)context.Request.RouteValues["node"]!;
        var which = new ClientFilter { Address = TextOf(context, "address"), User = TextOf(context, "user") };
        var (before, count) = (NumberOf(context, "before", 0, long.MaxValue), (int)(NumberOf(context, "count", 1, ClientPage.MaxClients) ?? ClientPage.UsualClients));
        return ReplyJson.Of(node, await managers.AskAsync(client => client.ClientsAsync(node, which, before, count, By(context), context.RequestAborted), context.RequestAborted));
    }

    private static string? TextOf(HttpContext context, string name) => context.Request.Query[name].ToString() is { Length: > 0 } text ? text : null;

    private static long? NumberOf(HttpContext context, string name, long min, long max) =>
        TextOf(context, name) is not { } text ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max ? number
        : throw new ArgumentException($"{name} must be a whole number from {min} to {max}.");

    private static async Task ShowDocumentAsync(HttpContext context)
    {
        await using var document = typeof(ApiEndpoints).Assembly.GetManifestResourceStream(Document)!;
        context.Response.ContentType = "application/json";
        context.Response.ContentLength = document.Length;
        await document.CopyToAsync(context.Response.Body, context.RequestAborted);
    }
}

/// <summary>Answers a request that the fleet refused, or did not answer.</summary>
internal static class Refusal
{
    /// <summary>Writes the answer: the code and the sentence are those of the manager or worker that refused.</summary>
    public static Task WriteAsync(HttpContext context, FleetException failure) => failure switch
    {
        RequestRefusedException refusal => Problem.WriteAsync(context, StatusOf(refusal.Code), refusal.Code, refusal.Reason, json => WriteExplanation(json, refusal)),
        CommandUncertainException uncertain => Problem.WriteAsync(
            context, StatusCodes.Status504GatewayTimeout, FailureCode.Timeout, uncertain.Message, json => json.WriteString("seq", uncertain.Seq)),
        AuthorityUncertainException => Problem.WriteAsync(context, StatusCodes.Status504GatewayTimeout, FailureCode.Timeout, failure.Message),
        _ => Problem.WriteAsync(context, StatusCodes.Status503ServiceUnavailable, FailureCode.Unreachable, failure.Message),
    };

    /// <summary>The status of HTTP for a code of the fleet (PROTOCOL.md section 3).</summary>
    public static int StatusOf(string code) => code switch
    {
        FailureCode.BadRequest or FailureCode.OutOfRange => StatusCodes.Status400BadRequest,
        FailureCode.NotAuthorized => StatusCodes.Status403Forbidden,
        FailureCode.UnknownNode or FailureCode.UnknownClient => StatusCodes.Status404NotFound,
        FailureCode.Conflict or FailureCode.PortInUse or FailureCode.DuplicateNode or FailureCode.Refused => StatusCodes.Status409Conflict,
        FailureCode.UnknownAction => StatusCodes.Status501NotImplemented,
        FailureCode.NoCapacity or FailureCode.NotAuthority or FailureCode.StaleEpoch or FailureCode.Unreachable => StatusCodes.Status503ServiceUnavailable,
        FailureCode.Timeout => StatusCodes.Status504GatewayTimeout,
        _ => StatusCodes.Status502BadGateway,
    };

    private static void WriteExplanation(Utf8JsonWriter json, RequestRefusedException refusal) => ReplyJson.WriteExplanation(json, refusal.Explanation);
}
