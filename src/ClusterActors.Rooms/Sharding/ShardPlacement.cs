using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Regions = System.Collections.Immutable.IImmutableDictionary<Akka.Actor.IActorRef, System.Collections.Immutable.IImmutableList<string>>;

namespace ClusterActors.Rooms.Sharding;

/// <summary>
/// Chooses the workers for the shards of rooms. It empties the workers that are stopping, and leaves the rest to Akka's strategy.
/// </summary>
/// <remarks>
/// The coordinator replicates its state twice for each move, one move after another. Calls wait for all moves that began
/// together, so only a few begin at a time.
/// </remarks>
/// <param name="balancer">Evens the shards of the workers that stay.</param>
/// <param name="hosts">Returns the current workers.</param>
internal sealed class ShardPlacement(IShardAllocationStrategy balancer, Func<RoomHosts> hosts) : IActorSystemDependentAllocationStrategy
{
    /// <summary>How many shards move concurrently.</summary>
    public const int MaxMoves = 2;

    public void Start(ActorSystem system) => (balancer as IActorSystemDependentAllocationStrategy)?.Start(system);

    public Task<IActorRef> AllocateShard(IActorRef requester, string shardId, Regions currentShardAllocations) => balancer.AllocateShard(
        requester, shardId, Staying(currentShardAllocations, hosts()) is { Count: > 0 } staying ? staying : currentShardAllocations);

    public Task<IImmutableSet<string>> Rebalance(Regions currentShardAllocations, IImmutableSet<string> rebalanceInProgress)
    {
        var current = hosts();
        var staying = Staying(currentShardAllocations, current);
        var shards = currentShardAllocations.Where(region => current.Stopping.Contains(current.AddressOf(region.Key)))
            .SelectMany(region => region.Value)
            .Take(MaxMoves).ToImmutableHashSet();
        return shards.IsEmpty
            ? balancer.Rebalance(staying, rebalanceInProgress)
            : Task.FromResult<IImmutableSet<string>>(staying.Count > 0 && current.AreReachable && rebalanceInProgress.Count == 0 ? shards : []);
    }

    private static Regions Staying(Regions regions, RoomHosts hosts) =>
        regions.RemoveRange(regions.Keys.Where(region => !hosts.Staying.Contains(hosts.AddressOf(region))));
}

/// <summary>The workers with rooms, as one of them sees them.</summary>
/// <param name="Self">This worker.</param>
/// <param name="Staying">Those that are up and not stopping.</param>
/// <param name="Stopping">Those that have announced their stop, or cannot use their store.</param>
/// <param name="AreReachable">Whether all are reachable. A move needs a reply from each.</param>
internal sealed record RoomHosts(Address Self, ImmutableHashSet<Address> Staying, ImmutableHashSet<Address> Stopping, bool AreReachable)
{
    /// <summary>Whether this worker has the lowest address of those that stay. While that one may be lost, it is every worker's turn.</summary>
    public bool KeepsScanners => !AreReachable || Staying.IsEmpty || Staying.Min(Address.Comparer)!.Equals(Self);

    public Address AddressOf(IActorRef region) => region.Path.Address.HasLocalScope ? Self : region.Path.Address;
}
