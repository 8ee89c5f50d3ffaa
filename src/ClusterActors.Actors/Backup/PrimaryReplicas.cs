using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Backup.Rules;
using ClusterActors.Actors.Gateway;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Data;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup;

/// <summary>
/// Executes the decisions of <see cref="PrimaryRules"/>: connects to replicas, sends them what they lack, and queries the
/// register. Used by one actor, whose thread it may block on the disk.
/// </summary>
internal sealed class PrimaryReplicas : IDisposable
{
    private const int MostAppendBytes = 1024 * 1024;
    private static readonly TimeSpan RedialAfter = TimeSpan.FromMilliseconds(300);

    private readonly PrimaryPlan _plan;
    private readonly PrimaryDisk _disk;
    private readonly IActorRef _self;
    private readonly ILoggingAdapter _log;
    private readonly PrimaryQuestions _register;
    private readonly Dictionary<string, ReplicaConnection> _lines = [];
    private ImmutableDictionary<string, BackupPeer> _peers;
    private RecordGroup? _newest;

    /// <summary>Starts replication in the store's current term. The term's first record must already be synced.</summary>
    public PrimaryReplicas(PrimaryPlan plan, PrimaryDisk disk, ImmutableDictionary<string, BackupPeer> peers, IActorRef self, ILoggingAdapter log, bool mayLack)
    {
        _peers = peers;
        _register = new PrimaryQuestions(plan.Gateway, plan.Origin, self);
        _plan = plan;
        _disk = disk;
        _self = self;
        _log = log;
        Carry(PrimaryRules.Start(plan.Rules, plan.Node, disk.File, disk.Log.Index, Now, mayLack));
    }

    public PrimaryState State { get; private set; } = null!;

    /// <summary>Workers that had the data when this primary took over. They are preferred as replicas.</summary>
    public ImmutableArray<string> Holders { get; init; } = [];

    /// <summary>Why the term ended; null until then.</summary>
    public PrimaryEffect? End { get; private set; }

    private TimeSpan Now => _plan.Clock.GetElapsedTime(0);

    /// <summary>The first log record that a replica still needs. Replicas that receive a snapshot are not counted.</summary>
    public long NeededFrom => State.Streams.Values.Where(stream => stream.Phase != StreamPhase.Snapshot && stream.Store is not null)
        .Select(stream => stream.Through + 1).DefaultIfEmpty(long.MaxValue).Min();

    /// <summary>Whether any replica is connected.</summary>
    public bool HasLinks => _lines.Values.Any(line => !line.Link.IsNobody());

    /// <summary>Sends a batch to the replicas before the local sync, so that all disks write concurrently.</summary>
    public void Wrote(RecordGroup group)
    {
        _newest = group;
        Give(new PrimaryInput.Wrote(_disk.Log.Index));
    }

    /// <summary>Reports that the whole log is synced.</summary>
    public void Synced() => Give(new PrimaryInput.Wrote(_disk.Log.Index));

    public void Tick()
    {
        Give(PrimaryInput.Tick.Instance);
        foreach (var (node, line) in _lines)
            Dial(node, line);
    }

    /// <summary>
    /// Sends a commit point to the replicas that have all records through it, and returns their links. The next message on
    /// these links finds the replicas at that point.
    /// </summary>
    public Dictionary<IActorRef, string> At(LogPoint point)
    {
        var links = new Dictionary<IActorRef, string>();
        foreach (var stream in State.Streams.Values.Where(stream => stream is { Phase: StreamPhase.Sending, IsLinked: true } && stream.Through >= point.Sequence))
        {
            var at = Streaming.TimeOfNext(stream, Now);
            State = State.With(Streaming.Sent(stream, stream.Sent, 0, at));
            var link = _lines[stream.Node].Link;
            link.Tell(new PeerLinkCommands.Send(new BackupMessage.Append(State.Term.ToPeer(), stream.Sent.ToPeer(), point.Sequence, at.Ticks, default)));
            links[link] = stream.Node;
        }

        return links;
    }

