using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Transport.Tls;

/// <summary>Encrypts the traffic between a connection and its socket. A listener may also serve plaintext peers.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Close releases all resources.")]
internal sealed class TlsChannel(TlsRole role, IChannelHandler handler) : IChannel, IChannelHandler, ITlsOutcome
{
    // The first byte of a TLS connection (RFC 8446 section 5.1).
    private const byte HandshakeRecord = 22;

    // The limit for one turn. It may hold over a thousand records, and each takes time regardless of its content.
    private const int ReceiveSize = 32 * 1024;
    private const int SendSize = 64 * 1024;

    // Hellos and certificates are a few KiB. An unauthenticated peer can send each byte as a separate record.
    private const int MaxHandshakeBytes = 64 * 1024;

    private IChannel _socket = null!;
    private TlsSession? _session;
    private string? _binding;
    private byte? _first;
    private bool _isPlain;
    private bool _isOpen;
    private bool _ending;
    private bool _hasEnded;
    private bool _isDrained;
    private SocketError _sendError;
    private int _handshakeBytes;
    private int _unreportedSentBytes;

    public IChannel Watched => _socket.Watched;

    public int HeldInput => _session?.Held ?? 0;

    public bool WantsInput => (_isOpen || _isPlain) && handler.WantsInput;

    public bool IsEncrypted => _isOpen;

    public string? Binding => _binding ??= _isOpen ? _session!.Binding : null;

    public X509Certificate2? ClientCertificate { get; private set; }

    public string? Failure => _session?.Failure;

    // A dialed server that only closes the connection, as a stopping one does, has not refused TLS.
    string? ITlsOutcome.Failure => role is TlsRole.Dialer && _hasEnded ? null : Failure;

    /// <summary>Whether the peer has sent nothing yet, so that it may expect TLS or plain text.</summary>
    public bool IsUndecided => _session is null && !_isPlain;

    /// <summary>Attaches to the channel of a socket.</summary>
    public void Begin(IChannel socket)
    {
        _socket = socket;
        if (role.CanBePlain)
            return;
        _session = new TlsSession(role);
        Flush();
    }

    public void OnReadable(bool ending)
    {
        _ending |= ending;
        _isDrained = false;
        if (IsUndecided)
            Detect();
        if (_session is not null && !_isOpen && Failure is null)
            AdvanceHandshake();
        if (_isPlain || _isOpen || Failure is not null)
            handler.OnReadable(_ending);
    }

    public void OnWritable(int sent)
    {
        if (_session is null)
        {
            handler.OnWritable(sent);
            return;
        }

        if (sent > 0)
            _session.Leaving.Consume(sent);
        if (!_isOpen)
            Flush();
        else if (Flush())
            handler.OnWritable(TakeUnreportedSentBytes());
        else if (_sendError != SocketError.Success)
            handler.OnWritable(0); // it learns of the error when it sends again
    }

    public IoResult Receive(Span<byte> buffer)
    {
        if (_isPlain)
            return ReceivePlain(buffer);
        if (!_isOpen)
            return Failure is null ? IoResult.WouldBlock : Broken;
        var hasPulled = false;
        var total = 0;
        while (total < buffer.Length)
        {
            var count = _session!.Decrypt(buffer[total..]);
            total += count;
            if (count > 0)
                continue;
            if (hasPulled || IsInputEnded || !Pull())
                break;
            hasPulled = true;
        }

        // The peer may have sent a TLS message that needs a reply.
        Flush();
        if (total > 0 || !IsInputEnded)
            return new IoResult(total, total > 0 ? SocketError.Success : SocketError.WouldBlock, HasMore: IsInputEnded || !_isDrained);
        return Failure is null ? new IoResult(0, SocketError.Success) : Broken;
    }

    public void Prepare(ReadOnlySpan<byte> bytes)
    {
        if (!_isOpen || Failure is not null || _unreportedSentBytes > 0 || _session!.Leaving.Length > 0)
            return;
        _unreportedSentBytes = Math.Min(bytes.Length, SendSize);
        _session.Encrypt(bytes[.._unreportedSentBytes]);
    }

    public IoResult Send(ReadOnlySpan<byte> bytes)
    {
        if (_session is null)
            return _socket.Send(bytes);
        if (Failure is not null)
            return Broken;
        if (!_isOpen || !Flush())
            return Unsent;

        // Bytes are reported as sent only after their ciphertext has left. Until then, the caller passes the same bytes again.
        Prepare(bytes);
        return Flush() ? new IoResult(TakeUnreportedSentBytes(), SocketError.Success) : Unsent;
    }

