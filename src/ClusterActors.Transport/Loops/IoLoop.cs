using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Dispatch;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Transport.Loops;

/// <summary>
/// A reader-writer: one thread that owns the sockets of its connections and runs their actors, so that a connection's state is
/// touched by one thread only. The connections belong to lanes, which come from other loops and go to others while they are served.
/// </summary>
/// <remarks>
/// A round of the loop runs what other threads have posted, reads connections that may read on, sends what was written, and
/// then waits in the poller. Actors that are told something on the loop's own thread run at once, never recursively: a
/// runnable that comes up while another runs waits for its end (a trampoline), and after a number of them the sockets get
/// their turn. What still comes in for a lane that has gone is passed on to the loop it is on now, also after this one's end.
/// </remarks>
public sealed class IoLoop
{
    private const int ReadBufferSize = 64 * 1024;
    private const int SweepMilliseconds = 500;
    private const int RunsAtOnce = 256;

    // What a round sends of large output and of what goes to everybody, about a millisecond's worth: a call of the system takes as long as some KiB do.
    private const int SentBehind = 1024 * 1024;
    private const int CostOfCall = 8 * 1024;

    [ThreadStatic]
    private static IoLoop? _current;

    private readonly ConcurrentQueue<LaneRun> _posted = new();
    private readonly Queue<LaneRun> _local = new();
    private readonly Queue<Connection> _toRead = new();
    private readonly Queue<Connection> _toFlush = new();
    private readonly List<Connection> _answered = [];
    private readonly Queue<(Connection? Connection, Action? Call)> _toFlushBehind = new();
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
    private TimeSpan? _patience;
    private volatile bool _stopping;
    private volatile bool _ended;
    private long _lastSweep;
    private long _rounds;

    /// <param name="number">Its number.</param>
    /// <param name="poller">How it waits for its sockets; it is the loop's to dispose of once the loop has started.</param>
    /// <param name="time">Clock of deadlines and idle limits.</param>
    /// <param name="whenEnded">Called on its thread at its end.</param>
    internal IoLoop(int number, IPoller poller, TimeProvider time, Action<IoLoop> whenEnded)
    {
        Number = number;
        _whenEnded = whenEnded;
        _time = time;
        Now = _lastSweep = time.GetTimestamp();
        Poller = poller;
        _thread = new Thread(Run) { Name = $"io-loop-{number}", IsBackground = true };
    }

    /// <summary>Number of the loop, from 0; never used again after the loop is removed.</summary>
    public int Number { get; }

    /// <summary>Whether this is called on its thread.</summary>
    internal bool IsCurrent => _current == this;

    internal IPoller Poller { get; }

    internal byte[] ReadBuffer { get; } = GC.AllocateUninitializedArray<byte>(ReadBufferSize, pinned: true);

    internal long Now { get; private set; }

    /// <summary>How often it has gone on after it had waited. May be read on any thread.</summary>
    internal long Rounds => Volatile.Read(ref _rounds);

    internal void Start() => _thread.Start();

    /// <summary>Ends the loop after its present round; connections it still owns are closed.</summary>
    internal void Stop()
    {
        _stopping = true;
        Poller.Wake();
    }

    /// <summary>
    /// Asks the loop on whose thread this is called to call at the end of its next round, which begins when something comes, or after a time.
    /// </summary>
    /// <returns>Whether there is a loop on this thread.</returns>
    public static bool CallAfterNextRound(IRoundEnd gatherer, TimeSpan atMost)
    {
        if (_current is not { _stopping: false } loop)
            return false;
        loop._atNextRoundEnd.Enqueue(gatherer);
        if (loop._patience is not { } patience || atMost < patience)
            loop._patience = atMost;
        return true;
    }

    /// <summary>Asks the loop on whose thread this is called to call once what has been written so far is sent.</summary>
    /// <returns>Whether there is a loop on this thread.</returns>
    public static bool CallAfterSending(IRoundEnd gatherer)
    {
        if (_current is not { _stopping: false } loop)
            return false;
        loop._afterSending.Enqueue(gatherer);
        return true;
    }

    /// <summary>Runs an actor's mailbox: at once on this loop's thread, otherwise as soon as the loop comes to it.</summary>
    internal void Execute(Lane lane, IRunnable run)
    {
        if (_current != this)
            Post(new LaneRun(lane, run));
        else if (_running)
            _local.Enqueue(new LaneRun(lane, run));
        else
            RunAll(new LaneRun(lane, run));
    }

    /// <summary>Has the actor of one of its connections handle a message past its mailbox, where that makes no difference to it. Called on this loop's thread.</summary>
    /// <returns>Whether it did; if not, the message is to be told.</returns>
    internal bool TryInvoke(ConnectionActor actor, object message)
    {
        var wasRunning = _running;
        _running = true;
        var invoked = actor.TryInvoke(message);
        _running = wasRunning;
        if (!wasRunning && _local.TryDequeue(out var next))
            RunAll(next);
        return invoked;
    }

    /// <summary>Serves a lane from its next round on, and then calls back on its thread.</summary>
    internal void Take(Lane lane, Action taken) => Post(new ActionRunnable(() =>
    {
        _lanes.Add(lane);
        lane.Arrive();
        taken();
    }));

    /// <summary>Gives a lane of its own to another loop, which calls back on its thread once it serves it.</summary>
    internal void Give(Lane lane, IoLoop target, Action taken) => Post(new ActionRunnable(() =>
    {
        // What the lane's actors have gathered here goes on before anything that they gather there.
        EndRoundForGood();
        _lanes.Remove(lane);
        lane.Leave(target);
        target.Take(lane, taken);
    }));

