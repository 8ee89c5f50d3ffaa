using System.Collections.Immutable;
using System.Diagnostics;
using ClusterActors.Actors.Rooms.Storage;
using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Actors.Rooms;

/// <summary>
/// A loaded room: the user's object, its timers, and its record with the changes of all completed turns, whether or not they
/// are written yet. It belongs to one <see cref="RoomActor"/>.
/// </summary>
internal sealed class RoomInstance(RoomRuntime runtime, RoomType type, RoomKey key, LoadedRoom loaded) : IDisposable
{
    private const long FirstAlarmRetry = 1000;
    private const long LastAlarmRetry = 5 * 60 * 1000;

    // Receipts outlive their calls by this much, which allows for clocks that differ.
    private const long ReceiptMargin = 10_000;

    private static readonly ImmutableDictionary<string, RoomTimer> NoTimers = ImmutableDictionary.Create<string, RoomTimer>(StringComparer.Ordinal);

    private readonly RoomStorage _storage = loaded.Storage;
    private RoomRecord _record = loaded.Record;
    private object? _loadedState = loaded.State;
    private ImmutableDictionary<string, RoomTimer> _timers = NoTimers;
    private Room? _room;
    private AsyncServiceScope? _scope;

    public RoomType Type => type;

    public CallReceipts Receipts { get; } = loaded.Receipts;

    /// <summary>Whether the user's object exists and has started.</summary>
    public bool IsStarted { get; private set; }

    /// <summary>When the next alarm or timer is due; <see cref="long.MaxValue"/> if there is none.</summary>
    public long NextDue { get; private set; } = loaded.Record.FirstDue;

    private RoomMonitor Monitor => runtime.Monitor!;

    /// <summary>Creates the turn of a call or, for <see langword="null"/>, the turn that creates and starts the user's object.</summary>
    public RoomTurn NewTurn(RoomRequest? request, RoomKey[] callers, Task earlierSaves) =>
        NewTurn(request is null ? TurnKind.Start : TurnKind.Call, request?.Call ?? "", request, callers, earlierSaves);

    /// <summary>Creates the turn of the alarm or timer that is due first.</summary>
    public RoomTurn NewDueTurn(Task earlierSaves)
    {
        if (_record.FirstDue == NextDue)
        {
            var turn = NewTurn(TurnKind.Alarm, FirstOf(_record.Alarms.Where(alarm => alarm.Value.Due == NextDue)), null, [], earlierSaves);
            turn.Alarms = turn.Alarms.Remove(turn.Name);
            return turn;
        }

        var name = FirstOf(_timers.Where(timer => timer.Value.Due == NextDue));
        var (due, period) = _timers[name];
        _timers = period == 0
            ? _timers.Remove(name)
            : _timers.SetItem(name, new RoomTimer(due + (period * (1 + (Math.Max(runtime.Node.Now - due, 0) / period))), period));
        return NewTurn(TurnKind.Timer, name, null, [], earlierSaves);

        static string FirstOf<T>(IEnumerable<KeyValuePair<string, T>> items) => items.Select(item => item.Key).Min(StringComparer.Ordinal)!;
    }

    /// <summary>Creates the user's object. Called by the turn that starts it.</summary>
    public Room CreateRoom(RoomTurn turn)
    {
        _scope = type.NeedsServices ? runtime.Services.CreateAsyncScope() : null;
        turn.Room = _room = type.Create(_scope?.ServiceProvider ?? runtime.Services);
        _room.Restore(_loadedState ?? type.ReadState(_record.State));
        _loadedState = null;
        return _room;
    }

    /// <summary>Applies the changes of a turn that has completed.</summary>
    /// <returns>Whether the record has changed.</returns>
    public bool Apply(RoomTurn turn)
    {
        if (turn.Deletes)
        {
            Delete();
            return true;
        }

        IsStarted = true;
        var changesAlarms = turn.Alarms != _record.Alarms;
        var changesRecord = changesAlarms || turn.State is not null;
        if (changesRecord)
            _record = _record with { State = turn.State ?? _record.State, Alarms = turn.Alarms };
        if (changesAlarms || turn.Timers != _timers || turn.Kind == TurnKind.Timer)
        {
            _timers = turn.Timers;
            FindNextDue();
        }

        return changesRecord;
    }

    /// <summary>Drops the changes of a turn that has thrown. Its alarm, if it has one, is set again.</summary>
    /// <returns>Whether the record has changed.</returns>
    public bool Revert(RoomTurn turn)
    {
        try
        {
            // The turn may have changed a mutable state in place, so the object from before the turn will not do.
            _room!.Restore(type.ReadState(_record.State));
        }
        catch (Exception failure)
        {
            Monitor.Failed(type, key.Id, "read", failure);
            Dispose();
        }

        if (turn.Kind == TurnKind.Alarm)
        {
            var failures = Math.Min(_record.Alarms[turn.Name].Failures, 16);
            var retry = new Alarm(runtime.Node.Now + Math.Min(FirstAlarmRetry << failures, LastAlarmRetry), failures + 1);
            _record = _record with { Alarms = _record.Alarms.SetItem(turn.Name, retry) };
        }

        FindNextDue();
        return turn.Kind == TurnKind.Alarm;
    }

