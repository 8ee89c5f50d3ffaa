using System.Diagnostics;
using Akka.Dispatch;

namespace ClusterActors.Core.Hosting;

/// <summary>
/// Lends the current thread to the actors of a <see cref="SleepingDispatcher"/>. Those that the thread wakes during the turn run
/// when it is disposed, one after the other.
/// </summary>
internal readonly ref struct InlineTurn
{
    // The thread has timers or sockets to return to, so the thread pool takes what is left after this time.
    private static readonly TimeSpan MaxDuration = TimeSpan.FromMilliseconds(10);

    [ThreadStatic]
    private static Queue<IRunnable>? _woken;

    [ThreadStatic]
    private static bool _isOpen;

    private readonly bool _isOutermost;

    private InlineTurn(bool isOutermost) => _isOutermost = isOutermost;

    /// <summary>Whether the current thread is in a turn.</summary>
    public static bool IsOpen => _isOpen;

    /// <summary>Begins a turn. Inside another one, it leaves the actors to that one.</summary>
    public static InlineTurn Begin()
    {
        var turn = new InlineTurn(isOutermost: !_isOpen);
        _woken ??= new Queue<IRunnable>();
        _isOpen = true;
        return turn;
    }

    /// <summary>Adds work to the open turn. It must not throw.</summary>
    public static void Add(IRunnable run) => _woken!.Enqueue(run);

    /// <summary>Runs the woken actors, and those that they wake.</summary>
    public void Dispose()
    {
        if (!_isOutermost)
            return;
        var begun = Stopwatch.GetTimestamp();
        while (_woken!.TryDequeue(out var run))
        {
            if (Stopwatch.GetElapsedTime(begun) < MaxDuration)
                run.Run();
            else
                ThreadPool.UnsafeQueueUserWorkItem(run, preferLocal: false);
        }

        _isOpen = false;
    }
}
