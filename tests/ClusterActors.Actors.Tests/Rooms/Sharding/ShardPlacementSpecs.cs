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

    private static readonly Region A = new("a"), B = new("b");

    private static readonly Regions Shards = ImmutableDictionary<IActorRef, IImmutableList<string>>.Empty.Add(A, ["1", "2", "3"]).Add(B, ["4", "5", "6", "7"]);

    private static readonly IImmutableSet<string> None = [];

    Task<IActorRef> IShardAllocationStrategy.AllocateShard(IActorRef requester, string shardId, Regions currentShardAllocations) =>
        Task.FromResult(currentShardAllocations.MinBy(region => region.Value.Count).Key);

    Task<IImmutableSet<string>> IShardAllocationStrategy.Rebalance(Regions currentShardAllocations, IImmutableSet<string> rebalanceInProgress) =>
        Task.FromResult<IImmutableSet<string>>([.. currentShardAllocations.Keys.Select(region => $"balanced {region.Path.Address.Host}")]);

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

    private ShardPlacement Placement(IActorRef[] stopping, bool areReachable = true) => new(this, () => new RoomHosts(
        A.Path.Address, [.. Shards.Keys.Except(stopping).Select(region => region.Path.Address)], [.. stopping.Select(region => region.Path.Address)], areReachable));
}
