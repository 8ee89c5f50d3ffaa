using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Telemetry;
using ClusterActors.FleetStore.Placement;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Engine;
using ClusterActors.Replication.Hosting;
using ClusterActors.Replication.Primaries;
using ClusterActors.Replication.Replicas;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Stores;

namespace ClusterActors.FleetStore.Partitions;

/// <summary>
/// One partition on this worker: its primary, its replica, and the changes between the two. A store changes its role in place
/// (rule B16), so there are two only if a takeover had to fetch all data.
/// Used by the <see cref="PartitionsActor"/>, whose children the two actors are.
/// </summary>
internal sealed class PartitionSlot(int number, PartitionsOptions options, StoreEngine engine, IActorContext context, ILoggingAdapter log)
{
    /// <summary>A child has stopped.</summary>
    public sealed record Stopped(int Partition, bool IsPrimary) : INoSerializationVerificationNeeded;

    private enum Role
    {
        /// <summary>The actor is opening its store or taking over.</summary>
        Starting,

        /// <summary>It has begun a term, but the register does not name it yet.</summary>
        Promoted,

        /// <summary>The register names it.</summary>
        Registered,

        /// <summary>Another worker is taking over.</summary>
        Fenced,

        /// <summary>It has been told to stop.</summary>
        Stopping,
    }

    private readonly string _origin = FleetPartitions.NameOf(number);
    private readonly EnginePlace _primaryPlace = engine.PlaceOf(PartitionFiles.PrimaryOf(number));
    private readonly EnginePlace _replicaPlace = engine.PlaceOf(PartitionFiles.ReplicaOf(number));
    private readonly PartitionSpace _space = new();
    private IActorRef? _primary;
    private Role _role;
    private Ownership? _ownership;

    // The entry with which the primary's store has last served; null if it is fenced, demoted or was about to need a replica.
    private Ownership? _unchallenged;
    private IActorRef? _replica;
    private ReplicaPulse _pulse = new();
    private bool _isReleased;
    private bool _isClosed;
    private bool _isShrinking;

    // The primary's store is on the disk, and has not been opened yet.
    private bool _mustOpen;

    // The successor's link, while the primary's store becomes the replica.
    private PeerLinkEvents.Offered? _waiting;
    private BackupEvents.BackupPeersKnown _known = new([], IsSettled: true) { Holders = [] };
    private TimeSpan _startAt;

    /// <summary>Whether this worker has the partition in any role.</summary>
    public bool IsHeld => _primary is not null || _replica is not null;

    /// <summary>Whether the register names this worker as the primary, and no replica is sure to have every write.</summary>
    public bool IsOnlyCopy => _primary is not null && _role == Role.Registered && _ownership is { Set.Needed: 0 };

    /// <summary>Whether this worker has a replica whose primary has fallen silent.</summary>
    public bool IsWithoutPrimary => ReportReplica()?.SilentMs > options.Rules.DeadAfter.TotalMilliseconds;

    /// <summary>What the register has last confirmed to the primary on this worker.</summary>
    public Ownership? Ownership => _ownership;

    /// <summary>Whether no primary has fed the replica for so long that the takeover for which it was demoted must have failed.</summary>
    private bool IsAbandoned => ReportReplica()?.SilentMs > options.Rules.TakeoverTimeout.TotalMilliseconds;

    private TimeSpan Now => options.Stores.Clock.GetElapsedTime(0);

    /// <summary>Opens the replica on the disk. The primary's store is opened when the table is followed.</summary>
    /// <returns>The entry in the primary's store, which can be newer than that of the saved table; null if there is none.</returns>
    public Ownership? Open()
    {
        _mustOpen = options.Stores.Rules.IsStandalone || _primaryPlace.Exists;
        OpenReplica();
        if (engine.Find(_primaryPlace.Name) is not { } store || StoreFile.Parse(store.Log.Metadata) is not { Set: { } set, Term.Ownership: > 0 } file)
            return null;
        var entry = new Ownership(file.Term.Ownership, new ReplicaId(options.Stores.Node, file.Store), set);
        _unchallenged = file is { MayResume: true, Next: null or { Needed: 0 } } ? entry : null;
        return entry;
    }

