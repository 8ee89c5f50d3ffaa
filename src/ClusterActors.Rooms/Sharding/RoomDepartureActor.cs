using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Event;
using ClusterActors.Core.Logs;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Rooms.Sharding;

/// <summary>
/// Has the shards of a stopping worker moved gradually, before it leaves the cluster and hands off the rest all at once. It
/// announces the stop to all workers, because any of them may run <see cref="ShardPlacement"/>, and records their announcements.
/// It has no children and one behavior.
/// </summary>
internal sealed class RoomDepartureActor : UntypedActor, IWithTimers
{
    /// <summary>This worker is stopping.</summary>
    /// <param name="Region">Its shard region.</param>
    /// <param name="Done">Completes when the region is empty, or when no shard can move.</param>
    public sealed record Depart(IActorRef Region, TaskCompletionSource Done) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The actor's name, which is the same on all workers.</summary>
    public const string Name = "room-departure";

    private const string Announcement = "stopping";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private readonly ILoggingAdapter _log = Context.GetPartLogger();
    private readonly StoppingHosts _stopping;
    private Depart? _departure;

    public RoomDepartureActor(StoppingHosts stopping) => _stopping = stopping;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(StoppingHosts stopping) => Akka.Actor.Props.Create(() => new RoomDepartureActor(stopping));

    /// <summary>Tells all workers that this one wants no shards for the next moments, and returns them.</summary>
    public static RoomHosts Announce(IActorContext context, StoppingHosts stopping)
    {
        var cluster = Cluster.Get(context.System);
        stopping.Add(cluster.SelfAddress);
        var hosts = stopping.HostsOf(cluster);
        foreach (var other in hosts.Staying.Union(hosts.Stopping).Remove(hosts.Self))
            context.ActorSelection(new RootActorPath(other) / "user" / Name).Tell(Announcement, context.Self);
        return hosts;
    }

    protected override void PostStop() => _departure?.Done.TrySetResult();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Announcement:
                _stopping.Add(Sender.Path.Address);
                break;
            case Depart departure:
                _departure = departure;
                Timers.StartPeriodicTimer(nameof(Tick), new Tick(), Interval);
                Continue(departure);
                break;
            case Tick:
                Continue(_departure!);
                break;
            case ShardRegionStats shards:
                if (shards.Stats.Count + shards.Failed.Count == 0 && _departure!.Done.TrySetResult())
                    _log.Info("This worker has handed over its rooms");
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    // The announcements go on after the region is empty, so that it gets no new shards.
    private void Continue(Depart departure)
    {
        var hosts = Announce(Context, _stopping);
        if (hosts.Staying.IsEmpty || !hosts.AreReachable)
            departure.Done.TrySetResult();
        else if (!departure.Done.Task.IsCompleted)
            departure.Region.Tell(GetShardRegionStats.Instance);
    }
}

/// <summary>The workers that have recently announced their stop. An announcement expires, because the worker may return at its address. Thread-safe.</summary>
internal sealed class StoppingHosts
{
    private sealed record Known(ClusterEvent.CurrentClusterState State, RoomHosts Hosts);

    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<Address, long> _announcedAt = [];

    // The last result in which no worker was stopping.
    private volatile Known? _steady;

    public void Add(Address worker)
    {
        foreach (var old in _announcedAt.Where(announcement => !IsRecent(announcement.Value)))
            _announcedAt.TryRemove(old);
        _announcedAt[worker] = Stopwatch.GetTimestamp();
    }

    /// <summary>Returns the workers. That is the same object while the cluster's state is the same and no worker stops.</summary>
    public RoomHosts HostsOf(Cluster cluster)
    {
        var state = cluster.State;
        if (_steady is { } known && ReferenceEquals(known.State, state) && !_announcedAt.Any(announcement => IsRecent(announcement.Value)))
            return known.Hosts;
        var hosts = HostsOf(state, cluster.SelfAddress);
        if (hosts.Stopping.IsEmpty)
            _steady = new Known(state, hosts);
        return hosts;
    }

    private static bool IsRecent(long timestamp) => Stopwatch.GetElapsedTime(timestamp) < Lifetime;

    private RoomHosts HostsOf(ClusterEvent.CurrentClusterState state, Address self)
    {
        var up = state.Members.Where(member => member.Status == MemberStatus.Up && member.HasRole(ShardedRooms.Role))
            .Order(Member.AgeOrdering)
            .Select(member => member.Address)
            .ToList();
        var stopping = up.Where(worker => _announcedAt.TryGetValue(worker, out var at) && IsRecent(at)).ToImmutableHashSet();
        up.RemoveAll(stopping.Contains);
        return new RoomHosts(self, [.. up], stopping, !state.Unreachable.Any(member => member.HasRole(ShardedRooms.Role)))
        {
            Youngest = up.LastOrDefault(),
        };
    }
}
