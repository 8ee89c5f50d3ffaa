using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Sessions;

namespace ClusterActors.FleetStore.Routing;

/// <summary>Receives the changes of its watches, on the router's thread. Implementations must not block or throw.</summary>
internal interface IStoreWatcher
{
    /// <summary>Called once per change, with one of the watcher's names that match it.</summary>
    void Changed(byte[] name, StoreResponse change);

    /// <summary>Called when a watch stops receiving changes, and when it is active again after it may have missed some.</summary>
    /// <param name="name">The watch.</param>
    /// <param name="interruption">Why it receives none; null if it is active.</param>
    void Reset(byte[] name, string? interruption);

    /// <summary>Called when the node stops.</summary>
    void Ended(string reason);
}

/// <summary>Starts a watch. It completes once every later change will be reported.</summary>
/// <param name="name">From <see cref="WatchTable.NameOf"/>.</param>
/// <param name="watcher">Receives the changes.</param>
internal sealed class WatchCall(byte[] name, IStoreWatcher watcher)
    : AwaitedCall(new StoreRequest(0, name[0] == WatchTable.PrefixMark ? StoreOperation.WatchPrefix : StoreOperation.WatchKey, 0, name.AsMemory(1)))
{
    public byte[] Name => name;

    public IStoreWatcher Watcher => watcher;
}

/// <summary>Ends a watch. It is a call, so that it keeps its order with the calls that start watches.</summary>
internal sealed class UnwatchCall(byte[] name, IStoreWatcher watcher) : StoreCall(new StoreRequest(0, StoreOperation.UnwatchKey, 0, default))
{
    public byte[] Name => name;

    public IStoreWatcher Watcher => watcher;

    public override void Complete(StoreResponse response)
    {
    }
}

/// <summary>
/// The watches of one worker. Each watched key or prefix has one subscription at the primary of each partition that it touches,
/// however many watchers it has. A lost subscription is renewed, and its watchers then get a reset. Used by the router's actor.
/// </summary>
/// <param name="router">Completes the calls.</param>
/// <param name="route">Sends a call to the primary of its partition, and repeats it until it succeeds.</param>
/// <param name="notify">Sends a request to the primary of its partition, if there is a link.</param>
internal sealed class WatchRegistry(StoreRouter router, Action<StoreCall> route, Action<StoreRequest> notify)
{
    private sealed class Watch(byte[] name)
    {
        public byte[] Name => name;

        public HashSet<IStoreWatcher> Watchers { get; } = [];

        /// <summary>The calls that wait until all subscriptions are active.</summary>
        public List<WatchCall> Starting { get; } = [];

        public Dictionary<int, Subscription> Subscriptions { get; } = [];

        /// <summary>Whether the watchers know that changes do not arrive.</summary>
        public bool IsInterrupted { get; set; }

        public bool IsActive => Subscriptions.Values.All(subscription => subscription.IsActive);
    }

    private sealed class Subscription(WatchRegistry registry, Watch watch, StoreRequest request) : StoreCall(request)
    {
        public bool IsActive { get; private set; }

        public override void Complete(StoreResponse response)
        {
            IsActive = response.Status == StoreStatus.Done;
            if (IsActive && !IsAbandoned)
                registry.Activate(watch);
        }
    }

    private readonly WatchedNames<Watch> _watches = new();
    private readonly HashSet<Watch> _starting = [];
    private readonly HashSet<IStoreWatcher> _notified = [];
    private readonly WatchProbes _probes = new(router, route);

    // The number of subscriptions of each watched partition.
    private readonly Dictionary<int, int> _subscriptions = [];

    /// <summary>When to call <see cref="Check"/>; null while nothing is watched.</summary>
    public TimeSpan? CheckInterval => _subscriptions.Count > 0 ? _probes.Interval : null;

    public void Add(WatchCall call, int partitions)
    {
        var watch = _watches.Find(call.Name);
        if (watch is { IsActive: true })
        {
            Start(watch, call);
            return;
        }

        if (watch is null)
        {
            _watches.Add(call.Name, watch = new Watch(call.Name));
            var key = call.Request.Key.Span;
            var only = call.Request.Operation == StoreOperation.WatchKey ? FleetPartitions.Of(key, partitions) : FleetPartitions.OfPrefix(key, partitions);
            foreach (var partition in only is { } one ? [one] : Enumerable.Range(0, partitions))
            {
                _subscriptions[partition] = _subscriptions.GetValueOrDefault(partition) + 1;
                Subscribe(watch, call.Request with { Partition = partition });
            }
        }

        watch.Starting.Add(call);
        _starting.Add(watch);
    }

