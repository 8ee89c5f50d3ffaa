using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace ClusterActors.Web.Http;

/// <summary>
/// Limits the connections of the HTTP port. At the limit it closes an old connection to admit the new one, so that idle
/// connections cannot lock out a liveness probe. Kestrel's own limit would refuse the new one. Thread-safe.
/// </summary>
/// <param name="limit">The maximum number of connections.</param>
/// <param name="evicted">Called with the peer's address when a connection is closed to make room.</param>
internal sealed class ConnectionSlots(int limit, Action<IPAddress?> evicted)
{
    private sealed class Slot(ConnectionContext connection, long now)
    {
        private int _requests;
        private long _lastActive = now;

        public ConnectionContext Connection => connection;

        public bool IsBusy => Volatile.Read(ref _requests) > 0;

        public long LastActive => Volatile.Read(ref _lastActive);

        public void Count(int requests, long now)
        {
            Volatile.Write(ref _lastActive, now);
            Interlocked.Add(ref _requests, requests);
        }
    }

    private readonly ConcurrentDictionary<Slot, bool> _slots = new();
    private int _count;

    // Orders connections and requests. Only the order matters, so it needs no clock.
    private long _sequence;

    /// <summary>Connection middleware. Add it before TLS, so that unfinished handshakes count as idle connections.</summary>
    public async Task HoldAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        if (Interlocked.Increment(ref _count) > limit)
            EvictOne();
        var slot = new Slot(connection, Interlocked.Increment(ref _sequence));
        _slots[slot] = true;
        connection.Features.Set(slot);
        try
        {
            await next(connection);
        }
        finally
        {
            _ = TryRelease(slot);
        }
    }

    /// <summary>Request middleware. Marks the connection as busy while a request is in flight.</summary>
    public async Task TrackAsync(HttpContext context, RequestDelegate next)
    {
        var slot = context.Features.Get<Slot>();
        slot?.Count(1, Interlocked.Increment(ref _sequence));
        try
        {
            await next(context);
        }
        finally
        {
            slot?.Count(-1, Interlocked.Increment(ref _sequence));
        }
    }

    private void EvictOne()
    {
        while (FindOldest() is { } slot)
        {
            if (!TryRelease(slot))
                continue;
            evicted((slot.Connection.RemoteEndPoint as IPEndPoint)?.Address);
            slot.Connection.Abort();
            return;
        }
    }

    // Chooses from the idle or the busy connections, whichever are more. If it always chose an idle one, stalled
    // requests could fill all other slots, and each new connection would evict the one that came just before it.
    private Slot? FindOldest()
    {
        var byState = _slots.Select(entry => entry.Key).ToLookup(slot => slot.IsBusy);
        return byState[byState[true].Count() > byState[false].Count()].MinBy(slot => slot.LastActive);
    }

    private bool TryRelease(Slot slot)
    {
        if (!_slots.TryRemove(slot, out _))
            return false;
        Interlocked.Decrement(ref _count);
        return true;
    }
}
