using System.Diagnostics.CodeAnalysis;
using System.Text;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Logs;
using ClusterActors.FleetStore.Partitions;
using ClusterActors.FleetStore.Placement;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Hosting;

namespace ClusterActors.FleetStore.Routing;

/// <summary>
/// Sends each call to the primary of its partition, on this worker or over a link. A request that certainly did nothing is
/// repeated until its deadline. A write whose response is lost is never repeated, and ends with an unknown outcome. The actor has
/// one behavior. Calls that arrive before the node has started wait for the first table like any others.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "PostStop disposes of it.")]
internal sealed class StoreRouterActor : PartActor
{
    private sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record RetrySoon : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record CheckWatches : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Redial : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private const string Stopping = "this node is stopping";

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RedialAfter = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan IdleRedialAfter = TimeSpan.FromSeconds(1);

    // A planned move takes a few milliseconds, so a young call that was refused does not wait for the tick.
    private static readonly TimeSpan QuickRetryInterval = TimeSpan.FromMilliseconds(3);
    private static readonly TimeSpan QuickRetriesFor = TimeSpan.FromMilliseconds(150);

    // After a planned move, the old primary still answers its last writes. After a failover, it has long been silent.
    private static readonly TimeSpan LongestSilence = TimeSpan.FromSeconds(3);

    private readonly StopProgress _stop = StopProgress.Of(Context.System);
    private readonly StoreRouter _router;
    private readonly WatchRegistry _watches;
    private readonly Dictionary<string, StorePeer> _peers = [];
    private readonly List<TaskCompletionSource> _flushes = [];
    private IStoreEndpoint _local;
    private List<StoreCall> _waiting = [];
    private PartitionEvents.Placed _placed = new(PlacementTable.Unused, "this server has not started yet", IsRefused: false);
    private RouterCommands.Begin _node = new(ActorRefs.Nobody, ActorRefs.Nobody);

    // The primary of each partition: from the table, or from a newer hint in a refusal.
    private StorePeer?[] _primaries = [];
    private HashSet<string> _named = [];
    private bool _isTicking;
    private bool _isCheckingWatches;
    private bool _hasAskedForTable;
    private bool _isWaitingForCapacity;

    public StoreRouterActor(StoreRouter router)
    {
        _router = router;
        _local = new PartitionEndpoint(router.Partitions, Self) { IsLocal = true };
        _watches = new WatchRegistry(router, Route, Notify);
        _peers[router.Partitions.Node] = new StorePeer(router.Partitions.Node, _local);
    }

    private TimeSpan MaxSilence => _router.Lease < LongestSilence ? _router.Lease : LongestSilence;

    public static Props Props(StoreRouter router) => Akka.Actor.Props.Create(() => new StoreRouterActor(router)).WithDispatcher(StoreLoopDispatcher.Name);

    // The sender of a failed link learns that its calls are lost when the link closes.
    protected override SupervisorStrategy SupervisorStrategy() => new DutyStrategy(Directive.Stop);

    protected override void PostStop()
    {
        _router.Close(Stopping);
        foreach (var call in _waiting)
            Fail(call, StoreStatus.Unavailable, Stopping);
        foreach (var call in _peers.Values.SelectMany(peer => peer.Reset()))
            Fail(call, call.IsWrite ? StoreStatus.Unknown : StoreStatus.Unavailable, Stopping);
        _watches.End(Stopping);
        _local.Dispose();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case RouterCommands.Submitted:
                RouteSubmitted();
                break;
            case PartitionEndpoint.Responded:
                HandleResponses(_peers[_router.Partitions.Node], _local.Take());
                break;
            case PeerLinkEvents.Came received:
                HandleMessage(received);
                received.Taken();
                break;
            case Tick:
                HandleTick();
                break;
            case RetrySoon:
                RetryWaiting();
                break;
            case CheckWatches:
                _isCheckingWatches = false;
                _watches.Check();
                break;
            case Redial:
                DialNamed();
                break;
            case RouterCommands.Begin begin:
                (_node, _placed) = (begin, _placed with { Problem = null });
                break;
            case RouterCommands.UseDatabase use:
                _local = use.Database;
                _router.Follow(use.Database);
                _placed = _placed with { Problem = null };
                _primaries = [_peers[_router.Partitions.Node] = new StorePeer(_router.NameOf(0), _local)];
                RetryWaiting();
                break;
            case RouterCommands.Flush flush:
                RouteSubmitted();
                _flushes.Add(flush.Done);
                break;
            case PartitionEvents.Placed placed:
                HandlePlacement(placed);
                break;
            case PeerLinkEvents.Offered offered:
                Context.ActorOf(ForwardedLinkActor.Props(_router, offered));
                break;
            case PartitionEvents.HandedOver:
                _router.HasHandedOver = true;
                foreach (var link in Context.GetChildren())
                    link.Tell(message);
                break;
            case PeerLinkEvents.Opened opened:
                HandleOpened(opened);
                break;
            case PeerLinkEvents.Failed failed:
                foreach (var peer in _peers.Values.Where(peer => failed.Ends(peer.Node, peer.Dialing)))
                    HandleDialFailure(peer, failed.Reason);
                break;
            case PeerLinkEvents.Ended ended:
                if (PeerOf(ended.Link) is { } lost)
                    HandleLinkLost(lost, ended.Reason);
                break;
            default:
                Unhandled(message);
                break;
        }

