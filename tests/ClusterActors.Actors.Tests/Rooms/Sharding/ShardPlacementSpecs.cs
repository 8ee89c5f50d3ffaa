using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster.Sharding;
using ClusterActors.Rooms.Sharding;
using Regions = System.Collections.Immutable.IImmutableDictionary<Akka.Actor.IActorRef, System.Collections.Immutable.IImmutableList<string>>;

namespace ClusterActors.Actors.Tests.Rooms.Sharding;

public sealed class ShardPlacementSpecs : IShardAllocationStrategy
{
    private sealed class Region(string host) : MinimalActorRef
    {
        public override ActorPath Path { get; } = new RootActorPath(new Address("akka.tcp", "fleet", host, 1)) / "region";

        public override IActorRefProvider Provider => throw new NotSupportedException();
    }

    private static readonly Region A = new("a"), B = new("b"), C = new("c");

    private static readonly Regions Shards = ImmutableDictionary<IActorRef, IImmutableList<string>>.Empty.Add(A, ["1", "2", "3"]).Add(B, ["4", "5", "6", "7"]);

    private static readonly IImmutableSet<string> None = [];

    private readonly BusyShards _busy = new();
    private IImmutableSet<string>? _choice;

    Task<IActorRef> IShardAllocationStrategy.AllocateShard(IActorRef requester, string shardId, Regions currentShardAllocations) =>
        Task.FromResult(currentShardAllocations.MinBy(region => region.Value.Count).Key);

    Task<IImmutableSet<string>> IShardAllocationStrategy.Rebalance(Regions currentShardAllocations, IImmutableSet<string> rebalanceInProgress) =>
        Task.FromResult(_choice ?? [.. currentShardAllocations.Keys.Select(region => $"balanced {region.Path.Address.Host}")]);

    [Fact]
    public async Task A_stopping_worker_loses_a_few_shards_at_a_time_and_gets_none()
    {
        var placement = Placement(stopping: [A]);

        Assert.Equal(["1", "2"], (await placement.Rebalance(Shards, None)).Order());
        Assert.Empty(await placement.Rebalance(Shards, ["1"]));
        Assert.Same(B, await placement.AllocateShard(A, "8", Shards));
        Assert.Equal(["balanced b"], await placement.Rebalance(Shards.SetItem(A, []), None));
    }

    [Fact]
    public async Task Nothing_moves_while_a_worker_is_unreachable() => Assert.Empty(await Placement(stopping: [A], areReachable: false).Rebalance(Shards, None));

    [Fact]
    public async Task Workers_that_all_stop_keep_their_shards_and_still_start_new_ones()
    {
        var placement = Placement(stopping: [A, B]);

        Assert.Empty(await placement.Rebalance(Shards, None));
        Assert.Same(A, await placement.AllocateShard(B, "8", Shards));
    }

    [Theory]
    [InlineData("a b", true, "a")]
    [InlineData("b", true, "b")]
    [InlineData("", true, "a b")]
    [InlineData("a b", false, "a b")]
    public void One_worker_that_stays_keeps_the_alarm_scanners_alive(string staying, bool areReachable, string keepers)
    {
        Address[] all = [A.Path.Address, B.Path.Address];
        var stay = all.Where(worker => staying.Split(' ').Contains(worker.Host)).ToImmutableHashSet();

        var keeping = all.Where(self => new RoomHosts(self, stay, [.. all.Except(stay)], areReachable).KeepsScanners);

        Assert.Equal(keepers, string.Join(' ', keeping.Select(worker => worker.Host)));
    }

    [Fact]
    public async Task A_shard_with_running_jobs_is_not_moved_for_balance()
    {
        var shards = Shards.Add(C, []).SetItem(A, []).SetItem(B, ["4", "5", "6"]);
        var placement = Placement(stopping: []);
        _choice = ["4"];
        Assert.Equal(["4"], await placement.Rebalance(shards, None));

        _busy.Set(B.Path.Address, [4, 5]);
        Assert.Equal(["6"], await placement.Rebalance(shards, None));

        _busy.Set(B.Path.Address, [4, 5, 6]);
        List<(Address, int)> surplus = [];
        _busy.SurplusFound += (worker, count) => surplus.Add((worker, count));
        Assert.Empty(await placement.Rebalance(shards, None));
        Assert.Equal([(B.Path.Address, 2)], surplus);
    }

    [Fact]
    public async Task A_new_coordinator_does_not_move_the_shards_whose_jobs_a_stopped_worker_has_handed_over()
    {
        _choice = ["4"];
        _busy.Set(C.Path.Address, [4, 5, 6]);
        _busy.RemoveExpired();

        Assert.Equal(["7"], await Placement(stopping: []).Rebalance(Shards.SetItem(A, []), None));
    }

    [Fact]
    public async Task A_stopping_worker_hands_its_shards_with_running_jobs_to_the_youngest_worker_first()
    {
        var shards = Shards.Add(C, []);
        var placement = Placement(stopping: [A]);
        _busy.Set(A.Path.Address, [3]);

        Assert.Contains("3", await placement.Rebalance(shards, None));
        Assert.Same(B, await placement.AllocateShard(A, "3", shards));
        Assert.Same(C, await placement.AllocateShard(A, "1", shards));
    }

    [Fact]
    public async Task Balanced_shards_are_examined_again_when_they_or_the_workers_have_changed()
    {
        var hosts = new RoomHosts(A.Path.Address, [A.Path.Address, B.Path.Address], [], AreReachable: true);
        var placement = new ShardPlacement(this, () => hosts, _busy);
        _choice = [];
        Assert.Empty(await placement.Rebalance(Shards, None));

        _choice = ["4"];
        Assert.Empty(await placement.Rebalance(Shards, None));
        Assert.Equal(["4"], await placement.Rebalance(Shards.SetItem(A, []), None));

        hosts = hosts with { Staying = hosts.Staying.Add(C.Path.Address) };
        Assert.Equal(["4"], await placement.Rebalance(Shards, None));
    }

    [Fact]
    public async Task Shards_do_not_count_as_balanced_while_one_moves()
    {
        var hosts = new RoomHosts(A.Path.Address, [A.Path.Address, B.Path.Address], [], AreReachable: true);
        var placement = new ShardPlacement(this, () => hosts, _busy);
        _choice = [];
        Assert.Empty(await placement.Rebalance(Shards, ["1"]));

        _choice = ["4"];
        Assert.Equal(["4"], await placement.Rebalance(Shards, None));
    }

    private ShardPlacement Placement(IActorRef[] stopping, bool areReachable = true)
    {
        var leaving = stopping.Select(region => region.Path.Address).ToImmutableHashSet();
        ImmutableHashSet<Address> all = [A.Path.Address, B.Path.Address, C.Path.Address];
        return new(this, () => new RoomHosts(A.Path.Address, all.Except(leaving), leaving, areReachable) { Youngest = B.Path.Address }, _busy);
    }
}
