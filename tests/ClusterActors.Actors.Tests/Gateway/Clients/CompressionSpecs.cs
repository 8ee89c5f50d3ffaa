using System.Net.WebSockets;
using ClusterActors.Actors.Tests.Harness;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

/// <summary>Compressed messages with the WebSocket client of .NET at the far end.</summary>
public class CompressionSpecs
{
    [Theory]
    [InlineData("connection.compression = on")]
    [InlineData("connection.compression = on, worker.execution = threads")]
    [InlineData("connection.compression = off")]
    public async Task A_client_that_offers_compression_is_served_whether_compression_is_on_or_off(string setting)
    {
        await using var node = await TestNode.StartAsync($"clustersSwitch = 0, {setting}");
        using var socket = new ClientWebSocket();
        socket.Options.DangerousDeflateOptions = new WebSocketDeflateOptions();
        socket.Options.CollectHttpResponseDetails = true;
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await socket.ConnectAsync(new Uri($"ws://127.0.0.1:{node.BusinessPort}/"), limit.Token);
        using var client = new WebSocketPeer(socket);

        Assert.Equal(setting.Contains("on", StringComparison.Ordinal) && !setting.EndsWith("off", StringComparison.Ordinal), socket.HttpResponseHeaders!.ContainsKey("Sec-WebSocket-Extensions"));
        foreach (var text in new[] { "short", new string('x', 100_000), "short again", string.Concat(Enumerable.Range(0, 10_000)) })
        {
            await client.SendTextAsync(text);
            Assert.Equal(text, await client.ReadTextAsync());
        }

        await client.CloseAsync(WebSocketCloseStatus.NormalClosure, "done");
    }
}
