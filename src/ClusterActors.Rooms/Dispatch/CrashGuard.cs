using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>Holds back the turns that the fleet repeats by itself, if they kill their process (R11) or would repeat an effect (R9).</summary>
/// <remarks>
/// A turn that may be a repetition is counted in the record before it runs, and its end removes the count. Only a crash leaves the count behind.
/// Other turns cost no write for this. A turn that the guard allows must be the next one to run. It belongs to one <see cref="Lifecycle.RoomActor"/>.
/// </remarks>
internal sealed class CrashGuard(RoomDispatcher room, RoomMailbox mailbox)
{
    private enum Verdict
    {
        Run,
        WaitForWrite,
        Pause,
        GiveUp,
    }

    // An alarm that is this many milliseconds late may have run in a process that has ended.
    private const long SuspectAfter = 2000;

    private readonly LoadedRoom _loaded = room.Loaded;

    // The turns that this actor has counted, and that have not run yet.
    private readonly HashSet<string> _counted = [];
    private Task _written = Task.CompletedTask;
    private string? _running;

    /// <summary>Whether no turn may begin, because a count is not durable. A failed write closes the room, but only when its actor learns of it.</summary>
    public bool IsWriting => !_written.IsCompletedSuccessfully;

    /// <summary>Returns whether an alarm may fire now. Otherwise it is being counted, or has been postponed or set aside.</summary>
    public bool MayFire(string name)
    {
        var alarms = _loaded.Record.Alarms;
        if (alarms[name].WouldRepeat(room.Context.Node.Now))
        {
            SetAside(name, Alarm.SetAside with { SafeUntil = alarms[name].SafeUntil }, Alarm.RepeatProblem);
            return false;
        }

        var key = UnfinishedTurn.KeyOfAlarm(name);
        var isSuspect = room.Context.Node.Now - alarms[name].Due > SuspectAfter || _loaded.Unfinished.ContainsKey(key);
        var verdict = isSuspect ? Judge(key, $"The alarm {name}") : Verdict.Run;
        if (verdict == Verdict.Pause)
        {
            room.Change(_loaded.Record with { Alarms = alarms.SetItem(name, alarms[name] with { Due = _loaded.Unfinished[key].At }) });
        }
        else if (verdict == Verdict.GiveUp)
        {
            SetAside(name, Alarm.SetAside with { Id = alarms[name].Id, SafeUntil = alarms[name].SafeUntil }, UnfinishedTurn.Problem);
        }

        return verdict == Verdict.Run;
    }

    /// <summary>Returns whether the mailbox's next request may run now. Otherwise it is being counted, or has been answered.</summary>
    /// <param name="request">That request.</param>
    /// <param name="key">Its <see cref="RequestAnswers.SuspectKey"/>.</param>
    public bool MayRun(RoomRequest request, string key)
    {
        var verdict = Judge(key, $"The call {request.Body.Name}");
        if (verdict == Verdict.Pause)
            room.Refuse(mailbox.Dequeue(), RoomStatus.Retry, "The call is held back, because it may kill its process.");
        else if (verdict == Verdict.GiveUp)
            RequestAnswers.GiveUp(room, mailbox.Dequeue());
        return verdict == Verdict.Run;
    }

    /// <summary>Notes that the running turn has ended in any way, so that its process has survived it.</summary>
    public void EndTurn()
    {
        if (_running is not { } key)
            return;
        _running = null;
        _loaded.Unfinished = _loaded.Unfinished.Remove(key);
        room.Outbox.RequestWrite();
    }

    private Verdict Judge(string key, string description)
    {
        var now = room.Context.Node.Now;
        if (_counted.Remove(key))
        {
            _running = key;
            return Verdict.Run;
        }

        switch (_loaded.Unfinished.GetValueOrDefault(key))
        {
            case { Runs: >= UnfinishedTurn.MaxCrashes }:
                return Verdict.GiveUp;
            case { IsPaused: false } crashed:
                Log("crash", $"{description} is held back, because it may kill its process. Runs in a row that did not end: {crashed.Runs}.");
                _loaded.Unfinished = _loaded.Unfinished.SetItem(key, crashed.Paused(now, Random.Shared.NextDouble()));
                room.Outbox.RequestWrite();
                return Verdict.Pause;
            case { } paused when now < paused.At:
                return Verdict.Pause;
            default:
                _loaded.Unfinished = UnfinishedTurn.Begun(_loaded.Unfinished, key, now);
                _counted.Add(key);
                room.Outbox.RequestWrite();
                _written = room.Outbox.Durable;
                return Verdict.WaitForWrite;
        }
    }

    private void SetAside(string name, Alarm aside, string problem)
    {
        var (record, key) = (_loaded.Record, UnfinishedTurn.KeyOfAlarm(name));
        _counted.Remove(key);
        Log("finish", $"The alarm {name} is set aside. {problem} Use 'clusteractors jobs' to retry or drop it.");
        room.Change(record with { Alarms = record.Alarms.SetItem(name, aside), Unfinished = record.Unfinished.Remove(key) });
    }

    private void Log(string operation, string problem) => room.Context.Monitor.Stuck(_loaded.Type, _loaded.Key.Id, operation, problem);
}
