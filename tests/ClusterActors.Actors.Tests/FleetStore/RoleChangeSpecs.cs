using Akka.Event;
using ClusterActors.ActorTestKit;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Engine;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Tests.Engine;
using ClusterActors.Store.Log;
using ClusterActors.Testing;

namespace ClusterActors.Actors.Tests.FleetStore;

/// <summary>The only partition of a fleet changes its primary in place (rule B16).</summary>
public sealed class RoleChangeSpecs : ActorKit
{
    private readonly TemporaryFiles _files = new();

    private string[] Settings => ["fleetStore.partitions=1", "fleetStore.timeout=2m", $"dataDirectory=\"{_files.Root.Replace('\\', '/')}\""];

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_planned_move_copies_no_entries_and_the_old_primary_continues_as_a_replica()
    {
        await using var fleet = await TestFleet.StartAsync(workers: 2, [.. Settings, "authority.lease=10s"]);
        var (primary, replica) = await ReplicateAsync(fleet);

        await primary.StopAsync();

        Assert.Equal("value", await replica.Store.GetTextAsync("key"));
        Assert.Contains(primary.Log, line => line.Contains("no longer the primary of fleet/0, and continues as a replica", StringComparison.Ordinal));
        Assert.DoesNotContain(fleet.Log, line => line.Contains("Fetching the data", StringComparison.Ordinal) || line.Contains("loaded a snapshot", StringComparison.Ordinal));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public async Task A_power_loss_of_both_workers_before_the_register_names_the_successor_loses_nothing(bool isPromoted, bool isDemoted)
    {
        await using var fleet = await TestFleet.StartAsync(workers: 2, Settings);
        var (primary, replica) = await ReplicateAsync(fleet);
        var (primaryDirectory, replicaDirectory) = (DirectoryOf(primary), DirectoryOf(replica));
        await Task.WhenAll(primary.KillAsync(), replica.KillAsync());
        using var kit = new EngineKit(Sys);
        if (isPromoted)
            Move(kit, replicaDirectory, "replica-0", "primary-0", file => file);
        if (isDemoted)
            Move(kit, primaryDirectory, "primary-0", "replica-0", file => file.AsReplica());

        await Task.WhenAll(primary.RestartAsync(), replica.RestartAsync());

        Assert.Equal("value", await primary.Store.GetTextAsync("key"));
        Assert.Equal("value", await replica.Store.GetTextAsync("key"));
        Assert.DoesNotContain(fleet.Log, line => line.Contains("Deleting the data", StringComparison.Ordinal));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_demoted_primary_without_replicas_takes_its_partition_back(bool hasUnregisteredStore)
    {
        await using var fleet = await TestFleet.StartAsync(workers: 1, Settings);
        var worker = fleet.Workers[0];
        await worker.Store.PutAsync("key", "value");
        var directory = DirectoryOf(worker);
        await worker.KillAsync();
        using var kit = new EngineKit(Sys);
        Move(kit, directory, "primary-0", "replica-0", file => file.AsReplica());
        if (hasUnregisteredStore)
        {
            using var engine = kit.Open(directory);
            engine.PlaceOf("primary-0").Create(StoreFile.New() with { Term = new LogTerm(1, 1), Promised = 1 }).Dispose();
        }

        await worker.RestartAsync();

        Assert.Equal("value", await worker.Store.GetTextAsync("key"));
    }

    [Theory]
    [InlineData(3, 3, 7)]
    [InlineData(5, 5, 0)]
    public void A_demoted_primary_keeps_its_id_and_its_promise(long promised, long ownership, long start)
    {
        var primary = StoreFile.New() with { Term = new LogTerm(3, 7), Promised = promised };

        Assert.Equal(primary with { Term = new LogTerm(ownership, start) }, primary.AsReplica());
    }

    protected override void AfterAll()
    {
        _files.Dispose();
        base.AfterAll();
    }

    private static async Task<(TestFleetWorker Primary, TestFleetWorker Replica)> ReplicateAsync(TestFleet fleet)
    {
        await fleet.Workers[0].Store.GetAsync("key");
        await Eventually.HoldsAsync(() => fleet.Workers.Any(HasReplica), "the partition has its replica");
        await fleet.Workers[0].Store.PutAsync("key", "value");
        return (fleet.Workers.Single(HasReplica), fleet.Workers.Single(worker => !HasReplica(worker)));

        static bool HasReplica(TestFleetWorker worker) => worker.Log.Any(line => line.Contains("The data of fleet/0 has replicas at", StringComparison.Ordinal));
    }

    private string DirectoryOf(TestFleetWorker worker) => Path.Combine(_files.Root, worker.Name, "fleet");

    private static void Move(EngineKit kit, string directory, string from, string to, Func<StoreMetadata, StoreMetadata> change)
    {
        using var engine = kit.Open(directory);
        var disk = (EngineDisk)engine.PlaceOf(from).Open(NoLogger.Instance)!;
        disk.MoveTo(engine.PlaceOf(to), change(disk.File));
    }
}
