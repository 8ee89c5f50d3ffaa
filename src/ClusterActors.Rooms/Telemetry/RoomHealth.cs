using System.Collections.Concurrent;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Telemetry;

/// <summary>The latest outcomes of the work that a worker does for all rooms, from which its health is judged. Thread-safe.</summary>
internal sealed class RoomHealth
{
    private readonly RoomClock _clock;
    private readonly ConcurrentDictionary<int, string> _scanners = new();
    private readonly ConcurrentDictionary<string, FailureStreak> _projections = new(StringComparer.Ordinal);

    public RoomHealth(RoomClock clock, RoomHosting hosting)
    {
        _clock = clock;
        Loads = new FailureStreak(clock);
        Saves = new FailureStreak(clock);

        // The rooms have moved away during the outage, so no success would end these streaks.
        hosting.Changed += (before, after) =>
        {
            if (before.Outage is null || after.Outage is not null)
                return;
            Loads.Reset();
            Saves.Reset();
        };
    }

    public FailureStreak Loads { get; }

    public FailureStreak Saves { get; }

    /// <summary>Why a scanner cannot read the alarm index; <see langword="null"/> if all can.</summary>
    public string? ScanProblem => _scanners.Select(static scanner => scanner.Value).FirstOrDefault();

    /// <summary>Why a projection takes no room; <see langword="null"/> if all do.</summary>
    public string? ProjectionProblem => _projections
        .Select(static each => each.Value.Problem is { } problem ? $"the projection {each.Key} fails for all rooms: {problem}" : null)
        .FirstOrDefault(static problem => problem is not null);

    /// <summary>Notes how a scanner's last listing has ended. A scanner that stops passes no failure.</summary>
    public void NoteScan(int shard, Exception? failure)
    {
        if (failure is null)
            _scanners.TryRemove(shard, out _);
        else
            _scanners[shard] = failure.Message;
    }

    /// <summary>Notes how a batch of a projection has ended.</summary>
    /// <param name="projection">The projection's name.</param>
    /// <param name="rooms">The rooms of the batch.</param>
    /// <param name="problem">Why it has failed, or <see langword="null"/>.</param>
    /// <param name="started">The <see cref="RoomClock.Uptime"/> at which it began.</param>
    public void NoteDelivery(string projection, IEnumerable<RoomKey> rooms, string? problem, long started)
    {
        var streak = _projections.GetOrAdd(projection, static (_, clock) => new FailureStreak(clock), _clock);
        foreach (var room in rooms)
        {
            if (problem is null)
                streak.Succeeded(room);
            else
                streak.Failed(room, problem, started);
        }
    }
}
