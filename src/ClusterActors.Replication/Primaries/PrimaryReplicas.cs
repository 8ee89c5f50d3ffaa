using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Telemetry;
using ClusterActors.Gateway;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Failover;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Transfer;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Primaries;

/// <summary>
/// Executes the decisions of <see cref="PrimaryRules"/>: connects to replicas, sends them what they lack, and queries the
/// register. Used by one actor, whose thread it may block on the disk.
/// </summary>
internal sealed class PrimaryReplicas : IDisposable
{
    private const int MaxAppendBytes = 1024 * 1024;

    // More would delay the other partitions and the forwarded requests, on a shared link and on the replica's store loop.
    private const int MaxSharedCatchUpBytes = 256 * 1024;
    private const int MaxPartitionBytesInFlight = 2 * 1024 * 1024;

    private static readonly TimeSpan RedialAfter = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan OwnLinkFor = TimeSpan.FromSeconds(10);

    private readonly PrimaryOptions _options;
    private readonly StoreDisk _disk;
    private readonly IActorRef _self;
    private readonly ILoggingAdapter _log;
    private readonly RegisterClient _register;
    private readonly Dictionary<string, ReplicaConnection> _connections = [];

    // Workers that had the data when this primary took over.
    private readonly ImmutableArray<string> _preferred;
    private ImmutableDictionary<string, BackupPeer> _peers;
    private RecordGroup? _newest;

    /// <summary>Starts replication in the store's current term. The term's first record must already be synced.</summary>
    public PrimaryReplicas(
        PrimaryOptions options,
        StoreDisk disk,
        ImmutableDictionary<string, BackupPeer> peers,
        IActorRef self,
        ILoggingAdapter log,
        FailoverEvents.Succeeded? failover)
    {
        _peers = peers;
        _register = new RegisterClient(options.Gateway, options.Origin, self, options.Fleet);
        _options = options;
        _disk = disk;
        _self = self;
        _log = log;
        _preferred = failover?.PreferredReplicas ?? [];
        var rules = options.Rules with { FollowsLoss = failover is { FollowsLoss: true } };
        Execute(PrimaryRules.Start(rules, options.Node, disk.File, disk.Log.Index, Now, failover is { MayLackWrites: true }));
    }

    public PrimaryState State { get; private set; } = null!;

    /// <summary>Why the term ended; null until then.</summary>
    public PrimaryEffect? End { get; private set; }

    private TimeSpan Now => _options.Clock.GetElapsedTime(0);

    /// <summary>The first log record that a replica still needs. Replicas that receive a snapshot are not counted.</summary>
    public long NeededFrom => State.Streams.Values.Where(stream => stream.Phase != StreamPhase.Snapshot && stream.Store is not null)
        .Select(stream => stream.Through + 1).DefaultIfEmpty(long.MaxValue).Min();

    /// <summary>Whether any replica is connected.</summary>
    public bool HasLinks => _connections.Values.Any(connection => !connection.Link.IsNobody());

    /// <summary>Whether the replica set is settled, and all replicas are connected and keep up.</summary>
    public bool IsAtRest => State is { Set: not null, Next: null, ContestedSince: null, Failures: 0 }
        && State.Streams.Values.All(stream => stream is { IsLinked: true, Phase: StreamPhase.Sending, BytesInFlight: 0 });

    /// <summary>Sends a batch to the replicas before the local sync, so that all disks write concurrently.</summary>
    public void Wrote(RecordGroup batch)
    {
        _newest = batch;
        Step(new PrimaryInput.Wrote(_disk.Log.Index));
    }

    /// <summary>Reports that the whole log is synced.</summary>
    public void Synced() => Step(new PrimaryInput.Wrote(_disk.Log.Index));

    public void Tick()
    {
        Step(PrimaryInput.Tick.Instance);
        foreach (var (node, connection) in _connections.ToArray())
        {
            if (Now >= connection.OwnLinkUntil
                && State.Streams.GetValueOrDefault(node) is { IsLinked: true, Phase: StreamPhase.Sending, BytesInFlight: < MaxSharedCatchUpBytes })
                SwitchLink(node, ownLinkUntil: null);
            else
                Dial(node, connection);
        }
    }

