using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Backup.Rules;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Logs;
using ClusterActors.Actors.Telemetry;
using ClusterActors.Protocol.Backup;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Files;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup;

/// <summary>
/// Holds a replica of another worker's store. It syncs and acknowledges what the primary sends, and serves its data to a
/// worker that takes over. It has its own thread because it blocks on the disk. A damaged store is set aside and rebuilt
/// from the primary.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "PostStop disposes of them.")]
internal sealed class ReplicaActor : UntypedActor, IWithTimers
{
    /// <summary>Syncs the log. It queues after the appends already in the mailbox, so that one sync covers them all.</summary>
    private sealed record SyncNow : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Maintain : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private static readonly TimeSpan MaintenanceInterval = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter _log = Context.GetPartLogger();
    private readonly NodeMetrics _metrics = NodeMetrics.Of(Context.System);
    private readonly ReplicaOptions _options;
    private readonly SnapshotReceiver _snapshot;
    private readonly ReplicaSpace _space;
    private readonly SilentReplica _silence;

    // The newest link of each worker. Messages on an older link may be stale.
    private readonly Dictionary<string, IActorRef> _links = [];
    private StoreDisk _disk = null!;
    private ReplicaState _state = null!;
    private StoreReader _storeReader = null!;

    // The append to acknowledge after the next sync. Acknowledgements are cumulative, so only the last is kept.
    private IActorRef _primaryLink = ActorRefs.Nobody;
    private BackupMessage.Append? _unacknowledged;
    private long _through;
    private long _unsyncedBytes;

    public ReplicaActor(ReplicaOptions options)
    {
        _options = options;
        _snapshot = new SnapshotReceiver(options.Disk);
        _space = new ReplicaSpace(options, _log);
        _silence = new SilentReplica(options, Self);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => _options.Clock.GetElapsedTime(0);

    public static Props Props(ReplicaOptions options) => Akka.Actor.Props.Create(() => new ReplicaActor(options)).WithDispatcher("cluster-actors.store-dispatcher");

    protected override void PreStart()
    {
        Open();
        Timers.StartPeriodicTimer(nameof(Maintain), new Maintain(), MaintenanceInterval);
    }

    protected override void PostStop()
    {
        _snapshot.Dispose();
        _storeReader?.Dispose();
        _disk?.Dispose();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case PeerLinkEvents.Came received:
                TryHandle(received);
                received.Taken();
                break;
            case ReplicaCommands.Checkpoint request:
                Sender.Tell(new ReplicaEvents.Checkpointed(request, TryCheckpoint(request)));
                break;
            case SyncNow:
                Sync();
                break;
            case Maintain:
                RunMaintenance();
                break;
            case PeerLinkEvents.Opened opened:
                _links[opened.Node] = opened.Link;
                break;
            case PeerLinkEvents.Ended ended:
                foreach (var node in _links.Where(link => link.Value.Equals(ended.Link)).Select(link => link.Key).ToArray())
                    _links.Remove(node);
                _storeReader.End(ended.Link);
                if (ended.Link.Equals(_primaryLink))
                    _unacknowledged = null;
                break;
            case GatewayEvents.RegisterAnswered when _silence.Judge(message, _state, Now) is { } fate:
                Context.Parent.Tell(fate);
                if (fate is ReplicaEvents.Released)
                    Context.Stop(Self);
                break;
            case GatewayEvents.RegisterAnswered:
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
            disk = StoreDisk.Open(_options.Disk, _log);
        }
        catch (StoreBrokenException broken)
        {
            SetAside(broken.Message);
            disk = null;
        }

        Use(disk ?? StoreDisk.Create(_options.Disk, StoreFile.New()));
    }

    /// <summary>
    /// Sets the store aside and starts an empty one. It has a new id, so it is not in sync until the primary has filled it.
    /// </summary>
    private void Rebuild(string reason)
    {
        _storeReader.Dispose();
        _disk.Dispose();
        SetAside(reason);
        Use(StoreDisk.Create(_options.Disk, StoreFile.New()));
        _unacknowledged = null;
        _through = 0;
    }

    private void SetAside(string reason)
    {
        _metrics.CountRepair(StoreRepair.Damaged);
        _log.Error(
            "The replica of {Origin} is unusable. It was moved to {Aside} and is being rebuilt from the primary: {Reason}",
            _options.Origin, DirectoryMove.SetAside(_options.Disk.Directory), reason);
    }

