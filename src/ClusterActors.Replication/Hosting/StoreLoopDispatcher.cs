using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;
using ClusterActors.Core.Hosting;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Replication.Hosting;

/// <summary>
/// Runs the actors of the fleet store, one at a time, at the end of each round of the reserved event loop. What the round has
/// read therefore reaches them as one batch. Without that loop, before it starts and after it stops, they run on the thread pool.
/// </summary>
/// <remarks>
/// The actors pause while the thread pool is starved. The worker can then neither read from its disk nor reach the leader, and the heartbeats of its
/// primaries would keep their replicas from taking over. To its peers it looks like a paused process.
/// </remarks>
internal sealed class StoreLoopDispatcher : MessageDispatcher, IRoundEnd, IThreadPoolWorkItem
{
    private sealed class Registration : MessageDispatcherConfigurator
    {
        public Registration(Config config, IDispatcherPrerequisites prerequisites)
            : base(config, prerequisites) => Shared = new StoreLoopDispatcher(this);

        public StoreLoopDispatcher Shared { get; }

        public override MessageDispatcher Dispatcher() => Shared;
    }

    private sealed class Later(StoreLoopDispatcher dispatcher, IRunnable run) : IRoundEnd
    {
        public void RoundEnded() => dispatcher.ExecuteTask(run);
    }

    private sealed record PoolWatch(PoolProbe Probe, Action<TimeSpan> Resume);

    public const string Name = "store-loop";

    // The sockets get a turn after this many mailboxes, or this many milliseconds.
    private const int MaxRunsPerRound = 1024;
    private const int MaxRoundMs = 20;

    private readonly ConcurrentQueue<IRunnable> _queue = new();
    private volatile LoopGroup? _loops;
    private volatile PoolWatch? _pool;
    private int _isScheduled;

    private StoreLoopDispatcher(MessageDispatcherConfigurator configurator)
        : base(configurator)
    {
    }

    /// <summary>Registers the dispatcher under <see cref="Name"/>.</summary>
    public static StoreLoopDispatcher Register(ActorSystem system)
    {
        var config = ConfigurationFactory.ParseString($"id = {Name}").WithFallback(system.Settings.Config.GetConfig(Dispatchers.DefaultDispatcherId));
        var configurator = new Registration(config, system.Dispatchers.Prerequisites);
        system.Dispatchers.RegisterConfigurator(Name, configurator);
        return configurator.Shared;
    }

    /// <summary>Moves the actors to the reserved loop of a group.</summary>
    public void Attach(LoopGroup loops) => _loops = loops;

    /// <summary>Makes the actors pause while a probe finds the thread pool starved.</summary>
    public void PauseWhileStarved(PoolProbe probe, ILoggingAdapter log) => _pool = new PoolWatch(probe, waited =>
    {
        log.Warning(
            "The thread pool had no free thread for {Seconds:0} s, so this worker has left its partitions to the others. Await instead of blocking",
            waited.TotalSeconds);
        EndTurn();
    });

    /// <summary>Runs work between two actors. It must not throw. Thread-safe.</summary>
    public void Run(IRunnable run) => ExecuteTask(run);

    /// <summary>Like <see cref="Run"/>, once the output that the actors have written is sent. Call it from one of them.</summary>
    public void RunAfterSending(IRunnable run)
    {
        if (!IoLoop.CallAfterSending(new Later(this, run)))
            ExecuteTask(run);
    }

    void IThreadPoolWorkItem.Execute() => RoundEnded();

    public void RoundEnded()
    {
        if (_pool is { } pool && pool.Probe.TryDefer(pool.Resume))
            return;
        var until = Environment.TickCount64 + MaxRoundMs;
        for (var left = MaxRunsPerRound; left > 0 && Environment.TickCount64 < until && _queue.TryDequeue(out var run); left--)
            run.Run();
        EndTurn();
    }

    protected override void ExecuteTask(IRunnable run)
    {
        _queue.Enqueue(run);
        Schedule(mayUseThisRound: true);
    }

    // The dispatcher has no thread of its own.
    protected override void Shutdown()
    {
    }

    private void EndTurn()
    {
        Interlocked.Exchange(ref _isScheduled, 0);
        if (!_queue.IsEmpty)
            Schedule(mayUseThisRound: false);
    }

    private void Schedule(bool mayUseThisRound)
    {
        if (Interlocked.Exchange(ref _isScheduled, 1) == 0 && _loops?.Reserved?.Loop.TryCallAtRoundEnd(this, mayUseThisRound) != true)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }
}
