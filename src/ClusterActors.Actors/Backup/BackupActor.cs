using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Backup.Rules;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Logs;
using ClusterActors.Actors.Telemetry;
using ClusterActors.Actors.Worker;
using ClusterActors.Actors.Worker.Commands;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;
using ClusterActors.Store.Files;

namespace ClusterActors.Actors.Backup;

/// <summary>
/// Supervises the stores on this worker: its local store, adopted stores, and replicas. It tracks the other workers and
/// routes incoming links to their store. An unexpected failure of the local store stops the node, because acknowledged
/// writes are no longer guaranteed. It stashes messages until the gateway is available, then becomes <see cref="Running"/>.
/// </summary>
internal sealed class BackupActor : UntypedActor, IWithTimers, IWithUnboundedStash
{
    private sealed record PrimaryEnded(string Origin) : INoSerializationVerificationNeeded;

    private sealed record ReplicaEnded(string Origin) : INoSerializationVerificationNeeded;

    private sealed record RefreshPeers : INoSerializationVerificationNeeded
    {
        public static RefreshPeers Instance { get; } = new();
    }

    private const string AdoptedFolder = "adopted";
    private const string ReplicasFolder = "copies";
    private const string Failed = "the local store has failed; see the log";

    // Replicas serve no reads, so they need less memory.
    private const int ReplicaMemoryShare = 4;
    private const long MinMemory = 8 << 20;

    private static readonly TimeSpan PeerRefreshInterval = TimeSpan.FromSeconds(2);

    private readonly ILoggingAdapter _log = Context.GetPartLogger();
    private readonly BackupActorOptions _options;
    private readonly BackupPeersFile _file;
    private readonly Dictionary<string, IActorRef> _primaries = [];
    private readonly Dictionary<string, IActorRef> _replicas = [];
    private readonly HashSet<string> _released = [];

    // Origins whose primary store is open here.
    private readonly HashSet<string> _openPrimaries = [];

    // Origins whose primary here is fenced or replaced, so that this worker may hold a replica for the next primary.
    private readonly HashSet<string> _demoted = [];

    // Links from the next primary that wait until the fenced primary has seeded the replica.
    private readonly Dictionary<string, PeerLinkEvents.Offered> _seeding = [];
    private BackupEvents.BackupPeersKnown _known = new([], IsSettled: false);
    private bool _isReady;
    private IActorRef _gateway = ActorRefs.Nobody;
    private IActorRef? _watchdog;
    private long _ticket;

    public BackupActor(BackupActorOptions options)
    {
        _options = options;
        _isReady = options.Loop is null;
        _file = new BackupPeersFile(options.Directory);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public IStash Stash { get; set; } = null!;

    public static Props Props(BackupActorOptions options) => Akka.Actor.Props.Create(() => new BackupActor(options));

    // A failed primary may have acknowledged writes that it lacks. A replica acknowledges only what is on its disk, and
    // reopens when its primary reconnects.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(failure =>
    {
        if (failure.GetBaseException() is NewerFormatException newer)
            StopNode(newer.Message);
        return Directive.Stop;
    });

    protected override void PreStart()
    {
        if (_options.Loop is { } loop)
            loop.NotifyWhenReady(Self);
        else
            StartWhenReady();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case BackupCommands.StoreLoopReady:
                _isReady = true;
                break;
            case BackupCommands.Begin begin:
                _gateway = begin.Gateway;
                break;
            default:
                Stash.Stash();
                return;
        }

