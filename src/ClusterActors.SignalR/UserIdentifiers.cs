using System.Security.Claims;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterActors.SignalR;

/// <summary>Extension methods that name a user outside a hub exactly as <see cref="HubCallerContext.UserIdentifier"/> does inside one.</summary>
/// <remarks>
/// They ask the application's <see cref="IUserIdProvider"/>. By default, that reads the claim <see cref="ClaimTypes.NameIdentifier"/>.
/// A name that is made of the connection id does not count here, because there is no hub connection.
/// </remarks>
public static class UserIdentifiers
{
    /// <summary>Shows a user and a request to an <see cref="IUserIdProvider"/>, which takes only a hub's connection.</summary>
    private sealed class Visit(ClaimsPrincipal user, HttpContext? http)
        : HubConnectionContext(new DefaultConnectionContext(), new(), NullLoggerFactory.Instance), IHttpContextFeature
    {
        public override ClaimsPrincipal User => user;

        public HttpContext? HttpContext { get; set; } = http;
    }

    /// <summary>Returns the user of a request, for example for <see cref="Rooms.IRoomRef.As"/>; <see langword="null"/> for an anonymous one.</summary>
    /// <example><c>rooms.Get&lt;CartRoom&gt;(id).As(http.GetUserIdentifier())</c></example>
    /// <param name="http">The request.</param>
    /// <exception cref="Rooms.RoomException">The user is signed in and has no identifier. It is a refusal with the code <c>forbidden</c>.</exception>
    public static string? GetUserIdentifier(this HttpContext http)
    {
        ArgumentNullException.ThrowIfNull(http);
        var name = Ask(http.RequestServices.GetService<IUserIdProvider>() ?? new DefaultUserIdProvider(), http.User, http);
        return UnnamedUser.Of(http.User, name, http.RequestServices) is { } unnamed ? throw unnamed.Refuse() : name;
    }

    /// <summary>Returns the name of a user where there is no request, as in a Blazor component; <see langword="null"/> for an anonymous one.</summary>
    /// <param name="provider">The application's provider. It gets no <see cref="HttpContext"/>.</param>
    /// <param name="user">The user.</param>
    /// <exception cref="InvalidOperationException">The user is signed in and has no identifier.</exception>
    public static string? GetUserIdentifier(this IUserIdProvider provider, ClaimsPrincipal user)
    {
        ArgumentNullException.ThrowIfNull(provider);
        ArgumentNullException.ThrowIfNull(user);
        return Ask(provider, user, http: null) ?? (UnnamedUser.IsSignedIn(user) ? throw new InvalidOperationException(UnnamedUser.ProblemOf(user)) : null);
    }

    // Each visit has a made-up connection id. A name that depends on it, or on chance, would give each request other keys and rights.
    private static string? Ask(IUserIdProvider provider, ClaimsPrincipal user, HttpContext? http) =>
        Ask(provider, new Visit(user, http)) is { } name && name == Ask(provider, new Visit(user, http)) ? name : null;

    private static string? Ask(IUserIdProvider provider, Visit visit)
    {
        visit.Features.Set<IHttpContextFeature>(visit);
        return provider.GetUserId(visit);
    }
}
