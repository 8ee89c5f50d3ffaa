using System.Collections.Immutable;
using System.Diagnostics;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Watching;

/// <summary>The topics of a room's watched queries, for a turn that updates them.</summary>
/// <param name="Topics">The names, each with a number that rises when a further worker adds the topic.</param>
/// <param name="FollowsTurn">Whether the room may look different since the last update. Otherwise there are only new watches.</param>
internal sealed record QueryUpdate(ImmutableDictionary<string, long> Topics, bool FollowsTurn);

/// <summary>Decides when a room updates its watched queries. It belongs to the <see cref="RoomWatchers"/>.</summary>
/// <remarks>After a long update, synchronous calls get as much time as it has taken, and share the next one. Any other turn alternates with updates.</remarks>
internal sealed class WatchedQueries
{
    private static readonly long LongUpdate = Stopwatch.Frequency / 500;

    private ImmutableDictionary<string, long> _topics = ImmutableDictionary.Create<string, long>(StringComparer.Ordinal);
    private long _added;
    private long _yieldsUntil;
    private bool _followsTurn;

    public bool IsDue { get; private set; }

    public void Add(string topic) => (_topics, IsDue) = (_topics.SetItem(topic, ++_added), true);

    // The update frees what the query holds.
    public void Remove(string topic) => (_topics, IsDue) = (_topics.Remove(topic), true);

    public void MarkStale() => (_followsTurn, IsDue) = (true, IsDue || !_topics.IsEmpty);

    /// <returns><see langword="null"/> if no update is due.</returns>
    public QueryUpdate? Take()
    {
        var update = IsDue ? new QueryUpdate(_topics, _followsTurn) : null;
        (IsDue, _followsTurn) = (false, false);
        return update;
    }

    /// <summary>Notes an update between two values of <see cref="RoomClock.Timestamp"/>.</summary>
    public void NoteUpdate(long started, long ended, bool hasMore)
    {
        _yieldsUntil = ended - started < LongUpdate ? 0 : ended + (ended - started);
        IsDue |= hasMore;
    }

    /// <summary>Whether a waiting call goes before the next update.</summary>
    public bool Yields(RoomClock clock) => _yieldsUntil != 0 && clock.Timestamp < _yieldsUntil;
}