        StartWhenReady();
    }

    private void StartWhenReady()
    {
        if (!_isReady || (_gateway.IsNobody() && !_options.Rules.IsStandalone))
            return;
        Start();
        Stash.UnstashAll();
    }

    private void Running(object message)
    {
        switch (message)
        {
            case PrimaryCommands.Subscribe:
                _primaries[_options.Node].Forward(message);
                _watchdog?.Forward(message);
                break;
            case WorkerCommands.Execute { Command: ServerCommand.Backup order } execute:
                Sender.Tell(new WorkerEvents.Executed(execute.Run, Execute(order)));
                break;
            case PeerLinkEvents.ServeAlone:
                _primaries[_options.Node].Tell(message);
                break;
            case PeerLinkEvents.Offered offered:
                HandleOffer(offered);
                break;
            case RefreshPeers:
                _gateway.Tell(new GatewayCommands.AskWorkers(++_ticket, _options.Node));
                break;
            case GatewayEvents.WorkersAnswered answered when answered.Ticket == _ticket:
                HandleWorkers(answered);
                break;
            case PrimaryEvents.Promoted owned:
                // A primary does not also keep a replica of the same origin.
                _demoted.Remove(owned.Origin);
                _openPrimaries.Add(owned.Origin);
                Release(owned.Origin);

                // The primary cannot serve before it has replicas, so do not let it wait for the next peer list.
                _primaries[owned.Origin].Tell(_known);
                break;
            case PrimaryEvents.Fenced fenced:
                _demoted.Add(fenced.Origin);
                break;
            case PrimaryEvents.Closed closed:
                _openPrimaries.Remove(closed.Origin);
                break;
            case PrimaryEvents.SeedingEnded seeded:
                EndSeeding(seeded.Origin);
                break;
            case PrimaryEvents.Lost lost when lost.Origin == _options.Node:
                _demoted.Add(lost.Origin);
                break;
            case PrimaryEvents.Lost lost:
                _options.Stores.Remove(lost.Origin);
                Context.Stop(_primaries[lost.Origin]);
                break;
            case ReplicaEvents.Released released:
                Release(released.Origin);
                break;
            case ReplicaEvents.Orphaned lost:
                HandleOrphan(lost);
                break;
            case ReplicaEnded ended:
                Forget(ended.Origin);
                break;
            case PrimaryEnded ended when ended.Origin == _options.Node:
                _log.Error("The local store has failed. The server is stopping");
                _options.Startup.StoreBroken(Failed);
                CoordinatedShutdown.Get(Context.System).Run(new StoreBrokenReason(Failed));
                break;
            case PrimaryEnded ended:
                _primaries.Remove(ended.Origin);
                _demoted.Remove(ended.Origin);
                EndSeeding(ended.Origin);
                break;
            case GatewayEvents.WorkersAnswered or GatewayEvents.WorkersUnavailable:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>Stops the node because a newer version wrote a replica here. The files stay untouched for that version.</summary>
    private void StopNode(string reason)
    {
        _options.Startup.Failed(reason);
        CoordinatedShutdown.Get(Context.System).Run(new StoreBrokenReason(reason));
    }

    private void Start()
    {
        Become(Running);
        if (_options.StallTimeout is { } timeout)
        {
            var probe = DiskProbeActor.Props(_options.Directory, _options.FreeBytes);
            _watchdog = Context.ActorOf(DiskWatchdogActor.Props(new DiskWatchdogOptions(_options.Node, _options.Directory, timeout, _options.Origins, probe)), "watchdog");
        }

        StartPrimary(_options.Node, "origin", _options.Stores.Own, _options.Startup);
        if (_options.Rules.IsStandalone)
            return;
        _known = new BackupEvents.BackupPeersKnown([.. _file.Load()], IsSettled: false);
        foreach (var origin in NamesIn(AdoptedFolder))
            Adopt(origin, null);
        foreach (var origin in NamesIn(ReplicasFolder))
            StartReplica(origin);
        PublishPeers(_known);
        Timers.StartPeriodicTimer(nameof(RefreshPeers), RefreshPeers.Instance, TimeSpan.Zero, PeerRefreshInterval);
    }

    private IEnumerable<string> NamesIn(string folder)
    {
        var directory = Path.Combine(_options.Directory, folder);
        if (!Directory.Exists(directory))
            return [];

        // Skip directories that were set aside or never completed.
        return Directory.GetDirectories(directory).Select(path => NodeFolder.NodeOf(Path.GetFileName(path))).Where(NodeFolder.IsNode).Order(StringComparer.Ordinal);
    }

    private StoreDiskOptions Disk(string folder, long memory) => new(Path.Combine(_options.Directory, folder), _options.SegmentBytes, Math.Max(MinMemory, memory));

    private StoreDiskOptions ReplicaDisk(string origin) => Disk(Path.Combine(ReplicasFolder, NodeFolder.NameOf(origin)), _options.MemoryBytes / ReplicaMemoryShare);

    private IActorRef StartPrimary(string origin, string folder, OriginStore store, Startup? startup, PrimaryCommands.TakeOver? order = null)
    {
        var syncs = NodeMetrics.Of(Context.System).SyncDuration;
        var loop = store == _options.Stores.Own ? _options.Loop : null;
        var primary = Context.ActorOf(
            PrimaryActor.Props(new PrimaryOptions
            {
                Origin = origin,
                Node = _options.Node,
                Host = _options.Host,
                Disk = Disk(folder, _options.MemoryBytes),
                ReserveBytes = _options.ReserveBytes,
                KeepBytes = _options.KeepBytes,
                ScrubInterval = _options.ScrubInterval,
                Rules = _options.Rules,
                Gateway = _gateway,
                Store = store,
                Startup = startup,
                Origins = _options.Origins,
                Order = order,
                Loop = loop,
                FreeBytes = _options.FreeBytes,
                Synced = duration => syncs.Record(duration.TotalSeconds),
                Time = _options.Time,
                Clock = _options.Clock,
            }).WithDispatcher(loop?.Dispatcher ?? PrimaryActor.Dispatcher),
            "origin-" + NodeFolder.NameOf(origin));
        store.Bind(primary);
        _primaries[origin] = Context.WatchWith(primary, new PrimaryEnded(origin));
        return primary;
    }

    private IActorRef Adopt(string origin, PrimaryCommands.TakeOver? order) =>
        StartPrimary(origin, Path.Combine(AdoptedFolder, NodeFolder.NameOf(origin)), _options.Stores.Adopt(origin), null, order);

    private IActorRef StartReplica(string origin)
    {
        var replica = Context.ActorOf(
            ReplicaActor.Props(new ReplicaOptions
            {
                Origin = origin,
                Node = _options.Node,
                Gateway = _gateway,
                AdoptAfter = _options.AdoptAfter,
                Disk = ReplicaDisk(origin),
                Rules = _options.Rules,
                ReserveBytes = _options.ReserveBytes,
                FreeBytes = _options.FreeBytes,
                Clock = _options.Clock,
            }),
            "copy-" + NodeFolder.NameOf(origin));
        return _replicas[origin] = Context.WatchWith(replica, new ReplicaEnded(origin));
    }

    /// <summary>Routes a link to its store. A replication link creates the replica if there is none.</summary>
    private void HandleOffer(PeerLinkEvents.Offered offered, bool maySeed = true)
    {
        var primary = _primaries.GetValueOrDefault(offered.Origin);
        var replica = _replicas.GetValueOrDefault(offered.Origin);
        if (!NodeFolder.IsNode(offered.Origin))
            Refuse(FailureCode.BadRequest, $"origin must be a node id: {NodeFolder.Allowed}");
        else if (_released.Contains(offered.Origin))
            Refuse(FailureCode.Unreachable, "the previous replica is being deleted; try again in a moment");
        else if (offered.Use == StreamUse.Read && (_openPrimaries.Contains(offered.Origin) ? primary : replica) is { } store)
            offered.Link.Tell(new PeerLinkCommands.Accept(store, _options.Node));
        else if (offered.Use == StreamUse.Read)
            Refuse(FailureCode.UnknownNode, $"{_options.Node} has no data of {offered.Origin}");
        else if (primary is not null && !_demoted.Contains(offered.Origin))
            Refuse(FailureCode.Unreachable, $"{_options.Node} is the primary of {offered.Origin}, or was until now");
        else if (_seeding.ContainsKey(offered.Origin))
            Refuse(FailureCode.Unreachable, "the replica is being created; try again in a moment");
        else if (maySeed && replica is null && primary is not null && _openPrimaries.Contains(offered.Origin))
            BeginSeeding(primary, offered);
        else
            Follow(replica ?? StartReplica(offered.Origin));

        void Follow(IActorRef held)
        {
            _options.Stores.Follow(offered.Origin, offered.Node);
            offered.Link.Tell(new PeerLinkCommands.Accept(held, _options.Node));
        }

        void Refuse(string code, string msg) => offered.Link.Tell(new PeerLinkCommands.Refuse(code, msg));
    }

    private void BeginSeeding(IActorRef primary, PeerLinkEvents.Offered offered)
    {
        _seeding[offered.Origin] = offered;
        primary.Tell(new PrimaryCommands.SeedReplica(ReplicaDisk(offered.Origin)));
    }

    private void EndSeeding(string origin)
    {
        if (_seeding.Remove(origin, out var offered))
            HandleOffer(offered, maySeed: false);
    }

    /// <summary>Starts an operator's command. Its progress appears in the reports.</summary>
    private CommandOutcome Execute(ServerCommand.Backup order)
    {
        var origin = order.Origin ?? _options.Node;
        var primary = _primaries.GetValueOrDefault(origin);
        var isServed = _options.Origins.IsPrimary(_options.Node, origin);
        if (_options.Rules.IsStandalone)
            return new CommandOutcome.Refused(FailureCode.UnknownAction, "this server is standalone and has no replica to scrub, restore or adopt");
        if (!NodeFolder.IsNode(origin))
            return new CommandOutcome.Refused(FailureCode.BadRequest, $"origin must be a node id: {NodeFolder.Allowed}");
        if (order.What == BackupOrder.Scrub && !isServed)
            return new CommandOutcome.Refused(FailureCode.BadRequest, $"{_options.Node} is not the primary of {origin}; 'backup status' shows which worker is");
        if (order.What != BackupOrder.Scrub && isServed)
            return new CommandOutcome.Refused(FailureCode.BadRequest, $"{_options.Node} is already the primary of {origin}");
        if (order.What == BackupOrder.Scrub)
            primary.Tell(PrimaryCommands.Scrub.Instance);
        else if (primary is not null)
            primary.Tell(new PrimaryCommands.TakeOver(order.Force));
        else
            Adopt(origin, new PrimaryCommands.TakeOver(order.Force)).Tell(_known);
        return new CommandOutcome.Done("", "begun");
    }

    /// <summary>
    /// Adopts an origin whose primary has been away too long. If several replicas try, the last to request an ownership
    /// number wins.
    /// </summary>
    private void HandleOrphan(ReplicaEvents.Orphaned lost)
    {
        if (!_known.IsSettled || _primaries.ContainsKey(lost.Origin) || _known.Peers.Any(peer => peer.Node == lost.PrimaryNode))
            return;
        _log.Warning("{Owner} has been unreachable for {Time}. Adopting the data of {Origin} (backup.adoptAfter)", lost.PrimaryNode, _options.AdoptAfter, lost.Origin);
        Adopt(lost.Origin, new PrimaryCommands.TakeOver(IsForced: false)).Tell(_known);
    }

    private void HandleWorkers(GatewayEvents.WorkersAnswered answered)
    {
        ImmutableArray<BackupPeer> peers =
        [
            .. from worker in answered.Workers
               where HostAndPort.TryParse(worker.Address, out _)
               select new BackupPeer(worker.Node, HostAndPort.TryParse(worker.Address, out var address) ? address : default!),
        ];
        if (peers.Except(_known.Peers).Any())
            Save(peers);
        PublishPeers(new BackupEvents.BackupPeersKnown(peers, answered.Settled));
    }

    private void Save(ImmutableArray<BackupPeer> peers)
    {
        try
        {
            _file.Save(peers);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _log.Warning("Cannot save the addresses of the other workers for the next start: {Reason}", failure.Message);
        }
    }

    private void PublishPeers(BackupEvents.BackupPeersKnown known)
    {
        _known = known;
        foreach (var origin in _primaries.Values)
            origin.Tell(known);
    }


    private void Release(string origin)
    {
        if (!_replicas.TryGetValue(origin, out var replica))
            return;
        _released.Add(origin);
        Context.Stop(replica);
    }

    /// <summary>Handles a stopped replica, and deletes its files if it was released.</summary>
    private void Forget(string origin)
    {
        _replicas.Remove(origin);
        _options.Stores.Forget(origin);
        if (!_released.Remove(origin))
            return;
        DirectoryMove.Remove(Path.Combine(_options.Directory, ReplicasFolder, NodeFolder.NameOf(origin)));
    }
}

/// <summary>Configures a <see cref="BackupActor"/>.</summary>
internal sealed record BackupActorOptions
{
    /// <summary>Node id of this worker.</summary>
    public required string Node { get; init; }

    /// <summary>The host that this worker advertises.</summary>
    public required string Host { get; init; }

    /// <summary>The data directory of this worker.</summary>
    public required string Directory { get; init; }

    /// <summary>Size of each log segment.</summary>
    public required long SegmentBytes { get; init; }

    /// <summary>Memory for the entries of the local store.</summary>
    public required long MemoryBytes { get; init; }

    /// <summary>Puts are rejected when fewer bytes are free on the disk.</summary>
    public required long ReserveBytes { get; init; }

    /// <summary>How long a disk operation may take before the disk counts as stalled; null turns the watchdog off.</summary>
    public TimeSpan? StallTimeout { get; init; }

    /// <summary>Maximum bytes of log to retain for an unreachable replica.</summary>
    public required long KeepBytes { get; init; }

    /// <summary>Interval between scrubs; null to scrub only on command.</summary>
    public required TimeSpan? ScrubInterval { get; init; }

    public required BackupRules Rules { get; init; }

    /// <summary>How long a primary may be away before its store is adopted; null to adopt only on command.</summary>
    public required TimeSpan? AdoptAfter { get; init; }

    /// <summary>The stores that handlers read and write.</summary>
    public required OriginStores Stores { get; init; }

    /// <summary>Receives the status of each origin.</summary>
    public required OriginStatusTable Origins { get; init; }

    /// <summary>The event loop that runs the local store; null for a dedicated thread.</summary>
    public IStoreLoop? Loop { get; init; }

    /// <summary>Notified when the store prevents the server from starting.</summary>
    public required Startup Startup { get; init; }

    /// <summary>Returns the free bytes on the disk of a directory.</summary>
    public required Func<string, long> FreeBytes { get; init; }

    /// <summary>Wall clock, for the expiry of entries that an earlier primary wrote.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Monotonic clock for leases and lifetimes. It counts through suspend.</summary>
    public required TimeProvider Clock { get; init; }
}

/// <summary>Commands for the <see cref="BackupActor"/>.</summary>
internal static class BackupCommands
{
    /// <summary>Starts the stores once the gateway is available.</summary>
    /// <param name="Gateway">Opens links and sends requests to the leader.</param>
    public sealed record Begin(IActorRef Gateway) : INoSerializationVerificationNeeded;

    /// <summary>The <see cref="IStoreLoop"/> is ready to run actors.</summary>
    public sealed record StoreLoopReady : INoSerializationVerificationNeeded
    {
        public static StoreLoopReady Instance { get; } = new();
    }
}

/// <summary>Events that the <see cref="BackupActor"/> sends to its primaries.</summary>
internal static class BackupEvents
{
    /// <summary>The other workers that are currently known.</summary>
    /// <param name="Peers">The live workers.</param>
    /// <param name="IsSettled">Whether all workers have had time to register.</param>
    public sealed record BackupPeersKnown(ImmutableArray<BackupPeer> Peers, bool IsSettled) : INoSerializationVerificationNeeded
    {
        /// <summary>The workers that the planner has chosen for a partition, best first; null for a local store.</summary>
        public ImmutableArray<string>? Holders { get; init; }
    }
}
