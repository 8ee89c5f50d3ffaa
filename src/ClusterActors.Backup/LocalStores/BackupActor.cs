using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Telemetry;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Hosting;
using ClusterActors.Replication.Primaries;
using ClusterActors.Replication.Replicas;
using ClusterActors.Replication.Stores;
using ClusterActors.Store.Files;

namespace ClusterActors.Backup.LocalStores;

/// <summary>
/// Supervises the stores on this worker: its local store, adopted stores, stores in custody, and replicas. It tracks the other
/// workers and routes incoming links to their store. An unexpected failure of the local store stops the node, because
/// acknowledged writes are no longer guaranteed. It stashes messages until its event loop is ready, then becomes
/// <see cref="Running"/>.
/// </summary>
internal sealed class BackupActor : PartActor, IWithUnboundedStash
{
    private sealed record PrimaryEnded(string Origin) : INoSerializationVerificationNeeded;

    private sealed record ReplicaEnded(string Origin) : INoSerializationVerificationNeeded;

    private sealed record FeedEnded(string Origin, IActorRef Link) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>A store has been in custody until <c>backup.adoptAfter</c> has passed.</summary>
    private sealed record AdoptionDue(string Origin) : INoSerializationVerificationNeeded;

    private sealed record PublishCustody : INoSerializationVerificationNeeded;

    private sealed record RefreshPeers : INoSerializationVerificationNeeded;

    private const string OwnFolder = "origin";
    private const string AdoptedFolder = "adopted";
    private const string ReplicasFolder = "copies";
    private const string Failed = "the local store has failed; see the log";

    // Replicas serve no reads, so they need less memory.
    private const int ReplicaMemoryShare = 4;
    private const long MinMemory = 8 << 20;

    // In a larger fleet, all workers dialing without a pause would overrun a returning manager.
    private const int MaxEagerWorkers = 32;

    private static readonly TimeSpan PeerRefreshInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CustodyInterval = TimeSpan.FromMilliseconds(250);

    private readonly StoreOptions _options;
    private readonly BackupPeersFile _file;
    private readonly Dictionary<string, HeldStore> _stores = [];
    private readonly CustodyStores _custody;
    private KnownPeers _known = KnownPeers.None;
    private IActorRef? _watchdog;
    private long _ticket;

    public BackupActor(StoreOptions options)
    {
        _options = options;
        _file = new BackupPeersFile(options.Directory);
        _custody = new CustodyStores(options.Directory);
    }

    public IStash Stash { get; set; } = null!;

    private TimeSpan Now => _options.Clock.GetElapsedTime(0);

    public static Props Props(StoreOptions options) => Akka.Actor.Props.Create(() => new BackupActor(options));

    /// <summary>Checks that the process may read the stores that this actor opens when it starts.</summary>
    /// <exception cref="StartupException">It may not.</exception>
    public static void CheckAccess(string directory, bool isStandalone)
    {
        DirectoryPlace.CheckAccess(Path.Combine(directory, OwnFolder));
        string[] folders = isStandalone ? [] : [AdoptedFolder, ReplicasFolder];
        foreach (var store in folders.SelectMany(folder => NodeFolderAccess.CheckDirectory(Path.Combine(directory, folder))))
        {
            if (NodeFolder.IsNode(NodeFolder.NodeOf(Path.GetFileName(store))))
                DirectoryPlace.CheckAccess(store);
        }
    }

    // A failed primary may have acknowledged writes that it lacks. A replica acknowledges only what is on its disk, and
    // reopens when its primary reconnects.
    protected override SupervisorStrategy SupervisorStrategy() => new DutyStrategy(Decider.From(failure =>
    {
        if (failure.GetBaseException() is NewerFormatException newer)
            StopNode(newer.Message);
        return Directive.Stop;
    }));

    protected override void PreStart()
    {
        if (_options.Loop is { } loop)
            loop.NotifyWhenReady(Self);
        else
            Start();
    }

