using ClusterActors.Actors.Worker;

namespace ClusterActors.Rooms;

/// <summary>A reference to a room. It stays valid when the room stops or moves to another worker. Thread-safe.</summary>
public interface IRoomRef
{
    /// <summary>The room's id.</summary>
    string Id { get; }

    /// <summary>The group that receives what the room publishes, for example for <see cref="IGroups.WhoIsInAsync"/>.</summary>
    string Group { get; }

    /// <summary>Calls the room and returns its reply, once everything that the call saved is durable.</summary>
    /// <remarks>While the room is moving or its worker has failed, the call waits, for at most <see cref="RoomOptions.CallTimeout"/>.</remarks>
    /// <param name="call">The call. It is serialized before this method returns.</param>
    /// <param name="cancellation">Stops waiting. The call may still take effect.</param>
    /// <exception cref="RoomException">The call failed. See <see cref="RoomException.MayHaveHappened"/>.</exception>
    Task<TReply> CallAsync<TReply>(IRoomCall<TReply> call, CancellationToken cancellation = default);

    /// <summary>Calls the room and waits until everything that the call saved is durable.</summary>
    /// <inheritdoc cref="CallAsync{TReply}"/>
    Task CallAsync(IRoomCall call, CancellationToken cancellation = default);

    /// <summary>Deletes the room's state and alarms, even if they cannot be read. A later call finds the initial state.</summary>
    /// <param name="cancellation">Stops waiting. The room may still be deleted.</param>
    /// <exception cref="RoomException">The deletion failed. See <see cref="RoomException.MayHaveHappened"/>.</exception>
    Task DeleteAsync(CancellationToken cancellation = default);

    /// <summary>Sends a client everything that the room publishes from now on, until it unsubscribes or disconnects.</summary>
    /// <remarks>If a message may have been lost, the client and the handler learn of a gap, as for any group. Subscribing again has no effect.</remarks>
    /// <param name="client">A client of this worker.</param>
    /// <exception cref="InvalidOperationException">A limit on group memberships is reached. See <see cref="IGroups.Add"/>.</exception>
    /// <exception cref="RoomException">The room knows its subscribers, and has refused this one or could not be told.</exception>
    Task SubscribeAsync(IClient client);

    /// <summary>Ends a client's subscription. Has no effect if it has none.</summary>
    /// <param name="client">A client of this worker.</param>
    void Unsubscribe(IClient client);
}