        EndTurn();
    }

    /// <summary>Sends what this message has produced as one batch per worker.</summary>
    private void EndTurn()
    {
        foreach (var peer in _peers.Values)
            peer.Flush();

        // A read cannot be lost, and one that waits for a worker that has stopped would only delay this worker's stop.
        if (_flushes.Count > 0 && !_waiting.Concat(_peers.Values.SelectMany(peer => peer.Calls)).Any(call => call.IsWrite))
        {
            _flushes.ForEach(flush => flush.TrySetResult());
            _flushes.Clear();
        }

        if (!_isCheckingWatches && _watches.CheckInterval is { } interval)
        {
            _isCheckingWatches = true;
            Timers.StartSingleTimer(nameof(CheckWatches), new CheckWatches(), interval);
        }

        if (_isTicking || (_router.Pending == 0 && _waiting.Count == 0 && !_peers.Values.Any(peer => peer.Calls.Count > 0)))
            return;
        _isTicking = true;
        Timers.StartSingleTimer(nameof(Tick), new Tick(), TickInterval);
    }

    private void RouteSubmitted()
    {
        foreach (var call in _router.Take())
        {
            call.IsAfterFlush = _stop.HasFlushed;
            Route(call);
        }
    }

    private void Route(StoreCall call)
    {
        if (call is UnwatchCall unwatch)
            _watches.Remove(unwatch.Name, unwatch.Watcher);
        else if (call.IsAbandoned)
            _router.Fail(call, StoreStatus.Invalid, "the call was cancelled");
        else if (_placed.IsRefused)
            _router.Fail(call, StoreStatus.Unavailable, _placed.Problem!);
        else if (_router.OutageFor(call) is { } outage)
            GiveUp(call, StoreStatus.Unavailable, outage);
        else if (_primaries.Length == 0)
            Wait(call, "the fleet store is being created");
        else if (call is PartitionCountCall)
            _router.Complete(call, new StoreResponse(0, StoreStatus.Done) { Number = _primaries.Length });
        else if (call is WatchCall watch)
            _watches.Add(watch, _primaries.Length);
        else
            Send(call, PartitionOf(call));
    }

    private void Send(StoreCall call, int partition)
    {
        var peer = _primaries[partition];
        if (peer is { IsOpen: true, HasCapacity: true })
        {
            peer.Send(call, partition, _router.Now);
            return;
        }

        if (peer is { IsOpen: false })
            Dial(peer);
        _isWaitingForCapacity |= peer is { IsOpen: true };
        Wait(call, peer is null ? "it has no primary" : peer.IsOpen ? $"{peer.Node} has not answered earlier requests" : peer.NoLinkReason);
    }

    private void Notify(StoreRequest request)
    {
        if (_primaries[request.Partition] is { IsOpen: true } peer)
            peer.Send(request);
    }

    private int PartitionOf(StoreCall call) =>
        call.Request.Partition == StoreRequest.AnyPartition ? FleetPartitions.Of(call.Request.Key.Span, _primaries.Length) : call.Request.Partition;

    private void Wait(StoreCall call, string obstacle)
    {
        call.LastFailureReason = obstacle;
        _waiting.Add(call);

        // A subscription may wait for hours, and the regular reports are enough for it.
        if (_hasAskedForTable || call.Admitted is null)
            return;
        _hasAskedForTable = true;
        _node.Partitions.Tell(new PartitionCommands.Refresh());
    }

    private void RetryWaiting()
    {
        var (calls, now) = (_waiting, _router.Now);
        (_waiting, _isWaitingForCapacity) = ([], false);
        foreach (var call in calls)
        {
            ExtendDuringStart(call, now);
            if (now >= call.Deadline && !call.IsAbandoned)
                GiveUp(call, StoreStatus.Unavailable, Explain(call));
            else
                Route(call);
        }
    }

    /// <summary>The other instances may start later, and must then elect a leader and create the store.</summary>
    private void ExtendDuringStart(StoreCall call, TimeSpan now)
    {
        var extended = TimeSpan.FromTicks(Math.Min((now + (_router.Timeout / 2)).Ticks, _router.StartEndsAt.Ticks));
        if (extended <= call.Deadline)
            return;
        call.Deadline = extended;
        LogThrottle.Of(Context.System).Log(
            Log,
            LogLevel.InfoLevel,
            "store start",
            "The start of the application waits for the fleet store: {Reason}",
            _placed.Problem ?? call.LastFailureReason!);
    }

    private string Explain(StoreCall call)
    {
        var subject = _primaries.Length == 0 ? "the fleet store" : _router.NameOf(PartitionOf(call));
        var reason = _primaries.Length == 0 && _placed.Problem is { } only
            ? only
            : string.Join("; ", new[] { call.LastFailureReason, _placed.Problem }.OfType<string>());
        return FormattableString.Invariant($"{subject} was unavailable for {_router.Timeout.TotalSeconds:0.#} s (fleetStore.timeout): {reason}");
    }

    private void GiveUp(StoreCall call, StoreStatus status, string reason)
    {
        LogThrottle.Of(Context.System).Log(Log, LogLevel.WarningLevel, $"store {status}", "A call to the fleet store has failed: {Reason}", reason);
        Fail(call, status, reason);
    }

    private void Fail(StoreCall call, StoreStatus status, string reason)
    {
        // Rooms, operators and the clients of the handler store learn of a failure, and outlive this node.
        // Timers and hosted services keep writing after the flush, however well the stop has gone.
        if (call is AwaitedCall { IsWrite: true, IsRelayed: false, IsAbandoned: false, IsAfterFlush: false } && !ReservedKeys.Contains(call.Request.Key.Span))
            _stop.NoteLoss("a write to the fleet store was not confirmed");
        _router.Fail(call, status, reason);
    }

    /// <summary>Handles a call whose response will not arrive. A read can be repeated, but a write may have taken effect.</summary>
    private void HandleLost(StoreCall call, string reason)
    {
        if (call.IsWrite)
            GiveUp(call, StoreStatus.Unknown, $"the outcome of a write to {_router.NameOf(call.Request.Partition)} is unknown: {reason}");
        else
            Wait(call, reason);
    }

    private void HandleTick()
    {
        (_isTicking, _hasAskedForTable) = (false, false);
        var now = _router.Now;
        foreach (var peer in _peers.Values)
        {
            foreach (var call in peer.Calls.Where(call => IsOverdue(call, peer, now)).ToArray())
                HandleLost(peer.Take(call.Request.Id)!, $"{peer.Node} has not answered");
        }

        _watches.Expire(now, Explain);
        RetryWaiting();
    }

    private bool IsOverdue(StoreCall call, StorePeer peer, TimeSpan now) => now >= call.Deadline || _router.OutageFor(call) is not null
        || (_primaries[call.Request.Partition] != peer && (!call.IsWrite || (now - call.SentAt >= MaxSilence && now - peer.LastResponseAt >= MaxSilence)));

    private void HandleMessage(PeerLinkEvents.Came received)
    {
        if (PeerOf(received.Link) is not { } peer)
            return;
        if (received.Message is BackupMessage.Forwarded forwarded && StoreCodec.ReadResponses(forwarded.Items) is { } responses)
        {
            peer.Received(forwarded.Items.Length);
            HandleResponses(peer, responses);
            return;
        }

        const string Reason = "its responses cannot be read";
        received.Link.Tell(new PeerLinkCommands.Close(Reason));
        HandleLinkLost(peer, Reason);
    }

    private void HandleResponses(StorePeer peer, IEnumerable<StoreResponse> responses)
    {
        peer.LastResponseAt = _router.Now;
        foreach (var response in responses)
        {
            if (response.Id == 0)
                HandleNotification(peer, response);
            else if (peer.Take(response.Id) is { } call)
                HandleResponse(peer, call, response);
        }

        if (_isWaitingForCapacity && peer.HasCapacity)
            RetryWaiting();
    }

    private void HandleResponse(StorePeer peer, StoreCall call, StoreResponse response)
    {
        if (response.Status == StoreStatus.Retry)
        {
            Wait(call, response.Reason);
            if (!response.Key.IsEmpty && _primaries[call.Request.Partition] == peer
                && _peers.GetValueOrDefault(Encoding.UTF8.GetString(response.Key.Span)) is { } hinted)
                SetPrimary(call.Request.Partition, hinted);
            if (call.Deadline - _router.Now > _router.Timeout - QuickRetriesFor && call.Admitted is not null && !Timers.IsTimerActive(nameof(RetrySoon)))
                Timers.StartSingleTimer(nameof(RetrySoon), new RetrySoon(), QuickRetryInterval);
        }
        else if (response.Status is StoreStatus.Unknown or StoreStatus.Unavailable)
        {
            GiveUp(call, response.Status, response.Reason);
        }
        else if (response.Status is >= StoreStatus.Done and < StoreStatus.Unknown)
        {
            _router.Complete(call, response);
        }
        else
        {
            HandleLost(call, $"{peer.Node} has sent a status that this version does not know");
        }
    }

    // A former primary may still send changes. They would arrive out of order, and the reset covers them.
    private void HandleNotification(StorePeer peer, StoreResponse notice)
    {
        if (notice.Status == StoreStatus.WritesEnded)
            peer.HasEndedWrites = true;
        else if (notice.Status == StoreStatus.WatchesEnded && notice.Number >= 0 && notice.Number < _primaries.Length && _primaries[notice.Number] == peer)
            _watches.Renew((int)notice.Number);
        else if (notice.Status is StoreStatus.WasPut or StoreStatus.WasRemoved or StoreStatus.HasExpired
            && _primaries[FleetPartitions.Of(notice.Key.Span, _primaries.Length)] == peer)
            _watches.Publish(notice);
    }

    private void HandlePlacement(PartitionEvents.Placed placed)
    {
        var isNew = !ReferenceEquals(placed.Table, _placed.Table);
        _placed = placed;
        if (placed.Problem is null)
            _router.Delay = TimeSpan.Zero;
        if (isNew && placed.Table.Store is not null)
        {
            _named = [.. placed.Table.Rows.SelectMany(row => row.Holders.Append(row.Primary)).OfType<string>()];
            foreach (var node in _named)
                _peers.TryAdd(node, new StorePeer(node, local: null));
            Array.Resize(ref _primaries, placed.Table.Rows.Length);
            foreach (var (partition, row) in placed.Table.Rows.Index())
            {
                // A hint at the successor is newer than the table.
                if (row.Successor is null || row.Successor != _primaries[partition]?.Node)
                    SetPrimary(partition, row.Primary is { } primary ? _peers[primary] : null);
            }

            Disconnect(
                [
                    .. _peers.Values.Where(peer =>
                        peer.Node != _router.Partitions.Node && !_named.Contains(peer.Node) && peer is { Calls.Count: 0, Dialing: null }),
                ]);
            DialNamed();
        }

        RetryWaiting();
    }

    /// <summary>
    /// Keeps a link to every worker with partitions. A stopping worker cannot dial any more, so the handler's last calls need them.
    /// The planner also learns from them which workers cannot reach each other.
    /// </summary>
    private void DialNamed()
    {
        if (!_router.Partitions.IsUsed && !_named.Contains(_router.Partitions.Node))
            return;
        foreach (var peer in _peers.Values.Where(peer => !peer.IsOpen && _named.Contains(peer.Node)))
        {
            Dial(peer);
            if (!Timers.IsTimerActive(nameof(Redial)))
                Timers.StartSingleTimer(nameof(Redial), new Redial(), IdleRedialAfter);
        }
    }

    private void SetReachable(StorePeer peer, bool isReachable)
    {
        var unreachable = _router.Partitions.Unreachable;
        _router.Partitions.Unreachable = isReachable
            ? unreachable.Remove(peer.Node)
            : unreachable.SetItem(peer.Node, unreachable.GetValueOrDefault(peer.Node, _router.Now));
    }

    private void SetPrimary(int partition, StorePeer? peer)
    {
        if (_primaries[partition] == peer)
            return;
        _primaries[partition] = peer;
        _watches.Renew(partition);
    }

    private void Disconnect(StorePeer[] unneeded)
    {
        foreach (var peer in unneeded)
        {
            peer.Link?.Tell(new PeerLinkCommands.Close("the worker holds no partitions"));
            _peers.Remove(peer.Node);
            SetReachable(peer, true);
        }
    }

    private StorePeer? PeerOf(IActorRef link)
    {
        foreach (var peer in _peers.Values)
        {
            if (link.Equals(peer.Link))
                return peer;
        }

        return null;
    }

    private void Dial(StorePeer peer)
    {
        if (peer.Dialing is not null || _router.Now < peer.DialAt)
            return;
        if (!_placed.Table.Addresses.TryGetValue(peer.Node, out var text) || !HostAndPort.TryParse(text, out var address))
        {
            peer.NoLinkReason = $"its primary {peer.Node} is not running";
            return;
        }

        peer.Dialing = address;
        SetReachable(peer, false);
        _node.Links.Tell(new PeerLinkCommands.Dial(address, FleetPartitions.Origin, StreamUse.Forward, _router.Partitions.Node) { Peer = peer.Node });
    }

    private void HandleOpened(PeerLinkEvents.Opened opened)
    {
        if (_peers.GetValueOrDefault(opened.Node) is { Dialing: not null } peer)
        {
            (peer.Link, peer.Dialing) = (opened.Link, null);
            SetReachable(peer, true);
            RetryWaiting();
            return;
        }

        // Another worker now has the address that was dialed, and the event does not say which address that was.
        opened.Link.Tell(new PeerLinkCommands.Close("another worker was expected at this address"));
        foreach (var dialed in _peers.Values.Where(dialed => dialed.Dialing is not null))
            HandleDialFailure(dialed, $"{opened.Node} has its address");
    }

    private void HandleDialFailure(StorePeer peer, string reason) =>
        (peer.Dialing, peer.DialAt, peer.NoLinkReason) = (null, _router.Now + RedialAfter, $"its primary {peer.Node} is unreachable: {reason}");

    private void HandleLinkLost(StorePeer peer, string reason)
    {
        peer.NoLinkReason = $"the link to {peer.Node} has ended: {reason}";
        var didNothing = peer.HasEndedWrites;
        foreach (var call in peer.Reset())
        {
            if (didNothing)
                Wait(call, peer.NoLinkReason);
            else
                HandleLost(call, peer.NoLinkReason);
        }

        for (var partition = 0; partition < _primaries.Length; partition++)
        {
            if (_primaries[partition] == peer)
                _watches.Renew(partition);
        }

        DialNamed();
    }
}

/// <summary>Commands for the <see cref="StoreRouterActor"/>.</summary>
internal static class RouterCommands
{
    /// <summary>The node has started.</summary>
    /// <param name="Partitions">Fetches the table.</param>
    /// <param name="Links">Opens channels to other workers.</param>
    public sealed record Begin(IActorRef Partitions, IActorRef Links) : INoSerializationVerificationNeeded;

    /// <summary>The node has started, and has a database in place of partitions.</summary>
    public sealed record UseDatabase(IDatabaseStore Database) : INoSerializationVerificationNeeded;

    /// <summary>Calls are queued in the <see cref="StoreRouter"/>.</summary>
    public sealed record Submitted : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static Submitted Instance { get; } = new();
    }

    /// <summary>Completes a task when no write is pending.</summary>
    public sealed record Flush(TaskCompletionSource Done) : INoSerializationVerificationNeeded;
}
