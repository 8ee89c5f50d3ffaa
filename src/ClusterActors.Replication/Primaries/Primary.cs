using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Data;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Failover;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Stores;
using ClusterActors.Replication.Transfer;
using ClusterActors.Replication.Writes;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Primaries;

/// <summary>
/// One term of a primary: its store, writes, replicas and remote readers. Used by one actor, whose thread it blocks on the
/// disk. Disk failures and corruption throw; after that only <see cref="End"/> may be called.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "End disposes of them.")]
internal sealed class Primary
{
    /// <summary>
    /// A fence that waits for the writes in flight, so that a planned move leaves no outcome unknown. It waits while the replicas
    /// respond, however slowly, but at most for a lease.
    /// </summary>
    private sealed record DelayedFence(IActorRef Link, long Ownership, TimeSpan Until);

    /// <summary>The pause in which a backup takes the snapshots of all partitions (rule B18).</summary>
    private sealed record BackupPause(IActorRef Link, TimeSpan Until);

    /// <summary>After this time, the next tick ends a pause. Together they stay below one second.</summary>
    public static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(750);

    private readonly PrimaryOptions _options;
    private readonly OpenOrigin _origin;
    private readonly PrimaryReplicas _replicas;
    private readonly PrimaryWriter _writer;
    private readonly StoreReader _storeReader;
    private readonly ILoggingAdapter _log;
    private readonly Action _wake;

    // The links of the workers that are taking over, and their node ids.
    private readonly Dictionary<IActorRef, string> _readers = [];
    private TimeSpan? _noQuorumSince;
    private DelayedFence? _fence;
    private BackupPause? _pause;
    private ScrubRound? _scrub;
    private TimeSpan _scrubAt;

