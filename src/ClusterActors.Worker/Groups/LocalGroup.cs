using System.Collections.Immutable;
using ClusterActors.Worker.Clients;

namespace ClusterActors.Worker.Groups;

/// <summary>A group with current or pending members on this worker. Used by one actor.</summary>
/// <param name="name">Its <see cref="GroupName"/>.</param>
/// <param name="wantedSince">The version of the <see cref="Interest"/> that first included it.</param>
/// <param name="createdAt">When its first member joined.</param>
internal sealed class LocalGroup(string name, long wantedSince, TimeSpan createdAt)
{
    private readonly List<(LaneMembers Members, int Count)> _lanes = new(1);

    /// <summary>Its <see cref="GroupName"/>.</summary>
    public string Name => name;

    /// <summary>The version of the <see cref="Interest"/> that first included it.</summary>
    public long WantedSince => wantedSince;

    /// <summary>When its first member joined.</summary>
    public TimeSpan CreatedAt => createdAt;

    /// <summary>When the first join completed; <see langword="null"/> while that waits for the other workers.</summary>
    public TimeSpan? JoinedAt { get; set; }

    /// <summary>Where its members are.</summary>
    public ImmutableArray<LaneMembers> Lanes { get; private set; } = [];

    /// <summary>Whether the group has no members left.</summary>
    public bool IsEmpty => _lanes.Count == 0;

    /// <summary>Where its members on one lane are; <see langword="null"/>: there are none.</summary>
    public LaneMembers? Find(int lane) => Lanes.FirstOrDefault(members => members.Lane == lane);

    /// <summary>Counts a joining client until <see cref="Leave"/>, which the lane also reports if the join fails.</summary>
    /// <param name="lane">The lane number.</param>
    /// <param name="create">Creates the lane's member set for its first member.</param>
    public LaneMembers Join(int lane, Func<int, LaneMembers> create)
    {
        var index = _lanes.FindIndex(each => each.Members.Lane == lane);
        if (index >= 0)
        {
            _lanes[index] = (_lanes[index].Members, _lanes[index].Count + 1);
            return _lanes[index].Members;
        }

        var members = create(lane);
        _lanes.Add((members, 1));
        Lanes = Lanes.Add(members);
        return members;
    }

    /// <summary>Records that a client of a lane has left or failed to join.</summary>
    public void Leave(LaneMembers members)
    {
        var index = _lanes.FindIndex(each => each.Members == members);
        var count = _lanes[index].Count - 1;
        if (count > 0)
        {
            _lanes[index] = (members, count);
            return;
        }

        _lanes.RemoveAt(index);
        Lanes = Lanes.Remove(members);
    }
}
