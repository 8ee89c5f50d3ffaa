using System.Collections.Immutable;
using Akka.Actor;

namespace ClusterActors.Worker.Threads;

/// <summary>A worker's active and retiring threads.</summary>
/// <param name="published">Where clients find the active threads.</param>
/// <param name="withdrawn">Notifies all clients that threads were withdrawn, so that the affected ones move.</param>
internal sealed class WorkerThreadPool(WorkerThreads published, Action withdrawn)
{
    private sealed record Member(WorkerThread Thread, IActorRef Actor);

    private ImmutableList<Member> _serving = [];
    private ImmutableList<Member> _retiring = [];

    /// <summary>The number of active threads.</summary>
    public int Count => _serving.Count;

    /// <summary>Whether no active or retiring thread is left.</summary>
    public bool IsEmpty => _serving.IsEmpty && _retiring.IsEmpty;

    /// <summary>Work items that are queued or running.</summary>
    public int Waiting => _serving.Concat(_retiring).Sum(member => member.Thread.Waiting);

    /// <summary>Whether an actor's thread still accepts clients.</summary>
    public bool IsServing(IActorRef actor) => _serving.Exists(member => member.Actor.Equals(actor));

    /// <summary>Makes a started thread available to clients.</summary>
    public void Add(WorkerThread thread, IActorRef actor)
    {
        _serving = _serving.Add(new Member(thread, actor));
        published.Publish(thread);
    }

    /// <summary>Retires the newest threads, which get no further work.</summary>
    /// <returns>Their actors. Each stops when its thread has finished its queue.</returns>
    public ImmutableHashSet<IActorRef> Retire(int count)
    {
        var gone = Withdraw(count);
        withdrawn();
        return [.. gone.Select(member => member.Actor)];
    }

    /// <summary>Stops all threads, and gives each the specified time to finish its queue.</summary>
    public void End(TimeSpan timeout)
    {
        Withdraw(_serving.Count);
        foreach (var member in _retiring)
            member.Actor.Tell(new WorkerThreadActor.Finish(timeout));
    }

    /// <summary>Removes a thread whose actor has stopped.</summary>
    public void Remove(IActorRef actor)
    {
        foreach (var member in _serving.Where(member => member.Actor.Equals(actor)))
            published.Withdraw(member.Thread);
        _serving = _serving.RemoveAll(member => member.Actor.Equals(actor));
        _retiring = _retiring.RemoveAll(member => member.Actor.Equals(actor));
    }

    private ImmutableList<Member> Withdraw(int count)
    {
        var newest = _serving.GetRange(_serving.Count - count, count);
        foreach (var member in newest)
            published.Withdraw(member.Thread);
        _serving = _serving.RemoveRange(newest);
        _retiring = _retiring.AddRange(newest);
        return newest;
    }
}

/// <summary>
/// Assigns a client to a worker thread. To preserve message order, the assignment changes only when the set of threads
/// changes. Used only on the connection's thread.
/// </summary>
internal struct ThreadAffinity(WorkerThreads threads)
{
    private int _version;

    /// <summary>The thread the client has joined; <see langword="null"/> before the first time.</summary>
    public WorkerThread? Thread { get; private set; }

    /// <summary>Whether the threads have changed since the client was given one.</summary>
    public readonly bool IsStale => Thread is null || _version != threads.Version;

    /// <summary>Assigns the best thread. Call it only while the client has no work in flight.</summary>
    /// <returns>The thread; <see langword="null"/> if no thread accepts clients.</returns>
    public WorkerThread? Join()
    {
        if (!IsStale)
            return Thread;

        // Read the version first, so that the next call notices a concurrent change.
        _version = threads.Version;
        return Thread = threads.Join(Thread);
    }
}

/// <summary>The active worker threads. The worker publishes and withdraws them, and each connection joins one.</summary>
internal sealed class WorkerThreads
{
    // The minimum difference in clients that justifies a move. With less, clients would move back and forth.
    private const int MinImbalance = 2;

    private ImmutableArray<WorkerThread> _threads = [];
    private int _version;

    public int Count => _threads.Length;

    /// <summary>Changes whenever the set of threads changes. Cheap enough to read for every batch.</summary>
    public int Version => Volatile.Read(ref _version);

    /// <summary>Work items that are queued or running.</summary>
    public int Waiting => _threads.Sum(thread => thread.Waiting);

    /// <summary>
    /// Chooses a client's thread. It keeps its current one, unless that is retiring or another has clearly fewer clients.
    /// Call it only while the client has no work in flight.
    /// </summary>
    /// <param name="present">The thread it has joined, if any.</param>
    /// <returns>The joined thread; <see langword="null"/> if there is none because the node is leaving.</returns>
    public WorkerThread? Join(WorkerThread? present)
    {
        while (LeastLoaded() is { } best)
        {
            if (present is { IsRetiring: false } && present.Clients < best.Clients + MinImbalance)
                return present;
            if (!best.TryJoin())
                continue;
            present?.Leave();
            return best;
        }

        return present;
    }

    /// <summary>Makes a thread available.</summary>
    public void Publish(WorkerThread thread)
    {
        ImmutableInterlocked.Update(ref _threads, threads => threads.Add(thread));
        Interlocked.Increment(ref _version);
    }

    /// <summary>Removes a thread from the active set and retires it.</summary>
    public void Withdraw(WorkerThread thread)
    {
        // The order matters: a client whose join fails no longer finds the thread, and one that sees the new version sees it
        // retiring.
        ImmutableInterlocked.Update(ref _threads, threads => threads.Remove(thread));
        thread.Retire();
        Interlocked.Increment(ref _version);
    }

    private WorkerThread? LeastLoaded()
    {
        WorkerThread? best = null;
        foreach (var thread in _threads)
        {
            if (best is null || thread.Clients < best.Clients)
                best = thread;
        }

        return best;
    }
}
