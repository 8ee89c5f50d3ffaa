using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using ClusterActors.TestSupport;

namespace ClusterActors.SignalR.Tests.Harness;

/// <summary>A client of SignalR's JSON protocol that reads only when the test says so, and can send any message.</summary>
public sealed class RawHubClient : IDisposable
{
    private const byte Separator = 0x1e;

    private readonly Queue<JsonElement> _unread = new();
    private readonly ClientWebSocket _socket = new();
    private readonly CancellationTokenSource _limit = new(Eventually.Limit);
    private byte[] _buffer = new byte[256 * 1024];

    public static async Task<RawHubClient> ConnectAsync(string url, params (string Name, string Value)[] headers)
    {
        var client = new RawHubClient();
        foreach (var (name, value) in headers)
            client._socket.Options.SetRequestHeader(name, value);
        await client._socket.ConnectAsync(new Uri($"ws{url["http".Length..]}"), client._limit.Token);
        await client.SendAsync(new { protocol = "json", version = 1 });
        Assert.Equal("{}", (await client.ReceiveAsync()).GetRawText());
        return client;
    }

    /// <summary>Sends hub messages in one WebSocket message.</summary>
    public Task SendAsync(params object[] messages) => _socket.SendAsync(
        Encoding.UTF8.GetBytes(string.Concat(messages.Select(message => $"{JsonSerializer.Serialize(message)}\u001e"))), WebSocketMessageType.Text, endOfMessage: true, _limit.Token);

    /// <summary>Waits until the next message begins to arrive, and leaves it unread.</summary>
    public async Task WaitForMessageAsync() => await _socket.ReceiveAsync(Memory<byte>.Empty, _limit.Token);

    /// <summary>Reads one hub message. Kestrel may put several into one WebSocket message.</summary>
    public async Task<JsonElement> ReceiveAsync()
    {
        if (_unread.TryDequeue(out var unread))
            return unread;
        var length = 0;
        ValueWebSocketReceiveResult part;
        do
        {
            if (length == _buffer.Length)
                Array.Resize(ref _buffer, 2 * length);
            part = await _socket.ReceiveAsync(_buffer.AsMemory(length), _limit.Token);
            length += part.Count;
        }
        while (!part.EndOfMessage || (part.MessageType == WebSocketMessageType.Text && _buffer[length - 1] != Separator));
        Assert.Equal(WebSocketMessageType.Text, part.MessageType);
        foreach (var range in _buffer.AsSpan(0, length - 1).Split(Separator))
            _unread.Enqueue(JsonElement.Parse(_buffer.AsSpan(range)));
        return _unread.Dequeue();
    }

    /// <summary>Reads one WebSocket message, and returns its status if it is a close frame.</summary>
    public async Task<WebSocketCloseStatus?> ReceiveCloseAsync() => (await _socket.ReceiveAsync(new ArraySegment<byte>(_buffer), _limit.Token)).CloseStatus;

    /// <summary>Returns the text that arrives until the connection ends.</summary>
    public async Task<string> ReadToEndAsync()
    {
        var text = new StringBuilder();
        while (_unread.TryDequeue(out var unread))
            text.Append(unread.GetRawText()).Append((char)Separator);
        try
        {
            while (await _socket.ReceiveAsync(_buffer.AsMemory(), _limit.Token) is { MessageType: not WebSocketMessageType.Close } part)
                text.Append(Encoding.UTF8.GetString(_buffer, 0, part.Count));
            await _socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, _limit.Token);
        }
        catch (WebSocketException)
        {
            // The server has ended the connection without waiting for the close handshake.
        }

        return text.ToString();
    }

    /// <summary>Calls a hub method that returns a string.</summary>
    public async Task<string> CallAsync(string target, params object[] arguments)
    {
        await SendAsync(new { type = 1, invocationId = "1", target, arguments });
        return (await ReceiveAsync()).GetProperty("result").GetString()!;
    }

    /// <summary>Sends a close frame.</summary>
    public Task CloseAsync() => _socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, _limit.Token);

    /// <summary>Ends the connection without a close frame.</summary>
    public void Abort() => _socket.Abort();

    public void Dispose()
    {
        _socket.Dispose();
        _limit.Dispose();
    }
}
