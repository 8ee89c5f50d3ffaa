using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Actors.Data;
using ClusterActors.Protocol.Data;

namespace ClusterActors;

/// <summary>Text, JSON and shorter forms for <see cref="IFleetStore"/>. JSON uses <see cref="JsonSerializerOptions.Web"/> by default.</summary>
public static class FleetStoreExtensions
{
    private const int MaxBackoffMilliseconds = 64;

    /// <summary>Reads a value as UTF-8 text.</summary>
    /// <returns>The text, or <see langword="null"/> if the key does not exist or has expired.</returns>
    public static async Task<string?> GetTextAsync(this IFleetStore store, string key, CancellationToken cancellation = default) =>
        await store.GetAsync(key, cancellation).ConfigureAwait(false) is { } entry ? Encoding.UTF8.GetString(entry.Value.Span) : null;

    /// <summary>Reads a JSON value.</summary>
    /// <returns>The value, or the default of <typeparamref name="T"/> if the key does not exist or has expired.</returns>
    /// <exception cref="JsonException">The stored value is not a <typeparamref name="T"/>. The message names the key.</exception>
    public static Task<T?> GetJsonAsync<T>(this IFleetStore store, string key, CancellationToken cancellation = default) =>
        store.GetJsonAsync(key, WebType<T>(), cancellation);

    /// <summary>Reads a JSON value, with type metadata from a source-generated <c>JsonSerializerContext</c>.</summary>
    /// <inheritdoc cref="GetJsonAsync{T}(IFleetStore, string, CancellationToken)"/>
    public static async Task<T?> GetJsonAsync<T>(this IFleetStore store, string key, JsonTypeInfo<T> type, CancellationToken cancellation = default) =>
        Parse(key, await store.GetAsync(key, cancellation).ConfigureAwait(false), type);

    /// <summary>Creates or replaces an entry that does not expire.</summary>
    /// <returns>The entry's new version, once the write is durable.</returns>
    public static Task<EntryVersion> PutAsync(this IFleetStore store, string key, ReadOnlyMemory<byte> value, CancellationToken cancellation = default) =>
        store.PutAsync(key, value, lifetime: null, cancellation);

    /// <inheritdoc cref="PutAsync(IFleetStore, string, ReadOnlyMemory{byte}, CancellationToken)"/>
    public static Task<EntryVersion> PutAsync(this IFleetStore store, string key, string value, CancellationToken cancellation = default) =>
        store.PutAsync(key, value, lifetime: null, cancellation);

    /// <inheritdoc cref="IFleetStore.PutAsync"/>
    public static Task<EntryVersion> PutAsync(this IFleetStore store, string key, string value, TimeSpan? lifetime, CancellationToken cancellation = default) =>
        store.PutAsync(key, Encoding.UTF8.GetBytes(value), lifetime, cancellation);

    /// <inheritdoc cref="PutAsync(IFleetStore, string, ReadOnlyMemory{byte}, CancellationToken)"/>
    public static Task<EntryVersion> PutJsonAsync<T>(this IFleetStore store, string key, T value, CancellationToken cancellation = default) =>
        store.PutJsonAsync(key, value, WebType<T>(), lifetime: null, cancellation);

    /// <inheritdoc cref="IFleetStore.PutAsync"/>
    public static Task<EntryVersion> PutJsonAsync<T>(
        this IFleetStore store, string key, T value, TimeSpan? lifetime, CancellationToken cancellation = default) =>
        store.PutJsonAsync(key, value, WebType<T>(), lifetime, cancellation);

    /// <summary>Writes a JSON value, with type metadata from a source-generated <c>JsonSerializerContext</c>.</summary>
    /// <returns>The entry's new version, once the write is durable.</returns>
    public static Task<EntryVersion> PutJsonAsync<T>(
        this IFleetStore store, string key, T value, JsonTypeInfo<T> type, TimeSpan? lifetime = null, CancellationToken cancellation = default) =>
        store.PutAsync(key, JsonSerializer.SerializeToUtf8Bytes(value, type), lifetime, cancellation);

    /// <summary>Writes an entry that does not expire, only if it has the expected version, or does not exist if that is <see langword="null"/>.</summary>
    /// <returns>The new version, once the write is durable; <see langword="null"/> if the condition did not hold.</returns>
    public static Task<EntryVersion?> TryPutAsync(
        this IFleetStore store, string key, ReadOnlyMemory<byte> value, EntryVersion? expected, CancellationToken cancellation = default) =>
        store.TryPutAsync(key, value, expected, lifetime: null, cancellation);