    /// <summary>Stops this primary because another worker is taking over.</summary>
    public void Fence(long ownership) => Give(new PrimaryInput.Fenced(ownership));

    /// <summary>
    /// Tells the replicas that this primary has stopped serving, so that they need not wait for its lease to expire.
    /// </summary>
    public void PassFenceOn()
    {
        foreach (var line in _lines.Values)
            line.Link.Tell(new PeerLinkCommands.Send(new BackupMessage.Fence(State.Promised) { By = State.Term.ToPeer() }));
    }

    /// <summary>Handles a message about replicas or the register. Returns false for any other message.</summary>
    public bool TryTake(object message)
    {
        switch (message)
        {
            case PeerLinkEvents.Came { Message: BackupMessage.Ack ack } came when NodeOf(came.Link) is { } node:
                came.Taken();
                HandleAck(node, ack);
                return true;
            case PeerLinkEvents.Came { Message: BackupMessage.Fenced } came:
                came.Taken();
                return true;
            case PeerLinkEvents.Opened { IsDialed: true } opened when _lines.GetValueOrDefault(opened.Node) is { IsDialing: true } line:
                (line.Link, line.IsDialing) = (opened.Link, false);
                Give(new PrimaryInput.Linked(opened.Node));
                return true;
            case PeerLinkEvents.Failed failed when _lines.FirstOrDefault(line => line.Value.IsDialing && AddressOf(line.Key) == failed.Address) is { Key: { } node }:
                Lose(node);
                return true;
            case PeerLinkEvents.Ended ended when NodeOf(ended.Link) is { } node:
                Lose(node);
                return true;
            case BackupEvents.BackupPeersKnown known:
                HandlePeers(known);
                return true;
            default:
                if (_register.AnswerIn(message) is not { } answer)
                    return false;
                Give(new PrimaryInput.RegisterAnswered(answer));
                return true;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var line in _lines.Values)
        {
            line.Link.Tell(new PeerLinkCommands.Close("the primary is stopping"));
            line.Clear();
        }

        _lines.Clear();
    }

    private string? NodeOf(IActorRef link) => _lines.FirstOrDefault(line => line.Value.Link.Equals(link)).Key;

    private Configuration.HostAndPort? AddressOf(string node) => _peers.GetValueOrDefault(node)?.Address;

    private void HandlePeers(BackupEvents.BackupPeersKnown known)
    {
        // A worker that is no longer listed may still be connected, so keep its address.
        _peers = _peers.SetItems(known.Peers.Select(peer => KeyValuePair.Create(peer.Node, peer)));
        var others = known.Peers.Where(peer => peer.Node != _plan.Node);
        Give(new PrimaryInput.WorkersKnown(BackupPeerOrder.Of(_plan.Origin, _plan.Host, others, Holders), known.IsSettled));
    }

    private void HandleAck(string node, BackupMessage.Ack ack)
    {
        var verdict = ack.Refused switch
        {
            null => ReplicaVerdict.Has,
            AckRefusal.Behind => ReplicaVerdict.Behind,
            AckRefusal.Fenced => ReplicaVerdict.Fenced,
            AckRefusal.Waits => ReplicaVerdict.Waits,
            _ => ReplicaVerdict.Broken,
        };
        var sentAt = TimeSpan.FromTicks(ack.Sent);
        if (verdict == ReplicaVerdict.Broken)
            _log.Warning("The replica of {Origin} at {Node} rejects writes: {Reason}", _plan.Origin, node, Wording.Quote(ack.Why ?? "", Wording.SentenceCharacters));
        var line = _lines[node];
        if (line.Snapshot is { EndedAt: { } endedAt } snapshot && sentAt >= endedAt && verdict == ReplicaVerdict.Has)
        {
            Give(new PrimaryInput.Loaded(node, snapshot.Point));
            snapshot.Dispose();
            line.Snapshot = null;
        }

        Give(new PrimaryInput.Answered(node, new ReplicaAnswer(
            ack.Term.ToLog(), ack.Store, sentAt, verdict, ack.Through, ack.Last?.ToLog() ?? default, ack.Promised?.ToLog() ?? default)));
    }

