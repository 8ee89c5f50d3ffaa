namespace ClusterActors.Actors.Data;

/// <summary>A worker's local key-value store. Keys have 1-1,024 bytes of UTF-8, and values up to 1 MiB.</summary>
/// <remarks>
/// Each worker has its own store. A client that connects to another worker sees other entries, because replicas serve only
/// for failover. All members are thread-safe, and reads see only committed entries. Most handlers use the methods of
/// <see cref="AsyncDataExtensions"/> and <see cref="DataExtensions"/>.
/// </remarks>
public interface IDataStore
{
    /// <summary>Why reads are currently refused; <see langword="null"/> while they are served.</summary>
    DataRefusal? ReadRefusal { get; }

    /// <summary>Reads an entry. May block on the disk, so do not call it on an event loop.</summary>
    /// <returns>The entry or a refusal. Both are <see langword="null"/> if the key does not exist or has expired.</returns>
    DataRead Get(ReadOnlySpan<byte> key);

    /// <summary>Lists keys in byte order. May block on the disk, so do not call it on an event loop.</summary>
    DataListing List(in DataRange range);

    /// <summary>
    /// Queues a write and returns immediately. Reads do not see the write until it is committed. Writes from one thread take
    /// effect in order. A condition is evaluated after all earlier writes, including unacknowledged ones.
    /// </summary>
    /// <param name="write">The write. The store keeps its memory, so do not modify it afterwards.</param>
    /// <param name="waiter">Receives the outcome exactly once, on any thread, possibly before this call returns.</param>
    /// <param name="more">True if more writes follow. The store may then hold the write until you call
    /// <see cref="Submit"/>.</param>
    void Write(DataWrite write, IDataWaiter waiter, bool more = false);

    /// <summary>Submits the queued writes as one batch. Cheap if none are queued.</summary>
    void Submit();

    /// <summary>Registers a listener for every later change, until the node stops.</summary>
    void Listen(IDataListener listener);
}

/// <summary>Receives the changes of a store, on one thread at a time. Implementations must not block or throw.</summary>
public interface IDataListener
{
    /// <summary>Called when a change is committed and readable, in version order.</summary>
    void Changed(in DataChange change);

    /// <summary>
    /// Called when this worker is no longer the store's primary. Reads are already refused, and no changes arrive until it
    /// becomes the primary again.
    /// </summary>
    /// <param name="why">A human-readable reason that can be sent to clients.</param>
    void Ended(string why);
}

/// <summary>The stores that a worker serves: its own local store, and those it adopted from other workers.</summary>
public interface IDataOrigins
{
    /// <summary>This worker's local store.</summary>
    IDataStore Own { get; }

    /// <summary>Returns a store by name. It does not reach stores that other workers serve.</summary>
    /// <param name="origin">The store's name, which is the node id of the worker that created it.</param>
    /// <returns>The store. If this worker is not its primary, it refuses every request with
    /// <see cref="Protocol.Data.DataCode.NotOwner"/> and names the primary, if known.</returns>
    IDataStore Find(string origin);
}

/// <summary>Receives the outcome of a write.</summary>
[EditorBrowsable(Never)]
public interface IDataWaiter
{
    /// <summary>
    /// Called exactly once, on any thread, when the write has completed or was refused. Must not block or throw. An outcome
    /// depends only on committed writes: a conflict with a write that could still be lost is not reported.
    /// </summary>
    void Told(in DataOutcome outcome);
}
