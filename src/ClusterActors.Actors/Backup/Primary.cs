using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Backup.Rules;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup;

/// <summary>
/// One term of a primary: its store, writes, replicas and remote readers. Used by one actor, whose thread it blocks on the
/// disk. Disk failures and corruption throw; after that only <see cref="End"/> may be called.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "End disposes of them.")]
internal sealed class Primary
{
    private readonly PrimaryPlan _plan;
    private readonly OpenOrigin _origin;
    private readonly PrimaryReplicas _copies;
    private readonly PrimaryWriting _writing;
    private readonly StoreReading _reading;
    private readonly ILoggingAdapter _log;
    private readonly HashSet<IActorRef> _readers = [];
    private TimeSpan? _shortSince;
    private ScrubRound? _scrub;
    private TimeSpan _scrubAt;

    /// <summary>
    /// Starts a term. <paramref name="taken"/> is the result of the failover, or null if the store keeps its ownership
    /// number.
    /// </summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public Primary(
        PrimaryPlan plan,
        PrimaryDisk disk,
        FailoverEvents.Taken? taken,
        ImmutableDictionary<string, BackupPeer> peers,
        IActorRef self,
        ILoggingAdapter log)
    {
        _plan = plan;
        _log = log;
        _scrubAt = plan.ScrubEvery is { } every ? Now + every : TimeSpan.MaxValue;
        _origin = OpenOrigin.Begin(disk, taken?.Ownership, plan.Time, plan.Clock);
        _copies = new PrimaryReplicas(plan, disk, peers, self, log, taken is { MayLack: true }) { Holders = taken?.Holders ?? [] };
        _writing = new PrimaryWriting(plan, _origin, _copies, log);
        _reading = new StoreReading(disk);
        _writing.LookForSpace();
        Follow();
    }

    /// <summary>
    /// Why the term ended: <see cref="PrimaryEffect.End"/> or <see cref="PrimaryEffect.OwnAnew"/>; null until then.
    /// </summary>
    public PrimaryEffect? Over => _copies.End;

    public PrimaryState State => _copies.State;

    /// <summary>Whether entries can be read now.</summary>
    public bool Serves => Now < State.ServesUntil;

    /// <summary>The committed entries, readable on any thread.</summary>
    public CommittedEntries Entries => _origin.Entries;

    /// <summary>Why writes are rejected; null while they are accepted.</summary>
    public string? Refusal => _writing.Refusal;

    /// <summary>The result of the last scrub; null before the first.</summary>
    public ScrubResult? Scrubbed { get; private set; }

    /// <summary>Entries compared so far; null unless a scrub is running.</summary>
    public long? Scrubbing => _scrub?.Entries;

    private TimeSpan Now => _plan.Clock.GetElapsedTime(0);

    /// <summary>Handles a message. Returns false if it does not concern this primary.</summary>
    public bool TryTake(object message)
    {
        _writing.Settle();
        switch (message)
        {
            case PrimaryCommands.TakeWrites:
                _writing.TakeWrites();
                return true;
            case PeerLinkEvents.Opened { IsDialed: false } opened:
                _readers.Add(opened.Link);
                return true;
            case PeerLinkEvents.Came { Message: BackupMessage.Fence fence } came:
                Fence(came.Link, fence.Ownership);
                came.Taken();
                return true;
            case PeerLinkEvents.Came { Message: BackupMessage.Scrubbed scrubbed } came:
                _scrub?.HandleAnswer(came.Link, scrubbed);
                came.Taken();
                EndScrub();
                return true;
            case PeerLinkEvents.Came came when Answer(came) is { } answer:
                came.Link.Tell(new PeerLinkCommands.Send(answer));
                came.Taken();
                return true;
            default:
                if (message is PeerLinkEvents.Ended ended)
                {
                    _readers.Remove(ended.Link);
                    _reading.End(ended.Link);
                    _scrub?.Lose(ended.Link);
                    EndScrub();
                }

                var isTaken = _copies.TryTake(message);
                Follow();
                return isTaken;
        }
    }

    /// <summary>Drives replication and its timeouts.</summary>
    public void Tick()
    {
        _writing.Settle();
        _copies.Tick();
        Follow();
        _writing.Short = WhyShort();
        _shortSince = _writing.Short is null ? null : _shortSince ?? Now;
        if (Now > _shortSince + State.Rules.Lease)
            _writing.Answer(PrimaryWriting.Unknown);
        _writing.TakeHeld();
        _scrub?.Continue();
        EndScrub();
    }

    /// <summary>Runs periodic maintenance: free space, expiry, log trimming and scrubs.</summary>
    public void Look()
    {
        _writing.Settle();
        _writing.LookForSpace();
        if (Serves)
            _writing.Expire();
        _origin.Entries.Apply();
        if (_writing.IsFull)
            _origin.Disk.ReclaimSpace(_plan.FreeBytes, _plan.ReserveBytes, _log);
        var needed = Math.Min(_reading.NeededFrom, IsTooLong() ? long.MaxValue : _copies.NeededFrom);
        _origin.Disk.DropBefore(needed, _plan.FreeBytes(_plan.Disk.Directory));
        _copies.Synced();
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
        _scrubAt = _plan.ScrubEvery is { } every ? Now + every : TimeSpan.MaxValue;
        _scrub = new ScrubRound(_origin.Disk.Entries.OpenView(), State.Term, _copies.At(applied));
        _scrub.Next();
        EndScrub();
    }

    /// <summary>
    /// Creates a replica from the committed entries, so that the next primary only has to send the newest records (rule B7).
    /// This store stays unchanged. A failure is logged, and the replica then starts empty.
    /// </summary>
    /// <param name="replica">Where the replica is stored.</param>
    public void SeedReplica(DiskPlan replica)
    {
        _origin.Entries.Apply();
        try
        {
            _origin.Disk.Seed(replica);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _log.Warning("Cannot create the replica of {Origin} from the local store, so the new primary sends all entries: {Reason}", _plan.Origin, failure.Message);
        }
    }

    /// <summary>Ends the term. The store stays open.</summary>
    /// <param name="refusal">The outcome for writes that are not in the log yet.</param>
    public void End(DataRefusal refusal)
    {
        _writing.End(refusal);
        TryApply();
        _scrub?.Dispose();
        _reading.Dispose();
        _copies.Dispose();

        // A reader that dials again reaches the replica, if this worker holds one.
        foreach (var reader in _readers)
            reader.Tell(new PeerLinkCommands.Close("this worker is no longer the primary"));
    }

    /// <summary>Applies the records found at startup once they are committed, then completes committed writes.</summary>
    private void Follow()
    {
        _origin.Disk.ApplyThrough(Math.Min(State.Committed, State.TermSequence));
        _writing.Follow();
        _plan.Store.ServeUntil(State.ServesUntil);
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
            _log.Warning("Cannot apply the newest entries of {Origin}. They will be applied at the next start: {Reason}", _plan.Origin, failure.Message);
        }
    }

    private void EndScrub()
    {
        if (_scrub is not { IsOver: true } scrub)
            return;
        Scrubbed = scrub.ResultAt(Now);
        scrub.Dispose();
        _scrub = null;
        if (Scrubbed.Mended.IsEmpty)
            _log.Info("Scrubbed all {Entries} entries of {Origin}. Matching replicas: {Copies}", Scrubbed.Entries, _plan.Origin, string.Join(", ", Scrubbed.Same));
        else
            _log.Error("The replicas of {Origin} at {Copies} were damaged and are being rebuilt", _plan.Origin, string.Join(", ", Scrubbed.Mended));
    }

    private BackupMessage.Fetched? Answer(PeerLinkEvents.Came question)
    {
        if (question.Message is BackupMessage.FetchEntries { After.IsEmpty: true })
            _origin.Entries.Apply();
        return _reading.Answer(question.Link, question.Message);
    }

    private void Fence(IActorRef link, long ownership)
    {
        _copies.Fence(ownership);
        var isIn = State.Promised == ownership;
        if (isIn)
        {
            _plan.Store.ServeUntil(TimeSpan.MinValue);
            _writing.Short = WhyShort();
            _writing.End(PrimaryWriting.Unknown);
            _copies.PassFenceOn();
        }

        link.Tell(new PeerLinkCommands.Send(new BackupMessage.Fenced(
            State.Self.Store, new LogTerm(Math.Max(State.Promised, State.Term.Ownership), 0).ToPeer(), State.Log.Last.ToPeer(), State.Committed)
        {
            Refused = isIn ? null : $"ownership {Math.Max(State.Promised, State.Term.Ownership)} was already accepted",
        }));
    }

    private bool IsTooLong() => _origin.Disk.Log.SegmentCount * _plan.Disk.SegmentBytes > _plan.KeepBytes;

    private string? WhyShort()
    {
        if (State.IsFenced)
            return "another server is taking over this data";
        foreach (var set in new[] { State.Set, State.Next })
        {
            if (set is null || set.Needed == 0)
                continue;
            var there = set.Copies.Count(copy => State.IsThere(copy, State.Rules.Validity, Now));
            if (there < set.Needed)
                return $"{set.Needed} replicas must confirm each write, but {there} respond";
        }

        return null;
    }
}

