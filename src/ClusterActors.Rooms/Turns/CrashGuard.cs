using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Lifecycle;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Turns;

/// <summary>What to do with a turn that is repeated after a crash.</summary>
internal enum Verdict
{
    Run,

    /// <summary>Ask again when the next write has ended.</summary>
    WaitForWrite,

    /// <summary>Ask again at <see cref="CrashGuard.PauseEndOf"/>.</summary>
    Pause,

    GiveUp,
}

/// <summary>Holds back the turns that the fleet repeats by itself, if they kill their process. It belongs to one <see cref="RoomActor"/>.</summary>
/// <remarks>
/// A turn that may be a repetition is counted in the record before it runs, and its end removes the count. Only a crash leaves the count behind.
/// Other turns cost no write for this.
/// </remarks>
internal sealed class CrashGuard(RoomRuntime runtime, RoomInstance instance, RoomOutbox outbox)
{
    /// <summary>The error type with which a room refuses a one-way call for good, so that its sender sets it aside.</summary>
    public const string ErrorType = "crash:";

    // The turns that this instance has counted, and that have not run yet.
    private readonly HashSet<string> _counted = [];
    private Task _written = Task.CompletedTask;
    private string? _running;

    /// <summary>Whether no turn may begin, because a count is being written.</summary>
    public bool IsWriting => !_written.IsCompleted;

    /// <summary>Decides about a turn. After <see cref="Verdict.Run"/>, it must be the next one to run.</summary>
    /// <param name="key">Identifies the turn in all its runs.</param>
    /// <param name="description">Names the turn in the log.</param>
    public Verdict Check(string key, string description)
    {
        var now = runtime.Node.Now;
        if (_counted.Remove(key))
        {
            _running = key;
            return Verdict.Run;
        }

        switch (instance.Unfinished.GetValueOrDefault(key))
        {
            case { Runs: >= UnfinishedTurn.MaxCrashes }:
                return Verdict.GiveUp;
            case { IsPaused: false } crashed:
                var problem = $"{description} is held back, because its last {crashed.Runs} runs did not end. It may kill its process.";
                runtime.Monitor!.Stuck(instance.Type, instance.Key.Id, "crash", problem);
                instance.Unfinished = instance.Unfinished.SetItem(key, crashed.Paused(now, Random.Shared.NextDouble()));
                outbox.RequestWrite();
                return Verdict.Pause;
            case { } paused when now < paused.At:
                return Verdict.Pause;
            default:
                instance.Unfinished = UnfinishedTurn.Begun(instance.Unfinished, key, now);
                _counted.Add(key);
                outbox.RequestWrite();
                _written = outbox.Durable;
                return Verdict.WaitForWrite;
        }
    }

    public long PauseEndOf(string key) => instance.Unfinished[key].At;

    /// <summary>Notes that the running turn has ended in any way, so that its process has survived it.</summary>
    public void EndTurn()
    {
        if (_running is not { } key)
            return;
        _running = null;
        instance.Unfinished = instance.Unfinished.Remove(key);
        outbox.RequestWrite();
    }
}
