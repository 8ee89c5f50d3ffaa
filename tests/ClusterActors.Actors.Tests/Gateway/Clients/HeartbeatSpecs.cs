using System.Text;
using ClusterActors.Actors.Tests.Harness;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

/// <summary>What a worker says to clients that want to know whether it lives (PROTOCOL.md section 7.1).</summary>
public sealed class HeartbeatSpecs : IAsyncLifetime
{
    private const string Beat = "clusteractors:heartbeat=1";

    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly FakeTimeProvider _time = new();
    private readonly ScriptedHandler _handler;
    private TestNode? _node;

    public HeartbeatSpecs() => _handler = new ScriptedHandler(neverBlocks: false)
    {
        Message = (client, text) =>
        {
            if (text == "block")
                _release.Task.Wait(Eventually.Limit);
            client.Say(text);
        },
    };

    public async Task InitializeAsync() => _node = await TestNode.StartAsync("clustersSwitch = 0", _handler, time: _time);

    public async Task DisposeAsync()
    {
        _release.TrySetResult();
        await _node!.DisposeAsync();
    }

    [Fact]
    public async Task A_WebSocket_gets_a_text_heartbeat_immediately_and_after_each_idle_interval()
    {
        using var client = await FramePeer.UpgradeAsync(_node!.BusinessPort, "/?heartbeat=15");
        Assert.Equal(Beat, await client.ReadAnyTextAsync());

        _time.Advance(TimeSpan.FromSeconds(14));
        await client.SendAsync(Wire.Masked("x"));
        Assert.Equal("x", await client.ReadAnyTextAsync());
        for (var i = 0; i < 3; i++)
            Assert.Equal(Beat, await NextAsync(client, Wire.TextOpcode));
    }

    [Fact]
    public async Task A_heartbeat_is_sent_while_the_handler_is_busy_with_a_message_of_the_client()
    {
        using var client = await FramePeer.UpgradeAsync(_node!.BusinessPort, "/?lease=abc&heartbeat=15");
        Assert.Equal(Beat, await client.ReadAnyTextAsync());
        await client.SendAsync(Wire.Masked("block"));
        await Eventually.HoldsAsync(() => _handler.Journal.Any(line => line.EndsWith(" block", StringComparison.Ordinal)), "it blocks");

        Assert.Equal(Beat, await NextAsync(client, Wire.TextOpcode));
        _release.SetResult();

        // The clock may have moved far enough for more heartbeats, or a ping.
        var frame = await client.ReadAsync();
        while (frame.Text is Beat or "")
            frame = await client.ReadAsync();
        Assert.Equal("block", frame.Text);
    }

    [Fact]
    public async Task A_raw_client_gets_heartbeats_as_pings()
    {
        using var client = await FramePeer.ConnectAsync(_node!.BusinessPort);
        await client.Tcp.SendAsync(Wire.Ascii(Encoding.ASCII.GetString(Wire.Request()).Replace("Protocol:", "Heartbeat:15\r\nProtocol:", StringComparison.Ordinal)));
        _ = await client.Tcp.ReadExactlyAsync(Wire.Response().Length);

        for (var i = 0; i < 2; i++)
            Assert.Equal(Beat, await NextAsync(client, Wire.PingOpcode));
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/?heartbeat=on")]
    [InlineData("/?heartbeat=4")]
    [InlineData("/?heartbeat=301")]
    public async Task A_client_with_a_missing_or_invalid_heartbeat_parameter_gets_no_heartbeats(string target)
    {
        using var client = await FramePeer.UpgradeAsync(_node!.BusinessPort, target);

        _time.Advance(TimeSpan.FromSeconds(20));
        await client.SendAsync(Wire.Masked("x"));

        Assert.Equal("x", await client.ReadAnyTextAsync());
    }

    /// <summary>The next frame of a kind, but for the pings that ask whether the client lives: these carry nothing.</summary>
    private async Task<string> NextAsync(FramePeer client, int opcode)
    {
        while (true)
        {
            var frame = await _time.UntilAsync(client.ReadAsync());
            if (frame.Opcode == opcode && frame.Payload.Length > 0)
                return Encoding.UTF8.GetString(frame.Payload);
        }
    }
}
