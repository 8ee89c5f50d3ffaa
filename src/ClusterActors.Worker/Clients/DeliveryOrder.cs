using System.Numerics;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;
using ClusterActors.Worker.Clients.Dispatch;

namespace ClusterActors.Worker.Clients;

/// <summary>
/// Keeps a direct send or a close from overtaking an earlier message to a group, a user or all clients. Thread-safe.
/// </summary>
/// <remarks>
/// A group message passes through the groups actor and then through the lane of each member, while a direct send normally
/// goes straight to the connection. As long as a message that may concern a client is in flight, direct sends to that client
/// take the longer route too. Groups are hashed into 63 buckets, and each client has a bit for every bucket of a group that
/// it has joined, so traffic in other groups rarely diverts it.
/// </remarks>
/// <param name="loops">The event loops.</param>
/// <param name="clients">The clients of all lanes.</param>
internal sealed class DeliveryOrder(LoopGroup loops, Broadcaster clients)
{
    /// <summary>A message in flight.</summary>
    /// <param name="Bucket">The bucket that counts it.</param>
    public readonly record struct Ticket(int Bucket);

    /// <summary>The bucket bits of a client that is in no group.</summary>
    public const ulong NoGroups = 1UL << BroadcastBucket;

    private const int BroadcastBucket = 0;
    private const int Buckets = 64;

    private readonly int[] _inFlight = new int[Buckets];
    private int _total;
    private int _queued;

    /// <summary>Runs an action in the mailbox order of the groups actor. Set before the first client connects.</summary>
    public Action<Action> RunWithGroups { get; set; } = static action => action();

    /// <summary>The bucket bit of a group.</summary>
    public static ulong BitOf(string group) => 1UL << BucketOf(group);

    /// <summary>Whether a message is in flight in one of the buckets.</summary>
    public bool IsInFlight(ulong buckets) => Volatile.Read(ref _total) != 0 && IsAnyInFlight(buckets);

    /// <summary>Counts a message that is about to be handed to the groups actor. <see cref="End"/> must follow.</summary>
    public Ticket BeginGroupSend(string group)
    {
        HandlerScope.OfThisThread.Flush();
        Interlocked.Increment(ref _queued);
        return Begin(BucketOf(group));
    }

    /// <summary>Counts a message for all clients. <see cref="Broadcast"/> must follow.</summary>
    public Ticket BeginBroadcast() => Begin(BroadcastBucket);

    /// <summary>Notes that the local members of a group have received a message.</summary>
    public void End(Ticket ticket)
    {
        if (ticket.Bucket != BroadcastBucket)
            Interlocked.Decrement(ref _queued);
        Interlocked.Decrement(ref _inFlight[ticket.Bucket]);
        Interlocked.Decrement(ref _total);
    }

    /// <summary>Sends frames to all clients, after the messages that are in flight.</summary>
    /// <param name="ticket">From <see cref="BeginBroadcast"/>.</param>
    /// <param name="frames">The frames; the buffer is emptied.</param>
    /// <param name="done">Called on any thread once every connection has the frames.</param>
    public void Broadcast(Ticket ticket, OutputBuffer frames, Action? done)
    {
        if (Volatile.Read(ref _queued) == 0)
        {
            clients.Publish(frames, Delivered);
            return;
        }

        var own = frames.MoveOut();
        Enqueue(() => clients.Publish(own, Delivered));

        void Delivered()
        {
            End(ticket);
            done?.Invoke();
        }
    }

    /// <summary>Runs an action on the thread of a lane, after the messages that are in flight have reached that lane.</summary>
    public void RunOnLane(int lane, Action action) => Enqueue(() => loops.RunOnLane(lane, _ => action()));

    private static int BucketOf(string group) => 1 + (int)((uint)group.GetHashCode(StringComparison.Ordinal) % (Buckets - 1));

    private Ticket Begin(int bucket)
    {
        Interlocked.Increment(ref _total);
        Interlocked.Increment(ref _inFlight[bucket]);
        return new Ticket(bucket);
    }

    private void Enqueue(Action action)
    {
        Interlocked.Increment(ref _queued);
        RunWithGroups(() =>
        {
            action();
            Interlocked.Decrement(ref _queued);
        });
    }

    private bool IsAnyInFlight(ulong buckets)
    {
        for (; buckets != 0; buckets &= buckets - 1)
        {
            if (Volatile.Read(ref _inFlight[BitOperations.TrailingZeroCount(buckets)]) != 0)
                return true;
        }

        return false;
    }
}
