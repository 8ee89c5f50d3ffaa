using System.Collections.Immutable;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Watching;

/// <summary>One value of a topic, with the work that a worker's watchers share. Thread-safe.</summary>
/// <remarks>It refers to no other version, so a watcher that stops reading holds only this one.</remarks>
/// <param name="number">Counts the values of the topic; 0 before the first.</param>
/// <param name="value">The value.</param>
internal sealed class TopicVersion(long number, TopicValue value)
{
    private ImmutableDictionary<long, RoomChange> _changes = [];

    public long Number => number;

    public TopicValue Value => value;

    /// <summary>Rises each time that the feed begins again, for example with another instance of the room; 0 before the first value.</summary>
    public long Generation { get; init; }

    /// <summary>Completes when the topic has a newer version.</summary>
    public TaskCompletionSource Replaced { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The value of <see cref="Topics.History"/>.</summary>
    public HistoryHead History => field ??= HistoryHead.Read(value.Bytes);

    /// <summary>Returns the patch from an earlier version or, for <see langword="null"/>, a snapshot.</summary>
    public RoomChange ChangeFrom(TopicVersion? earlier) => ImmutableInterlocked.GetOrAdd(
        ref _changes,
        earlier?.Number ?? 0,
        static (_, values) => RoomChange.Of(JsonDiff.Between(values.Before, values.After)),
        (Before: earlier?.Value.Bytes, After: value.Bytes));
}

/// <summary>A topic that has watchers on this worker. Its <see cref="RoomFeed"/> changes it, and any thread reads <see cref="Current"/>.</summary>
/// <param name="number">Its number in the feed.</param>
/// <param name="name">Its name.</param>
internal sealed class WatchedTopic(long number, string name)
{
    private volatile TopicVersion _current = new(0, new TopicValue([]));

    public long Number => number;

    public string Name => name;

    public TopicVersion Current => _current;

    public int Watchers { get; set; }

    /// <summary>Whether its watchers count as such. Those of a right watch another topic too.</summary>
    public bool IsCounted { get; } = !Topics.IsRight(name);

    /// <summary>The bytes on which the room's next reply builds.</summary>
    public byte[] Received { get; private set; } = [];

    public void Show(TopicValue value, long generation)
    {
        Received = value.Bytes;
        if (value.IsIncomplete)
            return;
        var before = _current;
        _current = new TopicVersion(before.Number + 1, value) { Generation = generation };
        before.Replaced.SetResult();
    }
}
