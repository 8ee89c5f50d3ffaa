using System.Text.Json;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Watching;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace ClusterActors.Rooms.Http;

/// <summary>Turns a room's refusal into a problem response (RFC 9457), and ends the watches in responses when the application stops.</summary>
/// <remarks>
/// The application's code sees the exception until it reaches <c>UseRoomRefusals</c>, the developer exception page or the end of all middleware.
/// If the application catches it and replies 500, the refusal replaces that reply. Any other reply stands.
/// </remarks>
internal sealed class RoomProblems(IServiceProvider services) : IStartupFilter, IExceptionHandler, IDeveloperPageExceptionFilter
{
    private readonly RoomClass[] _rooms = [.. services.GetServices<RoomClass>()];

    public bool HasRooms => _rooms.Length > 0;

    private bool HasHubs => services.GetRequiredService<IOptions<RoomOptions>>().Value.HubJson is not null;

    /// <summary>Registers it before the application's filters and handlers, once.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(RoomProblems)))
            return;
        services.AddSingleton<RoomProblems>().AddSingleton<MatcherPolicy, EndpointOutcomes>();
        foreach (var role in new[] { typeof(IStartupFilter), typeof(IExceptionHandler), typeof(IDeveloperPageExceptionFilter) })
            services.Insert(0, ServiceDescriptor.Singleton(role, provider => provider.GetRequiredService<RoomProblems>()));

