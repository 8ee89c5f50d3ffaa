using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Transport.Dialing;

namespace ClusterActors.Client;

/// <summary>
/// The dialing side of a connection: the handshake, then frames (PROTOCOL.md sections 1 and 2). Receiving also answers the peer's
/// pings and close frames. Sends can run concurrently with each other and with one receive.
/// </summary>
internal sealed class FramedConnection : IAsyncDisposable
{
    // TCP_USER_TIMEOUT, tcp(7): .NET has no name for it.
    private const int TcpUserTimeout = 18;

    // A dead machine is detected after about this time, whether or not data was sent to it.
    private const int GoneAfterSeconds = 20;

    private readonly FrameReader _frames;
    private readonly ReceiveBuffer _received = new();
    private readonly TimeSpan _closeTimeout;
    private readonly TimeProvider _time;

    // TLS allows one write at a time, and the receiver writes pongs.
    [SuppressMessage("Usage", "CA2213", Justification = "A send may still be waiting when the connection is disposed.")]
    private readonly SemaphoreSlim _writing = new(1);
    private Stream _stream;
    private bool _ended;
    private volatile bool _isAwaited;
    private volatile string? _givenUp;

    private FramedConnection(Socket socket, FrameRules rules, TimeSpan closeTimeout, TimeProvider time)
    {
        _stream = new NetworkStream(socket, ownsSocket: true);
        _frames = new FrameReader(rules);
        _closeTimeout = closeTimeout;
        _time = time;
        var local = (IPEndPoint)socket.LocalEndPoint!;
        var address = local.Address.IsIPv4MappedToIPv6 ? local.Address.MapToIPv4() : new IPAddress(local.Address.GetAddressBytes());
        Local = new IPEndPoint(address, local.Port);
    }

    public IPEndPoint Local { get; }

    /// <summary>
    /// The base64 SHA-256 of the peer's certificate, for channel binding. Empty without TLS (PROTOCOL.md section 6).
    /// </summary>
    public string Binding { get; private set; } = "";

    /// <summary>Whether the peer is a CshBBrain server (PROTOCOL.md section 5).</summary>
    public bool IsCshBBrain { get; set; }

    /// <summary>Whether this is a WebSocket (PROTOCOL.md section 7), on which outgoing frames are masked.</summary>
    public bool IsWebSocket { get; set; }

    /// <summary>
    /// The period over which the peer wants clients to spread their reconnects (section 7.1). Zero until it sends one.
    /// </summary>
    public TimeSpan ReturnSpread { get; private set; }

    /// <summary>Whether the peer has sent a heartbeat, and so promises more of them (section 7.1).</summary>
    public bool HasHeartbeats { get; private set; }

    /// <summary>The period within which the peer's close frame asks this client to reconnect, if it does.</summary>
    public TimeSpan? ReconnectWithin { get; private set; }

    /// <summary>Consecutive calls of <see cref="CheckSilence"/> that found no new data.</summary>
    public int SilentChecks { get; private set; }

    /// <summary>Bytes that arrived ahead of the first frame, for the handshake.</summary>
    public ReceiveBuffer Received => _received;

