using System.Security.Claims;
using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Access;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR;

/// <summary>A signed-in user without an identifier. Rooms would take all such users for one anonymous caller, so they are refused.</summary>
internal sealed class UnnamedUser(ClaimsPrincipal user, ILogger log) : IUnnamedCaller
{
    private volatile bool _isLogged;

    /// <summary>Returns <see langword="null"/> for a user who has an identifier or is not signed in.</summary>
    public static UnnamedUser? Of(ClaimsPrincipal? user, string? identifier, IServiceProvider services) =>
        user is not null && identifier is null && IsSignedIn(user) ? new UnnamedUser(user, GuardedLogger.Of<HubHandler>(services)) : null;

    public static bool IsSignedIn(ClaimsPrincipal user) => user.Identities.Any(identity => identity.IsAuthenticated);

    public static string ProblemOf(ClaimsPrincipal user) =>
        "A signed-in user has no user identifier, so rooms cannot tell that user from others. Give the login the claim ClaimTypes.NameIdentifier, or "
        + $"register an {nameof(IUserIdProvider)} that returns a lasting and unique one of its claims, such as \"sub\". "
        + $"The login has the claims [{string.Join(", ", user.Claims.Select(claim => claim.Type).Distinct())}].";

    /// <summary>If a connection has such a user, makes <see cref="IRoomRef.As"/> refuse it in the code that the calling method goes on to run.</summary>
    public static void Enter(HubCallerContext connection)
    {
        if (connection.UserIdentifier is null && connection.Features.Get<UnnamedUser>() is { } unnamed)
            IUnnamedCaller.Current = unnamed;
    }

    /// <summary>Returns the refusal for the client. The first one also logs the remedy.</summary>
    public RoomException Refuse()
    {
        if (!_isLogged)
        {
            _isLogged = true;
            log.LogError("A request is refused. {Problem}", ProblemOf(user));
        }

        return new RoomException(RoomError.Refused, "Your login has no user identifier. The server's log has the remedy.")
        {
            Code = RoomException.ForbiddenCode,
            IsDenial = true,
        };
    }
}
