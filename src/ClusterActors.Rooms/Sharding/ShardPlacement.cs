using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Regions = System.Collections.Immutable.IImmutableDictionary<Akka.Actor.IActorRef, System.Collections.Immutable.IImmutableList<string>>;

namespace ClusterActors.Rooms.Sharding;

/// <summary>
/// Chooses the workers for the shards of rooms. It empties the workers that are stopping, and leaves the rest to Akka's strategy.
/// </summary>
/// <remarks>
/// The coordinator replicates its state twice for each move, one move after another. Calls wait for all moves that began
/// together, so only a few begin at a time.
/// <para>
/// A move restarts the shard's running jobs. Such a shard is therefore not moved for balance. From a stopping worker it goes to the youngest one,
/// which a rolling deployment has replaced already, except in its first step. So it moves at most twice.
/// </para>
/// </remarks>
/// <param name="balancer">Evens the shards of the workers that stay.</param>
/// <param name="hosts">Returns the current workers.</param>
/// <param name="busy">The shards with running jobs.</param>
internal sealed class ShardPlacement(IShardAllocationStrategy balancer, Func<RoomHosts> hosts, BusyShards busy) : IActorSystemDependentAllocationStrategy
{
    private sealed record Balanced(Regions Regions, RoomHosts Hosts);

    /// <summary>How many shards move concurrently.</summary>
    public const int MaxMoves = 2;

    // A moved job may wait this long for its previous attempt. Its shard counts as busy meanwhile.
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(30);

    private static readonly Task<IImmutableSet<string>> NoMoves = Task.FromResult<IImmutableSet<string>>([]);

    private readonly ConcurrentDictionary<string, long> _movedWithJobsAt = [];

    // What the balancer last found nothing to move in. The coordinator asks ten times a second, and nearly always about the same objects.
    private volatile Balanced? _balanced;

    public void Start(ActorSystem system) => (balancer as IActorSystemDependentAllocationStrategy)?.Start(system);

    public Task<IActorRef> AllocateShard(IActorRef requester, string shardId, Regions currentShardAllocations)
    {
        var current = hosts();
        var staying = Staying(currentShardAllocations, current);
        return IsSettling(shardId) && staying.Keys.FirstOrDefault(region => current.AddressOf(region).Equals(current.Youngest)) is { } youngest
            ? Task.FromResult(youngest)
            : balancer.AllocateShard(requester, shardId, staying.Count > 0 ? staying : currentShardAllocations);
    }

    public Task<IImmutableSet<string>> Rebalance(Regions currentShardAllocations, IImmutableSet<string> rebalanceInProgress)
    {
        var current = hosts();
        if (_balanced is { } balanced && ReferenceEquals(balanced.Regions, currentShardAllocations) && ReferenceEquals(balanced.Hosts, current))
            return NoMoves;
        var leaving = currentShardAllocations.Where(region => current.Stopping.Contains(current.AddressOf(region.Key)))
            .SelectMany(region => region.Value, (_, shard) => (Shard: shard, IsBusy: IsBusy(shard)))
            .ToList();
        if (leaving.Count == 0)
            return BalanceAsync(currentShardAllocations, current, rebalanceInProgress);
        foreach (var (shard, _) in leaving.Where(each => each.IsBusy))
            _movedWithJobsAt[shard] = Stopwatch.GetTimestamp();
        var canMove = Staying(currentShardAllocations, current).Count > 0 && current.AreReachable && rebalanceInProgress.Count == 0;
        return Task.FromResult<IImmutableSet<string>>(canMove ? [.. leaving.OrderBy(each => !each.IsBusy).Take(MaxMoves).Select(each => each.Shard)] : []);
    }

    private static Regions Staying(Regions regions, RoomHosts hosts) =>
        regions.RemoveRange(regions.Keys.Where(region => !hosts.Staying.Contains(hosts.AddressOf(region))));

    private bool IsSettling(string shard) => _movedWithJobsAt.TryGetValue(shard, out var at) && Stopwatch.GetElapsedTime(at) < SettleTime;

    private bool IsBusy(string shard) => busy.Contains(shard) || IsSettling(shard);

    /// <summary>Returns the balancer's choice. If that has running jobs, it chooses a shard without any, or has the workers free some.</summary>
    private async Task<IImmutableSet<string>> BalanceAsync(Regions all, RoomHosts current, IImmutableSet<string> inProgress)
    {
        var regions = Staying(all, current);
        var chosen = await balancer.Rebalance(regions, inProgress).ConfigureAwait(false);
        if (chosen.Count == 0 && inProgress.Count == 0)
            _balanced = new Balanced(all, current);
        if (!chosen.Any(IsBusy))
            return chosen;
        var fewest = regions.Min(region => region.Value.Count);
        var share = (int)Math.Ceiling(regions.Average(region => region.Value.Count));
        string? free = null;
        foreach (var (region, shards) in regions.Where(region => region.Value.Count > fewest + 1).OrderByDescending(region => region.Value.Count))
        {
            if (shards.FirstOrDefault(shard => !IsBusy(shard)) is { } shard)
                free ??= shard;
            else if (shards.Count > share)
                busy.NoteSurplus(current.AddressOf(region), shards.Count - share);
        }

        return free is null ? [] : [free];
    }
}

/// <summary>The workers with rooms, as one of them sees them.</summary>
/// <param name="Self">This worker.</param>
/// <param name="Staying">Those that are up and not stopping.</param>
/// <param name="Stopping">Those that have announced their stop, or cannot use their store.</param>
/// <param name="AreReachable">Whether all are reachable. A move needs a reply from each.</param>
internal sealed record RoomHosts(Address Self, ImmutableHashSet<Address> Staying, ImmutableHashSet<Address> Stopping, bool AreReachable)
{
    /// <summary>The one of <see cref="Staying"/> that has joined last.</summary>
    public Address? Youngest { get; init; }

    /// <summary>Whether this worker has the lowest address of those that stay. While that one may be lost, it is every worker's turn.</summary>
    public bool KeepsScanners => !AreReachable || Staying.IsEmpty || Staying.Min(Address.Comparer)!.Equals(Self);

    /// <summary>Whether this worker is stopping, and one that stays can take its guests of a type.</summary>
    public bool MustMove(string type, ClusterEvent.CurrentClusterState cluster) =>
        Stopping.Contains(Self) && AreReachable && RoomTypeRoles.WorkersWith(type, cluster).Exists(worker => Staying.Contains(worker.Address));

    public Address AddressOf(IActorRef region) => region.Path.Address.HasLocalScope ? Self : region.Path.Address;
}