    public void Remove(byte[] name, IStoreWatcher watcher)
    {
        if (_watches.Find(name) is not { } watch)
            return;
        watch.Watchers.Remove(watcher);
        FailStarting(watch, call => call.Watcher == watcher, "the watch was removed");
    }

    /// <summary>Passes a change to the watchers of its key, once each.</summary>
    public void Publish(StoreResponse change)
    {
        if (_watches.Matching(change.Key.Span) is not { } watches)
            return;
        foreach (var watch in watches)
        {
            foreach (var watcher in watch.Watchers)
            {
                if (watches.Count == 1 || _notified.Add(watcher))
                    watcher.Changed(watch.Name, change);
            }
        }

        _notified.Clear();
    }

    /// <summary>Subscribes again, because a partition has moved or its primary has dropped the subscriptions.</summary>
    public void Renew(int partition)
    {
        foreach (var watch in _watches.Values)
        {
            if (watch.Subscriptions.GetValueOrDefault(partition) is not { } lost)
                continue;
            lost.IsAbandoned = true;
            Subscribe(watch, lost.Request);
        }
    }

    /// <summary>Tells the watchers of partitions that have become silent, and subscribes again.</summary>
    public void Check()
    {
        foreach (var (partition, reason) in _probes.Check(_subscriptions.Keys.ToHashSet()))
        {
            Renew(partition);
            foreach (var watch in _watches.Values.Where(watch => reason is not null && !watch.IsInterrupted && watch.Subscriptions.ContainsKey(partition)))
                Reset(watch, reason);
        }
    }

    /// <summary>Fails the calls whose watch has not become active in time.</summary>
    public void Expire(TimeSpan now, Func<StoreCall, string> explain)
    {
        foreach (var watch in _starting.Where(watch => watch.Starting[0].Deadline <= now).ToArray())
            FailStarting(watch, call => call.Deadline <= now, explain(watch.Subscriptions.Values.First(subscription => !subscription.IsActive)));
    }

    public void End(string reason)
    {
        foreach (var watcher in _watches.Values.SelectMany(watch => watch.Watchers).Distinct())
            watcher.Ended(reason);
        foreach (var call in _starting.SelectMany(watch => watch.Starting))
            router.Fail(call, StoreStatus.Unavailable, reason);
    }

    private void Subscribe(Watch watch, StoreRequest request) => route(watch.Subscriptions[request.Partition] = new Subscription(this, watch, request));

    private void Activate(Watch watch)
    {
        if (!watch.IsActive)
            return;
        foreach (var partition in watch.Subscriptions.Keys)
            _probes.NoteSubscription(partition);
        Reset(watch, interruption: null);
        foreach (var call in watch.Starting)
            Start(watch, call);
        watch.Starting.Clear();
        _starting.Remove(watch);
    }

    private void Reset(Watch watch, string? interruption)
    {
        watch.IsInterrupted = interruption is not null;
        router.Resets += watch.Watchers.Count;
        foreach (var watcher in watch.Watchers)
            watcher.Reset(watch.Name, interruption);
    }

    private void Start(Watch watch, WatchCall call)
    {
        watch.Watchers.Add(call.Watcher);
        router.Complete(call, new StoreResponse(0, StoreStatus.Done));
    }

    private void FailStarting(Watch watch, Predicate<WatchCall> fails, string reason)
    {
        foreach (var call in watch.Starting.FindAll(fails))
            router.Fail(call, StoreStatus.Unavailable, reason);
        watch.Starting.RemoveAll(fails);
        if (watch.Starting.Count > 0)
            return;
        _starting.Remove(watch);
        if (watch.Watchers.Count > 0)
            return;
        _watches.Remove(watch.Name);
        foreach (var (partition, subscription) in watch.Subscriptions)
        {
            if (--_subscriptions[partition] == 0)
                _subscriptions.Remove(partition);
            subscription.IsAbandoned = true;
            var operation = subscription.Request.Operation == StoreOperation.WatchKey ? StoreOperation.UnwatchKey : StoreOperation.UnwatchPrefix;
            notify(subscription.Request with { Id = 0, Operation = operation });
        }

        // No further check would end the probes.
        if (_subscriptions.Count == 0)
            Check();
    }
}
