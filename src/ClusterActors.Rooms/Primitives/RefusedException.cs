namespace ClusterActors.Rooms.Primitives;

/// <summary>Fails a call or a save for a reason other than an exception in the room's code.</summary>
/// <param name="status">The status of the reply.</param>
/// <param name="message">What failed, and the remedy.</param>
internal sealed class RefusedException(RoomStatus status, string message) : Exception(message)
{
    public RoomStatus Status => status;
}
