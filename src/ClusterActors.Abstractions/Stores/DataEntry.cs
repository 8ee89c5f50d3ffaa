using ClusterActors.Protocol.Data;

namespace ClusterActors.Actors.Data;

/// <summary>A committed entry of a worker's local store.</summary>
/// <param name="Value">The value. It never changes.</param>
/// <param name="Version">Identifies the write that stored the value. Use it for conditional writes.</param>
public sealed record DataEntry(ReadOnlyMemory<byte> Value, EntryVersion Version)
{
    /// <summary>Expiry time in Unix milliseconds; 0 if the entry does not expire.</summary>
    public long ExpiresAt { get; init; }
}

/// <summary>A committed change to one entry. Valid only during the call that receives it.</summary>
/// <param name="kind">Whether the entry was written, removed or expired.</param>
/// <param name="key">The key, in UTF-8.</param>
/// <param name="value">The new value; empty if the entry was removed or expired.</param>
/// <param name="version">The version of the change.</param>
public readonly ref struct DataChange(DataChangeKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, EntryVersion version)
{
    /// <summary>Whether the entry was written, removed or expired.</summary>
    public DataChangeKind Kind { get; } = kind;

    /// <summary>The key, in UTF-8.</summary>
    public ReadOnlySpan<byte> Key { get; } = key;

    /// <summary>The new value; empty if the entry was removed or expired.</summary>
    public ReadOnlySpan<byte> Value { get; } = value;

    /// <summary>Version of the change.</summary>
    public EntryVersion Version { get; } = version;
}

/// <summary>One page of keys.</summary>
/// <param name="Refusal">Why the request was refused; <see langword="null"/> on success.</param>
/// <param name="Keys">The keys, in byte order.</param>
/// <param name="More">Whether more keys follow the last one.</param>
public sealed record DataListing(DataRefusal? Refusal, IReadOnlyList<ReadOnlyMemory<byte>> Keys, bool More);

/// <summary>The outcome of a write. Check <see cref="Result"/> first.</summary>
public readonly record struct DataOutcome
{
    private DataOutcome(DataResult result, EntryVersion? version, AckLevel acks, DataRefusal? refusal) =>
        (Result, Version, Acks, Refusal) = (result, version, acks, refusal);

    /// <summary>The outcome of removing a key that does not exist.</summary>
    public static DataOutcome NotFound => new(DataResult.NotFound, null, default, null);

    /// <summary>Whether the write was committed, and if not, why.</summary>
    public DataResult Result { get; }

    /// <summary>
    /// The version of the write. In a conflict, the current version, or <see langword="null"/> if the key does not exist.
    /// </summary>
    public EntryVersion? Version { get; }

    /// <summary>The durability that the write reached. Set only for <see cref="DataResult.Written"/>.</summary>
    public AckLevel Acks { get; }

    /// <summary>Why the write was refused. Set only for <see cref="DataResult.Refused"/>.</summary>
    public DataRefusal? Refusal { get; }

    /// <summary>Creates the outcome of a committed write.</summary>
    /// <param name="version">The version of the write.</param>
    /// <param name="acks">The durability that the write reached.</param>
    public static DataOutcome Written(EntryVersion version, AckLevel acks) => new(DataResult.Written, version, acks, null);

    /// <summary>Returns a committed outcome with another durability. Other outcomes are returned unchanged.</summary>
    public DataOutcome At(AckLevel acks) => Result == DataResult.Written ? new(Result, Version, acks, Refusal) : this;

    /// <summary>Creates the outcome of a write whose condition did not hold.</summary>
    /// <param name="present">The current version; <see langword="null"/> if the key does not exist.</param>
    public static DataOutcome Conflict(EntryVersion? present) => new(DataResult.Conflict, present, default, null);

    /// <summary>Creates the outcome of a write that was rejected or whose result is unknown.</summary>
    public static DataOutcome Refused(DataRefusal refusal) => new(DataResult.Refused, null, default, refusal);
}

/// <summary>Selects the keys to list.</summary>
/// <param name="prefix">The key prefix; empty for all keys.</param>
/// <param name="after">Lists only keys after this one in byte order; empty to start with the first.</param>
/// <param name="limit">Maximum number of keys, 1-1,000.</param>
/// <param name="maxBytes">Limits the total bytes of the keys. The first key is always listed.</param>
public readonly ref struct DataRange(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> after, int limit, int maxBytes)
{
    /// <summary>The key prefix; empty for all keys.</summary>
    public ReadOnlySpan<byte> Prefix { get; } = prefix;

    /// <summary>Lists only keys after this one in byte order; empty to start with the first.</summary>
    public ReadOnlySpan<byte> After { get; } = after;

    /// <summary>Maximum number of keys, 1-1,000.</summary>
    public int Limit { get; } = limit;

    /// <summary>Limits the total bytes of the keys. The first key is always listed.</summary>
    public int MaxBytes { get; } = maxBytes;
}

