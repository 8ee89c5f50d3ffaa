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
/// Owns an origin: the only one that writes it. It has a thread of its own, since it waits for the disk. States: Opening (left when it is known what is on the
/// disk), FailingOver (this worker finds out whether the data is its own, and fetches it; left when that is done or cannot be), Serving (left when somebody else
/// owns the data, or the store breaks), Idle (nothing is served; left when an operator orders the data here) and Broken (the server ends).
/// </summary>
internal sealed class PrimaryActor : UntypedActor, IWithTimers
{
    private sealed record Open : INoSerializationVerificationNeeded
    {
        public static Open Instance { get; } = new();
    }

    /// <summary>Copies are looked after.</summary>
    private sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static Tick Instance { get; } = new();
    }

    private sealed record LookAround : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static LookAround Instance { get; } = new();
    }

    /// <summary>It takes long to get the data: whoever reads the log learns why this server has no clients.</summary>
    private sealed record NoteDelay : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static NoteDelay Instance { get; } = new();
    }

    /// <summary>Gives it a thread of its own.</summary>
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
    private PrimaryEvents.Standing _standing = new(false, "this server opens its store");

    public PrimaryActor(PrimaryPlan plan)
    {
        _plan = plan;
        _views = new PrimaryViews(plan);
        _home = new StoreDirectory(plan, _log);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(PrimaryPlan plan) => Akka.Actor.Props.Create(() => new PrimaryActor(plan)).WithDispatcher(Dispatcher);

    // A failover that fails has written nothing that counts: it begins again.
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
                    DataRefusal.NotReady($"this server gets the data of {_plan.Origin}: it {progress.What}"),
                    new OriginView(_plan.Origin, OriginState.Restoring) { Why = $"it {progress.What}", Wanted = _plan.Rules.Copies, ProgressDone = progress.Entries });
                break;
            case NoteDelay:
                _log.Warning("{Reason}; it takes no clients before that", _standing.Refusal);
                break;
            case BackupCommands.ServeAlone:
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
                case BackupCommands.ServeAlone:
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

    /// <summary>What may come in every state and is answered in the same way; the whole of the state Broken.</summary>
    private void TakeCommon(object message)
    {
        switch (message)
        {
            case PrimaryCommands.TakeWrites:
                // What came in the moment in which the state changed.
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
            case BackupCommands.ServeAlone or FailoverEvents.Taken or FailoverEvents.GivenUp:
                // It serves already, is broken, or has been told that nobody is to be asked.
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
            _plan.Startup?.Failed($"{_plan.Disk.Directory}, where the business data is kept (dataDirectory), cannot be used: {failure.Message}");
            StayClosed(failure.Message);
            return;
        }

        if (_home.IsOwned)
            Try(() => Own(_home.Disk, null));
        else
            HandleTakeOver(_plan.Order);
    }

    /// <summary>Serves what is here without asking anybody, like a lone server. Data that ever had copies, or another owner, may be newer somewhere else.</summary>
    private void ServeAlone()
    {
        if (_plan.Rules.IsAlone || _owned is { Serves: true })
            return;
        if (_home.Disk?.File is { } file && (file.Promised > file.Term.Ownership || file.Set is { Copies.IsEmpty: false } || file.Next is { Copies.IsEmpty: false }))
        {
            _log.Warning("The managers of this server are existing CshBBrain (Java) servers, which cannot say who owns its data; it has copies on other workers, so it is not served before a manager of ours is there (clustersServer)");
            return;
        }

        _log.Info("The managers of this server are existing CshBBrain (Java) servers: it serves its own data, without copies. Once there are managers of ours, restart it");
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

    /// <summary>Finds out who owns the data, and gets it here if this worker is to own it.</summary>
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

    /// <summary>Says how the store is now, and goes on if this owner is over.</summary>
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

    /// <summary>Somebody else owns the data: what was never acknowledged is set aside, and the rest is where it belongs.</summary>
    private void LetGo(Ownership owner)
    {
        _home.Clear();
        _log.Warning("The data of {Origin} is owned by {Node} now; 'backup restore {Origin}' brings it back", _plan.Origin, owner.Owner.Node, _plan.Origin);
        Refuse(
            DataRefusal.NotOwner($"the data of {_plan.Origin} is owned by {owner.Owner.Node} now"),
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
        _log.Error("The store in {Directory} is broken, this server stops: {Reason}", _plan.Disk.Directory, reason);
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

/// <summary>What the owner of an origin is made of.</summary>
internal sealed record PrimaryPlan
{
    /// <summary>The origin: the node id of the worker at which the data began.</summary>
    public required string Origin { get; init; }

    /// <summary>Node id of this worker.</summary>
    public required string Node { get; init; }

    /// <summary>Host of this worker, as others are told it: copies are better on other ones.</summary>
    public required string Host { get; init; }

    /// <summary>Where everything is kept.</summary>
    public required DiskPlan Disk { get; init; }

    /// <summary>Free bytes on the disk below which no write is taken.</summary>
    public required long ReserveBytes { get; init; }

    /// <summary>Bytes of log that are kept at most for a copy that is away; one that lacks more gets all entries.</summary>
    public required long KeepBytes { get; init; }

    /// <summary>Time between two comparisons of the data with its copies; null: only on command.</summary>
    public required TimeSpan? ScrubEvery { get; init; }

    /// <summary>How the data is backed up.</summary>
    public required BackupRules Rules { get; init; }

    /// <summary>The way to other workers and to the holder of management authority; nobody at a lone server.</summary>
    public IActorRef Gateway { get; init; } = ActorRefs.Nobody;

    /// <summary>Where business code reads.</summary>
    public required OriginStore Store { get; init; }

    /// <summary>Where to say how the data stands.</summary>
    public required OriginStatusTable Origins { get; init; }

    /// <summary>Where it runs, and with it its links to copies; null: on a thread of its own.</summary>
    public IStoreLoop? Loop { get; init; }

    /// <summary>Whether an operator ordered the data here; null: it is this worker's own, or was here before.</summary>
    public PrimaryCommands.TakeOver? Order { get; init; }

    /// <summary>Hears when this server cannot start because of its store; null where it starts without.</summary>
    public Startup? Startup { get; init; }

    /// <summary>Tells how many bytes are free on the disk of a directory.</summary>
    public required Func<string, long> FreeBytes { get; init; }

    /// <summary>Hears how long the disk took for each group of writes.</summary>
    public Action<TimeSpan> Synced { get; init; } = static _ => { };

    /// <summary>Clock of the day, by which entries expire for those who did not write them.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Clock of leases and lives: it does not jump, and counts through suspend.</summary>
    public required TimeProvider Clock { get; init; }
}

/// <summary>What the owner of business data is told to do.</summary>
internal static class PrimaryCommands
{
    /// <summary>Writes wait in the <see cref="OriginStore"/>.</summary>
    public sealed record TakeWrites : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>The only one.</summary>
        public static TakeWrites Instance { get; } = new();
    }

    /// <summary>The store was found to be damaged while it was read.</summary>
    /// <param name="Reason">Where, and what is wrong.</param>
    public sealed record Break(string Reason) : INoSerializationVerificationNeeded;

    /// <summary>Compare the data with its copies.</summary>
    public sealed record Scrub : INoSerializationVerificationNeeded
    {
        /// <summary>The only one.</summary>
        public static Scrub Instance { get; } = new();
    }

    /// <summary>Take the data over, from its copies or from whoever owns it, because an operator says so.</summary>
    /// <param name="IsForced">Whether also if something that was acknowledged may get lost.</param>
    public sealed record TakeOver(bool IsForced) : INoSerializationVerificationNeeded;

    /// <summary>Creates a replica from the store of a fenced primary. Always answered with <see cref="PrimaryEvents.SeedingEnded"/>.</summary>
    /// <param name="Disk">Where the replica is stored.</param>
    public sealed record SeedReplica(DiskPlan Disk) : INoSerializationVerificationNeeded;

    /// <summary>Tell the sender how the store is, now and whenever that changes: <see cref="PrimaryEvents.Standing"/>.</summary>
    public sealed record Subscribe : INoSerializationVerificationNeeded
    {
        /// <summary>The only one.</summary>
        public static Subscribe Instance { get; } = new();
    }
}

/// <summary>What the owner of business data tells.</summary>
internal static class PrimaryEvents
{
    /// <summary>How the store is.</summary>
    /// <param name="Serves">Whether entries can be read.</param>
    /// <param name="Refusal">Why nothing is written; <see langword="null"/> while writes are taken.</param>
    /// <param name="IsSettled">Whether nothing is served until an operator says so: the data is somewhere else, or only he can tell what is to be done.</param>
    public sealed record Standing(bool Serves, string? Refusal, bool IsSettled = false) : INoSerializationVerificationNeeded;

    /// <summary>This worker owns the data of an origin from now on.</summary>
    /// <param name="Origin">Which one.</param>
    public sealed record Owned(string Origin) : INoSerializationVerificationNeeded;

    /// <summary>Another worker is taking over. This primary commits nothing more in its term.</summary>
    /// <param name="Origin">The origin.</param>
    public sealed record Fenced(string Origin) : INoSerializationVerificationNeeded;

    /// <summary>The primary's term has ended, and other workers can no longer read its store.</summary>
    /// <param name="Origin">The origin.</param>
    public sealed record Closed(string Origin) : INoSerializationVerificationNeeded;

    /// <summary>The replica can be opened. It starts empty if it could not be seeded.</summary>
    /// <param name="Origin">The origin.</param>
    public sealed record SeedingEnded(string Origin) : INoSerializationVerificationNeeded;

    /// <summary>This worker does not own the data of an origin any more, and has nothing of it left.</summary>
    /// <param name="Origin">Which one.</param>
    public sealed record Lost(string Origin) : INoSerializationVerificationNeeded;
}
