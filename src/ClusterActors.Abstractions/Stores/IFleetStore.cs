using ClusterActors.Actors.Data;
using ClusterActors.Protocol.Data;

namespace ClusterActors;

/// <summary>
/// The key-value store of the whole fleet. Every worker sees the same entries, and operations on one key are linearizable.
/// Keys have 1-1,024 bytes of UTF-8, and values up to 1 MiB. <see cref="FleetStoreExtensions"/> adds text and JSON.
/// </summary>
/// <remarks>
/// Inject it into a handler or any other service. All members are thread-safe. While a key's partition is moving or failing
/// over, calls wait for it, for at most <c>fleetStore.timeout</c>. They then throw <see cref="FleetStoreException"/>. An
/// invalid key, value or lifetime throws <see cref="ArgumentException"/>. A cancelled write may still take effect.
/// <para>
/// Keys that begin with <c>$rooms/</c> or <c>$aspnet/</c> are reserved. Such a key or prefix is invalid, and lists and watches leave them out.
/// </para>
/// </remarks>
public interface IFleetStore
{
    /// <summary>Reads an entry, with the version that a conditional write needs.</summary>
    /// <returns>The entry, or <see langword="null"/> if the key does not exist or has expired.</returns>
    Task<DataEntry?> GetAsync(string key, CancellationToken cancellation = default);

    /// <summary>Creates or replaces an entry.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value. It is copied before the call returns.</param>
    /// <param name="lifetime">Time to live, 1 s to 10 years; <see langword="null"/> for no expiry.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>The entry's new version, once the write is durable.</returns>
    Task<EntryVersion> PutAsync(string key, ReadOnlyMemory<byte> value, TimeSpan? lifetime, CancellationToken cancellation = default);

    /// <summary>Writes an entry only if it has not changed since you read it.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value. It is copied before the call returns.</param>
    /// <param name="expected">The version that the entry must have; <see langword="null"/> if it must not exist.</param>
    /// <param name="lifetime">Time to live, 1 s to 10 years; <see langword="null"/> for no expiry.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>The new version, once the write is durable; <see langword="null"/> if the condition did not hold.</returns>
    Task<EntryVersion?> TryPutAsync(
        string key, ReadOnlyMemory<byte> value, EntryVersion? expected, TimeSpan? lifetime, CancellationToken cancellation = default);

    /// <summary>Removes an entry.</summary>
    /// <returns>False if the key did not exist.</returns>
    Task<bool> RemoveAsync(string key, CancellationToken cancellation = default);

    /// <summary>Removes an entry only if it has the expected version.</summary>
    /// <returns>False if the entry has another version or does not exist.</returns>
    Task<bool> TryRemoveAsync(string key, EntryVersion expected, CancellationToken cancellation = default);

    /// <summary>Atomically adds to a counter, which is an integer stored as text. A missing key counts as 0.</summary>
    /// <param name="key">The key.</param>
    /// <param name="amount">The amount to add. May be negative.</param>
    /// <param name="lifetime">Time to live if this call creates the counter. An existing counter keeps its expiry.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>The new value, once it is durable.</returns>
    /// <exception cref="InvalidOperationException">The stored value is not a 64-bit integer, or the sum would overflow.</exception>
    Task<long> AddAsync(string key, long amount, TimeSpan? lifetime, CancellationToken cancellation = default);

    /// <summary>
    /// Lists entries in byte order of their keys, and reads further pages as you enumerate. The list is not a snapshot: an
    /// entry that changes meanwhile appears with its old or its new value.
    /// </summary>
    /// <param name="prefix">The key prefix; empty for all keys. A prefix that contains a <c>{tag}</c> reads only one partition.</param>
    /// <param name="after">Lists only keys after this one; empty to start with the first.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    IAsyncEnumerable<KeyValuePair<string, DataEntry>> ListAsync(string prefix, string after, CancellationToken cancellation = default);

    /// <summary>
    /// Reports the changes to all keys with a prefix, until you stop enumerating. The changes of one key arrive in order.
    /// </summary>
    /// <remarks>
    /// The first item is <see cref="StoreChangeKind.Reset"/>, and means that the watch is active: read the current entries
    /// now. It is repeated whenever changes may have been missed, for example after a failover or if you fall far behind.
    /// If changes stop arriving, a reset with <see cref="StoreChange.Interruption"/> follows within <c>fleetStore.timeout</c>.
    /// </remarks>
    /// <param name="prefix">The key prefix; empty for all keys.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    IAsyncEnumerable<StoreChange> WatchAsync(string prefix, CancellationToken cancellation = default);
}

/// <summary>A fleet store that hides its reserved keys.</summary>
internal interface IHasReservedKeys
{
    /// <inheritdoc cref="FleetStoreExtensions.WithReservedKeys"/>
    IFleetStore WithReservedKeys();
}

/// <summary>An item of <see cref="IFleetStore.WatchAsync"/>.</summary>
/// <param name="Kind">What happened.</param>
/// <param name="Key">The key that changed. For <see cref="StoreChangeKind.Reset"/>, the watched prefix.</param>
/// <param name="Value">The new value of a <see cref="StoreChangeKind.Put"/>; otherwise empty.</param>
/// <param name="Version">The version of the change. A later change of the same key has a greater version.</param>
public sealed record StoreChange(StoreChangeKind Kind, string Key, ReadOnlyMemory<byte> Value, EntryVersion Version)
{
    /// <summary>The new value as UTF-8 text.</summary>
    public string Text => System.Text.Encoding.UTF8.GetString(Value.Span);

    /// <summary>
    /// For a <see cref="StoreChangeKind.Reset"/>, why the watch no longer receives changes; <see langword="null"/> if it is active.
    /// Another reset follows when it is active again.
    /// </summary>
    public string? Interruption { get; init; }
}

/// <summary>The kinds of <see cref="StoreChange"/>.</summary>
public enum StoreChangeKind
{
    /// <summary>
    /// Changes may be missing. Unless <see cref="StoreChange.Interruption"/> is set, all later ones are reported: read the watched entries again.
    /// </summary>
    Reset,

    /// <summary>The entry was created or replaced.</summary>
    Put,

    /// <summary>The entry was removed.</summary>
    Removed,

    /// <summary>The entry has expired.</summary>
    Expired,
}

/// <summary>Thrown when the fleet store cannot complete an operation, because it is unavailable, overloaded or full.</summary>
/// <param name="code">A <see cref="DataCode"/>.</param>
/// <param name="message">What failed and why.</param>
public sealed class FleetStoreException(string code, string message) : Exception(message)
{
    /// <summary>The error code: <c>unavailable</c> if nothing was done, or <c>timeout</c> if the outcome is unknown.</summary>
    public string Code { get; } = code;

    /// <summary>Whether the write may have taken effect, or still may. Read the key to find out. If false, it is safe to retry.</summary>
    public bool MayHaveHappened => Code == DataCode.Timeout;
}
