namespace ClusterActors.Actors.Rooms;

/// <summary>
/// Adds threads to the pool when all of them are blocked. The pool itself adds one or two a second, so a few rooms that block
/// would hold up all others, and the node's heartbeats. It has a thread of its own, because timers need the pool.
/// </summary>
internal sealed class ThreadPoolGuard(RoomRuntime runtime)
{
    private const int MaxThreads = 1000;
    private const long RaisedMilliseconds = 30_000;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    // Several nodes can share a process, and so its pool.
    private static readonly Lock Changing = new();

    // How far this guard has raised the pool's minimum, and until when.
    private int _raisedBy;
    private long _raisedUntil;

    /// <summary>Watches the pool until a task completes.</summary>
    public void Start(Task stopped) => new Thread(() => Run(stopped)) { IsBackground = true, Name = "room-guard" }.Start();

    private void Run(Task stopped)
    {
        for (var completed = -1L; !stopped.IsCompleted; Thread.Sleep(Interval))
        {
            var before = completed;
            completed = ThreadPool.PendingWorkItemCount > 0 ? ThreadPool.CompletedWorkItemCount : -1;
            if (completed >= 0 && completed == before)
                AddThreads();
            else if (_raisedBy > 0 && Environment.TickCount64 >= _raisedUntil)
                Raise(-_raisedBy);
        }

        Raise(-_raisedBy);
    }

    // Each room blocks at most one thread. As many rooms again may be waiting for a thread to start.
    private void AddThreads()
    {
        ThreadPool.GetMinThreads(out var minimum, out _);
        var present = ThreadPool.ThreadCount;
        var wanted = Math.Min(2 * present, Math.Min(minimum - _raisedBy + (2 * runtime.Types.Sum(type => type.Live.Count)), MaxThreads));
        if (wanted <= Math.Max(present, minimum))
            return;
        Raise(wanted - minimum);
        _raisedUntil = Environment.TickCount64 + RaisedMilliseconds;
        runtime.Monitor!.ThreadsBlocked(present);
    }

    private void Raise(int threads)
    {
        lock (Changing)
        {
            ThreadPool.GetMinThreads(out var minimum, out var forIo);
            if (threads != 0 && ThreadPool.SetMinThreads(minimum + threads, forIo))
                _raisedBy += threads;
        }
    }
}
