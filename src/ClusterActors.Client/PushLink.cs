using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Client;

/// <summary>A link to a worker's cluster port that carries concurrent push requests (PROTOCOL.md section 4.17). Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class PushLink
{
    // A worker accepts 64 pending requests on a link.
    private const int MaxPending = 60;

    private static readonly TimeSpan QueueTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(20);

    private readonly ConcurrentDictionary<string, TaskCompletionSource<Message?>> _pending = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _pendingSlots = new(MaxPending);
    private readonly FramedConnection _connection;
    private volatile string? _end;
    private volatile bool _isRetired;
    private long _lastSeq;

    public PushLink(string worker, FramedConnection connection)
    {
        (Worker, _connection) = (worker, connection);
        _ = ReadAsync();
    }

    /// <summary>The node id of the worker.</summary>
    public string Worker { get; }

    /// <summary>The secrets with which the link was dialed.</summary>
    public IReadOnlyList<Protocol.Access.SharedSecret> Secrets { get; init; } = [];

    /// <summary>Whether the link can take further requests.</summary>
    public bool IsUsable => _end is null && !_isRetired;

    /// <summary>Sends a request and returns the content of its reply.</summary>
    /// <exception cref="PushException">The worker refused, or the link failed.</exception>
    public async Task<ReadOnlyMemory<byte>> AskAsync(byte[] content, CancellationToken cancellation)
    {
        if (!await _pendingSlots.WaitAsync(QueueTimeout, cancellation).ConfigureAwait(false))
            throw new PushException(FailureCode.NoCapacity, $"Too many requests are waiting for {Worker}. Nothing was done; try again.");
        var seq = Interlocked.Increment(ref _lastSeq).ToString(CultureInfo.InvariantCulture);
        var reply = _pending[seq] = new TaskCompletionSource<Message?>(TaskCreationOptions.RunContinuationsAsynchronously);

        // The caller's cancellation must not interrupt a write to a link that others share.
        using var limit = new CancellationTokenSource(ReplyTimeout);
        try
        {
            if (!IsUsable)
                throw new PushException(FailureCode.Unreachable, $"{Worker} {_end ?? "takes no requests"}. Nothing was done.");
            var request = new ArrayBufferWriter<byte>();
            ExchangeCodec.Write(request, new ExchangeRequest(false, content) { Use = ExchangeUse.Push, Seq = seq });
            await _connection.SendAsync(Opcode.Binary, request.WrittenSpan, limit.Token).WaitAsync(limit.Token).ConfigureAwait(false);
            return await reply.Task.WaitAsync(limit.Token).ConfigureAwait(false) switch
            {
                ExchangeAnswer answer => answer.Content,
                Reply refusal => throw Refusal(refusal),
                _ => throw new LinkException(_end!),
            };
        }
        catch (Exception failure) when (failure is LinkException or OperationCanceledException)
        {
            End(failure is LinkException ? failure.Message : "did not reply in time");
            throw new PushException(FailureCode.Timeout, $"{Worker} {_end}. The request may have been executed.");
        }
        finally
        {
            _pending.TryRemove(seq, out _);
            _pendingSlots.Release();
            if (_isRetired && _pending.IsEmpty)
                End("takes no requests");
        }
    }

    /// <summary>Closes the link after its pending requests.</summary>
    public void Retire()
    {
        _isRetired = true;
        Interlocked.MemoryBarrier();
        if (_pending.IsEmpty)
            End("takes no requests");
    }

    /// <summary>Closes the link. Pending requests fail.</summary>
    public void End(string reason)
    {
        _end ??= reason;
        _connection.GiveUp(reason);
        foreach (var (_, reply) in _pending)
            reply.TrySetResult(null);
    }

    private PushException Refusal(Reply reply)
    {
        if (reply.Code == FailureCode.Unreachable)
            _isRetired = true;

        // A worker reports invalid requests as out of range.
        return new PushException(reply.Code == FailureCode.OutOfRange ? FailureCode.BadRequest : reply.Code ?? FailureCode.Internal, reply.Msg ?? "");
    }

    // It also answers the worker's pings while no request is pending.
    private async Task ReadAsync()
    {
        try
        {
            while (true)
            {
                var received = await _connection.ReceiveAsync(CancellationToken.None).ConfigureAwait(false);
                var isRead = received.IsText
                    ? MessageReader.TryRead(received.Payload.Span, out var message, out _)
                    : ExchangeCodec.TryReadBinary(received.Payload.Span, out message, out _);
                if (!isRead || message!.Seq is not { } seq || !_pending.TryGetValue(seq, out var reply))
                    throw new LinkException("sent an unexpected message");
                reply.TrySetResult(message);
            }
        }
        catch (Exception failure) when (failure is LinkException or ObjectDisposedException or OperationCanceledException)
        {
            End(failure is LinkException ? failure.Message : "closed the connection");
            _connection.Abort();
        }
    }
}
