using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace ClusterActors.Transport.Polling.Epoll;

/// <summary>A socket watched by an <see cref="EpollPoller"/>.</summary>
internal sealed unsafe class EpollChannel(Socket socket, IChannelHandler handler) : IChannel
{
    /// <summary>Most bytes that are received ahead. For more the copy would cost what the batch saves.</summary>
    public const int MostAhead = 8 * 1024;

    private EpollPoller? _poller;

    // Received ahead and not taken yet; whether the socket had no more then; and an error, which the system tells only once.
    private ReadOnlyMemory<byte> _ahead;
    private bool _aheadIsAll;
    private SocketError _receiveError;
    private bool _receivesMuch;

    public int Descriptor { get; } = (int)socket.SafeHandle.DangerousGetHandle();

    public IChannelHandler Handler { get; } = handler;

    /// <summary>Under which the present poller knows it.</summary>
    public ulong Token { get; private set; }

    public bool IsOpen { get; private set; } = true;

    /// <summary>Whether a poller watches it.</summary>
    public bool IsWatched => _poller is not null;

    /// <summary>Whether output waits for room. Epoll reports room with every event of a socket.</summary>
    public bool AwaitsRoom { get; set; }

    public void WatchedBy(EpollPoller? poller, ulong token)
    {
        _poller = poller;
        Token = token;
    }

    /// <summary>Receives for the handler before it is called. <see cref="EndAhead"/> follows that call.</summary>
    /// <param name="room">Memory of the poller, <see cref="MostAhead"/> bytes.</param>
    /// <returns>How many bytes of the room are in use.</returns>
    public int ReceiveAhead(Memory<byte> room)
    {
        if (_receivesMuch || !_ahead.IsEmpty || !Handler.WantsInput)
            return 0;
        var count = ReceiveNow(room.Span).Count;
        _ahead = room[..count];
        _aheadIsAll = count < room.Length;
        return count;
    }

    /// <summary>The poller wants its memory back: keeps what the handler has left, because it was paused in between.</summary>
    public void EndAhead()
    {
        _aheadIsAll = false;
        _ahead = _ahead.IsEmpty ? default : _ahead.ToArray();
    }

    public IoResult Receive(Span<byte> buffer)
    {
        var result = _ahead.IsEmpty ? ReceiveNow(buffer) : TakeAhead(buffer);
        _receivesMuch = result.Count >= MostAhead;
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
        // The registration is edge-triggered: the next bytes bring the next event by themselves.
    }

    // As above: the kernel reports the moment at which a full send buffer has room again.
    public void AwaitWritable(ReadOnlySpan<byte> pending) => AwaitsRoom = true;

    public void ShutdownSend()
    {
        try
        {
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // The far end was faster: there is nothing left to tell it.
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

    private IoResult TakeAhead(Span<byte> buffer)
    {
        var count = Math.Min(buffer.Length, _ahead.Length);
        _ahead.Span[..count].CopyTo(buffer);
        _ahead = _ahead[count..];

        // A short result means that the socket is empty. An end or an error is told again at the next call.
        if (count < buffer.Length && !_aheadIsAll)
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
