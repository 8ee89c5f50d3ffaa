using System.Buffers;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Client;

/// <summary>
/// Sends batches of requests to the fleet store through the cluster port of any worker, which routes them (PROTOCOL.md section
/// 4.14), or to a local store through that of its primary. It needs operator access. Calls must not overlap.
/// </summary>
internal sealed class ForwardingLink : IAsyncDisposable
{
    // The worker refuses reads while too many bytes of its responses are unconfirmed.
    private const int ConfirmBytes = 1024 * 1024;

    private readonly BackupStream _stream;
    private readonly TimeSpan _timeout;
    private long _lastId;
    private long _received;
    private long _confirmed;

    private ForwardingLink(BackupStream stream, TimeSpan timeout) => (_stream, _timeout) = (stream, timeout);

    /// <summary>Opens a link to the fleet store, or to the local store <paramref name="origin"/>. <paramref name="by"/> is the caller's name.</summary>
    /// <exception cref="WorkerUnreachableException">The worker is unreachable or refuses.</exception>
    public static async Task<ForwardingLink> OpenAsync(
        ServerAddress worker, string? origin, string by, ClientSettings settings, TimeProvider time, CancellationToken cancellation)
    {
        var request = new BackupStreamRequest(origin ?? FleetPartitions.Origin, by, origin is null ? StreamUse.Forward : StreamUse.Import);

        // The worker itself waits for a partition that fails over, so its response can take longer than a command.
        var stream = await BackupStream.OpenAsync(worker, request, settings, time, cancellation).ConfigureAwait(false);
        return new ForwardingLink(stream, 2 * settings.CommandTimeout);
    }

    /// <summary>Sends the requests in one message, and returns when each has its response.</summary>
    /// <param name="requests">At most 1,000 requests and 8 MiB. Their ids are replaced.</param>
    /// <param name="handle">Called with the index of a request and its response, in any order.</param>
    /// <param name="cancellation">Cancels the wait. The link is unusable afterwards.</param>
    /// <exception cref="WorkerUnreachableException">The link failed. Writes without a response may have been applied.</exception>
    public async Task SendAsync(IReadOnlyList<StoreRequest> requests, Action<int, StoreResponse> handle, CancellationToken cancellation)
    {
        var items = new ArrayBufferWriter<byte>();
        var pending = new Dictionary<long, int>(requests.Count);
        foreach (var (index, request) in requests.Index())
        {
            pending[++_lastId] = index;
            StoreCodec.Write(items, request with { Id = _lastId });
        }

        await SendAsync(items.WrittenMemory, cancellation).ConfigureAwait(false);
        while (pending.Count > 0)
        {
            var message = await _stream.ReceiveAsync<BackupMessage.Forwarded>(_timeout, cancellation).ConfigureAwait(false);
            var responses = StoreCodec.ReadResponses(message.Items) ?? throw Broken("sent malformed responses");

            // The id 0 marks a notification.
            foreach (var response in responses.Where(response => response.Id != 0))
                handle(pending.Remove(response.Id, out var index) ? index : throw Broken("sent a response to an unknown request"), response);
            _received += message.Items.Length;
            if (_received - _confirmed >= ConfirmBytes)
                await SendAsync(default, cancellation).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _stream.DisposeAsync();

    private Task SendAsync(ReadOnlyMemory<byte> items, CancellationToken cancellation)
    {
        _confirmed = _received;
        return _stream.SendAsync(new BackupMessage.Forwarded(_received, items), _timeout, cancellation);
    }

    private WorkerUnreachableException Broken(string reason) => new(_stream.Worker, reason);
}