    private void LogDiverged(string? aside)
    {
        if (aside is null)
            return;
        _metrics.CountRepair(StoreRepair.Diverged);
        _log.Error(
            "The replica of {Origin} had records that its primary lacks. They were moved to {Aside}. They were never acknowledged, unless a disk is older than it was or a takeover was forced",
            _options.Origin, aside);
    }

    private void Use(StoreDisk disk)
    {
        _disk = disk;
        _storeReader = new StoreReader(disk);
        _state = ReplicaState.Start(disk.File.Store, disk.File.Term, disk.Entries.Applied.Sequence, _options.Rules.Lease, Now);
        _options.Pulse?.Beat(disk.File.Store, Now);
    }

    /// <returns>Why the checkpoint could not be made; null on success.</returns>
    private string? TryCheckpoint(ReplicaCommands.Checkpoint request)
    {
        if (request.Store != _state.Store)
            return "it is not the replica that the register names";
        try
        {
            _disk.ApplyThrough(_state.Committed);
            _disk.Checkpoint(request.Target);
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or LogDamagedException or EntriesDamagedException)
        {
            return failure.Message;
        }
    }

    private void TryHandle(PeerLinkEvents.Came received)
    {
        try
        {
            HandleMessage(received);
        }
        catch (Exception damage) when (damage is LogDamagedException or EntriesDamagedException or StoreBrokenException)
        {
            Rebuild(damage.Message);
            received.Link.Tell(new PeerLinkCommands.Close("the replica was damaged and is being rebuilt"));
        }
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
                _log.Info("Deleting the replica of {Origin}, which is no longer needed", _options.Origin);
                Context.Parent.Tell(new ReplicaEvents.Released(_options.Origin));
                break;
            case BackupMessage.Fence fence:
                HandleFence(received.Link, fence);
                break;
            case BackupMessage.Scrub scrub:
                Compare(received.Link, scrub);
                break;
            case BackupMessage.Snapshot or BackupMessage.Release:
                received.Link.Tell(new PeerLinkCommands.Close("this primary has opened a newer link; reconnect"));
                break;
            default:
                if (received.Message is BackupMessage.FetchEntries { After.IsEmpty: true })
                    _disk.ApplyThrough(_state.Committed);
                if (_storeReader.Answer(received.Link, received.Message) is { } answer)
                    received.Link.Tell(new PeerLinkCommands.Send(answer));
                break;
        }
    }

    private void HandleAppend(IActorRef link, BackupMessage.Append append)
    {
        _space.Check(append.Records.Span);
        if (!AcceptsTerm(link, append.Term.ToLog(), append.Sent))
            return;
        var after = append.After.ToLog();
        if (ReplicaRules.Missing(_disk.Log.Index, after) is { } last)
        {
            link.Tell(new PeerLinkCommands.Send(ReplicaReplies.Behind(_state, last, append.Term, append.Sent)));
            return;
        }

        // Advance only after the write, because an earlier append may still await its acknowledgement.
        if (append.Records.IsEmpty)
            _through = after.Sequence;
        else if (!TryWrite(link, append, after))
            return;
        if (_unacknowledged is null)
            Self.Tell(new SyncNow(), ActorRefs.NoSender);
        (_primaryLink, _unacknowledged) = (link, append);
    }

    /// <summary>Returns whether the primary's term is accepted. If it is not, sends a refusal.</summary>
    private bool AcceptsTerm(IActorRef link, LogTerm term, long sent)
    {
        var (verdict, state) = ReplicaRules.AcceptTerm(_state, term, _options.Rules.Lease, Now);
        verdict = _space.Refusal is null ? verdict : ReplicaVerdict.Broken;
        if (verdict == ReplicaVerdict.Accepted)
        {
            Promise(state);
            _options.Pulse?.Beat(state.Store, state.LeaseUntil - _options.Rules.Lease);
            return true;
        }

        link.Tell(new PeerLinkCommands.Send(ReplicaReplies.Refusal(_state, verdict, _space.Refusal, term.ToPeer(), sent)));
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

    private bool TryWrite(IActorRef link, BackupMessage.Append append, LogPoint after)
    {
        if (!RecordGroup.TryRead(append.Records, out var batch, out var reason) || batch!.First.Sequence != after.Sequence + 1)
        {
            link.Tell(new PeerLinkCommands.Close($"the records after {after} are corrupt: {reason ?? $"the first is {batch!.First}"}"));
            return false;
        }

        try
        {
            LogDiverged(ReplicaLog.Write(_disk, _state, append.Term.ToLog(), batch));
            _through = batch.Last.Sequence;
            _unsyncedBytes += batch.Bytes.Length;
            return true;
        }
        catch (LogNoRoomException full)
        {
            _space.Refuse(full.Message);
            _ = AcceptsTerm(link, append.Term.ToLog(), append.Sent);
            return false;
        }
    }

    private void Sync()
    {
        if (_unacknowledged is not { } append)
            return;
        _unacknowledged = null;
        var begun = append.Records.IsEmpty ? 0 : _metrics.SyncDuration.Begin();
        _disk.Log.Sync();
        _metrics.SyncDuration.End(begun);
        _state = ReplicaRules.Share(_state, append.Commit, _through);
        if (!_state.IsConfirmed && IsNewest(_primaryLink))
            _state = ReplicaRules.Confirm(_state, _disk.Log.Index, append.Commit);
        _options.Pulse?.IsConfirmed = _state.IsConfirmed;
        _primaryLink.Tell(new PeerLinkCommands.Send(new BackupMessage.Ack(append.Term, _state.Store, _through, append.Sent)));
        _disk.ApplyIfBacklogged(_state.Committed, _unsyncedBytes);
        _unsyncedBytes = 0;
    }

    private void HandleSnapshot(IActorRef link, BackupMessage.Snapshot part)
    {
        var (term, point) = (part.Term.ToLog(), part.Point.ToLog());
        _space.Check(part.Records.Span);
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

        if (_snapshot.Append(part) is { } store)
            Replace(store, term, point);
        var through = part.IsLast && _disk.Log.Index.Last.Sequence >= point.Sequence ? point.Sequence : 0;
        link.Tell(new PeerLinkCommands.Send(new BackupMessage.Ack(part.Term, _state.Store, through, part.Sent)));
    }

    private void Replace(IncomingStore incoming, LogTerm term, LogPoint point)
    {
        _storeReader.Dispose();
        _disk.Dispose();
        var before = _state;
        Use(incoming.Complete(_disk.File));
        _state = ReplicaRules.Share(_state with { Promised = term, LeaseUntil = before.LeaseUntil, IsConfirmed = before.IsConfirmed }, point.Sequence, point.Sequence);
        _log.Info("The replica of {Origin} has loaded a snapshot through {Point}", _options.Origin, point);
    }

    private void HandleFence(IActorRef link, BackupMessage.Fence fence)
    {
        var (verdict, state) = ReplicaRules.Fence(_state, fence.Ownership, Now, fence.By?.ToLog());
        if (verdict == ReplicaVerdict.Accepted)
            Promise(state);
        link.Tell(new PeerLinkCommands.Send(ReplicaReplies.Fenced(_state, verdict, _disk.Log.Index.Last, Now)));
    }

    private void Compare(IActorRef link, BackupMessage.Scrub scrub)
    {
        if (scrub.After.IsEmpty)
        {
            // All records sent before this message are committed.
            Sync();
            _disk.ApplyThrough(_state.Committed);
        }

        var (answer, damage) = ReplicaScrub.Compare(_storeReader, _state.Store, link, scrub);
        link.Tell(new PeerLinkCommands.Send(answer));
        if (damage is not null)
            throw new StoreBrokenException(damage);
    }

    private void RunMaintenance()
    {
        _silence.ReadRegisterIfDue(_state, Now);
        _disk.ApplyThrough(_state.Committed);
        _space.Measure();
        if (_space.IsFull)
            _disk.ReclaimSpace(_options.FreeBytes, _options.ReserveBytes, _log);
        _disk.DropBefore(_storeReader.NeededFrom, _options.FreeBytes(_options.Disk.Directory));
    }
}

