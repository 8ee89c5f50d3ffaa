namespace ClusterActors.Rooms;

/// <summary>Finds rooms on any worker of the fleet. Inject it into a handler, a room or any other service. Thread-safe.</summary>
public interface IRooms
{
    /// <summary>Returns a reference to a room. This sends nothing; the room starts with its first call.</summary>
    /// <typeparam name="TRoom">The room's class.</typeparam>
    /// <param name="id">The room's id: 1 to 256 bytes of UTF-8 without control characters. It is case-sensitive.</param>
    /// <exception cref="ArgumentException">The id is invalid.</exception>
    /// <exception cref="RoomException">The class was not registered with <c>AddRoom</c>.</exception>
    IRoomRef Get<TRoom>(string id)
        where TRoom : Room;

    /// <summary>Lists the rooms of one type that exist, in the order of their ids. This starts no room.</summary>
    /// <remarks>
    /// It has each room for which <see cref="IRoomRef.ExistsAsync"/> is true. One with only a history, alarms or jobs has the state of its
    /// <c>Initial</c>, for which the list creates an object of the room's class.
    /// The list is not a snapshot. A page ends early after 4 MiB of state or 10,000 records, which include those of recently deleted
    /// rooms. Continue until <see cref="RoomPage{TState}.Next"/> is <see langword="null"/>.
    /// </remarks>
    /// <typeparam name="TRoom">The rooms' class.</typeparam>
    /// <typeparam name="TState">Its state, which is migrated as it is when a room starts.</typeparam>
    /// <param name="prefix">Lists only the rooms whose id begins with this text. It is case-sensitive.</param>
    /// <param name="after">The <see cref="RoomPage{TState}.Next"/> of the previous page; <see langword="null"/> for the first page.</param>
    /// <param name="limit">The maximum number of rooms, 1 to 1,000.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="ArgumentException">The prefix, <paramref name="after"/> or the limit is invalid.</exception>
    /// <exception cref="RoomException">
    /// The class is not registered, the store cannot be read within <see cref="RoomOptions.CallTimeout"/>, or a room of the page has an
    /// <see cref="RoomError.UnreadableState"/>, as when a newer release has migrated it.
    /// </exception>
    Task<RoomPage<TState>> ListAsync<TRoom, TState>(string prefix = "", string? after = null, int limit = 100, CancellationToken cancellation = default)
        where TRoom : Room<TState>
        where TState : notnull;

    /// <summary>Lists rooms as <see cref="ListAsync"/> does, but reports those that cannot be read in <see cref="RoomPage{TState}.Unreadable"/>.</summary>
    /// <inheritdoc cref="ListAsync" path="/typeparam|/param"/>
    Task<RoomPage<TState>> ListWithUnreadableAsync<TRoom, TState>(
        string prefix = "", string? after = null, int limit = 100, CancellationToken cancellation = default)
        where TRoom : Room<TState>
        where TState : notnull => ListAsync<TRoom, TState>(prefix, after, limit, cancellation);
}
