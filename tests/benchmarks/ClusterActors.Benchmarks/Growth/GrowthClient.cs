using System.Collections.Concurrent;
using System.Globalization;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using ClusterActors.TestSupport;

namespace ClusterActors.Benchmarks.Growth;

/// <summary>A WebSocket client of <see cref="GrowthHandler"/> or <see cref="GrowthHub"/>.</summary>
internal sealed class GrowthClient(ClientWebSocket socket, bool isHub) : IDisposable
{
    private const char HubSeparator = '\u001e';
    private const char GreetingMark = '@';

    private readonly Channel<string> _replies = Channel.CreateBounded<string>(1);
    private readonly ConcurrentDictionary<string, bool> _greeters = new();

    /// <summary>The number of nodes from which a message to the group has arrived.</summary>
    public int Greeters => _greeters.Count;

    /// <summary>Connects as soon as the node accepts clients.</summary>
    public static async Task<GrowthClient> ConnectAsync(int port, bool isHub)
    {
        using var timeout = new CancellationTokenSource(Eventually.Limit);
        while (true)
        {
            var socket = new ClientWebSocket { Options = { Proxy = null } };
            try
            {
                await socket.ConnectAsync(new Uri($"ws://127.0.0.1:{port}/{(isHub ? "hub" : "")}"), timeout.Token);
                var client = new GrowthClient(socket, isHub);
                if (isHub)
                    await client.WriteAsync("""{"protocol":"json","version":1}""" + HubSeparator);
                _ = client.ReceiveAsync().ContinueWith(receiving => client._replies.Writer.Complete(receiving.Exception), TaskScheduler.Default);
                return client;
            }
            catch (WebSocketException)
            {
                socket.Dispose();
                await Task.Delay(100);
            }
        }
    }

    public Task GreetAsync(string node) => SendAsync(GreetingMark + node);

    /// <summary>Calls that many rooms, and returns the node of each.</summary>
    public async Task<string[]> LocateAsync(int rooms)
    {
        await SendAsync(rooms.ToString(CultureInfo.InvariantCulture));
        return (await _replies.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Limit)).Split(' ');
    }

    public void Dispose() => socket.Dispose();

    private Task SendAsync(string text) => WriteAsync(isHub ? $$"""{"type":1,"target":"Send","arguments":["{{text}}"]}{{HubSeparator}}""" : text);

    private Task WriteAsync(string text) => socket.SendAsync(Encoding.UTF8.GetBytes(text), WebSocketMessageType.Text, endOfMessage: true, default);

    private async Task ReceiveAsync()
    {
        while (socket.State is WebSocketState.Open)
        {
            using var reader = new StreamReader(WebSocketStream.CreateReadableMessageStream(socket));
            foreach (var message in (await reader.ReadToEndAsync()).Split(HubSeparator, StringSplitOptions.RemoveEmptyEntries))
            {
                var text = isHub ? (string?)JsonNode.Parse(message)!["arguments"]?[0] : message;
                if (text is [GreetingMark, ..])
                    _greeters[text] = true;
                else if (text is not null)
                    await _replies.Writer.WriteAsync(text);
            }
        }
    }
}
