namespace ClusterActors.Rooms;

/// <summary>Gives a room access rules. Its references must then name a caller, with <see cref="IRoomRef.As"/> or <see cref="IRoomRef.AsServer"/>.</summary>
/// <remarks>
/// The server, one-way calls, alarms, timers, jobs and the operator's commands are not checked.
/// <para>
/// Each user is checked, even if several share one viewer. After a deletion, subscribers are checked when the room is next used, before it
/// publishes anything. A slow reader may miss the last changes before it loses its right.
/// </para>
/// <para>A handler's subscriber that loses its right receives the text <c>{"$refused":{"code":"forbidden","detail":"...","room":"team/red"}}</c>.</para>
/// </remarks>
public interface IRoomAccess
{
    /// <summary>
    /// Returns whether a user has a right. It runs before each call and each read. It runs again for each reader after each call, alarm and timer,
    /// before any of their changes leave the room.
    /// </summary>
    /// <remarks>
    /// It can read the state and the room's fields, and cannot change the room. If it returns false, the user gets a <see cref="RoomException"/>
    /// with the code <c>forbidden</c>. To give a reason or a code of your own, throw a refusal.
    /// Any other exception is logged, and denies that user the access with <see cref="RoomError.Failed"/>.
    /// </remarks>
    /// <param name="user">The name that was passed to <see cref="IRoomRef.As"/>; <see langword="null"/> for an anonymous user.</param>
    /// <param name="access">What the user wants to do.</param>
    bool Allows(string? user, RoomAccess access);
}

/// <summary>What a user wants to do with a room. See <see cref="IRoomAccess"/>.</summary>
public enum RoomAccess
{
    /// <summary>Watch its view, read or follow its history, or subscribe to its messages. A query and a deletion need it too.</summary>
    Read,

    /// <summary>Call the room. An <see cref="IRoomQuery{TReply}"/> and a deletion need both this and <see cref="Read"/>.</summary>
    Call,
}
