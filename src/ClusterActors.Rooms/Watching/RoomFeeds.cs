using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Watching;

/// <summary>Lets code on this worker watch rooms on any worker. Watches wait until the node has started. Thread-safe.</summary>
internal sealed class RoomFeeds(RoomRuntime runtime) : IDisposable
{
    private readonly TaskCompletionSource<IActorRef> _actor = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopped = new();
    private readonly ConcurrentDictionary<RoomKey, int> _watchers = new();

    /// <summary>The number of this worker's watchers of each room that has any.</summary>
    public IReadOnlyDictionary<RoomKey, int> Watchers => _watchers;

    public static RoomException Stopped() => new(RoomError.Unavailable, "The watch has ended, because this node has stopped.");

    public static RoomException NotFound(RoomKey room) => new(RoomError.Refused, $"The room {room} does not exist.") { Code = "not-found" };

    public void Attach(ActorSystem system) => _actor.TrySetResult(system.ActorOf(RoomFeedsActor.Props(runtime, this)));

    public void Count(RoomKey room, int watchers)
    {
        if (watchers > 0)
            _watchers[room] = watchers;
        else
            _watchers.TryRemove(room, out _);
    }

    /// <inheritdoc cref="IRoomRef.WatchAsync"/>
    public async IAsyncEnumerable<TView> WatchViewsAsync<TView>(RoomKey room, string? viewer, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var version in WatchAsync(room, Topics.OfViewer(viewer), cancellation).ConfigureAwait(false))
            yield return runtime.Published.ReadView<TView>(version.Value.Bytes);
    }

    /// <inheritdoc cref="IRoomRef.WatchChangesAsync"/>
    public async IAsyncEnumerable<RoomChange> WatchChangesAsync(RoomKey room, string? viewer, [EnumeratorCancellation] CancellationToken cancellation)
    {
        TopicVersion? seen = null;
        await foreach (var version in WatchAsync(room, Topics.OfViewer(viewer), cancellation).ConfigureAwait(false))
        {
            yield return version.ChangeFrom(seen);
            seen = version;
        }
    }

    /// <summary>Gives the newest version of a topic whenever it differs from the one before.</summary>
    public async IAsyncEnumerable<TopicVersion> WatchAsync(RoomKey room, string name, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var inResponse = ResponseScope.Current is { } response ? new ResponseScope.Watch(response) : null;

        // The room ends the watches of its view when it is deleted, so those that remain save a read.
        if (runtime.FindType(room.Type) is { WatchOnlyIfExists: true } && !_watchers.ContainsKey(room)
            && !await StoreReads.ExistsAsync(runtime, room, cancellation).ConfigureAwait(false))
        {
            throw NotFound(room);
        }

        var (actor, topic) = await JoinAsync(room, name, cancellation).ConfigureAwait(false);
        try
        {
            for (TopicValue? seen = null; ;)
            {
                cancellation.ThrowIfCancellationRequested();
                if (inResponse is { Stopped.IsCompleted: true })
                    throw new RoomException(RoomError.Unavailable, "The watch has ended, because this instance is stopping.");
                var version = topic.Current;
                if (version.Value.Error is not null)
                    throw version.Value.ToException();
                if (version.Number > 0 && !version.Value.IsSameAs(seen))
                    yield return version;
                seen = version.Value;
                var news = inResponse is null ? version.Replaced.Task : Task.WhenAny(version.Replaced.Task, inResponse.Stopped);
                await news.WaitAsync(cancellation).ConfigureAwait(false);
            }
        }
        finally
        {
            actor.Tell(new RoomFeedsActor.Leave(room, topic), ActorRefs.NoSender);
        }
    }

    public void Dispose()
    {
        _actor.TrySetResult(ActorRefs.Nobody);
        _stopped.Cancel();
    }

    private async Task<(IActorRef Actor, WatchedTopic Topic)> JoinAsync(RoomKey room, string name, CancellationToken cancellation)
    {
        await runtime.StartNodeAsync().WaitAsync(cancellation).ConfigureAwait(false);
        var actor = await _actor.Task.WaitAsync(cancellation).ConfigureAwait(false);
        var joined = new TaskCompletionSource<WatchedTopic>(TaskCreationOptions.RunContinuationsAsynchronously);
        actor.Tell(new RoomFeedsActor.Join(room, name, joined), ActorRefs.NoSender);
        try
        {
            // The reader's token must not end this wait, because nothing would leave the topic then.
            return (actor, await joined.Task.WaitAsync(_stopped.Token).ConfigureAwait(false));
        }
        catch (OperationCanceledException)
        {
            throw Stopped();
        }
    }
}
