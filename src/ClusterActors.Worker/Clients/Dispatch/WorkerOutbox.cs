using System.Diagnostics;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;
using ClusterActors.Worker.Threads;

namespace ClusterActors.Worker.Clients.Dispatch;

/// <summary>Calls for one client that run on a worker thread.</summary>
internal interface IThreadWork
{
    /// <summary>The dispatcher that collects the results.</summary>
    ClientDispatcher Dispatcher { get; }

    /// <summary>Makes the calls. Never throws.</summary>
    /// <returns>True when they are complete. Otherwise the work wakes its dispatcher later.</returns>
    bool Handle();
}

/// <summary>
/// Collects the work that one round of an event loop produces, and hands it to each worker thread in one piece at the end of
/// the round. A hop to another thread costs many times as much as a message.
/// </summary>
internal sealed class WorkerOutbox : IRoundEnd
{
    [ThreadStatic]
    private static WorkerOutbox? _ofThisThread;

    private readonly List<ThreadBatch> _open = [];

    /// <summary>The outbox of the event loop that runs on the calling thread.</summary>
    public static WorkerOutbox OfThisThread => _ofThisThread ??= new WorkerOutbox();

    /// <summary>Adds a client's work after all earlier work for the same thread.</summary>
    public void Add(WorkerThread thread, IThreadWork work, Connection connection)
    {
        foreach (var parcel in _open)
        {
            if (parcel.Thread != thread)
                continue;
            parcel.Add(work);
            return;
        }

        if (_open.Count == 0)
            connection.AtRoundEnd(this);
        var first = new ThreadBatch(thread, connection.Loop);
        first.Add(work);
        _open.Add(first);
    }

    /// <inheritdoc/>
    public void RoundEnded()
    {
        foreach (var parcel in _open)
            parcel.Thread.Post(parcel);
        _open.Clear();
    }

    /// <summary>
    /// The work of several clients of one event loop for one worker thread. Each result is posted back immediately, but the loop
    /// is woken only at the end, or after about the time that a hop costs. If a later call blocks for ever, the loop still finds
    /// the earlier results in its next round.
    /// </summary>
    private sealed class ThreadBatch(WorkerThread thread, IoLoop loop) : ThreadWork
    {
        private static readonly long MaxWakeDelay = Stopwatch.Frequency / 10_000;

        private readonly List<IThreadWork> _work = [];

        public WorkerThread Thread => thread;

        public override int Pieces => _work.Count;

        public void Add(IThreadWork work) => _work.Add(work);

        public override void Run()
        {
            var since = Stopwatch.GetTimestamp();
            foreach (var work in _work)
            {
                if (work.Handle())
                    loop.PostForNextRound(work.Dispatcher.OnAnyLoop);
                thread.Done();
                if (Stopwatch.GetTimestamp() - since < MaxWakeDelay)
                    continue;
                loop.WakeIfSleeping();
                since = Stopwatch.GetTimestamp();
            }

            loop.WakeIfSleeping();
        }
    }
}
