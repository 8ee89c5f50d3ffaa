using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Transport.Connections;

/// <summary>Reads a preface that a peer may send even before TLS, such as a load balancer's PROXY header.</summary>
internal interface IPreface
{
    /// <summary>Examines the first bytes of a connection.</summary>
    /// <param name="bytes">Everything that has arrived.</param>
    /// <returns>The length of the preface; 0 if there is none; <see langword="null"/> if more bytes are needed.</returns>
    int? Read(ReadOnlySpan<byte> bytes);
}

/// <summary>Reads the <see cref="IPreface"/> from a socket, and then passes the remaining input through.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Close releases all resources.")]
internal sealed class PrefaceChannel(IPreface preface, IChannelHandler handler) : IChannel, IChannelHandler
{
    private readonly InputBuffer _held = new();
    private IChannel _socket = null!;
    private bool _isRead;
    private bool _ending;

    public IChannel Watched => _socket;

    public int HeldInput => _held.Length;

    public bool WantsInput => _isRead && handler.WantsInput;

    /// <summary>Attaches to the channel of a socket.</summary>
    public void Begin(IChannel socket) => _socket = socket;

    public void OnReadable(bool ending)
    {
        _ending |= ending;
        if (!_isRead)
            ReadPreface();
        if (_isRead)
            handler.OnReadable(_ending);
    }

    public void OnWritable(int sent) => handler.OnWritable(sent);

    public IoResult Receive(Span<byte> buffer)
    {
        if (!_isRead)
            return IoResult.WouldBlock;
        if (_held.Length == 0)
            return _socket.Receive(buffer);
        var count = Math.Min(buffer.Length, _held.Length);
        _held.Bytes[..count].CopyTo(buffer);
        _held.Keep(_held.Bytes[count..]);

        // A short read signals an empty socket. The socket reports the end of the stream or an error again on the next read.
        return new IoResult(count == buffer.Length ? count : count + _socket.Receive(buffer[count..]).Count, SocketError.Success);
    }

    public IoResult Send(ReadOnlySpan<byte> bytes) => _socket.Send(bytes);

    public void AwaitReadable() => _socket.AwaitReadable();

    public void AwaitWritable(ReadOnlySpan<byte> pending) => _socket.AwaitWritable(pending);

    public void ShutdownSend() => _socket.ShutdownSend();

    public void Close(bool reset)
    {
        _socket.Close(reset);
        _held.Dispose();
    }

    private void ReadPreface()
    {
        while (!_isRead)
        {
            var result = _socket.Receive(_held.Room(needed: 0));
            if (result.Error == SocketError.WouldBlock)
            {
                _socket.AwaitReadable();
                return;
            }

            _held.Appended(result.Count);
            _ending |= result.Count == 0;
            var length = result.Count == 0 ? 0 : preface.Read(_held.Bytes);
            _isRead = length is not null;
            if (length > 0)
                _held.Keep(_held.Bytes[length.Value..]);
        }
    }
}