    /// <summary>
    /// Starts a term. <paramref name="failover"/> is the result of the failover, or null on a standalone server.
    /// </summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public Primary(
        PrimaryOptions options,
        StoreDisk disk,
        FailoverEvents.Succeeded? failover,
        ImmutableDictionary<string, BackupPeer> peers,
        IActorRef self,
        ILoggingAdapter log)
    {
        _options = options;
        _log = log;
        _wake = () => self.Tell(PrimaryCommands.Tick.Instance, ActorRefs.NoSender);
        _scrubAt = options.ScrubInterval is { } every ? Now + every : TimeSpan.MaxValue;
        _origin = OpenOrigin.Begin(disk, failover?.Ownership, options.Time, options.Clock);
        _replicas = new PrimaryReplicas(options, disk, peers, self, log, failover);
        _writer = new PrimaryWriter(options, _origin, _replicas, () => self.Tell(PrimaryCommands.Synced.Instance, ActorRefs.NoSender), log);
        _storeReader = new StoreReader(disk);
        options.Store.FullReason = null;
        options.Store.Successor = null;
        _writer.CheckSpace();
        AdvanceCommit();
    }

    /// <summary>
    /// Why the term ended: <see cref="PrimaryEffect.End"/> or <see cref="PrimaryEffect.RenewOwnership"/>; null until then.
    /// </summary>
    public PrimaryEffect? EndReason => _replicas.End;

    public PrimaryState State => _replicas.State;

    /// <summary>Whether entries can be read now.</summary>
    public bool Serves => Now < State.ServesUntil;

    /// <summary>The committed entries, readable on any thread.</summary>
    public CommittedEntries Entries => _origin.Entries;

    /// <summary>Why writes are rejected; null while they are accepted.</summary>
    public string? Refusal => _writer.Refusal;

    /// <inheritdoc cref="PrimaryWriter.IsFull"/>
    public bool IsFull => _writer.IsFull;

    /// <summary>The result of the last scrub; null before the first.</summary>
    public ScrubResult? Scrubbed { get; private set; }

    /// <summary>Entries compared so far; null unless a scrub is running.</summary>
    public long? Scrubbing => _scrub?.Entries;

    /// <summary>Whether nothing is due before the next heartbeat.</summary>
    public bool IsAtRest =>
        !_writer.HasUncommitted && _scrub is null && _pause is null && _writer.QuorumRefusal is null && _replicas.IsAtRest && Serves;

    private TimeSpan Now => _options.Clock.GetElapsedTime(0);

    /// <summary>Handles a message. Returns false if it does not concern this primary.</summary>
    public bool TryHandle(object message)
    {
        _writer.Settle();
        switch (message)
        {
            case PrimaryCommands.WritesQueued:
                _writer.TakeWrites();
                return true;
            case PrimaryCommands.Synced:
                _writer.HandleSharedSync();
                AdvanceCommit();
                return true;
            case PeerLinkEvents.Opened { IsDialed: false } opened:
                _readers[opened.Link] = opened.Node;
                return true;
            case PeerLinkEvents.Came { Message: BackupMessage.Fence fence } received:
                FenceWhenSettled(received.Link, fence.Ownership);
                received.Taken();
                return true;
            case PeerLinkEvents.Came { Message: BackupMessage.Scrubbed scrubbed } received:
                _scrub?.HandleAnswer(received.Link, scrubbed);
                received.Taken();
                EndScrub();
                return true;
            case PeerLinkEvents.Came { Message: BackupMessage.Pause or BackupMessage.Resume } received:
                var refusal = received.Message is BackupMessage.Pause ? TryPause(received.Link) : TryResume(received.Link);
                received.Link.Tell(new PeerLinkCommands.Send(new BackupMessage.Paused(refusal)));
                received.Taken();
                return true;
            case PeerLinkEvents.Came received when Answer(received) is { } answer:
                received.Link.Tell(new PeerLinkCommands.Send(answer));
                received.Taken();
                return true;
            default:
                if (message is PeerLinkEvents.Ended ended)
                {
                    _readers.Remove(ended.Link);
                    _storeReader.End(ended.Link);
                    _scrub?.Lose(ended.Link);
                    EndScrub();
                    if (ended.Link.Equals(_pause?.Link))
                        EndPause();
                }

                var isHandled = _replicas.TryHandle(message);
                AdvanceCommit();
                return isHandled;
        }
    }

    /// <summary>Drives replication and its timeouts.</summary>
    public void Tick()
    {
        _writer.Settle();
        if (Now >= _pause?.Until)
        {
            _log.Info("A backup has not ended its pause of {Origin} within {Milliseconds} ms. Writes continue", _options.Origin, MaxPause.TotalMilliseconds);
            EndPause();
        }

        _replicas.Tick();
        AdvanceCommit();
        _writer.QuorumRefusal = WhyNoQuorum();
        _noQuorumSince = _writer.QuorumRefusal is null ? null : _noQuorumSince ?? Now;
        if (Now > _noQuorumSince + State.Rules.Lease)
            _writer.RefuseWaiters(PrimaryWriter.Unknown);
        _writer.TakeHeld();

        // What stays in memory for long survives a garbage collection, and lengthens its pause.
        _origin.Entries.ApplyIfIdle();
        _origin.Disk.Evict(Math.Min(_origin.Disk.Entries.Applied.Sequence, _replicas.NeededFrom - 1));
        _scrub?.Continue();
        EndScrub();
    }

    /// <summary>Sends the heartbeats.</summary>
    public void Beat()
    {
        Tick();
        _replicas.Beat();
    }

    /// <summary>Runs periodic maintenance: free space, expiry, log trimming and scrubs.</summary>
    public void RunMaintenance()
    {
        _writer.Settle();
        _writer.CheckSpace();
        if (Serves)
            _writer.Expire();
        if (_writer.IsFull)
            _origin.Disk.ReclaimSpace(_options.FreeBytes, _options.ReserveBytes, _log);
        var needed = Math.Min(_storeReader.NeededFrom, IsTooLong() ? long.MaxValue : _replicas.NeededFrom);
        _origin.Disk.DropBefore(needed, _options.FreeBytes(_options.Disk.Directory));
        _replicas.Synced();
        if (Now >= _scrubAt)
            Scrub();
    }

    /// <summary>Starts a scrub as soon as all writes are committed.</summary>
    public void Scrub()
    {
        _scrubAt = Now;
        _origin.Entries.Apply();
        var applied = _origin.Disk.Entries.Applied;
        if (_scrub is not null || !Serves || applied.Sequence != State.Committed)
            return;
        _scrubAt = _options.ScrubInterval is { } every ? Now + every : TimeSpan.MaxValue;
        _scrub = new ScrubRound(_origin.Disk, State.Term, _replicas.At(applied), _wake);
        _scrub.Begin();
        EndScrub();
    }

    /// <summary>
    /// Creates a replica from the committed entries, so that the next primary only has to send the newest records (rule B7).
    /// This store stays unchanged. A failure is logged, and the replica then starts empty.
    /// </summary>
    /// <param name="replica">Where the replica is stored.</param>
    public void SeedReplica(DirectoryPlace replica)
    {
        _origin.Entries.Apply();
        try
        {
            ((DirectoryDisk)_origin.Disk).Seed(replica);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _log.Warning(
                "Cannot create the replica of {Origin} from the local store, so the new primary sends all entries: {Reason}", _options.Origin, failure.Message);
        }
    }

    /// <summary>Ends the term. The store stays open.</summary>
    /// <param name="refusal">The outcome for writes that are not in the log yet.</param>
    public void End(DataRefusal refusal)
    {
        _writer.End(refusal);
        TryApply();
        _scrub?.Dispose();
        _storeReader.Dispose();
        _replicas.Dispose();

        // A reader that dials again reaches the replica, if this worker holds one.
        foreach (var reader in _readers.Keys)
            reader.Tell(new PeerLinkCommands.Close("this worker is no longer the primary"));
    }

    /// <summary>Applies the records found at startup once they are committed, then completes committed writes.</summary>
    private void AdvanceCommit()
    {
        _origin.Disk.ApplyThrough(Math.Min(State.Committed, State.TermSequence));
        _writer.CompleteCommitted();
        _options.Store.ServeUntil(State.ServesUntil);
        if (_fence is { } fence && (!_writer.HasUncommitted || !Serves || Now >= fence.Until))
            Fence(fence.Link, fence.Ownership);
    }

    /// <summary>
    /// Unapplied records would look unacknowledged if the store is given up. A disk failure here is only logged, because the
    /// primary is ending anyway.
    /// </summary>
    private void TryApply()
    {
        try
        {
            _origin.Entries.Apply();
        }
        catch (Exception failure) when (failure is IOException or EntriesDamagedException or LogDamagedException)
        {
            _log.Warning("Cannot apply the newest entries of {Origin}. They will be applied at the next start: {Reason}", _options.Origin, failure.Message);
        }
    }

    private void EndScrub()
    {
        if (_scrub is not { IsComplete: true } scrub)
            return;
        Scrubbed = scrub.ResultAt(Now);
        scrub.Dispose();
        _scrub = null;
        if (Scrubbed.Repaired.IsEmpty)
            _log.Info(
                "Scrubbed all {Entries} entries of {Origin}. Matching replicas: {Copies}", Scrubbed.Entries, _options.Origin, string.Join(", ", Scrubbed.Same));
        else
            _log.Error("The replicas of {Origin} at {Copies} were damaged and are being rebuilt", _options.Origin, string.Join(", ", Scrubbed.Repaired));
    }

    private BackupMessage.Fetched? Answer(PeerLinkEvents.Came request)
    {
        if (request.Message is BackupMessage.FetchEntries { After.IsEmpty: true })
            _origin.Entries.Apply();
        return _storeReader.Answer(request.Link, request.Message);
    }

    /// <summary>Opens the link's snapshot, and keeps the visible entries the same as that. Returns why it cannot, or null.</summary>
    private string? TryPause(IActorRef link)
    {
        if (_pause is not null)
            return "another backup has paused it";
        if (!Serves || _fence is not null)
            return "it is moving, or its replicas do not respond";
        _pause = new BackupPause(link, Now + MaxPause);
        _writer.IsPaused = true;
        _origin.Entries.Apply();
        _storeReader.Pin(link);
        return null;
    }

    /// <summary>Ends the link's pause. Returns why the entries may have changed since it began, or null.</summary>
    private string? TryResume(IActorRef link)
    {
        if (!link.Equals(_pause?.Link))
            return $"its pause has ended early, because it took more than {MaxPause.TotalMilliseconds:0} ms or the partition is moving";

        // The lease proves that no other primary has served meanwhile.
        var refusal = Serves ? null : "it has lost its lease during the pause";
        EndPause();
        return refusal;
    }

    private void EndPause()
    {
        _pause = null;
        _writer.IsPaused = false;
        _writer.CompleteCommitted();
    }

    private void FenceWhenSettled(IActorRef link, long ownership)
    {
        if (_pause is not null && ownership > State.Term.Ownership)
            EndPause();
        if (_fence is { } earlier && ownership > 0)
            Fence(earlier.Link, earlier.Ownership);
        if (!_writer.HasUncommitted || !Serves || ownership <= State.Term.Ownership)
        {
            Fence(link, ownership);
            return;
        }

        _fence = new DelayedFence(link, ownership, Now + State.Rules.Lease);
        _writer.QuorumRefusal = WhyNoQuorum();
    }

    private void Fence(IActorRef link, long ownership)
    {
        if (ownership > 0)
            _fence = null;
        _replicas.Fence(ownership);
        var isIn = State.IsFenced && State.Promised == ownership;
        if (isIn)
        {
            _options.Store.ServeUntil(TimeSpan.MinValue);
            _options.Store.Successor = _readers.GetValueOrDefault(link);
            _writer.QuorumRefusal = WhyNoQuorum();
            _writer.End(PrimaryWriter.NotWritten);
            _replicas.ForwardFence();
        }

        link.Tell(new PeerLinkCommands.Send(new BackupMessage.Fenced(
            State.Self.Store, (State.IsFenced ? new LogTerm(State.Promised, 0) : State.Term).ToPeer(), State.Log.Last.ToPeer(), Math.Max(1, State.Committed))
        {
            Refused = isIn ? null : $"ownership {Math.Max(State.Promised, State.Term.Ownership)} was already accepted",
        }));
    }

    private bool IsTooLong() => _origin.Disk.Log.SegmentCount * _options.Disk.SegmentBytes > _options.KeepBytes;

    private string? WhyNoQuorum()
    {
        if (State.IsFenced || _fence is not null)
            return "another server is taking over this data";
        foreach (var set in (ReadOnlySpan<ReplicaSet?>)[State.Set, State.Next])
        {
            if (set is null || set.Needed == 0)
                continue;
            var responding = set.Replicas.Count(replica => State.IsResponding(replica, State.Rules.Validity, Now));
            if (responding < set.Needed)
                return $"{set.Needed} replicas must confirm each write, but {responding} respond";
        }

        return null;
    }
}

