using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Actors.Data;

/// <summary>Async access to a worker's local store, for example <c>await host.Data.GetTextAsync("user/5")</c>.</summary>
/// <remarks>
/// The store is local to the worker: handlers on other workers do not see its entries. Reads run on the thread pool and
/// throw <see cref="DataUnavailableException"/> while the store is unavailable. An invalid key, or a value that is too
/// large, throws <see cref="ArgumentException"/>.
/// </remarks>
public static class AsyncDataExtensions
{
    /// <summary>Reads an entry from this worker's local store, with the version that a conditional write needs.</summary>
    /// <returns>The entry, or <see langword="null"/> if the key does not exist or has expired.</returns>
    public static async Task<DataEntry?> GetAsync(this IDataStore store, string key)
    {
        ArgumentNullException.ThrowIfNull(store);
        var bytes = DataExtensions.KeyOf(key);
        await LeaveLoopAsync();
        var read = store.Get(bytes);
        return read.Refusal is { } refusal ? throw new DataUnavailableException(refusal) : read.Entry;
    }

    /// <summary>Reads a value from this worker's local store as UTF-8 text.</summary>
    /// <returns>The text, or <see langword="null"/> if the key does not exist or has expired.</returns>
    public static async Task<string?> GetTextAsync(this IDataStore store, string key) =>
        await store.GetAsync(key).ConfigureAwait(false) is { } entry ? Encoding.UTF8.GetString(entry.Value.Span) : null;

    /// <summary>Reads a JSON value from this worker's local store.</summary>
    /// <param name="store">The store.</param>
    /// <param name="key">The key, 1-1,024 bytes in UTF-8.</param>
    /// <param name="type">Type metadata from a source-generated <c>JsonSerializerContext</c>.</param>
    /// <returns>The value, or the default of <typeparamref name="T"/> if the key does not exist or has expired.</returns>
    public static async Task<T?> GetJsonAsync<T>(this IDataStore store, string key, JsonTypeInfo<T> type) =>
        await store.GetAsync(key).ConfigureAwait(false) is { } entry ? JsonSerializer.Deserialize(entry.Value.Span, type) : default;

    /// <summary>Reads a JSON value from this worker's local store, using <see cref="JsonSerializerOptions.Web"/>.</summary>
    /// <returns>The value, or the default of <typeparamref name="T"/> if the key does not exist or has expired.</returns>
    public static async Task<T?> GetJsonAsync<T>(this IDataStore store, string key) =>
        await store.GetAsync(key).ConfigureAwait(false) is { } entry ? JsonSerializer.Deserialize<T>(entry.Value.Span, JsonSerializerOptions.Web) : default;

    /// <summary>Creates or replaces an entry in this worker's local store, if the condition holds.</summary>
    /// <param name="store">The store.</param>
    /// <param name="key">The key, 1-1,024 bytes in UTF-8.</param>
    /// <param name="value">The value, up to 1 MiB. The store keeps this memory, so do not modify it afterwards.</param>
    /// <param name="condition"><c>EntryCondition.Absent</c> or <c>EntryCondition.Of(entry.Version)</c>. Default: none.</param>
    /// <param name="lifetime">Time to live, 1 s to 10 years. By default the entry does not expire.</param>
    /// <returns>The outcome, once the write is durable. Check its result: a conflict or refusal does not throw.</returns>
    public static Task<DataOutcome> PutAsync(
        this IDataStore store, string key, ReadOnlyMemory<byte> value, EntryCondition condition = default, TimeSpan? lifetime = null) =>
        value.Length <= DataLimits.MaxValueBytes
            ? DataExtensions.WriteAsync(store, new DataWrite(DataWriteKind.Put, DataExtensions.KeyOf(key), value, condition, lifetime))
            : throw new ArgumentException($"The value has {value.Length} bytes. The maximum is {DataLimits.MaxValueBytes}.", nameof(value));

