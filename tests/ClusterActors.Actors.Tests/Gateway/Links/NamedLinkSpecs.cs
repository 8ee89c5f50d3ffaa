using ClusterActors.Actors.Tests.Harness;
using ClusterActors.ActorTestKit;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;

namespace ClusterActors.Actors.Tests.Gateway.Links;

/// <summary>A link to a name reaches only that node (PROTOCOL.md section 1.4). The listener is node-1.</summary>
public sealed class NamedLinkSpecs
{
    [Theory]
    [InlineData("node-0")]
    [InlineData("节点 1")]
    public async Task An_exchange_link_is_refused_by_another_node_at_the_address(string name)
    {
        await using var pair = await PeerPair.StartAsync();

        var (failed, _) = await Dial(pair, new ExchangeLinkCommands.Dial(pair.Address, name)).NextAsync<ExchangeLinkEvents.Failed>();

        Assert.Contains("another node has this address", failed.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_exchange_link_opens_by_name_and_by_address(bool isByName)
    {
        await using var pair = await PeerPair.StartAsync();

        await Dial(pair, new ExchangeLinkCommands.Dial(pair.Address, isByName ? "node-1" : $"{pair.Address}")).NextAsync<ExchangeLinkEvents.Opened>();
    }

    [Fact]
    public async Task A_refused_stream_ends_only_the_dial_of_the_expected_node()
    {
        await using var pair = await PeerPair.StartAsync();

        var (failed, _) = await Dial(pair, new PeerLinkCommands.Dial(pair.Address, "w-0", StreamUse.Copy, "w-1") { Peer = "node-0" })
            .NextAsync<PeerLinkEvents.Failed>();

        Assert.Contains("another node has this address", failed.Reason, StringComparison.Ordinal);
        Assert.True(failed.Ends("node-0", pair.Address));
        Assert.False(failed.Ends("node-1", pair.Address));
    }

    [Fact]
    public void A_name_is_left_out_if_the_handshake_would_exceed_its_limit()
    {
        var settings = LinkHost.Settings with { MaxHandshakeBytes = 128, ClusterEndpoint = null };

        Assert.Equal("node-0", settings.ToPeer("node-0").ToNode);
        Assert.Null(settings.ToPeer(new string('n', 64)).ToNode);
    }

    private static ScriptedActor Dial(PeerPair pair, object dial)
    {
        var owner = new ScriptedActor(pair.Owner.System, "owner");
        pair.Owner.Gateway.Tell(dial, owner.Ref);
        return owner;
    }
}
