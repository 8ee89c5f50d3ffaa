using Akka.Actor;
using ClusterActors.Actors;
using ClusterActors.ActorTestKit;
using ClusterActors.FleetStore.Partitions;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Hosting;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Stores;

namespace ClusterActors.FleetStore.Tests.Partitions;

public sealed class PartitionsActorSpecs() : ActorKit(NodeAkka.Defaults)
{
    private readonly TemporaryFiles _files = new();

    [Fact]
    public async Task The_router_learns_of_the_start_before_it_learns_of_a_damaged_table()
    {
        Directory.CreateDirectory(Path.Combine(_files.Root, PartitionFiles.Folder, PartitionFiles.PrimaryOf(0)));
        _files.Write(Path.Combine(PartitionFiles.Folder, "placement.json"), "damaged");
        var links = CreateTestProbe().Ref;

        var partitions = Sys.ActorOf(PartitionsActor.Props(OptionsOf(router: TestActor, links)));

        await ExpectMsgAsync(new RouterCommands.Begin(partitions, links), Eventually.Limit);
        var placed = await ExpectMsgAsync<PartitionEvents.Placed>(Eventually.Limit);
        Assert.True(placed.IsRefused);
        Assert.Contains("placement.json", placed.Problem, StringComparison.Ordinal);
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        _files.Dispose();
    }

    private PartitionsOptions OptionsOf(IActorRef router, IActorRef links) => new()
    {
        Stores = new StoreOptions
        {
            Node = "worker-1",
            Host = "127.0.0.1",
            Directory = _files.Root,
            SegmentBytes = 64 * 1024,
            MemoryBytes = 8 << 20,
            ReserveBytes = 0,
            KeepBytes = 1 << 20,
            ScrubInterval = null,
            AdoptAfter = null,
            Rules = new BackupRules { Lease = TimeSpan.FromSeconds(5), Replicas = 1, Acks = AckLevel.One, Degrades = true },
            Stores = new OriginStores("worker-1", TimeProvider.System),
            Origins = new OriginStatusTable(),
            Startup = new Startup(clusterPort: true, businessPorts: 0),
            FreeBytes = _ => long.MaxValue,
            Time = TimeProvider.System,
            Clock = TimeProvider.System,
        },
        Partitions = new PartitionStores("worker-1", TimeProvider.System),
        Count = 1,
        MemoryBytes = 8 << 20,
        Holds = true,
        Grows = false,
        KeepsReplica = false,
        HandOverTimeout = TimeSpan.Zero,
        Router = router,
        Links = links,
        Loop = StoreLoopDispatcher.Register(Sys),
        Address = () => null,
        LockDirectory = () => null,
        SetReadiness = _ => { },
        WatchDisk = () => { },
    };
}
