using System.Collections.Concurrent;
using Akka.Configuration;
using Akka.Dispatch;

namespace ClusterActors.Actors.Hosting;

/// <summary>
/// Runs an actor that blocks on disk I/O on a dedicated thread. Unlike Akka's PinnedDispatcher, the thread sleeps without
/// spinning (<see cref="WakeUpEvent"/>).
/// </summary>
internal sealed class ThreadDispatcher : MessageDispatcher
{
    private readonly ConcurrentQueue<IRunnable> _queue = new();
    private readonly WakeUpEvent _wakeUp = new();
    private volatile bool _leaving;
    private volatile bool _ended;

    public ThreadDispatcher(MessageDispatcherConfigurator configurator)
        : base(configurator) => new Thread(Run) { Name = "disk", IsBackground = true }.Start();

    /// <summary>Whether the thread outlives its actors, and runs until <see cref="End"/>.</summary>
    public bool IsShared { get; init; }

    /// <summary>Ends the thread after its queued work.</summary>
    public void End()
    {
        _leaving = true;
        _wakeUp.Signal();
    }

    /// <inheritdoc/>
    protected override void ExecuteTask(IRunnable run)
    {
        _queue.Enqueue(run);
        _wakeUp.Signal();

        // After shutdown, tasks only produce dead letters, so the caller runs them.
        if (_ended)
            RunAll();
    }

    /// <inheritdoc/>
    protected override void Shutdown()
    {
        if (!IsShared)
            End();
    }

    private void Run()
    {
        Func<bool> isIdle = () => _queue.IsEmpty && !_leaving;
        while (!_leaving)
        {
            RunAll();
            _wakeUp.Wait(isIdle);
        }

        _ended = true;
        Interlocked.MemoryBarrier();
        RunAll();
    }

    private void RunAll()
    {
        while (_queue.TryDequeue(out var run))
            run.Run();
    }
}

/// <summary>Gives each actor a <see cref="ThreadDispatcher"/> of its own; named in <c>reference-akka.hocon</c>.</summary>
internal sealed class ThreadDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites)
    : MessageDispatcherConfigurator(config, prerequisites)
{
    /// <inheritdoc/>
    public override MessageDispatcher Dispatcher() => new ThreadDispatcher(this);
}
