using System.Collections.Immutable;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Worker.Groups;

/// <summary>The connections that have joined and left a group.</summary>
internal sealed record MemberChange(IReadOnlyList<GroupMember> Joined, IReadOnlyList<GroupMember> Left);

/// <summary>The members of a group as its watchers know them.</summary>
/// <remarks>
/// A census can overtake announcements, and a worker can miss one census. A difference therefore counts only when two
/// censuses in a row show it, with no announcement of that connection in between.
/// </remarks>
/// <param name="Members">The members by connection id.</param>
/// <param name="Doubted">The connections about which the last census has disagreed.</param>
internal sealed record WatchedMembers(ImmutableDictionary<string, GroupMember> Members, ImmutableHashSet<string> Doubted)
{
    /// <summary>The first change that a new watcher gets.</summary>
    public MemberChange Everyone => new([.. Members.Values], []);

    public static WatchedMembers Of(IEnumerable<GroupMember> members) => new(members.ToImmutableDictionary(member => member.ConnectionId), []);

    /// <summary>Applies a worker's announcement. The change is <see langword="null"/> if it was already known.</summary>
    public (WatchedMembers State, MemberChange? Change) Apply(GroupMember member, bool hasJoined)
    {
        var (id, state) = (member.ConnectionId, this with { Doubted = Doubted.Remove(member.ConnectionId) });
        return Members.ContainsKey(id) == hasJoined ? (state, null)
            : hasJoined ? (state with { Members = Members.Add(id, member) }, new([member], []))
            : (state with { Members = Members.Remove(id) }, new([], [member]));
    }

    /// <summary>Compares the members with a census. The change is <see langword="null"/> if no difference is confirmed.</summary>
    public (WatchedMembers State, MemberChange? Change) Compare(IReadOnlyList<GroupMember> census)
    {
        var unknown = census.Where(member => !Members.ContainsKey(member.ConnectionId)).ToLookup(IsDoubted);
        var missing = Members.Values.ExceptBy(census.Select(IdOf), IdOf).ToLookup(IsDoubted);
        var change = new MemberChange([.. unknown[true]], [.. missing[true]]);
        var members = Members.RemoveRange(change.Left.Select(IdOf)).AddRange(change.Joined.Select(member => KeyValuePair.Create(member.ConnectionId, member)));
        return (new(members, [.. unknown[false].Concat(missing[false]).Select(IdOf)]), change is { Joined: [], Left: [] } ? null : change);
    }

    private static string IdOf(GroupMember member) => member.ConnectionId;

    private bool IsDoubted(GroupMember member) => Doubted.Contains(member.ConnectionId);
}
