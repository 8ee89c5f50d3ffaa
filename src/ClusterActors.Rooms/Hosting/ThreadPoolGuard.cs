using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Jobs;

namespace ClusterActors.Rooms.Hosting;

/// <summary>
/// Adds threads to the pool when all of them are blocked. The pool itself adds one or two a second, so a few rooms or jobs that block
/// would hold up all others, and the node's heartbeats. It has a thread of its own, because timers need the pool.
/// </summary>
/// <remarks>The application can starve the pool all the same. The worker then loses its lease, and this thread has its jobs cancelled.</remarks>
internal sealed class ThreadPoolGuard(RoomContext context, LeaseBoundWork jobs)
{
    private const int MaxThreads = 1000;
    private const long RaisedMilliseconds = 30_000;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    // Several nodes can share a process, and so its pool. One guard at a time changes it.
    private static ThreadPoolGuard? _raising;

    // How far this guard has raised the pool's minimum, and until when.
    private int _raisedBy;
    private long _raisedUntil;

    /// <summary>Watches the pool until a token is cancelled.</summary>
    public void Start(CancellationToken stop) => new Thread(() => Run(stop)) { IsBackground = true, Name = "room-guard" }.Start();

    private void Run(CancellationToken stop)
    {
        var paused = TimeSpan.Zero;
        for (var completed = -1L; !stop.WaitHandle.WaitOne(Interval);)
        {
            if (!context.HoldsLease)
                jobs.Cancel();

            // No work completes during a long garbage collection either.
            var pausedBefore = paused;
            paused = GC.GetTotalPauseDuration();
            var before = paused - pausedBefore < Interval / 2 ? completed : -1;
            completed = ThreadPool.PendingWorkItemCount > 0 ? ThreadPool.CompletedWorkItemCount : -1;
            if (completed >= 0 && completed == before)
                Raise();
            else if (Environment.TickCount64 >= _raisedUntil)
                Restore();
        }

        Restore();
    }

    // Each room and each job blocks one thread. As many again may be waiting for a thread to start.
    private void Raise()
    {
        ThreadPool.GetMinThreads(out var minimum, out var forIo);
        var present = ThreadPool.ThreadCount;
        var mayBlock = context.Types.All.Sum(type => type.Live.Count) + jobs.Count;
        var wanted = Math.Min(2 * present, Math.Min(minimum - _raisedBy + (2 * mayBlock), MaxThreads));
        if (wanted <= Math.Max(present, minimum) || (Interlocked.CompareExchange(ref _raising, this, null) ?? this) != this)
            return;
        if (ThreadPool.SetMinThreads(wanted, forIo))
            _raisedBy += wanted - minimum;
        _raisedUntil = Environment.TickCount64 + RaisedMilliseconds;
        context.Monitor.ThreadsBlocked(present);
    }

    private void Restore()
    {
        if (Volatile.Read(ref _raising) != this)
            return;
        ThreadPool.GetMinThreads(out var minimum, out var forIo);
        ThreadPool.SetMinThreads(Math.Max(minimum - _raisedBy, 1), forIo);
        _raisedBy = 0;
        Volatile.Write(ref _raising, null);
    }
}
