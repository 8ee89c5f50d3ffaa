using System.Security.Cryptography;
using System.Text;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Messages;
using ClusterActors.Rooms;

namespace ClusterActors.Actors.Rooms;

/// <summary>Connects rooms with their subscribed clients. Thread-safe.</summary>
internal interface IRoomAudience
{
    /// <summary>The maximum size of a message.</summary>
    int MaxBytes { get; }

    /// <summary>Sends a message to the subscribers, and waits while other workers lag.</summary>
    /// <returns>False if the node has stopped.</returns>
    ValueTask<bool> PublishAsync(RoomKey room, MessageKind kind, byte[] payload);

    /// <summary>Subscribes a client, and waits until the other workers know of it.</summary>
    Task SubscribeAsync(RoomKey room, IClient client);

    void Unsubscribe(RoomKey room, IClient client);

    /// <summary>Lists the rooms that have subscribers on this worker, except for those whose group has a hashed name.</summary>
    Task<IReadOnlyList<RoomKey>> ListSubscribedAsync();

    /// <summary>Notifies the subscribers on all workers that they may have missed a message of a certain age.</summary>
    Task ReportGapAsync(RoomKey room, TimeSpan age);
}

/// <summary>Keeps the subscribers of each room in a group.</summary>
/// <param name="host">The worker.</param>
/// <param name="groups">Its groups; <see langword="null"/> on a node without a worker, where no room runs.</param>
/// <param name="maxBytes">The maximum size of a message.</param>
internal sealed class RoomAudience(IBusinessHost host, ISubscriberGroups? groups, int maxBytes) : IRoomAudience
{
    private const string Prefix = "$rooms/";

    public int MaxBytes => maxBytes;

    /// <summary>Returns the name of a room's group. An address that is too long for a group name is hashed.</summary>
    public static string GroupOf(RoomKey room)
    {
        var name = $"{Prefix}{room.Type}/{room.Id}";
        return CommandRequest.IsName(name) ? name : $"{Prefix}#{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)))}";
    }

    public ValueTask<bool> PublishAsync(RoomKey room, MessageKind kind, byte[] payload) => host.SendToGroupAsync(GroupOf(room), kind, payload);

    public Task SubscribeAsync(RoomKey room, IClient client) => host.Groups.AddAsync(client, GroupOf(room), most: 0);

    public void Unsubscribe(RoomKey room, IClient client) => host.Groups.Remove(client, GroupOf(room));

    public async Task<IReadOnlyList<RoomKey>> ListSubscribedAsync() =>
    [
        .. (await groups!.ListLocalAsync(Prefix).ConfigureAwait(false))
            .Select(group => group[Prefix.Length..].Split('/', 2))
            .Where(parts => parts.Length == 2)
            .Select(parts => new RoomKey(parts[0], parts[1])),
    ];

    public Task ReportGapAsync(RoomKey room, TimeSpan age) => groups!.ReportGapAsync(GroupOf(room), age);
}
