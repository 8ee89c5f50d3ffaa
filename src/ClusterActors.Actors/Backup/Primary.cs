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
/// An origin while this worker owns it: its store, its writes, its copies, and those who read it over links. Used by one actor alone, on whose thread it
/// waits for the disk. What the disk refuses, or has damaged, comes out as an exception; nothing may be used after that but <see cref="End"/>.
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

    /// <summary>Begins to own it.</summary>
    /// <param name="plan">What the owner is made of.</param>
    /// <param name="disk">The store.</param>
    /// <param name="taken">The result of the failover; null when the store continues with its ownership number.</param>
    /// <param name="peers">Where the other workers are, as far as that is known.</param>
    /// <param name="self">Whose thread this runs on.</param>
    /// <param name="log">The log of the server.</param>
    /// <exception cref="IOException">The disk refused.</exception>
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

    /// <summary>Why this owner is over: <see cref="PrimaryEffect.End"/> or <see cref="PrimaryEffect.OwnAnew"/>; null while it is not.</summary>
    public PrimaryEffect? Over => _copies.End;

    /// <summary>How its copies are.</summary>
    public PrimaryState State => _copies.State;

    /// <summary>Whether entries can be read now.</summary>
    public bool Serves => Now < State.ServesUntil;

    /// <summary>What can be read of it, by anybody.</summary>
    public CommittedEntries Entries => _origin.Entries;

    /// <summary>Why nothing is written; null while writes are taken.</summary>
    public string? Refusal => _writing.Refusal;

    /// <summary>What came of the last comparison with the copies; null before the first.</summary>
    public ScrubResult? Scrubbed { get; private set; }

    /// <summary>Entries that are compared so far, while that goes on.</summary>
    public long? Scrubbing => _scrub?.Entries;

    private TimeSpan Now => _plan.Clock.GetElapsedTime(0);

    /// <summary>Takes a message that concerns the data.</summary>
    /// <returns>Whether it did.</returns>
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

    /// <summary>Looks after the copies.</summary>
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

    /// <summary>Looks after the disk, and after what has expired.</summary>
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

    /// <summary>Compares the data with its copies, as soon as all that is written is committed.</summary>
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

    /// <summary>Ends it; the store stays open.</summary>
    /// <param name="refusal">What is told of writes that were not begun.</param>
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

    /// <summary>What was found at the start is applied once it counts again; then whoever waits for a write is told.</summary>
    private void Follow()
    {
        _origin.Disk.ApplyThrough(Math.Min(State.Committed, State.TermSequence));
        _writing.Follow();
        _plan.Store.ServeUntil(State.ServesUntil);
    }

    /// <summary>What is not applied would pass for never acknowledged, should the store be given up. A disk that refuses it ends the owner anyway.</summary>
    private void TryApply()
    {
        try
        {
            _origin.Entries.Apply();
        }
        catch (Exception failure) when (failure is IOException or EntriesDamagedException or LogDamagedException)
        {
            _log.Warning("The newest entries of {Origin} are not applied, and will be at the next start: {Reason}", _plan.Origin, failure.Message);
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
            _log.Info("All {Entries} entries of {Origin} were read and are the same at {Copies}", Scrubbed.Entries, _plan.Origin, string.Join(", ", Scrubbed.Same));
        else
            _log.Error("The copies of {Origin} at {Copies} were damaged, and are made anew", _plan.Origin, string.Join(", ", Scrubbed.Mended));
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
            Refused = isIn ? null : $"ownership {Math.Max(State.Promised, State.Term.Ownership)} was let in",
        }));
    }

    private bool IsTooLong() => _origin.Disk.Log.SegmentCount * _plan.Disk.SegmentBytes > _plan.KeepBytes;

    private string? WhyShort()
    {
        if (State.IsFenced)
            return "another server takes this data over";
        foreach (var set in new[] { State.Set, State.Next })
        {
            if (set is null || set.Needed == 0)
                continue;
            var there = set.Copies.Count(copy => State.IsThere(copy, State.Rules.Validity, Now));
            if (there < set.Needed)
                return $"{set.Needed} copies must have a write before it is acknowledged, and {there} answer";
        }

        return null;
    }
}

/// <summary>Asks the register of one origin, one question at a time, and knows the answer to the last one. Used by one actor alone.</summary>
/// <param name="gateway">Brings the questions to the holder of management authority.</param>
/// <param name="origin">Whose register.</param>
/// <param name="asker">Gets the answers.</param>
internal sealed class PrimaryQuestions(IActorRef gateway, string origin, IActorRef asker)
{
    private readonly string _name = OriginRegister.NameOf(origin);
    private long _ticket;

    /// <summary>Asks what it says.</summary>
    public void Read() => Ask(new RegisterQuery.Read(++_ticket, _name));

    /// <summary>Has it changed, if it still has that revision.</summary>
    public void Change(long revision, OriginRegister value) => Ask(new RegisterQuery.CompareAndSet(++_ticket, _name, revision, value.Write()));

    /// <summary>What a message says about the register; null when it says nothing, or answers an older question.</summary>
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
        catch (FormatException mistake)
        {
            return new RegisterAnswer.Unavailable($"the register {_name} says what this version does not understand: {mistake.Message}");
        }
    }

    private void Ask(RegisterQuery query) => gateway.Tell(new GatewayCommands.AskRegister(query), asker);
}

/// <summary>Tells how an origin stands that this worker owns, for reports. Used by one actor alone.</summary>
/// <param name="plan">What the owner is made of.</param>
internal sealed class PrimaryViews(PrimaryPlan plan)
{
    // When a copy last had everything.
    private readonly Dictionary<string, TimeSpan> _complete = [];

    private TimeSpan Now => plan.Clock.GetElapsedTime(0);

    /// <summary>While it is owned.</summary>
    public OriginView Of(Primary owned)
    {
        var (state, now) = (owned.State, Now);
        var isDegraded = !state.Rules.IsAlone && (state.Set is null || state.Set.Copies.Length < state.Rules.Copies || state.Set.Needed < state.Rules.Needed(state.Rules.Copies));
        var (kind, why) = (owned.Refusal, owned.Serves, state.Set) switch
        {
            ({ } refusal, _, _) => (OriginState.Waiting, refusal),
            (_, true, _) => (isDegraded ? OriginState.Degraded : OriginState.Serving, null),
            (_, _, null) => (OriginState.Restoring, "it has the data, and brings the copies up to it"),
            _ => (OriginState.Waiting, "too few copies answer to tell whether this server still owns the data"),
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
