using System.Security.Claims;

namespace ClusterActors.RoomHubs;

/// <summary>What the server knows about a page's request. An offer's function receives it, and it is the resource of an offer's policy.</summary>
/// <param name="user">The value of <see cref="User"/>.</param>
/// <param name="principal">The value of <see cref="Principal"/>.</param>
/// <param name="roomId">The value of <see cref="RoomId"/>.</param>
public sealed class PageCaller(string? user, ClaimsPrincipal principal, string roomId)
{
    /// <summary>The connection's <c>UserIdentifier</c>, which the room reads as <c>Caller</c>; <see langword="null"/> for an anonymous user.</summary>
    public string? User { get; } = user;

    /// <summary>The claims with which the user has connected.</summary>
    public ClaimsPrincipal Principal { get; } = principal;

    /// <summary>The id of the room, with the tenant of <see cref="RoomIds.Under"/>.</summary>
    public string RoomId { get; } = roomId;
}
