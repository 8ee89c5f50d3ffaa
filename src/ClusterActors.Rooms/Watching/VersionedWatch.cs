using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Watching;

/// <summary>A watch whose items carry a <see cref="RoomVersion"/>, so that its page can tell which of its calls they have.</summary>
/// <remarks>
/// Its first view has every save from before its start, even if its worker's feed is behind. A page's view therefore never goes back after a
/// reconnect. It gives an empty patch for a call of its page that has not changed the view.
/// <para>One reader uses it. Only <see cref="Await"/> is thread-safe.</para>
/// </remarks>
/// <param name="page">The watches of its page.</param>
/// <param name="room">The room.</param>
/// <param name="watcher">Waits for its changes.</param>
internal sealed class VersionedWatch(VersionedWatches page, RoomKey room, Watcher watcher) : IDisposable
{
    private static readonly RoomChange NoChange = RoomChange.Of([.. "[]"u8]);

    private volatile RoomVersion? _awaited;
    private volatile RoomVersion? _given;
    private RoomVersion? _known;
    private volatile FeedProgress? _progress;
    private Freshness? _freshness;

    public RoomKey Room => room;

    /// <summary>Whether the value of the last <see cref="Look"/> is new enough for the first item.</summary>
    public bool IsFresh { get; private set; }

    /// <summary>Whether the page needs the version of the last <see cref="Look"/>, also if the view has not changed.</summary>
    public bool HasNews => _known is not null && _known != _given && (_known.Epoch != _given?.Epoch || IsAwaitedAfter(_given));

    /// <summary>Lets the calls of its page reach it, until it is disposed of. Call it before joining a topic.</summary>
    public VersionedWatch Begin()
    {
        page.Add(this);
        return this;
    }

    /// <summary>Called by the feed that it has joined.</summary>
    public void Attach(FeedProgress progress, Freshness freshness) => (_progress, _freshness) = (progress, freshness);

    /// <summary>Has it give an item as soon as its view has a version. The reader may run before this returns.</summary>
    public void Await(RoomVersion version)
    {
        _awaited = version;
        if (_given?.Covers(version) == true)
            return;

        // The view usually arrives after the reply.
        if (_progress is { Current: { } point } progress && !point.Floor.Covers(version))
            progress.ResumeAfter(point, watcher);
        else
            watcher.Resume();
    }

    /// <summary>Returns the newest value of a topic, and finds its version. If that is too old, the feed's next reply resumes the reader.</summary>
    public TopicVersion Look(WatchedTopic topic)
    {
        // The feed changes its topics before its progress, so the value is at least as new as this point.
        var point = _progress!.Current;
        var current = topic.Current;
        var own = current.Value.Version;
        _known = point?.Generation == current.Generation && point.Floor.Count > own?.Count ? point.Floor : own;
        IsFresh = IsFresh || _freshness!.IsMetBy(current.Generation, _known);
        if (_known is not null && (!IsFresh || IsAwaitedAfter(_known)))
            _progress.ResumeAfter(point, watcher);
        return current;
    }

    /// <summary>Returns the item for the value of the last <see cref="Look"/>.</summary>
    public RoomChange ChangeBetween(TopicVersion? seen, TopicVersion current) =>
        (current.Value.IsSameAs(seen?.Value) ? NoChange : current.ChangeFrom(seen, splices: true)).With(_given = _known);

    public void Dispose()
    {
        page.Remove(this);
        _progress?.Forget(watcher);
    }

    // A new epoch brings new values, so it needs no wait of its own.
    private bool IsAwaitedAfter(RoomVersion? version) => _awaited is { } awaited && awaited.Epoch == version?.Epoch && awaited.Count > version.Count;
}

/// <summary>The versioned watches of one page. Thread-safe.</summary>
internal sealed class VersionedWatches
{
    private readonly Dictionary<RoomKey, VersionedWatch[]> _byRoom = [];

    /// <summary>Has each watch of a room give an item as soon as its view has the version of a reply.</summary>
    public void Await(RoomKey room, RoomVersion version)
    {
        VersionedWatch[]? watches;
        lock (_byRoom)
            watches = _byRoom.GetValueOrDefault(room);
        foreach (var watch in watches ?? [])
            watch.Await(version);
    }

    public void Add(VersionedWatch watch)
    {
        lock (_byRoom)
            _byRoom[watch.Room] = [.. _byRoom.GetValueOrDefault(watch.Room, []), watch];
    }

    public void Remove(VersionedWatch watch)
    {
        lock (_byRoom)
        {
            if (_byRoom.Remove(watch.Room, out var watches) && watches.Length > 1)
                _byRoom[watch.Room] = Array.FindAll(watches, each => each != watch);
        }
    }
}