    private void Give(PrimaryInput input)
    {
        if (End is null)
            Carry(PrimaryRules.Step(State, input, Now));
    }

    private void Carry(PrimaryStep step)
    {
        State = step.State;
        foreach (var effect in step.Effects)
            Carry(effect);
        foreach (var stream in State.Streams.Values)
            Send(stream.Node);
    }

    private void Carry(PrimaryEffect effect)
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
                _register.Change(change.Revision, change.Value);
                break;
            case PrimaryEffect.Dial dial:
                var line = new ReplicaConnection();
                _lines[dial.Node] = line;
                Dial(dial.Node, line);
                break;
            case PrimaryEffect.Release release:
                Release(release);
                break;
            case PrimaryEffect.Changed changed:
                Say(changed);
                break;
            default:
                End = effect;
                break;
        }
    }

    private void Say(PrimaryEffect.Changed changed)
    {
        var copies = string.Join(", ", changed.Now.Copies.Select(copy => copy.Node));
        if (changed.Now.Copies.Length >= changed.Wanted)
            _log.Info("The data of {Origin} has replicas at {Copies}; {Needed} of them must confirm each write", _plan.Origin, copies, changed.Now.Needed);
        else if (changed.Now.Copies.Length > 0)
            _log.Warning("The data of {Origin} has replicas only at {Copies}; {Wanted} are configured (backup.copies)", _plan.Origin, copies, changed.Wanted);
        else if (changed.Before is null)
            _log.Info("The data of {Origin} is only on this disk until another worker can hold a replica", _plan.Origin);
        else
            _log.Warning("The data of {Origin} is only on this disk: no other worker has a replica", _plan.Origin);
    }

    private void Dial(string node, ReplicaConnection line)
    {
        if (!line.Link.IsNobody() || line.IsDialing || Now < line.DialAt || AddressOf(node) is not { } address)
            return;
        line.IsDialing = true;
        _plan.Gateway.Tell(new PeerLinkCommands.Dial(address, _plan.Origin, StreamUse.Copy, _plan.Node) { IsForReserved = _plan.Loop is not null }, _self);
    }

    private void Lose(string node)
    {
        var line = _lines[node];
        line.Clear();
        line.DialAt = Now + RedialAfter;
        Give(new PrimaryInput.Lost(node));
    }

    private void Release(PrimaryEffect.Release release)
    {
        if (!_lines.Remove(release.Node, out var line))
            return;
        if (release.Copy is { } copy)
            line.Link.Tell(new PeerLinkCommands.Send(new BackupMessage.Release(State.Term.ToPeer(), copy.Store)));
        line.Link.Tell(new PeerLinkCommands.Close("the replica is no longer needed"));
        line.Clear();
    }

    /// <summary>Sends a replica as much as its window allows.</summary>
    private void Send(string node)
    {
        while (State.Streams.TryGetValue(node, out var stream) && _lines[node] is { } line && State.NextFor(node, Now) is { } next)
        {
            var at = Streaming.TimeOfNext(stream, Now);
            if (next == StreamStep.Entries)
            {
                line.Snapshot ??= new SnapshotSending(_disk.Entries.OpenView(), State.Term);
                if (line.Snapshot.EndedAt is not null)
                    return;
                State = State.With(Streaming.Sent(stream, stream.Sent, line.Snapshot.SendNext(line.Link, at), at));
                continue;
            }

            var group = next == StreamStep.Records ? Behind(stream.Sent) : null;
            var append = new BackupMessage.Append(State.Term.ToPeer(), stream.Sent.ToPeer(), State.Committed, at.Ticks, group?.Bytes ?? default);
            State = State.With(Streaming.Sent(stream, group?.Last ?? stream.Sent, group?.Bytes.Length ?? 0, at));
            line.Link.Tell(new PeerLinkCommands.Send(append));
        }
    }

    private RecordGroup Behind(LogPoint sent) =>
        _newest is { } newest && newest.First.Sequence == sent.Sequence + 1 ? newest : _disk.Log.ReadFrom(sent.Sequence + 1, MostAppendBytes)!;
}
