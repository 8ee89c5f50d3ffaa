using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Watching;

/// <summary>The version up to which all values of a <see cref="RoomFeed"/> are current, including those that have not changed. Thread-safe.</summary>
internal sealed class FeedProgress
{
    /// <param name="Generation">The <see cref="TopicVersion.Generation"/> of the values that it covers.</param>
    /// <param name="Floor">The version.</param>
    public sealed record Point(long Generation, RoomVersion Floor);

    private readonly HashSet<Watcher> _waiting = [];
    private volatile Point? _current;

    public Point? Current => _current;

    /// <returns>Whether watchers wait for it. They learn of it from <see cref="ResumeWatchers"/>.</returns>
    public bool Advance(Point point)
    {
        lock (_waiting)
        {
            _current = point;
            return _waiting.Count > 0;
        }
    }

    /// <summary>Resumes a watcher once, when there is a later point than the one that it has read.</summary>
    public void ResumeAfter(Point? seen, Watcher watcher)
    {
        lock (_waiting)
        {
            if (ReferenceEquals(seen, _current))
            {
                _waiting.Add(watcher);
                return;
            }
        }

        watcher.Interrupt();
    }

    public void Forget(Watcher watcher)
    {
        lock (_waiting)
            _waiting.Remove(watcher);
    }

    public void ResumeWatchers()
    {
        Watcher[] waiting;
        lock (_waiting)
        {
            waiting = [.. _waiting];
            _waiting.Clear();
        }

        foreach (var watcher in waiting)
            watcher.Resume();
    }
}

/// <summary>Tells whether a value has every save from before a watcher joined its feed. The watchers that join before the same poll share it.</summary>
/// <param name="generation">The feed's <see cref="TopicVersion.Generation"/> at that time. A later one has asked for its values anew.</param>
internal sealed class Freshness(long generation)
{
    private long _count = long.MaxValue;

    /// <summary>Sets the <see cref="RoomVersion.Count"/> that a value needs.</summary>
    public Freshness Require(long count)
    {
        Volatile.Write(ref _count, count);
        return this;
    }

    public bool IsMetBy(long generationOfValue, RoomVersion? version) =>
        generationOfValue > generation || (generationOfValue == generation && (version is null || version.Count >= Volatile.Read(ref _count)));
}

/// <summary>The versions that a room owes one feed. It sends them even if no value has changed.</summary>
internal sealed class OwedVersions
{
    private long _sent;
    private long _first;
    private long _last;

    /// <summary>Whether the feed has asked for the room's latest version.</summary>
    public bool IsAsked { get; set; }

    /// <summary>Whether a reply is due, now that the room's values have a count.</summary>
    public bool IsDue(long shown) => IsAsked || (_sent < _first && _first <= shown);

    public void Add(long count)
    {
        _last = count;
        if (_first <= _sent)
            _first = count;
    }

    public void NoteSent(long floor, long latest)
    {
        if (IsAsked)
            Add(latest);
        IsAsked = false;
        _sent = floor;
        if (_first <= floor)
            _first = _last;
    }
}
