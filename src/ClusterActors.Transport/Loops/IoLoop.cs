using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Dispatch;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Transport.Loops;

/// <summary>
/// An event loop: one thread that owns the sockets of its connections and runs their actors, so only one thread touches a
/// connection's state. Connections belong to lanes, which can move between loops under load.
/// </summary>
/// <remarks>
/// A round runs posted work, reads ready connections, sends output and then waits in the poller. A message sent on the
/// loop's own thread runs its actor immediately but never recursively: nested work is queued (a trampoline), and the sockets
/// get a turn after a fixed number of items. Work for a lane that has moved is forwarded to its new loop, even after this
/// loop has exited.
/// </remarks>
internal sealed class IoLoop
{
    private const int ReadBufferSize = 64 * 1024;
    private const int SweepMilliseconds = 500;
    private const int MaxInlineRuns = 256;

    // The budget per round for large and broadcast output, about 1 ms. Each system call counts as several KiB.
    private const int DeferredBytesPerRound = 1024 * 1024;
    private const int CostOfCall = 8 * 1024;

    [ThreadStatic]
    private static IoLoop? _current;

    private readonly ConcurrentQueue<LaneRun> _posted = new();
    private readonly Queue<LaneRun> _local = new();
    private readonly Queue<Connection> _toRead = new();
    private readonly Queue<Connection> _toFlush = new();
    private readonly List<Connection> _answered = [];
    private readonly Queue<(Connection? Connection, Action? Call)> _deferredFlushes = new();
    private readonly Queue<IRoundEnd> _atRoundEnd = new();
    private readonly Queue<IRoundEnd> _atNextRoundEnd = new();
    private readonly Queue<IRoundEnd> _afterSending = new();
    private readonly List<Lane> _lanes = [];
    private readonly TimeProvider _time;
    private readonly Thread _thread;
    private readonly Action<IoLoop> _whenEnded;
    private Received? _received = new();
    private bool _running;
    private bool _dispatching;
    private int _sleeping;
    private TimeSpan? _waitTimeout;
    private volatile bool _stopping;
    private volatile bool _ended;
    private long _lastSweep;
    private long _rounds;
    private long _runs;

    /// <summary>
    /// Creates a loop. Once started, it owns the poller, and calls <paramref name="whenEnded"/> on its thread when it exits.
    /// </summary>
    internal IoLoop(int number, IPoller poller, TimeProvider time, Action<IoLoop> whenEnded, string? threadName = null)
    {
        Number = number;
        _whenEnded = whenEnded;
        _time = time;
        Now = _lastSweep = time.GetTimestamp();
        Poller = poller;
        _thread = new Thread(Run) { Name = threadName ?? $"io-loop-{number}", IsBackground = true };
    }

    /// <summary>Number of the loop, from 0; never used again after the loop is removed.</summary>
    public int Number { get; }

    /// <summary>Whether this is called on the thread of a loop.</summary>
    internal static bool IsOnAnyLoop => _current is not null;

    /// <summary>Whether this is called on its thread.</summary>
    internal bool IsCurrent => _current == this;

    internal bool IsStopping => _stopping;

    internal IPoller Poller { get; }

    internal byte[] ReadBuffer { get; } = GC.AllocateUninitializedArray<byte>(ReadBufferSize, pinned: true);

    internal long Now { get; private set; }

    /// <summary>The number of completed waits. Thread-safe.</summary>
    internal long Rounds => Volatile.Read(ref _rounds);

    /// <summary>A number that grows while the loop is idle or working, even within a long round. Thread-safe.</summary>
    internal long Progress => Rounds + Volatile.Read(ref _runs);

    internal void Start() => _thread.Start();

    /// <summary>Stops the loop after its current round and closes its remaining connections.</summary>
    internal void Stop()
    {
        _stopping = true;
        Poller.Wake();
    }

    /// <summary>
    /// Requests a callback at the end of the current thread's next round, which starts at the next event or after the timeout.
    /// </summary>
    /// <returns>Whether there is a loop on this thread.</returns>
    public static bool CallAfterNextRound(IRoundEnd gatherer, TimeSpan atMost)
    {
        if (_current is not { _stopping: false } loop)
            return false;
        loop._atNextRoundEnd.Enqueue(gatherer);
        if (loop._waitTimeout is not { } timeout || atMost < timeout)
            loop._waitTimeout = atMost;
        return true;
    }

    /// <summary>Requests a callback after the current thread's loop has sent the output written so far.</summary>
    /// <returns>Whether there is a loop on this thread.</returns>
    public static bool CallAfterSending(IRoundEnd gatherer)
    {
        if (_current is not { _stopping: false } loop)
            return false;
        loop._afterSending.Enqueue(gatherer);
        return true;
    }

    /// <summary>Runs an actor's mailbox: immediately on this loop's thread, otherwise by posting it.</summary>
    internal void Execute(Lane lane, IRunnable run)
    {
        if (_current != this)
            Post(new LaneRun(lane, run));
        else if (_running)
            _local.Enqueue(new LaneRun(lane, run));
        else
            RunAll(new LaneRun(lane, run));
    }

