using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace ClusterActors.Transport.Polling.Epoll;

/// <summary>A socket watched by an <see cref="EpollPoller"/>.</summary>
internal sealed unsafe class EpollChannel(Socket socket, IChannelHandler handler) : IChannel
{
    /// <summary>The maximum read-ahead in bytes. Beyond it, the copy costs as much as batching saves.</summary>
    public const int MaxReadAhead = 8 * 1024;

    private EpollPoller? _poller;

    // Unconsumed read-ahead, whether it drained the socket, and any error, which the kernel reports only once.
    private ReadOnlyMemory<byte> _readAhead;
    private bool _readAheadDrainedSocket;
    private SocketError _receiveError;
    private bool _lastReadWasLarge;

    public int Descriptor { get; } = (int)socket.SafeHandle.DangerousGetHandle();

    public IChannelHandler Handler { get; } = handler;

    /// <summary>Identifies the channel in its current poller.</summary>
    public ulong Token { get; private set; }

    public bool IsOpen { get; private set; } = true;

    /// <summary>Whether a poller watches it.</summary>
    public bool IsWatched => _poller is not null;

    /// <summary>Whether output is waiting for buffer space. Epoll reports writability with every event of a socket.</summary>
    public bool AwaitsWritable { get; set; }

    public void WatchedBy(EpollPoller? poller, ulong token)
    {
        _poller = poller;
        Token = token;
    }

    /// <summary>Reads ahead before the handler is called. Call <see cref="ReleaseReadAhead"/> after the handler.</summary>
    /// <param name="room">A buffer of the poller, <see cref="MaxReadAhead"/> bytes.</param>
    /// <returns>The number of bytes used.</returns>
    public int ReceiveAhead(Memory<byte> room)
    {
        if (_lastReadWasLarge || !_readAhead.IsEmpty || !Handler.WantsInput)
            return 0;
        var count = ReceiveNow(room.Span).Count;
        _readAhead = room[..count];
        _readAheadDrainedSocket = count < room.Length;
        return count;
    }

    /// <summary>Releases the poller's buffer, copying any bytes that a paused handler did not read.</summary>
    public void ReleaseReadAhead()
    {
        _readAheadDrainedSocket = false;
        _readAhead = _readAhead.IsEmpty ? default : _readAhead.ToArray();
    }

    public IoResult Receive(Span<byte> buffer)
    {
        var result = _readAhead.IsEmpty ? ReceiveNow(buffer) : ConsumeReadAhead(buffer);
        _lastReadWasLarge = result.Count >= MaxReadAhead;
        return result;
    }

    public IoResult Send(ReadOnlySpan<byte> bytes)
    {
        fixed (byte* start = bytes)
        {
            while (true)
            {
                var count = NativeMethods.Send(Descriptor, start, (nuint)bytes.Length, NativeMethods.NoSignal | NativeMethods.DontWait);
                if (count >= 0)
                    return new IoResult((int)count, SocketError.Success);
                if (NativeMethods.ToSocketError(Marshal.GetLastSystemError()) is not SocketError.Interrupted and var error)
                    return new IoResult(0, error);
            }
        }
    }

    public void AwaitReadable()
    {
        // The registration is edge-triggered, so new bytes raise the next event automatically.
    }

    // As above: the kernel reports the moment at which a full send buffer has room again.
    public void AwaitWritable(ReadOnlySpan<byte> pending) => AwaitsWritable = true;

    public void ShutdownSend()
    {
        try
        {
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // The peer has already closed.
        }
    }

    public void Close(bool reset)
    {
        if (!IsOpen)
            return;
        IsOpen = false;
        _poller?.Forget(this);
        if (reset)
            socket.LingerState = new LingerOption(true, 0);
        socket.Dispose();
    }

    private IoResult ConsumeReadAhead(Span<byte> buffer)
    {
        var count = Math.Min(buffer.Length, _readAhead.Length);
        _readAhead.Span[..count].CopyTo(buffer);
        _readAhead = _readAhead[count..];

        // A short result means that the socket is empty. The next call reports an end of stream or error again.
        if (count < buffer.Length && !_readAheadDrainedSocket)
            count += ReceiveNow(buffer[count..]).Count;
        return new IoResult(count, SocketError.Success);
    }

    private IoResult ReceiveNow(Span<byte> buffer)
    {
        fixed (byte* start = buffer)
        {
            while (_receiveError == SocketError.Success)
            {
                var count = NativeMethods.Receive(Descriptor, start, (nuint)buffer.Length, NativeMethods.DontWait);
                if (count >= 0)
                    return new IoResult((int)count, SocketError.Success);
                var error = NativeMethods.ToSocketError(Marshal.GetLastSystemError());
                if (error == SocketError.WouldBlock)
                    return IoResult.WouldBlock;
                if (error != SocketError.Interrupted)
                    _receiveError = error;
            }
        }

        return new IoResult(0, _receiveError);
    }
}
