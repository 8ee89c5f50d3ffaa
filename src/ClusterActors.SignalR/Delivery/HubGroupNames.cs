using System.Runtime.InteropServices;
using System.Security.Cryptography;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.SignalR.Delivery;

/// <summary>Maps the recipients of one hub to groups of the fleet. SignalR allows any string as the name of a group or user.</summary>
/// <param name="path">The hub's path. It contains no space, so the names of two hubs never collide.</param>
internal sealed class HubGroupNames(string path)
{
    private readonly string _groupPrefix = $"$hubs{path} group ";
    private readonly string _userPrefix = $"$hubs{path} user ";

    /// <summary>The group of all connections.</summary>
    public string All { get; } = Fit($"$hubs{path}");

    /// <summary>Returns the group of the pages that are present in a room, through any hub. No hub's own group can have that name.</summary>
    /// <param name="room">The room's <see cref="Rooms.IRoomRef.Group"/>.</param>
    public static string OfPresence(string room) => Fit($"$hubs presence {room}");

    public string OfGroup(string groupName) => Fit(_groupPrefix + (groupName ?? throw new ArgumentNullException(nameof(groupName))));

    public string OfUser(string userId) => Fit(_userPrefix + (userId ?? throw new ArgumentNullException(nameof(userId))));

    // Half a surrogate pair has no UTF-8 form, so names with surrogates are hashed as UTF-16.
    private static string Fit(string name) => CommandRequest.IsName(name) && !name.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF')
        ? name
        : $"$hubs#{Convert.ToHexStringLower(SHA256.HashData(MemoryMarshal.AsBytes(name.AsSpan())))}";
}

/// <summary>All connections of a hub, one of its groups or one of its users. It can be named before the hub's path is known.</summary>
internal readonly record struct HubRecipients(string? Group, string? User)
{
    public static HubRecipients All => default;

    public static HubRecipients OfGroup(string groupName) => new(groupName ?? throw new ArgumentNullException(nameof(groupName)), null);

    public static HubRecipients OfUser(string userId) => new(null, userId ?? throw new ArgumentNullException(nameof(userId)));

    public string NameIn(HubGroupNames names) => Group is not null ? names.OfGroup(Group) : User is not null ? names.OfUser(User) : names.All;
}