    /// <inheritdoc cref="TryPutAsync(IFleetStore, string, ReadOnlyMemory{byte}, EntryVersion?, CancellationToken)"/>
    public static Task<EntryVersion?> TryPutAsync(
        this IFleetStore store, string key, string value, EntryVersion? expected, CancellationToken cancellation = default) =>
        store.TryPutAsync(key, value, expected, lifetime: null, cancellation);

    /// <inheritdoc cref="IFleetStore.TryPutAsync"/>
    public static Task<EntryVersion?> TryPutAsync(
        this IFleetStore store, string key, string value, EntryVersion? expected, TimeSpan? lifetime, CancellationToken cancellation = default) =>
        store.TryPutAsync(key, Encoding.UTF8.GetBytes(value), expected, lifetime, cancellation);

    /// <summary>Atomically adds to a counter, which is an integer stored as text. A missing key counts as 0.</summary>
    /// <returns>The new value, once it is durable.</returns>
    /// <exception cref="InvalidOperationException">The stored value is not a 64-bit integer, or the sum would overflow.</exception>
    public static Task<long> AddAsync(this IFleetStore store, string key, long amount = 1, CancellationToken cancellation = default) =>
        store.AddAsync(key, amount, lifetime: null, cancellation);

    /// <summary>Lists the entries with a key prefix, in byte order of their keys. The list is not a snapshot.</summary>
    public static IAsyncEnumerable<KeyValuePair<string, DataEntry>> ListAsync(
        this IFleetStore store, string prefix = "", CancellationToken cancellation = default) =>
        store.ListAsync(prefix, after: "", cancellation);

    /// <summary>Returns a view that also has the rooms below <c>$rooms/</c>, and the cache and the Data Protection keys below <c>$aspnet/</c>.</summary>
    /// <remarks>
    /// It is meant for an export. Do not write these keys, and never pass it a client's key or prefix. Your own implementation or wrapper of
    /// <see cref="IFleetStore"/> is returned as it is.
    /// </remarks>
    public static IFleetStore WithReservedKeys(this IFleetStore store) => (store as IHasReservedKeys)?.WithReservedKeys() ?? store;

    /// <summary>
    /// Reads a JSON value, changes it and writes it back. If another write came first, it starts again, so no update is lost.
    /// </summary>
    /// <param name="store">The store.</param>
    /// <param name="key">The key.</param>
    /// <param name="update">Computes the new value from the current one, which is the default of <typeparamref name="T"/> if
    /// the key does not exist. It may run several times, so it must have no side effects.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>The value that was written. The entry then has no expiry.</returns>
    /// <exception cref="JsonException">The stored value is not a <typeparamref name="T"/>. It is not overwritten.</exception>
    public static Task<T> UpdateJsonAsync<T>(this IFleetStore store, string key, Func<T?, T> update, CancellationToken cancellation = default) =>
        store.UpdateJsonAsync(key, update, WebType<T>(), lifetime: null, cancellation);

    /// <summary>Updates a JSON value without losing concurrent updates, and gives it a new time to live.</summary>
    /// <returns>The value that was written.</returns>
    public static Task<T> UpdateJsonAsync<T>(
        this IFleetStore store, string key, Func<T?, T> update, TimeSpan? lifetime, CancellationToken cancellation = default) =>
        store.UpdateJsonAsync(key, update, WebType<T>(), lifetime, cancellation);

    /// <summary>Updates a JSON value without losing concurrent updates, with source-generated type metadata.</summary>
    /// <returns>The value that was written.</returns>
    public static async Task<T> UpdateJsonAsync<T>(
        this IFleetStore store, string key, Func<T?, T> update, JsonTypeInfo<T> type, TimeSpan? lifetime = null, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(update);
        for (var backoff = 1; ; backoff = Math.Min(2 * backoff, MaxBackoffMilliseconds))
        {
            var entry = await store.GetAsync(key, cancellation).ConfigureAwait(false);
            var value = update(Parse(key, entry, type));
            var bytes = JsonSerializer.SerializeToUtf8Bytes(value, type);
            if (await store.TryPutAsync(key, bytes, entry?.Version, lifetime, cancellation).ConfigureAwait(false) is not null)
                return value;

            // Without a random pause, callers on the primary's own worker would always win.
            await Task.Delay(Random.Shared.Next(backoff), cancellation).ConfigureAwait(false);
        }
    }

    private static JsonTypeInfo<T> WebType<T>() => JsonSerializerOptions.Web.GetTypeInfo<T>();

    private static T? Parse<T>(string key, DataEntry? entry, JsonTypeInfo<T> type)
    {
        try
        {
            return entry is null ? default : JsonSerializer.Deserialize(entry.Value.Span, type);
        }
        catch (JsonException error)
        {
            throw new JsonException($"The value of the key \"{key}\" is not JSON for {typeof(T).Name}: {error.Message}", error);
        }
    }
}
