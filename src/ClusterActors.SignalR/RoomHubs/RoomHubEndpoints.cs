using System.Diagnostics.CodeAnalysis;
using ClusterActors.SignalR.RoomHubs;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterActors.RoomHubs;

/// <summary>Extension methods that let pages use rooms without a hub class.</summary>
public static class RoomHubEndpoints
{
    /// <summary>Maps a hub through which pages call, watch and follow the rooms that you offer. A page uses it with <c>roomsOf</c>.</summary>
    /// <remarks>
    /// Unless you add <c>AllowAnonymous()</c>, a user must meet the default policy and all that <c>MapHub</c> would demand, including the
    /// fallback policy. Those two are read at the start. A room's caller is always the connection's <c>UserIdentifier</c>.
    /// <para>Paths with the same hub class share their clients and groups. For a second path, derive an empty class from <see cref="RoomHub"/>.</para>
    /// </remarks>
    /// <param name="endpoints">The application, or a route group.</param>
    /// <param name="pattern">The path of the hub.</param>
    /// <param name="offer">Lists all that a page can reach.</param>
    /// <param name="typesFile">
    /// The file for the TypeScript types of the offers, relative to the content root. It is written in the Development environment, if it differs.
    /// </param>
    /// <param name="configureOptions">
    /// Sets the options of the connections, as for <c>MapHub</c>. <see cref="HttpConnectionDispatcherOptions.CloseOnAuthenticationExpiration"/> is on.
    /// </param>
    /// <exception cref="InvalidOperationException">An offer is invalid, or <c>AddSignalR().AddClusterActors()</c> has not been called.</exception>
    public static HubEndpointConventionBuilder MapRoomHub(
        this IEndpointRouteBuilder endpoints,
        [StringSyntax("Route")] string pattern,
        Action<RoomOffers> offer,
        string? typesFile = null,
        Action<HttpConnectionDispatcherOptions>? configureOptions = null) =>
        endpoints.MapRoomHub<RoomHub>(pattern, offer, typesFile, configureOptions);

    /// <summary>Maps a hub that offers rooms to pages, and has methods of its own on the same connection.</summary>
    /// <typeparam name="THub">Your hub.</typeparam>
    /// <inheritdoc cref="MapRoomHub"/>
    public static HubEndpointConventionBuilder MapRoomHub<THub>(
        this IEndpointRouteBuilder endpoints,
        [StringSyntax("Route")] string pattern,
        Action<RoomOffers> offer,
        string? typesFile = null,
        Action<HttpConnectionDispatcherOptions>? configureOptions = null)
        where THub : RoomHub
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(offer);
        var services = endpoints.ServiceProvider;
        var offers = new RoomOffers(services);
        offer(offers);
        offers.CheckComplete();
        if (typesFile is not null && services.GetRequiredService<IHostEnvironment>() is var host && host.IsDevelopment())
            WriteTypes(Path.GetFullPath(typesFile, host.ContentRootPath), offers.ToTypeScript(), services.GetRequiredService<ILogger<RoomHub>>());
        var hub = endpoints.MapHub<THub>(pattern, options =>
        {
            options.CloseOnAuthenticationExpiration = true;
            configureOptions?.Invoke(options);
        });
        hub.Finally(endpoint => HubPolicies.Apply(endpoint, offers, services));
        return hub.WithMetadata(offers);
    }

    private static void WriteTypes(string path, string types, ILogger log)
    {
        try
        {
            // Git may have changed the line endings.
            var existing = File.Exists(path) ? File.ReadAllText(path).ReplaceLineEndings("\n") : "";
            if (existing == types)
                return;
            if (existing.Length > 0 && !existing.Contains(TypeScriptPrinter.Header, StringComparison.Ordinal))
                throw new InvalidOperationException($"MapRoomHub has not generated the file {path}, and does not replace it. Pass another typesFile.");

            // Several instances can start together, and none may see half a file.
            var draft = $"{path}.{Guid.NewGuid():N}.tmp";
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            try
            {
                File.WriteAllText(draft, types);
                File.Move(draft, path, overwrite: true);
            }
            finally
            {
                File.Delete(draft);
            }

            log.LogInformation("Wrote the types of the offered rooms to {Path}", path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.LogWarning("Cannot write the types of the offered rooms to {Path}, so that file may be out of date: {Reason}", path, failure.Message);
        }
    }
}
