using ClusterActors.Protocol;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Primitives;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.RoomHubs;

/// <summary>The rule for which rooms of a type a page can name.</summary>
public sealed class RoomIds
{
    private RoomIds()
    {
    }

    /// <summary>The rooms that have a saved state, a history, an alarm or a job. Any other id is refused with the code <c>not-found</c>.</summary>
    /// <remarks>
    /// A page's call never creates a room, and the retry of one that has deleted its room gets its first reply. If the type has
    /// <see cref="IRoomAccess"/>, the code is <c>forbidden</c> instead, so that a stranger cannot find out which ids exist.
    /// </remarks>
    public static RoomIds Existing { get; } = new() { MustExist = true };

    /// <summary>The room whose id is the user's identifier. The page passes no id. An anonymous user is refused with the code <c>forbidden</c>.</summary>
    public static RoomIds Own { get; } = new() { IsOwn = true };

    /// <summary>Any valid id.</summary>
    /// <remarks>A user can then start and store an unlimited number of rooms.</remarks>
    public static RoomIds Any { get; } = new();

    /// <summary>The ids of <see cref="Only"/>; <see langword="null"/> for the other rules.</summary>
    internal IReadOnlySet<string>? Listed { get; private init; }

    internal bool MustExist { get; private init; }

    internal bool IsOwn { get; private init; }

    private Func<PageCaller, string?>? Tenant { get; init; }

    /// <summary>Returns the rule for a fixed list of rooms. Any other id is refused with the code <c>not-found</c>.</summary>
    /// <param name="ids">The ids, which are case-sensitive. Their rooms need not exist yet.</param>
    /// <exception cref="ArgumentException">The list is empty, or an id is invalid.</exception>
    public static RoomIds Only(params IEnumerable<string> ids)
    {
        var listed = ids.ToHashSet(StringComparer.Ordinal);
        foreach (var id in listed)
            RoomNames.CheckId(id);
        return listed.Count > 0 ? new() { Listed = listed } : throw new ArgumentException("RoomIds.Only needs at least one id.", nameof(ids));
    }

    /// <summary>Returns this rule for the rooms of the user's tenant. A room's id is then the tenant, a slash, and the id that the page names.</summary>
    /// <remarks>
    /// A page's id with a slash is refused with the code <c>invalid-id</c>, so no two tenants share a room, even if their names have slashes.
    /// With <see cref="Own"/>, a <c>%</c> or a <c>/</c> in the user's identifier becomes <c>%25</c> or <c>%2F</c>.
    /// A call that is retried after the user has switched to another tenant is refused with the code <c>user-changed</c>.
    /// </remarks>
    /// <param name="tenant">
    /// Returns the tenant from the user's claims, and must depend on nothing else. <see cref="PageCaller.RoomId"/> is empty here. If the result is
    /// <see langword="null"/> or empty, the request is refused with the code <c>forbidden</c>.
    /// </param>
    /// <exception cref="InvalidOperationException">The rule has a tenant already, or an id of <see cref="Only"/> has a slash.</exception>
    public RoomIds Under(Func<PageCaller, string?> tenant)
    {
        ArgumentNullException.ThrowIfNull(tenant);
        if (Tenant is not null)
            throw new InvalidOperationException("RoomIds.Under is called twice. Call it once, with a function that returns the whole prefix.");
        return Listed?.FirstOrDefault(id => id.Contains('/')) is { } nested
            ? throw new InvalidOperationException($"The id {Wording.Quote(nested)} of RoomIds.Only has a slash, which Under does not allow. Remove it.")
            : new() { Listed = Listed, MustExist = MustExist, IsOwn = IsOwn, Tenant = tenant };
    }

    /// <summary>Returns the tenant of a connection; <see langword="null"/> if it has none, or the rule needs none.</summary>
    internal string? TenantOf(HubCallerContext connection) =>
        Tenant?.Invoke(new PageCaller(connection.UserIdentifier, connection.User!, roomId: "")) is { Length: > 0 } tenant ? tenant : null;

    /// <summary>Returns the id of the room that a page means. The part after the last slash is always the page's, which keeps tenants apart.</summary>
    /// <param name="id">The page's id, or the user's identifier for <see cref="Own"/>.</param>
    /// <param name="connection">The page's connection.</param>
    internal string RoomIdOf(string id, HubCallerContext connection)
    {
        if (Tenant is null)
            return id;
        var tenant = TenantOf(connection) ?? throw RoomHub.Refusal("This room needs a user who belongs to a tenant.", RoomException.ForbiddenCode);
        if (IsOwn)
            return $"{tenant}/{id.Replace("%", "%25", StringComparison.Ordinal).Replace("/", "%2F", StringComparison.Ordinal)}";
        RoomNames.CheckId(id);
        return id.Contains('/') ? throw RoomHub.Refusal($"The room id {Wording.Quote(id)} must have no slash.", InvalidInput.Id) : $"{tenant}/{id}";
    }
}