    internal void AtRoundEnd(IRoundEnd gatherer) => _atRoundEnd.Enqueue(gatherer);

    internal void QueueRead(Connection connection) => _toRead.Enqueue(connection);

    internal void QueueFlush(Connection connection) => _toFlush.Enqueue(connection);

    /// <summary>Has a connection flushed together with the others of the poller's present batch.</summary>
    /// <returns>Whether there is such a batch.</returns>
    internal bool TryFlushWithBatch(Connection connection)
    {
        if (_dispatching)
            _answered.Add(connection);
        return _dispatching;
    }

    /// <summary>Queues a connection whose output is much, or one of many that have the same to send: all the others come first.</summary>
    internal void QueueFlushBehind(Connection connection) => _toFlushBehind.Enqueue((connection, null));

    /// <summary>Calls back once all that are queued so now have had their turn.</summary>
    internal void QueueBehind(Action call) => _toFlushBehind.Enqueue((null, call));

    internal Received TakeReceived()
    {
        var received = _received ?? new Received();
        _received = null;
        return received;
    }

    internal void GiveBack(Received received) => _received = received;

    internal long Ticks(TimeSpan span) => (long)(span.TotalSeconds * _time.TimestampFrequency);

    internal double Seconds(long ticks) => (double)ticks / _time.TimestampFrequency;

    internal long At(TimeSpan? after)
    {
        var now = _time.GetTimestamp();
        return after is { } value && Ticks(value) < long.MaxValue - now ? now + Ticks(value) : long.MaxValue;
    }

    internal TimeSpan Elapsed(long since) => _time.GetElapsedTime(since, Now);

    /// <summary>
    /// Queues work for this loop's next round, but lets a loop that waits go on waiting until <see cref="WakeIfSleeping"/>. At a loop
    /// that has ended it is run at once. Called on any thread; an exception in it would end the loop.
    /// </summary>
    internal void PostForNextRound(IRunnable run) => Enqueue(new LaneRun(null, run));

    internal void WakeIfSleeping()
    {
        // What was queued stands in front of this look, by the fence behind each: most of the time the loop is awake, and nothing has to be taken from it.
        if (Volatile.Read(ref _sleeping) == 1 && Interlocked.Exchange(ref _sleeping, 0) == 1)
            Poller.Wake();
    }

    private void Post(IRunnable run) => Post(new LaneRun(null, run));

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
            PassOnPosted();
    }

    // Lanes that have gone run elsewhere; what belongs to none may run anywhere now.
    private void PassOnPosted()
    {
        while (_posted.TryDequeue(out var left))
        {
            if (left.Lane is { } lane && lane.Loop != this)
                lane.Execute(left.Run);
            else
                left.Run.Run();
        }
    }

    private void Run(LaneRun next)
    {
        if (next.Lane is { } lane && lane.Loop != this)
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
            for (var left = RunsAtOnce; left > 0 && _local.TryDequeue(out var next); left--)
                Run(next);
        }
        finally
        {
            _running = false;
        }
    }

    // Actors and factories are caught where they run. An exception that gets here is a fault of the loop itself: the process
    // ends with it rather than go on with sockets that nobody serves.
    private void Run()
    {
        _current = this;
        Buffers.KeepOnThisThread();
        while (!_stopping)
            RunRound();
        End();
    }

    // A method of its own: one that never returns is optimized only once, for whatever the loop did first.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void RunRound()
    {
        RunPosted();
        ReadQueued();

        // Other threads begin with what has come while this one sends; sending may bring something for them as well.
        do
        {
            EndRound();
            FlushQueued();
            Move(_afterSending, _atRoundEnd);
        }
        while (_atRoundEnd.Count > 0);
        Wait();

        Volatile.Write(ref _rounds, _rounds + 1);

        // Before the sockets are looked at: what they bring has come now, not before the wait.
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
        FlushBehind(long.MaxValue);
        while (_local.Count > 0 || !_posted.IsEmpty)
            RunPosted();
        EndRoundForGood();
        _ended = true;
        Interlocked.MemoryBarrier();
        PassOnPosted();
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

        FlushBehind(SentBehind);
    }

    private void FlushBehind(long most)
    {
        while (most > 0 && _toFlushBehind.TryDequeue(out var next))
        {
            next.Call?.Invoke();
            if (next.Connection is { } connection && connection.IsAt(this))
                most -= connection.FlushAll() + CostOfCall;
        }
    }

    private void EndRound()
    {
        while (_atRoundEnd.TryDequeue(out var gatherer))
            gatherer.RoundEnded();
    }

    private void EndRoundForGood()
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
        var patience = _patience;
        _patience = null;
        WaitFor(patience);
        Move(_atNextRoundEnd, _atRoundEnd);
    }

    private void WaitFor(TimeSpan? patience)
    {
        // What is called behind the output of others may have written something itself.
        if (_toRead.Count > 0 || _toFlush.Count > 0 || _toFlushBehind.Count > 0 || _local.Count > 0 || !_posted.IsEmpty)
        {
            Poller.Wait(0);
            return;
        }

        // A full fence: whoever posts after this line sees the flag and wakes the poller; what was posted before is seen below.
        Interlocked.Exchange(ref _sleeping, 1);
        if (!_posted.IsEmpty)
            Poller.Wait(0);
        else if (patience is { } atMost)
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

/// <summary>Something that gathers what one round of a loop brings, to hand it on in one piece.</summary>
public interface IRoundEnd
{
    /// <summary>The loop has run everything that was at hand and is about to wait. Called on the loop's thread; must not throw.</summary>
    void RoundEnded();
}
