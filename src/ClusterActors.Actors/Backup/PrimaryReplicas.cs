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
/// Carries out what <see cref="PrimaryRules"/> decides for the owner of an origin: links the workers that hold copies, sends them what they lack, and asks the
/// register. Used by one actor alone, on whose thread it may wait for the disk.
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

    /// <summary>Begins with the term that the store says, whose first record is written and synced.</summary>
    /// <param name="plan">What the owner is made of.</param>
    /// <param name="disk">Its store.</param>
    /// <param name="peers">Where the other workers are, as far as that is known.</param>
    /// <param name="self">Whose thread this runs on; it hears of the links.</param>
    /// <param name="log">Where changes are written.</param>
    /// <param name="mayLack">Whether something that was acknowledged may not be in the store.</param>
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

    /// <summary>What is committed, until when reads may be served, and how the copies are.</summary>
    public PrimaryState State { get; private set; } = null!;

    /// <summary>Workers that had the data when this primary took over. They are preferred as replicas.</summary>
    public ImmutableArray<string> Holders { get; init; } = [];

    /// <summary>Why this owner is over; null while it is not.</summary>
    public PrimaryEffect? End { get; private set; }

    private TimeSpan Now => _plan.Clock.GetElapsedTime(0);

    /// <summary>The first record of the log that a copy still needs, unless it lacks more than may be kept for it.</summary>
    public long NeededFrom => State.Streams.Values.Where(stream => stream.Phase != StreamPhase.Snapshot && stream.Store is not null)
        .Select(stream => stream.Through + 1).DefaultIfEmpty(long.MaxValue).Min();

    /// <summary>Whether something that was written may be on its way to a copy.</summary>
    public bool HasLinks => _lines.Values.Any(line => !line.Link.IsNobody());

    /// <summary>A group is in the log, and not yet synced: it leaves for the copies before that, so that both disks write at the same time.</summary>
    public void Wrote(RecordGroup group)
    {
        _newest = group;
        Give(new PrimaryInput.Wrote(_disk.Log.Index));
    }

    /// <summary>All that is in the log is synced.</summary>
    public void Synced() => Give(new PrimaryInput.Wrote(_disk.Log.Index));

    /// <summary>Time has passed.</summary>
    public void Tick()
    {
        Give(PrimaryInput.Tick.Instance);
        foreach (var (node, line) in _lines)
            Dial(node, line);
    }

    /// <summary>
    /// The links to the copies that have everything up to a point, and have just been told that all of it is committed: what is sent to them next finds them
    /// at that point.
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

    /// <summary>Somebody takes the data over: this owner stops.</summary>
    public void Fence(long ownership) => Give(new PrimaryInput.Fenced(ownership));

    /// <summary>The copies hear of it from this owner, who serves nobody any more: so they need not wait until his lease has run out.</summary>
    public void PassFenceOn()
    {
        foreach (var line in _lines.Values)
            line.Link.Tell(new PeerLinkCommands.Send(new BackupMessage.Fence(State.Promised) { By = State.Term.ToPeer() }));
    }

    /// <summary>Takes what concerns copies and the register.</summary>
    /// <returns>Whether the message did.</returns>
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
            line.Link.Tell(new PeerLinkCommands.Close("the owner of the data ends"));
            line.Clear();
        }

        _lines.Clear();
    }

    private string? NodeOf(IActorRef link) => _lines.FirstOrDefault(line => line.Value.Link.Equals(link)).Key;

    private Configuration.HostAndPort? AddressOf(string node) => _peers.GetValueOrDefault(node)?.Address;

    private void HandlePeers(BackupEvents.BackupPeersKnown known)
    {
        // One that is not listed now may still be linked; its address is the one it had.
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
            _log.Warning("The copy of {Origin} at {Node} takes nothing: {Reason}", _plan.Origin, node, Wording.Quote(ack.Why ?? "", Wording.SentenceCharacters));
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
            _log.Info("The data of {Origin} has copies at {Copies}; {Needed} of them must have a write before it is acknowledged", _plan.Origin, copies, changed.Now.Needed);
        else if (changed.Now.Copies.Length > 0)
            _log.Warning("The data of {Origin} has copies at {Copies} only; {Wanted} are wanted (backup.copies)", _plan.Origin, copies, changed.Wanted);
        else if (changed.Before is null)
            _log.Info("The data of {Origin} is on this disk alone until there is another worker to copy it to", _plan.Origin);
        else
            _log.Warning("The data of {Origin} is on this disk alone: no other worker has a copy", _plan.Origin);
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
        line.Link.Tell(new PeerLinkCommands.Close("the copy is not needed any more"));
        line.Clear();
    }

    /// <summary>Sends a copy everything that it may get now.</summary>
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