    /// <summary>Removes the state, the alarms and the user's object. The receipts remain.</summary>
    public void Delete()
    {
        _record = RoomRecord.Empty with { Indexed = _record.Indexed };
        _loadedState = null;
        Dispose();
        FindNextDue();
    }

    /// <summary>Stops relying on an index entry that a scanner is about to remove.</summary>
    public void ForgetIndexEntry(long token)
    {
        if (_record.Indexed?.Token == token)
            _record = _record with { Indexed = null };
    }

    /// <summary>Writes the record as it is now, and then publishes the batch's messages. It never throws.</summary>
    /// <remarks>Further turns may run meanwhile, so no field that they change is used after the first await.</remarks>
    public async ValueTask CommitAsync(RoomBatch batch)
    {
        if (batch.NeedsWrite)
        {
            var before = _record.Indexed;
            _record = _record.Reindexed(runtime.Node.Now);
            Receipts.Trim(RoomRuntime.RealNow - (long)runtime.Options.CallTimeout.TotalMilliseconds - ReceiptMargin);
            var started = Stopwatch.GetTimestamp();
            var isWritten = await TryWriteAsync(batch, _record, RoomRecordJson.Write(_record, Receipts), before).ConfigureAwait(false);
            if (batch.Traces is { } calls)
                RoomMonitor.TraceSave(key.Type, calls, started, batch.Problem);
            if (!isWritten)
                return;
        }

        batch.Commit();
        try
        {
            foreach (var (kind, payload) in batch.Publications)
            {
                if (!await runtime.Node.Audience.PublishAsync(key, kind, payload).ConfigureAwait(false))
                    Monitor.Failed(type, key.Id, "publish", "The node has stopped.");
            }
        }
        catch (Exception failure)
        {
            Monitor.Failed(type, key.Id, "publish", failure);
        }
    }

    /// <summary>Ends the user's object with its timers and services.</summary>
    public void Dispose()
    {
        if (_room is IDisposable or IAsyncDisposable || _scope is not null)
            _ = DisposeAsync(_room, _scope);
        (_room, _scope, _timers, IsStarted) = (null, null, NoTimers, false);
    }

    private RoomTurn NewTurn(TurnKind kind, string name, RoomRequest? request, RoomKey[] callers, Task earlierSaves) => new(runtime, key, kind, name)
    {
        Room = _room,
        Request = request,
        Callers = callers,
        Deadline = request?.Deadline ?? runtime.DeadlineAfter(RoomRuntime.RealNow),
        EarlierSaves = earlierSaves,
        Alarms = _record.Alarms,
        Timers = _timers,
    };

    private void FindNextDue() => NextDue = Math.Min(_record.FirstDue, _timers.IsEmpty ? long.MaxValue : _timers.Min(timer => timer.Value.Due));

    private async Task<bool> TryWriteAsync(RoomBatch batch, RoomRecord record, ReadOnlyMemory<byte> json, IndexPosition? before)
    {
        using var timeout = new CancellationTokenSource(runtime.Options.CallTimeout);
        var outcome = BatchOutcome.Rejected;
        string problem;
        try
        {
            // The store cannot write two keys at once. An entry without its alarm is harmless, so the entry comes first.
            if (record.Indexed is { } added && added != before)
                await runtime.Node.Store.AddAlarmAsync(AlarmIndex.EntryOf(key, added), timeout.Token).ConfigureAwait(false);
            outcome = BatchOutcome.Unknown;
            if (await _storage.TryWriteAsync(key, record, json, timeout.Token).ConfigureAwait(false))
            {
                if (before is not null && before != record.Indexed)
                    _ = RemoveIndexEntryAsync(before);
                return true;
            }

            (outcome, problem) = (BatchOutcome.Rejected, "Another instance of the room has started.");
        }
        catch (Exception failure)
        {
            problem = $"The room cannot save: {failure.Message}";
        }

        Monitor.Failed(type, key.Id, "save", problem);
        batch.Fail(outcome, problem);
        return false;
    }

    private async Task RemoveIndexEntryAsync(IndexPosition position)
    {
        try
        {
            using var timeout = new CancellationTokenSource(runtime.Options.CallTimeout);
            await runtime.Node.Store.RemoveAlarmAsync(AlarmIndex.EntryOf(key, position), timeout.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // The scanner removes the entry when it is due.
            Monitor.IndexFailed("remove an entry from the alarm index", failure);
        }
    }

    private async Task DisposeAsync(Room? room, AsyncServiceScope? scope)
    {
        try
        {
            await using (scope)
            {
                if (room is IAsyncDisposable later)
                    await later.DisposeAsync().ConfigureAwait(false);
                else
                    (room as IDisposable)?.Dispose();
            }
        }
        catch (Exception failure)
        {
            Monitor.Failed(type, key.Id, "dispose", failure);
        }
    }
}
