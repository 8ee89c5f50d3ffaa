using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Threads;

/// <summary>
/// A dedicated thread for handlers that may block. It is not its actor's dispatcher, because a handler that never returns
/// would then prevent the actor and the actor system from stopping.
/// </summary>
internal sealed class WorkerThread(int number, string name = "worker-thread")
{
    private readonly ConcurrentQueue<ThreadWork> _queue = new();
    private readonly WakeUpEvent _wakeUp = new();

    // A flag above the client count. Both share one word, so that no client can join between the check of the count and
    // the thread's exit.
    private const int Retiring = 1 << 30;

    private volatile bool _abandoned;
    private int _waiting;
    private int _joined;

    /// <summary>Number of the thread, from 0; never used again.</summary>
    public int Number { get; } = number;

    /// <summary>Work items that are queued or running; at most one per client.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>Clients that send their messages here.</summary>
    public int Clients => Volatile.Read(ref _joined) & ~Retiring;

    /// <summary>Whether the thread accepts no new clients and exits when the last has left.</summary>
    public bool IsRetiring => (Volatile.Read(ref _joined) & Retiring) != 0;

    private bool ShouldExit => _abandoned || Volatile.Read(ref _joined) == Retiring;

    /// <summary>Queues work. Each client has at most one item in flight, which preserves its message order.</summary>
    public void Post(ThreadWork work)
    {
        Interlocked.Add(ref _waiting, work.Pieces);
        _queue.Enqueue(work);
        _wakeUp.Signal();
    }

    /// <summary>Records that a work item has completed.</summary>
    public void Done() => Interlocked.Decrement(ref _waiting);

    /// <summary>Adds a client unless the thread is retiring. The thread then runs until the client has left.</summary>
    public bool TryJoin()
    {
        for (var seen = Volatile.Read(ref _joined); (seen & Retiring) == 0;)
        {
            var before = Interlocked.CompareExchange(ref _joined, seen + 1, seen);
            if (before == seen)
                return true;
            seen = before;
        }

        return false;
    }

    /// <summary>Removes a client. Call it when the client has no work in flight, or from its last item on this thread.</summary>
    public void Leave()
    {
        if (Interlocked.Decrement(ref _joined) == Retiring)
            _wakeUp.Signal();
    }

    /// <summary>Starts the thread.</summary>
    /// <param name="ended">Called on the thread just before it exits.</param>
    public void Start(Action ended) =>
        new Thread(() => Run(ended)) { Name = $"{name}-{Number}", IsBackground = true }.Start();

    /// <summary>Refuses new clients. The thread exits when its queue is empty and all clients have left. Does not wait.</summary>
    public void Retire()
    {
        Interlocked.Or(ref _joined, Retiring);
        _wakeUp.Signal();
    }

    /// <summary>Makes the thread exit when its queue is empty, even if clients remain. Does not wait.</summary>
    public void Abandon()
    {
        _abandoned = true;
        _wakeUp.Signal();
    }

    private void Run(Action ended)
    {
        Func<bool> isIdle = () => _queue.IsEmpty && !ShouldExit;
        while (true)
        {
            while (_queue.TryDequeue(out var work))
                work.Run();

            // Check IsOver first: work posted before the stop request is in the queue by then.
            if (ShouldExit && _queue.IsEmpty)
                break;

            _wakeUp.Wait(isIdle);
        }

        ended();
    }
}

/// <summary>Client messages that wait for a worker thread. The work notifies its creator when it is done.</summary>
internal abstract class ThreadWork : INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    /// <summary>The number of work items, one for each client.</summary>
    public abstract int Pieces { get; }

    /// <summary>Runs the handler for each message; never throws.</summary>
    public abstract void Run();
}

/// <summary>
/// Owns a worker thread, and stops when the thread exits. After <see cref="Finish"/> it waits for a limited time, and then
/// abandons a thread whose handler does not return.
/// </summary>
internal sealed class WorkerThreadActor : PartActor
{
    /// <summary>Lets the thread finish its queue within a timeout, then stops.</summary>
    public sealed record Finish(TimeSpan Timeout) : INoSerializationVerificationNeeded;

    private sealed record Ended : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record FinishTimedOut : INoSerializationVerificationNeeded;

    private readonly WorkerThread _thread;

    public WorkerThreadActor(WorkerThread thread) => _thread = thread;

    public static Props Props(WorkerThread thread) => Akka.Actor.Props.Create(() => new WorkerThreadActor(thread));

    protected override void PreStart()
    {
        var self = Self;
        _thread.Start(() => self.Tell(new Ended(), ActorRefs.NoSender));
    }

    protected override void PostStop() => _thread.Abandon();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Finish finish:
                _thread.Retire();
                Timers.StartSingleTimer(nameof(FinishTimedOut), new FinishTimedOut(), finish.Timeout);
                break;
            case Ended:
                Context.Stop(Self);
                break;
            case FinishTimedOut:
                Log.Warning("Worker thread {Thread} is abandoned: its handler does not return", _thread.Number);
                Context.Stop(Self);
                break;
            default:
                Unhandled(message);
                break;
        }
    }
}

/// <summary>A command that has withdrawn worker threads and waits for them to exit.</summary>
/// <param name="Run">The execution number.</param>
/// <param name="ReplyTo">The recipient of the reply.</param>
/// <param name="Done">The reply.</param>
/// <param name="RemainingThreads">The actors of the threads that are still running.</param>
internal sealed record Removal(long Run, IActorRef ReplyTo, CommandOutcome.Done Done, ImmutableHashSet<IActorRef> RemainingThreads)
{
    /// <summary>Sends the reply. Threads that still run are counted in <c>finishing</c>.</summary>
    public void Answer()
    {
        var done = RemainingThreads.IsEmpty
            ? Done
            : Done with { Values = [.. Done.Values, new Parameter("finishing", RemainingThreads.Count.ToString(CultureInfo.InvariantCulture))] };
        ReplyTo.Tell(new WorkerEvents.Executed(Run, done));
    }
}
