using System.Threading.Tasks.Sources;

namespace ClusterActors.Rooms.Watching;

/// <summary>Lets one reader wait for news of its topics, without an allocation. News that it misses while it is busy ends its next wait. Thread-safe.</summary>
/// <param name="resumesInline">Whether the reader never blocks, so that it may run in a <see cref="WakeUpPass"/>.</param>
internal sealed class Watcher(bool resumesInline) : IValueTaskSource
{
    private enum State
    {
        Reading,
        Waiting,
        HasNews,
    }

    private ManualResetValueTaskSourceCore<bool> _wait;
    private State _state;

    /// <summary>Completes when there is news since the last wait.</summary>
    public ValueTask WaitAsync()
    {
        _wait.Reset();
        if (Interlocked.CompareExchange(ref _state, State.Waiting, State.Reading) == State.Reading)
            return new ValueTask(this, _wait.Version);
        Interlocked.Exchange(ref _state, State.Reading);
        return ValueTask.CompletedTask;
    }

    /// <summary>Has the reader look at its topics. It may do that before this returns.</summary>
    public void Resume() => Wake(resumesInline);

    /// <summary>Has the reader look at its topics on the thread pool.</summary>
    public void Interrupt() => Wake(isInline: false);

    void IValueTaskSource.GetResult(short token) => _wait.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _wait.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _wait.OnCompleted(continuation, state, token, flags);

    private void Wake(bool isInline)
    {
        while (Interlocked.CompareExchange(ref _state, State.HasNews, State.Reading) == State.Waiting)
        {
            if (Interlocked.CompareExchange(ref _state, State.Reading, State.Waiting) != State.Waiting)
                continue;
            _wait.RunContinuationsAsynchronously = !isInline;
            _wait.SetResult(true);
            return;
        }
    }
}
