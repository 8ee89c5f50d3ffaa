using System.Net.Sockets;
using ClusterActors.Core.Hosting;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Membership.Remote;

/// <summary>
/// A connected socket that a <see cref="RemoteLoop"/> watches. One read and one write may be pending. They may start on any
/// thread, and complete on the loop.
/// </summary>
internal sealed class LoopStream : Stream, IChannelHandler
{
    // Only the loop's thread uses these. The channel is null once the socket is closed.
    private IChannel? _channel;
    private TaskCompletionSource? _readable;
    private TaskCompletionSource<int>? _writable;
    private bool _isDrained;
    private bool _isEnding;

    /// <summary>Takes over a socket.</summary>
    public LoopStream(Socket socket, RemoteLoop loop)
    {
        Loop = loop;
        loop.Post(() =>
        {
            if ((_channel = loop.TryWatch(socket, this)) is null)
                socket.Dispose();
        });
    }

    public RemoteLoop Loop { get; }

    /// <summary>Until this is set, reads and writes complete on the thread pool, so that the handshakes of strangers delay no heartbeat.</summary>
    public bool IsAuthenticated { get; set; }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    private IChannel Channel => _channel ?? throw new IOException("the connection is closed");

    private ConfigureAwaitOptions Completion => IsAuthenticated ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.ForceYielding;

    /// <remarks>With an empty buffer, it only waits for input.</remarks>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // A peer that sends without a pause must not keep the loop from the other sockets.
        if (!Loop.IsCurrent || (buffer.IsEmpty && !_isDrained))
            await Loop;
        int? count;
        while ((count = TryReceive(buffer.Span)) is null)
        {
            _readable = new TaskCompletionSource();
            Channel.AwaitReadable();
            await _readable.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        await Task.CompletedTask.ConfigureAwait(Completion);
        return count.Value;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!Loop.IsCurrent)
            await Loop;
        while (!(buffer = buffer[Send(buffer.Span)..]).IsEmpty)
        {
            _writable = new TaskCompletionSource<int>();
            Channel.AwaitWritable(buffer.Span);
            buffer = buffer[await _writable.Task.WaitAsync(cancellationToken).ConfigureAwait(false)..];
        }

        await Task.CompletedTask.ConfigureAwait(Completion);
    }

    /// <summary>Ends the output. Call it when no write is pending.</summary>
    public void ShutdownSend() => Loop.Post(() => _channel?.ShutdownSend());

    /// <summary>Closes the socket, which fails pending reads and writes. Call it on the loop.</summary>
    public void CloseNow()
    {
        if (_channel is not { } channel)
            return;
        _channel = null;
        Loop.Forget(this);
        channel.Close(reset: false);
        _readable?.TrySetResult();
        _writable?.TrySetResult(0);
    }

    void IChannelHandler.OnReadable(bool ending)
    {
        using var turn = InlineTurn.Begin();
        _isDrained = false;
        _isEnding |= ending;
        _readable?.TrySetResult();
    }

    void IChannelHandler.OnWritable(int sent) => _writable?.TrySetResult(sent);

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        Loop.Post(CloseNow);
        base.Dispose(disposing);
    }

    private static int CountOf(IoResult result) => result.Error switch
    {
        SocketError.Success => result.Count,
        SocketError.WouldBlock => 0,
        var error => throw new IOException($"the connection is broken ({error})"),
    };

    /// <returns>Null if there is no input.</returns>
    private int? TryReceive(Span<byte> buffer)
    {
        var channel = Channel;
        if (_isDrained)
            return null;
        if (buffer.IsEmpty)
            return 0;
        var result = channel.Receive(buffer);
        var count = CountOf(result);

        // After a short read the socket is empty. Only its end, which has been announced already, may still follow.
        _isDrained = result.Error == SocketError.WouldBlock || (count > 0 && count < buffer.Length && !_isEnding);
        return result.Error == SocketError.WouldBlock ? null : count;
    }

    private int Send(ReadOnlySpan<byte> bytes) => bytes.IsEmpty ? 0 : CountOf(Channel.Send(bytes));
}
