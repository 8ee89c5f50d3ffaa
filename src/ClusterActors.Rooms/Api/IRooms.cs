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
}