    /// <summary>Serves a lane from its next round on, and then calls back on its thread.</summary>
    internal void Take(Lane lane, Action taken) => Post(new ActionRunnable(() =>
    {
        _lanes.Add(lane);
        lane.Arrive();
        taken();
    }));

    /// <summary>Moves a lane to another loop, which calls back on its own thread once it serves the lane.</summary>
    internal void TransferLane(Lane lane, IoLoop target, Action taken) => Post(new ActionRunnable(() =>
    {
        // Flush what the lane's actors batched here, so that it precedes their batches on the new loop.
        DrainRoundCallbacks();
        _lanes.Remove(lane);
        lane.Leave(target);
        target.Take(lane, taken);
    }));

    internal void AtRoundEnd(IRoundEnd gatherer) => _atRoundEnd.Enqueue(gatherer);

    /// <summary>Requests a callback at the end of a round. Thread-safe. After the loop has exited, it runs on the caller's thread.</summary>
    /// <param name="gatherer">The callback.</param>
    /// <param name="mayUseThisRound">Whether the current round qualifies, if this is called on the loop.</param>
    /// <returns>False if the loop is stopping and will not call back.</returns>
    internal bool TryCallAtRoundEnd(IRoundEnd gatherer, bool mayUseThisRound)
    {
        if (_stopping)
            return false;
        if (IsCurrent && mayUseThisRound)
            AtRoundEnd(gatherer);
        else
            PostRoundEnd(gatherer);
        return true;
    }

    /// <summary>Runs work of the loop's own. Thread-safe. The work must not throw, or the loop terminates.</summary>
    internal void Post(IRunnable run) => Post(new LaneRun(null, run));

    internal void QueueRead(Connection connection) => _toRead.Enqueue(connection);

    internal void QueueFlush(Connection connection) => _toFlush.Enqueue(connection);

    /// <summary>Schedules a flush at the end of the poller's current batch. Returns false outside a batch.</summary>
    internal bool TryFlushWithBatch(Connection connection)
    {
        if (_dispatching)
            _answered.Add(connection);
        return _dispatching;
    }

    /// <summary>Queues a low-priority flush, for large or broadcast output.</summary>
    internal void QueueDeferredFlush(Connection connection) => _deferredFlushes.Enqueue((connection, null));

    /// <summary>Calls back after the currently queued low-priority flushes have run.</summary>
    internal void QueueAfterDeferred(Action call) => _deferredFlushes.Enqueue((null, call));

    internal Received TakeReceived()
    {
        var received = _received ?? new Received();
        _received = null;
        return received;
    }

    internal void ReturnReceived(Received received) => _received = received;

    internal long Ticks(TimeSpan span) => (long)(span.TotalSeconds * _time.TimestampFrequency);

    internal double Seconds(long ticks) => (double)ticks / _time.TimestampFrequency;

    internal long At(TimeSpan? after)
    {
        var now = _time.GetTimestamp();
        return after is { } value && Ticks(value) < long.MaxValue - now ? now + Ticks(value) : long.MaxValue;
    }

    internal TimeSpan Elapsed(long since) => _time.GetElapsedTime(since, Now);

    /// <summary>
    /// Queues work for the next round without waking the loop; see <see cref="WakeIfSleeping"/>. If the loop has exited, the
    /// work runs immediately. Thread-safe. The work must not throw, or the loop terminates.
    /// </summary>
    internal void PostForNextRound(IRunnable run) => Enqueue(new LaneRun(null, run));

    internal void WakeIfSleeping()
    {
        // The fence in Enqueue orders queued work before this read. The loop is usually awake, so read before exchanging.
        if (Volatile.Read(ref _sleeping) == 1 && Interlocked.Exchange(ref _sleeping, 0) == 1)
            Poller.Wake();
    }

    private void PostRoundEnd(IRoundEnd gatherer) => Post(new ActionRunnable(() =>
    {
        if (IsCurrent && !_stopping)
            AtRoundEnd(gatherer);
        else
            gatherer.RoundEnded();
    }));

    private void Post(LaneRun run)
    {
        Enqueue(run);
        WakeIfSleeping();
    }

    private void Enqueue(LaneRun run)
    {
        _posted.Enqueue(run);
        Interlocked.MemoryBarrier();
        if (_ended)
            ForwardPostedWork();
    }

    // Forward work for lanes that have moved. Other work may run on any thread now.
    private void ForwardPostedWork()
    {
        while (_posted.TryDequeue(out var left))
        {
            if (left.Lane is { } lane && lane.LoopOf(left.Run) != this)
                lane.Execute(left.Run);
            else
                left.Run.Run();
        }
    }

    private void Run(LaneRun next)
    {
        _runs++;
        if (next.Lane is { } lane && lane.LoopOf(next.Run) != this)
            lane.Execute(next.Run);
        else
            next.Run.Run();
    }