/// <summary>Builds the status of a primary for reports. Not thread-safe.</summary>
internal sealed class PrimaryViews(PrimaryOptions options)
{
    // When each replica was last fully caught up.
    private readonly Dictionary<string, TimeSpan> _complete = [];

    private TimeSpan Now => options.Clock.GetElapsedTime(0);

    public OriginView Of(Primary primary)
    {
        var state = primary.State;
        var now = Now;
        var isDegraded = !state.Rules.IsStandalone
            && (state.Set is null || state.Set.Replicas.Length < state.Rules.Replicas || state.Set.Needed < state.Rules.Needed(state.Rules.Replicas));
        var (kind, why) = (primary.Refusal, primary.Serves, state.Set) switch
        {
            ({ } refusal, _, _) => (OriginState.Waiting, refusal),
            (_, true, _) => (isDegraded ? OriginState.Degraded : OriginState.Serving, null),
            (_, _, null) => (OriginState.Restoring, "waiting for the replicas to catch up"),
            _ => (OriginState.Waiting, "too few replicas respond to confirm that this server is still the primary"),
        };
        return new OriginView(options.Origin, kind)
        {
            Why = why,
            Owner = options.Node,
            Acks = primary.Refusal is null ? state.Level : null,
            Wanted = state.Rules.IsStandalone ? 0 : state.Rules.Replicas,
            Sequence = state.Log.Last.Sequence,
            Committed = state.Committed,
            Copies = [.. state.Streams.Values.Where(stream => stream.Store is not null).Select(stream => Of(state, stream, now))],
            ScrubbedMs = primary.Scrubbed is { } scrubbed ? (long)(now - scrubbed.EndedAt).TotalMilliseconds : null,
            Repaired = primary.Scrubbed?.Repaired.Length,
            ProgressDone = primary.Scrubbing,
        };
    }

    private CopyView Of(PrimaryState state, ReplicaStream stream, TimeSpan now)
    {
        var behind = Math.Max(0, state.Log.Last.Sequence - stream.Through);
        if (behind == 0)
            _complete[stream.Node] = now;
        var since = _complete.TryGetValue(stream.Node, out var complete) ? complete : state.StartedAt;
        return new CopyView(
            stream.Node,
            stream.Replica is { } replica && state.Set?.Has(replica) == true,
            behind,
            behind == 0 ? 0 : (long)(now - since).TotalMilliseconds,
            stream.UnreachableFor(now, state.Rules) is null);
    }
}
