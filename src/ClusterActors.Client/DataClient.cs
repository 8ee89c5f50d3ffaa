using System.Buffers;
using System.Text;
using System.Threading.Channels;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Client;

/// <summary>Reads, writes and watches one local store (PROTOCOL.md section 8).</summary>
/// <remarks>
/// The store is the <c>origin</c> that was passed to <see cref="FleetClient"/>, or else that of the allocated worker. Calls are
/// thread-safe and may overlap. To order two calls, await the first. The worker must run the handler <c>data</c>.
/// For the fleet store, use <see cref="FleetStoreClient"/>.
/// </remarks>
public sealed class DataClient : IAsyncDisposable
{
    /// <summary>The maximum number of unread pushes. One more closes the connection.</summary>
    public const int MostPushes = 10_000;

    private const DataStoreKind Store = DataStoreKind.Local;

    private readonly Channel<DataPush> _pushes = Channel.CreateBounded<DataPush>(MostPushes);
    private readonly DataPipeline _pipeline;
    private readonly ServerAddress _worker;
    private readonly string? _origin;

    /// <summary>Creates a client that uses a connection exclusively, and closes it when disposed.</summary>
    /// <param name="connection">The connection.</param>
    public DataClient(WorkerConnection connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        _worker = connection.Allocation.Worker;
        _origin = connection.Allocation.Origin;
        Pushes = new LosslessReader<DataPush>(_pushes.Reader);
        _pipeline = new DataPipeline(connection, Queue, lost => _pushes.Writer.TryComplete(lost));
    }

    /// <summary>
    /// The changes of watched keys, in version order. Keep reading while you watch a key. The channel completes with a
    /// <see cref="ConnectionLostException"/>.
    /// </summary>
    public ChannelReader<DataPush> Pushes { get; }

    /// <summary>Creates or replaces an entry.</summary>
    /// <param name="key">1-1,024 bytes of UTF-8.</param>
    /// <param name="value">Up to 1 MiB. The worker's message size limit may allow slightly less.</param>
    /// <param name="condition">The condition that the current entry must meet.</param>
    /// <param name="lifetime">Whole seconds, from 1 s to 10 years. By default the entry does not expire.</param>
    /// <param name="cancellation">Cancels the wait. The write may still be applied.</param>
    /// <exception cref="ArgumentOutOfRangeException">The lifetime is not a whole number of seconds in that range.</exception>
    /// <exception cref="DataRefusedException">The write failed or its result is unknown. See the code.</exception>
    /// <exception cref="ConnectionLostException">The connection was lost. The write may have been applied.</exception>
    public async Task<DataWritten> PutAsync(
        string key,
        ReadOnlyMemory<byte> value,
        EntryCondition condition = default,
        TimeSpan? lifetime = null,
        CancellationToken cancellation = default)
    {
        var expires = Seconds(lifetime);
        var reply = await AskAsync(
            (writer, seq) => DataRequestWriter.WritePut(writer, seq, key, value.Span, condition, expires, _origin, Store), cancellation).ConfigureAwait(false);
        return Written(reply);
    }

    /// <summary>Creates or replaces an entry with a text value.</summary>
    /// <inheritdoc cref="PutAsync(string, ReadOnlyMemory{byte}, EntryCondition, TimeSpan?, CancellationToken)"/>
    public Task<DataWritten> PutAsync(
        string key,
        string value,
        EntryCondition condition = default,
        TimeSpan? lifetime = null,
        CancellationToken cancellation = default) =>
        PutAsync(key, Encoding.UTF8.GetBytes(value), condition, lifetime, cancellation);

    /// <summary>Reads an entry.</summary>
    /// <returns>The entry, or <see langword="null"/> if it does not exist.</returns>
    /// <exception cref="DataRefusedException">The worker cannot serve the store now.</exception>
    /// <exception cref="ConnectionLostException">The connection has ended.</exception>
    public async Task<StoredEntry?> GetAsync(string key, CancellationToken cancellation = default)
    {
        var reply = await AskAsync(
            (writer, seq) => DataRequestWriter.WriteGet(writer, seq, key, _origin, Store), cancellation, allowedCode: DataCode.NotFound).ConfigureAwait(false);
        return reply.IsOk ? new StoredEntry(reply.Value, VersionOf(reply)) : null;
    }

    /// <summary>Removes an entry.</summary>
    /// <param name="key">The key.</param>
    /// <param name="version">The version that the entry must have. By default any version is removed.</param>
    /// <param name="cancellation">Cancels the wait. The entry may still be removed.</param>
    /// <returns>The write, or <see langword="null"/> if the entry does not exist.</returns>
    /// <exception cref="DataRefusedException">The removal failed or its result is unknown. See the code.</exception>
    /// <exception cref="ConnectionLostException">The connection was lost. The entry may have been removed.</exception>
    public async Task<DataWritten?> RemoveAsync(string key, EntryVersion? version = null, CancellationToken cancellation = default)
    {
        var condition = version is { } wanted ? EntryCondition.Of(wanted) : EntryCondition.Any;
        var reply = await AskAsync(
            (writer, seq) => DataRequestWriter.WriteRemove(writer, seq, key, condition, _origin, Store), cancellation, allowedCode: DataCode.NotFound)
                .ConfigureAwait(false);
        return reply.IsOk ? Written(reply) : null;
    }