    private void RunAll(LaneRun run)
    {
        _running = true;
        try
        {
            Run(run);
            for (var left = MaxInlineRuns; left > 0 && _local.TryDequeue(out var next); left--)
                Run(next);
        }
        finally
        {
            _running = false;
        }
    }

    // Exceptions from actors and factories are caught where they run. One that gets here is a bug in the loop, and crashing
    // the process is better than leaving sockets unserved.
    private void Run()
    {
        _current = this;
        Buffers.EnableThreadCache();
        while (!_stopping)
            RunRound();
        End();
    }

    // A separate method, because the JIT optimizes a method that never returns only once, for its initial workload.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void RunRound()
    {
        RunPosted();
        ReadQueued();

        // Pass batches to other threads before sending, so that they work in parallel. Sending may produce more batches.
        do
        {
            EndRound();
            FlushQueued();
            Move(_afterSending, _atRoundEnd);
        }
        while (_atRoundEnd.Count > 0);
        Wait();

        Volatile.Write(ref _rounds, _rounds + 1);

        // Update the clock before dispatching, so that input is not dated before the wait.
        Now = _time.GetTimestamp();
        Dispatch();
        SweepWhenDue();
    }

    private void Dispatch()
    {
        for (var more = true; more;)
        {
            _dispatching = true;
            more = Poller.Dispatch();
            _dispatching = false;
            foreach (var connection in _answered)
                connection.Flush();
            _answered.Clear();
        }
    }

    private void End()
    {
        foreach (var lane in _lanes)
            lane.AbortAll();
        FlushDeferred(long.MaxValue);
        while (_local.Count > 0 || !_posted.IsEmpty)
            RunPosted();
        DrainRoundCallbacks();
        _ended = true;
        Interlocked.MemoryBarrier();
        ForwardPostedWork();
        Poller.Dispose();
        _whenEnded(this);
    }

    private void RunPosted()
    {
        if (_local.TryDequeue(out var waiting))
            RunAll(waiting);
        for (var left = _posted.Count; left > 0 && _posted.TryDequeue(out var run); left--)
            RunAll(run);
    }

    private void ReadQueued()
    {
        for (var left = _toRead.Count; left > 0; left--)
        {
            if (_toRead.Dequeue() is { } connection && connection.IsAt(this))
                connection.Read();
        }
    }

    private void FlushQueued()
    {
        while (_toFlush.TryDequeue(out var connection))
        {
            if (connection.IsAt(this))
                connection.Flush();
        }

        FlushDeferred(DeferredBytesPerRound);
    }

    private void FlushDeferred(long budget)
    {
        while (budget > 0 && _deferredFlushes.TryDequeue(out var next))
        {
            next.Call?.Invoke();
            if (next.Connection is { } connection && connection.IsAt(this))
                budget -= connection.FlushAll() + CostOfCall;
        }
    }

    private void EndRound()
    {
        while (_atRoundEnd.TryDequeue(out var gatherer))
            gatherer.RoundEnded();
    }

    private void DrainRoundCallbacks()
    {
        Move(_atNextRoundEnd, _atRoundEnd);
        while (_atRoundEnd.Count > 0 || _afterSending.Count > 0)
        {
            Move(_afterSending, _atRoundEnd);
            EndRound();
        }
    }

    private static void Move(Queue<IRoundEnd> from, Queue<IRoundEnd> to)
    {
        while (from.TryDequeue(out var gatherer))
            to.Enqueue(gatherer);
    }

    private void Wait()
    {
        var timeout = _waitTimeout;
        _waitTimeout = null;
        WaitFor(timeout);
        Move(_atNextRoundEnd, _atRoundEnd);
    }

    private void WaitFor(TimeSpan? timeout)
    {
        // A callback that ran after deferred output may have written more output.
        if (_toRead.Count > 0 || _toFlush.Count > 0 || _deferredFlushes.Count > 0 || _local.Count > 0 || !_posted.IsEmpty)
        {
            Poller.Wait(0);
            return;
        }

        // Full fence: a thread that posts after this line sees the flag and wakes the poller. Earlier posts are seen below.
        Interlocked.Exchange(ref _sleeping, 1);
        if (!_posted.IsEmpty)
            Poller.Wait(0);
        else if (timeout is { } atMost)
            Poller.WaitFor(atMost);
        else
            Poller.Wait(SweepMilliseconds);
        _sleeping = 0;
    }

    private void SweepWhenDue()
    {
        if (_time.GetElapsedTime(_lastSweep, Now).TotalMilliseconds < SweepMilliseconds)
            return;
        _lastSweep = Now;
        foreach (var lane in _lanes)
            lane.Sweep(Now);
    }
}

/// <summary>Batches work during one round of an event loop and submits it at the end.</summary>
internal interface IRoundEnd
{
    /// <summary>Called on the loop's thread when it has run all available work and is about to wait. Must not throw.</summary>
    void RoundEnded();
}