    /// <summary>Opens a TCP connection to the first address of the host that accepts one.</summary>
    /// <exception cref="SocketException">The name cannot be resolved, or every address failed.</exception>
    public static async Task<FramedConnection> ConnectAsync(
        ServerAddress address, FrameRules rules, TimeSpan closeTimeout, TimeProvider time, CancellationToken cancellation)
    {
        var socket = await AddressRace.ConnectAsync(address.Host, address.Port, cancellation).ConfigureAwait(false);
        try
        {
            socket.NoDelay = true;
            EnableKeepAlive(socket);
            return new FramedConnection(socket, rules, closeTimeout, time);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Starts TLS and accepts any certificate. The handshake then authenticates the peer (PROTOCOL.md section 6).
    /// </summary>
    /// <exception cref="LinkException">The peer does not use TLS.</exception>
    public async Task EncryptAsync(CancellationToken cancellation)
    {
        var options = Options("");
        options.RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null;
        var certificate = await EncryptAsync(options, Explain, cancellation).ConfigureAwait(false);
        Binding = Convert.ToBase64String(SHA256.HashData(certificate.GetRawCertData()));

        static LinkException Explain(Exception failure) => new(failure is AuthenticationException
            ? "does not use TLS: it has no secret, or is a CshBBrain (Java) server"
            : "closed the connection during the TLS handshake: it is stopping, or is a CshBBrain (Java) server");
    }

    /// <summary>
    /// Starts TLS and requires a trusted certificate for the host. <paramref name="configure"/> can override the options.
    /// </summary>
    /// <exception cref="LinkException">The peer does not use TLS, or is not trusted.</exception>
    public Task EncryptAsync(string host, Action<SslClientAuthenticationOptions>? configure, CallerContext caller, CancellationToken cancellation)
    {
        // The start of the handshake runs the application's callback that selects a client certificate.
        return configure is null ? StartAsync() : caller.RunAsync(StartAsync, cancellation).Unwrap();

        Task StartAsync()
        {
            var options = Options(host);
            configure?.Invoke(options);
            return EncryptAsync(options, Explain, cancellation);
        }

        static LinkException Explain(Exception failure) =>
            failure is AuthenticationException ? new($"is not trusted: {failure.Message.TrimEnd('.')}") { IsAnswer = true } : new("does not speak TLS");
    }

    /// <summary>Sends a handshake request in one write (PROTOCOL.md section 5).</summary>
    public Task SendRequestAsync(HandshakeRequest request, CancellationToken cancellation)
    {
        var bytes = new ArrayBufferWriter<byte>();
        HandshakeWriter.WriteRequest(bytes, request);
        return WriteAsync(bytes.WrittenMemory, cancellation);
    }

    /// <summary>Sends a WebSocket upgrade request in one write.</summary>
    public Task SendRequestAsync(WebSocketRequest request, CancellationToken cancellation)
    {
        var bytes = new ArrayBufferWriter<byte>();
        WebSocketClientHandshake.WriteRequest(bytes, request);
        return WriteAsync(bytes.WrittenMemory, cancellation);
    }

    /// <summary>Sends one frame, masked on a WebSocket and unmasked on a link.</summary>
    public Task SendAsync(Opcode opcode, ReadOnlySpan<byte> payload, CancellationToken cancellation)
    {
        var bytes = new ArrayBufferWriter<byte>();
        if (IsWebSocket)
            FrameWriter.WriteMasked(bytes, opcode, payload);
        else
            FrameWriter.Write(bytes, opcode, payload);
        return WriteAsync(bytes.WrittenMemory, cancellation);
    }

    /// <summary>Sends an encoded frame.</summary>
    public Task SendFrameAsync(ReadOnlyMemory<byte> frame, CancellationToken cancellation) => WriteAsync(frame, cancellation);

    /// <summary>Receives more bytes into <see cref="Received"/>.</summary>
    /// <returns>False at the end of the stream.</returns>
    /// <exception cref="LinkException">The connection broke.</exception>
    public async Task<bool> FillAsync(CancellationToken cancellation)
    {
        try
        {
            var count = await _stream.ReadAsync(_received.Room(), cancellation).ConfigureAwait(false);
            _received.Filled(count);
            SilentChecks = 0;

            // A locally disposed stream can look as if the peer had closed it.
            if (count == 0 && _givenUp is not null)
                throw new IOException(_givenUp);
            return count > 0;
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            throw Broken(failure);
        }
    }

    /// <summary>
    /// Returns the number of consecutive checks without new data. Counts only while a receive is pending, since nothing is
    /// read otherwise.
    /// </summary>
    public int CheckSilence() => SilentChecks = _isAwaited ? SilentChecks + 1 : 0;

    /// <summary>Closes the connection and fails pending operations. Thread-safe.</summary>
    /// <param name="reason">The error, as text that follows the peer's address.</param>
    public void GiveUp(string reason)
    {
        _givenUp = reason;
        _stream.Dispose();
    }

    /// <summary>Receives the next message.</summary>
    /// <exception cref="LinkException">The peer closed the connection or violated the protocol, or the connection
    /// broke.</exception>
    public async Task<WorkerMessage> ReceiveAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var next = NextFrame();
            switch (next.Kind)
            {
                // On a WebSocket a heartbeat is text, on a link the payload of a ping.
                case FrameEventKind.Text when IsWebSocket && TakeHeartbeat(next.Payload):
                    break;
                case FrameEventKind.Text or FrameEventKind.Binary:
                    return new WorkerMessage(next.Kind == FrameEventKind.Text, next.Payload);
                case FrameEventKind.Ping:
                    _ = TakeHeartbeat(next.Payload);
                    await SendAsync(Opcode.Pong, next.Payload, cancellation).ConfigureAwait(false);
                    break;
                case FrameEventKind.Close:
                    ReconnectWithin = ReconnectHint.Read(next.Code, next.Reason);
                    await EndAsync(code: null).ConfigureAwait(false);
                    throw new LinkException($"closed the connection{Words(next.Code, next.Reason)}");
                case FrameEventKind.Violation:
                    await EndAsync(next.Code).ConfigureAwait(false);
                    throw new LinkException($"violated the protocol: {next.Reason}");
                case FrameEventKind.NeedMore when !await AwaitAsync(cancellation).ConfigureAwait(false):
                    _ended = true;
                    throw new LinkException(
                        _received.Unread.IsEmpty && !_frames.IsInsideMessage ? "closed the connection" : "closed the connection in the middle of a message");
            }
        }
    }

    /// <summary>Closes the connection without a close frame.</summary>
    public void Abort()
    {
        _ended = true;
        _frames.Dispose();
        _stream.Dispose();
    }

