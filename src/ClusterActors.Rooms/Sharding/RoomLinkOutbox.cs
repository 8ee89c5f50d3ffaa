using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Hosting;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Sharding;

/// <summary>Collects the requests and replies for a <see cref="RoomLinkActor"/>, and wakes it once for all that gather within a beat. Thread-safe.</summary>
/// <remarks>The calls in flight and the credit of the polls limit its size.</remarks>
internal sealed class RoomLinkOutbox : IThreadPoolWorkItem, IDisposable
{
    /// <summary>Either a request, or a reply with its path.</summary>
    public readonly record struct Item(RoomRequest? Request, ReturnPath? Path, RoomReply? Reply)
    {
        public RoomCallId Id => Request?.Id ?? Reply!.Id;

        public int JsonBytes => Request?.Body.Wire.Payload.Length ?? Reply!.Json.Length;

        /// <summary>Whether it belongs to a <see cref="WatchPoll"/>.</summary>
        public bool IsPoll => Path?.IsPoll ?? Request!.Body is WatchRequest;

        public bool HasCaller => Request is not { ReplyTo: null };

        /// <summary>When its caller stops waiting, in Unix milliseconds.</summary>
        public long AwaitedUntil => Path?.AwaitedUntil ?? (HasCaller ? Request!.Deadline : long.MaxValue);
    }

    /// <summary>Tells the actor to take the items, and then to call <see cref="EndFlush"/>.</summary>
    public sealed record Flush : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private static readonly Flush Due = new();

    private readonly ConcurrentQueue<Item> _items = new();
    private readonly Beat _beat;
    private readonly ITimer _timer;
    private volatile IActorRef? _link;

    // The thread that sets it may use the beat. It is cleared when the actor attaches, and at the end of each flush.
    private bool _isClaimed = true;

    public RoomLinkOutbox(Beat beat, TimeProvider time)
    {
        _beat = beat;
        _timer = time.CreateTimer(_ => Wake(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public int Count => _items.Count;

    /// <summary>Names the actor, once it has started.</summary>
    public void Attach(IActorRef link)
    {
        _link = link;
        Release();
    }

    public void Send(RoomRequest request) => Add(new Item(request, null, null));

    public void Return(ReturnPath path, RoomReply reply) => Add(new Item(null, path, reply));

    public bool TryTake(out Item item) => _items.TryDequeue(out item);

    /// <param name="items">The number of items in the largest batch.</param>
    public void EndFlush(int items)
    {
        _beat.Note(items);
        Release();
    }

    public void Dispose() => _timer.Dispose();

    void IThreadPoolWorkItem.Execute() => Wake();

    private void Add(Item item)
    {
        _items.Enqueue(item);
        ScheduleFlush();
    }

    private void Release()
    {
        Interlocked.Exchange(ref _isClaimed, false);
        if (!_items.IsEmpty)
            ScheduleFlush();
    }

    private void ScheduleFlush()
    {
        if (Interlocked.Exchange(ref _isClaimed, true))
            return;

        // A thread runs its own newest work first, so a plain message would flush after each item. The thread pool's shared queue
        // lets the other rooms and callers add their items, and delays nothing while a thread is idle.
        if (_beat.Hold() is var hold && hold > TimeSpan.Zero)
            _timer.Change(hold, Timeout.InfiniteTimeSpan);
        else
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    private void Wake() => _link!.Tell(Due, ActorRefs.NoSender);
}
