using System.Diagnostics.CodeAnalysis;
using ClusterActors.SignalR.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace ClusterActors.SignalR.Delivery;

/// <summary>Implements SignalR's <c>Clients</c> and <c>Groups</c> with the groups and connection ids of the fleet.</summary>
internal class FleetLifetimeManager<THub>(Lazy<FleetHub> hub) : HubLifetimeManager<THub>
    where THub : Hub
{
    protected FleetHub Fleet => hub.Value;

    public override Task OnConnectedAsync(HubConnectionContext connection) => Fleet.OpenAsync(connection);

    // The worker removes a client from its groups when the socket closes.
    public override Task OnDisconnectedAsync(HubConnectionContext connection)
    {
        connection.Features.Get<HubSession>()?.Connection = null;
        return Task.CompletedTask;
    }

    public override Task SendAllAsync(string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        Fleet.SendToGroupAsync(HubRecipients.All, Fleet.Pack(methodName, args), except: null, cancellationToken);

    public override Task SendAllExceptAsync(
        string methodName, object?[] args, IReadOnlyList<string> excludedConnectionIds, CancellationToken cancellationToken = default) =>
        Fleet.SendToGroupAsync(HubRecipients.All, Fleet.Pack(methodName, args), excludedConnectionIds, cancellationToken);

    public override Task SendConnectionAsync(string connectionId, string methodName, object?[] args, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(connectionId);
        if (Fleet.FindLocal(connectionId) is not { Connection: { } connection } local)
            return Fleet.SendToConnectionAsync(connectionId, Fleet.Pack(methodName, args), cancellationToken);
        Fleet.CountMessage();
        return local.WriteAsync(connection, new InvocationMessage(methodName, args), cancellationToken);
    }

    // Local connections take the route of groups here too, so that one slow client does not hold up the others.
    public override Task SendConnectionsAsync(
        IReadOnlyList<string> connectionIds, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        Fleet.SendToConnectionsAsync([.. connectionIds.Distinct(StringComparer.Ordinal)], Fleet.Pack(methodName, args), cancellationToken);

    public override Task SendGroupAsync(string groupName, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        Fleet.SendToGroupAsync(HubRecipients.OfGroup(groupName), Fleet.Pack(methodName, args), except: null, cancellationToken);

    public override Task SendGroupExceptAsync(
        string groupName, string methodName, object?[] args, IReadOnlyList<string> excludedConnectionIds, CancellationToken cancellationToken = default) =>
        Fleet.SendToGroupAsync(HubRecipients.OfGroup(groupName), Fleet.Pack(methodName, args), excludedConnectionIds, cancellationToken);

    public override Task SendGroupsAsync(IReadOnlyList<string> groupNames, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        Fleet.SendToGroupsAsync([.. groupNames.OfType<string>().Select(HubRecipients.OfGroup)], Fleet.Pack(methodName, args), cancellationToken);

    // An anonymous caller's Context.UserIdentifier is null. As with SignalR's Redis backplane, no connection has that user.
    public override Task SendUserAsync(string userId, string methodName, object?[] args, CancellationToken cancellationToken = default) => userId is null
        ? Task.CompletedTask
        : Fleet.SendToGroupAsync(HubRecipients.OfUser(userId), Fleet.Pack(methodName, args), except: null, cancellationToken);

    public override Task SendUsersAsync(IReadOnlyList<string> userIds, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        Fleet.SendToGroupsAsync(
            [.. userIds.OfType<string>().Distinct(StringComparer.Ordinal).Select(HubRecipients.OfUser)], Fleet.Pack(methodName, args), cancellationToken);

    public override Task AddToGroupAsync(string connectionId, string groupName, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(connectionId);
        return Fleet.AddAsync(connectionId, HubRecipients.OfGroup(groupName), cancellationToken);
    }

    public override Task RemoveFromGroupAsync(string connectionId, string groupName, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(connectionId);
        return Fleet.RemoveAsync(connectionId, HubRecipients.OfGroup(groupName), cancellationToken);
    }

    public override Task<T> InvokeConnectionAsync<T>(string connectionId, string methodName, object?[] args, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(connectionId);
        Fleet.CountMessage();
        return Fleet.Results.InvokeAsync<T>(Fleet, connectionId, methodName, args, cancellationToken);
    }

    public override Task SetConnectionResultAsync(string connectionId, CompletionMessage result)
    {
        Fleet.Results.ReceiveFromClient(connectionId, result);
        return Task.CompletedTask;
    }

    public override bool TryGetReturnType(string invocationId, [NotNullWhen(true)] out Type? type) =>
        Fleet.Results.TryGetReturnType(invocationId, out type);
}