    /// <summary>Writes UTF-8 text of up to 1 MiB to this worker's local store, if the condition holds.</summary>
    /// <returns>The outcome, once the write is durable. Check its result: a conflict or refusal does not throw.</returns>
    public static Task<DataOutcome> PutAsync(this IDataStore store, string key, string value, EntryCondition condition, TimeSpan? lifetime = null) =>
        store.PutAsync(key, Encoding.UTF8.GetBytes(value), condition, lifetime);

    /// <summary>Writes a value as JSON to this worker's local store, using source-generated type metadata.</summary>
    /// <returns>The outcome, once the write is durable. Check its result: a conflict or refusal does not throw.</returns>
    public static Task<DataOutcome> PutJsonAsync<T>(
        this IDataStore store, string key, T value, JsonTypeInfo<T> type, EntryCondition condition = default, TimeSpan? lifetime = null) =>
        store.PutAsync(key, JsonSerializer.SerializeToUtf8Bytes(value, type), condition, lifetime);

    /// <summary>Writes a value as JSON to this worker's local store, using <see cref="JsonSerializerOptions.Web"/>.</summary>
    /// <returns>The outcome, once the write is durable. Check its result: a conflict or refusal does not throw.</returns>
    public static Task<DataOutcome> PutJsonAsync<T>(
        this IDataStore store, string key, T value, EntryCondition condition = default, TimeSpan? lifetime = null) =>
        store.PutAsync(key, JsonSerializer.SerializeToUtf8Bytes(value, JsonSerializerOptions.Web), condition, lifetime);

    /// <summary>Lists entries of this worker's local store with their values, in byte order of their keys.</summary>
    /// <param name="store">The store.</param>
    /// <param name="prefix">The key prefix; empty for all keys.</param>
    /// <param name="after">Lists only keys after this one. Pass the last key of the previous page.</param>
    /// <param name="limit">Maximum number of entries, 1-1,000.</param>
    public static async Task<IReadOnlyList<KeyValuePair<string, DataEntry>>> ListAsync(
        this IDataStore store, string prefix = "", string after = "", int limit = DataLimits.MaxListed)
    {
        ArgumentNullException.ThrowIfNull(store);
        await LeaveLoopAsync();
        var entries = new List<KeyValuePair<string, DataEntry>>();
        foreach (var key in store.Keys(prefix, after, limit))
        {
            // Skip entries that were removed since the keys were listed.
            var read = store.Get(Encoding.UTF8.GetBytes(key));
            if (read.Refusal is { } refusal)
                throw new DataUnavailableException(refusal);
            if (read.Entry is { } entry)
                entries.Add(new(key, entry));
        }

        return entries;
    }

    /// <summary>Atomically adds to an integer stored as text in this worker's local store. A missing key counts as 0.</summary>
    /// <param name="store">The store.</param>
    /// <param name="key">The key, 1-1,024 bytes in UTF-8.</param>
    /// <param name="by">The amount to add. May be negative.</param>
    /// <returns>The new value, once it is durable. The entry then has no expiry.</returns>
    /// <exception cref="InvalidOperationException">The stored value is not an integer.</exception>
    /// <exception cref="DataUnavailableException">The store rejected the write, or its outcome is unknown.</exception>
    public static async Task<long> AddAsync(this IDataStore store, string key, long by = 1)
    {
        while (true)
        {
            var entry = await store.GetAsync(key).ConfigureAwait(false);
            var number = 0L;
            if (entry is not null && !long.TryParse(entry.Value.Span, CultureInfo.InvariantCulture, out number))
                throw new InvalidOperationException($"Cannot add to the entry {key} because its value is not an integer.");
            var sum = checked(number + by);
            var condition = entry is null ? EntryCondition.Absent : EntryCondition.Of(entry.Version);
            var written = await store.PutAsync(key, sum.ToString(CultureInfo.InvariantCulture), condition).ConfigureAwait(false);
            if (written.Refusal is { } refusal)
                throw new DataUnavailableException(refusal);
            if (written.Result == DataResult.Written)
                return sum;
        }
    }

    // An event loop must not block on the disk.
    private static ConfiguredTaskAwaitable LeaveLoopAsync() => Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
}