    /// <summary>Sends the heartbeats that would be due soon, so that those of all partitions leave together.</summary>
    public void Beat()
    {
        foreach (var node in _connections.Keys.Where(node => State.Streams[node].SentAt + (State.Rules.HeartbeatInterval / 2) <= Now).ToArray())
        {
            if (State.NextFor(node, Now + (State.Rules.HeartbeatInterval / 2)) == StreamStep.Nothing)
                SendAppend(State.Streams[node], null);
        }
    }

    /// <summary>
    /// Sends a commit point to the replicas that have all records through it, and returns their links. The next message on
    /// these links finds the replicas at that point.
    /// </summary>
    public Dictionary<IActorRef, string> At(LogPoint point)
    {
        var links = new Dictionary<IActorRef, string>();
        foreach (var stream in State.Streams.Values.Where(stream =>
            stream is { Phase: StreamPhase.Sending, IsLinked: true } && stream.Through >= point.Sequence))
        {
            var at = Streaming.TimeOfNext(stream, Now);
            State = State.With(Streaming.Sent(stream, stream.Sent, 0, at));
            var link = _connections[stream.Node].Link;
            link.Tell(new PeerLinkCommands.Send(new BackupMessage.Append(State.Term.ToPeer(), stream.Sent.ToPeer(), point.Sequence, at.Ticks, default)));
            links[link] = stream.Node;
        }

        return links;
    }

    /// <summary>Stops this primary because another worker is taking over.</summary>
    public void Fence(long ownership) => Step(new PrimaryInput.Fenced(ownership));

    /// <summary>
    /// Tells the replicas that this primary has stopped serving, so that they need not wait for its lease to expire.
    /// </summary>
    public void ForwardFence()
    {
        foreach (var connection in _connections.Values)
            connection.Link.Tell(new PeerLinkCommands.Send(new BackupMessage.Fence(State.Promised) { By = State.Term.ToPeer() }));
    }

    /// <summary>Handles a message about replicas or the register. Returns false for any other message.</summary>
    public bool TryHandle(object message)
    {
        switch (message)
        {
            case PeerLinkEvents.Came { Message: BackupMessage.Ack ack } received when NodeOf(received.Link) is { } node:
                received.Taken();
                HandleAck(node, ack);
                return true;
            case PeerLinkEvents.Came { Message: BackupMessage.Fenced or BackupMessage.Ack } received:
                received.Taken();
                return true;
            case PeerLinkEvents.Opened { IsDialed: true } opened when _connections.GetValueOrDefault(opened.Node) is { IsDialing: true } connection:
                connection.Link = opened.Link;
                connection.Dialing = null;
                connection.IsShared = opened.IsShared;
                Step(new PrimaryInput.Linked(opened.Node));
                return true;
            case PeerLinkEvents.Failed failed
                when _connections.FirstOrDefault(connection => failed.Ends(connection.Key, connection.Value.Dialing)) is { Key: { } node }:
                HandleLinkLost(node);
                return true;
            case PeerLinkEvents.Ended ended when NodeOf(ended.Link) is { } node:
                HandleLinkLost(node);
                return true;
            case BackupEvents.BackupPeersKnown known:
                HandlePeers(known);
                return true;
            default:
                if (_register.ParseReply(message) is not { } answer)
                    return false;
                Step(new PrimaryInput.RegisterAnswered(answer));
                return true;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var connection in _connections.Values)
        {
            connection.Link.Tell(new PeerLinkCommands.Close("the primary is stopping"));
            connection.Clear();
        }

        _connections.Clear();
    }

    private string? NodeOf(IActorRef link)
    {
        foreach (var (node, connection) in _connections)
        {
            if (ReferenceEquals(connection.Link, link))
                return node;
        }

        return null;
    }

    private HostAndPort? AddressOf(string node) => _peers.GetValueOrDefault(node)?.Address;

    private void HandlePeers(BackupEvents.BackupPeersKnown known)
    {
        // A worker that is no longer listed may still be connected, so keep its address.
        _peers = _peers.SetItems(known.Peers.Select(peer => KeyValuePair.Create(peer.Node, peer)));
        if (known.MustConfirm && State.Rules.Acks == AckLevel.Local)
            State = State with { Rules = State.Rules with { Acks = AckLevel.One, Degrades = true } };
        if (known.Redundancy is { } redundancy)
            State = State with { Rules = State.Rules with { Replicas = redundancy.Replicas, KeepsReplica = redundancy.KeepsReplica } };
        var others = known.Peers.Where(peer => peer.Node != _options.Node);
        Step(new PrimaryInput.WorkersKnown(
            known.Holders?.Remove(_options.Node) ?? BackupPeerOrder.Of(_options.Origin, _options.Host, others, _preferred), known.IsSettled));
    }

