using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Watching;

/// <summary>Lets code on this worker watch rooms on any worker. Watches wait until the node has started. Thread-safe.</summary>
internal sealed class RoomFeeds(RoomContext context) : IDisposable
{
    /// <summary>A watcher's place in a topic.</summary>
    private sealed record Membership(IActorRef Actor, RoomKey Room, WatchedTopic Topic) : IDisposable
    {
        public void Dispose() => Actor.Tell(new RoomFeedsActor.Leave(Room, Topic), ActorRefs.NoSender);
    }

    private readonly TaskCompletionSource<IActorRef> _actor = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopped = new();
    private readonly ConcurrentDictionary<RoomKey, int> _watchers = new();

    /// <summary>The number of this worker's watchers of each room that has any.</summary>
    public IReadOnlyDictionary<RoomKey, int> Watchers => _watchers;

    public static RoomException Stopped() => new(RoomError.Unavailable, "The watch has ended, because this node has stopped.");

    public static RoomException NotFound(RoomKey room) => new(RoomError.Refused, $"The room {room} does not exist.") { Code = "not-found" };

    public void Attach(ActorSystem system) => _actor.TrySetResult(system.ActorOf(RoomFeedsActor.Props(context, this)));

    public void Count(RoomKey room, int watchers)
    {
        if (watchers > 0)
            _watchers[room] = watchers;
        else
            _watchers.TryRemove(room, out _);
    }

    /// <inheritdoc cref="IRoomRef.WatchAsync"/>
    public async IAsyncEnumerable<TView> WatchViewsAsync<TView>(
        RoomKey room, string? viewer, Caller caller, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var version in WatchViewAsync(room, viewer, caller, cancellation).ConfigureAwait(false))
            yield return context.Types.Published.ReadView<TView>(version.Value.Bytes);
    }

    /// <inheritdoc cref="IRoomRef.WatchChangesAsync"/>
    public async IAsyncEnumerable<RoomChange> WatchChangesAsync(
        RoomKey room, string? viewer, Caller caller, [EnumeratorCancellation] CancellationToken cancellation)
    {
        TopicVersion? seen = null;
        await foreach (var version in WatchViewAsync(room, viewer, caller, cancellation).ConfigureAwait(false))
        {
            yield return version.ChangeFrom(seen);
            seen = version;
        }
    }

    /// <summary>Gives the newest version of a topic whenever it differs from the one before.</summary>
    /// <param name="room">The room.</param>
    /// <param name="name">The topic.</param>
    /// <param name="right">The right that the watcher needs for it, if any.</param>
    /// <param name="cancellation">Ends the watch.</param>
    public async IAsyncEnumerable<TopicVersion> WatchAsync(RoomKey room, string name, ReadRight? right, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var inResponse = ResponseScope.Current is { } response ? new ResponseScope.Watch(response, context.Clock) : null;

        // The room ends the watches of its view when it is deleted, so those that remain save a read.
        if (context.Types.Find(room.Type) is { WatchOnlyIfExists: true } && !_watchers.ContainsKey(room)
            && !await StoreReads.ExistsAsync(context, room, cancellation).ConfigureAwait(false))
        {
            throw NotFound(room);
        }

        // A visitor without the right does not get as far as the topic.
        using var rightJoined = right is null ? null : await JoinAsync(room, right.Name, cancellation).ConfigureAwait(false);
        right?.Topic = rightJoined!.Topic;
        while (right?.Check() is { Number: 0 } undecided)
        {
            ThrowIfEnded(inResponse, cancellation);
            await Until(undecided.Replaced.Task, inResponse, cancellation).ConfigureAwait(false);
        }

        using var joined = await JoinAsync(room, name, cancellation).ConfigureAwait(false);
        for (TopicValue? seen = null; ;)
        {
            ThrowIfEnded(inResponse, cancellation);
            var version = joined.Topic.Current;
            var granted = right?.Check();
            if (version.Value.Error is not null)
                throw version.Value.ToException();
            if (version.Number > 0 && (granted is null || granted.Generation >= version.Generation))
            {
                if (!version.Value.IsSameAs(seen))
                    yield return version;
                seen = version.Value;
            }

            var news = granted is null ? version.Replaced.Task : Task.WhenAny(version.Replaced.Task, granted.Replaced.Task);
            await Until(news, inResponse, cancellation).ConfigureAwait(false);
        }
    }

    public void Dispose()
    {
        _actor.TrySetResult(ActorRefs.Nobody);
        _stopped.Cancel();
    }

    /// <summary>Returns a task that completes with another one, or when the watch must end.</summary>
    private static Task Until(Task news, ResponseScope.Watch? inResponse, CancellationToken cancellation) =>
        (inResponse is null ? news : Task.WhenAny(news, inResponse.Stopped)).WaitAsync(cancellation);

    private static void ThrowIfEnded(ResponseScope.Watch? inResponse, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (inResponse is { Stopped.IsCompleted: true })
            throw new RoomException(RoomError.Unavailable, "The watch has ended, because this instance is stopping.");
    }

    /// <summary>Watches the view of a viewer, who is the calling user unless another is named.</summary>
    private IAsyncEnumerable<TopicVersion> WatchViewAsync(RoomKey room, string? viewer, Caller caller, CancellationToken cancellation)
    {
        viewer ??= caller.User;
        if (!context.Types.Find(room.Type)!.MustCheck(caller))
            return WatchAsync(room, Topics.OfViewer(viewer), right: null, cancellation);
        return viewer == caller.User
            ? WatchAsync(room, Topics.OfOwnView(viewer), right: null, cancellation)
            : WatchAsync(room, Topics.OfViewer(viewer), new ReadRight(caller.User), cancellation);
    }

    private async Task<Membership> JoinAsync(RoomKey room, string name, CancellationToken cancellation)
    {
        await context.StartNodeAsync().WaitAsync(cancellation).ConfigureAwait(false);
        var actor = await _actor.Task.WaitAsync(cancellation).ConfigureAwait(false);
        var joined = new TaskCompletionSource<WatchedTopic>(TaskCreationOptions.RunContinuationsAsynchronously);
        actor.Tell(new RoomFeedsActor.Join(room, name, joined), ActorRefs.NoSender);
        try
        {
            // The reader's token must not end this wait, because nothing would leave the topic then.
            return new Membership(actor, room, await joined.Task.WaitAsync(_stopped.Token).ConfigureAwait(false));
        }
        catch (OperationCanceledException)
        {
            throw Stopped();
        }
    }
}
