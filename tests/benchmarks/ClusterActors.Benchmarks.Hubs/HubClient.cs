using System.Net.WebSockets;
using System.Text;
using System.Text.Json;

namespace ClusterActors.Benchmarks.Hubs;

/// <summary>A lean client of SignalR's JSON protocol. It reads only when it is asked to.</summary>
internal sealed class HubClient : IDisposable
{
    private const byte Separator = 0x1e;

    private readonly ClientWebSocket _socket = new() { Options = { KeepAliveInterval = TimeSpan.Zero, Proxy = null } };
    private byte[] _buffer = new byte[512];
    private int _start;
    private int _end;

    public static async Task<HubClient> ConnectAsync(int port)
    {
        var client = new HubClient();
        await client._socket.ConnectAsync(new Uri($"ws://127.0.0.1:{port}/hub"), default);
        await client.SendAsync(Encode(new { protocol = "json", version = 1 }));
        await client.ReceiveAsync();
        return client;
    }

    public static byte[] Encode(object message) => [.. JsonSerializer.SerializeToUtf8Bytes(message), Separator];

    /// <summary>Encodes an invocation without a result.</summary>
    public static byte[] Message(string target, params object[] arguments) => Encode(new { type = 1, target, arguments });

    /// <summary>Encodes an invocation with a result.</summary>
    public static byte[] Call(string target, params object[] arguments) => Encode(new { type = 1, invocationId = "1", target, arguments });

    public ValueTask SendAsync(ReadOnlyMemory<byte> message) => _socket.SendAsync(message, WebSocketMessageType.Text, endOfMessage: true, default);

    /// <summary>Returns the next message that is not a ping. It is valid until the next call.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> ReceiveAsync()
    {
        while (true)
        {
            if (_buffer.AsSpan(_start.._end).IndexOf(Separator) is >= 0 and var length)
            {
                var message = _buffer.AsMemory(_start, length);
                _start += length + 1;
                if (message.Span.StartsWith("{\"type\":7"u8) || message.Span.StartsWith("{\"type\":3,\"invocationId\":\"1\",\"error\""u8))
                    throw new IOException(Encoding.UTF8.GetString(message.Span));
                if (!message.Span.SequenceEqual("{\"type\":6}"u8))
                    return message;
                continue;
            }

            _buffer.AsSpan(_start.._end).CopyTo(_buffer);
            (_start, _end) = (0, _end - _start);
            if (_end == _buffer.Length)
                Array.Resize(ref _buffer, 4 * _end);
            var part = await _socket.ReceiveAsync(_buffer.AsMemory(_end), default);
            _end += part.MessageType == WebSocketMessageType.Close ? throw new IOException($"The server has closed: {_socket.CloseStatusDescription}") : part.Count;
        }
    }

    /// <summary>Calls a method that returns a number.</summary>
    public async Task<double> CallAsync(string target, params object[] arguments)
    {
        await SendAsync(Call(target, arguments));
        return JsonElement.Parse((await ReceiveAsync()).Span).GetProperty("result").GetDouble();
    }

    public void Dispose() => _socket.Dispose();
}

/// <summary>Clients that are connected to the servers in turn.</summary>
internal sealed class HubClients : List<HubClient>, IDisposable
{
    public static async Task<HubClients> ConnectAsync(List<int> ports, int count)
    {
        var clients = new HubClients();
        foreach (var batch in Enumerable.Range(0, count).Chunk(50))
            clients.AddRange(await Task.WhenAll(batch.Select(index => HubClient.ConnectAsync(ports[index % ports.Count]))));
        return clients;
    }

    public void Dispose() => ForEach(client => client.Dispose());
}
