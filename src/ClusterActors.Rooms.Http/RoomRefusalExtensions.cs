using ClusterActors.Rooms.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors;

/// <summary>Extension methods that choose where a room's refusal becomes an HTTP response.</summary>
public static class RoomRefusalExtensions
{
    /// <summary>Turns a room's refusal into a problem response here. Earlier middleware sees its status, and later middleware its exception.</summary>
    /// <remarks>Call it after your exception handler, request log and metrics, and before middleware that must roll back, such as a unit of work.</remarks>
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
