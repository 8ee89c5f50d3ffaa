using ClusterActors.Actors.Tests.Harness;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Gateway.Links;

public sealed class IdleLinkSpecs : IAsyncLifetime
{
    private static readonly byte[] Ping = [0x89, 0x00];

    private readonly FakeTimeProvider _time = new();
    private TestNode? _node;

    public async Task InitializeAsync() => _node = await TestNode.StartManagerAsync("connection.idleTimeout = 120s", _time);

    public async Task DisposeAsync() => await _node!.DisposeAsync();

    [Fact]
    public async Task A_silent_link_is_pinged_before_proxies_close_it_and_stays_open_while_it_answers()
    {
        using var peer = await FramePeer.OpenAsync(_node!.ClusterPort);
        for (var round = 0; round < 6; round++)
        {
            // The limit of an earlier ping passes, and unheeded; the silence is looked at in the next round of the loop.
            _time.Advance(TimeSpan.FromSeconds(25));
            Assert.Equal(Ping, await _time.UntilAsync(peer.Tcp.ReadExactlyAsync(2), TimeSpan.FromMilliseconds(50)));
            await peer.SendAsync([0x8a, 0x00]);
            await HeardAsync(peer);
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_link_that_does_not_answer_the_ping_is_closed()
    {
        using var peer = await FramePeer.OpenAsync(_node!.ClusterPort);
        _time.Advance(TimeSpan.FromSeconds(61));
        Assert.Equal(Ping, await peer.Tcp.ReadExactlyAsync(2));

        var close = await _time.UntilAsync(peer.ReadCloseAsync());

        Assert.Equal((1001, "nothing received for 120 s"), (close.CloseCode, close.CloseReason));
    }

    [Fact]
    public async Task An_active_link_is_not_pinged()
    {
        using var peer = await FramePeer.OpenAsync(_node!.ClusterPort);
        for (var round = 0; round < 5; round++)
        {
            await HeardAsync(peer);
            _time.Advance(TimeSpan.FromSeconds(20));
        }
    }

    [Theory]
    [InlineData("pingAfter = 25s, idleTimeout = 20s", 10)] // the answer must have time to come
    [InlineData("pingAfter = off, idleTimeout = 120s", 60)]
    [InlineData("pingAfter = 5s, idleTimeout = 1d", 5)]
    public async Task The_ping_time_depends_on_pingAfter_and_idleTimeout(string settings, int seconds)
    {
        var time = new FakeTimeProvider();
        await using var node = await TestNode.StartManagerAsync($"connection {{ {settings} }}", time);
        using var peer = await FramePeer.OpenAsync(node.ClusterPort);

        time.Advance(TimeSpan.FromSeconds(seconds - 1));
        await HeardAsync(peer);
        time.Advance(TimeSpan.FromSeconds(seconds - 1));
        await HeardAsync(peer);
        time.Advance(TimeSpan.FromSeconds(seconds));
        Assert.Equal(Ping, await time.UntilAsync(peer.Tcp.ReadExactlyAsync(2), TimeSpan.FromMilliseconds(50)));
    }

    /// <summary>A question and its answer, and nothing before it: all that was sent is seen by the server then.</summary>
    private static async Task HeardAsync(FramePeer peer)
    {
        await peer.SendTextAsync("action=1&seq=sync");
        Assert.Equal("action=1000&seq=sync", await peer.ReadTextAsync());
    }
}
