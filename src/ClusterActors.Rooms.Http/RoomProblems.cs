using System.Text.Json;
using ClusterActors.Actors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Watching;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace ClusterActors.Rooms.Http;

/// <summary>Turns a room's refusal into a problem response (RFC 9457), and ends the watches in responses when the application stops.</summary>
/// <remarks>
/// It does that where the exception would otherwise become the status 500: in <c>UseExceptionHandler</c>, in the developer exception page,
/// or outside all middleware. Until then, the application's code sees the exception.
/// </remarks>
internal sealed class RoomProblems(IServiceProvider services) : IStartupFilter, IExceptionHandler, IDeveloperPageExceptionFilter
{
    private readonly RoomClass[] _rooms = [.. services.GetServices<RoomClass>()];

    /// <summary>Registers it before the application's filters and handlers, once.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(RoomProblems)))
            return;
        services.AddSingleton<RoomProblems>();
        foreach (var role in new[] { typeof(IStartupFilter), typeof(IExceptionHandler), typeof(IDeveloperPageExceptionFilter) })
            services.Insert(0, ServiceDescriptor.Singleton(role, provider => provider.GetRequiredService<RoomProblems>()));
    }

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => _rooms.Length == 0 ? next : app =>
    {
        var stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;
        next(app.Use(inner => http => InvokeAsync(http, inner, stopping)));
    };

    public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        if (ReasonOf(exception) is not { } reason)
            return false;
        await EndAsync(httpContext, reason).ConfigureAwait(false);
        return true;
    }

    public Task HandleExceptionAsync(ErrorContext errorContext, Func<ErrorContext, Task> next) =>
        ReasonOf(errorContext.Exception) is { } reason ? EndAsync(errorContext.HttpContext, reason) : next(errorContext);

    // The application's options may know only its own types.
    private static Task WriteAsync(HttpContext http, ProblemHttpResult problem)
    {
        var options = http.RequestServices.GetRequiredService<IOptions<JsonOptions>>().Value.SerializerOptions;
        if (new[] { problem.ProblemDetails.GetType(), typeof(string), typeof(bool) }.All(type => options.TryGetTypeInfo(type, out _)))
            return problem.ExecuteAsync(http);
        http.Response.StatusCode = problem.StatusCode;
        return http.Response.WriteAsJsonAsync(problem.ProblemDetails, JsonSerializerOptions.Web, problem.ContentType);
    }

    private RoomException? ReasonOf(Exception failure) => failure switch
    {
        _ when _rooms.Length == 0 => null,
        RoomException { Error: RoomError.Unavailable } stopped when ResponseScope.Current is { HasStopped: true } => stopped,
        _ => ClientRefusal.Of(failure),
    };

    private async Task InvokeAsync(HttpContext http, RequestDelegate next, CancellationToken stopping)
    {
        // The connections of a hub are closed at a stop. Their clients then watch again, which they might not after an error of a stream.
        using var response = ResponseScope.Current = new ResponseScope(http.Abort, stopping)
        {
            IsExempt = () => http.GetEndpoint()?.Metadata.GetMetadata<HubMetadata>() is not null,
        };
        CommandScope.Enter();
        try
        {
            await next(http).ConfigureAwait(false);
        }
        catch (Exception failure) when (ReasonOf(failure) is { } reason)
        {
            // As after any exception, the cookies and the cache headers of a success are dropped.
            if (!http.Response.HasStarted)
                http.Response.Clear();
            await EndAsync(http, reason).ConfigureAwait(false);
        }
    }

    private async Task EndAsync(HttpContext http, RoomException reason)
    {
        if (!http.Response.HasStarted)
        {
            Dictionary<string, object?> extensions = [];
            if (reason.Code is not null)
                extensions["code"] = reason.Code;
            extensions["mayHaveHappened"] = reason.Error != RoomError.Refused || CommandScope.Current?.ProvesNoEffect(reason) != true;
            await WriteAsync(http, TypedResults.Problem(reason.Message, statusCode: StatusOf(reason), extensions: extensions)).ConfigureAwait(false);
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
