using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Client;

/// <summary>
/// Pipelines requests to the handler <c>data</c> or <c>store</c> on one connection. Replies arrive in request order, mixed with
/// pushes (PROTOCOL.md section 8).
/// </summary>
internal sealed class DataPipeline : IAsyncDisposable
{
    /// <summary>The maximum number of requests in flight. Further requests wait.</summary>
    private const int MaxOutstanding = 1000;

    private sealed record PendingRequest(string Seq, TaskCompletionSource<DataReply> Reply);

    private readonly WorkerConnection _connection;
    private readonly ConcurrentQueue<PendingRequest> _outstanding = new();
    private readonly SemaphoreSlim _slots = new(MaxOutstanding);
    private readonly SemaphoreSlim _sending = new(1);
    private readonly CancellationTokenSource _end = new();
    private readonly Action<DataPush> _pushed;
    private readonly Action<ConnectionLostException> _ended;
    private volatile ConnectionLostException? _lost;
    private long _lastSeq;

    /// <param name="connection">The connection, which the pipeline closes.</param>
    /// <param name="pushed">Receives each push. It may throw <see cref="ConnectionLostException"/> to close the connection.</param>
    /// <param name="ended">Called once, after the last push.</param>
    public DataPipeline(WorkerConnection connection, Action<DataPush> pushed, Action<ConnectionLostException> ended)
    {
        (_connection, _pushed, _ended) = (connection, pushed, ended);
        Closed = ReceiveAsync();
    }

    /// <summary>Whether the connection has ended.</summary>
    public bool IsLost => _lost is not null;

    /// <summary>Completes when the connection is closed.</summary>
    public Task Closed { get; }

    /// <summary>Sends a request and waits for its reply.</summary>
    /// <param name="write">Writes the request with the given seq.</param>
    /// <param name="cancellation">Cancels the wait. A request that was sent may still be executed.</param>
    /// <param name="sending">Called before the first byte is sent, and may throw to prevent that.</param>
    /// <exception cref="ConnectionLostException">The connection has ended: the request may have been executed.</exception>
    public async Task<DataReply> AskAsync(Action<IBufferWriter<byte>, string> write, CancellationToken cancellation, Action? sending = null)
    {
        await _slots.WaitAsync(cancellation).ConfigureAwait(false);
        PendingRequest pending;
        try
        {
            pending = await SendAsync(write, sending, cancellation).ConfigureAwait(false);
        }
        catch
        {
            _slots.Release();
            throw;
        }

        return await pending.Reply.Task.WaitAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Closes the connection and fails the requests in flight.</summary>
    public async ValueTask DisposeAsync()
    {
        // The receive loop closes the connection, because closing also receives.
        await _end.CancelAsync().ConfigureAwait(false);
        await Closed.ConfigureAwait(false);
    }

    private async Task<PendingRequest> SendAsync(Action<IBufferWriter<byte>, string> write, Action? sending, CancellationToken cancellation)
    {
        await _sending.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            if (_lost is { } earlier)
                throw earlier;
            var seq = (++_lastSeq).ToString(CultureInfo.InvariantCulture);
            var payload = new ArrayBufferWriter<byte>();
            write(payload, seq);
            sending?.Invoke();
            var pending = new PendingRequest(seq, new TaskCompletionSource<DataReply>(TaskCreationOptions.RunContinuationsAsynchronously));
            _outstanding.Enqueue(pending);

            // Check after enqueuing. Lose sets the field first and then empties the queue.
            if (_lost is { } lost)
                throw lost;

            // Not cancelable, because a partial request would corrupt the connection.
            await _connection.SendAsync(payload.WrittenMemory, CancellationToken.None).ConfigureAwait(false);
            return pending;
        }
        finally
        {
            _sending.Release();
        }
    }

    private async Task ReceiveAsync()
    {
        try
        {
            while (true)
                Dispatch(await _connection.ReceiveAsync(_end.Token).ConfigureAwait(false));
        }
        catch (ConnectionLostException failure)
        {
            Lose(failure);
        }
        catch (OperationCanceledException)
        {
            Lose(Broken("was disconnected by this client"));
        }

        await _connection.DisposeAsync().ConfigureAwait(false);
    }

    private void Dispatch(WorkerMessage message)
    {
        if (!DataReplyReader.TryRead(!message.IsText, message.Payload.Span, out var reply, out var push, out var reason))
            throw Broken($"sent an invalid message: {reason}");
        if (push is not null)
        {
            _pushed(push);
            return;
        }

        // Dequeue only after the check, so that Lose still fails this request.
        if (!_outstanding.TryPeek(out var pending) || reply!.Seq != pending.Seq)
            throw Broken($"sent a reply with seq {Wording.Quote(reply!.Seq ?? "")}, which is out of order");
        _ = _outstanding.TryDequeue(out _);
        _slots.Release();
        pending.Reply.TrySetResult(reply);
    }

    private ConnectionLostException Broken(string reason) => new(_connection.Allocation.Worker, reason);

    private void Lose(ConnectionLostException failure)
    {
        _lost = failure;
        _ended(failure);
        while (_outstanding.TryDequeue(out var pending))
        {
            _slots.Release();
            pending.Reply.TrySetException(failure);
        }
    }
}
