using ClusterActors.Protocol.Data;

namespace ClusterActors.Protocol.Partitions;

/// <summary>An operation on the fleet store that one worker forwards to another (PROTOCOL.md section 4.14).</summary>
/// <param name="Id">Chosen by the sender and repeated in the response. Responses arrive in any order.</param>
/// <param name="Operation">What to do.</param>
/// <param name="Partition">The partition, or <see cref="AnyPartition"/>.</param>
/// <param name="Key">The key, or the prefix of a list or watch.</param>
internal sealed record StoreRequest(long Id, StoreOperation Operation, int Partition, ReadOnlyMemory<byte> Key)
{
    /// <summary>
    /// Asks the receiver to find the key's primary and to retry as it does for its own callers. Valid for get, put, remove and add.
    /// </summary>
    public const int AnyPartition = -1;

    /// <summary>The value of a put, or the key after which a list starts.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>The condition of a put or remove.</summary>
    public EntryCondition Condition { get; init; }

    /// <summary>The time to live in milliseconds, for put and add; 0 for no expiry.</summary>
    public long LifetimeMs { get; init; }

    /// <summary>The bytes after which the page of a list may end; 0 for the most. It travels as the lifetime.</summary>
    public long PageBytes
    {
        get => LifetimeMs;
        init => LifetimeMs = value;
    }

    /// <summary>The amount of an add, the maximum number of entries in a list, or how much of a full disk's reserve a put may use.</summary>
    public long Number { get; init; }
}

/// <summary>The operations of a <see cref="StoreRequest"/>.</summary>
internal enum StoreOperation
{
    /// <summary>Reads an entry.</summary>
    Get = 1,

    /// <summary>Writes an entry.</summary>
    Put,

    /// <summary>Removes an entry.</summary>
    Remove,

    /// <summary>Adds to a counter.</summary>
    Add,

    /// <summary>Lists the keys of one partition.</summary>
    ListKeys,

    /// <summary>Lists the entries of one partition.</summary>
    ListEntries,

    /// <summary>Subscribes the link to the changes of a key.</summary>
    WatchKey,

    /// <summary>Subscribes the link to the changes of all keys with a prefix.</summary>
    WatchPrefix,

    /// <summary>Ends a <see cref="WatchKey"/>.</summary>
    UnwatchKey,

    /// <summary>Ends a <see cref="WatchPrefix"/>.</summary>
    UnwatchPrefix,
}

/// <summary>The result of a <see cref="StoreRequest"/>, or a notification for its watches (PROTOCOL.md section 4.14).</summary>
/// <param name="Id">The id of the request; 0 in a notification.</param>
/// <param name="Status">The result, which decides what the other members mean.</param>
internal sealed record StoreResponse(long Id, StoreStatus Status)
{
    /// <summary>The version of the entry or the change. In a conflict it is null if the entry does not exist.</summary>
    public EntryVersion? Version { get; init; }

    /// <summary>The durability that a write reached.</summary>
    public AckLevel Acks { get; init; }

    /// <summary>
    /// The expiry of an entry in Unix milliseconds, the sum of an add, 1 if a list has more entries, or the partition of
    /// <see cref="StoreStatus.WatchesEnded"/>.
    /// </summary>
    public long Number { get; init; }

    /// <summary>The key of a change or listed entry. With <see cref="StoreStatus.Retry"/>, the primary's node id if it is known.</summary>
    public ReadOnlyMemory<byte> Key { get; init; }

    /// <summary>The value, the encoded entries of a list, or the reason for a failure in UTF-8.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>The reason for a failure.</summary>
    public string Reason => System.Text.Encoding.UTF8.GetString(Value.Span);

    /// <summary>Creates a failure.</summary>
    public static StoreResponse Failed(long id, StoreStatus status, string reason) => new(id, status) { Value = System.Text.Encoding.UTF8.GetBytes(reason) };
}

/// <summary>The statuses of a <see cref="StoreResponse"/>.</summary>
internal enum StoreStatus
{
    /// <summary>The operation succeeded.</summary>
    Done = 1,

    /// <summary>The key does not exist.</summary>
    NotFound,

    /// <summary>The condition did not hold.</summary>
    Conflict,

    /// <summary>Nothing was done, because the receiver cannot serve the partition now. Try again, possibly at another worker.</summary>
    Retry,

    /// <summary>Nothing was done, and an immediate retry would fail too.</summary>
    Unavailable,

    /// <summary>Nothing was done, because the request is invalid or a counter cannot be added to.</summary>
    Invalid,

    /// <summary>The write may or may not take effect.</summary>
    Unknown,

    /// <summary>Notification: a watched entry was written.</summary>
    WasPut,

    /// <summary>Notification: a watched entry was removed.</summary>
    WasRemoved,

    /// <summary>Notification: a watched entry has expired.</summary>
    HasExpired,

    /// <summary>Notification: all watches of this link on a partition have ended.</summary>
    WatchesEnded,

    /// <summary>Notification: the sender is stopping. Unanswered and later writes on this link that name their partition do nothing.</summary>
    WritesEnded,
}
