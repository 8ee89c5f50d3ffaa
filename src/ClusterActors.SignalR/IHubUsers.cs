using ClusterActors.Actors.Worker;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;
using ClusterActors.SignalR.Delivery;
using ClusterActors.Worker.Exchange;
using ClusterActors.Worker.Groups;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR;

/// <summary>
/// Disconnects a user from a hub, or changes the user's groups, on all instances. Inject it into the hub or any other service.
/// </summary>
/// <remarks>
/// A call affects the connections that the user has to this hub at that moment. A user without connections is not an error. If an
/// instance does not reply, the call takes effect on the others and then throws. You can repeat it. An early call waits for the node to start.
/// After an instance has crashed, calls throw until it returns, or for about a minute.
/// </remarks>
/// <typeparam name="THub">A hub of the fleet.</typeparam>
public interface IHubUsers<THub>
    where THub : Hub
{
    /// <summary>Closes a user's connections. Their clients receive the reason, and do not reconnect automatically.</summary>
    /// <param name="user">The <see cref="HubCallerContext.UserIdentifier"/>.</param>
    /// <param name="reason">A text for the client, of 1 to 123 bytes of UTF-8 without control characters.</param>
    /// <param name="cancellation">Ends the wait. The call may still take effect.</param>
    /// <exception cref="ArgumentException">The reason is invalid.</exception>
    /// <exception cref="TimeoutException">An instance that may have connections of the user has not replied.</exception>
    /// <exception cref="InvalidOperationException">This node has stopped.</exception>
    Task DisconnectAsync(string user, string reason, CancellationToken cancellation = default);

    /// <summary>Adds a user's connections to a group. They receive every message that is sent to it after the task has completed.</summary>
    /// <param name="user">The <see cref="HubCallerContext.UserIdentifier"/>.</param>
    /// <param name="group">The name of the group.</param>
    /// <param name="cancellation">Ends the wait. The call may still take effect.</param>
    /// <exception cref="TimeoutException">An instance that may have connections of the user has not replied.</exception>
    /// <exception cref="InvalidOperationException">
    /// A limit on groups is reached, the user has more than 1,000 connections on one instance, or this node has stopped.
    /// </exception>
    Task AddToGroupAsync(string user, string group, CancellationToken cancellation = default);

    /// <summary>Removes a user's connections from a group. They receive no message that is sent to it after the task has completed.</summary>
    /// <param name="user">The <see cref="HubCallerContext.UserIdentifier"/>.</param>
    /// <param name="group">The name of the group.</param>
    /// <param name="cancellation">Ends the wait. The call may still take effect.</param>
    /// <exception cref="TimeoutException">An instance that may have connections of the user has not replied.</exception>
    /// <exception cref="InvalidOperationException">The user has more than 1,000 connections on one instance, or this node has stopped.</exception>
    Task RemoveFromGroupAsync(string user, string group, CancellationToken cancellation = default);
}

/// <summary>Finds a user's connections in the hub's group of that user.</summary>
internal class HubUsers<THub>(FleetHub hub) : IHubUsers<THub>
    where THub : Hub
{
    public async Task DisconnectAsync(string user, string reason, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(user);
        ArgumentNullException.ThrowIfNull(reason);
        if (!ServerCommand.Disconnect.IsReason(reason))
        {
            throw new ArgumentException(
                $"The reason {Wording.Quote(reason)} must have 1 to {ServerCommand.Disconnect.MaxReasonBytes} bytes of UTF-8 without control characters.",
                nameof(reason));
        }

        cancellation.ThrowIfCancellationRequested();
        await hub.WhenStartedAsync(cancellation).ConfigureAwait(false);
        var unconfirmed = await hub.Groups.CloseAsync(GroupName.OfGroup(hub.Names.OfUser(user)), "", reason, cancellation)
            .WaitAsync(cancellation).ConfigureAwait(false);
        CheckConfirmed(user, unconfirmed ?? throw Stopped());
    }

    public Task AddToGroupAsync(string user, string group, CancellationToken cancellation = default) =>
        ChangeAsync(user, group, hub.AddNowAsync, cancellation);

    public Task RemoveFromGroupAsync(string user, string group, CancellationToken cancellation = default) =>
        ChangeAsync(user, group, hub.RemoveNowAsync, cancellation);

    private static InvalidOperationException Stopped() => new("This node has stopped, so it cannot reach the connections of a user.");

    private async Task ChangeAsync(string user, string group, Func<string, HubRecipients, CancellationToken, Task> change, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(user);
        ArgumentNullException.ThrowIfNull(group);
        cancellation.ThrowIfCancellationRequested();
        await hub.WhenStartedAsync(cancellation).ConfigureAwait(false);
        var (groups, name) = (hub.Groups, hub.Names.OfUser(user));
        var listing = groups.WhoIsInAsync(name);
        await Task.WhenAny(listing, groups.Budget.Closed).WaitAsync(cancellation).ConfigureAwait(false);
        var members = listing.IsCompleted ? await listing.ConfigureAwait(false) : throw Stopped();

        await Task.WhenAll(members.Connections.Select(ChangeOneAsync)).ConfigureAwait(false);
        CheckConfirmed(user, members.Unanswered);

        // A change counts a connection as closed if its worker was lost in the meantime.
        CheckConfirmed(user, await groups.ConfirmAsync(new GroupMessage(name, true, default)).WaitAsync(cancellation).ConfigureAwait(false));
        if (members.Count > members.Connections.Count)
        {
            throw new InvalidOperationException(
                $"Only {members.Connections.Count} of the {members.Count} connections of the user {Wording.Quote(user)} to the hub {hub.Path} were changed, "
                    + "because an instance lists at most 1,000. Change the groups of such a user's connections by their ids.");
        }

        // One connection at its limit of groups must not keep the others from changing.
        async Task ChangeOneAsync(GroupMember member) => await change(member.ConnectionId, HubRecipients.OfGroup(group), cancellation).ConfigureAwait(false);
    }

    private void CheckConfirmed(string user, IReadOnlyList<string> unconfirmed)
    {
        if (unconfirmed.Count == 0)
            return;
        if (hub.Groups.Budget.Closed.IsCompleted)
            throw Stopped();
        var nodes = unconfirmed is [WorkerLinks.UnknownWorkers] ? "any other instance, because no manager has listed them" : string.Join(", ", unconfirmed);
        throw new TimeoutException(
            $"There is no reply from {nodes}. Any connections that the user {Wording.Quote(user)} has there to the hub {hub.Path} may be unchanged. "
                + "The call has taken effect everywhere else, and you can repeat it.");
    }
}
