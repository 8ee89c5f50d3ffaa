using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Telemetry;

/// <summary>Tells an operation that fails for every room from one that fails for a few bad rooms. Thread-safe.</summary>
/// <remarks>
/// The operation is broken if several rooms have begun to fail since its last success. A room that keeps failing while others succeed is
/// itself at fault, and does not count again. When the attempts stop, nothing is known any more, so the streak ends.
/// </remarks>
/// <param name="clock">Measures the time since the last failure.</param>
internal sealed class FailureStreak(RoomClock clock)
{
    private const int MinRooms = 3;
    private const int MaxRemembered = 10_000;

    // In milliseconds. Longer than the pauses between attempts, and shorter than the tolerance of the health watch.
    private const long Quiet = 7000;

    private readonly Lock _lock = new();
    private readonly HashSet<RoomKey> _failing = [];
    private volatile bool _hasFailures;
    private int _sinceSuccess;
    private long _until;
    private string? _problem;

    /// <summary>The last failure, if the operation is broken; otherwise <see langword="null"/>.</summary>
    public string? Problem
    {
        get
        {
            lock (_lock)
                return _sinceSuccess >= MinRooms && clock.Uptime < _until ? _problem : null;
        }
    }

    /// <param name="room">The room.</param>
    /// <param name="problem">The cause.</param>
    /// <param name="started">The <see cref="RoomClock.Uptime"/> at which the attempt began. The next one may take as long to fail.</param>
    public void Failed(RoomKey room, string problem, long started)
    {
        var now = clock.Uptime;
        lock (_lock)
        {
            if (_failing.Count == MaxRemembered)
                _failing.Clear();
            if (_failing.Add(room))
                _sinceSuccess++;
            (_hasFailures, _problem, _until) = (true, problem, Math.Max(_until, now + (now - started) + Quiet));
        }
    }

    public void Succeeded(RoomKey room)
    {
        if (!_hasFailures)
            return;
        lock (_lock)
        {
            _failing.Remove(room);
            if (clock.Uptime >= _until)
                _failing.Clear();
            (_sinceSuccess, _hasFailures) = (0, _failing.Count > 0);
        }
    }

    /// <summary>Forgets all failures, because their cause is known to be gone.</summary>
    public void Reset()
    {
        lock (_lock)
        {
            _failing.Clear();
            (_sinceSuccess, _hasFailures) = (0, false);
        }
    }
}
