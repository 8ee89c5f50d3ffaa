using System.Net.WebSockets;
using System.Text;

namespace ClusterActors.FleetTests.Harness;

/// <summary>A client that says texts and hears texts, one answer for each.</summary>
public sealed class TextClient : IAsyncDisposable
{
    private readonly ClientWebSocket _socket = new();
    private readonly CancellationTokenSource _limit = new(Eventually.Limit * 2);

    private TextClient()
    {
    }

    public static async Task<TextClient> ConnectAsync(NodeProcess node)
    {
        ArgumentNullException.ThrowIfNull(node);
        var client = new TextClient();
        await client._socket.ConnectAsync(new Uri($"ws://127.0.0.1:{node.BusinessPorts[0]}/"), client._limit.Token);
        return client;
    }

    public async Task<string> AskAsync(string text)
    {
        await SendAsync(text);
        return await ReceiveAsync();
    }

    /// <summary>Says all of them, then hears the answers, which must be good ones of handler <c>data</c>.</summary>
    public async Task AskAllAsync(IEnumerable<string> texts)
    {
        string[] all = [.. texts];
        var sending = Task.Run(async () =>
        {
            foreach (var text in all)
                await SendAsync(text);
        });
        foreach (var _ in all)
            Assert.StartsWith("ok=1", await ReceiveAsync(), StringComparison.Ordinal);
        await sending;
    }

    public async Task<string> ReceiveAsync()
    {
        var buffer = new byte[64 * 1024];
        var count = 0;
        while (true)
        {
            var received = await _socket.ReceiveAsync(buffer.AsMemory(count), _limit.Token);
            count += received.Count;
            if (received.EndOfMessage)
                return Encoding.UTF8.GetString(buffer, 0, count);
        }
    }

    public ValueTask DisposeAsync()
    {
        _socket.Dispose();
        _limit.Dispose();
        return ValueTask.CompletedTask;
    }

    public Task SendAsync(string text) => _socket.SendAsync(Encoding.UTF8.GetBytes(text), WebSocketMessageType.Text, true, _limit.Token);
}
