using System.Collections.Immutable;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Registry;
using ClusterActors.Manager.Tests.Harness;

namespace ClusterActors.Manager.Tests.Registry;

public class LiveWorkersSpecs
{
    private readonly ManagerDriver _manager = new();
    private readonly LeadershipGate _gate = Gates.Open();

    private ManagerQueries.Workers List(string origin = "x") => LiveWorkers.Of(_manager.State, new ManagerQueries.ListWorkers(origin), _manager.Now, _gate);

    private string[] Nodes(string origin = "x") => [.. List(origin).Living.Select(worker => worker.Key)];

    [Fact]
    public void Workers_that_are_up_or_late_or_draining_are_listed_as_live()
    {
        _manager.Report(1, ManagerDriver.AWorker("late"));
        _manager.Report(2, ManagerDriver.AWorker("lost"));
        _manager.Report(3, ManagerDriver.AWorker("left"));
        _manager.Advance(5);
        _manager.Report(4, ManagerDriver.AWorker("up"));
        _manager.Report(5, ManagerDriver.AWorker("full", clients: 50));
        _manager.Report(6, ManagerDriver.AWorker("draining") with { Draining = true });
        _manager.Report(7, ManagerDriver.AWorker("manager") with { Role = 2 });
        _manager.Report(8, ManagerDriver.AWorker(null), PeerKind.CshBBrain);
        _manager.Close(2);
        _manager.Close(3, left: true);

        Assert.Equal(["draining", "full", "late", "up"], Nodes().Order());
    }

    [Fact]
    public void Live_workers_are_listed_with_the_address_they_announce()
    {
        _manager.Report(1, ManagerDriver.AWorker("w-1"));
        _manager.Report(2, ManagerDriver.AWorker("w-2"));
        _manager.Report(3, ManagerDriver.AWorker("m-1") with { Role = 3 }); // the holder itself
        var newest = _gate.Newest!;
        var standing = new PeerStatus("ops-2:9292", "r", newest.State.Voters.Id, "w-2", 1, 0, null);
        _gate.Publish(newest with { Servers = newest.Servers.Add(standing.Address, new KnownServer(standing, TimeSpan.Zero, true)) });

        Assert.Equal(
            [new("m-1", "10.0.0.1:9292"), new("w-1", "10.0.0.1:9292"), new("w-2", "ops-2:9292")],
            List().Living.OrderBy(worker => worker.Key, StringComparer.Ordinal));
    }

    [Fact]
    public void A_duplicate_node_id_is_listed_with_the_address_of_the_registered_worker()
    {
        _manager.Report(1, ManagerDriver.AWorker("w-1"));
        var newest = _gate.Newest!;
        foreach (var address in new[] { "10.0.0.0:9292", "10.0.0.1:9292", "10.0.0.2:9292" })
        {
            var standing = new PeerStatus(address, "r", newest.State.Voters.Id, "w-1", 1, 0, null);
            newest = newest with { Servers = newest.Servers.Add(address, new KnownServer(standing, TimeSpan.Zero, true)) };
        }

        _gate.Publish(newest);

        Assert.Equal("10.0.0.1:9292", Assert.Single(List().Living).Value);
    }

    [Fact]
    public void In_a_large_fleet_each_store_gets_its_own_stable_subset_of_workers()
    {
        for (var i = 0; i < 1000; i++)
            _manager.Report(i + 1, ManagerDriver.AWorker($"w-{i}"));

        var (one, other) = (Nodes("one"), Nodes("other"));

        Assert.Equal((LiveWorkers.MaxWorkers, LiveWorkers.MaxWorkers), (one.Length, other.Length));
        Assert.Equal(one, Nodes("one"));
        Assert.NotEqual(one.ToImmutableSortedSet(), other.ToImmutableSortedSet());
    }

    [Fact]
    public void The_registry_is_settled_ten_seconds_after_the_start()
    {
        _manager.Advance(9.9);
        Assert.False(List().Settled);

        _manager.Advance(0.1);
        Assert.True(List().Settled);
    }
}
