using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using System.Threading.Channels;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Client;

/// <summary>
/// Pipelines requests to the <c>data</c> handler on one connection. Replies arrive in request order, mixed with pushes
/// (PROTOCOL.md section 8).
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
    private readonly Channel<DataPush> _pushes;
    private readonly Task _receiving;
    private volatile ConnectionLostException? _lost;
    private long _lastSeq;

    public DataPipeline(WorkerConnection connection, int maxPushes)
    {
        _connection = connection;
        _pushes = Channel.CreateBounded<DataPush>(maxPushes);
        _receiving = ReceiveAsync();
    }

    /// <summary>The unread pushes. Completes with a <see cref="ConnectionLostException"/>.</summary>
    public ChannelReader<DataPush> Pushes => _pushes.Reader;

    /// <summary>Sends a request and waits for its reply.</summary>
    /// <param name="write">Writes the request with the given seq.</param>
    /// <param name="cancellation">Cancels the wait. A request that was sent may still be executed.</param>
    /// <exception cref="ConnectionLostException">The connection has ended: the request may have been executed.</exception>
    public async Task<DataReply> AskAsync(Action<IBufferWriter<byte>, string> write, CancellationToken cancellation)
    {
        await _slots.WaitAsync(cancellation);
        PendingRequest pending;
        try
        {
            pending = await SendAsync(write, cancellation);
        }
        catch
        {
            _slots.Release();
            throw;
        }

        return await pending.Reply.Task.WaitAsync(cancellation);
    }

    /// <summary>Closes the connection and fails the requests in flight.</summary>
    public async ValueTask DisposeAsync()
    {
        // The receive loop closes the connection, because closing also receives.
        await _end.CancelAsync();
        await _receiving;
    }

    private async Task<PendingRequest> SendAsync(Action<IBufferWriter<byte>, string> write, CancellationToken cancellation)
    {
        await _sending.WaitAsync(cancellation);
        try
        {
            var seq = (++_lastSeq).ToString(CultureInfo.InvariantCulture);
            var payload = new ArrayBufferWriter<byte>();
            write(payload, seq);
            var pending = new PendingRequest(seq, new TaskCompletionSource<DataReply>(TaskCreationOptions.RunContinuationsAsynchronously));
            _outstanding.Enqueue(pending);

            // Check after enqueuing. Lose sets the field first and then empties the queue.
            if (_lost is { } lost)
                throw lost;

            // Not cancelable, because a partial request would corrupt the connection.
            await _connection.SendAsync(payload.WrittenMemory, CancellationToken.None);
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
                Dispatch(await _connection.ReceiveAsync(_end.Token));
        }
        catch (ConnectionLostException failure)
        {
            Lose(failure);
        }
        catch (OperationCanceledException)
        {
            Lose(Broken("was disconnected by this client"));
        }

        await _connection.DisposeAsync();
    }

    private void Dispatch(WorkerMessage message)
    {
        if (!DataReplyReader.TryRead(!message.IsText, message.Payload.Span, out var reply, out var push, out var reason))
            throw Broken($"sent an invalid message: {reason}");
        if (push is not null)
        {
            if (!_pushes.Writer.TryWrite(push))
                throw Broken("sent more pushes than were read, so the connection was closed");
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
        _pushes.Writer.TryComplete(failure);
        while (_outstanding.TryDequeue(out var pending))
        {
            _slots.Release();
            pending.Reply.TrySetException(failure);
        }
    }
}
