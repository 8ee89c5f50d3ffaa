using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using ClusterActors.Rooms.Features;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Rooms.Sharding;

/// <summary>
/// Tells all workers in which shards this one runs jobs, because any of them may run <see cref="ShardPlacement"/>, and records what they tell.
/// It also has the jobs of a removed worker recovered. It has no children and one behavior, and is silent while no job runs.
/// </summary>
/// <remarks>An announcement is an array with one byte for each shard. A string is the number of shards that the coordinator wants to take away.</remarks>
internal sealed class BusyShardsActor(RoomFeatures features, BusyShards busy) : UntypedActor, IWithTimers
{
    private sealed record Changed : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Announce : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Surplus(Address Worker, int Shards) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The actor's name, which is the same on all workers.</summary>
    public const string Name = "busy-shards";

    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SurplusInterval = TimeSpan.FromSeconds(1);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly IActorRef _self = Context.Self;
    private readonly Dictionary<Address, long> _reportedAt = [];

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(RoomFeatures features, BusyShards busy) => Akka.Actor.Props.Create(() => new BusyShardsActor(features, busy));

    protected override void PreStart()
    {
        features.Jobs.Executing.ShardsChanged += OnChanged;
        busy.SurplusFound += OnSurplus;
        _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberUp), typeof(ClusterEvent.MemberRemoved));
    }

    protected override void PostStop()
    {
        features.Jobs.Executing.ShardsChanged -= OnChanged;
        busy.SurplusFound -= OnSurplus;
        _cluster.Unsubscribe(Self);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Surplus surplus:
                Report(surplus);
                break;
            case string text when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count):
                features.Jobs.Executing.Drain(count);
                break;
            case Changed when !Timers.IsTimerActive(nameof(Changed)):
                Timers.StartSingleTimer(nameof(Changed), new Announce(), MinInterval);
                break;
            case Announce:
                AnnounceShards();
                break;
            case byte[] shards:
                busy.Set(Sender.Path.Address, shards);
                break;
            case ClusterEvent.MemberUp up when up.Member.UniqueAddress == _cluster.SelfUniqueAddress:
                features.Recovery.NoteJoined();
                break;
            case ClusterEvent.MemberRemoved removed when removed.Member.HasRole(ShardedRooms.Role):
                busy.RemoveExpired();
                _reportedAt.Remove(removed.Member.Address);
                features.Recovery.NoteWorkerGone();
                break;
        }
    }

    private void OnChanged() => _self.Tell(new Changed(), ActorRefs.NoSender);

    private void OnSurplus(Address worker, int shards) => _self.Tell(new Surplus(worker, shards), ActorRefs.NoSender);

    private void Report(Surplus surplus)
    {
        if (_reportedAt.TryGetValue(surplus.Worker, out var at) && features.Context.Clock.Since(at) < SurplusInterval)
            return;
        _reportedAt[surplus.Worker] = features.Context.Clock.Timestamp;
        PeerAt(surplus.Worker).Tell(surplus.Shards.ToString(CultureInfo.InvariantCulture), Self);
    }

    private static ActorSelection PeerAt(Address worker) => Context.ActorSelection(new RootActorPath(worker) / "user" / Name);

    private void AnnounceShards()
    {
        var shards = features.Jobs.Executing.BusyShards;
        busy.Set(_cluster.SelfAddress, shards);
        foreach (var member in _cluster.State.Members.Where(member => member.HasRole(ShardedRooms.Role) && !member.Address.Equals(_cluster.SelfAddress)))
            PeerAt(member.Address).Tell(shards, Self);
        if (shards.Length > 0)
            Timers.StartSingleTimer(nameof(Announce), new Announce(), RepeatInterval);
    }
}

/// <summary>The shards in which workers run jobs. An announcement expires, because the one that ends it may get lost. Thread-safe.</summary>
/// <remarks>
/// The last announcement of a stopped worker still counts. Its jobs are just beginning on other workers, and the coordinator may be new.
/// </remarks>
internal sealed class BusyShards
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<Address, (ImmutableHashSet<string> Shards, long At)> _byWorker = [];

    /// <summary>Raised on any thread for a worker that has too many shards, and running jobs in all of them.</summary>
    public event Action<Address, int>? SurplusFound;

    public void NoteSurplus(Address worker, int shards) => SurplusFound?.Invoke(worker, shards);

    public void Set(Address worker, IEnumerable<byte> shards) =>
        _byWorker[worker] = ([.. shards.Select(shard => shard.ToString(CultureInfo.InvariantCulture))], Stopwatch.GetTimestamp());

    public void RemoveExpired()
    {
        foreach (var old in _byWorker.Where(known => !IsRecent(known.Value.At)))
            _byWorker.TryRemove(old);
    }

    public bool Contains(string shard) => _byWorker.Any(known => known.Value.Shards.Contains(shard) && IsRecent(known.Value.At));

    private static bool IsRecent(long timestamp) => Stopwatch.GetElapsedTime(timestamp) < Lifetime;
}
