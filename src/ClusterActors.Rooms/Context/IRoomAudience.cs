using ClusterActors.Actors.Worker;
using ClusterActors.Core.Worker;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Context;

/// <summary>A message for a room's subscribers, or a change of its group that must keep its place among them.</summary>
/// <param name="Kind">Text or binary.</param>
/// <param name="Payload">The message.</param>
/// <param name="Recipient">The connection of the one subscriber that it is for; <see langword="null"/> for all.</param>
/// <param name="Joins">Whether the recipient joins the group or leaves it; <see langword="null"/> for a message.</param>
internal readonly record struct Publication(MessageKind Kind, byte[] Payload, string? Recipient = null, bool? Joins = null)
{
    /// <summary>The only connections that may receive a message for all; <see langword="null"/> if the room has no access rules.</summary>
    public IReadOnlyList<string>? Readers { get; init; }
}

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