        // The first condition is the default of ASP.NET Core.
        services.PostConfigure<ExceptionHandlerOptions>(options => options.SuppressDiagnosticsCallback ??= handled =>
            handled.ExceptionHandledBy == ExceptionHandledType.ExceptionHandlerService
            || handled.HttpContext.Features.Get<RequestOutcome>()?.TryOverrule() == true);
    }

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => !HasRooms ? next : app =>
    {
        var stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;
        next(app.Use(inner => http => InvokeAsync(http, inner, stopping)));
    };

    // Clients of an application with hubs rely on the problem response. One without hubs may have its own format for refusals.
    public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        if (RefusedBy(httpContext, exception) is not { } outcome || !HasHubs)
            return false;
        await EndAsync(httpContext, outcome).ConfigureAwait(false);
        return true;
    }

    public Task HandleExceptionAsync(ErrorContext errorContext, Func<ErrorContext, Task> next) =>
        RefusedBy(errorContext.HttpContext, errorContext.Exception) is { } outcome
            ? EndAsync(errorContext.HttpContext, outcome)
            : next(errorContext);

    /// <summary>Runs the rest of the pipeline, and sends a refusal that it has thrown or mistaken for a failure.</summary>
    public async Task TranslateAsync(HttpContext http, RequestDelegate next)
    {
        if (http.Features.Get<RequestOutcome>() is not { } outcome)
            http.Features.Set(outcome = new RequestOutcome(http.Response, StatusOf));
        if (outcome.Refusal is null)
            outcome.KeepHeaders();
        var original = http.Features.GetRequiredFeature<IHttpResponseBodyFeature>();
        var body = new ReplaceableBody(original, outcome);
        http.Features.Set<IHttpResponseBodyFeature>(body);
        try
        {
            await next(http).ConfigureAwait(false);
            await body.DrainAsync().ConfigureAwait(false);
            if (!body.NeedsRefusal())
                return;
        }
        catch (Exception failure) when (outcome.Note(failure))
        {
            // The refusal is sent below.
        }
        finally
        {
            http.Features.Set(original);
        }

        await EndAsync(http, outcome).ConfigureAwait(false);
    }

    private static RequestOutcome? RefusedBy(HttpContext http, Exception failure) =>
        http.Features.Get<RequestOutcome>() is { } outcome && outcome.Note(failure) ? outcome : null;

    private static bool HasFixedLength(HttpContext http) => http.Response.ContentLength is not null || HttpMethods.IsHead(http.Request.Method)
        || http.Response.StatusCode is StatusCodes.Status204NoContent or StatusCodes.Status304NotModified;

    // Only the server knows whether bytes are missing. Without an abort, it would log them as an error of the application.
    private static async Task CompleteOrAbortAsync(HttpContext http)
    {
        try
        {
            await http.Response.CompleteAsync().ConfigureAwait(false);
        }
        catch (InvalidOperationException)
        {
            http.Abort();
        }
    }

    private static async Task WriteAsync(HttpContext http, ProblemHttpResult problem)
    {
        // The application's options may know only its own types.
        var options = http.RequestServices.GetRequiredService<IOptions<JsonOptions>>().Value.SerializerOptions;
        if (new[] { problem.ProblemDetails.GetType(), typeof(string), typeof(bool) }.All(type => options.TryGetTypeInfo(type, out _)))
            await problem.ExecuteAsync(http).ConfigureAwait(false);

        // MVC's writer accepts the problem of any controller, but writes nothing for one without [ApiController].
        if (http.Response is { HasStarted: false, ContentType: null })
        {
            http.Response.StatusCode = problem.StatusCode;
            await http.Response.WriteAsJsonAsync(problem.ProblemDetails, JsonSerializerOptions.Web, problem.ContentType).ConfigureAwait(false);
        }
    }

    private async Task InvokeAsync(HttpContext http, RequestDelegate next, CancellationToken stopping)
    {
        // The connections of a hub are closed at a stop. Their clients then watch again, which they might not after an error of a stream.
        using var response = ResponseScope.Current = new ResponseScope(http.Abort, stopping)
        {
            IsExempt = () => http.GetEndpoint()?.Metadata.GetMetadata<HubMetadata>() is not null,
        };
        CommandScope.Enter();
        await TranslateAsync(http, next).ConfigureAwait(false);
    }

    private async Task EndAsync(HttpContext http, RequestOutcome outcome)
    {
        var reason = outcome.TakeRefusal();
        if (http.Response.HasStarted && outcome.IsCompleted)
            return;
        if (!http.Response.HasStarted)
        {
            Dictionary<string, object?> extensions = [];
            if (reason.Code is not null)
                extensions["code"] = reason.Code;
            extensions["mayHaveHappened"] = reason.Error != RoomError.Refused || CommandScope.Current?.ProvesNoEffect(reason) != true;
            await WriteAsync(http, TypedResults.Problem(reason.Message, statusCode: StatusOf(reason), extensions: extensions)).ConfigureAwait(false);
        }
        else if (HasFixedLength(http))
        {
            await CompleteOrAbortAsync(http).ConfigureAwait(false);
        }
        else if (http.Response.ContentType?.StartsWith("text/event-stream", StringComparison.OrdinalIgnoreCase) != true
            || http.Response.Headers.ContentEncoding is not ([] or ["identity"]))
        {
            // The format has no place for a reason, and a normal end would make the body look complete.
            http.Abort();
        }
        else if (reason.Error == RoomError.Refused)
        {
            var problem = JsonSerializer.Serialize(new { detail = reason.Message, code = reason.Code });
            await http.Response.WriteAsync($"event: refused\ndata: {problem}\n\n").ConfigureAwait(false);
        }
    }

    private int StatusOf(RoomException reason) => reason switch
    {
        { Error: not RoomError.Refused } => StatusCodes.Status503ServiceUnavailable,
        { IsInvalidInput: true, Code: InvalidInput.TooLarge } => StatusCodes.Status413PayloadTooLarge,
        { IsInvalidInput: true } => StatusCodes.Status400BadRequest,
        { IsDenial: true } => StatusCodes.Status403Forbidden,

        // An application without access rules may have a code of that name of its own, whose status is 409 like that of any other.
        { Code: RoomException.ForbiddenCode } when _rooms.Any(room => room.Type.IsAssignableTo(typeof(IRoomAccess))) => StatusCodes.Status403Forbidden,
        _ => StatusCodes.Status409Conflict,
    };
}
