using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Watching;

/// <summary>The view or the query that a caller watches.</summary>
/// <param name="Topic">The name of its topic.</param>
/// <param name="NewRight">Creates the right that each reader needs for it, if the topic is not the caller's own.</param>
internal readonly record struct WatchTarget(string Topic, Func<ReadRight?> NewRight)
{
    /// <summary>Returns the view of a viewer, who is the calling user unless another is named.</summary>
    public static WatchTarget OfView(RoomType type, string? viewer, Caller caller)
    {
        viewer ??= caller.User;
        var mustCheck = type.MustCheck(caller);
        var isOwn = mustCheck && viewer == caller.User;
        return new(isOwn ? Topics.OfOwnView(viewer) : Topics.OfViewer(viewer), () => mustCheck && !isOwn ? new ReadRight(caller.User) : null);
    }

    /// <exception cref="RoomException">The arguments are too large, or the room has rules and there is no caller.</exception>
    public static WatchTarget OfQuery(RoomType type, SerializedCall query, Caller caller)
    {
        type.MustCheck(caller);
        if (query.Json.Length <= QueryTopic.MaxBytes)
            return new(QueryTopic.TopicOf(caller, query), static () => null);
        var problem = $"The query {query.Name} has {query.Json.Length} bytes; the limit for a watch is {QueryTopic.MaxBytes}.";
        throw new InvalidInput(InvalidInput.TooLarge, problem).Mark(new RoomException(RoomError.TooLarge, problem));
    }
}