    /// <summary>Whether an entry says that this worker serves without replicas, and its store does not confirm that (rule B14).</summary>
    public bool Doubts(Ownership entry) => entry.Set.Needed == 0 && entry.Primary.Node == options.Stores.Node && entry.Rank != _unchallenged?.Rank;

    /// <summary>Stops both actors for good, and keeps their files.</summary>
    public void Close()
    {
        if (_isClosed)
            return;
        _isClosed = true;
        if (_primary is not null)
            StopPrimary();
        if (_replica is not null)
            context.Stop(_replica);
    }

    /// <summary>Passes the planner's choice of replicas to the primary, and starts a takeover if it is ordered.</summary>
    /// <remarks>The orders of a saved table are history, and would meet an empty register if the voters have lost theirs.</remarks>
    public void Follow(PartitionRow row, ImmutableArray<BackupPeer> peers, Redundancy redundancy, OriginView? status, bool isFromLeader)
    {
        _space.StopsPuts = row.IsFull && options.NeedsTwoDisks(redundancy);

        // One rebuild per shrinking, so that a disk that is still too small does not rebuild for ever.
        if (row.IsShrinking && !_isShrinking)
            _space.HasShrunk = true;
        _isShrinking = row.IsShrinking;
        var holders = row.IsRecovering ? _known.Holders!.Value : row.Holders;
        if (!holders.SequenceEqual(_known.Holders!.Value) || !peers.SequenceEqual(_known.Peers) || redundancy != _known.Redundancy)
        {
            _known = _known with { Peers = peers, Holders = holders, Redundancy = redundancy };
            _primary?.Tell(_known);
        }

        // A former primary must not meet a register that has gone back to its time.
        if (row.IsRecovering || _isClosed)
            return;
        var isOrdered = isFromLeader && row.Successor == options.Stores.Node;
        if (_primary is not null && status is { State: OriginState.Broken } && row.Primary != options.Stores.Node)
            StopPrimary();
        else if (_mustOpen)
            StartPrimary(null);
        else if (_primary is null && isOrdered && Now >= _startAt)
            StartPrimary(row.Primary is { } from ? new PrimaryCommands.TakeOver(IsForced: false) { Succession = new Succession(from, row.IsPlanned) } : null);
        else if (_primary is null && row is { Successor: null } && row.Primary == options.Stores.Node && Now >= _startAt && IsAbandoned)
            StartPrimary(null);
    }

    /// <summary>Starts an operator's command. Returns why it cannot run, or null.</summary>
    public string? Execute(ServerCommand.Backup order)
    {
        var node = options.Stores.Node;
        var isServed = _primary is not null && _role == Role.Registered;
        if (order.What == BackupOrder.Scrub != isServed)
            return isServed ? $"{node} is already the primary of {_origin}" : $"{node} is not the primary of {_origin}; 'backup status' shows which worker is";
        if (isServed)
            _primary!.Tell(new PrimaryCommands.Scrub());
        else if (_primary is null)
            StartPrimary(new PrimaryCommands.TakeOver(order.Force));
        else if (_role == Role.Starting)
            _primary.Tell(new PrimaryCommands.TakeOver(order.Force));
        else
            return $"{_origin} is moving; try again in a moment";
        return null;
    }

