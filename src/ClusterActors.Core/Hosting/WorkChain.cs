using Akka.Actor;

namespace ClusterActors.Core.Hosting;

/// <summary>Lets a work item of the thread pool pass its thread on to the next step of the same work.</summary>
/// <remarks>
/// The pool wakes a thread for each item, which costs more than a step of a room. A step that is about to end can therefore name one
/// successor, and all further work goes to the pool. No other thread can take the successor, so a step must not wait after naming it.
/// The successor itself may block.
/// </remarks>
internal sealed class WorkChain : IThreadPoolWorkItem
{
    /// <summary>The most steps of one chain. The pool judges its progress by the items that complete.</summary>
    public const int MaxSteps = 16;

    [ThreadStatic]
    private static WorkChain? _running;

    private IThreadPoolWorkItem? _next;
    private int _steps;
    private bool _isTellingLast;

    private WorkChain(IThreadPoolWorkItem first) => _next = first;

    /// <summary>Begins a chain on the thread pool.</summary>
    public static void Start(IThreadPoolWorkItem first, bool preferLocal) => ThreadPool.UnsafeQueueUserWorkItem(new WorkChain(first), preferLocal);

    /// <summary>Runs work after the current step if possible, and otherwise begins a chain with it.</summary>
    public static void Continue(IThreadPoolWorkItem work)
    {
        if (_running is { _next: null, _steps: < MaxSteps } chain)
            chain._next = work;
        else
            Start(work, preferLocal: true);
    }

    /// <summary>Sends a message as the last action of a step. An idle actor then runs next, if its dispatcher uses <see cref="Dispatch"/>.</summary>
    public static void TellLast(IActorRef actor, object message)
    {
        var chain = _running;
        chain?._isTellingLast = true;
        actor.Tell(message, ActorRefs.NoSender);
        chain?._isTellingLast = false;
    }

    /// <summary>Runs a mailbox for a dispatcher.</summary>
    public static void Dispatch(IThreadPoolWorkItem mailbox)
    {
        if (_running is { _isTellingLast: true })
            Continue(mailbox);
        else
            Start(mailbox, preferLocal: true);
    }

    void IThreadPoolWorkItem.Execute()
    {
        var empty = ExecutionContext.Capture()!;
        _running = this;
        while (_next is { } step)
        {
            _next = null;
            _steps++;
            step.Execute();

            // The pool does the same between its items.
            SynchronizationContext.SetSynchronizationContext(null);
            ExecutionContext.Restore(empty);
        }

        _running = null;
    }
}
