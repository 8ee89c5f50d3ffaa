using ClusterActors.Protocol.Backup;

namespace ClusterActors.Client;

/// <summary>
/// Reads all entries of a local store or a partition from a worker, through a backup stream (PROTOCOL.md section 4.10). It
/// sees a snapshot taken at the first read, however long reading takes. Calls must not overlap.
/// </summary>
internal sealed class OriginReader : IAsyncDisposable
{
    // The store is blocked while the worker collects a page.
    private const int MaxPageBytes = 1024 * 1024;

    private readonly BackupStream _stream;
    private readonly TimeSpan _timeout;

    private OriginReader(BackupStream stream, TimeSpan timeout) => (_stream, _timeout) = (stream, timeout);

    /// <summary>How much longer than other replies a page may take.</summary>
    internal TimeSpan ExtraPageTime { get; set; }

    /// <summary>Opens a stream.</summary>
    /// <param name="worker">Cluster port of the worker.</param>
    /// <param name="origin">The name of the local store, or of a partition, such as <c>fleet/7</c>.</param>
    /// <param name="by">The caller's name, 1-128 bytes without control characters.</param>
    /// <param name="settings">Limits and credentials. Each reply may take <see cref="ClientSettings.Timeout"/>.</param>
    /// <param name="time">The clock for timeouts.</param>
    /// <param name="cancellation">Cancels the attempt.</param>
    /// <exception cref="WorkerUnreachableException">The worker is unreachable or does not have this store.</exception>
    public static async Task<OriginReader> OpenAsync(
        ServerAddress worker, string origin, string by, ClientSettings? settings = null, TimeProvider? time = null, CancellationToken cancellation = default)
    {
        settings ??= new ClientSettings();
        var request = new BackupStreamRequest(origin, by, StreamUse.Read);
        var stream = await BackupStream.OpenAsync(worker, request, settings, time ?? TimeProvider.System, cancellation).ConfigureAwait(false);
        return new OriginReader(stream, settings.Timeout);
    }

    /// <summary>Reads the next entries in key order.</summary>
    /// <param name="after">The last key that was read, or empty for the first call.</param>
    /// <param name="cancellation">Cancels the read. The stream is unusable afterwards.</param>
    /// <returns>Put records in the log format, and the last log record that the snapshot includes. No records means the
    /// end.</returns>
    /// <exception cref="WorkerUnreachableException">The connection has ended, or no reply arrived in time.</exception>
    public async Task<BackupMessage.Fetched> ReadAsync(ReadOnlyMemory<byte> after, CancellationToken cancellation = default)
    {
        await _stream.SendAsync(new BackupMessage.FetchEntries(after, MaxPageBytes), _timeout, cancellation).ConfigureAwait(false);
        return await _stream.ReceiveAsync<BackupMessage.Fetched>(_timeout + ExtraPageTime, cancellation).ConfigureAwait(false);
    }

    /// <summary>Closes the stream.</summary>
    public ValueTask DisposeAsync() => _stream.DisposeAsync();

    /// <summary>Keeps the stream open until the next call, however late that is.</summary>
    internal void KeepOpen() => _stream.KeepOpen();

    /// <summary>Takes the snapshot now, and pauses the writes of the partition. Returns why the worker refuses, or null.</summary>
    /// <exception cref="WorkerUnreachableException">The connection has ended, or no reply arrived in time.</exception>
    internal Task<string?> PauseAsync(CancellationToken cancellation) => AskAsync(new BackupMessage.Pause(), cancellation);

    /// <summary>Lets the writes continue. Returns why the pause has not lasted until now, or null.</summary>
    /// <exception cref="WorkerUnreachableException">The connection has ended, or no reply arrived in time.</exception>
    internal Task<string?> ResumeAsync(CancellationToken cancellation) => AskAsync(new BackupMessage.Resume(), cancellation);

    private async Task<string?> AskAsync(BackupMessage request, CancellationToken cancellation)
    {
        await _stream.SendAsync(request, _timeout, cancellation).ConfigureAwait(false);
        var reply = await _stream.ReceiveAsync<BackupMessage.Paused>(_timeout, cancellation).ConfigureAwait(false);
        KeepOpen();
        return reply.Refused;
    }
}