    /// <summary>Routes a link to the primary or the replica. A replication link creates the replica if there is none.</summary>
    public void HandleOffer(PeerLinkEvents.Offered offered, bool mayDemote = true)
    {
        // A replica that has failed opens again.
        OpenReplica();
        var replica = _isReleased ? null : _replica;

        // Until the register names a new primary, a takeover may need the replica that it came from.
        var readable = _primary is not null && (_role is Role.Registered or Role.Fenced || (_role == Role.Promoted && replica is null)) ? _primary : replica;

        // A leftover replica must not suggest that the primary's store is gone while it is being checked.
        var isOpening = _primaryPlace.Exists && (_mustOpen || _primary is not null) && offered.Node != options.Stores.Node;
        if (isOpening && _role == Role.Starting && options.Partitions.Table.Rows[number].Primary == options.Stores.Node)
            readable = null;
        if (_isClosed)
            Refuse(FailureCode.Unreachable, $"{options.Stores.Node} is closing its store");
        else if (offered.Use == StreamUse.Read && readable is not null)
            Accept(readable);
        else if (offered.Use == StreamUse.Read && isOpening)
            Refuse(FailureCode.Unreachable, $"{options.Stores.Node} is opening its store of {_origin}; try again in a moment");
        else if (offered.Use == StreamUse.Read)
            Refuse(FailureCode.UnknownNode, $"{options.Stores.Node} has no data of {_origin}");
        else if (_isReleased || _waiting is not null)
            Refuse(FailureCode.Unreachable, "the replica is being replaced; try again in a moment");
        else if (replica is null && _mustOpen)
            Refuse(FailureCode.Unreachable, $"{options.Stores.Node} is opening its store of {_origin}; try again in a moment");
        else if (replica is null && _primary is not null && mayDemote)
            BeginDemotion(offered);
        else
            Accept(replica ?? StartReplica());

        void Accept(IActorRef store) =>
            offered.Link.Tell(new PeerLinkCommands.Accept(store, options.Stores.Node));

        void Refuse(string code, string msg) => offered.Link.Tell(new PeerLinkCommands.Refuse(code, msg));
    }

    /// <summary>Handles a message from or about one of the two actors.</summary>
    public void Handle(object message)
    {
        if (message is PrimaryEvents.Fenced or PrimaryEvents.Replaced or PrimaryEvents.Lost)
            _unchallenged = null;
        switch (message)
        {
            case PrimaryEvents.Promoted or PrimaryEvents.Registered or PrimaryEvents.Fenced or PrimaryEvents.Closed when _role == Role.Stopping:
                break;
            case PrimaryEvents.Promoted:
                _role = Role.Promoted;
                break;
            case PrimaryEvents.Registered registered:
                _role = _role == Role.Fenced ? _role : Role.Registered;
                _ownership = registered.Ownership;
                _unchallenged = _role == Role.Registered ? _ownership : null;
                Release();
                break;
            case PrimaryEvents.Fenced:
                _role = Role.Fenced;
                break;
            case PrimaryEvents.Closed:
                _role = Role.Starting;
                break;
            case PrimaryEvents.DemotionEnded ended:
                EndDemotion(ended.IsPrimary);
                break;
            case PrimaryEvents.Replaced:
                _role = Role.Stopping;
                _primary?.Tell(message);
                break;
            case PrimaryEvents.Lost:
                StopPrimary();
                OpenReplica();
                break;
            case ReplicaEvents.Released:
                Release();
                break;
            case Stopped { IsPrimary: true }:
                HandlePrimaryStopped();
                break;
            case Stopped:
                _replica = null;
                _isReleased = false;
                break;
        }
    }

    public PrimaryReport? ReportPrimary(OriginView? status, bool isRegisterLost) => _primary is null || _role == Role.Stopping
        ? null
        : new PrimaryReport(number, status?.State ?? OriginState.Restoring)
        {
            Why = status?.Why,
            Acks = status?.Acks,
            Sequence = status?.Sequence,
            Copies = [.. status?.Copies ?? []],
            ScrubbedMs = status?.ScrubbedMs,
            Repaired = status?.Repaired,
            IsShrinking = _space.IsShrinking,
            Scrubbing = _role == Role.Registered ? status?.ProgressDone : null,
            Register = isRegisterLost && _role == Role.Registered ? new OriginRegister(_ownership!.Number, _ownership).Write() : null,
        };

    public ReplicaReport? ReportReplica() => _replica is not null && !_isReleased && _pulse is { Store: { } store, At: var at }
        ? new ReplicaReport(number, store, Math.Max(0, (long)(Now - at).TotalMilliseconds)) { IsUnconfirmed = !_pulse.IsConfirmed }
        : null;