    /// <summary>Lists keys in byte order.</summary>
    /// <param name="prefix">The prefix of the keys, or empty for all keys.</param>
    /// <param name="after">The last key of the previous page, or empty for the first page.</param>
    /// <param name="limit">The page size, 1-1,000.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DataRefusedException">The worker cannot serve the store now.</exception>
    /// <exception cref="ConnectionLostException">The connection has ended.</exception>
    public async Task<KeyPage> ListAsync(
        string prefix = "", string after = "", int limit = DataLimits.DefaultListed, CancellationToken cancellation = default)
    {
        var reply = await AskAsync((writer, seq) => DataRequestWriter.WriteList(writer, seq, prefix, after, limit, _origin, Store), cancellation)
            .ConfigureAwait(false);
        return new KeyPage(reply.Keys, reply.More);
    }

    /// <summary>Watches a key. Its changes arrive in <see cref="Pushes"/>.</summary>
    /// <exception cref="DataRefusedException">There are too many watches, or the worker cannot serve the store now.</exception>
    /// <exception cref="ConnectionLostException">The connection has ended.</exception>
    public Task WatchAsync(string key, CancellationToken cancellation = default) =>
        AskAsync((writer, seq) => DataRequestWriter.WriteWatch(writer, seq, key, isPrefix: false, _origin, Store), cancellation);

    /// <summary>Watches all keys with a prefix. Their changes arrive in <see cref="Pushes"/>.</summary>
    /// <inheritdoc cref="WatchAsync"/>
    public Task WatchPrefixAsync(string prefix, CancellationToken cancellation = default) =>
        AskAsync((writer, seq) => DataRequestWriter.WriteWatch(writer, seq, prefix, isPrefix: true, _origin, Store), cancellation);

    /// <summary>Removes all watches.</summary>
    /// <exception cref="ConnectionLostException">The connection has ended.</exception>
    public Task UnwatchAsync(CancellationToken cancellation = default) =>
        AskAsync((writer, seq) => DataRequestWriter.WriteUnwatch(writer, seq, null, isPrefix: false, _origin, Store), cancellation);

    /// <summary>Closes the connection.</summary>
    public ValueTask DisposeAsync() => _pipeline.DisposeAsync();

    internal static int Seconds(TimeSpan? lifetime)
    {
        if (lifetime is not { } life)
            return 0;
        if (life.Ticks % TimeSpan.TicksPerSecond != 0 || life.TotalSeconds is < 1 or > DataLimits.MaxExpirySeconds)
            throw new ArgumentOutOfRangeException(
                nameof(lifetime), life, $"The lifetime must be a whole number of seconds from 1 to {DataLimits.MaxExpirySeconds}.");
        return (int)life.TotalSeconds;
    }

    private void Queue(DataPush push)
    {
        if (!_pushes.Writer.TryWrite(push))
            throw new ConnectionLostException(_worker, "sent more pushes than were read, so the connection was closed");
    }

    private async Task<DataReply> AskAsync(
        Action<IBufferWriter<byte>, string> write, CancellationToken cancellation, string? allowedCode = null)
    {
        var reply = await _pipeline.AskAsync(write, cancellation).ConfigureAwait(false);
        return reply.IsOk || (allowedCode is not null && reply.Code == allowedCode)
            ? reply
            : throw new DataRefusedException(_worker, reply.Code ?? "internal", reply.Msg ?? "no reason was given", reply.Version);
    }

    private DataWritten Written(DataReply reply) => new(VersionOf(reply), reply.Acks);

    private EntryVersion VersionOf(DataReply reply) =>
        reply.Version ?? throw new DataRefusedException(_worker, "internal", "the reply has no version", null);
}

/// <summary>The result of a successful write.</summary>
/// <param name="Version">The version of the write.</param>
/// <param name="Acks">Where the write is durable, or <see langword="null"/> if this client does not know the reported
/// level.</param>
public readonly record struct DataWritten(EntryVersion Version, AckLevel? Acks);

/// <summary>A page of keys.</summary>
/// <param name="Keys">The keys in byte order.</param>
/// <param name="More">Whether more keys follow the last one.</param>
public sealed record KeyPage(IReadOnlyList<string> Keys, bool More);

/// <summary>An entry that was read.</summary>
/// <param name="Value">The value.</param>
/// <param name="Version">The version of the write that set the value.</param>
public sealed record StoredEntry(ReadOnlyMemory<byte> Value, EntryVersion Version)
{
    /// <summary>The value as text.</summary>
    public string Text => Encoding.UTF8.GetString(Value.Span);
}
