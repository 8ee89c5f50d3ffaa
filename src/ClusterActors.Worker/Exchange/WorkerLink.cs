using Akka.Actor;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway;

namespace ClusterActors.Worker.Exchange;

/// <summary>The queue for one worker, and the state of the connection that carries it. Used by one actor.</summary>
/// <param name="to">The worker's node id, or the address of its cluster port.</param>
/// <param name="options">The limits of the queue.</param>
internal sealed class WorkerLink(string to, QueueOptions options)
{
    /// <summary>A callback that waits until the requests up to a number are confirmed.</summary>
    private readonly record struct Barrier(long Number, TimeSpan? Due, Action<bool> Callback);

    private readonly List<Barrier> _barriers = [];

    /// <summary>The worker's node id, or the address of its cluster port.</summary>
    public string To => to;

    /// <summary>The requests that the worker has not answered.</summary>
    public ExchangeQueue Queue { get; } = new(options);

    /// <summary>Identifies the queue at the worker; 0 if the worker is not known to belong to this fleet.</summary>
    public long Stream { get; set; }

    /// <summary>The actor of the open connection.</summary>
    public IActorRef? Connection { get; set; }

    /// <summary>Whether the address is being looked up or dialed.</summary>
    public bool IsDialing { get; set; }

    /// <summary>Whether the last dial used an address from an earlier list of workers.</summary>
    public bool IsAddressCached { get; set; }

    /// <summary>Attempts to connect that have failed in a row.</summary>
    public int Failures { get; set; }

    /// <summary>When to dial again for numbered requests. A question dials immediately.</summary>
    public TimeSpan RetryAt { get; set; }

    /// <summary>The address that the leader last gave.</summary>
    public HostAndPort? ListedAddress { get; set; }

    /// <summary>The address that the worker gave when it last connected to this one.</summary>
    public HostAndPort? OwnAddress { get; set; }

    /// <summary>When something was last queued or answered.</summary>
    public TimeSpan UsedAt { get; set; }

    /// <summary>When the worker last answered or sent a request, or was listed by the leader.</summary>
    public TimeSpan ContactAt { get; set; }

    /// <summary>Since when the leader has not listed the worker.</summary>
    public TimeSpan? UnlistedSince { get; set; }

    /// <summary>Whether the worker closed the last connection with "going away".</summary>
    public bool ClosedWithGoingAway { get; set; }

    /// <summary>Whether the worker has shut down in order. It has no clients that could miss a message.</summary>
    public bool HasLeft => ClosedWithGoingAway && Failures > 0;

    /// <summary>Whether the worker is expected to answer: it has not left, and the leader has not stopped listing it.</summary>
    public bool IsExpected => !HasLeft && UnlistedSince is null;

    /// <summary>Whether the worker has probably crashed: it does not answer, and the leader has lost it since the last contact.</summary>
    public bool IsLost => Queue.IsStalled && UnlistedSince > ContactAt;

    /// <summary>Writes to the connection what the window allows.</summary>
    /// <param name="node">The node id of this worker.</param>
    /// <param name="now">The current time.</param>
    /// <returns>How many messages were sent for a second time.</returns>
    public int Transmit(string node, TimeSpan now)
    {
        var resent = 0;
        while (Connection is not null && Queue.Next(now) is var (seq, request))
        {
            if (request.IsResent)
                resent += ((NumberedExchange)Queue.Find(seq)!).Count;
            Connection.Tell(new ExchangeLinkCommands.Send(seq, request with { Node = node, Stream = Stream }), ActorRefs.NoSender);
        }

        return resent;
    }

    /// <summary>Calls back with true when the worker has confirmed everything that is queued now.</summary>
    /// <param name="due">When to call back with false; <see langword="null"/>: when the queue stalls.</param>
    /// <param name="callback">The callback.</param>
    /// <param name="now">The current time.</param>
    public void WhenConfirmed(TimeSpan? due, Action<bool> callback, TimeSpan now)
    {
        _barriers.Add(new Barrier(Queue.LastNumber, due, callback));
        CheckBarriers(now);
    }

    /// <summary>Calls the callbacks of <see cref="WhenConfirmed"/> whose wait is over.</summary>
    public void CheckBarriers(TimeSpan now)
    {
        if (_barriers.Count == 0)
            return;
        var first = Queue.Oldest is { } oldest ? (oldest is GapNotice ? 0 : oldest.Number) : long.MaxValue;
        var over = _barriers.FindAll(IsOver);
        _barriers.RemoveAll(IsOver);
        foreach (var barrier in over)
            barrier.Callback(barrier.Number < first);

        bool IsOver(Barrier barrier) => barrier.Number < first || (barrier.Due is { } due ? now >= due : Queue.IsStalled);
    }
}
