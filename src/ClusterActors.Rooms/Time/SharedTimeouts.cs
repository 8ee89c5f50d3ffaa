namespace ClusterActors.Rooms.Time;

/// <summary>Gives operations that begin at about the same time one token, so that they need no timers of their own. Thread-safe.</summary>
internal sealed class SharedTimeouts(RoomClock clock)
{
    /// <summary>A token for the operations with one limit that begin before an <see cref="RoomClock.Uptime"/>.</summary>
    private sealed record Window(TimeSpan Limit, long EndsAt, CancellationToken Token);

    // Each window has a timer until its limit has passed, so this is also their number.
    private const int WindowsPerLimit = 100;

    private volatile Window? _current;

    /// <summary>Returns a token that is cancelled after a limit, and at most 1 % later. That also happens if the operation has ended.</summary>
    public CancellationToken After(TimeSpan limit)
    {
        var now = clock.Uptime;
        if (_current is { } window && window.Limit == limit && now < window.EndsAt)
            return window.Token;

        // Threads that race here each open a window, which is harmless.
        var length = limit / WindowsPerLimit;
        var opened = new Window(limit, now + (long)length.TotalMilliseconds, clock.NewTimeout(limit + length).Token);
        _current = opened;
        return opened.Token;
    }
}
