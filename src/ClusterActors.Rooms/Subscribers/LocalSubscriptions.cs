using System.Collections.Concurrent;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Worker;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Subscribers;

/// <summary>The <see cref="IClient.State"/> of a hub's connection, whose user can differ from the one that was admitted.</summary>
internal interface IUserOfClient
{
    string? UserIdentifier { get; }
}

/// <summary>Subscribes this worker's clients to the rooms that know their subscribers, and tells those rooms who has left. Thread-safe.</summary>
/// <remarks>The room itself adds the client to its group, in order with its messages. That is why none is missed or repeated.</remarks>
internal sealed class LocalSubscriptions(RoomContext context)
{
    private sealed record Entry(Subscription Subscription, string Group, TaskCompletionSource Joined);

    private readonly ConcurrentDictionary<(RoomKey Room, IClient Client), Entry> _entries = new();
    private long _lastTicket;

    private ISubscriberGroups Groups => context.Node.Audience.Groups;

    /// <summary>Subscribes a client, unless it is subscribed. The task completes when it is in the room's group.</summary>
    /// <param name="room">The room.</param>
    /// <param name="client">The client.</param>
    /// <param name="user">The client's user.</param>
    /// <param name="envelope">Names the caller, if there is one.</param>
    public async Task SubscribeAsync(RoomKey room, IClient client, string? user, Envelope? envelope)
    {
        Groups.CheckLimits(client, RoomAudience.GroupOf(room));
        if (_entries.GetValueOrDefault((room, client)) is { Joined.Task.IsCompleted: true } && !IsInGroup(room, client))
            await UnsubscribeAsync(room, client).ConfigureAwait(false);
        var subscription = new Subscription(client.ConnectionId, user, Interlocked.Increment(ref _lastTicket))
        {
            IsServer = envelope is { NeedsRules: true, Caller.Kind: CallerKind.Server },
        };
        var created = new Entry(subscription, RoomAudience.GroupOf(room), new(TaskCreationOptions.RunContinuationsAsynchronously));
        var entry = _entries.GetOrAdd((room, client), created);
        if (ReferenceEquals(entry, created))
        {
            var join = JoinAsync(room, client, entry, envelope);
            await join.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            entry.Joined.SetFromTask(join);
        }

        await entry.Joined.Task.ConfigureAwait(false);
    }

    /// <summary>Tells a room that a client has left, if it was subscribed. It never throws.</summary>
    public Task UnsubscribeAsync(RoomKey room, IClient client) =>
        _entries.TryGetValue((room, client), out var entry) ? RemoveAsync(room, client, entry) : Task.CompletedTask;

    /// <summary>Tells the rooms of the clients that have disconnected or were removed from their group. It never throws.</summary>
    public Task RemoveDisconnectedAsync() => Task.WhenAll(
        from each in _entries
        where Groups.IsGone(each.Key.Client) || (each.Value.Joined.Task.IsCompleted && !Groups.Contains(each.Key.Client, each.Value.Group))
        select RemoveAsync(each.Key.Room, each.Key.Client, each.Value));

    /// <summary>Ends a subscription in its room. A failure is only counted, because the room's next <see cref="SubscriberCheck"/> repeats it.</summary>
    public async Task EndAsync(RoomKey room, Subscription subscription) =>
        await context.Caller.SendAsync(room, new UnsubscribeRequest(subscription)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task RemoveAsync(RoomKey room, IClient client, Entry entry)
    {
        if (!_entries.TryRemove(KeyValuePair.Create((room, client), entry)))
            return;
        await entry.Joined.Task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await EndAsync(room, entry.Subscription).ConfigureAwait(false);
    }

    private bool IsInGroup(RoomKey room, IClient client) => Groups.Contains(client, RoomAudience.GroupOf(room));

    private async Task JoinAsync(RoomKey room, IClient client, Entry entry, Envelope? envelope)
    {
        try
        {
            await context.Caller.SendAsync(room, new SubscribeRequest(entry.Subscription).In(envelope)).ConfigureAwait(false);
            if (!IsInGroup(room, client) && !Groups.IsGone(client) && ReferenceEquals(_entries.GetValueOrDefault((room, client)), entry))
                throw new RoomException(
                    RoomError.Unavailable, $"The room {room} could not add the client to its group. Subscribe again.")
                {
                    MayHaveHappened = true,
                };
        }
        catch (RoomException failure)
        {
            if (_entries.TryRemove(KeyValuePair.Create((room, client), entry)) && failure.MayHaveHappened)
                _ = EndAsync(room, entry.Subscription);
            throw;
        }
    }
}
