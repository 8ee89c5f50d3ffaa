using System.Net.WebSockets;
using ClusterActors.Actors.Tests.Harness;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

/// <summary>Section <c>worker.limits</c>.</summary>
public sealed class ClientLimitSpecs
{
    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_client_over_the_message_rate_is_throttled_and_loses_no_messages(bool onLoops)
    {
        var handler = new ScriptedHandler(onLoops);
        await using var node = await StartAsync("worker { readerWriters = 1, limits { messagesPerSecond = 10, burst = 1s } }", handler);
        using var eager = await FramePeer.UpgradeAsync(node.BusinessPort);
        using var other = await FramePeer.OpenAsync(node.BusinessPort);
        await eager.SendAsync([.. Enumerable.Range(0, 25).Select(i => Wire.Masked($"{i}"))]);
        for (var i = 0; i < 10; i++)
            Assert.Equal($"{i}", await eager.ReadTextAsync());

        // The clock stands still, so that nothing more may come however long this takes.
        for (var i = 0; i < 10; i++)
            Assert.Equal("served", await EchoAsync(other, "served"));
        Assert.Equal(11, handler.JournalOf(handler.SenderOf("0")).Count);

        var began = _time.GetUtcNow();
        for (var i = 10; i < 25; i++)
            Assert.Equal($"{i}", await _time.UntilAsync(eager.ReadTextAsync(), TimeSpan.FromMilliseconds(50)));
        Assert.True(_time.GetUtcNow() - began >= TimeSpan.FromSeconds(1.4), "they came too fast");
    }

    [Fact]
    public async Task A_throttled_client_is_not_closed_as_idle_and_its_ping_and_close_are_answered_later()
    {
        await using var node = await StartAsync(
            "worker.limits { bytesPerSecond = 100, burst = 1s }\nconnection { maxMessageBytes = 2048, idleTimeout = 10s, pingAfter = 4s }");
        using var client = await FramePeer.UpgradeAsync(node.BusinessPort);
        var large = new string('x', 2048);
        await client.SendAsync(Wire.Masked(large));
        Assert.Equal(large, await client.ReadTextAsync());
        await client.SendAsync(
            Wire.Masked("next"), Wire.Frame(Wire.PingOpcode, "there?"u8, masked: true), Wire.Frame(Wire.CloseOpcode, [0x03, 0xe8], masked: true));

        var began = _time.GetUtcNow();
        Assert.Equal("next", await _time.UntilAsync(client.ReadTextAsync(), TimeSpan.FromMilliseconds(500)));
        Assert.True(_time.GetUtcNow() - began >= TimeSpan.FromSeconds(19), "it came too fast");
        Assert.Equal((Wire.PongOpcode, "there?"), await PongAsync(client));
        Assert.Equal(1000, (await _time.UntilAsync(client.ReadCloseAsync())).CloseCode);
    }

    [Fact]
    public async Task A_compressed_message_counts_with_its_decompressed_size()
    {
        await using var node = await StartAsync("worker.limits { bytesPerSecond = 100, burst = 1s }\nconnection { maxMessageBytes = 2048, compression = on }");
        using var socket = new ClientWebSocket();
        socket.Options.DangerousDeflateOptions = new WebSocketDeflateOptions();
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await socket.ConnectAsync(new Uri($"ws://127.0.0.1:{node.BusinessPort}/"), limit.Token);
        using var client = new WebSocketPeer(socket);
        var large = new string('x', 2048);
        await client.SendTextAsync(large);
        Assert.Equal(large, await client.ReadTextAsync());

        var began = _time.GetUtcNow();
        await client.SendTextAsync("next");
        Assert.Equal("next", await _time.UntilAsync(client.ReadTextAsync(), TimeSpan.FromMilliseconds(500)));
        Assert.True(_time.GetUtcNow() - began >= TimeSpan.FromSeconds(19), "it came too fast");
    }

    [Fact]
    public async Task A_throttled_client_can_be_closed()
    {
        var handler = new ScriptedHandler(neverBlocks: true);
        await using var node = await StartAsync("worker.limits { messagesPerSecond = 1, burst = 1s }", handler);
        using var client = await FramePeer.UpgradeAsync(node.BusinessPort);
        await client.SendAsync(Wire.Masked("first"), Wire.Masked("second"));
        Assert.Equal("first", await client.ReadTextAsync());

        Assert.Single(handler.Clients).Close("enough");

        var close = await client.ReadAsync();
        Assert.Equal((1000, "enough"), (close.CloseCode, close.CloseReason));
    }

