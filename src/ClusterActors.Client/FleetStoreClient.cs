using System.Buffers;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Client;

/// <summary>
/// Reads, writes and watches the fleet store through any worker that runs the handler <c>store</c> (PROTOCOL.md section 8). It
/// connects to another worker when its worker fails or leaves. Create it with <see cref="FleetClient.OpenStore"/>.
/// </summary>
/// <remarks>
/// Calls are thread-safe and may overlap. To order two calls, await the first. A call is repeated while that is safe: a read
/// always, and a write only if it certainly had no effect. A call that does not succeed in time throws
/// <see cref="StoreRequestException"/>, which says whether a write may have happened. A cancelled write may still take effect.
/// </remarks>
public sealed class FleetStoreClient : IAsyncDisposable
{
    private const int MaxBackoffMilliseconds = 64;
    private const DataStoreKind Store = DataStoreKind.Fleet;

    private readonly StoreConnector _connector;
    private readonly TimeProvider _time;

    internal FleetStoreClient(Func<CancellationToken, Task<WorkerConnection>> connect, TimeSpan timeout, TimeProvider time) =>
        (_connector, _time) = (new StoreConnector(connect, timeout, time), time);

    /// <summary>The worker of the current connection, or <see langword="null"/> if there is none.</summary>
    public WorkerAllocation? Worker => _connector.Worker;

    /// <summary>Reads an entry, with the version that a conditional write needs.</summary>
    /// <returns>The entry, or <see langword="null"/> if the key does not exist or has expired.</returns>
    public async Task<StoredEntry?> GetAsync(string key, CancellationToken cancellation = default)
    {
        var reply = await _connector.AskAsync((writer, seq) => DataRequestWriter.WriteGet(writer, seq, key, store: Store), isWrite: false, cancellation)
            .ConfigureAwait(false);
        return reply.Code == DataCode.NotFound ? null : new StoredEntry(Succeeded(reply).Value, VersionOf(reply));
    }

    /// <summary>Reads a JSON value, with <see cref="JsonSerializerOptions.Web"/>.</summary>
    /// <returns>The value, or the default of <typeparamref name="T"/> if the key does not exist or has expired.</returns>
    /// <exception cref="JsonException">The stored value is not a <typeparamref name="T"/>. The message names the key.</exception>
    /// <remarks>
    /// Your constructors and converters run in the caller's synchronization context. A UI thread must await this call, or use <see cref="GetAsync"/>.
    /// </remarks>
    public async Task<T?> GetJsonAsync<T>(string key, CancellationToken cancellation = default) =>
        Parse<T>(key, await GetAsync(key, cancellation).ConfigureAwait(true));

    /// <summary>Creates or replaces an entry.</summary>
    /// <param name="key">1-1,024 bytes of UTF-8.</param>
    /// <param name="value">Up to 1 MiB.</param>
    /// <param name="lifetime">Whole seconds, from 1 s to 10 years. By default the entry does not expire.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>The new version, once the write is durable.</returns>
    public async Task<DataWritten> PutAsync(string key, ReadOnlyMemory<byte> value, TimeSpan? lifetime = null, CancellationToken cancellation = default) =>
        Written(await WriteAsync(key, value, EntryCondition.Any, lifetime, cancellation).ConfigureAwait(false));

    /// <inheritdoc cref="PutAsync(string, ReadOnlyMemory{byte}, TimeSpan?, CancellationToken)"/>
    public Task<DataWritten> PutAsync(string key, string value, TimeSpan? lifetime = null, CancellationToken cancellation = default) =>
        PutAsync(key, Encoding.UTF8.GetBytes(value), lifetime, cancellation);

    /// <summary>Creates or replaces an entry with a JSON value.</summary>
    /// <inheritdoc cref="PutAsync(string, ReadOnlyMemory{byte}, TimeSpan?, CancellationToken)"/>
    public Task<DataWritten> PutJsonAsync<T>(string key, T value, TimeSpan? lifetime = null, CancellationToken cancellation = default) =>
        PutAsync(key, JsonSerializer.SerializeToUtf8Bytes(value, WebType<T>()), lifetime, cancellation);

    /// <summary>Writes an entry only if it has not changed since you read it.</summary>
    /// <param name="key">1-1,024 bytes of UTF-8.</param>
    /// <param name="value">Up to 1 MiB.</param>
    /// <param name="expected">The version that the entry must have; <see langword="null"/> if it must not exist.</param>
    /// <param name="lifetime">Whole seconds, from 1 s to 10 years. By default the entry does not expire.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>The new version; <see langword="null"/> if the condition did not hold.</returns>
    public async Task<DataWritten?> TryPutAsync(
        string key, ReadOnlyMemory<byte> value, EntryVersion? expected, TimeSpan? lifetime = null, CancellationToken cancellation = default)
    {
        var reply = await WriteAsync(key, value, expected is { } version ? EntryCondition.Of(version) : EntryCondition.Absent, lifetime, cancellation)
            .ConfigureAwait(false);
        return reply.Code == DataCode.Conflict ? null : Written(reply);
    }

