using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Core;
using ClusterActors.Core.Telemetry;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Engine;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Transfer;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Replicas;

/// <summary>
/// Holds a replica of another worker's store. It syncs and acknowledges what the primary sends, and serves its data to a
/// worker that takes over. It blocks on the disk, so it has its own thread or runs on the store loop. A damaged store is set aside and rebuilt
/// from the primary.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "PostStop disposes of them.")]
internal sealed class ReplicaActor : PartActor
{
    /// <summary>Syncs the log. It queues after the appends already in the mailbox, so that one sync covers them all.</summary>
    private sealed record SyncNow : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The shared log was synced.</summary>
    private sealed record Synced : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static Synced Instance { get; } = new();
    }

    /// <summary>The offloaded work is done.</summary>
    private sealed record Resume : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Long work for a link. It returns the step that completes it in the actor.</summary>
    private sealed record Work(IActorRef Link, Func<Action> Run);

    // Records that stay in memory for longer survive a garbage collection, and lengthen its pause.
    private static readonly TimeSpan ApplyInterval = TimeSpan.FromMilliseconds(100);

    private readonly NodeMetrics _metrics = NodeMetrics.Of(Context.System);
    private readonly ReplicaOptions _options;
    private readonly SnapshotReceiver _snapshot;
    private readonly ReplicaSpace _space;
    private readonly SilentReplica _silence;
    private readonly EarlierStore? _earlier;

    // The newest link of each worker. Messages on an older link may be stale.
    private readonly Dictionary<string, IActorRef> _links = [];

    // Fences that wait for the lease. They are answered early if the primary gives its lease up.
    private readonly Dictionary<IActorRef, BackupMessage.Fence> _waitingFences = [];

    // Messages that wait for the offloaded work. The links limit them.
    private readonly Queue<object> _postponed = new();
    private readonly Offloaded<Action> _offloaded;
    private readonly Action _synced;
    private Work? _work;
    private StoreDisk _disk = null!;
    private ReplicaState _state = null!;
    private StoreReader _storeReader = null!;

    // The appends that wait for a sync, with the last sequence that each has matched.
    private readonly Queue<(IActorRef Link, BackupMessage.Append Append, long Through)> _unacknowledged = new();
    private bool _awaitsSync;
    private long _unsyncedBytes;
    private TimeSpan _applyAt;

    public ReplicaActor(ReplicaOptions options)
    {
        _options = options;
        _snapshot = new SnapshotReceiver(options.Disk);
        _space = new ReplicaSpace(options, Log);
        _silence = new SilentReplica(options, Self);
        _earlier = options.Local is var (origins, time) ? new EarlierStore(options, origins, time, Self, Log) : null;
        var self = Self;
        _offloaded = new Offloaded<Action>(options.Disk, () => self.Tell(new Resume(), ActorRefs.NoSender));
        _synced = () => self.Tell(Synced.Instance, ActorRefs.NoSender);
    }

    private TimeSpan Now => _options.Clock.GetElapsedTime(0);

    public static Props Props(ReplicaOptions options) =>
        Akka.Actor.Props.Create(() => new ReplicaActor(options)).WithDispatcher("cluster-actors.store-dispatcher");

    protected override void PreStart()
    {
        Open();
        _options.Disk.StartTicks(Self, Timers, beatInterval: null);
    }

    protected override void PostStop()
    {
        _earlier?.EndReport();
        _options.Disk.StopTicks(Self);
        _options.Disk.Offload(_snapshot.Dispose);
        _storeReader?.Dispose();
        _disk?.Dispose();
    }

    protected override void OnReceive(object message)
    {
        if (_work is null)
            Handle(message);
        else if (message is Resume)
            ContinueWork();
        else if (message is not StoreTicks.Maintain)
            _postponed.Enqueue(message);
        while (_work is null && _postponed.TryDequeue(out var next))
            Handle(next);
    }

    private void Handle(object message)
    {
        switch (message)
        {
            case PeerLinkEvents.Came received:
                TryHandle(received);
                received.Taken();
                break;
            case ReplicaCommands.Promote request:
                request.ReplyTo.Tell(new ReplicaEvents.PromotionEnded(TryPromote(request)));
                break;
            case ReplicaCommands.Delete:
                Leave(_disk.Delete);
                break;
            case SyncNow:
                _awaitsSync = false;
                Sync();
                break;
            case Synced:
                _awaitsSync = false;
                _disk.CheckSynced();
                Acknowledge();
                SyncSoon();
                break;
            case StoreTicks.Maintain:
                RunMaintenance();
                break;
            case PeerLinkEvents.Opened opened:
                _links[opened.Node] = opened.Link;
                break;
            case PeerLinkEvents.Ended ended:
                foreach (var node in _links.Where(link => link.Value.Equals(ended.Link)).Select(link => link.Key).ToArray())
                    _links.Remove(node);
                _storeReader.End(ended.Link);
                _waitingFences.Remove(ended.Link);
                break;
            case ReplicaCommands.Founded founded:
                _earlier?.NoteFounding(founded.At);
                break;
            case ReplicaCommands.Reclaim:
                _earlier?.Choose();
                break;
            case GatewayEvents.RegisterAnswered
                when (_earlier?.Judge(message, _state, _disk.Log.Index) ?? _silence.Judge(message, _state, _disk.Log.Index, Now)) is { } fate:
                Context.Parent.Tell(fate);
                break;
            case GatewayEvents.RegisterAnswered or Resume:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Open()
    {
        StoreDisk? disk;
        try
        {
            disk = _options.Disk.Open(Log);
        }
        catch (StoreBrokenException broken)
        {
            SetAside(broken.Message);
            disk = null;
        }

        Use(disk ?? _options.Disk.Create(StoreFile.New()));
    }

    /// <summary>
    /// Sets the store aside and starts an empty one. It has a new id, so it is not in sync until the primary has filled it.
    /// </summary>
    private void Rebuild(string reason)
    {
        _storeReader.Dispose();
        _disk.Dispose();
        SetAside(reason);
        Use(_options.Disk.Create(StoreFile.New()));
    }

    private void SetAside(string reason)
    {
        _metrics.CountRepair(StoreRepair.Damaged);
        Log.Error(
            "The replica of {Origin} is unusable. It was moved to {Aside} and is being rebuilt from the primary: {Reason}",
            _options.Origin, _options.Disk.SetAside(), reason);
    }

    private void LogDiverged(string? aside)
    {
        if (aside is null)
            return;
        _metrics.CountRepair(StoreRepair.Diverged);
        Log.Error(
            "The replica of {Origin} had records that its primary lacks. They were moved to {Aside}. "
                + "They were never acknowledged, unless a disk is older than it was or a takeover was forced",
            _options.Origin, aside);
    }

    private void Use(StoreDisk disk)
    {
        _disk = disk;
        _unacknowledged.Clear();
        _storeReader = new StoreReader(disk);
        _state = ReplicaState.Start(disk.File.Store, disk.File.Term, disk.Entries.Applied.Sequence, _options.Lease?.Outstanding() ?? _options.Rules.Lease, Now);
        _options.Pulse?.Beat(disk.File.Store, Now);
    }

    /// <returns>Why the replica cannot become the primary's store; null on success.</returns>
    private string? TryPromote(ReplicaCommands.Promote request)
    {
        var term = new LogTerm(request.Ownership, 0);
        if (request.Store != _state.Store || _state.Promised != term || request.Target.Exists)
            return "it has changed since it was fenced";
        try
        {
            foreach (var batch in request.Tail.Where(batch => batch.Last.Sequence >= _state.Committed))
                LogDiverged(ReplicaLog.Write(_disk, _state, term, batch.From(_state.Committed)));
        }
        catch (Exception failure) when (failure is LogNoRoomException or StoreBrokenException)
        {
            return failure.Message;
        }

        Leave(() => ((EngineDisk)_disk).MoveTo(request.Target, _disk.File));
        return null;
    }

    /// <summary>Gives the store up and stops.</summary>
    private void Leave(Action giveUp)
    {
        _storeReader.Dispose();
        _postponed.Clear();
        giveUp();
        Become(static _ => { });
        Context.Stop(Self);
    }

    private void TryHandle(PeerLinkEvents.Came received)
    {
        try
        {
            HandleMessage(received);
        }
        catch (Exception damage) when (IsDamage(damage))
        {
            HandleDamage(received.Link, damage);
        }
    }

    private void Offload(IActorRef link, Func<Action> run)
    {
        _work = new Work(link, run);
        ContinueWork();
    }

    private void ContinueWork()
    {
        var work = _work!;
        try
        {
            if (_offloaded.Take(work.Run) is not { } complete)
                return;
            _work = null;
            complete();
        }
        catch (Exception damage) when (IsDamage(damage))
        {
            _work = null;
            HandleDamage(work.Link, damage);
        }
    }

    private static bool IsDamage(Exception failure) => failure is LogDamagedException or EntriesDamagedException or StoreBrokenException;

    private void HandleDamage(IActorRef link, Exception damage)
    {
        Rebuild(damage.Message);
        link.Tell(new PeerLinkCommands.Close("the replica was damaged and is being rebuilt"));
    }

    private void HandleMessage(PeerLinkEvents.Came received)
    {
        switch (received.Message)
        {
            case BackupMessage.Append append:
                HandleAppend(received.Link, append);
                break;
            case BackupMessage.Snapshot part when IsNewest(received.Link):
                HandleSnapshot(received.Link, part);
                break;
            case BackupMessage.Release release when IsNewest(received.Link) && ReplicaRules.IsReleased(_state, release.Term.ToLog(), release.Store):
                Log.Info("Deleting the replica of {Origin}, which is no longer needed", _options.Origin);
                Context.Parent.Tell(new ReplicaEvents.Released(_options.Origin));
                break;
            case BackupMessage.Fence fence:
                HandleFence(received.Link, fence);
                break;
            case BackupMessage.Scrub scrub:
                Compare(received.Link, scrub);
                break;
            case BackupMessage.Pause or BackupMessage.Resume:
                received.Link.Tell(new PeerLinkCommands.Send(new BackupMessage.Paused("it has only a replica")));
                break;
            case BackupMessage.Snapshot or BackupMessage.Release:
                received.Link.Tell(new PeerLinkCommands.Close("this primary has opened a newer link; reconnect"));
                break;
            case var read:
                if (read is BackupMessage.FetchEntries { After.IsEmpty: true })
                    _disk.ApplyThrough(_state.Committed);
                if (_storeReader.Answer(received.Link, read) is { } answer)
                    received.Link.Tell(new PeerLinkCommands.Send(answer));
                break;
        }
    }

    private void HandleAppend(IActorRef link, BackupMessage.Append append)
    {
        _space.CheckAppend(append.Records.Span, hasAllCommitted: _disk.Log.Index.Last.Sequence >= append.Commit);
        if (!AcceptsTerm(link, append.Term.ToLog(), append.Sent))
            return;
        var after = append.After.ToLog();
        if (ReplicaRules.Missing(_disk.Log.Index, after) is { } last)
        {
            link.Tell(new PeerLinkCommands.Send(ReplicaReplies.Behind(_state, last, append.Term, append.Sent)));
            return;
        }

        if ((append.Records.IsEmpty ? after.Sequence : TryWrite(link, append, after)) is not { } through)
            return;
        _unacknowledged.Enqueue((link, append, through));
        SyncSoon();
    }

    private void SyncSoon()
    {
        if (_awaitsSync || _unacknowledged.Count == 0)
            return;
        _awaitsSync = true;
        if (!_disk.SyncWithOthers(_synced))
            Self.Tell(new SyncNow(), ActorRefs.NoSender);
    }

    /// <summary>Returns whether the primary's term is accepted. If it is not, sends a refusal.</summary>
    private bool AcceptsTerm(IActorRef link, LogTerm term, long sent)
    {
        var now = Now;
        var (verdict, state) = ReplicaRules.AcceptTerm(_state, term, _options.Lease?.Grant(now) ?? _options.Rules.Lease, now);
        var refusal = _earlier?.Refuses(_state, _disk.Log.Index, term) == true ? EarlierStore.Refusal : _space.Refusal;
        verdict = refusal is null ? verdict : ReplicaVerdict.Broken;
        if (verdict == ReplicaVerdict.Accepted)
        {
            Promise(state);
            _options.Pulse?.Beat(state.Store, now);
            return true;
        }

        link.Tell(new PeerLinkCommands.Send(ReplicaReplies.Refusal(_state, verdict, refusal, term.ToPeer(), sent)));
        return false;
    }

    private bool IsNewest(IActorRef link) => _links.ContainsValue(link);

    /// <summary>
    /// Persists a newly accepted term before any reply. Pending appends of the older primary are synced and acknowledged
    /// first, so that neither primary gets an acknowledgement meant for the other.
    /// </summary>
    private void Promise(ReplicaState state)
    {
        if (state.Promised != _state.Promised)
        {
            Sync();
            state = state with { Shared = _state.Shared, Committed = _state.Committed, IsConfirmed = _state.IsConfirmed };
            _disk.Save(_disk.File with { Term = state.Promised, Promised = state.Promised.Ownership });
        }

        _state = state;
    }

    /// <returns>The last sequence of the append; null if it was not written.</returns>
    private long? TryWrite(IActorRef link, BackupMessage.Append append, LogPoint after)
    {
        if (!RecordGroup.TryRead(append.Records, out var batch, out var reason) || batch!.First.Sequence != after.Sequence + 1)
        {
            link.Tell(new PeerLinkCommands.Close($"the records after {after} are corrupt: {reason ?? $"the first is {batch!.First}"}"));
            return null;
        }

        try
        {
            LogDiverged(ReplicaLog.Write(_disk, _state, append.Term.ToLog(), batch));
            _unsyncedBytes += batch.Bytes.Length;
            if (Log.IsDebugEnabled)
                Log.Debug("The replica of {Origin} has received the records {First} to {Last}", _options.Origin, batch.First.Sequence, batch.Last.Sequence);
            return batch.Last.Sequence;
        }
        catch (LogNoRoomException full)
        {
            _space.Refuse(full.Message);
            _ = AcceptsTerm(link, append.Term.ToLog(), append.Sent);
            return null;
        }
    }

    private void Sync()
    {
        if (_unacknowledged.Count == 0)
            return;
        var begun = _disk.Log.Index.Durable == _disk.Log.Index.Last.Sequence ? 0 : _metrics.SyncDuration.Begin();
        _disk.Log.Sync();
        _metrics.SyncDuration.End(begun);
        Acknowledge();
    }

    /// <summary>Acknowledges the appends that are durable. Acknowledgements are cumulative, so only the last one is sent.</summary>
    private void Acknowledge()
    {
        (IActorRef, BackupMessage.Append, long)? last = null;
        while (_unacknowledged.TryPeek(out var next) && next.Through <= _disk.Log.Index.Durable)
            last = _unacknowledged.Dequeue();
        if (last is not var (link, append, through))
            return;
        _state = ReplicaRules.Share(_state, append.Commit, through);
        if (!_state.IsConfirmed && IsNewest(link))
            _state = ReplicaRules.Confirm(_state, _disk.Log.Index, append.Commit);
        _options.Pulse?.IsConfirmed = _state.IsConfirmed;
        link.Tell(new PeerLinkCommands.Send(new BackupMessage.Ack(append.Term, _state.Store, through, append.Sent)));
        _disk.ApplyIfBacklogged(_state.Committed, _unsyncedBytes);
        _unsyncedBytes = 0;
        if (Now < _applyAt)
            return;
        _applyAt = Now + ApplyInterval;
        _disk.BeginToApply(_state.Committed);
    }

    private void HandleSnapshot(IActorRef link, BackupMessage.Snapshot part)
    {
        var term = part.Term.ToLog();
        var point = part.Point.ToLog();
        _space.CheckSnapshot(part.Records.Span);
        if (!AcceptsTerm(link, term, part.Sent))
            return;
        if (part.Part == 0)
        {
            Sync();
            _snapshot.Dispose();
            if (ReplicaRules.NeedsSnapshot(_state, _disk.Log.Index, term, point))
            {
                if (point.Sequence < _disk.Log.Index.Last.Sequence)
                    LogDiverged(ReplicaLog.Cut(_disk, _state, term, point.Sequence));
                _snapshot.Begin();
            }
        }

        Offload(link, () =>
        {
            _snapshot.Append(part);
            return () => AcknowledgeSnapshot(link, part);
        });
    }

    private void AcknowledgeSnapshot(IActorRef link, BackupMessage.Snapshot part)
    {
        var point = part.Point.ToLog();
        if (_snapshot.TakeLoaded() is { } store)
            Replace(store, part.Term.ToLog(), point);
        var through = part.IsLast && _disk.Log.Index.Last.Sequence >= point.Sequence ? point.Sequence : 0;
        link.Tell(new PeerLinkCommands.Send(new BackupMessage.Ack(part.Term, _state.Store, through, part.Sent)));
    }

    private void Replace(IncomingStore incoming, LogTerm term, LogPoint point)
    {
        _storeReader.Dispose();
        _disk.Dispose();
        var before = _state;
        Use(incoming.Complete(_disk.File));
        _state = ReplicaRules.Share(
            _state with { Promised = term, LeaseUntil = before.LeaseUntil, IsConfirmed = before.IsConfirmed }, point.Sequence, point.Sequence);
        Log.Info("The replica of {Origin} has loaded a snapshot through {Point}", _options.Origin, point);
    }

    private void HandleFence(IActorRef link, BackupMessage.Fence fence)
    {
        var (verdict, state) = ReplicaRules.Fence(_state, fence.Ownership, Now, fence.By?.ToLog());
        if (verdict == ReplicaVerdict.Accepted)
            Promise(state);
        link.Tell(new PeerLinkCommands.Send(ReplicaReplies.Fenced(_state, verdict, _disk.Log.Index.Last, Now)));
        if (verdict == ReplicaVerdict.Waits)
            _waitingFences[link] = fence;
        else
            _waitingFences.Remove(link);
        if (verdict != ReplicaVerdict.Accepted || fence.By is null)
            return;
        foreach (var (other, waiting) in _waitingFences.Where(one => one.Value == new BackupMessage.Fence(fence.Ownership)).ToArray())
            HandleFence(other, waiting);
    }

    private void Compare(IActorRef link, BackupMessage.Scrub scrub)
    {
        if (scrub.After.IsEmpty)
        {
            // All records sent before this message are committed.
            Sync();
            _disk.ApplyThrough(_state.Committed);
        }

        var view = _storeReader.ViewOf(link, reopen: scrub.After.IsEmpty);
        var store = _state.Store;
        Offload(link, () =>
        {
            var (answer, damage) = ReplicaScrub.Compare(view, store, scrub);
            return () => AnswerScrub(link, scrub, answer, damage);
        });
    }

    private void AnswerScrub(IActorRef link, BackupMessage.Scrub scrub, BackupMessage.Scrubbed answer, string? damage)
    {
        if (scrub.Through.IsEmpty)
            _storeReader.End(link);
        link.Tell(new PeerLinkCommands.Send(answer));
        if (damage is not null)
            throw new StoreBrokenException(damage);
    }

    private void RunMaintenance()
    {
        _silence.IsInTheWay = _space.IsFull && _options.Space.HasShrunk;
        _silence.ReadRegisterIfDue(_state, Now);
        _earlier?.ReadRegisterIfDue(_state, _disk.Log.Index, Now);
        _disk.BeginToApply(_state.Committed);
        _space.Measure();
        if (_space.IsFull)
            _disk.ReclaimSpace(_options.FreeBytes, _options.ReserveBytes, Log);
        _disk.DropBefore(_storeReader.NeededFrom, _options.FreeBytes(_options.Disk.Directory));
    }
}
