using Akka.Actor;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Hosting;

namespace ClusterActors.Actors.Tests.Gateway.Links;

/// <summary>What a worker learns when it dials another: one attempt, one answer.</summary>
public sealed class PeerDialSpecs : IAsyncLifetime
{
    private PeerPair? _pair;

    public async Task InitializeAsync() => _pair = await PeerPair.StartAsync();

    public async Task DisposeAsync() => await _pair!.DisposeAsync();

    [Fact]
    public async Task The_dialer_learns_the_lease_that_the_peer_names()
    {
        var asker = _pair!.Dial();
        var (_, link) = await _pair.Keeper.Backup.NextAsync<PeerLinkEvents.Offered>();

        link.Tell(new PeerLinkCommands.Accept(new ScriptedActor(_pair.Keeper.System, "copy").Ref, "w-2") { Lease = TimeSpan.FromSeconds(30) });

        Assert.Equal(TimeSpan.FromSeconds(30), (await asker.NextAsync<PeerLinkEvents.Opened>()).Message.Lease);
    }

    [Fact]
    public async Task A_dial_fails_if_the_peer_names_an_impossible_lease()
    {
        var asker = _pair!.Dial();
        var (_, link) = await _pair.Keeper.Backup.NextAsync<PeerLinkEvents.Offered>();

        link.Tell(new PeerLinkCommands.Accept(new ScriptedActor(_pair.Keeper.System, "copy").Ref, "w-2") { Lease = TimeSpan.FromHours(1) });

        Assert.Contains("a lease must be 1000 to 300000 ms", (await asker.NextAsync<PeerLinkEvents.Failed>()).Message.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refused_dial_fails_with_the_code_and_reason_of_the_peer()
    {
        var asker = _pair!.Dial();
        var (_, link) = await _pair.Keeper.Backup.NextAsync<PeerLinkEvents.Offered>();

        link.Tell(new PeerLinkCommands.Refuse(FailureCode.NoCapacity, "no room for another copy") { Workers = ["w-2", "w-3"] });

        var failed = (await asker.NextAsync<PeerLinkEvents.Failed>()).Message;
        Assert.Equal((_pair.Address, "no-capacity: 'no room for another copy'", "no-capacity"), (failed.Address, failed.Reason, failed.Refusal?.Code));
        Assert.Equal(["w-2", "w-3"], StoreWiring.WorkersIn(failed.Refusal!));
    }

    [Fact]
    public async Task Dialing_a_server_that_stores_no_replicas_fails_with_unknown_action()
    {
        var asker = _pair!.Dial(new HostAndPort("127.0.0.1", _pair.Owner.Port));

        Assert.StartsWith("unknown-action: ", (await asker.NextAsync<PeerLinkEvents.Failed>()).Message.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dialing_a_closed_port_fails()
    {
        var address = new HostAndPort("127.0.0.1", FreePort.Next());

        var (failed, _) = await _pair!.Dial(address).NextAsync<PeerLinkEvents.Failed>();

        Assert.Equal(address, failed.Address);
        Assert.NotEmpty(failed.Reason);
    }

    [Theory]
    [InlineData(false, "the handshake was not complete within 5 s")]
    [InlineData(true, "the request for a backup stream was not answered within 5 s")]
    public async Task Dialing_a_silent_peer_times_out(bool shakesHands, string reason)
    {
        using var silent = TcpPort.Open();
        var failed = _pair!.Dial(new HostAndPort("127.0.0.1", silent.Port)).NextAsync<PeerLinkEvents.Failed>();
        using var far = new FramePeer(await silent.AcceptAsync());
        var request = await ManagerStub.ReadRequestAsync(far.Tcp);
        if (shakesHands)
        {
            await ManagerStub.AnswerAsync(far.Tcp, request, protocol: null);
            Assert.Equal("action=40&seq=1&origin=w-0&node=w-1&use=copy", await far.ReadTextAsync());
        }

        Assert.Equal(reason, (await _pair.Owner.Time.UntilAsync(failed)).Message.Reason);
    }

    [Fact]
    public async Task Dialing_a_CshBBrain_server_fails_because_it_stores_no_replicas()
    {
        using var old = TcpPort.Open();
        var asker = _pair!.Dial(new HostAndPort("127.0.0.1", old.Port));
        using var far = await old.AcceptAsync();
        await ManagerStub.AnswerAsync(far, await ManagerStub.ReadRequestAsync(far), protocol: "clusters");
        far.FinishSending();

        Assert.Equal("an existing CshBBrain server stores no replicas", (await asker.NextAsync<PeerLinkEvents.Failed>()).Message.Reason);
    }

    [Fact]
    public async Task The_number_of_links_is_limited()
    {
        using var silent = TcpPort.Open();
        await using var owner = await LinkHost.StartAsync(LinkHost.Settings with { MaxStoreLinks = 16 });
        var asker = new ScriptedActor(owner.System, "asker");
        for (var i = 0; i <= 16; i++)
        {
            owner.Gateway.Tell(
                new PeerLinkCommands.Dial(new HostAndPort("127.0.0.1", silent.Port), "w-0", default, "w-1"), asker.Ref);
        }

        Assert.Contains("16 links", (await asker.NextAsync<PeerLinkEvents.Failed>()).Message.Reason, StringComparison.Ordinal);
    }
}