    [Fact]
    public async Task Connections_over_the_limit_per_address_are_refused_with_a_reason()
    {
        var handler = new ScriptedHandler(neverBlocks: true);
        await using var node = await StartAsync("worker.limits.connectionsPerAddress = 2", handler);
        using var first = await FramePeer.OpenAsync(node.BusinessPort);
        var second = await FramePeer.UpgradeAsync(node.BusinessPort);
        const string Reason = "this server allows 2 connections from one address, and yours has reached that limit; close one or try again later";

        Assert.Equal($"CshBBrain\r\nError:{Reason}\r\n", await AnswerAsync(node, Wire.Request()));
        var refusal = await AnswerAsync(node, Wire.Upgrade());
        Assert.StartsWith("HTTP/1.1 503 ", refusal, StringComparison.Ordinal);
        Assert.Contains("\r\nRetry-After: 5\r\n", refusal, StringComparison.Ordinal);
        Assert.Contains(Reason, refusal, StringComparison.Ordinal);
        await node.HasLoggedAsync(Reason);

        Assert.Equal("served", await EchoAsync(first, "served"));
        second.Dispose();
        await Eventually.EqualsAsync(1, () => handler.Host.ClientCount, "clients");
        using var next = await FramePeer.OpenAsync(node.BusinessPort);
    }

    [Fact]
    public async Task Clients_behind_a_trusted_proxy_count_by_their_own_addresses()
    {
        await using var node = await StartAsync("worker.limits.connectionsPerAddress = 1, security.trustedProxies = [\"127.0.0.0/8\"]");
        using var first = await FramePeer.ConnectAsync(node.BusinessPort);
        await first.Tcp.SendAsync(Proxied("PROXY TCP4 203.0.113.7 10.0.0.2 56324 443"));
        Assert.StartsWith("HTTP/1.1 101 ", await first.ReadHeadAsync(), StringComparison.Ordinal);

        Assert.StartsWith("HTTP/1.1 503 ", await AnswerAsync(node, Proxied("PROXY TCP4 203.0.113.7 10.0.0.2 56325 443")), StringComparison.Ordinal);
        using var second = await FramePeer.ConnectAsync(node.BusinessPort);
        await second.Tcp.SendAsync(Proxied("PROXY TCP4 203.0.113.8 10.0.0.2 56326 443"));
        Assert.StartsWith("HTTP/1.1 101 ", await second.ReadHeadAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_address_at_its_limit_has_its_dead_connections_probed_and_their_slots_freed()
    {
        await using var node = await StartAsync("worker.limits.connectionsPerAddress = 1");
        using var lost = await FramePeer.UpgradeAsync(node.BusinessPort);
        Assert.Contains("Error:", await AnswerAsync(node, Wire.Request()), StringComparison.Ordinal);

        var began = _time.GetUtcNow();
        Assert.Equal(Wire.PingOpcode, (await _time.UntilAsync(lost.ReadAsync(), TimeSpan.FromMilliseconds(100))).Opcode);
        Assert.True(_time.GetUtcNow() - began < TimeSpan.FromSeconds(20), "that was the usual ping");
        Assert.Equal(1001, (await _time.UntilAsync(lost.ReadCloseAsync())).CloseCode);
        using var next = await FramePeer.OpenAsync(node.BusinessPort);
        Assert.Equal("in", await EchoAsync(next, "in"));
    }

    [Fact]
    public async Task Connections_over_the_rate_limit_are_refused_and_do_not_count_against_it()
    {
        await using var node = await StartAsync("worker.limits.newConnectionsPerSecond = 2");
        using var first = await FramePeer.OpenAsync(node.BusinessPort);
        using var second = await FramePeer.UpgradeAsync(node.BusinessPort);
        for (var i = 0; i < 5; i++)
        {
            Assert.Equal(
                "CshBBrain\r\nError:this server allows 2 new connections per second, and that limit is reached; try again later\r\n", await AnswerAsync(node, Wire.Request()));
        }

        _time.Advance(TimeSpan.FromSeconds(0.5));
        using var third = await FramePeer.OpenAsync(node.BusinessPort);
        Assert.StartsWith("HTTP/1.1 503 ", await AnswerAsync(node, Wire.Upgrade()), StringComparison.Ordinal);
        Assert.Equal("in", await EchoAsync(third, "in"));
    }

    private static byte[] Proxied(string header) => [.. Wire.Ascii($"{header}\r\n"), .. Wire.Upgrade()];

    private static async Task<string> AnswerAsync(TestNode node, byte[] opening)
    {
        using var peer = await FramePeer.ConnectAsync(node.BusinessPort);
        await peer.Tcp.SendAsync(opening);
        return await peer.ReadToEndAsync();
    }

    private static async Task<string> EchoAsync(FramePeer client, string text)
    {
        await client.SendTextAsync(text);
        return await client.ReadTextAsync();
    }

    private async Task<(int Opcode, string Text)> PongAsync(FramePeer client)
    {
        var frame = await _time.UntilAsync(client.ReadAsync());
        return (frame.Opcode, frame.Text);
    }

    private Task<TestNode> StartAsync(string hocon, ScriptedHandler? handler = null) =>
        TestNode.StartAsync($"clustersSwitch = 0, {hocon}", handler, _time);
}