/// <summary>Queries the register of one origin. Only the reply to the latest query counts. Not thread-safe.</summary>
/// <param name="gateway">Forwards queries to the leader.</param>
/// <param name="origin">The origin.</param>
/// <param name="asker">Receives the replies.</param>
internal sealed class PrimaryQuestions(IActorRef gateway, string origin, IActorRef asker)
{
    private readonly string _name = OriginRegister.NameOf(origin);
    private long _ticket;

    public void Read() => Ask(new RegisterQuery.Read(++_ticket, _name));

    /// <summary>Sets the register if it still has the given revision.</summary>
    public void Change(long revision, OriginRegister value) => Ask(new RegisterQuery.CompareAndSet(++_ticket, _name, revision, value.Write()));

    /// <summary>Parses the reply to the latest query; null for any other message.</summary>
    public RegisterAnswer? AnswerIn(object message)
    {
        if (message is not GatewayEvents.RegisterAnswered answered || answered.Ticket != _ticket)
            return null;
        try
        {
            return answered.Outcome switch
            {
                RegisterOutcome.Value value => new RegisterAnswer.Found(value.Revision, OriginRegister.Parse(value.Text)),
                RegisterOutcome.Conflict conflict => new RegisterAnswer.Conflict(conflict.Revision, OriginRegister.Parse(conflict.Text)),
                RegisterOutcome.Unavailable unavailable => new RegisterAnswer.Unavailable(unavailable.Reason),
                _ => null,
            };
        }
        catch (FormatException error)
        {
            return new RegisterAnswer.Unavailable($"this version cannot parse the register {_name}: {error.Message}");
        }
    }

