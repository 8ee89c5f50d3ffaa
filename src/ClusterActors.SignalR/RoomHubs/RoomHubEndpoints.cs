using System.Diagnostics.CodeAnalysis;
using ClusterActors.SignalR.RoomHubs;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.RoomHubs;

/// <summary>Extension methods that let pages use rooms without a hub class.</summary>
public static class RoomHubEndpoints
{
    /// <summary>Maps a hub through which pages call, watch and follow the rooms that you offer. A page uses it with <c>connectRooms</c>.</summary>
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
    /// With the command-line argument <c>--room-types</c>, the first such call writes its file in any environment, and ends the process.
    /// <c>--room-types=FILE</c> chooses the call with that <paramref name="typesFile"/>.
    /// </param>
    /// <param name="configureOptions">
    /// Sets the options of the connections, as for <c>MapHub</c>. <see cref="HttpConnectionDispatcherOptions.CloseOnAuthenticationExpiration"/> is on.
    /// </param>
    /// <exception cref="InvalidOperationException">An offer or an option is invalid, or <c>AddSignalR().AddClusterActors()</c> has not been called.</exception>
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
        if (typesFile is not null)
            TypesFile.Update(typesFile, offers, services);
        var hubOptions = RoomHubOptions.ApplyTo<THub>(services);
        var hub = endpoints.MapHub<THub>(pattern, options =>
        {
            options.CloseOnAuthenticationExpiration = true;
            configureOptions?.Invoke(options);
            if (options.EnableAuthenticationRefresh)
            {
                throw new InvalidOperationException(
                    $"The room hub at {pattern} enables authentication refresh, but an open watch would keep the policies and the tenant of the "
                    + "earlier login. Remove EnableAuthenticationRefresh. A page reconnects when its login expires.");
            }
        });
        hub.Finally(endpoint => HubPolicies.Apply(endpoint, offers, services));
        return hub.WithMetadata(offers, hubOptions);
    }
}
