using System.Net.WebSockets;
using System.Text;
using System.Threading.Channels;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Testing;

/// <summary>A WebSocket client of a <see cref="TestWorker"/>. Use it from one thread at a time.</summary>
public sealed class TestClient : IAsyncDisposable
{
    // Long enough that only a real failure reaches it.
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);

    // How long to wait for the worker to log why it closed a client.
    private static readonly TimeSpan LogTimeout = TimeSpan.FromSeconds(5);

    private const int MaxQueuedMessages = 10_000;

    private readonly ClientWebSocket _socket;
    private readonly WorkerLog _log;
    private readonly Channel<TestMessage> _received = Channel.CreateBounded<TestMessage>(MaxQueuedMessages);
    private readonly CancellationTokenSource _end = new();
    private readonly Task _receiving;

    private TestClient(ClientWebSocket socket, WorkerLog log)
    {
        (_socket, _log) = (socket, log);
        _receiving = ReceiveAllAsync();
    }

    /// <summary>Sends a text message.</summary>
    public Task SendAsync(string text, CancellationToken cancellation = default) =>
        _socket.SendAsync(Encoding.UTF8.GetBytes(text), WebSocketMessageType.Text, endOfMessage: true, cancellation);

    /// <summary>Sends a binary message.</summary>
    public Task SendAsync(ReadOnlyMemory<byte> payload, CancellationToken cancellation = default) =>
        _socket.SendAsync(payload, WebSocketMessageType.Binary, endOfMessage: true, cancellation).AsTask();

    /// <summary>Waits for the next message, as text.</summary>
    /// <inheritdoc cref="ReceiveMessageAsync"/>
    public async Task<string> ReceiveAsync(TimeSpan? within = null) => (await ReceiveMessageAsync(within).ConfigureAwait(false)).Text;

    /// <summary>Waits for the next message.</summary>
    /// <param name="within">The timeout; 30 s by default. A message that arrives later is returned by the next call.</param>
    /// <exception cref="TimeoutException">No message arrived in time.</exception>
    /// <exception cref="ClientClosedException">The worker closed the connection. If the handler threw, that is the inner
    /// exception.</exception>
    public async Task<TestMessage> ReceiveMessageAsync(TimeSpan? within = null)
    {
        var limit = within ?? DefaultTimeout;
        using var over = new CancellationTokenSource(limit);
        try
        {
            await foreach (var message in _received.Reader.ReadAllAsync(over.Token).ConfigureAwait(false))
                return message;
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException(FormattableString.Invariant($"The client received no message within {limit.TotalSeconds:0.###} s."));
        }

        throw await WhyClosedAsync().ConfigureAwait(false);
    }

    /// <summary>Sends a text message and waits for the next message, as text.</summary>
    /// <inheritdoc cref="ReceiveMessageAsync"/>
    public async Task<string> AskAsync(string text, TimeSpan? within = null)
    {
        await SendAsync(text).ConfigureAwait(false);
        return await ReceiveAsync(within).ConfigureAwait(false);
    }

    /// <summary>Closes the connection and waits for the worker to confirm.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            _end.CancelAfter(LogTimeout);
            if (_socket.State is WebSocketState.Open or WebSocketState.CloseReceived)
                await _socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, _end.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is WebSocketException or OperationCanceledException)
        {
            // The worker closed first.
        }

        // Discard unread messages, which would block the close reply.
        while (!_receiving.IsCompleted && await _received.Reader.WaitToReadAsync().ConfigureAwait(false))
            _received.Reader.TryRead(out _);
        await _receiving.ConfigureAwait(false);
        _socket.Dispose();
        _end.Dispose();
    }

    internal static async Task<TestClient> ConnectAsync(Uri address, WorkerLog log, CancellationToken cancellation)
    {
        var socket = new ClientWebSocket();
        try
        {
            await socket.ConnectAsync(address, cancellation).ConfigureAwait(false);
            return new TestClient(socket, log);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task ReceiveAllAsync()
    {
        try
        {
            while (await ReceiveOneAsync().ConfigureAwait(false) is { } message)
                await _received.Writer.WriteAsync(message, _end.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is WebSocketException or OperationCanceledException)
        {
            // The connection ended without a close frame. The next receive reports that.
        }

        _received.Writer.TryComplete();
    }

    private async Task<TestMessage?> ReceiveOneAsync()
    {
        using var content = new MemoryStream();
        var buffer = new byte[4096];
        while (true)
        {
            var part = await _socket.ReceiveAsync(buffer.AsMemory(), _end.Token).ConfigureAwait(false);
            if (part.MessageType == WebSocketMessageType.Close)
                return null;
            content.Write(buffer, 0, part.Count);
            if (part.EndOfMessage)
                return new TestMessage(part.MessageType == WebSocketMessageType.Text ? MessageKind.Text : MessageKind.Binary, content.ToArray());
        }
    }

    private async Task<ClientClosedException> WhyClosedAsync()
    {
        // 1011: the handler failed (RFC 6455 section 7.4.1).
        if (_socket.CloseStatus == WebSocketCloseStatus.InternalServerError)
            await ((Task)_log.Failure).WaitAsync(LogTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var cause = _socket.CloseStatus == WebSocketCloseStatus.InternalServerError && _log.Failure.IsCompleted
            ? await _log.Failure.ConfigureAwait(false)
            : null;
        return new ClientClosedException((int?)_socket.CloseStatus, _socket.CloseStatusDescription, cause);
    }
}

/// <summary>A message that a worker has sent.</summary>
/// <param name="Kind">Text or binary.</param>
/// <param name="Payload">The content.</param>
public sealed record TestMessage(MessageKind Kind, ReadOnlyMemory<byte> Payload)
{
    /// <summary>The content as text.</summary>
    public string Text => Encoding.UTF8.GetString(Payload.Span);
}

/// <summary>The worker closed the connection while the client was waiting for a message.</summary>
/// <param name="code">The close code (RFC 6455 section 7.4.1); <see langword="null"/> if the connection was lost.</param>
/// <param name="reason">The close reason.</param>
/// <param name="cause">The handler's exception, if it caused the close.</param>
public sealed class ClientClosedException(int? code, string? reason, Exception? cause) : Exception(
    (code is null
        ? "The connection to the worker was lost"
        : $"The worker closed this client with {code} ({(string.IsNullOrEmpty(reason) ? "without a reason" : reason)})")
    + (cause is null ? "." : $", because the handler threw {cause.GetType().Name}: {cause.Message}"), cause)
{
    /// <summary>
    /// The close code: 1000 after <see cref="IClient.Close"/>, 1011 if the handler threw, <see langword="null"/> if the
    /// connection was lost (RFC 6455 section 7.4.1).
    /// </summary>
    public int? Code { get; } = code;

    /// <summary>The close reason, for example the one passed to <see cref="IClient.Close"/>.</summary>
    public string? Reason { get; } = reason;
}