    private void Ask(RegisterQuery query) => gateway.Tell(new GatewayCommands.AskRegister(query), asker);
}

/// <summary>Builds the status of a primary for reports. Not thread-safe.</summary>
internal sealed class PrimaryViews(PrimaryPlan plan)
{
    // When each replica was last fully caught up.
    private readonly Dictionary<string, TimeSpan> _complete = [];

    private TimeSpan Now => plan.Clock.GetElapsedTime(0);

    public OriginView Of(Primary owned)
    {
        var (state, now) = (owned.State, Now);
        var isDegraded = !state.Rules.IsAlone && (state.Set is null || state.Set.Copies.Length < state.Rules.Copies || state.Set.Needed < state.Rules.Needed(state.Rules.Copies));
        var (kind, why) = (owned.Refusal, owned.Serves, state.Set) switch
        {
            ({ } refusal, _, _) => (OriginState.Waiting, refusal),
            (_, true, _) => (isDegraded ? OriginState.Degraded : OriginState.Serving, null),
            (_, _, null) => (OriginState.Restoring, "waiting for the replicas to catch up"),
            _ => (OriginState.Waiting, "too few replicas respond to confirm that this server is still the primary"),
        };
        return new OriginView(plan.Origin, kind)
        {
            Why = why,
            Owner = plan.Node,
            Acks = owned.Refusal is null ? state.Level : null,
            Wanted = state.Rules.IsAlone ? 0 : state.Rules.Copies,
            Sequence = state.Log.Last.Sequence,
            Committed = state.Committed,
            Copies = [.. state.Streams.Values.Where(stream => stream.Store is not null).Select(stream => Of(state, stream, now))],
            ScrubbedMs = owned.Scrubbed is { } scrubbed ? (long)(now - scrubbed.EndedAt).TotalMilliseconds : null,
            Repaired = owned.Scrubbed?.Mended.Length,
            ProgressDone = owned.Scrubbing,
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
            stream.Copy is { } copy && state.Set?.Has(copy) == true,
            behind,
            behind == 0 ? 0 : (long)(now - since).TotalMilliseconds,
            stream.AwayFor(now, state.Rules) is null);
    }
}
