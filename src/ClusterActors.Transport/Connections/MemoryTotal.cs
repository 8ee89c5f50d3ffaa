using Akka.Actor;

namespace ClusterActors.Transport.Connections;

/// <summary>Counts and limits the input or output bytes that all connections buffer. Updated from every event loop.</summary>
internal sealed class MemoryTotal(int limit)
{
    /// <summary>The limit is exceeded. Sent once for each call of <see cref="Watch"/>.</summary>
    public sealed record Exceeded : INoSerializationVerificationNeeded
    {
        public static Exceeded Instance { get; } = new();
    }

    private long _held;
    private IActorRef? _watcher;

    /// <summary>The limit in bytes.</summary>
    public int Limit { get; } = limit;

    /// <summary>The current total in bytes.</summary>
    public long Held => Volatile.Read(ref _held);

    /// <summary>Adds a number of bytes, which may be negative.</summary>
    public void Add(long count)
    {
        if (Interlocked.Add(ref _held, count) > Limit && count > 0)
            NotifyWatcher();
    }

    /// <summary>Notifies an actor once when the limit is exceeded, or immediately if it already is.</summary>
    public void Watch(IActorRef watcher)
    {
        Interlocked.Exchange(ref _watcher, watcher);
        if (Held > Limit)
            NotifyWatcher();
    }

    private void NotifyWatcher() => Interlocked.Exchange(ref _watcher, null)?.Tell(Exceeded.Instance, ActorRefs.NoSender);
}
