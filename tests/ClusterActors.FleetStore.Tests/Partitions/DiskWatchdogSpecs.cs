using Akka.Actor;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Worker;
using ClusterActors.Manager.Tests.Registry;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Stores;

namespace ClusterActors.FleetStore.Tests.Partitions;

public sealed class DiskWatchdogSpecs() : ActorKit(NodeAkka.Defaults)
{
    private static readonly OriginView Serving = new("worker-1", OriginState.Serving) { Owner = "worker-1", Acks = AckLevel.One };

    private readonly TemporaryFiles _files = new();
    private readonly OriginStatusTable _origins = new();

    [Fact]
    public async Task A_blocked_probe_is_reported_as_a_stall_until_the_disk_responds()
    {
        using var disk = new ManualResetEventSlim();
        Start(_ => disk.Wait(Eventually.Limit) ? 4711 : 0);

        var stalled = await ExpectMsgAsync<DiskStatus>(Eventually.Limit);
        disk.Set();
        var recovered = await ExpectMsgAsync<DiskStatus>(Eventually.Limit);

        Assert.Equal("the disk of this server is stalled: an operation has not completed within 0.1 s (store.stallTimeout)", stalled.Stall);
        Assert.Equal(new DiskStatus(Stall: null, FreeBytes: 4711), recovered);
    }

    [Fact]
    public async Task A_blocked_primary_is_reported_as_a_stall_although_the_probe_succeeds()
    {
        _origins.Publish(Serving);
        Start(_ => 4711);

        await Eventually.HoldsAsync(() => _origins.Disk is { Stall: not null, FreeBytes: 4711 }, "the stall is detected");

        Assert.Equal(OriginState.Waiting, Assert.Single(_origins.Current).State);
        await Eventually.HoldsAsync(
            () =>
            {
                _origins.Publish(Serving);
                return _origins.Current.Single() == Serving;
            },
            "the primary serves again");
    }

    [Fact]
    public async Task A_probe_replies_with_the_error_of_the_disk()
    {
        var probe = Sys.ActorOf(DiskProbeActor.Props(Path.Combine(_files.Root, "missing"), _ => 7));

        probe.Tell(new DiskProbeActor.Run());

        var completed = await ExpectMsgAsync<DiskProbeActor.Completed>(Eventually.Limit);
        Assert.Equal(7, completed.FreeBytes);
        Assert.Contains("disk-probe", completed.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_manager_sends_no_client_to_a_stalled_worker_even_for_its_stores_and_shows_why()
    {
        _origins.Publish(Serving);
        _origins.Publish(Serving with { Origin = "adopted" });
        _origins.Disk = new DiskStatus("the disk is stalled", FreeBytes: null);
        var manager = new ManagerDriver();

        manager.Report(1, ManagerDriver.AWorker("worker-1") with { Draining = true, Origins = _origins.Current });

        Assert.All([null, "worker-1", "adopted"], origin => manager.Refusal(origin: origin));
        Assert.Equal("rejects writes: the disk is stalled", Assert.Single(Assert.Single(manager.View().Servers).Notes));
        Assert.True(_origins.IsPrimary("worker-1", "adopted"));
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        _files.Dispose();
    }

    private void Start(Func<string, long> freeBytes)
    {
        var options = new DiskWatchdogOptions("worker-1", _files.Root, TimeSpan.FromMilliseconds(100), _origins, DiskProbeActor.Props(_files.Root, freeBytes));
        Sys.ActorOf(DiskWatchdogActor.Props(options)).Tell(new SubscribeToStore());
    }
}
