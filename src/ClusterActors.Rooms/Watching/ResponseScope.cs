using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Watching;

/// <summary>An HTTP response that may contain watches. A web server waits for its responses when it stops, so these must end. Thread-safe.</summary>
/// <param name="abort">Closes the connection of the response.</param>
/// <param name="stopping">Cancelled when the application begins to stop.</param>
internal sealed class ResponseScope(Action abort, CancellationToken stopping) : IDisposable
{
    /// <summary>One watch in the response, until it is disposed of.</summary>
    public sealed class Watch : IDisposable
    {
        private readonly CancellationTokenSource _ended = new();
        private readonly CancellationTokenRegistration _stop;
        private volatile bool _isStopped;

        public Watch(ResponseScope scope, RoomClock clock, Watcher watcher) =>
            _stop = scope.Stopping.UnsafeRegister(_ => _ = StopAsync(scope, clock, watcher, _ended.Token), null);

        /// <summary>Whether the watch must end. Its watcher is interrupted then.</summary>
        public bool IsStopped => _isStopped;

        public void Dispose()
        {
            _stop.Dispose();
            _ended.Cancel();
            _ended.Dispose();
        }

        private async Task StopAsync(ResponseScope scope, RoomClock clock, Watcher watcher, CancellationToken ended)
        {
            await clock.DelayAsync(Grace, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (ended.IsCancellationRequested || !scope.TryStop())
                return;
            _isStopped = true;
            watcher.Interrupt();

            // A client that does not read blocks the response in a write, where the watch cannot end it.
            await clock.DelayAsync(2 * Grace, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!ended.IsCancellationRequested)
                scope.Abort();
        }
    }

    // It lets a request that needs only the first view complete.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);
    private static readonly AsyncLocal<ResponseScope?> Ambient = new();

    private readonly Lock _lock = new();
    private bool _isOver;

    /// <summary>The response that the calling code belongs to, unless it is over or exempt.</summary>
    public static ResponseScope? Current
    {
        get => Ambient.Value is { } scope && scope.MayEndWatches() ? scope : null;
        set => Ambient.Value = value;
    }

    /// <summary>Tells whether the stop ends this response in another way. It is asked only while the response lasts.</summary>
    public Func<bool>? IsExempt { get; init; }

    /// <summary>Whether the stop has ended a watch of this response.</summary>
    public bool HasStopped { get; private set; }

    private CancellationToken Stopping => stopping;

    /// <summary>Notes the end of the response. Its remaining watches continue until the node stops.</summary>
    public void Dispose()
    {
        lock (_lock)
            _isOver = true;
    }

    private bool MayEndWatches()
    {
        lock (_lock)
            return !_isOver && IsExempt?.Invoke() != true;
    }

    private bool TryStop()
    {
        lock (_lock)
        {
            HasStopped |= !_isOver;
            return !_isOver;
        }
    }

    // After the response, the connection may serve another request.
    private void Abort()
    {
        lock (_lock)
        {
            if (!_isOver)
                abort();
        }
    }
}
