using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR;

/// <summary>Keeps a command from running for another user than the one who has given it.</summary>
/// <remarks>
/// <list type="number">
/// <item>The client opens the stream <see cref="Method"/> on each connection. No hub has that method, so an older server replies with an error.</item>
/// <item><see cref="RoomProtocol"/> writes the user's tag in place of that error. The stream then lasts as long as the connection.</item>
/// <item>The client appends <c>-user-TAG</c> to the page in the keys of that user's commands.</item>
/// <item><see cref="RoomRefusals"/> refuses a command whose tag is not that of the connection, before the hub method can choose a room.</item>
/// </list>
/// The client of a <see cref="RoomHub"/> gets the tag from the hello instead.
/// </remarks>
internal static partial class CommandUsers
{
    /// <summary>A user with its tag. A connection keeps it, so that its commands need no hash.</summary>
    public sealed class TaggedUser(string user)
    {
        public string User => user;

        public string Tag { get; } = TagOf(user);
    }

    public const string Method = "ClusterActors.User";

    /// <summary>Returns the user of a connection for <see cref="TagOf"/>. The same user in another tenant would reach other rooms, so it differs.</summary>
    public static string UserOf(HubCallerContext connection) => connection.UserIdentifier + connection.Features.Get<RoomOffers>()?.TenantsOf(connection);

    /// <summary>Returns the tag of a user. All instances must agree on it, so it must never change.</summary>
    public static string TagOf(string? user) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(user ?? "")), 0, 8);

    /// <summary>Checks the key of a command against its connection's user. The user that the client was told of saves a hash.</summary>
    /// <exception cref="RoomException">The key of a command names another user.</exception>
    public static void Check(string key, string user, TaggedUser? announced)
    {
        if (!TaggedKey().IsMatch(key))
            return;
        var tag = announced?.User == user ? announced.Tag : TagOf(user);
        if (!key.AsSpan(0, key.IndexOf(',', StringComparison.Ordinal)).EndsWith(tag))
            throw new RoomException(RoomError.Refused, "The login has changed since the command was given.") { Code = "user-changed" };
    }

    [GeneratedRegex(@"^command\([0-9a-f]{32}-user-[0-9a-f]{16},")]
    private static partial Regex TaggedKey();
}
