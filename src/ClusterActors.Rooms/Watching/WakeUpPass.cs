using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Watching;

/// <summary>Resumes the watchers of one feed's changed topics in one work item. The feed calls it, and it runs on the thread pool.</summary>
/// <remarks>
/// The stream of a hub runs inside the pass, up to the write to its connection. If that write has to wait, the pass goes on, and the stream
/// takes the newest version later. Changes that arrive during a pass share the next one.
/// </remarks>
internal sealed class WakeUpPass(RoomClock clock) : IThreadPoolWorkItem
{
    private readonly Lock _lock = new();
    private HashSet<WatchedTopic> _changed = [];
    private HashSet<WatchedTopic> _running = [];
    private FeedProgress? _progress;
    private bool _isQueued;

    /// <summary>Adds a topic to the next pass.</summary>
    public void Add(WatchedTopic topic)
    {
        lock (_lock)
            _changed.Add(topic);
    }

    /// <summary>Adds the watchers that wait for the feed's next version to the next pass.</summary>
    public void Add(FeedProgress progress)
    {
        lock (_lock)
            _progress = progress;
    }

    /// <summary>Queues a pass, if one is needed and none is queued or running.</summary>
    public void Start()
    {
        lock (_lock)
        {
            if (_isQueued || (_changed.Count == 0 && _progress is null))
                return;
            _isQueued = true;
        }

        clock.Queue(this);
    }

    void IThreadPoolWorkItem.Execute()
    {
        FeedProgress? progress;
        lock (_lock)
            (_running, _changed, progress, _progress) = (_changed, _running, _progress, null);
        using (_running.Count > 1 ? DiffCache.Begin() : null)
        {
            foreach (var topic in _running)
                topic.ResumeWatchers();
        }

        progress?.ResumeWatchers();
        _running.Clear();
        lock (_lock)
            _isQueued = false;
        Start();
    }
}
