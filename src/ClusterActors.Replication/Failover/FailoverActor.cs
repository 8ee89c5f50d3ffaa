using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Engine;
using ClusterActors.Replication.Hosting;
using ClusterActors.Replication.Primaries;
using ClusterActors.Replication.Replicas;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Transfer;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Failover;

/// <summary>
/// Checks or takes over an origin for its parent: at each start, after a lost disk, or on an operator's command.
/// <see cref="FailoverRules"/> makes the decisions. The actor has its own thread because it writes what it fetches, and it
/// stops after sending its result.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "PostStop disposes of them.")]
internal sealed class FailoverActor : PartActor
{
    private sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record RetryFence(IActorRef Link) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private const int FetchBytes = 4 * 1024 * 1024;

    // A crash leaves a replica at most one batch ahead. A slow replica lacks a window of its stream.
    // A log that lacks much more is replaced instead.
    private const int MaxTailBytes = 2 * ReplicaStream.WindowBytes;

    // Replicas are on the first workers in the origin's order, unless the fleet has changed a lot.
    private const int MaxSurveyed = 16;

    // No store accepts this number, so a fence with it only asks for the store's state.
    private const long Probe = 0;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(50);

    private readonly PrimaryOptions _options;
    private readonly RegisterClient _register;
    private readonly Dictionary<string, ReplicaConnection> _connections = [];
    private ImmutableDictionary<string, BackupPeer> _peers;
    private FailoverState _state;
    private ReplicaId _from;
    private IncomingStore? _incoming;
    private ImmutableArray<RecordGroup> _tail = [];
    private string? _progress;
    private long _entries;
    private TimeSpan _requestedAt;

    // Set in the phase Promoting.
    private FailoverEffect.Promote? _promotion;

    public FailoverActor(PrimaryOptions options, FailoverState state, ImmutableDictionary<string, BackupPeer> peers)
    {
        _options = options;
        _state = state;
        _peers = peers;
        _register = new RegisterClient(options.Gateway, options.Origin, Self, options.Fleet);
    }

    private TimeSpan Now => _options.Clock.GetElapsedTime(0);

    private string ForceCommand =>
        _options.Origin == _options.Node ? $"backup restore {_options.Origin} --force" : $"backup adopt {_options.Origin} --by {_options.Node} --force";