/// <summary>The result of a read.</summary>
/// <param name="Refusal">Why the read was refused; <see langword="null"/> on success. Check it first.</param>
/// <param name="Entry">The entry; <see langword="null"/> if the key does not exist or has expired.</param>
public readonly record struct DataRead(DataRefusal? Refusal, DataEntry? Entry);

/// <summary>Why the store refused a request.</summary>
/// <param name="Code">A machine-readable <see cref="DataCode"/>.</param>
/// <param name="Msg">A human-readable description of the problem and what to do.</param>
public sealed record DataRefusal(string Code, string Msg)
{
    /// <summary>Creates a refusal for a store of which this worker is not the primary.</summary>
    public static DataRefusal NotOwner(string msg) => new(DataCode.NotOwner, msg);

    /// <summary>Creates a refusal for a store that cannot serve now: it is starting, or its lease has expired.</summary>
    public static DataRefusal NotReady(string msg) => new(DataCode.NotReady, msg);

    /// <summary>Creates a refusal for a write: too few replicas respond, the disk is full, or the store is read-only.</summary>
    public static DataRefusal Unavailable(string msg) => new(DataCode.Unavailable, msg);

    /// <summary>Creates a refusal for a write that was accepted and may or may not be committed.</summary>
    public static DataRefusal Timeout(string msg) => new(DataCode.Timeout, msg);
}

/// <summary>The possible results of a write.</summary>
public enum DataResult
{
    /// <summary>The write is committed.</summary>
    Written,

    /// <summary>The key to remove does not exist.</summary>
    NotFound,

    /// <summary>The condition did not hold.</summary>
    Conflict,

    /// <summary>The store rejected the write, or its result is unknown. See <see cref="DataOutcome.Refusal"/>.</summary>
    Refused,
}

/// <summary>
/// Thrown when a worker's local store is unavailable, for example because the worker is starting or stopping, or cannot
/// confirm that it is still the primary.
/// </summary>
/// <param name="refusal">The error code and reason.</param>
public sealed class DataUnavailableException(DataRefusal refusal) : Exception($"{refusal.Code}: {refusal.Msg}")
{
    /// <summary>The error code and reason.</summary>
    public DataRefusal Refusal { get; } = refusal;
}

/// <summary>A request to write or remove an entry.</summary>
/// <param name="Kind">Put or remove.</param>
/// <param name="Key">The key, 1-1,024 bytes of UTF-8.</param>
/// <param name="Value">The value, up to 1 MiB; empty for a remove.</param>
/// <param name="Condition">The condition that the current entry must meet.</param>
/// <param name="Lifetime">Time to live from when the store sequences the write, 1 s to 10 years; null for no expiry.</param>
[EditorBrowsable(Never)]
public sealed record DataWrite(
    DataWriteKind Kind, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, EntryCondition Condition, TimeSpan? Lifetime)
{
    /// <summary>Makes a put add to a counter instead of storing <see cref="Value"/>.</summary>
    internal Increment? Increment { get; init; }

    /// <summary>How much of the reserve a put may use on a full disk.</summary>
    internal ReserveUse Reserve { get; init; }

    /// <summary>Whether a primary that has lost its replicas appends the put to its log anyway, because its worker is stopping.</summary>
    internal bool IsLastChance { get; init; }
}

/// <summary>An addition to a counter. The primary fills in the result before it notifies the waiter.</summary>
internal sealed class Increment(long amount)
{
    public long Amount => amount;

    public long Sum { get; set; }

    /// <summary>The expiry that the counter keeps; null if the counter is new.</summary>
    public long? Expiry { get; set; }
}

/// <summary>What a write does.</summary>
[EditorBrowsable(Never)]
public enum DataWriteKind
{
    /// <summary>Creates or replaces the entry.</summary>
    Put,

    /// <summary>Removes the entry, which must exist.</summary>
    Remove,
}

/// <summary>How much of <c>store.reserve</c> a put may use when the disk is full (rule B17). The numbers are sent between workers.</summary>
internal enum ReserveUse
{
    /// <summary>Nothing: the put is refused.</summary>
    None = 0,

    /// <summary>Half of what removals may use. It is for a put that may lead to removals, and must not use up their space if it does not.</summary>
    Half = 1,

    /// <summary>As much as a removal. It is for a put that is a step of removing data.</summary>
    Full = 2,
}

/// <summary>A fleet store with a reserve on its disks.</summary>
internal interface IHasReserve
{
    /// <summary>Returns a view whose puts may use the reserve.</summary>
    IFleetStore Using(ReserveUse use);
}

/// <summary>A fleet store that can write a value without copying it first.</summary>
internal interface IBorrowsValues
{
    /// <summary>
    /// Returns a view whose puts use the caller's memory. The caller may change that memory again when a put has returned a result, and never
    /// if it has thrown, because the write may then still be on its way.
    /// </summary>
    IFleetStore Borrowing();
}
