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
/// writes are no longer guaranteed. It stashes messages until the gateway is available, then becomes <see cref="Keeping"/>.
/// </summary>
internal sealed class BackupActor : UntypedActor, IWithTimers, IWithUnboundedStash
{
    private sealed record PrimaryEnded(string Origin) : INoSerializationVerificationNeeded;

    private sealed record ReplicaEnded(string Origin) : INoSerializationVerificationNeeded;

    private sealed record AskBackupPeers : INoSerializationVerificationNeeded
    {
        public static AskBackupPeers Instance { get; } = new();
    }

    private const string AdoptedFolder = "adopted";
    private const string CopiesFolder = "copies";
    private const string Failed = "the local store has failed; see the log";

    // Replicas serve no reads, so they need less memory.
    private const int CopyMemoryShare = 4;
    private const long MinMemory = 8 << 20;

    private static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(2);

    private readonly ILoggingAdapter _log = Context.GetPartLogger();
    private readonly BackupPlan _plan;
    private readonly BackupPeersFile _file;
    private readonly Dictionary<string, IActorRef> _origins = [];
    private readonly Dictionary<string, IActorRef> _copies = [];
    private readonly HashSet<string> _released = [];

    // Origins whose primary store is open here.
    private readonly HashSet<string> _owned = [];

    // Origins whose primary here is fenced or replaced, so that this worker may hold a replica for the next primary.
    private readonly HashSet<string> _demoted = [];

    // Links from the next primary that wait until the fenced primary has seeded the replica.
    private readonly Dictionary<string, PeerLinkEvents.Offered> _seeding = [];
    private BackupEvents.BackupPeersKnown _known = new([], IsSettled: false);
    private bool _isReady;
    private IActorRef _gateway = ActorRefs.Nobody;
    private IActorRef? _watchdog;
    private long _ticket;

    public BackupActor(BackupPlan plan)
    {
        _plan = plan;
        _isReady = plan.Loop is null;
        _file = new BackupPeersFile(plan.Directory);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public IStash Stash { get; set; } = null!;

    public static Props Props(BackupPlan plan) => Akka.Actor.Props.Create(() => new BackupActor(plan));

    // A failed primary may have acknowledged writes that it lacks. A replica acknowledges only what is on its disk, and
    // reopens when its primary reconnects.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(failure =>
    {
        if (failure.GetBaseException() is NewerFormatException newer)
            Leave(newer.Message);
        return Directive.Stop;
    });

    protected override void PreStart()
    {
        if (_plan.Loop is { } loop)
            loop.TellWhenReady(Self);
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
        if (!_isReady || (_gateway.IsNobody() && !_plan.Rules.IsAlone))
            return;
        Start();
        Stash.UnstashAll();
    }