/// <summary>Configures a <see cref="ReplicaActor"/>.</summary>
internal sealed record ReplicaOptions
{
    public required string Origin { get; init; }

    /// <summary>Node id of this worker.</summary>
    public required string Node { get; init; }

    /// <summary>Forwards register queries to the leader.</summary>
    public required IActorRef Gateway { get; init; }

    /// <summary>How long the primary may be silent before its store is adopted; null to adopt only on command.</summary>
    public required TimeSpan? AdoptAfter { get; init; }

    public required StoreDiskOptions Disk { get; init; }

    public required BackupRules Rules { get; init; }

    /// <summary>Puts are rejected when fewer bytes are free on the disk.</summary>
    public required long ReserveBytes { get; init; }

    /// <summary>Returns the free bytes on the disk of a directory.</summary>
    public required Func<string, long> FreeBytes { get; init; }

    /// <summary>The lease clock. It counts through suspend.</summary>
    public required TimeProvider Clock { get; init; }

    /// <summary>The id of the fleet store that a partition belongs to; null for a local store.</summary>
    public string? Fleet { get; init; }

    /// <summary>Receives the time of each message from the primary; null if that is not needed.</summary>
    public ReplicaPulse? Pulse { get; init; }
}

/// <summary>When a replica last heard from a primary. The replica writes it, and any thread reads it.</summary>
internal sealed class ReplicaPulse
{
    private volatile string? _store;
    private long _ticks;

