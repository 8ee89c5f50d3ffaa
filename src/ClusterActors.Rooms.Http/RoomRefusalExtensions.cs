using ClusterActors.Rooms.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors;

/// <summary>Extension methods that choose where a room's refusal becomes an HTTP response.</summary>
public static class RoomRefusalExtensions
{
    /// <summary>Turns a room's refusal into a problem response here. Earlier middleware sees its status, and later middleware its exception.</summary>
    /// <remarks>
    /// Call it after your exception handler, request log and metrics, and before middleware that must roll back, such as a unit of work.
    /// <para>
    /// With or without this method, the refusal replaces the reply of middleware that catches it and replies 500. Any other reply is sent
    /// unchanged. With hubs, <c>UseExceptionHandler</c> sends the refusal without asking your handlers.
    /// </para>
    /// <para>
    /// The response loses the endpoint's cookies and headers, except those set in <c>OnStarting</c>. A refusal inside another exception, as from
    /// <c>.Result</c>, is a failure. A refusal after <c>Response.BodyWriter.Complete()</c> aborts a response without a <c>Content-Length</c>, so use
    /// <c>Response.CompleteAsync()</c>.
    /// </para>
    /// </remarks>
    /// <param name="app">The application.</param>
    /// <returns>The application.</returns>
    /// <exception cref="InvalidOperationException">The application has not called <c>AddClusterActors</c>.</exception>
    public static IApplicationBuilder UseRoomRefusals(this IApplicationBuilder app)
    {
        ArgumentNullException.ThrowIfNull(app);
        var problems = app.ApplicationServices.GetService<RoomProblems>() ?? throw new InvalidOperationException(
            "UseRoomRefusals needs the services of ClusterActors. Call AddSignalR().AddClusterActors() or Services.AddClusterActors() first.");
        return problems.HasRooms ? app.Use(next => http => problems.TranslateAsync(http, next)) : app;
    }
}