    private void Keeping(object message)
    {
        switch (message)
        {
            case PrimaryCommands.Subscribe:
                _origins[_plan.Node].Forward(message);
                _watchdog?.Forward(message);
                break;
            case WorkerCommands.Execute { Command: ServerCommand.Backup order } execute:
                Sender.Tell(new WorkerEvents.Executed(execute.Run, Execute(order)));
                break;
            case PeerLinkEvents.ServeAlone:
                _origins[_plan.Node].Tell(message);
                break;
            case PeerLinkEvents.Offered offered:
                HandleOffer(offered);
                break;
            case AskBackupPeers:
                _gateway.Tell(new GatewayCommands.AskWorkers(++_ticket, _plan.Node));
                break;
            case GatewayEvents.WorkersAnswered answered when answered.Ticket == _ticket:
                HandleWorkers(answered);
                break;
            case PrimaryEvents.Owned owned:
                // A primary does not also keep a replica of the same origin.
                _demoted.Remove(owned.Origin);
                _owned.Add(owned.Origin);
                Release(owned.Origin);

                // The primary cannot serve before it has replicas, so do not let it wait for the next peer list.
                _origins[owned.Origin].Tell(_known);
                break;
            case PrimaryEvents.Fenced fenced:
                _demoted.Add(fenced.Origin);
                break;
            case PrimaryEvents.Closed closed:
                _owned.Remove(closed.Origin);
                break;
            case PrimaryEvents.SeedingEnded seeded:
                EndSeeding(seeded.Origin);
                break;
            case PrimaryEvents.Lost lost when lost.Origin == _plan.Node:
                _demoted.Add(lost.Origin);
                break;
            case PrimaryEvents.Lost lost:
                _plan.Stores.Remove(lost.Origin);
                Context.Stop(_origins[lost.Origin]);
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
            case PrimaryEnded ended when ended.Origin == _plan.Node:
                _log.Error("The local store has failed. The server is stopping");
                _plan.Startup.StoreBroken(Failed);
                CoordinatedShutdown.Get(Context.System).Run(new StoreBrokenReason(Failed));
                break;
            case PrimaryEnded ended:
                _origins.Remove(ended.Origin);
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
    private void Leave(string reason)
    {
        _plan.Startup.Failed(reason);
        CoordinatedShutdown.Get(Context.System).Run(new StoreBrokenReason(reason));
    }

    private void Start()
    {
        Become(Keeping);
        if (_plan.StallTimeout is { } timeout)
        {
            var probe = DiskProbeActor.Props(_plan.Directory, _plan.FreeBytes);
            _watchdog = Context.ActorOf(DiskWatchdogActor.Props(new DiskWatchdogOptions(_plan.Node, _plan.Directory, timeout, _plan.Origins, probe)), "watchdog");
        }

        Own(_plan.Node, "origin", _plan.Stores.Own, _plan.Startup);
        if (_plan.Rules.IsAlone)
            return;
        _known = new BackupEvents.BackupPeersKnown([.. _file.Load()], IsSettled: false);
        foreach (var origin in NamesIn(AdoptedFolder))
            Adopt(origin, null);
        foreach (var origin in NamesIn(CopiesFolder))
            Hold(origin);
        Tell(_known);
        Timers.StartPeriodicTimer(nameof(AskBackupPeers), AskBackupPeers.Instance, TimeSpan.Zero, AskEvery);
    }

    private IEnumerable<string> NamesIn(string folder)
    {
        var directory = Path.Combine(_plan.Directory, folder);
        if (!Directory.Exists(directory))
            return [];

        // Skip directories that were set aside or never completed.
        return Directory.GetDirectories(directory).Select(path => NodeFolder.NodeOf(Path.GetFileName(path))).Where(NodeFolder.IsNode).Order(StringComparer.Ordinal);
    }

    private DiskPlan Disk(string folder, long memory) => new(Path.Combine(_plan.Directory, folder), _plan.SegmentBytes, Math.Max(MinMemory, memory));

    private DiskPlan ReplicaDisk(string origin) => Disk(Path.Combine(CopiesFolder, NodeFolder.NameOf(origin)), _plan.MemoryBytes / CopyMemoryShare);

    private IActorRef Own(string origin, string folder, OriginStore store, Startup? startup, PrimaryCommands.TakeOver? order = null)
    {
        var syncs = NodeMetrics.Of(Context.System).SyncDuration;
        var loop = store == _plan.Stores.Own ? _plan.Loop : null;
        var owner = Context.ActorOf(
            PrimaryActor.Props(new PrimaryPlan
            {
                Origin = origin,
                Node = _plan.Node,
                Host = _plan.Host,
                Disk = Disk(folder, _plan.MemoryBytes),
                ReserveBytes = _plan.ReserveBytes,
                KeepBytes = _plan.KeepBytes,
                ScrubEvery = _plan.ScrubEvery,
                Rules = _plan.Rules,
                Gateway = _gateway,
                Store = store,
                Startup = startup,
                Origins = _plan.Origins,
                Order = order,
                Loop = loop,
                FreeBytes = _plan.FreeBytes,
                Synced = duration => syncs.Record(duration.TotalSeconds),
                Time = _plan.Time,
                Clock = _plan.Clock,
            }).WithDispatcher(loop?.Dispatcher ?? PrimaryActor.Dispatcher),
            "origin-" + NodeFolder.NameOf(origin));
        store.Bind(owner);
        _origins[origin] = Context.WatchWith(owner, new PrimaryEnded(origin));
        return owner;
    }

    private IActorRef Adopt(string origin, PrimaryCommands.TakeOver? order) =>
        Own(origin, Path.Combine(AdoptedFolder, NodeFolder.NameOf(origin)), _plan.Stores.Adopt(origin), null, order);

    private IActorRef Hold(string origin)
    {
        var copy = Context.ActorOf(
            ReplicaActor.Props(new ReplicaPlan
            {
                Origin = origin,
                Node = _plan.Node,
                Gateway = _gateway,
                AdoptAfter = _plan.AdoptAfter,
                Disk = ReplicaDisk(origin),
                Rules = _plan.Rules,
                ReserveBytes = _plan.ReserveBytes,
                FreeBytes = _plan.FreeBytes,
                Clock = _plan.Clock,
            }),
            "copy-" + NodeFolder.NameOf(origin));
        return _copies[origin] = Context.WatchWith(copy, new ReplicaEnded(origin));
    }

    /// <summary>Routes a link to its store. A replication link creates the replica if there is none.</summary>
    private void HandleOffer(PeerLinkEvents.Offered offered, bool maySeed = true)
    {
        var owner = _origins.GetValueOrDefault(offered.Origin);
        var copy = _copies.GetValueOrDefault(offered.Origin);
        if (!NodeFolder.IsNode(offered.Origin))
            Refuse(FailureCode.BadRequest, $"origin must be a node id: {NodeFolder.Allowed}");
        else if (_released.Contains(offered.Origin))
            Refuse(FailureCode.Unreachable, "the previous replica is being deleted; try again in a moment");
        else if (offered.Use == StreamUse.Read && (_owned.Contains(offered.Origin) ? owner : copy) is { } store)
            offered.Link.Tell(new PeerLinkCommands.Accept(store, _plan.Node));
        else if (offered.Use == StreamUse.Read)
            Refuse(FailureCode.UnknownNode, $"{_plan.Node} has no data of {offered.Origin}");
        else if (owner is not null && !_demoted.Contains(offered.Origin))
            Refuse(FailureCode.Unreachable, $"{_plan.Node} is the primary of {offered.Origin}, or was until now");
        else if (_seeding.ContainsKey(offered.Origin))
            Refuse(FailureCode.Unreachable, "the replica is being created; try again in a moment");
        else if (maySeed && copy is null && owner is not null && _owned.Contains(offered.Origin))
            BeginSeeding(owner, offered);
        else
            Follow(copy ?? Hold(offered.Origin));

        void Follow(IActorRef held)
        {
            _plan.Stores.Follow(offered.Origin, offered.Node);
            offered.Link.Tell(new PeerLinkCommands.Accept(held, _plan.Node));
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
        var origin = order.Origin ?? _plan.Node;
        var owner = _origins.GetValueOrDefault(origin);
        var isServed = _plan.Origins.IsPrimary(_plan.Node, origin);
        if (_plan.Rules.IsAlone)
            return new CommandOutcome.Refused(FailureCode.UnknownAction, "this server is standalone and has no replica to scrub, restore or adopt");
        if (!NodeFolder.IsNode(origin))
            return new CommandOutcome.Refused(FailureCode.BadRequest, $"origin must be a node id: {NodeFolder.Allowed}");
        if (order.What == BackupOrder.Scrub && !isServed)
            return new CommandOutcome.Refused(FailureCode.BadRequest, $"{_plan.Node} is not the primary of {origin}; 'backup status' shows which worker is");
        if (order.What != BackupOrder.Scrub && isServed)
            return new CommandOutcome.Refused(FailureCode.BadRequest, $"{_plan.Node} is already the primary of {origin}");
        if (order.What == BackupOrder.Scrub)
            owner.Tell(PrimaryCommands.Scrub.Instance);
        else if (owner is not null)
            owner.Tell(new PrimaryCommands.TakeOver(order.Force));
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
        if (!_known.IsSettled || _origins.ContainsKey(lost.Origin) || _known.Peers.Any(peer => peer.Node == lost.Owner))
            return;
        _log.Warning("{Owner} has been unreachable for {Time}. Adopting the data of {Origin} (backup.adoptAfter)", lost.Owner, _plan.AdoptAfter, lost.Origin);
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
        Tell(new BackupEvents.BackupPeersKnown(peers, answered.Settled));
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

    private void Tell(BackupEvents.BackupPeersKnown known)
    {
        _known = known;
        foreach (var origin in _origins.Values)
            origin.Tell(known);
    }


    private void Release(string origin)
    {
        if (!_copies.TryGetValue(origin, out var copy))
            return;
        _released.Add(origin);
        Context.Stop(copy);
    }

    /// <summary>Handles a stopped replica, and deletes its files if it was released.</summary>
    private void Forget(string origin)
    {
        _copies.Remove(origin);
        _plan.Stores.Forget(origin);
        if (!_released.Remove(origin))
            return;
        DirectoryMove.Remove(Path.Combine(_plan.Directory, CopiesFolder, NodeFolder.NameOf(origin)));
    }
}

/// <summary>Configures a <see cref="BackupActor"/>.</summary>
internal sealed record BackupPlan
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
    public required TimeSpan? ScrubEvery { get; init; }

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
    public sealed record BackupPeersKnown(ImmutableArray<BackupPeer> Peers, bool IsSettled) : INoSerializationVerificationNeeded;
}
