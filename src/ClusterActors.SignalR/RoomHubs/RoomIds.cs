using ClusterActors.Rooms;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.RoomHubs;

/// <summary>The rule for which rooms of a type a page can name.</summary>
public sealed class RoomIds
{
    private RoomIds(IReadOnlySet<string>? listed = null) => Listed = listed;

    /// <summary>The rooms that have a saved state, a history, an alarm or a job. Any other id is refused with the code <c>not-found</c>.</summary>
    /// <remarks>
    /// A page's call never creates a room, and the retry of one that has deleted its room gets its first reply. If the type has
    /// <see cref="IRoomAccess"/>, the code is <c>forbidden</c> instead, so that a stranger cannot find out which ids exist.
    /// </remarks>
    public static RoomIds Existing { get; } = new();

    /// <summary>The room whose id is the user's identifier. The page passes no id. An anonymous user is refused with the code <c>forbidden</c>.</summary>
    public static RoomIds Own { get; } = new();

    /// <summary>Any valid id.</summary>
    /// <remarks>A user can then start and store an unlimited number of rooms.</remarks>
    public static RoomIds Any { get; } = new();

    /// <summary>The ids of <see cref="Only"/>; <see langword="null"/> for the other rules.</summary>
    internal IReadOnlySet<string>? Listed { get; }

    /// <summary>Returns the rule for a fixed list of rooms. Any other id is refused with the code <c>not-found</c>.</summary>
    /// <param name="ids">The ids, which are case-sensitive. Their rooms need not exist yet.</param>
    /// <exception cref="ArgumentException">The list is empty, or an id is invalid.</exception>
    public static RoomIds Only(params IEnumerable<string> ids)
    {
        var listed = ids.ToHashSet(StringComparer.Ordinal);
        foreach (var id in listed)
            RoomNames.CheckId(id);
        return listed.Count > 0 ? new(listed) : throw new ArgumentException("RoomIds.Only needs at least one id.", nameof(ids));
    }
}
