using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Transport.Connections;

/// <summary>Reads what a far end may send ahead of everything else, TLS included: what a load balancer says about whom it passes on.</summary>
public interface IPreface
{
    /// <summary>Looks at the first bytes of a connection.</summary>
    /// <param name="bytes">Everything that has arrived.</param>
    /// <returns>How many of them are the preface, 0 where there is none; <see langword="null"/> as long as that cannot be told.</returns>
    int? Read(ReadOnlySpan<byte> bytes);
}

/// <summary>Stands between the socket of a connection and everything else until its <see cref="IPreface"/> is read, and hands on what follows.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Close gives everything back.")]
internal sealed class PrefaceChannel(IPreface preface, IChannelHandler handler) : IChannel, IChannelHandler
{
    private readonly InputBuffer _held = new();
    private IChannel _socket = null!;
    private bool _isRead;
    private bool _ending;

    public IChannel Watched => _socket;

    public int HeldInput => _held.Length;

    public bool WantsInput => _isRead && handler.WantsInput;

    /// <summary>Goes to work on the channel of a socket.</summary>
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

        // A short answer means that the socket is empty. An end or an error is told again to who asks again.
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
