using Akka.Actor;
using Akka.Event;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Gateway;

/// <summary>Limits concurrent connections, such as a worker's clients or a cluster port's links. Thread-safe.</summary>
internal sealed class ConnectionLimit(int limit)
{
    private int _usedSlots;
    private long _total;

    /// <summary>The number of connection slots.</summary>
    public int Limit { get => CurrentLimit?.Invoke() ?? field; internal set; } = limit;

    /// <summary>The number of slots in use.</summary>
    public int Taken => Volatile.Read(ref _usedSlots);

    /// <summary>The number of slots acquired since the start.</summary>
    public long Total => Volatile.Read(ref _total);

    /// <summary>Overrides the value of <see cref="Limit"/> if that can change without notice.</summary>
    internal Func<int>? CurrentLimit { get; init; }

    /// <summary>Finds dead connections when all slots are in use; null disables the check.</summary>
    internal IdleConnectionProbe? IdleProbe { get; init; }

    /// <summary>Further limits on new connections; null if there have never been any.</summary>
    internal NewConnectionLimits? NewConnections { get; set; }

    /// <summary>Acquires a slot if one is free.</summary>
    public bool TryAcquire()
    {
        // Never exceed the limit, even briefly. The excess would be reported, and could refuse a client that has a free slot.
        while (true)
        {
            var taken = Taken;
            if (taken >= Limit)
                return false;
            if (Interlocked.CompareExchange(ref _usedSlots, taken + 1, taken) != taken)
                continue;
            Interlocked.Increment(ref _total);
            return true;
        }
    }

    /// <summary>Releases a slot.</summary>
    public void Release() => Interlocked.Decrement(ref _usedSlots);
}

/// <summary>
/// Probes idle connections when all slots are in use, so that dead clients do not keep new ones out. It runs at most once
/// per interval, however many callers start it.
/// </summary>
internal sealed class IdleConnectionProbe(LoopGroup loops, TimeProvider time)
{
    /// <summary>Sent to every connection. Only those that hold one of the exhausted slots react.</summary>
    /// <param name="Slots">The exhausted <see cref="ConnectionLimit"/> or <see cref="ClientNetwork"/>.</param>
    public sealed record Begun(object Slots) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The minimum time between two checks while new clients are being refused.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>The interval while no client is known to be waiting. More frequent pings would drain a phone's battery.</summary>
    public static readonly TimeSpan BackgroundProbeInterval = TimeSpan.FromSeconds(15);

    /// <summary>The idle time after which a client is probed.</summary>
    public static readonly TimeSpan ProbeAfter = TimeSpan.FromSeconds(2);

    /// <summary>The timeout of a probe. A phone may have to wake up its radio first.</summary>
    public static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(4);

    private long _last = long.MinValue;

    /// <summary>Starts a check, unless the previous one started within <paramref name="interval"/>.</summary>
    public void Start(object slots, TimeSpan interval)
    {
        var last = Volatile.Read(ref _last);
        var now = time.GetTimestamp();
        if ((last == long.MinValue || time.GetElapsedTime(last, now) >= interval) && Interlocked.CompareExchange(ref _last, now, last) == last)
            loops.TellConnections(new Begun(slots));
    }
}
