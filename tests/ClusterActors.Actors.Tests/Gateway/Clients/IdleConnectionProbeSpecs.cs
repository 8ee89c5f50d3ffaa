using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Gateway;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

/// <summary>A full server and clients that have gone without a word.</summary>
public sealed class IdleConnectionProbeSpecs : IAsyncLifetime
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    private readonly FakeTimeProvider _time = new();
    private TestNode? _node;

    private int Port => _node!.BusinessPort;

    public async Task InitializeAsync() => _node = await TestNode.StartAsync("clustersSwitch = 0, worker.maxClientCount = 3", time: _time);

    public async Task DisposeAsync() => await _node!.DisposeAsync();

    [Fact]
    public async Task A_full_server_frees_the_slots_of_dead_clients_and_retains_responsive_clients()
    {
        using var lost = await FramePeer.UpgradeAsync(Port);
        using var lives = await FramePeer.OpenAsync(Port);
        using var old = await FramePeer.OpenAsync(Port, "Protocol", "127.0.0.1");
        var began = _time.GetUtcNow();
        await RefusedAsync();

        await AnswerPingAsync(lives);
        Assert.Equal(1001, (await _time.UntilAsync(CloseOfAsync(lost), Step)).CloseCode);
        Assert.InRange(_time.GetUtcNow() - began, IdleConnectionProbe.ProbeTimeout, TimeSpan.FromSeconds(60));
        using var next = await FramePeer.OpenAsync(Port);
        await RefusedAsync();

        // An existing CshBBrain client chokes on a ping, so none came.
        foreach (var client in new[] { lives, old, next })
            Assert.Equal("here", await EchoAsync(client, "here"));
    }

    [Fact]
    public async Task A_responsive_client_is_pinged_once_however_many_clients_are_refused()
    {
        FramePeer[] clients = [await FramePeer.OpenAsync(Port), await FramePeer.OpenAsync(Port), await FramePeer.OpenAsync(Port)];
        await RefusedAsync();
        await AnswerPingAsync(clients[0]);
        for (var i = 0; i < 20; i++)
            await RefusedAsync();

        // Long enough for another ping, had there been a reason for one.
        _time.Advance(IdleConnectionProbe.ProbeAfter + IdleConnectionProbe.ProbeAfter);
        Assert.Equal("first", await EchoAsync(clients[0], "first"));
        foreach (var client in clients)
            client.Dispose();
    }

    [Fact]
    public async Task A_client_that_is_still_receiving_a_large_reply_is_not_closed_for_a_missing_pong()
    {
        using var slow = await FramePeer.OpenAsync(Port, receiveBuffer: 4096);
        using var lost = await FramePeer.OpenAsync(Port);
        using var third = await FramePeer.OpenAsync(Port);
        var message = new string('x', 1024 * 1024);
        await slow.SendTextAsync(message);
        await slow.Tcp.ReadExactlyAsync(10);
        await RefusedAsync();

        var received = 0;
        var close = CloseOfAsync(lost);
        for (; !close.IsCompleted; received += 1024)
        {
            await slow.Tcp.ReadExactlyAsync(1024);
            _time.Advance(TimeSpan.FromMilliseconds(100));
            await Task.WhenAny(close, Task.Delay(5));
        }

        Assert.Equal(1001, (await close).CloseCode);
        await slow.Tcp.ReadExactlyAsync(message.Length - received);
        Assert.Equal(Wire.PingOpcode, (await slow.ReadAsync()).Opcode);
        Assert.Equal("here", await EchoAsync(slow, "here"));
    }

    [Fact]
    public async Task A_full_cluster_port_frees_the_slots_of_dead_links()
    {
        var time = new FakeTimeProvider();
        await using var manager = await TestNode.StartManagerAsync("links.maxCount = 1", time);
        using var lost = await FramePeer.OpenAsync(manager.ClusterPort);
        using (var refused = await FramePeer.ConnectAsync(manager.ClusterPort))
        {
            await refused.Tcp.SendAsync(Wire.Request());
            Assert.Contains("this server is full: 1 ", await refused.ReadToEndAsync(), StringComparison.Ordinal);
        }

        Assert.Equal(1001, (await time.UntilAsync(CloseOfAsync(lost), Step)).CloseCode);
        using var next = await FramePeer.OpenAsync(manager.ClusterPort);
        Assert.Equal("1000", (await next.AskAsync("action=9"))["action"]);
    }

    private static async Task<Frame> CloseOfAsync(FramePeer client)
    {
        Assert.Equal(Wire.PingOpcode, (await client.ReadAsync()).Opcode);
        return await client.ReadAsync();
    }

    private static async Task<string> EchoAsync(FramePeer client, string text)
    {
        await client.SendTextAsync(text);
        return await client.ReadTextAsync();
    }

    private async Task AnswerPingAsync(FramePeer client)
    {
        // Slowly from here on: the answer must be there before its time is over.
        _time.Advance(IdleConnectionProbe.ProbeAfter);
        Assert.Equal(Wire.PingOpcode, (await _time.UntilAsync(client.ReadAsync(), TimeSpan.FromMilliseconds(10))).Opcode);
        await client.SendAsync(Wire.Frame(Wire.PongOpcode, []));

        // What is answered behind the pong has been read behind it.
        Assert.Equal("alive", await EchoAsync(client, "alive"));
    }

    private async Task RefusedAsync()
    {
        using var refused = await FramePeer.ConnectAsync(Port);
        await refused.Tcp.SendAsync(Wire.Request());
        Assert.StartsWith("CshBBrain\r\nError:this server is full: 3 ", await refused.ReadToEndAsync(), StringComparison.Ordinal);
    }
}
