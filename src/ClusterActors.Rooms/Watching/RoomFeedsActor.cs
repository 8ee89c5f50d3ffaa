using Akka.Actor;
using Akka.Event;
using ClusterActors.Rooms.Context;

namespace ClusterActors.Rooms.Watching;

/// <summary>Has a <see cref="RoomFeed"/> for each room that is watched on this worker. It has no children and one behavior.</summary>
/// <remarks>Its mailbox has at most one message for each watcher, and for each feed what its credit allows.</remarks>
internal sealed class RoomFeedsActor(RoomContext context, RoomFeeds feeds) : UntypedActor
{
    public sealed record Join(RoomKey Room, string Topic, Watcher Watcher, VersionedWatch? Versioned, TaskCompletionSource<WatchedTopic> Joined)
        : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    public sealed record Leave(RoomKey Room, WatchedTopic Topic, Watcher Watcher) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private readonly Dictionary<RoomKey, RoomFeed> _byRoom = [];

    public static Props Props(RoomContext context, RoomFeeds feeds) => Akka.Actor.Props.Create(() => new RoomFeedsActor(context, feeds));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Join join when _byRoom.Count >= feeds.MaxRooms && !_byRoom.ContainsKey(join.Room):
                join.Joined.SetException(feeds.Overloaded(join.Room, $"New watches are refused, because {_byRoom.Count} rooms are watched. Add instances."));
                break;
            case Join join:
                if (!_byRoom.TryGetValue(join.Room, out var joined))
                    _byRoom[join.Room] = joined = new RoomFeed(context, join.Room, Self);
                join.Joined.SetResult(joined.Join(join.Topic, join.Watcher, join.Versioned));
                Continue(joined);
                break;
            case Leave leave when _byRoom.TryGetValue(leave.Room, out var left):
                left.Leave(leave.Topic, leave.Watcher);
                Continue(left);
                break;
            case RoomFeed.Pushed { Feed: var feed } pushed when _byRoom.GetValueOrDefault(feed.Room) == feed:
                feed.Receive(pushed);
                Continue(feed);
                break;
            case RoomFeed.Ended { Feed: var feed } ended when _byRoom.GetValueOrDefault(feed.Room) == feed:
                feed.End(ended);
                Continue(feed);
                break;
        }
    }

    protected override void PostStop()
    {
        foreach (var feed in _byRoom.Values)
        {
            feed.Fail(RoomFeeds.Stopped());
            feeds.Count(feed.Room, 0);
        }
    }

    private void Continue(RoomFeed feed)
    {
        feed.Continue();
        feeds.Count(feed.Room, feed.Watchers);
        if (feed.IsFinished)
            _byRoom.Remove(feed.Room);
    }
}
