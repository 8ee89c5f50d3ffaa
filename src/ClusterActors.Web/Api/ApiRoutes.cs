using System.Globalization;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>Maps typed routes. A handler returns <see langword="null"/> if it has written the response itself.</summary>
internal static class ApiRoutes
{
    public static void MapQuery<T>(this IEndpointRouteBuilder routes, string path, Operation operation, Func<HttpContext, Task<T?>> handle)
        where T : class =>
        routes.MapRead(path, context => ReplyAsync(context, handle)).WithMetadata(operation with { Response = typeof(T) });

    public static IEndpointConventionBuilder MapCommand<TBody, T>(
        this IEndpointRouteBuilder routes, string path, Operation operation, Func<HttpContext, TBody, Task<T?>> handle)
        where T : class => routes
        .MapPost(path, context => ReplyAsync(context, async _ => await handle(context, await JsonBody.ReadAsync<TBody>(context))))
        .WithMetadata(operation with { Request = typeof(TBody), Response = typeof(T) });

    private static async Task ReplyAsync<T>(HttpContext context, Func<HttpContext, Task<T?>> handle)
    {
        try
        {
            if (await handle(context) is { } reply)
                await context.Response.WriteAsJsonAsync(reply, ApiJson.Of<T>(), "application/json", context.RequestAborted);
        }
        catch (FleetException failure)
        {
            await Problem.Of(failure).WriteAsync(context);
        }
        catch (Exception failure) when (failure is ArgumentException or BadHttpRequestException)
        {
            var status = (failure as BadHttpRequestException)?.StatusCode ?? StatusCodes.Status400BadRequest;

            // .NET appends the name of a method's parameter, which the caller does not know.
            var detail = failure.Message.Replace($" (Parameter '{(failure as ArgumentException)?.ParamName}')", "", StringComparison.Ordinal);
            await Problem.WriteAsync(context, status, FailureCode.BadRequest, detail);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // The connection is lost, so no reply can be sent.
            context.Abort();
        }
    }
}

/// <summary>Endpoint metadata that adds a route to the OpenAPI document.</summary>
internal sealed record Operation(string Id, string Summary, params QueryParameter[] Query)
{
    public Type? Request { get; init; }

    /// <summary>The type of the response body, or <see langword="null"/> for status 204.</summary>
    public Type? Response { get; init; }

    public string ContentType { get; init; } = "application/json";
}

/// <summary>A query parameter: an integer if it has a <paramref name="Range"/>, otherwise a string.</summary>
internal sealed record QueryParameter(string Name, string Description, (long Min, long Max)? Range = null)
{
    public string? TextIn(HttpContext context) => context.Request.Query[Name].ToString() is { Length: > 0 } text ? text : null;

    public long? NumberIn(HttpContext context)
    {
        if (TextIn(context) is not { } text)
            return null;
        var isNumber = long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        return new Input<long?>(isNumber ? number : null, !isNumber).Required(Range!.Value.Min, Range.Value.Max, Name);
    }
}
