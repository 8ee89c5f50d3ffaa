using System.Text;
using Akka.Actor;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Gateway;

namespace ClusterActors.Actors.Tests.Gateway.Links;

/// <summary>What a worker that keeps copies takes from a far end that is no good one.</summary>
public sealed class HostilePeerSpecs : IAsyncLifetime
{
    private const string Request = "action=40&seq=1&origin=w-0&node=w-1&use=copy";

    private PeerPair? _pair;

    public async Task InitializeAsync() => _pair = await PeerPair.StartAsync();

    public async Task DisposeAsync() => await _pair!.DisposeAsync();

    [Theory]
    [InlineData(Wire.BinaryOpcode, "garbage", "a backup message must begin with a line of parameters")]
    [InlineData(Wire.BinaryOpcode, "action=46&ownership=4&check=00000000\n", "check '00000000' must be ")]
    [InlineData(Wire.TextOpcode, "action=9", "this link accepts only binary backup messages, not text")]
    public async Task An_invalid_backup_message_closes_the_link_with_1002(int opcode, string payload, string reason)
    {
        var (peer, copy) = await OpenAsync();
        using var _ = peer;

        await peer.SendAsync(Wire.Frame(opcode, Encoding.UTF8.GetBytes(payload)), Wire.Frame(Wire.BinaryOpcode, [1]));

        Assert.StartsWith(reason, await copy.EndAsync(), StringComparison.Ordinal);
        var close = await peer.ReadCloseAsync();
        Assert.Equal(1002, close.CloseCode);
        Assert.StartsWith(reason, close.CloseReason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_message_over_16_MiB_is_refused_by_its_header()
    {
        var (peer, copy) = await OpenAsync();
        using var _ = peer;

        await peer.SendAsync([0x82, 0x7f, 0, 0, 0, 0, 1, 0, 0, 1]);

        Assert.Equal(1009, (await peer.ReadCloseAsync()).CloseCode);
        Assert.Contains("16777216", await copy.EndAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_large_message_is_refused_before_the_stream_is_granted()
    {
        using var peer = await FramePeer.OpenAsync(_pair!.Keeper.Port);

        await peer.SendAsync([0x82, 0x7f, 0, 0, 0, 0, 0, 0x20, 0, 0]);

        Assert.Equal(1009, (await peer.ReadCloseAsync()).CloseCode);
    }

    [Fact]
    public async Task A_connection_reset_by_the_peer_ends_the_link()
    {
        var (peer, copy) = await OpenAsync();

        peer.Tcp.Reset();

        Assert.Equal("the connection was lost", await copy.EndAsync());
    }

    [Fact]
    public async Task A_silent_peer_is_pinged_and_disconnected_after_the_link_timeout()
    {
        var (peer, copy) = await OpenAsync();
        using var _ = peer;
        _pair!.Keeper.Time.Advance(TimeSpan.FromSeconds(6));
        Assert.Equal(Wire.PingOpcode, (await peer.ReadAsync()).Opcode);

        var close = await _pair.Keeper.Time.UntilAsync(peer.ReadCloseAsync());

        Assert.Equal((1001, "nothing received for 10 s"), (close.CloseCode, close.CloseReason));
        Assert.Equal("nothing received for 10 s", await copy.EndAsync());
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_slow_peer_gets_a_full_window_and_a_peer_that_stops_reading_is_disconnected()
    {
        const int MiB = 1024 * 1024;
        var (peer, copy) = await OpenAsync(receiveBuffer: 4096);
        using var _ = peer;
        for (var i = 0; i < 16; i++)
            copy.SendAppend(i, MiB);
        copy.Link.Tell(new Identify(1), copy.Actor.Ref);
        await copy.Actor.NextAsync<ActorIdentity>();
        for (var i = 0; i < 16; i++)
            Assert.InRange((await peer.ReadAsync()).Payload.Length, MiB, MiB + 100);

        for (var i = 0; i < 16; i++)
            copy.SendAppend(i, MiB);

        Assert.Contains("nothing", await _pair!.Keeper.Time.UntilAsync(copy.EndAsync()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refused_link_may_request_a_stream_again_but_not_after_sending_a_report()
    {
        using var peer = await FramePeer.OpenAsync(_pair!.Keeper.Port);
        await peer.SendTextAsync(Request);
        var (_, link) = await _pair.Keeper.Backup.NextAsync<PeerLinkEvents.Offered>();
        link.Tell(new PeerLinkCommands.Refuse("no-capacity", "full"), _pair.Keeper.Backup.Ref);
        Assert.Equal("action=2000&seq=1&code=no-capacity&msg=full", await peer.ReadTextAsync());

        await peer.SendTextAsync(Request);
        (_, link) = await _pair.Keeper.Backup.NextAsync<PeerLinkEvents.Offered>();
        link.Tell(new PeerLinkCommands.Refuse("no-capacity", "full"), _pair.Keeper.Backup.Ref);
        Assert.Equal("action=2000&seq=1&code=no-capacity&msg=full", await peer.ReadTextAsync());

        await peer.AskAsync("action=1&node=w-1");
        Assert.Equal("not-authorized", (await peer.AskAsync(Request))["code"]);
    }

    [Fact]
    public async Task A_CshBBrain_server_is_refused_a_backup_stream()
    {
        using var peer = await FramePeer.OpenAsync(_pair!.Keeper.Port, protocol: "Protocol");

        Assert.Equal("not-authorized", (await peer.AskAsync(Request))["code"]);
    }

    private async Task<(FramePeer Peer, PeerEnd Copy)> OpenAsync(int receiveBuffer = 0)
    {
        var peer = await FramePeer.OpenAsync(_pair!.Keeper.Port, receiveBuffer: receiveBuffer);
        await peer.SendTextAsync(Request);
        var copy = await _pair.AcceptAsync();
        Assert.Equal("action=1000&seq=1&node=w-2", await peer.ReadTextAsync());
        return (peer, copy);
    }
}