    /// <summary>The id of the replica's store; null until it is open.</summary>
    public string? Store => _store;

    /// <summary>The time on the lease clock.</summary>
    public TimeSpan At => TimeSpan.FromTicks(Volatile.Read(ref _ticks));

    /// <inheritdoc cref="ReplicaState.IsConfirmed"/>
    public bool IsConfirmed
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public void Beat(string store, TimeSpan now)
    {
        Volatile.Write(ref _ticks, now.Ticks);
        _store = store;
    }
}

/// <summary>Commands for a <see cref="ReplicaActor"/>.</summary>
internal static class ReplicaCommands
{
    /// <summary>Links the committed entries into a new store on this worker. The reply is <see cref="ReplicaEvents.Checkpointed"/>.</summary>
    /// <param name="Origin">The origin.</param>
    /// <param name="Store">The id that the replica must have.</param>
    /// <param name="Target">The new store.</param>
    public sealed record Checkpoint(string Origin, string Store, StoreDiskOptions Target) : IOriginMessage, INoSerializationVerificationNeeded;
}

/// <summary>Events from a <see cref="ReplicaActor"/>.</summary>
internal static class ReplicaEvents
{
    /// <summary>The replica is no longer needed and can be deleted.</summary>
    public sealed record Released(string Origin) : IOriginMessage, INoSerializationVerificationNeeded;

    /// <summary>The reply to a checkpoint request. <c>Failure</c> is null on success.</summary>
    public sealed record Checkpointed(ReplicaCommands.Checkpoint Request, string? Failure) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The primary of an in-sync replica has been silent for <see cref="ReplicaOptions.AdoptAfter"/>.</summary>
    public sealed record Orphaned(string Origin, string PrimaryNode) : INoSerializationVerificationNeeded;
}

/// <summary>A replica's replies to appends and fences (PROTOCOL.md section 4.10, actions 42 and 46).</summary>
internal static class ReplicaReplies
{
    /// <summary>Refuses an append or snapshot part, and echoes its <paramref name="term"/> and <paramref name="sent"/>.</summary>
    public static BackupMessage.Ack Refusal(ReplicaState state, ReplicaVerdict verdict, string? why, PeerTerm term, long sent) => new(term, state.Store, 0, sent)
    {
        Refused = verdict switch
        {
            ReplicaVerdict.Fenced => AckRefusal.Fenced,
            ReplicaVerdict.Waits => AckRefusal.Waits,
            _ => AckRefusal.Broken,
        },
        Promised = state.Promised.ToPeer(),
        Why = why,
    };

    /// <summary>
    /// Refuses an append whose preceding record is missing. The primary can continue from <paramref name="last"/>.
    /// </summary>
    public static BackupMessage.Ack Behind(ReplicaState state, LogPoint last, PeerTerm term, long sent) =>
        new(term, state.Store, 0, sent) { Refused = AckRefusal.Behind, Last = last.ToPeer() };

    /// <summary>Replies to a fence with the replica's state after it and its last record.</summary>
    public static BackupMessage.Fenced Fenced(ReplicaState state, ReplicaVerdict verdict, LogPoint last, TimeSpan now)
    {
        var answer = new BackupMessage.Fenced(state.Store, state.Promised.ToPeer(), last.ToPeer(), state.ReportedCommit);
        return verdict switch
        {
            ReplicaVerdict.Waits => answer with { WaitMs = (long)Math.Ceiling((state.LeaseUntil - now).TotalMilliseconds) },
            ReplicaVerdict.Fenced => answer with { Refused = $"ownership {state.Promised.Ownership} was already accepted" },
            _ => answer,
        };
    }
}