    public static Props Props(PrimaryOptions options, FailoverState state, ImmutableDictionary<string, BackupPeer> peers) =>
        Akka.Actor.Props.Create(() => new FailoverActor(options, state, peers)).WithDispatcher("cluster-actors.store-dispatcher");

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TickInterval);
        Execute(FailoverRules.Start(_state, Now));
    }

    protected override void PostStop()
    {
        foreach (var connection in _connections.Values)
            connection.Link.Tell(new PeerLinkCommands.Close("the takeover has ended"));
        _incoming?.Dispose();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Tick:
                Step(FailoverInput.Tick.Instance);
                if (_state is { Phase: FailoverPhase.Surveying, IsFleetNew: false } && _options.NewFleet.IsDeclared)
                    Step(FailoverInput.Bootstrapped.Instance);
                CheckFetchTimeout();
                ReportWaiting();
                foreach (var (node, connection) in _connections)
                    Dial(node, connection);
                break;
            case BackupEvents.BackupPeersKnown known:
                _peers = _peers.SetItems(known.Peers.Select(peer => KeyValuePair.Create(peer.Node, peer)));
                break;
            case GatewayEvents.WorkersAnswered listed:
                HandleWorkers(listed);
                break;
            case GatewayEvents.WorkersUnavailable:
                break;
            case PeerLinkEvents.Opened opened when _connections.GetValueOrDefault(opened.Node) is { IsDialing: true } connection:
                connection.Link = opened.Link;
                connection.Dialing = null;
                Fence(opened.Link);
                if (_state.Phase == FailoverPhase.Preparing && opened.Node == _from.Node)
                    Prefetch();
                break;
            case PeerLinkEvents.Failed failed
                when _connections.FirstOrDefault(connection => failed.Ends(connection.Key, connection.Value.Dialing)) is { Key: { } node }:
                HandleLinkLost(node, failed.Reason);
                if (MeansNoStore(node, failed.Refusal))
                    Step(new FailoverInput.Replied(node, null) { Remembers = failed.Refusal is { } refusal ? StoreWiring.WorkersIn(refusal) : [] });
                break;
            case PeerLinkEvents.Ended ended when NodeOf(ended.Link) is { } node:
                HandleLinkLost(node, ended.Reason);
                break;
            case PeerLinkEvents.Came received when NodeOf(received.Link) is { } node:
                HandleMessage(node, received);
                received.Taken();
                break;
            case ReplicaEvents.PromotionEnded { Failure: null }:
                Step(FailoverInput.Fetched.Instance);
                break;
            case ReplicaEvents.PromotionEnded { Failure: { } failure }:
                if (_state.Phase == FailoverPhase.Promoting)
                    Reject(failure);
                break;
            case PrimaryCommands.TakeOver { IsForced: true }:
                Step(FailoverInput.Forced.Instance);
                break;
            case RetryFence ask:
                Fence(ask.Link);
                break;
            default:
                if (_register.ParseReply(message) is { } answer)
                    Step(new FailoverInput.RegisterAnswered(answer));
                else if (message is not GatewayEvents.RegisterAnswered)
                    Unhandled(message);
                break;
        }
    }

    private string? NodeOf(IActorRef link) => _connections.FirstOrDefault(connection => connection.Value.Link.Equals(link)).Key;

    // A new worker does not wait for one that it cannot dial, unless the registers may be lost.
    private bool MeansNoStore(string node, Reply? refusal) => refusal?.Code switch
    {
        FailureCode.UnknownNode => true,
        FailureCode.Unreachable => false,
        not FailureCode.UnknownAction when _state.IsFounding && node != _options.Node => false,
        _ => _state.Phase == FailoverPhase.Surveying,
    };

    private void Step(FailoverInput input) => Execute(FailoverRules.Step(_state, input, Now));

    private void Execute(FailoverStep step)
    {
        _state = step.State;
        foreach (var effect in step.Effects)
            Execute(effect);
    }

    private void Execute(FailoverEffect effect)
    {
        switch (effect)
        {
            case FailoverEffect.Read when _state.Phase != FailoverPhase.Reading:
                // Checks whether another worker has started a takeover meanwhile.
                _register.Read();
                break;
            case FailoverEffect.Read:
                _register.Read();
                ReportProgress(
                    _state.ForgottenAfter is null ? "asking the managers for the primary" : "waiting for a newer primary, which the managers have forgotten",
                    null);
                break;
            case FailoverEffect.Change change:
                _register.Change(change.Revision, change.Value);
                break;
            case FailoverEffect.Fence fence:
                Ask(fence.Stores.Select(replica => replica.Node).Union(fence.AndOthers ? _peers.Keys : []));
                break;
            case FailoverEffect.Probe probe:
                Ask(probe.Nodes);
                break;
            case FailoverEffect.ListWorkers:
                ReportSurvey();
                _options.Gateway.Tell(new GatewayCommands.AskWorkers(0, _options.Origin), Self);
                break;
            case FailoverEffect.Extend extend:
                _from = extend.From;
                FetchLog(extend.After);
                break;
            case FailoverEffect.Prepare prepare:
                Prepare(prepare.From);
                break;
            case FailoverEffect.Fetch fetch:
                Fetch(fetch.From);
                break;
            case FailoverEffect.Promote promote:
                Drop();
                _promotion = promote;
                _from = promote.From?.Id ?? default;
                if (promote.From is null)
                    Promote();
                else
                    SendRequest(new BackupMessage.FetchLog(promote.After, FetchBytes));
                break;
            case FailoverEffect.BecomePrimary own:
                var fetched = own.Source == FailoverSource.Fetched ? _incoming : null;
                _incoming = fetched is null ? _incoming : null;
                if (fetched is not null)
                    Log.Info("Received all entries of {Origin} from {Node}", _options.Origin, _from.Node);
                End(new FailoverEvents.Succeeded(own.Ownership, own.Source, fetched, own.MayLackWrites, FailoverRules.PreferredReplicas(_state))
                {
                    FollowsLoss = _state is { Succession.IsPlanned: false, Register.Active: { } active }
                        && !_state.Accepted.Any(store => store.Id == active.Primary),
                    KeepsId = own.KeepsId,
                });
                break;
            case FailoverEffect.Resume:
                End(new FailoverEvents.Succeeded(null, FailoverSource.Kept, null, MayLackWrites: false, []) { KeepsId = true, Tail = _tail });
                break;
            case FailoverEffect.GiveUp given:
                End(new FailoverEvents.Failed(given.Reason, given.Primary));
                break;
        }
    }

    private void End(object answer)
    {
        Context.Parent.Tell(answer);
        Context.Stop(Self);
    }

    private void ReportProgress(string what, long? entries, bool isSettled = false)
    {
        if (what != _progress || entries is not null)
            Context.Parent.Tell(new FailoverEvents.Progress(_progress = what, entries, isSettled));
    }

    // The only voter can wait for long, so its node completes its start meanwhile, and tells clients why it refuses them.
    private void ReportSurvey()
    {
        var awaited = string.Join(", ", _state.Unsearched);
        if (!_state.IsFounding || _state.Surveyed is null || Now < _state.FirstRequestAt + (_options.Rules.Lease / 2))
            ReportProgress("asking the other workers for a replica", null);
        else if (awaited.Length > 0)
            ReportProgress($"waiting for {awaited}, which may have a replica; start it, or accept the loss with '{ForceCommand}'", null, isSettled: true);
        else
            ReportProgress(NewFleet.Problem, null, isSettled: true);
    }

    /// <summary>Names the workers that are awaited and, once that takes longer than a lease explains, the way out.</summary>
    private void ReportWaiting()
    {
        if (_state.Phase is not (FailoverPhase.Checking or FailoverPhase.Fencing))
            return;
        var awaited = string.Join(", ", _state.Witnesses.Awaited);
        ReportProgress(
            _state.IsForced || Now < _state.FirstRequestAt + _options.Rules.ForcedAfter ? $"waiting for {(awaited.Length > 0 ? awaited : "the newest store")}"
            : awaited.Length > 0 ? $"waiting for {awaited}, which may have newer writes; start it, or accept the loss with '{ForceCommand}'"
            : $"no worker is sure to have all acknowledged writes; accept the loss with '{ForceCommand}'",
            null);
    }

    private void Ask(IEnumerable<string> nodes)
    {
        foreach (var node in nodes)
        {
            if (!_connections.TryGetValue(node, out var connection))
                Dial(node, _connections[node] = new ReplicaConnection());
            else if (!connection.Link.IsNobody())
                Fence(connection.Link);
        }
    }

    private void HandleWorkers(GatewayEvents.WorkersAnswered listed)
    {
        var peers = BackupPeer.Of(listed);
        _peers = _peers.SetItems(peers.Select(peer => KeyValuePair.Create(peer.Node, peer)));

        // This worker can have a replica too, even of its own store.
        var nodes = BackupPeerOrder.Of(_options.Origin, _options.Host, peers, []).OrderByDescending(node => node == _options.Node);
        Step(new FailoverInput.WorkersListed([.. _state.IsForced || _state.IsFounding ? nodes : nodes.Take(MaxSurveyed)], listed.Settled));
    }

    private void Dial(string node, ReplicaConnection connection)
    {
        if (!connection.Link.IsNobody() || connection.IsDialing || Now < connection.DialAt || _peers.GetValueOrDefault(node) is not { } peer)
            return;
        connection.Dialing = peer.Address;
        _options.Gateway.Tell(new PeerLinkCommands.Dial(peer.Address, _options.Origin, StreamUse.Read, _options.Node) { Peer = node }, Self);
    }

    private void HandleLinkLost(string node, string reason)
    {
        var connection = _connections[node];
        connection.Clear();
        connection.DialAt = Now + _options.Rules.HeartbeatInterval;
        Log.Debug("Cannot reach {Node} for the data of {Origin}: {Reason}", node, _options.Origin, reason);
        if (node == _from.Node)
            Reject($"the link to {node} ended: {reason}");
    }

    // A partial fetch is useless.
    private void Drop()
    {
        _incoming?.Dispose();
        _incoming = null;
        _from = default;
        _entries = 0;
        _promotion = null;
        _tail = [];
    }

    private void Fence(IActorRef link)
    {
        if (_state.Phase is FailoverPhase.Fencing or FailoverPhase.Checking or FailoverPhase.Surveying)
            link.Tell(new PeerLinkCommands.Send(new BackupMessage.Fence(_state.Phase == FailoverPhase.Fencing ? _state.Ownership : Probe)));
    }

    private void HandleMessage(string node, PeerLinkEvents.Came received)
    {
        switch (received.Message)
        {
            case BackupMessage.Fenced { WaitMs: { } wait }:
                Timers.StartSingleTimer(
                    received.Link, new RetryFence(received.Link), TimeSpan.FromMilliseconds(Math.Min(wait, _options.Rules.Lease.TotalMilliseconds)));
                break;
            case BackupMessage.Fenced fenced:
                Step(new FailoverInput.Replied(
                    node, new Witness(new ReplicaId(node, fenced.Store), fenced.Promised.ToLog(), fenced.Last.ToLog(), fenced.Commit)));
                break;
            case BackupMessage.Fetched fetched when node == _from.Node && _state.Phase == FailoverPhase.Extending:
                HandleTail(fetched);
                break;
            case BackupMessage.Fetched fetched when node == _from.Node && _promotion?.From is { } source:
                HandleMissingRecords(fetched, source);
                break;
            case BackupMessage.Fetched fetched when node == _from.Node:
                HandleFetched(fetched);
                break;
            case var _:
                // A failover asks only for fences and records.
                break;
        }
    }

    private void Prepare(ReplicaId from)
    {
        _from = from;
        _requestedAt = Now;
        var connection = _connections[from.Node] = new ReplicaConnection();
        Dial(from.Node, connection);

        // This link would otherwise be opened while the partition pauses.
        if (_state.Promotable is not null)
            Ask([_options.Node]);
        if (!connection.IsDialing)
            Reject($"the address of {from.Node} is unknown");
    }

    private void Fetch(ReplicaId from)
    {
        // The same link leads to the same store, so the data fetched earlier is a prefix of its current data.
        if (_from == from && _incoming?.Last is { } last)
        {
            FetchLog(last);
            return;
        }

        Drop();
        _from = from;
        FetchEntries();
    }

    // A replica that becomes the primary in place has nearly everything, and only needs to know that the primary can be reached.
    private void Prefetch()
    {
        if (_state.Promotable is null)
            FetchEntries();
        else
            Step(FailoverInput.Fetched.Instance);
    }

    private void FetchEntries()
    {
        _incoming = _options.Disk.Receive();
        Log.Info("Fetching the data of {Origin} from {Node}", _options.Origin, _from.Node);
        SendRequest(new BackupMessage.FetchEntries(default, FetchBytes));
    }

    private void FetchLog(LogPoint last) => SendRequest(new BackupMessage.FetchLog(last.Sequence, FetchBytes));

    private void SendRequest(BackupMessage request)
    {
        _requestedAt = Now;
        _connections[_from.Node].Link.Tell(new PeerLinkCommands.Send(request));
    }

    /// <summary>A worker with a stalled disk keeps its link open and never replies.</summary>
    private void CheckFetchTimeout()
    {
        var timeout = _state.Phase == FailoverPhase.Preparing ? _options.Rules.PrepareTimeout : _options.Rules.FetchTimeout;
        if (_state.Phase is not (FailoverPhase.Preparing or FailoverPhase.Fetching or FailoverPhase.Extending or FailoverPhase.Promoting)
            || Now < _requestedAt + timeout)
            return;
        Log.Warning(
            "{Node} has not sent data of {Origin} for {Seconds} s. The takeover continues without that reply",
            _from.Node, _options.Origin, timeout.TotalSeconds);
        Reject($"{_from.Node} does not reply");
    }

    private void HandleFetched(BackupMessage.Fetched fetched)
    {
        if (_incoming is null)
            return;
        if (fetched.What == FetchKind.Entries && fetched.HasMore)
        {
            var (key, count) = _incoming!.Load(fetched.Records);
            _entries += count;
            ReportProgress($"fetching entries from {_from.Node}", _entries);
            SendRequest(new BackupMessage.FetchEntries(key, FetchBytes));
            return;
        }

        if (fetched.What == FetchKind.Entries)
            _incoming!.EndEntries(fetched.Point.ToLog());
        else if (!fetched.Records.IsEmpty && !TryAppend(fetched))
            return;
        var last = _incoming!.Last!.Value;
        if (fetched.What == FetchKind.Entries || fetched.HasMore)
            FetchLog(last);
        else if (fetched.Point.ToLog() == last)
            Step(FailoverInput.Fetched.Instance);
        else
            Reject($"the records from {_from.Node} end at {last} instead of {fetched.Point}");
    }

    private void HandleTail(BackupMessage.Fetched fetched)
    {
        var own = _state.Own!.Last;
        if (fetched.Records.IsEmpty || !RecordGroup.TryRead(fetched.Records, out var records, out _)
            || records!.Last.Term != own.Term || _tail.Sum(group => group.Bytes.Length) > MaxTailBytes)
        {
            Reject($"the log of {_from.Node} does not continue closely after {own}");
            return;
        }

        _tail = _tail.Add(records);
        if (fetched.HasMore)
            FetchLog(records.Last);
        else
            Step(FailoverInput.Fetched.Instance);
    }

    private void HandleMissingRecords(BackupMessage.Fetched fetched, Witness source)
    {
        if (fetched.Point.ToLog() != source.Last || !RecordGroup.TryRead(fetched.Records, out var records, out _)
            || _tail.Sum(group => group.Bytes.Length) > MaxTailBytes)
        {
            Reject($"the log of {_from.Node} does not closely continue that of the replica on this worker");
            return;
        }

        _tail = _tail.Add(records!);
        if (fetched.HasMore)
            FetchLog(records!.Last);
        else
            Promote();
    }

    private void Promote()
    {
        // The source is no longer needed, so its link may end.
        _from = default;
        _requestedAt = Now;
        _options.LocalReplica!.Actor.Tell(new ReplicaCommands.Promote(_promotion!.Store, _state.Ownership, _tail, (EnginePlace)_options.Disk, Self));
    }

    private bool TryAppend(BackupMessage.Fetched fetched)
    {
        if (RecordGroup.TryRead(fetched.Records, out var batch, out var reason))
        {
            _incoming!.Append(batch!);
            return true;
        }

        Reject($"the records from {_from.Node} are corrupt: {reason}");
        return false;
    }

    private void Reject(string reason)
    {
        if (_state.Phase == FailoverPhase.Promoting)
            Log.Info("The replica of {Origin} on this worker cannot become the primary in place: {Reason}", _options.Origin, reason);
        Drop();
        Step(new FailoverInput.NotFetched(reason));
    }
}

