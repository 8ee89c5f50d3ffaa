namespace ClusterActors.Rooms.Time;

/// <summary>Repeats tasks on the thread pool until it is disposed of. Thread-safe.</summary>
/// <remarks>
/// Two passes of a task never overlap: a long pass makes its task skip the starts that it has missed. No task waits for another.
/// A pass that throws is reported, and its task continues.
/// </remarks>
internal sealed class PeriodicRunner : IDisposable
{
    private readonly RoomClock _clock;
    private readonly Action<string, Exception> _onFailure;
    private readonly CancellationTokenSource _stop = new();

    /// <summary>Starts the tasks.</summary>
    /// <param name="clock">Measures the intervals.</param>
    /// <param name="tasks">The tasks.</param>
    /// <param name="onFailure">Receives the name of a task and what its pass has thrown. It must not throw.</param>
    public PeriodicRunner(RoomClock clock, IEnumerable<PeriodicTask> tasks, Action<string, Exception> onFailure)
    {
        _clock = clock;
        _onFailure = onFailure;

        // A request can start the node, and the passes must not inherit its context.
        using (ExecutionContext.SuppressFlow())
        {
            foreach (var task in tasks)
                _ = RepeatAsync(task, _stop.Token);
        }
    }

    /// <summary>Starts no further pass, and cancels those that are running. It does not wait for them.</summary>
    public void Dispose() => _ = _stop.CancelAsync();

    private async Task RepeatAsync(PeriodicTask task, CancellationToken stop)
    {
        var delay = task.FirstDelay;
        while (true)
        {
            await _clock.DelayAsync(delay, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            if (stop.IsCancellationRequested)
                return;
            var started = _clock.Timestamp;
            await RunPassAsync(task, stop).ConfigureAwait(false);
            delay = task.Interval - TimeSpan.FromTicks(_clock.Since(started).Ticks % task.Interval.Ticks);
        }
    }

    private async Task RunPassAsync(PeriodicTask task, CancellationToken stop)
    {
        try
        {
            if (task.OnlyIf())
                await task.RunAsync(stop).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // The stop cancels passes, and takes away what they use.
            if (!stop.IsCancellationRequested)
                _onFailure(task.Name, failure);
        }
    }
}
