using System.Runtime.CompilerServices;
using ClusterActors.Actors.Worker;
using ClusterActors.SignalR.Delivery;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR;

/// <summary>Lists, counts and watches the members of a hub's groups on all workers. Inject it into the hub or any other service.</summary>
/// <remarks>Each call queries the workers that have members, and waits up to 5 seconds for them. An early call waits for the node to start.</remarks>
/// <typeparam name="THub">A hub of the fleet.</typeparam>
public interface IHubPresence<THub>
    where THub : Hub
{
    /// <summary>Returns the connection ids and users in a group, at most 1,000 per worker, and their full count.</summary>
    /// <param name="groupName">The name of the group.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<GroupMembers> GetMembersAsync(string groupName, CancellationToken cancellation = default);

    /// <summary>
    /// Returns the number of connections in a group. Those of a worker that does not reply are missing;
    /// <see cref="GetMembersAsync"/> names such workers.
    /// </summary>
    /// <param name="groupName">The name of the group.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<int> CountAsync(string groupName, CancellationToken cancellation = default);

    /// <summary>Returns whether a user has a connection to this hub.</summary>
    /// <param name="userId">The <see cref="HubCallerContext.UserIdentifier"/>.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<bool> IsOnlineAsync(string userId, CancellationToken cancellation = default);

    /// <summary>
    /// Reports who joins and leaves a group, until the node stops. The first change has the current members as joined, even if there
    /// are none. A hub method can return the result to stream it to its caller.
    /// </summary>
    /// <remarks>The members of a worker that has died or has stopped replying leave within about 15 seconds. They join again if it returns.</remarks>
    /// <param name="groupName">The name of the group.</param>
    /// <param name="cancellation">Ends the watch.</param>
    /// <exception cref="InvalidOperationException">
    /// The group has more than 1,000 members on one worker, 10,000 changes are unread, or this worker already watches 10,000 groups.
    /// </exception>
    IAsyncEnumerable<PresenceChange> WatchAsync(string groupName, CancellationToken cancellation = default);
}

/// <summary>Queries the fleet's groups under the names of one hub.</summary>
internal class HubPresence<THub>(FleetHub hub) : IHubPresence<THub>
    where THub : Hub
{
    public async Task<GroupMembers> GetMembersAsync(string groupName, CancellationToken cancellation = default)
    {
        await hub.WhenStartedAsync(cancellation).ConfigureAwait(false);
        return await hub.Groups.WhoIsInAsync(hub.Names.OfGroup(groupName)).WaitAsync(cancellation).ConfigureAwait(false);
    }

    public Task<int> CountAsync(string groupName, CancellationToken cancellation = default) => CountInAsync(HubRecipients.OfGroup(groupName), cancellation);

    public async Task<bool> IsOnlineAsync(string userId, CancellationToken cancellation = default) =>
        await CountInAsync(HubRecipients.OfUser(userId), cancellation).ConfigureAwait(false) > 0;

    public async IAsyncEnumerable<PresenceChange> WatchAsync(string groupName, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        await hub.WhenStartedAsync(cancellation).ConfigureAwait(false);
        await foreach (var change in hub.Groups.WatchAsync(hub.Names.OfGroup(groupName), cancellation).ConfigureAwait(false))
            yield return new PresenceChange { Joined = change.Joined, Left = change.Left };
    }

    private async Task<int> CountInAsync(HubRecipients group, CancellationToken cancellation)
    {
        await hub.WhenStartedAsync(cancellation).ConfigureAwait(false);
        return (await hub.Groups.CountAsync(group.NameIn(hub.Names)).WaitAsync(cancellation).ConfigureAwait(false)).Count;
    }
}