/// <summary>Events that a <see cref="FailoverActor"/> sends to its parent.</summary>
internal static class FailoverEvents
{
    /// <summary>Reports progress.</summary>
    /// <param name="Description">The current step, human-readable.</param>
    /// <param name="Entries">Entries received so far; null before the first.</param>
    /// <param name="IsSettled">Whether this step can last so long that the node should not wait for it.</param>
    public sealed record Progress(string Description, long? Entries, bool IsSettled) : INoSerializationVerificationNeeded;

    /// <summary>This worker can become the primary.</summary>
    /// <param name="Ownership">The ownership number issued to it; null if it resumes with the one that it has.</param>
    /// <param name="Source">Where the data comes from.</param>
    /// <param name="Fetched">The fetched store, which the receiver completes; null if nothing was fetched.</param>
    /// <param name="MayLackWrites">Whether acknowledged writes may be missing.</param>
    /// <param name="PreferredReplicas">Workers that already have the data, best first.</param>
    public sealed record Succeeded(long? Ownership, FailoverSource Source, IncomingStore? Fetched, bool MayLackWrites, ImmutableArray<string> PreferredReplicas)
        : INoSerializationVerificationNeeded
    {
        /// <summary>See <see cref="BackupRules.FollowsLoss"/>.</summary>
        public bool FollowsLoss { get; init; }

        /// <summary>See <see cref="FailoverEffect.BecomePrimary.KeepsId"/>.</summary>
        public bool KeepsId { get; init; }

        /// <summary>Records that the receiver appends to the log of the store that it keeps.</summary>
        public ImmutableArray<RecordGroup> Tail { get; init; } = [];
    }

    /// <summary>The takeover is not possible.</summary>
    /// <param name="Reason">A human-readable reason and remedy.</param>
    /// <param name="Primary">The current primary; null if there is none.</param>
    public sealed record Failed(string Reason, Ownership? Primary) : INoSerializationVerificationNeeded;
}
