using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using ClusterActors.Core.Hosting;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Watching;

/// <summary>Lets code on this worker watch rooms on any worker. Watches wait until the node has started. Thread-safe.</summary>
/// <param name="context">The worker's rooms.</param>
/// <param name="guard">Admits the watches; <see langword="null"/> to admit all.</param>
internal sealed class RoomFeeds(RoomContext context, IWatchGuard? guard = null) : IDisposable
{
    /// <summary>A watcher's place in a topic.</summary>
    private sealed record Membership(IActorRef Actor, RoomKey Room, WatchedTopic Topic, Watcher Watcher) : IDisposable
    {
        public void Dispose() => Actor.Tell(new RoomFeedsActor.Leave(Room, Topic, Watcher), ActorRefs.NoSender);
    }

    private readonly TaskCompletionSource<IActorRef> _actor = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopped = new();
    private readonly ConcurrentDictionary<RoomKey, int> _watchers = new();

    /// <summary>The number of this worker's watchers of each room that has any.</summary>
    public IReadOnlyDictionary<RoomKey, int> Watchers => _watchers;

    /// <summary>How many rooms this worker watches at most. Each has a call in flight, and other calls need the remaining slots.</summary>
    public int MaxRooms { get; set; } = 100_000;

    public static RoomException Stopped() => new(RoomError.Unavailable, "The watch has ended, because this node has stopped.");

    public static RoomException NotFound(RoomKey room) => new(RoomError.Refused, $"The room {room} does not exist.") { Code = "not-found" };

    public void Attach(ActorSystem system)
    {
        // A test's actor system may lack the dispatcher.
        var props = RoomFeedsActor.Props(context, this);
        _actor.TrySetResult(system.ActorOf(system.Dispatchers.HasDispatcher(SleepingDispatcher.Name) ? props.WithDispatcher(SleepingDispatcher.Name) : props));
    }

    /// <summary>Logs why a new watch or read is refused, and returns the exception for it. A client may see that, so it has no details.</summary>
    public RoomException Overloaded(RoomKey room, string problem)
    {
        context.MonitorOrNull?.Failed(context.Types.Find(room.Type)!, room.Id, "admit", problem);
        return new RoomException(RoomError.Overloaded, "The server cannot take another watch or read now. Try again later.")
        {
            Code = ClientRefusal.OverloadedCode,
        };
    }

    /// <summary>Waits until there is memory for a read or the start of a watch, which stays set aside until the result is disposed of.</summary>
    /// <remarks>Every watch, every read of a history and every stream of a page reaches the memory guard through this method.</remarks>
    /// <exception cref="RoomException">The watch or read is refused.</exception>
    public async ValueTask<IWatchAdmission?> AdmitAsync(RoomKey room, MemoryNeed need, CancellationToken cancellation)
    {
        if (guard?.Enter(need) is not { } admission)
            return null;
        try
        {
            return await admission.IsGranted.WaitAsync(cancellation).ConfigureAwait(false) ? admission : throw Overloaded(room, admission.Problem);
        }
        catch
        {
            admission.Dispose();
            throw;
        }
    }

    public void Count(RoomKey room, int watchers)
    {
        if (watchers > 0)
            _watchers[room] = watchers;
        else
            _watchers.TryRemove(room, out _);
    }

    /// <inheritdoc cref="IRoomRef.WatchAsync{TView}(string, CancellationToken)"/>
    public IAsyncEnumerable<TView> WatchViewsAsync<TView>(RoomKey room, WatchTarget watched, CancellationToken cancellation)
    {
        var (topic, newRight) = watched;
        return new RoomStream<TView>(watcher => WatchAsync(room, topic, newRight(), watcher, Read, versioned: null, cancellation));

        TView Read(TopicVersion? seen, TopicVersion version) => version.Read<TView>(context.Types.Published);
    }

    /// <inheritdoc cref="IRoomRef.WatchChangesAsync(string, CancellationToken)"/>
    public IAsyncEnumerable<RoomChange> WatchChangesAsync(RoomKey room, WatchTarget watched, CancellationToken cancellation)
    {
        var (topic, newRight) = watched;
        return new RoomStream<RoomChange>(watcher => Read(watcher, versioned: null))
        {
            WithVersions = page => new(watcher => Read(watcher, new VersionedWatch(page, room, watcher))),
        };

        IAsyncEnumerable<RoomChange> Read(Watcher watcher, VersionedWatch? versioned) => WatchAsync<RoomChange>(
            room, topic, newRight(), watcher, (seen, next) => versioned?.ChangeBetween(seen, next) ?? next.ChangeFrom(seen), versioned, cancellation);
    }

