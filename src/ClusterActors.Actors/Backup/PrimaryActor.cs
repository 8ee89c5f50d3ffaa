using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Backup.Rules;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Logs;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Backup;

/// <summary>
/// The primary of an origin, and its only writer. It blocks on the disk, so it has its own thread or the reserved loop.
/// States: Opening (reads the disk), FailingOver (finds the primary and fetches the data), Serving (until it is replaced or
/// the store breaks), Idle (until an operator orders a takeover) and Broken (the server stops).
/// </summary>
internal sealed class PrimaryActor : UntypedActor, IWithTimers
{
    private sealed record Open : INoSerializationVerificationNeeded
    {
        public static Open Instance { get; } = new();
    }

    private sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static Tick Instance { get; } = new();
    }

    private sealed record LookAround : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static LookAround Instance { get; } = new();
    }

    /// <summary>The failover is slow, so log why this server has no clients.</summary>
    private sealed record NoteDelay : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static NoteDelay Instance { get; } = new();
    }

    /// <summary>The dispatcher that gives the actor its own thread.</summary>
    public const string Dispatcher = "cluster-actors.store-dispatcher";

    private static readonly TimeSpan TickEvery = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DelayNotedAfter = TimeSpan.FromSeconds(5);

    private readonly ILoggingAdapter _log = Context.GetPartLogger();
    private PrimaryPlan _plan;
    private PrimaryViews _views;
    private readonly List<IActorRef> _subscribers = [];
    private StoreDirectory _home;
    private ImmutableDictionary<string, BackupPeer> _peers = ImmutableDictionary<string, BackupPeer>.Empty;
    private Primary? _owned;
    private bool _hasReportedFence;
    private IActorRef _failover = ActorRefs.Nobody;
    private PrimaryEvents.Standing _standing = new(false, "this server is opening its store");

    public PrimaryActor(PrimaryPlan plan)
    {
        _plan = plan;
        _views = new PrimaryViews(plan);
        _home = new StoreDirectory(plan, _log);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(PrimaryPlan plan) => Akka.Actor.Props.Create(() => new PrimaryActor(plan)).WithDispatcher(Dispatcher);

    // A failed failover has written nothing that counts, so it can restart.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(Decider.From(Directive.Restart));

    protected override void PreStart() => Self.Tell(Open.Instance);

    protected override void PostStop()
    {
        _plan.Origins.Remove(_plan.Origin);
        _plan.Store.Close();
        _owned?.End(PrimaryWriting.Unknown);
        _home.Close();
    }

    protected override void OnReceive(object message)
    {
        if (message is Open)
            OpenStore();
        else
            TakeCommon(message);
    }

    private void FailingOver(object message)
    {
        switch (message)
        {
            case FailoverEvents.Progress progress:
                Refuse(
                    DataRefusal.NotReady($"this server is loading the data of {_plan.Origin}: {progress.What}"),
                    new OriginView(_plan.Origin, OriginState.Restoring) { Why = progress.What, Wanted = _plan.Rules.Copies, ProgressDone = progress.Entries });
                break;
            case NoteDelay:
                _log.Warning("{Reason}; it accepts no clients until then", _standing.Refusal);
                break;
            case PeerLinkEvents.ServeAlone:
                Try(ServeAlone);
                break;
            case FailoverEvents.Taken taken:
                _failover = ActorRefs.Nobody;
                Try(() => Own(_home.Place(taken), taken));
                break;
            case FailoverEvents.GivenUp given:
                _failover = ActorRefs.Nobody;
                GiveUp(given);
                break;
            default:
                if (message is BackupEvents.BackupPeersKnown)
                    _failover.Tell(message);
                TakeCommon(message);
                break;
        }
    }

    private void Serving(object message)
    {
        Try(() =>
        {
            switch (message)
            {
                case Tick:
                    _owned!.Tick();
                    break;
                case LookAround:
                    _owned!.Look();
                    _plan.Origins.Publish(_views.Of(_owned));
                    break;
                case PrimaryCommands.Scrub:
                    _owned!.Scrub();
                    _plan.Origins.Publish(_views.Of(_owned));
                    break;
                case PrimaryCommands.SeedReplica seed:
                    _owned!.SeedReplica(seed.Disk);
                    TakeCommon(message);
                    break;
                case PrimaryCommands.Break broken:
                    Break(broken.Reason);
                    return;
                case PeerLinkEvents.ServeAlone:
                    ServeAlone();
                    break;
                default:
                    if (!_owned!.TryTake(message) || message is BackupEvents.BackupPeersKnown)
                        TakeCommon(message);
                    break;
            }

            Follow();
        });
    }

    private void Idle(object message)
    {
        if (message is PrimaryCommands.TakeOver order)
            HandleTakeOver(order);
        else
            TakeCommon(message);
    }

    /// <summary>Handles the messages common to all states. This is also the whole of the Broken state.</summary>
    private void TakeCommon(object message)
    {
        switch (message)
        {
            case PrimaryCommands.TakeWrites:
                // Writes that were queued during a state change.
                _plan.Store.RefuseWrites(DataRefusal.Unavailable(_standing.Refusal ?? "this server is leaving"));
                break;
            case PrimaryCommands.Subscribe:
                _subscribers.Add(Sender);
                Sender.Tell(_standing);
                break;
            case PrimaryCommands.SeedReplica:
                Context.Parent.Tell(new PrimaryEvents.SeedingEnded(_plan.Origin));
                break;
            case BackupEvents.BackupPeersKnown known:
                _peers = _peers.SetItems(known.Peers.Select(peer => KeyValuePair.Create(peer.Node, peer)));
                break;
            case PeerLinkEvents.ServeAlone or FailoverEvents.Taken or FailoverEvents.GivenUp:
                // Already serving, broken, or switched to standalone mode.
                break;
            case Tick or LookAround or NoteDelay or PrimaryCommands.Scrub or PrimaryCommands.Break or PrimaryCommands.TakeOver or FailoverEvents.Progress or PeerLinkEvents.Ended or PeerLinkEvents.Failed or Gateway.GatewayEvents.RegisterAnswered:
                break;
            case PeerLinkEvents.Opened opened:
                opened.Link.Tell(new PeerLinkCommands.Close("this server does not have the data open now"));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void OpenStore()
    {
        Timers.StartPeriodicTimer(nameof(Tick), Tick.Instance, TickEvery);
        Timers.StartPeriodicTimer(nameof(LookAround), LookAround.Instance, LookEvery);
        try
        {
            _home.Open();
        }
        catch (StoreBrokenException broken)
        {
            _plan.Startup?.StoreBroken(broken.Message);
            StayClosed(broken.Message);
            return;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _plan.Startup?.Failed($"the store directory {_plan.Disk.Directory} (dataDirectory) cannot be used: {failure.Message}");
            StayClosed(failure.Message);
            return;
        }

        if (_home.IsOwned)
            Try(() => Own(_home.Disk, null));
        else
            HandleTakeOver(_plan.Order);
    }

    /// <summary>
    /// Serves the store in standalone mode, unless it has replicas or was fenced: then newer data may exist elsewhere.
    /// </summary>
    private void ServeAlone()
    {
        if (_plan.Rules.IsAlone || _owned is { Serves: true })
            return;
        if (_home.Disk?.File is { } file && (file.Promised > file.Term.Ownership || file.Set is { Copies.IsEmpty: false } || file.Next is { Copies.IsEmpty: false }))
        {
            _log.Warning("The managers of this server are CshBBrain (Java) servers, which cannot confirm a primary. The local store has replicas on other workers, so it is not served until a ClusterActors manager is available (clustersServer)");
            return;
        }

        _log.Info("The managers of this server are CshBBrain (Java) servers, so it serves its local store without replicas. Restart it once ClusterActors managers are available");
        Context.Stop(_failover);
        _failover = ActorRefs.Nobody;
        _owned?.End(PrimaryWriting.Unknown);
        _owned = null;
        _home.Close();
        _plan = _plan with { Rules = _plan.Rules with { IsAlone = true } };
        (_views, _home) = (new PrimaryViews(_plan), new StoreDirectory(_plan, _log));
        Become(OnReceive);
        OpenStore();
    }

    private void StayClosed(string reason)
    {
        _log.Error("The store in {Directory} cannot be opened: {Reason}", _plan.Disk.Directory, reason);
        Refuse(DataRefusal.NotReady($"the store of this server cannot be opened: {reason}"), new OriginView(_plan.Origin, OriginState.Broken) { Why = reason });
        Become(TakeCommon);
    }

    /// <summary>Starts a failover, which finds the primary and fetches the data if this worker is to take over.</summary>
    private void HandleTakeOver(PrimaryCommands.TakeOver? order)
    {
        _failover = Context.ActorOf(FailoverActor.Props(_plan, _home.Taker(order), _peers));
        Timers.StartSingleTimer(nameof(NoteDelay), NoteDelay.Instance, DelayNotedAfter);
        Become(FailingOver);
    }

    private void Own(PrimaryDisk disk, FailoverEvents.Taken? taken)
    {
        _owned = new Primary(_plan, disk, taken, _peers, Self, _log);
        _hasReportedFence = false;
        _plan.Store.Serve(_owned.Entries);
        Context.Parent.Tell(new PrimaryEvents.Owned(_plan.Origin));
        Become(Serving);
        Follow();
    }

    /// <summary>Publishes the current status, and changes state if the term has ended.</summary>
    private void Follow()
    {
        if (_owned is not { } owned)
            return;
        if (owned.State.IsFenced && !_hasReportedFence)
        {
            _hasReportedFence = true;
            Context.Parent.Tell(new PrimaryEvents.Fenced(_plan.Origin));
        }

        if (owned.Over is null)
        {
            if (Say(new PrimaryEvents.Standing(owned.Serves, owned.Refusal)))
                _plan.Origins.Publish(_views.Of(owned));
            return;
        }

        owned.End(PrimaryWriting.Unknown);
        _owned = null;
        Context.Parent.Tell(new PrimaryEvents.Closed(_plan.Origin));
        if (owned.Over is PrimaryEffect.End ended)
            LetGo(ended.Owner);
        else
            HandleTakeOver(new PrimaryCommands.TakeOver(IsForced: false));
    }

    /// <summary>Another worker is the primary. Sets aside records that may be unacknowledged, and deletes the rest.</summary>
    private void LetGo(Ownership owner)
    {
        _home.Clear();
        _log.Warning("The primary of {Origin} is now {Node}. Run 'backup restore {Origin}' to move the data back", _plan.Origin, owner.Owner.Node, _plan.Origin);
        Refuse(
            DataRefusal.NotOwner($"the primary of {_plan.Origin} is now {owner.Owner.Node}"),
            new OriginView(_plan.Origin, OriginState.Elsewhere) { Owner = owner.Owner.Node, Wanted = _plan.Rules.Copies },
            isSettled: true);
        Become(Idle);
        Context.Parent.Tell(new PrimaryEvents.Lost(_plan.Origin));
    }

    private void GiveUp(FailoverEvents.GivenUp given)
    {
        if (_home.Damage is { } damage)
        {
            Break($"{damage}. It cannot be restored: {given.Reason}");
            return;
        }

        _log.Warning("The data of {Origin} is not served here: {Reason}", _plan.Origin, given.Reason);
        if (given.Owner is { } owner && owner.Owner.Node != _plan.Node)
        {
            LetGo(owner);
            return;
        }

        Refuse(
            DataRefusal.NotReady($"the data of {_plan.Origin} is not served: {given.Reason}"),
            new OriginView(_plan.Origin, OriginState.Broken) { Why = given.Reason, Wanted = _plan.Rules.Copies },
            isSettled: true);
        Become(Idle);
    }

    private void Try(Action action)
    {
        try
        {
            action();
        }
        catch (Exception failure)
        {
            Break(failure.Message);
        }
    }

    private void Break(string reason)
    {
        _log.Error("The store in {Directory} is broken, so this server is stopping: {Reason}", _plan.Disk.Directory, reason);
        var refusal = DataRefusal.Unavailable($"the store of this server is broken: {reason}");
        _owned?.End(refusal);
        _owned = null;
        Become(TakeCommon);
        Refuse(refusal, new OriginView(_plan.Origin, OriginState.Broken) { Why = reason });
        _plan.Startup?.StoreBroken(reason);
        CoordinatedShutdown.Get(Context.System).Run(new StoreBrokenReason(reason));
    }

    private void Refuse(DataRefusal refusal, OriginView view, bool isSettled = false)
    {
        _plan.Store.Refuse(refusal);
        _plan.Origins.Publish(view);
        Say(new PrimaryEvents.Standing(false, refusal.Msg, isSettled));
    }

    private bool Say(PrimaryEvents.Standing standing)
    {
        if (standing == _standing)
            return false;
        _standing = standing;
        foreach (var subscriber in _subscribers)
            subscriber.Tell(standing);
        return true;
    }
}

/// <summary>Configures a <see cref="PrimaryActor"/>.</summary>
internal sealed record PrimaryPlan
{
    /// <summary>The origin: the node id of the worker that created the store.</summary>
    public required string Origin { get; init; }

    /// <summary>Node id of this worker.</summary>
    public required string Node { get; init; }

    /// <summary>The host that this worker advertises. Replicas on other hosts are preferred.</summary>
    public required string Host { get; init; }

    public required DiskPlan Disk { get; init; }

    /// <summary>Puts are rejected when fewer bytes are free on the disk.</summary>
    public required long ReserveBytes { get; init; }

    /// <summary>Maximum bytes of log to retain for an unreachable replica. A replica that lags more gets a snapshot.</summary>
    public required long KeepBytes { get; init; }

    /// <summary>Interval between scrubs; null to scrub only on command.</summary>
    public required TimeSpan? ScrubEvery { get; init; }

    public required BackupRules Rules { get; init; }

    /// <summary>Connects to other workers and the leader. Not set on a standalone server.</summary>
    public IActorRef Gateway { get; init; } = ActorRefs.Nobody;

    /// <summary>The store that handlers use.</summary>
    public required OriginStore Store { get; init; }

    /// <summary>Receives the status of the origin.</summary>
    public required OriginStatusTable Origins { get; init; }

    /// <summary>The event loop that runs the primary and its replica links; null for a dedicated thread.</summary>
    public IStoreLoop? Loop { get; init; }

    /// <summary>The command that started an adoption; null for the local store or one that was adopted earlier.</summary>
    public PrimaryCommands.TakeOver? Order { get; init; }

    /// <summary>Notified when the store prevents the server from starting; null if the server can start without it.</summary>
    public Startup? Startup { get; init; }

    /// <summary>Returns the free bytes on the disk of a directory.</summary>
    public required Func<string, long> FreeBytes { get; init; }

    /// <summary>Receives the sync duration of each batch.</summary>
    public Action<TimeSpan> Synced { get; init; } = static _ => { };

    /// <summary>Wall clock, for the expiry of entries that an earlier primary wrote.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Monotonic clock for leases and lifetimes. It counts through suspend.</summary>
    public required TimeProvider Clock { get; init; }
}

/// <summary>Commands for a <see cref="PrimaryActor"/>.</summary>
internal static class PrimaryCommands
{
    /// <summary>Writes are queued in the <see cref="OriginStore"/>.</summary>
    public sealed record TakeWrites : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static TakeWrites Instance { get; } = new();
    }

    /// <summary>A read found corrupt data.</summary>
    public sealed record Break(string Reason) : INoSerializationVerificationNeeded;

    /// <summary>Compares the entries with the replicas.</summary>
    public sealed record Scrub : INoSerializationVerificationNeeded
    {
        public static Scrub Instance { get; } = new();
    }

    /// <summary>An operator's command to take over the origin from its replicas or its current primary.</summary>
    /// <param name="IsForced">Whether to proceed even if acknowledged writes may be lost.</param>
    public sealed record TakeOver(bool IsForced) : INoSerializationVerificationNeeded;

    /// <summary>Creates a replica from the store of a fenced primary. Always answered with <see cref="PrimaryEvents.SeedingEnded"/>.</summary>
    /// <param name="Disk">Where the replica is stored.</param>
    public sealed record SeedReplica(DiskPlan Disk) : INoSerializationVerificationNeeded;

    /// <summary>Sends the sender a <see cref="PrimaryEvents.Standing"/> now and after every change.</summary>
    public sealed record Subscribe : INoSerializationVerificationNeeded
    {
        public static Subscribe Instance { get; } = new();
    }
}

/// <summary>Events from a <see cref="PrimaryActor"/>.</summary>
internal static class PrimaryEvents
{
    /// <summary>The status of the store.</summary>
    /// <param name="Serves">Whether entries can be read.</param>
    /// <param name="Refusal">Why writes are rejected; <see langword="null"/> while they are accepted.</param>
    /// <param name="IsSettled">Whether the store stays unavailable until an operator acts, for example because it has
    /// moved.</param>
    public sealed record Standing(bool Serves, string? Refusal, bool IsSettled = false) : INoSerializationVerificationNeeded;

    /// <summary>This worker has become the primary of an origin.</summary>
    public sealed record Owned(string Origin) : INoSerializationVerificationNeeded;

    /// <summary>Another worker is taking over. This primary commits nothing more in its term.</summary>
    public sealed record Fenced(string Origin) : INoSerializationVerificationNeeded;

    /// <summary>The primary's term has ended, and other workers can no longer read its store.</summary>
    public sealed record Closed(string Origin) : INoSerializationVerificationNeeded;

    /// <summary>The replica can be opened. It starts empty if it could not be seeded.</summary>
    public sealed record SeedingEnded(string Origin) : INoSerializationVerificationNeeded;

    /// <summary>This worker is no longer the primary of an origin, and has deleted its store.</summary>
    public sealed record Lost(string Origin) : INoSerializationVerificationNeeded;
}