    public void AwaitReadable() => _socket.AwaitReadable();

    public void AwaitWritable(ReadOnlySpan<byte> pending)
    {
        // With TLS, Flush waits for the socket.
        if (_session is null)
            _socket.AwaitWritable(pending);
    }

    public void ShutdownSend()
    {
        if (_isOpen && Failure is null)
        {
            _session!.SendCloseNotify();
            Flush();
        }

        _socket.ShutdownSend();
    }

    public void Close(bool reset)
    {
        _socket.Close(reset);
        _session?.Dispose();
    }

    private static IoResult Broken => new(0, SocketError.ConnectionAborted);

    private IoResult Unsent => new(0, _sendError == SocketError.Success ? SocketError.WouldBlock : _sendError);

    /// <summary>Whether no input follows the bytes that can be decrypted now.</summary>
    private bool IsInputEnded => _hasEnded || _session!.IsEnded || Failure is not null;

    private void Detect()
    {
        Span<byte> first = stackalloc byte[1];
        var result = _socket.Receive(first);
        if (result.Error == SocketError.WouldBlock)
        {
            _socket.AwaitReadable();
        }
        else if (result.Count == 1 && first[0] == HandshakeRecord)
        {
            _session = new TlsSession(role);
            _session.Arrived.Write(first);
        }
        else
        {
            // The socket reports the end of the stream or an error again on the next read.
            _isPlain = true;
            _first = result.Count == 1 ? first[0] : null;
        }
    }

    private void AdvanceHandshake()
    {
        do
        {
            _session!.Advance(_hasEnded);
            Flush();
        }
        while (!_session.IsOpen && Failure is null && _handshakeBytes < MaxHandshakeBytes && Pull());

        if (!_session.IsOpen && _handshakeBytes >= MaxHandshakeBytes)
            _session.Fail($"the handshake has more than {MaxHandshakeBytes} bytes");
        if (_session.IsOpen)
        {
            _isOpen = true;
            if (role is TlsRole.Public { Clients: not null })
                ClientCertificate = _session.PeerCertificate;
            handler.OnWritable(0);
        }
        else if (Failure is null)
        {
            _socket.AwaitReadable();
        }
    }

    /// <returns>Whether new input or the end of the stream has arrived.</returns>
    [SkipLocalsInit]
    private bool Pull()
    {
        if (_hasEnded || _isDrained)
            return false;

        // Read onto the stack and copy, so that an incomplete record holds no more memory than it needs.
        Span<byte> room = stackalloc byte[ReceiveSize];
        var result = Take(room);
        if (result.Count > 0)
            _session!.Arrived.Write(room[..result.Count]);
        if (!_isOpen)
            _handshakeBytes += result.Count;
        if (result.Count == 0 && !_hasEnded)
            return false;
        _session!.Advance(_hasEnded);
        return true;
    }

    private IoResult Take(Span<byte> room)
    {
        var result = _socket.Receive(room);
        _hasEnded = result.Error != SocketError.WouldBlock && result.Count == 0;
        _isDrained = result.Error == SocketError.WouldBlock || (result.Count < room.Length && !_ending && !_hasEnded);
        return result;
    }

    private IoResult ReceivePlain(Span<byte> buffer)
    {
        if (_first is not { } first)
            return _socket.Receive(buffer);
        buffer[0] = first;
        _first = null;
        var rest = _socket.Receive(buffer[1..]);
        return new IoResult(rest.Count + 1, SocketError.Success);
    }

    private int TakeUnreportedSentBytes()
    {
        var owed = _unreportedSentBytes;
        _unreportedSentBytes = 0;
        return owed;
    }

    /// <returns>Whether all encrypted output was sent. If not, the channel is notified when the socket is writable.</returns>
    private bool Flush()
    {
        var leaving = _session!.Leaving;
        while (leaving.Length > 0)
        {
            var result = _socket.Send(leaving.Pending);
            if (result.Error == SocketError.WouldBlock)
                _socket.AwaitWritable(leaving.Pending);
            else
                _sendError = result.Error;
            if (result.Error != SocketError.Success)
                return false;
            leaving.Consume(result.Count);
        }

        return true;
    }
}
