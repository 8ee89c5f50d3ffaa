using System.Buffers;
using System.Net;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Client;

/// <summary>
/// A link to a worker's cluster port that carries backup messages (PROTOCOL.md section 4.10). Calls must not overlap. Each
/// call throws <see cref="WorkerUnreachableException"/> if the link fails or times out.
/// </summary>
internal sealed class BackupStream : IAsyncDisposable
{
    private readonly BackupMessageWriter _writer = new();
    private readonly BackupMessageReader _reader = new();
    private readonly FramedConnection _connection;
    private readonly TimeProvider _time;
    private Task<WorkerMessage>? _next;

    private BackupStream(ServerAddress worker, FramedConnection connection, TimeProvider time) => (Worker, _connection, _time) = (worker, connection, time);

    public ServerAddress Worker { get; }

    public static Task<BackupStream> OpenAsync(
        ServerAddress worker, BackupStreamRequest request, ClientSettings settings, TimeProvider time, CancellationToken cancellation) =>
        WithinAsync(worker, settings.Timeout, time, async limited =>
        {
            var connection = await new LinkDialer(settings, BackupMessage.MaxBytes, time, settings.Key).DialAsync(worker, settings.Timeout, cancellation)
                .ConfigureAwait(false);
            try
            {
                var answer = await new ManagerLink(worker, connection).AskAsync(request, limited).ConfigureAwait(false);
                return answer.Reply.IsDone
                    ? new BackupStream(worker, connection, time)
                    : throw new LinkException($"refused ({answer.Reply.Code}): {answer.Reply.Msg?.TrimEnd('.')}")
                    {
                        Status = (int?)StatusOf(answer.Reply.Code),
                    };
            }
            catch
            {
                connection.Abort();
                throw;
            }
        }, cancellation);

    public Task SendAsync(BackupMessage message, TimeSpan timeout, CancellationToken cancellation) =>
        WithinAsync(Worker, timeout, _time, async limited =>
        {
            var frame = new ArrayBufferWriter<byte>();
            _writer.Write(frame, message);
            await _connection.SendFrameAsync(frame.WrittenMemory, limited).ConfigureAwait(false);
            return true;
        }, cancellation);

    /// <summary>Answers the worker's pings until the next message arrives. The worker closes a link that stays silent.</summary>
    public void KeepOpen() => _next ??= _connection.ReceiveAsync(CancellationToken.None);

    /// <summary>Receives the next message, which must be a <typeparamref name="T"/>.</summary>
    public Task<T> ReceiveAsync<T>(TimeSpan timeout, CancellationToken cancellation)
        where T : BackupMessage =>
        WithinAsync(Worker, timeout, _time, async limited =>
        {
            var received = await (_next?.WaitAsync(limited) ?? _connection.ReceiveAsync(limited)).ConfigureAwait(false);
            _next = null;
            var reason = "a text message";
            if (received.IsText || _reader.Read(received.Payload.Span, out var message, out reason) != ReadStatus.Done)
                throw new LinkException($"sent an invalid backup message: {reason}");
            return message as T ?? throw new LinkException("sent another message instead of the reply");
        }, cancellation);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_next is Task receiving)
        {
            _connection.GiveUp("is no longer needed");
            await receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await _connection.DisposeAsync().ConfigureAwait(false);
    }

    private static HttpStatusCode? StatusOf(string? code) => code switch
    {
        FailureCode.NotAuthorized => HttpStatusCode.Forbidden,
        FailureCode.BadRequest => HttpStatusCode.BadRequest,
        _ => null,
    };

    private static async Task<T> WithinAsync<T>(
        ServerAddress worker, TimeSpan timeout, TimeProvider time, Func<CancellationToken, Task<T>> ask, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            return await ask(either.Token).ConfigureAwait(false);
        }
        catch (LinkException failure)
        {
            throw new WorkerUnreachableException(worker, failure.Message) { Status = failure.Status };
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new WorkerUnreachableException(worker, FormattableString.Invariant($"did not answer within {timeout.TotalSeconds:0.##} s"));
        }
    }
}
