using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Actors.Data;
using ClusterActors.Core;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Engine;
using ClusterActors.Replication.Failover;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Writes;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Primaries;

/// <summary>
/// The primary of an origin, and its only writer. It blocks on the disk, so it has its own thread or the reserved loop.
/// States: Opening (reads the disk), FailingOver (checks the store, or finds the primary and fetches the data), Serving (until
/// it is replaced or the store breaks), Idle (until an operator orders a takeover) and Broken (the server stops).
/// </summary>
internal sealed class PrimaryActor : PartActor
{
    private sealed record Open : INoSerializationVerificationNeeded;

    /// <summary>The timer that runs while the primary is not at rest.</summary>
    private sealed record TickDue : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The failover is slow, so log why this server has no clients.</summary>
    private sealed record LogSlowStart : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The dispatcher that gives the actor its own thread.</summary>
    public const string Dispatcher = "cluster-actors.store-dispatcher";

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan SlowStartThreshold = TimeSpan.FromSeconds(5);

    private PrimaryOptions _options;
    private PrimaryViews _views;
    private readonly List<IActorRef> _subscribers = [];
    private StoreDirectory _directory;
    private ImmutableDictionary<string, BackupPeer> _peers = ImmutableDictionary<string, BackupPeer>.Empty;
    private BackupEvents.BackupPeersKnown? _placement;
    private Primary? _primary;
    private ReplicaSet? _reportedSet;
    private bool _hasReportedFence;
    private bool _isTicking;
    private IActorRef _failover = ActorRefs.Nobody;

    // An order to take the worker's own store back, which arrived before this actor knew that the store has moved.
    private PrimaryCommands.TakeOver? _earlyOrder;
    private LocalStoreStatus _status = new(false, "this server is opening its store");

    public PrimaryActor(PrimaryOptions options)
    {
        _options = options;
        _views = new PrimaryViews(options);
        _directory = new StoreDirectory(options, Log);
    }

    public static Props Props(PrimaryOptions options) => Akka.Actor.Props.Create(() => new PrimaryActor(options)).WithDispatcher(Dispatcher);

    // A failed failover has written nothing that counts, so it can restart.
    protected override SupervisorStrategy SupervisorStrategy() => new DutyStrategy(Directive.Restart);

    protected override void PreStart() => Self.Tell(new Open());

    protected override void PostStop()
    {
        _options.Origins.Remove(_options.Origin);
        _options.Disk.StopTicks(Self);
        if (_options.Rules.IsPlaced)
            EndWatches();
        else
            _options.Store.Close();
        _primary?.End(PrimaryWriter.NotWritten);
        _directory.Close();
    }

    protected override void OnReceive(object message)
    {
        if (message is Open)
            OpenStore();
        else
            HandleCommon(message);
    }

    private void FailingOver(object message)
    {
        switch (message)
        {
            case PrimaryCommands.TakeOver { IsForced: true } order:
                _failover.Tell(order);
                break;
            case FailoverEvents.Progress progress:
                Refuse(
                    DataRefusal.NotReady($"this server is loading the data of {_options.Origin}: {progress.Description}"),
                    new OriginView(_options.Origin, OriginState.Restoring)
                    {
                        Why = progress.Description,
                        Wanted = _options.Rules.Replicas,
                        ProgressDone = progress.Entries,
                    },
                    progress.IsSettled);
                break;
            case LogSlowStart when _options.Rules.IsPlaced:
                Log.Info("The takeover is still running: {Reason}", _status.Refusal);
                break;
            case LogSlowStart:
                Log.Warning("{Reason}; it accepts no clients until then", _status.Refusal);
                break;
            case PeerLinkEvents.ServeAlone:
                Try(ServeAlone);
                break;
            case FailoverEvents.Succeeded succeeded:
                _failover = ActorRefs.Nobody;
                Try(() => BecomePrimary(_directory.Place(succeeded), succeeded));
                break;
            case FailoverEvents.Failed failed:
                _failover = ActorRefs.Nobody;
                Try(() => GiveUp(failed));
                break;
            default:
                if (message is BackupEvents.BackupPeersKnown)
                    _failover.Tell(message);
                HandleCommon(message);
                break;
        }
    }

    private void Serving(object message) => Try(static step => step.Actor.Serve(step.Message), (Actor: this, Message: message));