    protected override void OnReceive(object message)
    {
        if (message is not StoreLoopReady)
        {
            Stash.Stash();
            return;
        }

        try
        {
            Start();
        }
        catch (Exception failure)
        {
            // The supervisor would resume this actor with only some of its stores, and without the timer that finds their replicas.
            Log.Error(failure, "The local stores cannot be started. The server is stopping");
            StopNode($"the local stores in {_options.Directory} cannot be started: {failure.Message}");
        }

        Stash.UnstashAll();
    }

    private void Running(object message)
    {
        switch (message)
        {
            case SubscribeToStore:
                Held(_options.Node).Primary.Forward(message);
                _watchdog?.Forward(message);
                break;
            case WorkerCommands.Execute { Command: ServerCommand.Backup order } execute:
                Sender.Tell(new WorkerEvents.Executed(execute.Run, Execute(order)));
                break;
            case PeerLinkEvents.ServeAlone:
                Held(_options.Node).Primary.Tell(message);
                break;
            case PeerLinkEvents.Offered offered:
                HandleOffer(offered);
                break;
            case RefreshPeers:
                _options.Gateway.Tell(new GatewayCommands.AskWorkers(++_ticket, _options.Node));
                break;
            case GatewayEvents.WorkersAnswered answered when answered.Ticket == _ticket:
                HandleWorkers(answered);
                break;
            case PrimaryEvents.Promoted owned:
                Change(owned.Origin, held => held with { IsDemoted = false, IsOpen = true, IsUnconfirmed = true });

                // The primary cannot serve before it has replicas, so do not let it wait for the next peer list.
                SendPeers(owned.Origin);
                break;
            case LocalStoreStatus status:
                if (status.Serves && _stores.FirstOrDefault(store => store.Value.IsUnconfirmed && Sender.Equals(store.Value.Primary)).Key is { } confirmed)
                    Confirm(confirmed);
                break;
            case PrimaryEvents.Fenced fenced:
                Change(fenced.Origin, held => held with { IsDemoted = true });
                break;
            case PrimaryEvents.Closed closed:
                Change(closed.Origin, held => held with { IsOpen = false, IsUnconfirmed = false });
                break;
            case PrimaryEvents.SeedingEnded seeded:
                EndSeeding(seeded.Origin);
                break;
            case PrimaryEvents.Lost lost when lost.Origin == _options.Node:
                Change(lost.Origin, held => held with { IsDemoted = true });
                break;
            case PrimaryEvents.Lost lost:
                StopAdopted(lost.Origin, new StoreEnding());
                break;
            case BackupCommands.PrepareToStop hurry:
                PublishPeers(_known with { Leaving = hurry.Leaving });
                break;
            case PublishCustody:
                _custody.Publish(_options.Origins);
                if (_custody.IsEmpty)
                    Timers.Cancel(nameof(PublishCustody));
                break;
            case AdoptionDue due when _custody.Contains(due.Origin):
                Log.Warning("The worker of {Origin} has been gone for {Time}. Serving its data (backup.adoptAfter)", due.Origin, _options.AdoptAfter);
                _ = Execute(new ServerCommand.Backup(BackupOrder.Adopt, due.Origin, Force: false));
                break;
            case FeedEnded ended when Held(ended.Origin).Feed is { } feed && feed.Link.Equals(ended.Link):
                Change(ended.Origin, held => held with { Feed = feed with { EndedAt = Now } });
                break;
            case ReplicaEvents.Released released:
                Release(released.Origin);
                break;
            case ReplicaEvents.Orphaned lost:
                HandleOrphan(lost);
                break;
            case ReplicaEvents.Reclaimed reclaimed when Held(reclaimed.Origin).Primary is null:
                Adopt(reclaimed.Origin, new PrimaryCommands.TakeOver(IsForced: false));
                break;
            case ReplicaEnded ended:
                Forget(ended.Origin);
                break;
            case PrimaryEnded ended when ended.Origin == _options.Node:
                Log.Error("The local store has failed. The server is stopping");
                _options.Startup.StoreBroken(Failed);
                CoordinatedShutdown.Get(Context.System).Run(new StoreBrokenReason(Failed));
                break;
            case PrimaryEnded ended:
                HandleAdoptedEnded(ended.Origin);
                break;
            case GatewayEvents.WorkersUnavailable when _stores.Values.Any(held => held.Replica is not null) && _known.Live.Length <= MaxEagerWorkers:
                _options.Gateway.Tell(new GatewayCommands.RedialManagers());
                Timers.StartPeriodicTimer(nameof(RefreshPeers), new RefreshPeers(), _options.Rules.SurveyDelay / 4, PeerRefreshInterval);
                break;
            case GatewayEvents.WorkersAnswered or GatewayEvents.WorkersUnavailable or AdoptionDue or FeedEnded or ReplicaEvents.Reclaimed:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private HeldStore Held(string origin) => _stores.GetValueOrDefault(origin, HeldStore.None);

    private void Change(string origin, Func<HeldStore, HeldStore> change)
    {
        if (change(Held(origin)) is var held && held == HeldStore.None)
            _stores.Remove(origin);
        else
            _stores[origin] = held;
    }

    /// <summary>Stops the node because it cannot use its files, such as a replica that a newer version wrote. They stay untouched.</summary>
    private void StopNode(string reason)
    {
        _options.Startup.Failed(reason);
        CoordinatedShutdown.Get(Context.System).Run(new StoreBrokenReason(reason));
    }

    private void Start()
    {
        Become(Running);
        if (DiskWatchdogOptions.Of(_options) is { } watchdog)
            _watchdog = Context.StartVital(DiskWatchdogActor.Props(watchdog), "watchdog");
        StartPrimary(_options.Node, OwnFolder, _options.Stores.Own, _options.Startup);
        if (_options.Rules.IsStandalone)
            return;
        _known = _known.With([.. _file.Load()], isSettled: false, TimeSpan.Zero, Now);
        var adopted = NamesIn(AdoptedFolder).ToList();
        _custody.Load(adopted);
        foreach (var origin in adopted)
            Adopt(origin, null);
        foreach (var origin in NamesIn(ReplicasFolder))
            StartReplica(origin);
        PublishPeers(_known);
        Timers.StartPeriodicTimer(nameof(RefreshPeers), new RefreshPeers(), TimeSpan.Zero, PeerRefreshInterval);
    }

    private IEnumerable<string> NamesIn(string folder)
    {
        var directory = Path.Combine(_options.Directory, folder);
        if (!Directory.Exists(directory))
            return [];

        // Skip directories that were set aside or never completed.
        return Directory.GetDirectories(directory)
            .Select(path => NodeFolder.NodeOf(Path.GetFileName(path)))
            .Where(NodeFolder.IsNode)
            .Order(StringComparer.Ordinal);
    }

    private DirectoryPlace Disk(string folder, long memory) =>
        new(Path.Combine(_options.Directory, folder), _options.SegmentBytes, Math.Max(MinMemory, memory));

    private DirectoryPlace ReplicaDisk(string origin) =>
        Disk(Path.Combine(ReplicasFolder, NodeFolder.NameOf(origin)), _options.MemoryBytes / ReplicaMemoryShare);

    private void StartPrimary(string origin, string folder, OriginStore store, Startup? startup, PrimaryCommands.TakeOver? order = null)
    {
        var metrics = NodeMetrics.Of(Context.System);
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
                Rules = _custody.Contains(origin) ? CustodyStores.RulesOf(_options.Rules) : _options.Rules,
                Gateway = _options.Gateway,
                Store = store,
                Startup = startup,
                NewFleet = _options.NewFleet,
                Origins = _custody.Contains(origin) ? _custody.Status : _options.Origins,
                Order = order,
                Loop = loop,
                FreeBytes = _options.FreeBytes,
                Synced = duration => metrics.SyncDuration.Record(duration.TotalSeconds),
                Repaired = metrics.CountRepair,
                Time = _options.Time,
                Clock = _options.Clock,
            }).WithDispatcher(loop?.Dispatcher ?? PrimaryActor.Dispatcher),
            "origin-" + NodeFolder.NameOf(origin));
        Context.WatchWith(primary, new PrimaryEnded(origin));
        Change(origin, held => held with { Primary = primary });
        primary.Tell(new SubscribeToStore());
    }

    /// <summary>Opens or takes over another worker's store. Handlers cannot reach one that is in custody.</summary>
    private void Adopt(string origin, PrimaryCommands.TakeOver? order)
    {
        var isInCustody = _custody.Contains(origin);
        StartPrimary(origin, AdoptedPath(origin), isInCustody ? new OriginStore(_options.Clock) : _options.Stores.Adopt(origin), null, order);
        if (order is not null)
            Change(origin, held => held with { IsTakingOver = true });
        SendPeers(origin);
        if (!isInCustody)
            return;
        Timers.StartPeriodicTimer(nameof(PublishCustody), new PublishCustody(), CustodyInterval);
        if (_options.AdoptAfter - (Now - (Held(origin).Feed?.EndedAt ?? Now)) is { } left)
            Timers.StartSingleTimer(new AdoptionDue(origin), new AdoptionDue(origin), left > CustodyInterval ? left : CustodyInterval);
    }

    private static string AdoptedPath(string origin) => Path.Combine(AdoptedFolder, NodeFolder.NameOf(origin));

    /// <summary>The register names the primary here. Until then, a failed takeover would still have needed the replica.</summary>
    private void Confirm(string origin)
    {
        var wasTakingOver = Held(origin).IsTakingOver;
        Change(origin, held => held with { IsUnconfirmed = false, IsTakingOver = false });
        Release(origin);
        if (wasTakingOver)
            SendPeers(origin);
    }

    private void StopAdopted(string origin, StoreEnding ending)
    {
        Change(origin, held => held with { Ending = held.Ending ?? ending });
        _options.Stores.Remove(origin);
        Context.Stop(Held(origin).Primary);
    }

    private void HandleAdoptedEnded(string origin)
    {
        var ending = Held(origin).Ending;
        Change(origin, held => held.WithoutPrimary());
        _options.Stores.Remove(origin);
        _options.Origins.Remove(origin);
        EndSeeding(origin);
        if (ending is null)
        {
            Log.Error("The store of {Origin} has failed and is not served. Run 'backup adopt {Origin} --by NODE' to open it again", origin, origin);
            _options.Origins.Publish(new OriginView(origin, OriginState.Broken)
            {
                Why = $"the store has failed; see the log of {_options.Node}",
                IsInCustody = _custody.Contains(origin),
            });
            return;
        }

        if (ending.Deletes)
            DeleteRetired(origin);
        _custody.Remove(origin);
        if (ending.Restart is { } order)
            Adopt(origin, order);
    }

    private void DeleteRetired(string origin)
    {
        Log.Warning("Deleting the data of {Origin}, which was retired", origin);
        DirectoryMove.Remove(Path.Combine(_options.Directory, AdoptedPath(origin)));
        _options.Origins.Remove(origin);
        _custody.Remove(origin);
        Release(origin);
    }

    private IActorRef StartReplica(string origin)
    {
        var replica = Context.ActorOf(
            ReplicaActor.Props(new ReplicaOptions
            {
                Origin = origin,
                Node = _options.Node,
                Gateway = _options.Gateway,
                AdoptAfter = _options.AdoptAfter,
                Lease = _options.ReplicaLease,
                Local = (_options.Origins, _options.Time),
                Disk = ReplicaDisk(origin),
                Rules = _options.Rules,
                ReserveBytes = _options.ReserveBytes,
                FreeBytes = _options.FreeBytes,
                Clock = _options.Clock,
            }),
            "copy-" + NodeFolder.NameOf(origin));
        Change(origin, held => held with { Replica = replica });
        return Context.WatchWith(replica, new ReplicaEnded(origin));
    }

    /// <summary>Routes a link to its store. A replication link creates the replica if there is none.</summary>
    private void HandleOffer(PeerLinkEvents.Offered offered, bool maySeed = true)
    {
        var held = Held(offered.Origin);
        var (primary, replica) = (held.Primary, held.Replica);
        if (!NodeFolder.IsNode(offered.Origin))
            Refuse(FailureCode.BadRequest, $"origin must be a node id: {NodeFolder.Allowed}");
        else if (held.IsReleased)
            Refuse(FailureCode.Unreachable, "the previous replica is being deleted; try again in a moment");
        else if (offered.Use == StreamUse.Import)
            Context.ActorOf(ImportLinkActor.Props(offered, _options.Node, _options.Stores));
        else if (offered.Use == StreamUse.Read && IsOpening())
            Refuse(FailureCode.Unreachable, $"{_options.Node} is opening its store of {offered.Origin}; try again in a moment");
        else if (offered.Use == StreamUse.Read && (IsReadAtPrimary() ? primary : replica) is { } store)
            offered.Link.Tell(new PeerLinkCommands.Accept(store, _options.Node));
        else if (offered.Use == StreamUse.Read)
            Refuse(FailureCode.UnknownNode, $"{_options.Node} has no data of {offered.Origin}", _known.Remembered);
        else if (primary is not null && !held.IsDemoted)
            Refuse(FailureCode.Unreachable, $"{_options.Node} is the primary of {offered.Origin}, or was until now");
        else if (held.Seeding is not null)
            Refuse(FailureCode.Unreachable, "the replica is being created; try again in a moment");
        else if (maySeed && replica is null && primary is not null && held.IsOpen)
            BeginSeeding(primary, offered);
        else
            Follow(replica ?? StartReplica(offered.Origin));

        // A store that is being checked must not pass for lost. A takeover on this worker needs the replica.
        bool IsOpening() => offered.Node != _options.Node && held is { Primary: not null, IsOpen: false, IsDemoted: false, IsTakingOver: false };

        // A takeover needs the store that the register names.
        bool IsReadAtPrimary() => held.IsOpen && (replica is null || !held.IsUnconfirmed);

        void Follow(IActorRef follower)
        {
            if (offered.FoundedAt is { } foundedAt)
                follower.Tell(new ReplicaCommands.Founded(foundedAt));
            Context.WatchWith(offered.Link, new FeedEnded(offered.Origin, offered.Link));
            Change(offered.Origin, current => current with { Feed = new ReplicaFeed(offered.Link, offered.Node, null) });
            _options.Stores.Follow(offered.Origin, offered.Node);
            offered.Link.Tell(new PeerLinkCommands.Accept(follower, _options.Node));
        }

        void Refuse(string code, string msg, IReadOnlyList<string>? workers = null) =>
            offered.Link.Tell(new PeerLinkCommands.Refuse(code, msg) { Workers = workers });
    }

    private void BeginSeeding(IActorRef primary, PeerLinkEvents.Offered offered)
    {
        Change(offered.Origin, held => held with { Seeding = offered });
        primary.Tell(new PrimaryCommands.SeedReplica(ReplicaDisk(offered.Origin)));
    }

    private void EndSeeding(string origin)
    {
        if (Held(origin).Seeding is not { } offered)
            return;
        Change(origin, held => held with { Seeding = null });
        HandleOffer(offered, maySeed: false);
    }

    /// <summary>Starts a command of an operator or the leader. Its progress appears in the reports.</summary>
    private CommandOutcome Execute(ServerCommand.Backup order)
    {
        var origin = order.Origin ?? _options.Node;
        if (_options.Rules.IsStandalone)
            return new CommandOutcome.Refused(FailureCode.UnknownAction, "this server is standalone and has no replica to scrub, restore or adopt");
        if (OrderChecks.RefusalOf(order, origin, Held(origin), _options, _custody, _known) is { } reason)
            return new CommandOutcome.Refused(FailureCode.BadRequest, reason);
        try
        {
            Begin(order, origin);
            return new CommandOutcome.Done("", "begun");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return new CommandOutcome.Refused(FailureCode.Internal, $"the data directory cannot be changed: {failure.Message}");
        }
    }

    private void Begin(ServerCommand.Backup order, string origin)
    {
        var (primary, takeOver) = (Held(origin).Primary, new PrimaryCommands.TakeOver(order.Force));
        switch (order.What)
        {
            case BackupOrder.Scrub:
                primary.Tell(new PrimaryCommands.Scrub());
                break;
            case BackupOrder.Keep:
                _custody.Add(origin);
                Log.Warning("Taking the data of {Origin} into custody: this worker replicates it, but serves no clients", origin);
                Adopt(origin, new PrimaryCommands.TakeOver(IsForced: false));
                break;
            case BackupOrder.Discard when primary is null:
                DeleteRetired(origin);
                break;
            case BackupOrder.Discard:
                StopAdopted(origin, new StoreEnding(Deletes: true));
                break;
            case BackupOrder.Adopt when EarlierStore.IsReported(_options.Origins, origin):
                Held(origin).Replica.Tell(new ReplicaCommands.Reclaim());
                break;
            case var _ when primary is null:
                _custody.Remove(origin);
                Adopt(origin, takeOver);
                break;
            case var _ when _custody.Contains(origin):
                // The store reopens for handlers, with the configured rules.
                StopAdopted(origin, new StoreEnding(takeOver));
                break;
            default:
                Change(origin, held => held with { IsTakingOver = true });
                primary.Tell(takeOver);
                break;
        }
    }

    /// <summary>
    /// Adopts an origin whose primary has been away too long. If several replicas try, the last to request an ownership
    /// number wins.
    /// </summary>
    private void HandleOrphan(ReplicaEvents.Orphaned lost)
    {
        if (!_known.IsSettled || Held(lost.Origin).Primary is not null || _known.Live.Any(peer => peer.Node == lost.PrimaryNode))
            return;
        Log.Warning(
            "{Owner} has been unreachable for {Time}. Adopting the data of {Origin} (backup.adoptAfter)", lost.PrimaryNode, _options.AdoptAfter, lost.Origin);
        _custody.Remove(lost.Origin);
        Adopt(lost.Origin, new PrimaryCommands.TakeOver(IsForced: false));
    }

    private void HandleWorkers(GatewayEvents.WorkersAnswered answered)
    {
        var peers = BackupPeer.Of(answered);
        if (peers.Except(_known.Live).Any())
            Save(peers);
        PublishPeers(_known.With(peers, answered.Settled, _options.Rules.ReplaceAfter + PeerRefreshInterval, Now));
    }

    private void Save(ImmutableArray<BackupPeer> peers)
    {
        try
        {
            _file.Save(peers);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Log.Warning("Cannot save the addresses of the other workers for the next start: {Reason}", failure.Message);
        }
    }

    private void PublishPeers(KnownPeers known)
    {
        _known = known;
        foreach (var (origin, _) in _stores.Where(store => store.Value.Primary is not null))
            SendPeers(origin);
    }

    private void SendPeers(string origin) => Held(origin).Primary.Tell(_known.For(Held(origin).IsTakingOver));

    private void Release(string origin)
    {
        if (Held(origin).Replica is not { } replica)
            return;
        Change(origin, held => held with { IsReleased = true });
        Context.Stop(replica);
    }

    /// <summary>Handles a stopped replica, and deletes its files if it was released.</summary>
    private void Forget(string origin)
    {
        var isReleased = Held(origin).IsReleased;
        Change(origin, held => held.WithoutReplica());
        _options.Stores.Forget(origin);
        if (!isReleased)
            return;
        DirectoryMove.Remove(Path.Combine(_options.Directory, ReplicasFolder, NodeFolder.NameOf(origin)));
    }
}
