using System.Security.Cryptography;
using System.Text;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Messages;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Turns;

namespace ClusterActors.Rooms.Subscribers;

/// <summary>Connects rooms with their subscribed clients. Thread-safe.</summary>
internal interface IRoomAudience
{
    /// <summary>The maximum size of a message.</summary>
    int MaxBytes { get; }

    /// <summary>Sends a message to the subscribers, and waits while other workers lag.</summary>
    /// <returns>False if the node has stopped.</returns>
    ValueTask<bool> PublishAsync(RoomKey room, Publication message);

    /// <summary>Adds a client of any worker to a room's group, in order with the messages from this worker.</summary>
    Task AddAsync(RoomKey room, string connectionId);

    /// <summary>Removes a client of any worker from a room's group, in order with the messages from this worker.</summary>
    void Remove(RoomKey room, string connectionId);

    /// <summary>Waits until the other workers have the messages that were sent so far.</summary>
    Task FlushAsync() => Task.CompletedTask;

    /// <summary>Returns the subscriptions whose client is certainly not in the room's group, and whether all their workers have replied.</summary>
    Task<(IReadOnlyList<Subscription> Gone, bool IsComplete)> FindGoneAsync(RoomKey room, IReadOnlyList<Subscription> subscriptions);

    /// <summary>Counts or lists the subscribers on all workers. The task never fails.</summary>
    Task<GroupMembers> MembersAsync(RoomKey room, bool isCountOnly) => Task.FromResult(GroupMembers.None);

    /// <summary>Subscribes a client, and waits until the other workers know of it.</summary>
    Task SubscribeAsync(RoomKey room, IClient client);

    void Unsubscribe(RoomKey room, IClient client);

    /// <summary>The groups of this worker's clients.</summary>
    ISubscriberGroups Groups { get; }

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

    // Less than the time for which a survey waits.
    private static readonly TimeSpan MembersTimeout = TimeSpan.FromSeconds(2);

    public int MaxBytes => maxBytes;

    public ISubscriberGroups Groups => groups ?? throw new InvalidOperationException("This node has no worker, so it has no clients.");

    /// <summary>Returns the name of a room's group. An address that is too long for a group name is hashed.</summary>
    public static string GroupOf(RoomKey room)
    {
        var name = $"{Prefix}{room.Type}/{room.Id}";
        return CommandRequest.IsName(name) ? name : $"{Prefix}#{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)))}";
    }

    public ValueTask<bool> PublishAsync(RoomKey room, Publication message) => message switch
    {
        { Recipient: { } recipient } => Groups.SendToMemberAsync(GroupOf(room), recipient, message.Kind, message.Payload),
        { Readers: { } readers } => SendToEachAsync(GroupOf(room), readers, message),
        _ => host.SendToGroupAsync(GroupOf(room), message.Kind, message.Payload),
    };

    public async Task AddAsync(RoomKey room, string connectionId) => await host.Groups.AddAsync(connectionId, GroupOf(room)).ConfigureAwait(false);

    public void Remove(RoomKey room, string connectionId) => _ = host.Groups.RemoveAsync(connectionId, GroupOf(room));

    public Task FlushAsync() => Groups.FlushAsync();

    public async Task<(IReadOnlyList<Subscription> Gone, bool IsComplete)> FindGoneAsync(RoomKey room, IReadOnlyList<Subscription> subscriptions)
    {
        var byNode = subscriptions.ToLookup(each => ConnectionIds.TryGetNode(each.ConnectionId, out var node) ? node : "");
        var members = await Groups.MembersOnAsync(GroupOf(room), [.. byNode.Select(each => each.Key)]).ConfigureAwait(false);
        var present = members.Connections.Select(member => member.ConnectionId).ToHashSet(StringComparer.Ordinal);

        // A list that was cut short proves nothing.
        var answered = byNode.Where(node => present.Count == members.Count && !members.Unanswered.Contains(node.Key));
        return ([.. answered.SelectMany(node => node).Where(each => !present.Contains(each.ConnectionId))], members.Unanswered.Count == 0);
    }

    public Task<GroupMembers> MembersAsync(RoomKey room, bool isCountOnly) => groups is null
        ? Task.FromResult(GroupMembers.None)
        : isCountOnly ? host.Groups.CountAsync(GroupOf(room), MembersTimeout) : host.Groups.WhoIsInAsync(GroupOf(room), MembersTimeout);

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

    private async ValueTask<bool> SendToEachAsync(string group, IReadOnlyList<string> connections, Publication message)
    {
        foreach (var connection in connections)
        {
            if (!await Groups.SendToMemberAsync(group, connection, message.Kind, message.Payload).ConfigureAwait(false))
                return false;
        }

        return true;
    }
}
