namespace ClusterActors.Rooms.Primitives;

/// <summary>The outcome of one attempt. The numbers are part of the wire format and of the stored record.</summary>
internal enum RoomStatus : byte
{
    /// <summary>The call has completed.</summary>
    Done = 0,

    /// <summary>The call has thrown and saved nothing.</summary>
    Failed = 1,

    /// <summary>This attempt did not run. The caller tries again until its deadline.</summary>
    Retry = 2,

    /// <summary>This attempt ran, and it is unknown whether its save was committed. The caller tries again to find out.</summary>
    Interrupted = 3,

    /// <summary>This attempt was dropped, because an earlier one is queued or running. With a result, it is a push to a held poll.</summary>
    InProgress = 4,

    /// <summary>The room no longer knows whether an earlier attempt ran.</summary>
    Forgotten = 5,

    /// <summary>The room's mailbox is full, or its worker lacks memory. This attempt has saved nothing.</summary>
    Overloaded = 6,

    /// <summary>The room's worker does not know the room type, the call or one of its arguments.</summary>
    Unknown = 7,

    /// <summary>The stored state cannot be read.</summary>
    Unreadable = 8,

    /// <summary>The call ran and saved nothing, because its reply or the state is too large.</summary>
    TooLarge = 9,

    /// <summary>This node cannot use rooms, and trying again will not help.</summary>
    Refused = 10,
}