/// <summary>Terms and points as they are in a log, and as they are on the wire.</summary>
internal static class PeerPoints
{
    /// <summary>For the wire.</summary>
    public static PeerTerm ToPeer(this LogTerm term) => new(term.Ownership, term.Start);

    /// <summary>For the wire, and for clients: a version is the point of the record that made it.</summary>
    public static EntryVersion ToPeer(this LogPoint point) => new(point.Term.Ownership, point.Term.Start, point.Sequence);

    /// <summary>From the wire.</summary>
    public static LogTerm ToLog(this PeerTerm term) => new(term.Ownership, term.Start);

    /// <summary>From the wire.</summary>
    public static LogPoint ToLog(this EntryVersion point) => new(new LogTerm(point.Ownership, point.Start), point.Sequence);
}

/// <summary>An owner's way to one worker that holds a copy, or is to.</summary>
internal sealed class ReplicaConnection
{
    /// <summary>The link; nobody while there is none.</summary>
    public IActorRef Link { get; set; } = ActorRefs.Nobody;

    /// <summary>Whether one is being opened.</summary>
    public bool IsDialing { get; set; }

    /// <summary>When it may be dialed again.</summary>
    public TimeSpan DialAt { get; set; }

    /// <summary>All entries, while they are sent.</summary>
    public SnapshotSending? Snapshot { get; set; }

    /// <summary>Ends what is under way.</summary>
    public void Clear()
    {
        Snapshot?.Dispose();
        Snapshot = null;
        Link = ActorRefs.Nobody;
        IsDialing = false;
    }
}

/// <summary>
/// Finds out what is to become of a copy to which no owner has written for long: one that does not count any more is given up, and the data of an owner that
/// stays away is adopted, where that is configured. Used by one actor alone.
/// </summary>
/// <param name="plan">What the copy is made of.</param>
/// <param name="self">Who gets the answers of the register.</param>
internal sealed class SilentReplica(ReplicaPlan plan, IActorRef self)
{
    /// <summary>How long an owner may be silent until a copy that does not count is deleted.</summary>
    public static readonly TimeSpan ForgottenAfter = TimeSpan.FromMinutes(10);

    private readonly PrimaryQuestions _register = new(plan.Gateway, plan.Origin, self);
    private TimeSpan _askAt;

    private TimeSpan AskAfter => plan.AdoptAfter is { } after && after < ForgottenAfter ? after : ForgottenAfter;

    /// <summary>Asks the register, if it is time to.</summary>
    public void Look(ReplicaState state, TimeSpan now)
    {
        if (now < _askAt || SilenceOf(state, now) < AskAfter)
            return;
        _askAt = now + AskAfter;
        _register.Read();
    }

    /// <summary>The register has answered.</summary>
    /// <returns>What the copy's supervisor is to be told; null when nothing is to be done.</returns>
    public object? Judge(object answer, ReplicaState state, TimeSpan now)
    {
        if (_register.AnswerIn(answer) is not RegisterAnswer.Found { Value.Active: { } active })
            return null;
        var silence = SilenceOf(state, now);
        if (active.Set.Has(new ReplicaId(plan.Node, state.Store)))
            return silence >= plan.AdoptAfter ? new ReplicaEvents.Orphaned(plan.Origin, active.Owner.Node) : null;
        return silence >= ForgottenAfter ? new ReplicaEvents.Released(plan.Origin) : null;
    }

    private TimeSpan SilenceOf(ReplicaState state, TimeSpan now) => now - state.BoundUntil + plan.Rules.Lease;
}