    private void Serve(object message)
    {
        switch (message)
        {
            case TickDue or PrimaryCommands.Tick:
                _isTicking &= message is not TickDue;
                _primary!.Tick();
                break;
            case StoreTicks.Beat:
                _primary!.Beat();
                break;
            case StoreTicks.Maintain:
                _primary!.RunMaintenance();
                _options.Origins.Publish(_views.Of(_primary));
                break;
            case PrimaryCommands.Scrub:
                _primary!.Scrub();
                _options.Origins.Publish(_views.Of(_primary));
                break;
            case PrimaryCommands.SeedReplica seed:
                _primary!.SeedReplica(seed.Disk);
                HandleCommon(message);
                break;
            case PrimaryCommands.Break broken:
                HandleDamage(broken.Reason);
                return;
            case PeerLinkEvents.ServeAlone:
                ServeAlone();
                break;
            default:
                if (!_primary!.TryHandle(message) || message is BackupEvents.BackupPeersKnown)
                    HandleCommon(message);
                break;
        }

        UpdateState();
    }

    private void Idle(object message)
    {
        if (message is PrimaryCommands.TakeOver order)
            HandleTakeOver(order);
        else if (message is PrimaryEvents.Replaced stored)
            Try(() => Yield(stored.By));
        else
            HandleCommon(message);
    }

