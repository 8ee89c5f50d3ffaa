using Akka.Actor;
using Akka.Event;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Keys;

/// <summary>One run of a request or an alarm.</summary>
/// <param name="Room">Its room.</param>
/// <param name="Key">What identifies it through all of its runs.</param>
/// <param name="IsOfAlarm">Whether its chain of calls has begun in an alarm.</param>
/// <param name="IsOneWay">Whether it is a one-way call.</param>
/// <param name="Started">The <see cref="Time.RoomClock.Timestamp"/> of its start.</param>
/// <param name="Deadline">When it is cancelled, as in <see cref="Time.RoomClock.Now"/>.</param>
/// <param name="EarlierSaves">Completes when the room's earlier turns are durable.</param>
internal sealed record OuterRun(RoomKey Room, CallKey Key, bool IsOfAlarm, bool IsOneWay, long Started, long Deadline, Task EarlierSaves)
{
    /// <summary>Whether the room has no space for a journal.</summary>
    public bool IsFull { get; init; }
}

/// <summary>The calls that one run makes to rooms. It is also the message that has the room's actor store their <see cref="Journal"/>. Thread-safe.</summary>
/// <remarks>
/// A call takes the first of these ways that applies (R20):
/// <list type="number">
/// <item>A refusal that may have ended an earlier run is held like a new change. The call gets that refusal if its hold expires.</item>
/// <item>It gets its recorded reply.</item>
/// <item>A query is sent after the changes before it, and its reply is stored with the next change.</item>
/// <item>A recorded change is sent again with its key, unless its target may have forgotten that.</item>
/// <item>A new change is held until the run has repeated all recorded ones. It is then recorded, and leaves when that is durable.</item>
/// </list>
/// </remarks>
internal sealed class NestedCalls : INestedCalls, INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    /// <summary>One try of a call that is sent.</summary>
    private sealed class Step(NestedCalls owner, JournalEntry entry, string call, JournalChange? earlier, int started) : INestedCall
    {
        /// <summary>Its entry, without a change or a reply.</summary>
        public JournalEntry Entry => entry;

        public string Call => call;

        /// <inheritdoc cref="JournalOverlap.Started"/>
        public int Started => started;

        /// <summary>The change of an earlier try, which may have happened unless this one only reads.</summary>
        public JournalChange? Earlier => earlier;

        /// <summary>Completes when the call may leave. Its continuation runs inline, so that calls leave in their order.</summary>
        public TaskCompletionSource MayLeave { get; } = new();

        public bool IsQuery { get; init; }

        /// <summary>The recorded refusal that it gets if its hold expires.</summary>
        public RoomException? Refusal { get; set; }

        /// <summary>Why it must not leave.</summary>
        public RoomException? Failure { get; set; }

        public void End(RoomReply? reply, bool mayHaveEffects) => owner.End(this, reply, mayHaveEffects);
    }

    // A held call waits this many milliseconds, and twice as long as an earlier run has needed for its changes. The room is busy meanwhile.
    private const long MinHoldTime = 5000;

    // The same for a refused call. It is shorter, because each retry of a run that has reacted to the refusal waits for it in vain.
    private const long MinRefusalHoldTime = 1000;

    private const string Remedy = "A retry must make the same calls. Keep the time, new ids and state that changes out of their arguments and targets, "
        + "do not undo them, or use Send.";

    // A retry may leave out a query that a recorded reply waits for.
    private static readonly TimeSpan MaxReplayWait = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly RoomContext _context;
    private readonly Action<NestedCalls> _requestSave;
    private readonly ReleasedKeys _released;
    private readonly NestedKeys _keys;
    private readonly ReplyOrder _order = new();
    private readonly List<(RoomKey Target, UInt128 Id)> _lasting = [];
    private readonly List<(UInt128 Id, Task Reply)> _replies = [];
    private readonly List<Step> _held = [];
    private List<Step> _leaving = [];
    private Journal _journal;
    private Task _departures;
    private int _expiredHolds;
    private bool _holdsRefusals = true;
    private bool _isClosed;
    private volatile bool _mayHaveEffects;
    private volatile bool _isSettled;

    /// <param name="context">The worker's rooms.</param>
    /// <param name="run">The run.</param>
    /// <param name="earlier">What its earlier runs have left.</param>
    /// <param name="previous">The calls of the room's last turn that has made any.</param>
    /// <param name="released">The worker's keys that are no longer needed.</param>
    /// <param name="requestSave">Has the room's actor call <see cref="Save"/>. It must not block.</param>
    public NestedCalls(
        RoomContext context,
        OuterRun run,
        (StoredJournal Stored, Journal Journal) earlier,
        NestedCalls? previous,
        ReleasedKeys released,
        Action<NestedCalls> requestSave)
    {
        _context = context;
        _released = released;
        _requestSave = requestSave;
        _keys = new NestedKeys(run.Room, run.Key, previous?.Unanswered() ?? []);
        _departures = run.EarlierSaves;
        Run = run;
        (Stored, _journal) = earlier;
        _mayHaveEffects = _journal.MayHaveEffects;
    }

    public OuterRun Run { get; }

    public StoredJournal Stored { get; }

    public bool MayHaveEffects => _mayHaveEffects;

    /// <summary>Makes a call or a deletion, which has an envelope.</summary>
    public Task<TReply> Start<TReply>(OutgoingCall call, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
            return Task.FromCanceled<TReply>(cancellation);
        lock (_lock)
            return _keys.Start(call.Room, call.Body, (key, followsEqual) => Start<TReply>(call, key, followsEqual, cancellation));
    }

    /// <summary>Reads the store without a room. A retry gets the recorded result as for a query, unless that was too large.</summary>
    /// <param name="subject">Identifies the read.</param>
    /// <param name="read">Reads the store.</param>
    /// <param name="write">Returns the stored form of a result.</param>
    /// <param name="parse">Reads that form.</param>
    public Task<T> LookUpAsync<T>(RoomKey subject, Func<Task<T>> read, Func<T, byte[]> write, Func<byte[], T> parse)
    {
        lock (_lock)
            return _keys.Start(subject, body: null, (key, _) => RunAsync(_journal.Identify(subject, key).Entry));

        async Task<T> RunAsync(JournalEntry entry)
        {
            var recorded = _journal.ReplyTo(entry.Id);
            var started = _order.Start(entry.Id);

            // Nothing further must run under the lock.
            await (recorded is null ? Task.CompletedTask : AwaitTurnAsync(entry.Id, started)).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            if (recorded is not null)
                return parse(recorded.Json);
            var result = await read().ConfigureAwait(false);
            var bytes = write(result);
            lock (_lock)
                _journal.EndLookup(entry with { Overlap = _order.End(started) }, bytes);
            return result;
        }
    }

    /// <summary>Throws if the run has left out a change of an earlier one, so that it must not save.</summary>
    public void CheckRepeated()
    {
        lock (_lock)
        {
            if (_journal.Unrepeated is { } missing)
                throw Diverged($"The retry has ended without {missing.Call}, which an earlier run has made. It saves nothing. {Remedy}");
        }
    }

    /// <summary>Lets the recorded calls leave once their entries are durable. Called in the room's actor.</summary>
    /// <param name="store">Adds entries to the room's next write, and returns when all that the room has changed is durable.</param>
    public void Save(Func<List<JournalEntry>, Task> store)
    {
        lock (_lock)
        {
            if (_leaving.Count == 0)
                return;
            _departures = LeaveAsync(_departures, store(_journal.TakeUnsaved()), _leaving);
            _leaving = [];
        }
    }

    /// <summary>Notes that the run has failed with a refusal, which may be that of one of its calls.</summary>
    /// <remarks>Later calls can have got the same one, because <see cref="Task.WhenAll(Task[])"/> throws only the first.</remarks>
    public void Reopen(RoomException refusal)
    {
        lock (_lock)
        {
            var calls = _replies.SkipWhile(call => call.Reply.Exception?.InnerException != refusal).ToList();
            if (calls.Count > 0 && _journal.KeepsReply(calls[0].Id))
                calls.ForEach(call => _journal.Reopen(call.Id, refusal.Message));
        }
    }

    /// <summary>Ends the recording when the run has ended. The calls that have not been saved do not leave.</summary>
    /// <param name="isAbandoned">Whether the run's code is still going, or its room is lost. Further changes then fail too.</param>
    /// <returns>The journal.</returns>
    public Journal Close(bool isAbandoned)
    {
        lock (_lock)
        {
            var journal = _journal;
            if (isAbandoned)
                _departures = Task.FromCanceled(new CancellationToken(canceled: true));
            _held.ForEach(step => step.Failure ??= FailureOfHeld(step));
            if (_held.Count + _leaving.Count > 0)
                _ = LeaveAsync(Task.CompletedTask, Task.FromCanceled(new CancellationToken(canceled: true)), [.. _held, .. _leaving]);
            _held.Clear();
            _leaving.Clear();
            _replies.Clear();
            _order.GiveUp();
            (_isClosed, _journal) = (true, new Journal([]));
            return journal;
        }
    }

    public void Settle() => _isSettled = true;

    public void Release()
    {
        lock (_lock)
        {
            foreach (var (target, id) in _isSettled ? _lasting : [])
                _released.Add(target, id);
            _lasting.Clear();
        }
    }

    /// <summary>Lets the targets forget the keys of an alarm early, if its turn becomes durable.</summary>
    public async Task ReleaseAfterAsync(Task durable)
    {
        await durable.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _isSettled = durable.IsCompletedSuccessfully;
        Release();
    }

    private static RoomException Diverged(string problem) =>
        new(RoomError.Failed, problem) { MayHaveHappened = true, ExceptionType = RoomReply.DivergedType };

    private static CallFailures FailuresOf(OutgoingCall call) => new(call.Room, call.Body, new CallEffects(Outer: null, Command: null, call.IsQuery));

    private static RoomException RefusalOf(Step step, OutgoingCall call, RoomReply recorded) =>
        FailuresOf(call).OfRefusal(recorded, mayHaveHappened: step.Earlier is not null);

    /// <summary>Lets calls leave in their order after a write, or fails them. The result is cancelled if any write so far has failed.</summary>
    private static async Task LeaveAsync(Task earlier, Task durable, List<Step> steps)
    {
        // It yields, because the room's code can continue inline.
        var ready = Task.WhenAll(earlier, durable);
        await ready.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        foreach (var step in steps)
        {
            if (step.Failure is { } failure)
                step.MayLeave.TrySetException(failure);
            else if (ready.IsCompletedSuccessfully)
                step.MayLeave.TrySetResult();
            else
                step.MayLeave.TrySetCanceled();
        }

        await ready.ConfigureAwait(false);
    }

    private Task<TReply> Start<TReply>(OutgoingCall call, CallKey key, bool followsEqual, CancellationToken cancellation)
    {
        (key, var entry) = _journal.Identify(call.Room, key);
        var earlier = _journal.ChangeOf(entry.Id);
        var recorded = _journal.ReplyTo(entry.Id);
        var name = $"the call {call.Body.Name} to {call.Room}";
        var step = new Step(this, entry with { FollowsEqual = followsEqual }, name, earlier, _order.Start(entry.Id)) { IsQuery = call.IsQuery };
        var mayBeForgotten = earlier is not null && MayBeForgotten(earlier, isGiven: call.Body.Envelope!.Key is not null);
        if (recorded is null && mayBeForgotten)
            return Task.FromException<TReply>(Diverged($"An earlier run has made {step.Call} without a result, and that room may have forgotten its key."));
        if (recorded is not null && _holdsRefusals && !mayBeForgotten && _journal.IsReopened(entry.Id))
        {
            // The replies after it must not wait for it.
            _ = _order.Replay(step.Started, _journal.OverlapOf(entry.Id));
            (step.Refusal, recorded) = (RefusalOf(step, call, recorded), null);
        }

        _journal.Repeat(entry.Id);
        if (!call.IsQuery && call.Body.Envelope is { Key: null } envelope)
            call = call with { Body = call.Body.In(WithKey(envelope, call.Room, key, isSent: recorded is null)) };
        Task<TReply> reply;
        if (recorded is not null)
            reply = ReplayAsync<TReply>(step, call, recorded);
        else if (_isClosed)
            reply = SendAsync<TReply>(call.IsQuery ? Run.EarlierSaves : _departures, step, call, cancellation);
        else
            reply = SendAsync<TReply>(step.Refusal is not null ? Hold(step) : call.IsQuery ? Follow(step) : Admit(step), step, call, cancellation);
        _replies.Add((entry.Id, reply));
        if (_held.Count > 0 && _journal.Unrepeated is null)
        {
            var released = _held.FindAll(held => held.Failure is null);
            _held.RemoveAll(held => held.Failure is null);
            released.ForEach(Record);
        }

        return reply;
    }

    // Any other journal expires together with the keys of its calls.
    private bool MayBeForgotten(JournalChange change, bool isGiven)
    {
        var lifetime = (long)_context.Options.KeyLifetime.TotalMilliseconds;
        var attempt = Math.Min((long)_context.Options.CurrentCallTimeout.TotalMilliseconds, lifetime / 10);
        return (Run.IsOneWay || (Run.IsOfAlarm && isGiven)) && _context.Node.Now + attempt >= change.SentAt + lifetime;
    }

    private Requests.Envelope WithKey(Requests.Envelope envelope, RoomKey target, CallKey key, bool isSent)
    {
        if (key.Origin != KeyOrigin.Attempts)
            _lasting.Add((target, key.Id));
        if (key is { Origin: not KeyOrigin.Attempts, Alias: { } alias })
            _lasting.Add((target, alias.Id));
        if (key.Origin == KeyOrigin.Inherited)
            _lasting.Add((target, key.InRound(Stored.Round).Id));
        return envelope with
        {
            Key = key,
            IsRequired = envelope.IsRequired || key.IsRequired,
            Released = isSent ? _released.Take(target) : [],
            Round = key.IsRequired ? Stored.Round : 0,
            IsOfAlarm = Run.IsOfAlarm,
        };
    }

    private async Task<TReply> ReplayAsync<TReply>(Step step, OutgoingCall call, RoomReply recorded)
    {
        await AwaitTurnAsync(step.Entry.Id, step.Started).ConfigureAwait(false);
        if (recorded.Status != RoomStatus.Done)
            throw RefusalOf(step, call, recorded);
        try
        {
            return PendingCall.ResultOf<TReply>(_context.Caller.Json, recorded);
        }
        catch (Exception failure)
        {
            throw FailuresOf(call).OfUnreadableResult(failure);
        }
    }

    private async Task AwaitTurnAsync(UInt128 id, int started)
    {
        var turn = _order.Replay(started, _journal.OverlapOf(id));
        await _context.Clock.WaitAsync(turn, MaxReplayWait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (turn.IsCompleted)
            return;
        lock (_lock)
            _order.GiveUp();
        await turn.ConfigureAwait(false);
    }

    /// <summary>Returns when a query may leave, so that it overtakes no recorded change.</summary>
    private Task Follow(Step query)
    {
        if (_leaving.Count == 0)
            return _departures;
        _leaving.Add(query);
        return query.MayLeave.Task;
    }

    /// <summary>Records a change or holds it, and returns when it may leave.</summary>
    private Task Admit(Step step)
    {
        if (step.Earlier is null && _journal.Unrepeated is not null)
            return Hold(step);
        Record(step);
        return step.MayLeave.Task;
    }

    private Task Hold(Step step)
    {
        // A loop can catch the failure of each held call. Its waits must leave it time to end.
        var least = step.Refusal is null ? MinHoldTime : MinRefusalHoldTime;
        var time = Math.Min((Run.Deadline - _context.Clock.Now) * 3 / 4, least + (2 * _journal.LongestDelay));
        _held.Add(step);
        _ = ExpireAsync(step, Math.Max(time >> (3 * Math.Min(_expiredHolds, 10)), 1));
        return step.MayLeave.Task;
    }

    private void Record(Step step)
    {
        if (step is { Earlier: null, IsQuery: false })
            step.Failure = TryBegin(step);
        _mayHaveEffects = _journal.MayHaveEffects;
        _leaving.Add(step);
        if (_leaving.Count == 1)
            _requestSave(this);
    }

    private RoomException? TryBegin(Step step)
    {
        if (Run.IsFull)
        {
            return new RoomException(
                RoomError.Overloaded,
                $"The room {Run.Room} cannot make {step.Call}. It has {KeyTable.MaxBytes >> 20} MiB of keys and journals of nested calls, which is the limit. "
                + "Try again when some have expired.");
        }

        var change = new JournalChange(step.Call, _context.Node.Now, (long)_context.Clock.Since(Run.Started).TotalMilliseconds);
        return _journal.TryBegin(step.Entry with { Change = change }) ? null : new RoomException(
            RoomError.TooLarge,
            $"The room {Run.Room} cannot make {step.Call}. It would have to store more than {Journal.MaxBytes >> 20} MiB of calls and replies for a retry, "
            + "which is the limit. Return smaller replies, or split the work into several calls.");
    }

    private RoomException FailureOfHeld(Step step) => Diverged(
        $"The retry cannot make {step.Call}, because it has not repeated {_journal.Unrepeated!.Call}, which an earlier run has made. {Remedy} "
        + "If that run has caught a failure of this call and continued, stop at the failure instead, or make the calls in parallel.");

    private async Task ExpireAsync(Step step, long milliseconds)
    {
        await _context.Clock.DelayAsync(TimeSpan.FromMilliseconds(milliseconds)).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        List<Step> expired = [step];
        lock (_lock)
        {
            if (!_held.Remove(step))
                return;
            if (step.Refusal is null)
            {
                step.Failure ??= FailureOfHeld(step);
                _expiredHolds++;
            }
            else
            {
                // What the run does about the refusal must let no held call leave. New changes stay held, so that the run can cancel them first.
                expired.AddRange(_held.Where(held => held.Refusal is not null));
                _held.RemoveAll(held => held.Refusal is not null);
                _held.ForEach(held => held.Failure = FailureOfHeld(held));
                _holdsRefusals = false;
            }
        }

        expired.ForEach(each => each.MayLeave.TrySetException(each.Refusal ?? each.Failure!));
    }

    private async Task<TReply> SendAsync<TReply>(Task mayLeave, Step step, OutgoingCall call, CancellationToken cancellation)
    {
        try
        {
            await mayLeave.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure != step.Refusal)
        {
            End(step, reply: null, mayHaveEffects: false);
            throw;
        }

        return await _context.Caller.Start<TReply>(call with { SentAt = _context.Clock.Now, Outer = step }, cancellation).ConfigureAwait(false);
    }

    private void End(Step step, RoomReply? reply, bool mayHaveEffects)
    {
        lock (_lock)
        {
            if (_isClosed || _held.Remove(step))
                return;

            // Any other failure may be over in a retry.
            var outcome = reply is not null && (reply.Status == RoomStatus.Done || CallFailures.IsRefusal(reply)) ? reply : null;
            var change = mayHaveEffects ? _journal.ChangeOf(step.Entry.Id) : reply is { HasOnlyRead: true } ? null : step.Earlier;
            _journal.End(step.Entry with { Change = change, Reply = outcome, Overlap = outcome is null ? null : _order.End(step.Started) });
            _mayHaveEffects = _journal.MayHaveEffects;
        }
    }

    private List<Task> Unanswered()
    {
        lock (_lock)
            return _keys.Unanswered();
    }
}