    /// <summary>Sends a close frame and waits briefly for the peer's (PROTOCOL.md section 2).</summary>
    public async ValueTask DisposeAsync()
    {
        // CshBBrain servers treat a WebSocket close frame as a message.
        if (!_ended && _givenUp is null && !(IsWebSocket && IsCshBBrain))
            await CloseAsync().ConfigureAwait(false);
        Abort();
    }

    private static void EnableKeepAlive(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, GoneAfterSeconds / 2);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, GoneAfterSeconds / 10);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 5);
        }
        catch (SocketException failure) when (failure.SocketErrorCode == SocketError.ProtocolOption)
        {
            // A system that lacks these options, such as Windows Server 2016, keeps its own times.
        }

        // Keep-alive probes are not sent while data is unacknowledged.
        if (OperatingSystem.IsLinux())
            socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, TcpUserTimeout, BitConverter.GetBytes(GoneAfterSeconds * 1000));
    }

    // Otherwise .NET downloads, and waits for, the URLs in the certificate.
    private static SslClientAuthenticationOptions Options(string host) => new()
    {
        TargetHost = host,
        CertificateChainPolicy = new X509ChainPolicy { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck },
    };

    private async Task<X509Certificate> EncryptAsync(
        SslClientAuthenticationOptions options, Func<Exception, LinkException> explain, CancellationToken cancellation)
    {
        var encrypted = new SslStream(_stream);
        _stream = encrypted;
        try
        {
            await encrypted.AuthenticateAsClientAsync(options, cancellation).ConfigureAwait(false);
            return encrypted.RemoteCertificate!;
        }
        catch (Exception failure) when (failure is AuthenticationException or IOException)
        {
            _ended = true;
            throw explain(failure);
        }
    }

    private async Task CloseAsync()
    {
        using var limit = new CancellationTokenSource(_closeTimeout, _time);
        try
        {
            await SendAsync(Opcode.Close, [], limit.Token).ConfigureAwait(false);
            while (NextFrame().Kind is not (FrameEventKind.Close or FrameEventKind.Violation) && await FillAsync(limit.Token).ConfigureAwait(false))
            {
            }
        }
        catch (Exception failure) when (failure is LinkException or OperationCanceledException)
        {
            // The peer is already gone.
        }
    }

    private async Task EndAsync(int? code)
    {
        _ended = true;
        using var limit = new CancellationTokenSource(_closeTimeout, _time);
        try
        {
            await SendAsync(Opcode.Close, code is { } closeCode ? [(byte)(closeCode >> 8), (byte)closeCode] : [], limit.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is LinkException or OperationCanceledException)
        {
            // The caller reports why the connection ended. A failed close frame adds nothing.
        }
    }

    private async Task WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        await _writing.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            await _stream.WriteAsync(bytes, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            throw Broken(failure);
        }
        finally
        {
            _writing.Release();
        }
    }

    private async Task<bool> AwaitAsync(CancellationToken cancellation)
    {
        _isAwaited = true;
        try
        {
            return await FillAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            _isAwaited = false;
        }
    }

    private bool TakeHeartbeat(byte[] payload)
    {
        var isOne = Heartbeat.TryRead(payload, out var spread);
        if (isOne)
            (ReturnSpread, HasHeartbeats) = (spread, true);
        return isOne;
    }

    private LinkException Broken(Exception failure)
    {
        _ended = true;
        return new LinkException(_givenUp ?? (failure is ObjectDisposedException ? "was disconnected by this client" : SocketErrorText.Of(failure)));
    }

    private (FrameEventKind Kind, byte[] Payload, int Code, string? Reason) NextFrame()
    {
        var found = _frames.Read(_received.Unread, out var consumed);

        // Copy the payload, because the buffer is about to be reused.
        var payload = found.Payload.ToArray();
        _received.Consume(consumed);
        return (found.Kind, payload, found.CloseCode, found.Reason);
    }

    private static string Words(int code, string? reason) =>
        (code == CloseCode.None ? "" : $" with code {code}") + (reason is null ? "" : $": {reason}");
}

/// <summary>Buffers received bytes. It grows with the data that arrives, not with the length that a header announces.</summary>
internal sealed class ReceiveBuffer
{
    private const int InitialSize = 4096;

    private byte[] _bytes = new byte[InitialSize];
    private int _start;
    private int _end;

    public Span<byte> Unread => _bytes.AsSpan(_start, _end - _start);

    /// <summary>Returns free space of at least one byte.</summary>
    public Memory<byte> Room()
    {
        if (_end == _bytes.Length && _start > 0)
        {
            Unread.CopyTo(_bytes);
            (_start, _end) = (0, _end - _start);
        }

        if (_end == _bytes.Length)
            Array.Resize(ref _bytes, _bytes.Length * 2);
        return _bytes.AsMemory(_end);
    }

    /// <summary>Commits bytes that were written to <see cref="Room"/>.</summary>
    public void Filled(int count) => _end += count;

    /// <summary>Drops bytes from the front.</summary>
    public void Consume(int count)
    {
        _start += count;
        if (_start == _end)
            (_start, _end) = (0, 0);
    }
}