    /// <summary>Handles the messages common to all states. This is also the whole of the Broken state.</summary>
    private void HandleCommon(object message)
    {
        switch (message)
        {
            case PrimaryCommands.WritesQueued:
                // Writes that were queued during a state change.
                _options.Store.RefuseWrites(DataRefusal.Unavailable(_status.Refusal ?? "this server is leaving"));
                break;
            case SubscribeToStore:
                _subscribers.Add(Sender);
                Sender.Tell(_status);
                break;
            case PrimaryCommands.SeedReplica:
                Context.Parent.Tell(new PrimaryEvents.SeedingEnded(_options.Origin));
                break;
            case PrimaryCommands.Demote:
                Try(Demote);
                break;
            case TickDue:
                _isTicking = false;
                break;
            case PrimaryCommands.Tick or PrimaryCommands.Synced or StoreTicks.Beat or StoreTicks.Maintain:
                break;
            case BackupEvents.BackupPeersKnown known:
                _peers = _peers.SetItems(known.Peers.Select(peer => KeyValuePair.Create(peer.Node, peer)));
                _placement = known.Holders is null ? null : known;
                break;
            case PeerLinkEvents.ServeAlone or FailoverEvents.Succeeded or FailoverEvents.Failed:
                // Already serving, broken, demoted, or switched to standalone mode.
                (message as FailoverEvents.Succeeded)?.Fetched?.Dispose();
                break;
            case PeerLinkEvents.Came late:
                late.Taken();
                break;
            case PrimaryCommands.TakeOver order when _options.Origin == _options.Node && _primary is not { State.IsFenced: false }:
                _earlyOrder = order;
                break;
            case LogSlowStart or PrimaryCommands.Scrub or PrimaryCommands.Break or PrimaryCommands.TakeOver
                or FailoverEvents.Progress or PeerLinkEvents.Ended or PeerLinkEvents.Failed or GatewayEvents.RegisterAnswered:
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
        _options.Disk.StartTicks(Self, Timers, _options.Rules.HeartbeatInterval);
        try
        {
            _directory.Open();
        }
        catch (StoreBrokenException broken)
        {
            _options.Startup?.StoreBroken(broken.Message);
            StayClosed(broken.Message);
            return;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _options.Startup?.Failed($"the store directory {_options.Disk.Directory} (dataDirectory) cannot be used: {failure.Message}");
            StayClosed(failure.Message);
            return;
        }

        if (_options.Rules.IsStandalone)
            Try(() => BecomePrimary(_directory.Disk!, null));
        else
            HandleTakeOver(_options.Order);
    }

    /// <summary>
    /// Serves the store in standalone mode, unless it has replicas or was fenced: then newer data may exist elsewhere.
    /// </summary>
    private void ServeAlone()
    {
        if (_options.Rules.IsStandalone || _primary is { Serves: true })
            return;
        if (_directory.Disk?.File is { } file
            && (file.Promised > file.Term.Ownership || file.Set is { Replicas.IsEmpty: false } || file.Next is { Replicas.IsEmpty: false }))
        {
            Log.Warning(
                "The managers of this server are CshBBrain (Java) servers, which cannot confirm a primary. "
                    + "The local store has replicas on other workers, so it is not served until a ClusterActors manager is available (clustersServer)");
            return;
        }

        Log.Info(
            "The managers of this server are CshBBrain (Java) servers, so it serves its local store without replicas. "
                + "Restart it once ClusterActors managers are available");
        Context.Stop(_failover);
        _failover = ActorRefs.Nobody;
        _primary?.End(PrimaryWriter.NotWritten);
        _primary = null;
        _directory.Close();
        _options = _options with { Rules = _options.Rules with { IsStandalone = true } };
        _views = new PrimaryViews(_options);
        _directory = new StoreDirectory(_options, Log);
        Become(OnReceive);
        OpenStore();
    }

    private void StayClosed(string reason)
    {
        Log.Error("The store in {Directory} cannot be opened: {Reason}", _options.Disk.Directory, reason);
        Refuse(
            DataRefusal.NotReady($"the store of this server cannot be opened: {reason}"), new OriginView(_options.Origin, OriginState.Broken) { Why = reason });
        Become(HandleCommon);
    }

    /// <summary>Starts a failover, which finds the primary and fetches the data if this worker is to take over.</summary>
    private void HandleTakeOver(PrimaryCommands.TakeOver? order, PrimaryState? ended = null)
    {
        _failover = Context.ActorOf(FailoverActor.Props(_options, _directory.CreateFailoverState(order, ended), _peers));
        Timers.StartSingleTimer(nameof(LogSlowStart), new LogSlowStart(), SlowStartThreshold);
        Become(FailingOver);
    }

    private void BecomePrimary(StoreDisk disk, FailoverEvents.Succeeded? succeeded)
    {
        _primary = new Primary(_options, disk, succeeded, _peers, Self, Log);
        _hasReportedFence = false;
        _earlyOrder = null;
        _reportedSet = null;
        if (_placement is not null)
            _primary.TryHandle(_placement);
        _options.Store.Serve(_primary.Entries, Self);
        Context.Parent.Tell(new PrimaryEvents.Promoted(_options.Origin));
        Become(Serving);
        UpdateState();
    }

    /// <summary>Publishes the current status, and changes state if the term has ended.</summary>
    private void UpdateState()
    {
        if (_primary is not { } primary)
            return;
        if (primary.State.IsFenced && !_hasReportedFence)
        {
            _hasReportedFence = true;
            EndWatches();
            Context.Parent.Tell(new PrimaryEvents.Fenced(_options.Origin));
        }

        if (primary.EndReason is null)
        {
            if (PublishStatus(new LocalStoreStatus(primary.Serves, primary.Refusal) { IsFull = primary.IsFull }))
                _options.Origins.Publish(_views.Of(primary));
            ReportSet(primary);
            TickUnlessAtRest(primary);
            return;
        }

        EndWatches();
        primary.End(PrimaryWriter.NotWritten);
        _primary = null;
        Context.Parent.Tell(new PrimaryEvents.Closed(_options.Origin));
        if (primary.EndReason is PrimaryEffect.End ended)
            StepDown(ended.Primary);
        else
            HandleTakeOver(_options.Rules.IsPlaced ? null : new PrimaryCommands.TakeOver(IsForced: false), primary.State);
    }

    private void TickUnlessAtRest(Primary primary)
    {
        if (_isTicking || primary.IsAtRest)
            return;
        _isTicking = true;
        Timers.StartSingleTimer(nameof(TickDue), new TickDue(), TickInterval);
    }

    /// <summary>Another worker replicates this partition to here. A store that will not serve continues as its replica (rule B16).</summary>
    private void Demote()
    {
        if (_directory.Disk is { File.MayBecomeReplica: true } && _primary is not { State.IsSuperseded: false } && _options.ReplicaPlace is { Exists: false })
        {
            EndWatches();
            _primary?.End(PrimaryWriter.NotWritten);
            Context.Stop(_failover);
            _primary = null;
            _failover = ActorRefs.Nobody;
            Become(HandleCommon);
            _directory.TryDemote();
            Log.Info("This worker is no longer the primary of {Origin}, and continues as a replica", _options.Origin);
            Context.Parent.Tell(new PrimaryEvents.Lost(_options.Origin));
        }

        // The failover may have promoted the replica, and not have said so yet.
        var isPromoted = _directory is { Disk: null, Damage: null } && _options.Disk is EnginePlace { Exists: true };
        Context.Parent.Tell(new PrimaryEvents.DemotionEnded(_options.Origin, isPromoted || _primary is { State.IsSuperseded: false }));
    }

    private void ReportSet(Primary primary)
    {
        if (!_options.Rules.IsPlaced || primary.State is not { Set: { } set } state || ReferenceEquals(set, _reportedSet))
            return;
        _reportedSet = set;
        _options.Origins.Publish(_views.Of(primary));
        Context.Parent.Tell(new PrimaryEvents.Registered(_options.Origin, new Ownership(state.Term.Ownership, state.Self, set)));
    }

    /// <summary>The watchers of a partition must learn of every end of a term, because the next one may commit records unseen.</summary>
    private void EndWatches()
    {
        if (_options.Rules.IsPlaced)
            _options.Store.Refuse(DataRefusal.NotOwner($"{_options.Node} is no longer the primary of {_options.Origin}"));
    }

    /// <summary>Another worker is the primary. A partition keeps its store until this worker has stored that fact (B14).</summary>
    private void StepDown(Ownership ownership)
    {
        var order = _earlyOrder ?? (ownership.IsReclaimed && ownership.Primary.Node == _options.Node ? new PrimaryCommands.TakeOver(IsForced: false) : null);
        _earlyOrder = null;
        if (_options.Origin != _options.Node || order is not null)
            Log.Info("The primary of {Origin} is now {Node}", _options.Origin, ownership.Primary.Node);
        else
            Log.Warning(
                "The primary of {Origin} is now {Node}. Run 'backup restore {Origin}' to move the data back",
                _options.Origin, ownership.Primary.Node, _options.Origin);
        Refuse(
            DataRefusal.NotOwner($"the primary of {_options.Origin} is now {ownership.Primary.Node}"),
            new OriginView(_options.Origin, OriginState.Elsewhere) { Owner = ownership.Primary.Node, Wanted = _options.Rules.Replicas },
            isSettled: true);
        Become(Idle);
        if (_options.Rules.IsPlaced)
            Context.Parent.Tell(new PrimaryEvents.Replaced(_options.Origin, ownership));
        else
            Yield(ownership);
        if (order is not null)
            HandleTakeOver(order);
    }

    /// <summary>Sets aside records that may be unacknowledged, and deletes the rest.</summary>
    private void Yield(Ownership ownership)
    {
        _directory.YieldTo(ownership);
        Context.Parent.Tell(new PrimaryEvents.Lost(_options.Origin));
    }

    private void GiveUp(FailoverEvents.Failed failed)
    {
        if (failed.Primary is { } ownership && (ownership.Primary.Node != _options.Node || (ownership.IsReclaimed && _directory.Disk is not null)))
        {
            Log.Info("The data of {Origin} is not served here: {Reason}", _options.Origin, failed.Reason);
            StepDown(ownership);
            return;
        }

        _earlyOrder = null;
        var reason = _directory.Damage is { } damage ? $"{damage}. It cannot be restored: {failed.Reason}" : failed.Reason;
        if (_directory.Damage is not null && !_options.Rules.IsPlaced)
        {
            Break(reason);
            return;
        }

        Log.Error("The data of {Origin} is not served: {Reason}", _options.Origin, reason);
        Refuse(
            DataRefusal.NotReady($"the data of {_options.Origin} is not served: {reason}"),
            new OriginView(_options.Origin, OriginState.Broken) { Why = reason, Wanted = _options.Rules.Replicas },
            isSettled: true);
        Become(Idle);
    }

    private void Try(Action action) => Try(static run => run(), action);

    private void Try<T>(Action<T> action, T argument)
    {
        try
        {
            action(argument);
        }
        catch (Exception damage) when (damage is EntriesDamagedException or LogDamagedException && _primary is not null)
        {
            HandleDamage(damage.Message);
        }
        catch (Exception failure)
        {
            Break(failure.Message);
        }
    }

    /// <summary>A damaged partition is restored from its replicas, and the others keep serving. A damaged local store stops the server.</summary>
    private void HandleDamage(string reason)
    {
        if (!_options.Rules.IsPlaced || _options.Rules.IsStandalone)
        {
            Break(reason);
            return;
        }

        Log.Error("The store in {Directory} is damaged and will be restored from a replica if there is one: {Reason}", _options.Disk.Directory, reason);
        EndWatches();
        _primary!.End(PrimaryWriter.NotWritten);
        _primary = null;
        _directory.MarkDamaged(reason);
        Context.Parent.Tell(new PrimaryEvents.Closed(_options.Origin));
        HandleTakeOver(null);
    }

    private void Break(string reason)
    {
        var reopens = _options.Disk.TryReopen(reason);
        if (!reopens)
            Log.Error("The store in {Directory} is broken, so this server is stopping: {Reason}", _options.Disk.Directory, reason);
        var refusal = DataRefusal.Unavailable($"the store of this server is broken: {reason}");
        _primary?.End(refusal);
        _primary = null;
        Become(HandleCommon);
        Refuse(refusal, new OriginView(_options.Origin, OriginState.Broken) { Why = reason });
        if (reopens)
            return;
        _options.Startup?.StoreBroken(reason);
        CoordinatedShutdown.Get(Context.System).Run(new StoreBrokenReason(reason));
    }

    private void Refuse(DataRefusal refusal, OriginView view, bool isSettled = false)
    {
        _options.Store.Refuse(refusal);
        _options.Origins.Publish(view);
        PublishStatus(new LocalStoreStatus(false, refusal.Msg, isSettled));
    }

    private bool PublishStatus(LocalStoreStatus status)
    {
        if (status == _status)
            return false;
        _status = status;
        foreach (var subscriber in _subscribers)
            subscriber.Tell(status);
        return true;
    }
}