    private void StartPrimary(PrimaryCommands.TakeOver? order)
    {
        var stores = options.Stores;
        var metrics = NodeMetrics.Of(context.System);
        var props = PrimaryActor.Props(new PrimaryOptions
        {
            Origin = _origin,
            Node = stores.Node,
            Host = stores.Host,
            Disk = _primaryPlace,
            ReplicaPlace = _replicaPlace,
            ReserveBytes = stores.ReserveBytes,
            KeepBytes = stores.KeepBytes,
            ScrubInterval = stores.ScrubInterval,
            Rules = options.Rules,
            Gateway = stores.Gateway,
            SharedLinks = options.Links,
            Store = options.Partitions[number],
            Origins = options.Partitions.Statuses,
            Order = order,
            LocalReplica = ReportReplica() is { } local ? new LocalReplica(_replica!, local.Store, !local.IsUnconfirmed) : null,
            FreeBytes = _ => engine.Options.FreeBytes(),
            Repaired = metrics.CountRepair,
            Space = _space,
            Fleet = options.Partitions.Table.Store!.Id,
            Time = stores.Time,
            Clock = stores.Clock,
        });
        _primary = Start(props, "primary", isPrimary: true);
        _role = Role.Starting;
        _ownership = null;
        _mustOpen = false;
        _space.IsShrinking = false;
        _primary.Tell(_known);
    }

    private IActorRef StartReplica()
    {
        // A primary that starts before the replica has opened must know of it, because the register may name that store.
        _pulse = new ReplicaPulse();
        if (engine.Find(_replicaPlace.Name) is { } store)
            _pulse.Beat(StoreFile.Parse(store.Log.Metadata).Store, Now);
        var props = ReplicaActor.Props(new ReplicaOptions
        {
            Origin = _origin,
            Node = options.Stores.Node,
            Gateway = options.Stores.Gateway,
            AdoptAfter = null,
            Lease = options.Stores.ReplicaLease,
            Disk = _replicaPlace,
            Rules = options.Rules,
            ReserveBytes = options.Stores.ReserveBytes,
            FreeBytes = _ => engine.Options.FreeBytes(),
            Clock = options.Stores.Clock,
            Fleet = options.Partitions.Table.Store!.Id,
            Pulse = _pulse,
            Space = _space,
        });
        return _replica = Start(props, "replica", isPrimary: false);
    }

    private IActorRef Start(Props props, string name, bool isPrimary)
    {
        options.Partitions.HasHeld = true;
        return context.WatchWith(
            context.ActorOf(props.WithDispatcher(StoreLoopDispatcher.Name), FormattableString.Invariant($"{name}-{number}")), new Stopped(number, isPrimary));
    }

    private void StopPrimary()
    {
        _role = Role.Stopping;
        context.Stop(_primary);
    }

    private void HandlePrimaryStopped()
    {
        if (_role != Role.Stopping)
            log.Error("The primary of {Origin} has failed. A replica takes over, or this worker does after a restart", _origin);

        // The table may still carry the order that has just failed.
        _primary = null;
        _startAt = Now + options.Rules.HeartbeatInterval;
        EndDemotion(isPrimary: false);
    }

    // Only the primary knows whether its store may still serve.
    private void BeginDemotion(PeerLinkEvents.Offered offered)
    {
        _waiting = offered;
        _primary!.Tell(new PrimaryCommands.Demote());
    }

    private void EndDemotion(bool isPrimary)
    {
        var offered = _waiting;
        _waiting = null;
        if (offered is not null && isPrimary)
            offered.Link.Tell(new PeerLinkCommands.Refuse(FailureCode.Unreachable, $"{options.Stores.Node} is the primary of {_origin}, or was until now"));
        else if (offered is not null)
            HandleOffer(offered, mayDemote: false);
    }

    // A primary that has given its store up may have left a replica.
    private void OpenReplica()
    {
        if (_replica is null && !_isClosed && _replicaPlace.Exists)
            StartReplica();
    }

    private void Release()
    {
        if (_replica is null)
            return;
        _isReleased = true;
        _space.HasShrunk = false;
        _replica.Tell(new ReplicaCommands.Delete());
    }
}
