using System.Collections.Concurrent;

namespace ClusterActors.Core;

/// <summary>
/// Runs work that blocks, in order, on a thread that starts when it is first needed and sleeps without spinning. Its users limit
/// what they queue. Thread-safe.
/// </summary>
/// <param name="name">The name of the thread.</param>
internal sealed class WorkThread(string name)
{
    private readonly ConcurrentQueue<Action> _queue = new();
    private readonly WakeUpEvent _wakeUp = new();
    private Thread? _thread;
    private volatile bool _leaving;
    private volatile bool _ended;

    /// <summary>Queues work, which must not throw. After the thread has ended, the caller runs it.</summary>
    public void Run(Action work)
    {
        _queue.Enqueue(work);
        if (Volatile.Read(ref _thread) is null && new Thread(Loop) { Name = name, IsBackground = true } is var thread
            && Interlocked.CompareExchange(ref _thread, thread, null) is null)
            thread.Start();
        _wakeUp.Signal();
        if (_ended)
            RunAll();
    }

    /// <summary>Ends the thread after its queued work.</summary>
    public void End()
    {
        _leaving = true;
        _wakeUp.Signal();
    }

    /// <summary>Like <see cref="End"/>, and blocks until the thread has ended.</summary>
    public void Join()
    {
        End();
        Volatile.Read(ref _thread)?.Join();
    }

    private void Loop()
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
        while (_queue.TryDequeue(out var work))
            work();
    }
}