    /// <summary>Gives the newest head of a room's history whenever it differs from the one before.</summary>
    public IAsyncEnumerable<TopicVersion> WatchHeadsAsync(RoomKey room, ReadRight? right, Watcher watcher, CancellationToken cancellation) =>
        WatchAsync(room, Topics.History, right, watcher, static (_, version) => version, versioned: null, cancellation);

    /// <summary>Gives an item once a user may read a room that has rules. It throws if that right is denied or lost.</summary>
    public IAsyncEnumerable<TopicVersion> WatchRightAsync(RoomKey room, string? user, CancellationToken cancellation) =>
        WatchAsync(room, Topics.OfRight(user), right: null, new Watcher(resumesInline: false), static (_, version) => version, versioned: null, cancellation);

    public void Dispose()
    {
        _actor.TrySetResult(ActorRefs.Nobody);
        _stopped.Cancel();
    }

    private static void ThrowIfEnded(ResponseScope.Watch? inResponse, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (inResponse is { IsStopped: true })
            throw new RoomException(RoomError.Unavailable, "The watch has ended, because this instance is stopping.");
    }

    /// <summary>Gives the newest version of a topic whenever it differs from the one before.</summary>
    /// <param name="room">The room.</param>
    /// <param name="name">The topic.</param>
    /// <param name="right">The right that the watcher needs for it, if any.</param>
    /// <param name="watcher">Waits for the changes.</param>
    /// <param name="toItem">Makes an item of the version before, if any, and the new one.</param>
    /// <param name="versioned">Decides about the versions, if the items have those.</param>
    /// <param name="cancellation">Ends the watch.</param>
    private async IAsyncEnumerable<T> WatchAsync<T>(
        RoomKey room,
        string name,
        ReadRight? right,
        Watcher watcher,
        Func<TopicVersion?, TopicVersion, T> toItem,
        VersionedWatch? versioned,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var inResponse = ResponseScope.Current is { } response ? new ResponseScope.Watch(response, context.Clock, watcher) : null;
        using var onCancel = cancellation.UnsafeRegister(static watcher => ((Watcher)watcher!).Interrupt(), watcher);
        using var admission = await AdmitAsync(room, need: default, cancellation).ConfigureAwait(false);

        // The room ends the watches of its view when it is deleted, so those that remain save a read.
        if (context.Types.Find(room.Type) is { WatchOnlyIfExists: true } && !_watchers.ContainsKey(room)
            && !await StoreReads.ExistsAsync(context, room, cancellation).ConfigureAwait(false))
        {
            throw NotFound(room);
        }

        // A visitor without the right does not get as far as the topic.
        using var rightJoined = right is null ? null : await JoinAsync(room, right.Name, watcher, versioned: null, cancellation).ConfigureAwait(false);
        right?.Topic = rightJoined!.Topic;
        while (right?.Check() is { Number: 0 })
        {
            ThrowIfEnded(inResponse, cancellation);
            await watcher.WaitAsync().ConfigureAwait(false);
        }

        using var listed = versioned?.Begin();
        using var joined = await JoinAsync(room, name, watcher, versioned, cancellation).ConfigureAwait(false);
        for (TopicVersion? seen = null; ;)
        {
            ThrowIfEnded(inResponse, cancellation);
            var version = versioned?.Look(joined.Topic) ?? joined.Topic.Current;
            var granted = right?.Check();
            if (version.Value.Error is not null)
                throw version.Value.ToException();
            if (versioned is { IsFresh: false })
            {
                await watcher.WaitAsync().ConfigureAwait(false);
                continue;
            }

            if (version.Number > 0 && (granted is null || granted.Generation == version.Generation))
            {
                if (seen is null && admission is { IsLost: true })
                    throw Overloaded(room, admission.Problem);
                if (!version.Value.IsSameAs(seen?.Value) || versioned is { HasNews: true })
                    yield return toItem(seen, version);
                if (seen is null)
                    admission?.Dispose();
                seen = version;
            }

            await watcher.WaitAsync().ConfigureAwait(false);
        }
    }

    private async Task<Membership> JoinAsync(RoomKey room, string name, Watcher watcher, VersionedWatch? versioned, CancellationToken cancellation)
    {
        await context.StartNodeAsync().WaitAsync(cancellation).ConfigureAwait(false);
        var actor = await _actor.Task.WaitAsync(cancellation).ConfigureAwait(false);
        var joined = new TaskCompletionSource<WatchedTopic>(TaskCreationOptions.RunContinuationsAsynchronously);
        actor.Tell(new RoomFeedsActor.Join(room, name, watcher, versioned, joined), ActorRefs.NoSender);
        try
        {
            // The reader's token must not end this wait, because nothing would leave the topic then.
            return new Membership(actor, room, await joined.Task.WaitAsync(_stopped.Token).ConfigureAwait(false), watcher);
        }
        catch (OperationCanceledException)
        {
            throw Stopped();
        }
    }
}
