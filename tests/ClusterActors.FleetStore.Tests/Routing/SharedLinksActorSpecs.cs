using Akka.Actor;
using Akka.Event;
using Akka.TestKit;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;
using ClusterActors.FleetStore.Links;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Replication.Hosting;
using ClusterActors.Replication.Replicas;
using ClusterActors.TestSupport;

namespace ClusterActors.FleetStore.Tests.Routing;

/// <summary>The shared links of the worker "a" to the worker "b". The test plays the gateway and the link.</summary>
public sealed class SharedLinksActorSpecs : ActorKit
{
    private static readonly HostAndPort Address = new("127.0.0.1", 9191);
    private static readonly BackupMessage Message = new BackupMessage.Fence(1);
    private static readonly TimeSpan OwnLease = TimeSpan.FromSeconds(2);

    private readonly TemporaryFiles _files = new();
    private readonly ReplicaLease _lease;
    private readonly TestProbe _gateway;
    private readonly TestProbe _link;
    private readonly TestProbe _partitions;
    private readonly IActorRef _links;

    public SharedLinksActorSpecs()
    {
        (_gateway, _link, _partitions) = (CreateTestProbe(), CreateTestProbe(), CreateTestProbe());
        StoreLoopDispatcher.Register(Sys);
        _lease = new ReplicaLease(OwnLease, Path.Combine(_files.Root, ReplicaLease.FileName), NoLogger.Instance);
        _links = Sys.ActorOf(SharedLinksActor.Props("a", _gateway, _lease));
        _links.Tell(new SharedLinksActor.Begin(_partitions, ActorRefs.Nobody));
    }

    [Fact]
    public async Task Streams_in_both_directions_share_one_link_and_end_with_it()
    {
        var (first, second, replica) = (Dial("fleet/0"), Dial("fleet/1"), CreateTestProbe());
        await OpenLinkAsync();
        await ExpectAsync(1, new BackupMessage.OpenChannel("fleet/0", StreamUse.Copy));
        await ExpectAsync(3, new BackupMessage.OpenChannel("fleet/1", StreamUse.Copy));
        Receive(3, new BackupMessage.ChannelOpened());
        (await second.ExpectMsgAsync<PeerLinkEvents.Opened>()).Link.Tell(new PeerLinkCommands.Send(Message));
        await ExpectAsync(3, Message);

        Receive(2, new BackupMessage.OpenChannel("fleet/2", StreamUse.Copy));
        (await _partitions.ExpectMsgAsync<PeerLinkEvents.Offered>(offer => offer is { Origin: "fleet/2", Node: "b" })).Link.Tell(new PeerLinkCommands.Accept(replica, "a"));
        await replica.ExpectMsgAsync<PeerLinkEvents.Opened>(opened => !opened.IsDialed);
        Receive(2, Message);
        await replica.ExpectMsgAsync<PeerLinkEvents.Came>(came => came.Message == Message);

        _links.Tell(new PeerLinkEvents.Ended(_link, "cut"));
        await first.ExpectMsgAsync<PeerLinkEvents.Failed>(failed => failed.Address == Address);
        await second.ExpectMsgAsync<PeerLinkEvents.Ended>();
        await replica.ExpectMsgAsync<PeerLinkEvents.Ended>();
        Assert.False(_gateway.HasMessages);
    }

    [Fact]
    public async Task A_channel_closes_when_its_owner_stops()
    {
        var owner = Dial("fleet/0");
        await OpenLinkAsync();
        await _link.ExpectMsgAsync<PeerLinkCommands.Send>();

        Sys.Stop(owner);

        await _link.ExpectMsgAsync<PeerLinkCommands.Send>(send => send is { Channel: 1, Message: BackupMessage.CloseChannel });
    }

    [Fact]
    public async Task A_link_that_the_peer_has_dialed_is_used_if_this_worker_cannot_reach_the_peer()
    {
        Dial("fleet/0");
        _links.Tell(new PeerLinkEvents.Offered(_link, "fleet", StreamUse.Forward, "b"));

        await _link.ExpectMsgAsync<PeerLinkCommands.Accept>(accept => accept.IsShared);
        _links.Tell(new PeerLinkEvents.Opened(_link, "b") { IsShared = true });

        await ExpectAsync(2, new BackupMessage.OpenChannel("fleet/0", StreamUse.Copy));
    }

    [Fact]
    public async Task A_worker_that_accepts_a_link_names_its_lease()
    {
        _links.Tell(new PeerLinkEvents.Offered(_link, "fleet", StreamUse.Forward, "b"));

        Assert.Equal(OwnLease, (await _link.ExpectMsgAsync<PeerLinkCommands.Accept>()).Lease);
    }

    [Theory]
    [InlineData(2, 30)]
    [InlineData(30, 2)]
    public async Task The_replicas_grant_the_lease_that_a_dialed_worker_names_instead_of_that_of_its_earlier_run(int earlier, int named)
    {
        _lease.Note("b", TimeSpan.FromSeconds(earlier));
        Dial("fleet/0");

        await OpenLinkAsync(TimeSpan.FromSeconds(named));
        await _link.ExpectMsgAsync<PeerLinkCommands.Send>();

        Assert.Equal(TimeSpan.FromSeconds(named), _lease.Grant(TimeSpan.Zero));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task A_channel_number_that_is_not_the_peers_to_choose_closes_the_link(long number)
    {
        Dial("fleet/0");
        await OpenLinkAsync();
        await _link.ExpectMsgAsync<PeerLinkCommands.Send>();

        Receive(number, new BackupMessage.OpenChannel("fleet/1", StreamUse.Copy));

        Assert.Contains($"channel {number} must be", (await _link.ExpectMsgAsync<PeerLinkCommands.Close>()).Reason, StringComparison.Ordinal);
    }

    protected override void AfterAll()
    {
        base.AfterAll();
        _files.Dispose();
    }

    private TestProbe Dial(string origin)
    {
        var owner = CreateTestProbe();
        _links.Tell(new PeerLinkCommands.Dial(Address, origin, StreamUse.Copy, "a") { Peer = "b" }, owner);
        return owner;
    }

    private async Task OpenLinkAsync(TimeSpan? lease = null)
    {
        await _gateway.ExpectMsgAsync<PeerLinkCommands.Dial>(dial => dial.IsShared);
        _links.Tell(new PeerLinkEvents.Opened(_link, "b") { IsDialed = true, Address = Address, IsShared = true, Lease = lease });
    }

    private void Receive(long channel, BackupMessage message) => _links.Tell(new PeerLinkEvents.Came(_link, message, 1) { Channel = channel });

    private async Task ExpectAsync(long channel, BackupMessage message) =>
        Assert.Equal(new PeerLinkCommands.Send(message) { Channel = channel }, await _link.ExpectMsgAsync<PeerLinkCommands.Send>());
}