    /// <inheritdoc cref="TryPutAsync(string, ReadOnlyMemory{byte}, EntryVersion?, TimeSpan?, CancellationToken)"/>
    public Task<DataWritten?> TryPutAsync(
        string key, string value, EntryVersion? expected, TimeSpan? lifetime = null, CancellationToken cancellation = default) =>
        TryPutAsync(key, Encoding.UTF8.GetBytes(value), expected, lifetime, cancellation);

    /// <summary>Removes an entry.</summary>
    /// <returns>False if the key did not exist.</returns>
    public Task<bool> RemoveAsync(string key, CancellationToken cancellation = default) => RemoveAsync(key, EntryCondition.Any, cancellation);

    /// <summary>Removes an entry only if it has the expected version.</summary>
    /// <returns>False if the entry has another version or does not exist.</returns>
    public Task<bool> TryRemoveAsync(string key, EntryVersion expected, CancellationToken cancellation = default) =>
        RemoveAsync(key, EntryCondition.Of(expected), cancellation);

    /// <summary>Reads a value, changes it and writes it back. If another write came first, it starts again.</summary>
    /// <param name="key">The key.</param>
    /// <param name="update">Computes the new value from the current entry, which is <see langword="null"/> if the key does not
    /// exist. It may run several times, so it must have no side effects.</param>
    /// <param name="lifetime">The new time to live. By default the entry no longer expires.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>The entry that was written.</returns>
    /// <remarks><paramref name="update"/> runs in the caller's synchronization context, so a UI thread must await this call.</remarks>
    public async Task<StoredEntry> UpdateAsync(
        string key, Func<StoredEntry?, ReadOnlyMemory<byte>> update, TimeSpan? lifetime = null, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(update);
        return await UpdateForAsync(key, update, lifetime, CallerContext.Capture(), cancellation).ConfigureAwait(false);
    }

    /// <summary>Updates a JSON value without losing concurrent updates, as <see cref="UpdateAsync"/> does.</summary>
    /// <returns>The value that was written.</returns>
    /// <exception cref="JsonException">The stored value is not a <typeparamref name="T"/>. It is not overwritten.</exception>
    public async Task<T> UpdateJsonAsync<T>(string key, Func<T?, T> update, TimeSpan? lifetime = null, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(update);
        T value = default!;
        await UpdateAsync(key, entry => JsonSerializer.SerializeToUtf8Bytes(value = update(Parse<T>(key, entry)), WebType<T>()), lifetime, cancellation)
            .ConfigureAwait(false);
        return value;
    }

