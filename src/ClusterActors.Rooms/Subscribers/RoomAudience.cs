using System.Security.Cryptography;
using System.Text;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Messages;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Subscribers;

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

    public async Task AddAsync(RoomKey room, string connectionId) => await Groups.AddAsync(connectionId, GroupOf(room)).ConfigureAwait(false);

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

    public Task SubscribeAsync(RoomKey room, IClient client) => Groups.AddAsync(client, GroupOf(room), most: 0);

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