    private void HandleAck(string node, BackupMessage.Ack ack)
    {
        var verdict = ack.Refused switch
        {
            null => ReplicaVerdict.Accepted,
            AckRefusal.Behind => ReplicaVerdict.Behind,
            AckRefusal.Fenced => ReplicaVerdict.Fenced,
            AckRefusal.Waits => ReplicaVerdict.Waits,
            _ => ReplicaVerdict.Broken,
        };
        var sentAt = TimeSpan.FromTicks(ack.Sent);
        var connection = _connections[node];
        if (verdict == ReplicaVerdict.Broken && !connection.Rejects)
            _log.Warning(
                "The replica of {Origin} at {Node} rejects writes: {Reason}", _options.Origin, node, Wording.Quote(ack.Why ?? "", Wording.SentenceCharacters));
        connection.Rejects = verdict == ReplicaVerdict.Broken;

        // The replica has missed a part, so the snapshot must start again.
        if (verdict is not (ReplicaVerdict.Accepted or ReplicaVerdict.Behind))
            connection.EndSnapshot();
        if (connection.Snapshot is { EndedAt: { } endedAt } snapshot && sentAt >= endedAt && verdict == ReplicaVerdict.Accepted)
        {
            Step(new PrimaryInput.Loaded(node, snapshot.Point));
            connection.EndSnapshot();
        }

        Step(new PrimaryInput.Answered(node, new ReplicaAnswer(
            ack.Term.ToLog(), ack.Store, sentAt, verdict, ack.Through, ack.Last?.ToLog() ?? default, ack.Promised?.ToLog() ?? default)));

        // Clients are waiting for the first replica set, so do not leave it to the next tick.
        if (State.Set is null)
            Step(PrimaryInput.Tick.Instance);
    }

    private void Step(PrimaryInput input)
    {
        if (End is null)
            Execute(PrimaryRules.Step(State, input, Now));
    }

    private void Execute(PrimaryStep step)
    {
        State = step.State;
        foreach (var effect in step.Effects)
            Execute(effect);
        foreach (var stream in State.Streams.Values)
            Send(stream.Node);
    }

    private void Execute(PrimaryEffect effect)
    {
        switch (effect)
        {
            case PrimaryEffect.Save save:
                _disk.Save(save.File);
                break;
            case PrimaryEffect.Read:
                _register.Read();
                break;
            case PrimaryEffect.Change change:
                if (change.Restores)
                {
                    _options.Repaired(StoreRepair.Register);
                    _log.Warning("The voters have lost the newest register of {Origin}. It is restored from its primary", _options.Origin);
                }

                _register.Change(change.Revision, change.Value);
                break;
            case PrimaryEffect.Dial dial:
                var connection = new ReplicaConnection();
                _connections[dial.Node] = connection;
                Dial(dial.Node, connection);
                break;
            case PrimaryEffect.Release release:
                Release(release);
                break;
            case PrimaryEffect.Changed changed:
                LogChange(changed);
                break;
            case PrimaryEffect.RenewOwnership or PrimaryEffect.End:
                End = effect;
                break;
        }
    }

    private void LogChange(PrimaryEffect.Changed changed)
    {
        var replicas = string.Join(", ", changed.Now.Replicas.Select(replica => replica.Node));

        // A partition lacks a replica in every rollout. The planner warns if that lasts.
        var level = _options.Rules.IsPlaced ? LogLevel.InfoLevel : LogLevel.WarningLevel;
        if (changed.Now.Replicas.Length >= changed.Wanted)
            _log.Info("The data of {Origin} has replicas at {Copies}; {Needed} of them must confirm each write", _options.Origin, replicas, changed.Now.Needed);
        else if (changed.Now.Replicas.Length > 0)
            _log.Log(
                level,
                null,
                "The data of {Origin} has replicas only at {Copies}; {Wanted} are configured (backup.copies)",
                [_options.Origin, replicas, changed.Wanted]);
        else if (changed.Before is null)
            _log.Info("The data of {Origin} is only on this disk until another worker can hold a replica", _options.Origin);
        else
            _log.Log(level, null, "The data of {Origin} is only on this disk: no other worker has a replica", [_options.Origin]);
    }

