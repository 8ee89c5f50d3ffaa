using System.Collections.Immutable;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Watching;

/// <summary>One value of a topic, with the work that a worker's watchers share. Thread-safe.</summary>
/// <remarks>Viewers who see the same have the same version. It refers to no other one, so a watcher that stops reading holds only this.</remarks>
/// <param name="number">Counts the versions of the feed; 0 before a topic's first value.</param>
/// <param name="value">The value.</param>
internal sealed class TopicVersion(long number, TopicValue value)
{
    private ImmutableDictionary<(long Earlier, bool Splices), RoomChange> _changes = [];
    private Dictionary<Type, object?>? _views;

    public long Number => number;

    public TopicValue Value => value;

    /// <summary>Rises each time that the feed begins again, for example with another actor of the room; 0 before the first value.</summary>
    public long Generation { get; init; }

    /// <summary>The value of <see cref="Topics.History"/>.</summary>
    public HistoryHead History => field ??= HistoryHead.Read(value.Bytes);

    /// <summary>Returns the patch from an earlier version or, for <see langword="null"/>, a snapshot.</summary>
    /// <param name="earlier">The version that the reader has.</param>
    /// <param name="splices">Whether the reader can apply a <see cref="TextSplice"/>.</param>
    public RoomChange ChangeFrom(TopicVersion? earlier, bool splices = false) => ImmutableInterlocked.GetOrAdd(
        ref _changes,
        (Earlier: earlier?.Number ?? 0, Splices: splices),
        static (key, values) => RoomChange.Of(JsonDiff.Between(values.Before, values.After, key.Splices)),
        (Before: earlier?.Value.Bytes, After: value.Bytes));

    /// <summary>Returns the view as an object. Its readers share one if nothing in it can change.</summary>
    public TView Read<TView>(PublishedJson json)
    {
        if (!json.IsImmutable(typeof(TView)))
            return json.ReadView<TView>(value.Bytes);
        var views = LazyInitializer.EnsureInitialized(ref _views);
        lock (views)
        {
            if (!views.TryGetValue(typeof(TView), out var view))
                views[typeof(TView)] = view = json.ReadView<TView>(value.Bytes);
            return (TView)view!;
        }
    }
}

/// <summary>A topic that has watchers on this worker. Its <see cref="RoomFeed"/> changes it, and any thread reads <see cref="Current"/>.</summary>
/// <param name="number">Its number in the feed.</param>
/// <param name="name">Its name.</param>
internal sealed class WatchedTopic(long number, string name)
{
    private readonly HashSet<Watcher> _watchers = [];
    private volatile TopicVersion _current = new(0, new TopicValue([]));

    // The watchers at the last change, for the threads of the passes.
    private volatile Watcher[] _toResume = [];
    private bool _haveWatchersChanged;

    public long Number => number;

    public string Name => name;

    public TopicVersion Current => _current;

    public int Watchers => _watchers.Count;

    /// <summary>Whether its watchers count as such. Those of a right watch another topic too.</summary>
    public bool IsCounted { get; } = !Topics.IsRight(name);

    /// <summary>The bytes on which the room's next reply builds.</summary>
    public byte[] Received { get; private set; } = [];

    public void Add(Watcher watcher) => _haveWatchersChanged |= _watchers.Add(watcher);

    public void Remove(Watcher watcher) => _haveWatchersChanged |= _watchers.Remove(watcher);

    /// <summary>Takes a step towards a large value.</summary>
    public void ReceivePart(TopicValue part) => Received = part.Bytes;

    /// <summary>Makes a version the current one. The watchers learn of it from <see cref="ResumeWatchers"/>.</summary>
    public void Show(TopicVersion version)
    {
        Received = version.Value.Bytes;
        _current = version;
        if (_haveWatchersChanged)
            _toResume = [.. _watchers];
        _haveWatchersChanged = false;
    }

    /// <summary>Resumes those who were watching at the last change. Thread-safe.</summary>
    public void ResumeWatchers()
    {
        foreach (var watcher in _toResume)
            watcher.Resume();
    }
}