    /// <summary>Atomically adds to a counter, which is an integer stored as text. A missing key counts as 0.</summary>
    /// <param name="key">The key.</param>
    /// <param name="amount">The amount to add. May be negative.</param>
    /// <param name="lifetime">The new time to live. By default the counter no longer expires.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>The new value.</returns>
    /// <exception cref="InvalidOperationException">The stored value is not a 64-bit integer, or the sum would overflow.</exception>
    public async Task<long> AddAsync(string key, long amount = 1, TimeSpan? lifetime = null, CancellationToken cancellation = default)
    {
        long sum = 0;
        await UpdateForAsync(key, Add, lifetime, caller: default, cancellation).ConfigureAwait(false);
        return sum;

        ReadOnlyMemory<byte> Add(StoredEntry? entry) => Encoding.UTF8.GetBytes((sum = Sum(key, entry, amount)).ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Lists keys in byte order, and reads further pages as you enumerate. The list is not a snapshot.</summary>
    /// <param name="prefix">The key prefix; empty for all keys.</param>
    /// <param name="after">Lists only keys after this one; empty to start with the first.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    public async IAsyncEnumerable<string> ListAsync(string prefix = "", string after = "", [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        while (true)
        {
            var page = Succeeded(await _connector.AskAsync(WriteRequest, isWrite: false, cancellation).ConfigureAwait(false));
            foreach (var key in page.Keys)
                yield return after = key;
            if (!page.More || page.Keys.Count == 0)
                yield break;
        }

        void WriteRequest(IBufferWriter<byte> writer, string seq) =>
            DataRequestWriter.WriteList(writer, seq, prefix, after, DataLimits.MaxListed, store: Store);
    }

    /// <summary>Reports the changes to one key until you stop enumerating. The watch survives reconnects.</summary>
    /// <remarks>
    /// The first item is <see cref="WatchEventKind.Reset"/>, and means that the watch is active: read the current entries now. It
    /// is repeated whenever changes may have been missed: after a reconnect, a move or a failover, or if you fall far behind.
    /// </remarks>
    /// <exception cref="StoreRequestException">The key or prefix is invalid, or this client has too many watches.</exception>
    public IAsyncEnumerable<WatchEvent> WatchAsync(string key, CancellationToken cancellation = default) =>
        _connector.WatchAsync(new WatchTarget(key ?? throw new ArgumentNullException(nameof(key)), IsPrefix: false), cancellation);

    /// <summary>Reports the changes to all keys with a prefix until you stop enumerating. The changes of one key arrive in order.</summary>
    /// <inheritdoc cref="WatchAsync"/>
    public IAsyncEnumerable<WatchEvent> WatchPrefixAsync(string prefix, CancellationToken cancellation = default) =>
        _connector.WatchAsync(new WatchTarget(prefix ?? throw new ArgumentNullException(nameof(prefix)), IsPrefix: true), cancellation);

    /// <summary>Closes the connection and ends all watches. Calls in flight fail.</summary>
    public ValueTask DisposeAsync() => _connector.DisposeAsync();

    private static JsonTypeInfo<T> WebType<T>() => JsonSerializerOptions.Web.GetTypeInfo<T>();

    private static T? Parse<T>(string key, StoredEntry? entry)
    {
        try
        {
            return entry is null ? default : JsonSerializer.Deserialize(entry.Value.Span, WebType<T>());
        }
        catch (JsonException error)
        {
            throw new JsonException($"The value of the key \"{key}\" is not JSON for {typeof(T).Name}: {error.Message}", error);
        }
    }

    private static long Sum(string key, StoredEntry? entry, long amount)
    {
        long count = 0;
        if (entry is not null && !long.TryParse(entry.Value.Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out count))
            throw new InvalidOperationException($"The value of the key \"{key}\" is not a 64-bit integer.");
        var sum = (Int128)count + amount;
        return sum >= long.MinValue && sum <= long.MaxValue ? (long)sum : throw new InvalidOperationException($"The counter \"{key}\" would overflow.");
    }

    private static DataReply Succeeded(DataReply reply) => reply.IsOk ? reply : throw StoreRequestException.Of(reply);

    private static DataWritten Written(DataReply reply) => new(VersionOf(Succeeded(reply)), reply.Acks);

    private static EntryVersion VersionOf(DataReply reply) =>
        reply.Version ?? throw new StoreRequestException(DataCode.Timeout, "The worker's reply has no version. Check that it runs the handler store.");

    private async Task<StoredEntry> UpdateForAsync(
        string key, Func<StoredEntry?, ReadOnlyMemory<byte>> update, TimeSpan? lifetime, CallerContext caller, CancellationToken cancellation)
    {
        for (var backoff = 1; ; backoff = Math.Min(2 * backoff, MaxBackoffMilliseconds))
        {
            var entry = await GetAsync(key, cancellation).ConfigureAwait(false);
            var value = await caller.RunAsync(() => update(entry), cancellation).ConfigureAwait(false);
            if (await TryPutAsync(key, value, entry?.Version, lifetime, cancellation).ConfigureAwait(false) is { } written)
                return new StoredEntry(value, written.Version);

            // Without a random pause, the client that is closest to the primary would always win.
            await Task.Delay(TimeSpan.FromMilliseconds(Random.Shared.Next(backoff)), _time, cancellation).ConfigureAwait(false);
        }
    }

    private Task<DataReply> WriteAsync(string key, ReadOnlyMemory<byte> value, EntryCondition condition, TimeSpan? lifetime, CancellationToken cancellation)
    {
        // A worker closes the connection for a message above its limit, which would fail the other calls too.
        if (value.Length > DataLimits.MaxValueBytes)
            throw new StoreRequestException(DataCode.TooLarge, $"The value has {value.Length} bytes. The limit is {DataLimits.MaxValueBytes}.");
        var expires = DataClient.Seconds(lifetime);
        return _connector.AskAsync(
            (writer, seq) => DataRequestWriter.WritePut(writer, seq, key, value.Span, condition, expires, store: Store), isWrite: true, cancellation);
    }

    private async Task<bool> RemoveAsync(string key, EntryCondition condition, CancellationToken cancellation)
    {
        var reply = await _connector.AskAsync(
            (writer, seq) => DataRequestWriter.WriteRemove(writer, seq, key, condition, store: Store), isWrite: true, cancellation).ConfigureAwait(false);
        return reply.Code is not (DataCode.NotFound or DataCode.Conflict) && Succeeded(reply).IsOk;
    }
}

/// <summary>Thrown when a call of <see cref="FleetStoreClient"/> fails.</summary>
/// <param name="code">One of <see cref="DataCode"/>, or a code of a newer version.</param>
/// <param name="message">What failed and why.</param>
public sealed class StoreRequestException(string code, string message) : FleetException(message)
{
    /// <summary>
    /// The error code: <c>unavailable</c> if nothing was done, <c>timeout</c> if the outcome of a write is unknown, or the
    /// worker's code for an invalid request, such as <c>too-large</c>.
    /// </summary>
    public string Code { get; } = code;

    /// <summary>Whether the write may have taken effect, or still may. Read the key to find out. If false, it is safe to retry.</summary>
    public bool MayHaveHappened => Code == DataCode.Timeout;

    /// <summary>The HTTP status with which a worker refused this client, such as 401 for a rejected token.</summary>
    public int? Status { get; init; }

    internal static StoreRequestException Of(DataReply reply) =>
        new(reply.Code ?? "internal", $"The worker refused ({reply.Code}): {reply.Msg?.TrimEnd('.') ?? "no reason was given"}.");
}
