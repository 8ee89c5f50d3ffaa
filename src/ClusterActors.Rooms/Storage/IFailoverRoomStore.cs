namespace ClusterActors.Rooms.Storage;

/// <summary>A store that can lose acknowledged writes under running rooms, as a database does in a failover to an asynchronous replica.</summary>
internal interface IFailoverRoomStore : IRoomStore
{
    /// <summary>Returns a value that stays the same only while no write can have been lost.</summary>
    Task<string> ReadContinuityAsync(CancellationToken cancellation);

    /// <summary>Reads the version of a record without its content; <see langword="null"/> if it does not exist or has expired.</summary>
    Task<string?> ReadVersionAsync(RoomKey room, CancellationToken cancellation);
}
