using System.Buffers;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Backup;

namespace ClusterActors.Client;

/// <summary>
/// Reads all entries of a local store from a worker, through a backup stream (PROTOCOL.md section 4.10). It sees a snapshot
/// taken at the first read, however long reading takes. Calls must not overlap.
/// </summary>
public sealed class OriginReader : IAsyncDisposable
{
    // The store is blocked while the worker collects a page.
    private const int MaxPageBytes = 1024 * 1024;

    private readonly BackupMessageWriter _writer = new();
    private readonly BackupMessageReader _reader = new();
    private readonly ServerAddress _worker;
    private readonly FramedConnection _connection;
    private readonly TimeSpan _timeout;
    private readonly TimeProvider _time;

    private OriginReader(ServerAddress worker, FramedConnection connection, TimeSpan timeout, TimeProvider time)
    {
        _worker = worker;
        _connection = connection;
        _timeout = timeout;
        _time = time;
    }

    /// <summary>Opens a stream.</summary>
    /// <param name="worker">Cluster port of the worker.</param>
    /// <param name="origin">The name of the local store.</param>
    /// <param name="by">The caller's name, 1-128 bytes without control characters.</param>
    /// <param name="settings">Limits and credentials. Each reply may take <see cref="ClientSettings.Timeout"/>.</param>
    /// <param name="time">The clock for timeouts.</param>
    /// <param name="cancellation">Cancels the attempt.</param>
    /// <exception cref="WorkerUnreachableException">The worker is unreachable or does not have this store.</exception>
    public static Task<OriginReader> OpenAsync(
        ServerAddress worker, string origin, string by, ClientSettings? settings = null, TimeProvider? time = null, CancellationToken cancellation = default)
    {
        settings ??= new ClientSettings();
        time ??= TimeProvider.System;
        return WithinAsync(worker, settings.Timeout, time, async limited =>
        {
            var connection = await new LinkDialer(settings, BackupMessage.MaxBytes, time, settings.Key).DialAsync(worker, settings.Timeout, cancellation);
            try
            {
                var answer = await new ManagerLink(worker, connection).AskAsync(new BackupStreamRequest(origin, by, StreamUse.Read), limited);
                return answer.Reply.IsDone
                    ? new OriginReader(worker, connection, settings.Timeout, time)
                    : throw new LinkException($"refused ({answer.Reply.Code}): {answer.Reply.Msg?.TrimEnd('.')}");
            }
            catch
            {
                connection.Abort();
                throw;
            }
        }, cancellation);
    }

    /// <summary>Reads the next entries in key order.</summary>
    /// <param name="after">The last key that was read, or empty for the first call.</param>
    /// <param name="cancellation">Cancels the read. The stream is unusable afterwards.</param>
    /// <returns>Put records in the log format, and the last log record that the snapshot includes. No records means the
    /// end.</returns>
    /// <exception cref="WorkerUnreachableException">The connection has ended, or no reply arrived in time.</exception>
    public Task<BackupMessage.Fetched> ReadAsync(ReadOnlyMemory<byte> after, CancellationToken cancellation = default) =>
        WithinAsync(_worker, _timeout, _time, async limited =>
        {
            var request = new ArrayBufferWriter<byte>();
            _writer.Write(request, new BackupMessage.FetchEntries(after, MaxPageBytes));
            await _connection.SendFrameAsync(request.WrittenMemory, limited);
            var received = await _connection.ReceiveAsync(limited);
            var reason = "a text message";
            if (received.IsText || _reader.Read(received.Payload.Span, out var message, out reason) != ReadStatus.Done)
                throw new LinkException($"sent an invalid backup message: {reason}");
            return message as BackupMessage.Fetched ?? throw new LinkException("sent another message instead of the requested entries");
        }, cancellation);

    /// <summary>Closes the stream.</summary>
    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private static async Task<T> WithinAsync<T>(
        ServerAddress worker, TimeSpan timeout, TimeProvider time, Func<CancellationToken, Task<T>> ask, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            return await ask(either.Token);
        }
        catch (LinkException failure)
        {
            throw new WorkerUnreachableException(worker, failure.Message);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new WorkerUnreachableException(worker, FormattableString.Invariant($"did not answer within {timeout.TotalSeconds:0.##} s"));
        }
    }
}