    private void Dial(string node, ReplicaConnection connection)
    {
        if (!connection.Link.IsNobody() || connection.IsDialing || Now < connection.DialAt || AddressOf(node) is not { } address)
            return;
        connection.Dialing = address;
        var dialer = connection.OwnLinkUntil is null ? _options.SharedLinks ?? _options.Gateway : _options.Gateway;
        dialer.Tell(
            new PeerLinkCommands.Dial(address, _options.Origin, StreamUse.Copy, _options.Node)
            {
                IsForReserved = _options.Loop is not null,
                Peer = node,
                FoundedAt = State.FoundedAt,
            },
            _self);
    }

    /// <summary>Moves a replica between the shared link and a link of its own.</summary>
    private void SwitchLink(string node, TimeSpan? ownLinkUntil)
    {
        var connection = _connections[node];
        connection.Link.Tell(new PeerLinkCommands.Close("the replica continues on another link"));
        connection.Clear();
        connection.OwnLinkUntil = ownLinkUntil;
        Dial(node, connection);
        Step(new PrimaryInput.Lost(node));
    }

    private void HandleLinkLost(string node)
    {
        var connection = _connections[node];
        connection.Clear();
        connection.DialAt = Now + RedialAfter;
        Step(new PrimaryInput.Lost(node));
    }

    private void Release(PrimaryEffect.Release release)
    {
        if (!_connections.Remove(release.Node, out var connection))
            return;
        if (release.Replica is { } replica)
            connection.Link.Tell(new PeerLinkCommands.Send(new BackupMessage.Release(State.Term.ToPeer(), replica.Store)));
        connection.Link.Tell(new PeerLinkCommands.Close("the replica is no longer needed"));
        connection.Clear();
    }

    /// <summary>Sends a replica as much as its window allows.</summary>
    private void Send(string node)
    {
        while (State.Streams.TryGetValue(node, out var stream) && _connections[node] is { } connection && State.NextFor(node, Now) is { } next)
        {
            if (_options.SharedLinks is not null && !connection.IsShared && stream.BytesInFlight > MaxPartitionBytesInFlight)
                return;
            var batch = next == StreamStep.Records ? ReadAfter(stream.Sent, connection.IsShared ? MaxSharedCatchUpBytes : MaxAppendBytes) : null;
            if (connection.IsShared
                && (next == StreamStep.Entries || batch?.Last.Sequence < State.Log.Last.Sequence || stream.BytesInFlight > MaxPartitionBytesInFlight))
                SwitchLink(node, Now + OwnLinkFor);
            else if (next != StreamStep.Entries)
                SendAppend(stream, batch);
            else if (!TrySendSnapshot(stream, connection))
                return;
        }
    }

    private void SendAppend(ReplicaStream stream, RecordGroup? batch)
    {
        var at = Streaming.TimeOfNext(stream, Now);
        var append = new BackupMessage.Append(State.Term.ToPeer(), stream.Sent.ToPeer(), State.Committed, at.Ticks, batch?.Bytes ?? default);
        State = State.With(Streaming.Sent(stream, batch?.Last ?? stream.Sent, batch?.Bytes.Length ?? 0, at));
        _connections[stream.Node].Link.Tell(new PeerLinkCommands.Send(append));
    }

    private bool TrySendSnapshot(ReplicaStream stream, ReplicaConnection connection)
    {
        var at = Streaming.TimeOfNext(stream, Now);
        connection.Snapshot ??= new SnapshotSender(_disk, State.Term, () => _self.Tell(PrimaryCommands.Tick.Instance, ActorRefs.NoSender));
        if (connection.Snapshot.EndedAt is not null || connection.Snapshot.SendNext(connection.Link, at) is not { } bytes)
            return false;
        State = State.With(Streaming.Sent(stream, stream.Sent, bytes, at));
        return true;
    }

    private RecordGroup ReadAfter(LogPoint sent, int maxBytes) =>
        _newest is { } newest && newest.First.Sequence == sent.Sequence + 1 ? newest : _disk.Log.ReadFrom(sent.Sequence + 1, maxBytes)!;
}
