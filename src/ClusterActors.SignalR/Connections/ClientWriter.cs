using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using ClusterActors.Actors.Worker;
using ClusterActors.Transport.Connections;

namespace ClusterActors.SignalR.Connections;

/// <summary>
/// Sends what SignalR writes to a client, with one WebSocket message per flush. SignalR flushes whole hub messages, so group
/// messages that the worker sends between them corrupt nothing. It holds a buffer only between a write and its flush.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Each flush returns the buffer, and a cancellation source without a timer holds nothing.")]
internal sealed class ClientWriter(IClient client) : PipeWriter
{
    private readonly OutputBuffer _buffer = new();
    private readonly CancellationTokenSource _aborted = new();
    private volatile bool _isWaiting;

    public IClient Client => client;

    /// <summary>Whether a flush is waiting for the client to read. Thread-safe.</summary>
    public bool IsWaiting => _isWaiting;

    /// <summary>The kind of message that the connection's protocol uses.</summary>
    public MessageKind Kind { get; set; } = MessageKind.Text;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _buffer.Length;

    public override Memory<byte> GetMemory(int sizeHint = 0) => _buffer.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _buffer.GetSpan(sizeHint);

    public override void Advance(int bytes) => _buffer.Advance(bytes);

    /// <summary>Sends the message, and then waits while the client has too much to read. That slows a stream to its reader's pace.</summary>
    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        var isOpen = _buffer.Length == 0 || client.Send(Kind, _buffer.Pending);
        _buffer.Dispose();
        var room = isOpen ? client.WaitToSendAsync(cancellationToken) : new(false);
        return room.IsCompleted
            ? new FlushResult(isCanceled: false, isCompleted: !await room.ConfigureAwait(false))
            : await WaitAsync(room.AsTask()).ConfigureAwait(false);
    }

    /// <summary>Ends the wait of this flush and of all later ones. SignalR calls it when it aborts the connection.</summary>
    public override void CancelPendingFlush() => _ = _aborted.CancelAsync();

    public override void Complete(Exception? exception = null) => _buffer.Dispose();

    private async Task<FlushResult> WaitAsync(Task<bool> room)
    {
        _isWaiting = true;
        await ((Task)room).WaitAsync(_aborted.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _isWaiting = false;
        return room.IsCompleted
            ? new FlushResult(isCanceled: false, isCompleted: !await room.ConfigureAwait(false))
            : new FlushResult(isCanceled: true, isCompleted: false);
    }
}
