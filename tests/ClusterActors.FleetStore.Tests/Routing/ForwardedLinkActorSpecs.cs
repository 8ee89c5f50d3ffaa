using System.Buffers;
using Akka.Actor;
using ClusterActors.ActorTestKit;
using ClusterActors.FleetStore.Partitions;
using ClusterActors.FleetStore.Placement;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Hosting;
using ClusterActors.Replication.Primaries;

namespace ClusterActors.FleetStore.Tests.Routing;

public sealed class ForwardedLinkActorSpecs : ActorKit
{
    private readonly SetClock _clock = new();

    [Fact]
    public async Task A_link_that_ends_right_after_a_request_leaves_no_write_behind()
    {
        StoreLoopDispatcher.Register(Sys);
        var (link, primary) = (CreateTestProbe(), CreateTestProbe());
        var partitions = new PartitionStores("self", _clock)
        {
            Table = new PlacementTable { Store = new StoreIdentity("store", 1), Rows = [new PartitionRow { Primary = "self" }] },
        };
        partitions[0].Serve(null!, primary);
        partitions[0].ServeUntil(TimeSpan.MaxValue);
        var offer = new PeerLinkEvents.Offered(link, FleetPartitions.Origin, StreamUse.Forward, "caller");
        var actor = Sys.ActorOf(ForwardedLinkActor.Props(new StoreRouter(partitions, TimeSpan.FromHours(1), _clock), offer));
        var items = new ArrayBufferWriter<byte>();
        StoreCodec.Write(items, new StoreRequest(1, StoreOperation.Put, 0, "key"u8.ToArray()));

        actor.Tell(new PeerLinkEvents.Came(link, new BackupMessage.Forwarded(0, items.WrittenMemory), 0));
        actor.Tell(new PeerLinkEvents.Ended(link, "the connection was lost"));

        await primary.ExpectMsgAsync<PrimaryCommands.WritesQueued>();
        Assert.Equal(1, partitions[0].Waiting);
    }
}
