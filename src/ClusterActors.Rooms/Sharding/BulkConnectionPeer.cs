using Akka.Actor;
using Akka.Event;
using ClusterActors.Membership.Remote;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Sharding;

/// <summary>What a <see cref="RoomLinkActor"/> needs for connections of its own.</summary>
/// <param name="Transport">Opens them.</param>
/// <param name="Clock">The worker's clock.</param>
/// <param name="OnOverflow">Called for each item that does not fit into a queue, with the worker for which that is.</param>
/// <param name="OnAnnounced">Called for each call of this worker whose reply waits in the queue of another.</param>
/// <param name="IsLive">Returns whether a room is running on this worker.</param>
internal sealed record RoomLinkConnections(
    IBulkTransport Transport, RoomClock Clock, Action<string> OnOverflow, Action<RoomCallId, ReplyRoute> OnAnnounced, Func<RoomKey, bool> IsLive)
{
    public long MaxQueuedBytes { get; init; } = RoomLinkQueue.DefaultMaxBytes;
}

/// <summary>A worker whose batches travel on a connection of their own. While that is full or being dialed, items wait in a queue.</summary>
/// <param name="address">The worker.</param>
/// <param name="link">Its link actor.</param>
/// <param name="self">This worker's link actor.</param>
/// <param name="connections">Opens the connection.</param>
internal sealed class BulkConnectionPeer(Address address, ICanTell link, IActorRef self, RoomLinkConnections connections) : RoomLinkPeer(link)
{
    /// <summary>Tells the link actor to call <see cref="Dial"/>.</summary>
    public sealed record Redial(BulkConnectionPeer Peer) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // A reply that is not announced can only cost a resend.
    private const int MaxUnannounced = 100_000;

    // The pause after a refusal. A connection that ends sooner counts as refused.
    private static readonly TimeSpan RedialPause = TimeSpan.FromSeconds(1);

    private readonly RoomLinkQueue _queue = new(connections.Clock, connections.MaxQueuedBytes);

    // The calls whose replies have been queued since the last batch.
    private readonly Queue<RoomCallId> _unannounced = new();
    private ReplyRoute _route = new();

    // Null while it is being dialed.
    private IBulkConnection? _connection;
    private long _openedAt;
    private long _backlogEnd;
    private bool _hasLostItems;

    public Address Address => address;

    /// <summary>How many dials in a row have failed.</summary>
    public int Refusals { get; private set; }

    /// <summary>Why the last of them has failed.</summary>
    public string Problem { get; private set; } = "";

    public override bool HasAwaitedBacklog => _queue.HasAnyOfFirst(_backlogEnd);

    private bool IsNew => connections.Clock.Since(_openedAt) < RedialPause;

    private bool HasRoom => _connection is { HasRoom: true };

    public override bool Holds(RoomCallId call) => _queue.Holds(call);

    public override void AwaitBacklog() => _backlogEnd = _queue.Added;

    public override void Add(in RoomLinkOutbox.Item item)
    {
        if (HasRoom && _queue.IsEmpty)
        {
            Write(item);
        }
        else if (!_queue.TryAdd(item))
        {
            connections.OnOverflow(address.ToString());
            Drop(item, "too many calls and replies are waiting for the connection to the room's worker");
        }
        else if (item.Reply is { Status: RoomStatus.Done } && _queue.Holds(item.Id) && _unannounced.Count < MaxUnannounced)
        {
            _unannounced.Enqueue(item.Id);
        }
    }

    /// <summary>Sends the batch, and as much of the queue as fits.</summary>
    public override void Flush()
    {
        // An announcement must never follow its reply, for which the caller would then wait.
        while (HasRoom && _unannounced.TryDequeue(out var call))
        {
            var batch = BatchFor(jsonBytes: 0);
            if (_queue.Holds(call))
                RoomCodec.WriteAnnouncement(batch, call);
        }

        while (!_queue.IsEmpty && HasRoom && _queue.TryTake(out var item))
            Write(item);

        // The report makes the worker resend its calls, so it waits for the backlog.
        if (_hasLostItems && HasRoom && _queue.IsEmpty)
        {
            _hasLostItems = false;
            RoomCodec.WriteLossReport(BatchFor(jsonBytes: 0));
        }

        SendBatch();
    }

    public override void NoteAnnounced(RoomCallId call) => connections.OnAnnounced(call, _route);

    public override void NoteLostReplies()
    {
        _route.IsBroken = true;
        _route = new ReplyRoute();
    }

    /// <summary>Opens the connection. A failed dial is repeated for as long as the worker is a member.</summary>
    public void Dial()
    {
        if (_connection is null)
            connections.Transport.Connect(address, self);
    }

    public override bool Handle(BulkEvent change)
    {
        switch (change)
        {
            case BulkEvent.Opened opened when _connection is not null:
                opened.Connection.Close();
                break;
            case BulkEvent.Opened opened:
                (_connection, _openedAt) = (opened.Connection, connections.Clock.Timestamp);
                break;
            case BulkEvent.Refused refused when _connection is null:
                DropQueue($"the room's worker cannot be reached: {refused.Reason}");
                _ = RedialLaterAsync(refused.Reason);
                break;
            case BulkEvent.InputEnded:
                NoteLostReplies();
                return true;
            case BulkEvent.Closed closed when closed.Connection == _connection:
                Reconnect();
                return true;
            case BulkEvent.Drained or BulkEvent.Received or BulkEvent.Refused or BulkEvent.Closed:
                break;
        }

        Flush();
        return false;
    }

    public override void DistrustConnection()
    {
        if (_connection is not null && !IsNew)
            Reconnect();
    }

    public override void Close()
    {
        _connection?.Close();
        NoteLostReplies();
        DropQueue("the room's worker has left");
    }

    // Items enter a batch only while there is a connection, whose break is reported.
    protected override void Transmit(byte[] batch) => _connection?.Send(batch);

    /// <summary>Tells the caller of a request to try again. The caller of a reply learns of its loss from a report.</summary>
    private void Drop(in RoomLinkOutbox.Item item, string reason)
    {
        _hasLostItems |= item.Reply is not null;
        item.Request?.ReplyTo?.OnReply(RoomReply.Of(item.Request, RoomStatus.Retry, reason));
    }

    private void Reconnect()
    {
        _connection!.Close();
        (_connection, _hasLostItems) = (null, true);
        if (IsNew)
        {
            _ = RedialLaterAsync("it was closed right after it had opened");
            return;
        }

        Refusals = 0;
        Dial();
    }

    private async Task RedialLaterAsync(string problem)
    {
        (Refusals, Problem) = (Refusals + 1, problem);
        await connections.Clock.DelayAsync(RedialPause).ConfigureAwait(false);
        self.Tell(new Redial(this), ActorRefs.NoSender);
    }

    private void DropQueue(string reason)
    {
        while (_queue.TryTake(out var item))
            Drop(item, reason);
    }
}
